/**
 * Runs two operator processes; the leader is killed, suspended, terminated or loses its server. The write history of
 * one object proves that they never lead at the same time: no candidate writes after a later term has begun. On a busy
 * host leadership may also change spontaneously, which is not a failure.
 */
import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { beforeAll } from "vitest";
import { startStopwatch } from "../../../lib/testing/cpu-speed-clock.ts";
import { bodyOf } from "../../../operator/contract/api-server-fixture.ts";
import { systemClock } from "../../../operator/kube/clock.ts";
import { configMaps } from "../../../operator/kube/kinds.ts";
import { startListWatch } from "../../../operator/kube/list-watch.ts";
import { textAt } from "../../../operator/kube/object-types-and-accessors.ts";
import { recordBound } from "../../../testkit/bounds.ts";
import type { ControlPlane } from "../../../testkit/control-plane/control-plane.ts";
import { scenario, useCleanup } from "../../../testkit/scenario.ts";
import { pollUntil, type Suite } from "../api-clients-fixture.ts";
import { electionConfig } from "./election-config.ts";

const takeoverMs = 30_000;

interface Candidate {
  readonly name: string;
  readonly process: ChildProcess;
  /** The last state of the election that the process reported. */
  readonly state: () => string;
  readonly kill: (signal: NodeJS.Signals) => Promise<void>;
}

/** The writers of the object with their terms, in the server's order; consecutive writes of one term are one entry. */
interface History {
  readonly writers: readonly { readonly name: string; readonly term: number }[];
  readonly writes: () => number;
  readonly stop: () => Promise<void>;
}

export function defineElectionScenarios(suite: Suite<ControlPlane>): void {
  const defer = useCleanup();
  let history: History;
  let leader: Candidate;
  let follower: Candidate;
  beforeAll(async () => {
    history = await recordHistory(suite);
    defer(() => history.stop());
    [leader, follower] = [startCandidate(suite, "a"), startCandidate(suite, "b")];
    defer(() => Promise.all([leader, follower].map((each) => each.kill("SIGKILL"))));
  });
  /** Finds the process that leads now and writes. */
  const refreshLeader = async () => {
    const first = await waitForLeader(history, [leader, follower]);
    if (first === follower) [leader, follower] = [follower, leader];
    await waitForWrites(history, 20);
  };
  scenario("two operators: one leads, the other waits", async () => {
    await refreshLeader();
    assertTermsIncrease(history);
    return `${history.writes()} writes: ${formatHistory(history)}`;
  });
  scenario("kill -9 of the leader: the other takes over after the lease", async () => {
    const took: number[] = [];
    for (const next of ["c", "d", "e"]) {
      await refreshLeader();
      const killed = performance.now();
      await leader.kill("SIGKILL");
      leader = await waitForLeader(history, [follower]);
      took.push(Math.round(performance.now() - killed));
      follower = startCandidate(suite, next);
      await pollUntil(`${next} waits`, takeoverMs, () => follower.state() !== "");
    }
    const early = took.filter((ms) => ms < electionConfig.times.leaseDurationMs - electionConfig.times.renewDeadlineMs);
    assert(early.length === 0, `took over after ${early} ms: before the lease can have run out`);
    assertTermsIncrease(history);
    return `first write of the next after ${took.join(", ")} ms with a lease of ${electionConfig.times.leaseDurationMs} ms`;
  });
  scenario("SIGTERM to the leader: the other takes over", async () => {
    await refreshLeader();
    const watch = startStopwatch();
    await leader.kill("SIGTERM");
    leader = await waitForLeader(history, [follower]);
    const { ms, scaledMs } = watch();
    recordBound("kubernetes/lease-handover", scaledMs / electionConfig.times.leaseDurationMs);
    assertTermsIncrease(history);
    follower = startCandidate(suite, "f");
    await pollUntil("f waits", takeoverMs, () => follower.state() !== "");
    return `handed over in ${Math.round(ms)} ms`;
  });
  scenario("a leader that was suspended does nothing when it wakes up", async () => {
    await refreshLeader();
    const suspended = leader;
    // SIGSTOP from here could fall between a write's check and its socket. No lease stops such a write: preconditions do.
    suspended.process.kill("SIGUSR2");
    leader = await waitForLeader(history, [follower]);
    suspended.process.kill("SIGCONT");
    await pollUntil("the resumed leader steps down", takeoverMs, () => suspended.state() === "following");
    await waitForWrites(history, 20);
    assertTermsIncrease(history);
    follower = suspended;
    return `${suspended.name} slept, ${leader.name} leads; ${formatHistory(history)}`;
  });
  scenario("kill -9 of the API server: no leader without it, one again after it", async () => {
    await suite.plane.killApiServer();
    await pollUntil("no candidate leads", takeoverMs, () => ![leader, follower].some(isLeader));
    const before = history.writes();
    await suite.plane.startApiServer();
    await waitForLeader(history, [leader, follower]);
    await pollUntil("20 more writes", takeoverMs, () => history.writes() >= before + 20);
    return formatHistory(history);
  });
}

const isLeader = (candidate: Candidate) => candidate.state() === "leading";

function startCandidate(suite: Suite, name: string): Candidate {
  const child = spawn(process.execPath, [join(import.meta.dirname, "election-candidate.ts"), name], {
    env: { ...process.env, KUBECONFIG: suite.plane.kubeconfig },
    stdio: ["ignore", "pipe", "inherit"],
  });
  let state = "";
  createInterface({ input: child.stdout }).on("line", (line) => {
    if (/^(leading|following|stopped|end)/.test(line)) state = line.split(" ")[0] ?? "";
  });
  const closed = once(child, "close");
  // Candidates exit with their parent, even when it fails.
  const onExit = () => void child.kill("SIGKILL");
  process.once("exit", onExit);
  return {
    name,
    process: child,
    state: () => state,
    async kill(signal) {
      child.kill(signal);
      await closed;
      process.removeListener("exit", onExit);
    },
  };
}

async function recordHistory(suite: Suite): Promise<History> {
  const stop = new AbortController();
  const writers: { readonly name: string; readonly term: number }[] = [];
  let writes = 0;
  bodyOf(
    await suite.create(configMaps, {
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: {
        name: electionConfig.object,
        namespace: electionConfig.namespace,
        labels: { [electionConfig.label]: "" },
      },
    }),
  );
  const listWatch = startListWatch({
    api: suite.client("history"),
    selection: { kind: configMaps, namespace: electionConfig.namespace, labelSelector: electionConfig.label },
    clock: systemClock,
    random: Math.random,
    signal: stop.signal,
    onChange: ({ object }) => {
      const name = textAt(object["data"], "by");
      if (name === "") return;
      writes++;
      const term = Number(textAt(object["data"], "term"));
      const last = writers.at(-1);
      if (last?.name !== name || last.term !== term) writers.push({ name, term });
    },
  });
  await listWatch.synced;
  return {
    writers,
    writes: () => writes,
    async stop() {
      stop.abort();
      await listWatch.done;
    },
  };
}

async function waitForWrites(history: History, more: number): Promise<void> {
  const before = history.writes();
  await pollUntil(`${more} more writes`, takeoverMs, () => history.writes() >= before + more);
}

/** Asserts that every term has one writer, and that no candidate wrote after a later term had begun. */
function assertTermsIncrease(history: History): void {
  const terms = history.writers.map(({ term }) => term);
  assert(
    terms.every((term, i) => i === 0 || term > terms[i - 1]!),
    `terms overlap: ${formatHistory(history)}`,
  );
}

const formatHistory = ({ writers }: History) => writers.map(({ name, term }) => `${name} in term ${term}`).join(", ");

async function waitForLeader(history: History, among: readonly Candidate[]): Promise<Candidate> {
  const writer = () => among.find((each) => isLeader(each) && history.writers.at(-1)?.name === each.name);
  await pollUntil("one leads and writes", takeoverMs, () => writer() !== undefined);
  return writer()!;
}
