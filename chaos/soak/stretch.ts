/** One stretch of a soak: from the start of the swarm until the time is over, or until it is interrupted. */

import { join } from "node:path";
import { anySignal } from "../../lib/async/any-signal.ts";
import { createMutex } from "../../lib/async/mutex.ts";
import { sleep } from "../../lib/async/sleep.ts";
import { createRandom } from "../../lib/random.ts";
import { messageOf } from "../../operator/kube/api-client.ts";
import { seedOperations } from "../../testkit/swarm/operations.ts";
import { audit, readBooks } from "./banks/audit.ts";
import { Load } from "./banks/load.ts";
import { disturb, rolloutKinds } from "./faults/disturb.ts";
import { isCalm } from "./faults/schedule.ts";
import { Books } from "./record/books.ts";
import type { Database } from "./record/database.ts";
import type { RunRecord } from "./record/run-record.ts";
import { createSampler } from "./sampler.ts";
import { buildReleases, startDevnet } from "./target/devnet.ts";
import { type Access, openTarget, type Target } from "./target/target.ts";
import { formatSpan, totalOf } from "./verdict/summary.ts";

export interface StretchOptions {
  readonly directory: string;
  readonly database: Database;
  /** It has a plan. */
  readonly record: RunRecord;
  /** Undefined: the runner starts a devnet. */
  readonly access: Access | undefined;
  /** The other release for rollouts in a cluster. */
  readonly image: string | undefined;
  readonly rate: number;
  readonly pauseMs: number;
  readonly onProgress: (line: string) => void;
  /** Is called now and then, so that the page can be watched. */
  readonly onReport: () => void;
  readonly signal: AbortSignal;
}

const auditIntervalMs = 10 * 60_000;
const readIntervalMs = 10_000;
const progressIntervalMs = 60_000;

/** Rejects if the swarm cannot be started or reached. Everything that it has started has ended by then. */
export async function runStretch(options: StretchOptions): Promise<void> {
  const { record, access, onProgress, signal } = options;
  await using resources = new AsyncDisposableStack();
  const directory = join(options.directory, "devnet");
  onProgress(access ? "connecting to the cluster" : `starting the swarm in ${directory}`);
  const devnet = access ? undefined : await startDevnet(directory, record, resources, signal);
  const target = await openTarget(access ?? { kubeconfig: devnet!.cluster.kubeconfig }, resources);
  const { chainId } = target.view.endpoints;
  if (chainId !== (record.get("chainId") ?? chainId))
    throw new Error(`The books in ${options.directory} are those of another chain. Choose another --directory.`);
  record.set("chainId", chainId);
  if (record.get("plan")!.faults.some((kind) => rolloutKinds.includes(kind))) {
    if (devnet) await buildReleases(directory, record);
    else
      record.set(
        "releases",
        record.get("releases") ?? { images: [options.image!, target.view.swarm.spec.image ?? null] },
      );
  }
  const ending = resources.adopt(new AbortController(), (controller) => controller.abort());
  if (signal.aborted) return;
  const running = soak(target, { ...options, signal: anySignal(signal, ending.signal) });
  await Promise.race([running, devnet?.cluster.failed ?? running]);
}

async function soak(target: Target, options: StretchOptions): Promise<void> {
  const { database, record, rate, onProgress, signal } = options;
  const plan = record.get("plan")!;
  const isOwnDevnet = !options.access;
  // A stretch that is resumed would otherwise repeat the first one's faults.
  const seed = plan.seed + record.stretches().length;
  seedOperations(seed);
  const books = new Books(database);
  const load = new Load(target, books, record, { rate, isOwnDevnet }, signal);
  const sampler = createSampler(target, record);
  const feeds = ["feed", "reports", ...(isOwnDevnet ? ["netting"] : [])];
  const office = { target, books, record, feeds, readDay: () => load.readDays() };
  const withBooks = createMutex();
  const noteAudit = (isFinal: boolean) => record.set("audit", { ...books.counts(), isFinal });
  const interruption = new Promise<void>((resolve) => signal.addEventListener("abort", () => resolve()));
  /** Banks repeat a request for minutes, which an interruption does not wait for. */
  const unlessInterrupted = (work: Promise<unknown>) => Promise.race([work, interruption]);

  noteAudit(false);
  await unlessInterrupted(load.resume());
  if (signal.aborted) return;
  const began = record.now();
  const stretchMs = Math.max(0, plan.wantedMs - began);
  record.beginStretch();
  onProgress(
    `stretch ${record.stretches().length} has begun, with the seed ${seed} and ${formatSpan(stretchMs)} to go`,
  );

  const ended = new AbortController();
  const watching = anySignal(signal, ended.signal);
  async function every(ms: number, step: () => unknown): Promise<void> {
    for (await sleep(ms, watching); !watching.aborted; await sleep(ms, watching)) await step();
  }
  const sample = () => sampler.sample(load.takeLatencies(), database.bytes());
  const noteError = (error: unknown) => signal.aborted || record.addFinding("answers", messageOf(error));
  const sampling = every(Math.max(1_000, Math.min(10_000, plan.growthWindowMs / 30, plan.wantedMs / 100)), sample);
  void every(readIntervalMs, () => withBooks(() => readBooks(office)).catch(noteError));
  void every(progressIntervalMs, () => onProgress(describeProgress(record)));

  const timeIsOver = new AbortController();
  void sleep(stretchMs, signal).then(() => timeIsOver.abort());
  const calm = () => isCalm(record.now() - began, stretchMs, plan.growthWindowMs);
  const scene = { target, record, signal, random: createRandom(seed), isCalm: calm, excuse: sampler.excuse };
  const recovered = new AbortController();
  const disturbing = disturb(scene, plan.faults, options.pauseMs, timeIsOver.signal)
    .then(() => sleep(Math.max(0, plan.wantedMs - record.now()), signal))
    .finally(() => recovered.abort());

  async function workAndAudit(): Promise<void> {
    for (let isLast = false; !isLast;) {
      const pause = new AbortController();
      void sleep(auditIntervalMs, recovered.signal).then(() => pause.abort());
      await load.work(pause.signal);
      // The last audit follows the last fault.
      isLast = recovered.signal.aborted;
      if (!(await withBooks(() => audit(office, plan.maxStallMs, signal)))) return;
      noteAudit(isLast);
      onProgress(`compared ${books.counts().entries} entries of the banks' books`);
      options.onReport();
    }
  }

  await Promise.all([disturbing, unlessInterrupted(workAndAudit())]);
  ended.abort();
  await sampling;
  await sample();
}

function describeProgress(record: RunRecord): string {
  const operations = totalOf([...record.operations()].flatMap(([kind, count]) => (/\.\d/.test(kind) ? [] : [count])));
  const faults = record.faults().filter(({ outcome }) => outcome === "happened").length;
  const stall = formatSpan(record.get("longestStallMs") ?? 0);
  return `${operations} operations, ${faults} faults, longest stall ${stall}, ${record.findings().length} findings`;
}
