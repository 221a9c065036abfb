/** The figure `age`: measures a new and an aged chain in turns (docs/internals/benchmarks.md, An old swarm). */
import { rmSync, statfsSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { bundledPrograms } from "../../devnet/bundled-programs.ts";
import { idsInWindow } from "../../protocol/ledger/state/remembered-ids/capacity.ts";
import { duplicateWindowDays } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { eraBlocks } from "../../protocol/ledger/trees/receipt-history-tree.ts";
import { anonymousBytes, cpuSeconds } from "../../testkit/process-stats.ts";
import { reservePorts } from "../../testkit/swarm/ports.ts";
import { type LoadGenerator, messagesFor, startGenerator } from "../load/generator-process-control.ts";
import type { Context } from "../options.ts";
import { describeBuildAndHost, saveJson } from "../report.ts";
import { inOwnDirectory } from "../turns.ts";
import { type AgeFigures, type ChainFigures, renderAgeReport } from "./age-report.ts";
import { type Ballast, idsOf } from "./aged-volume.ts";
import { measureFullWindow } from "./full-window.ts";
import { type AgedChain, prepareChain, startMembers, timeStart, untilReady } from "./validator-processes.ts";

/** Payments per second over the life of the chain. */
const defaultRate = 1_000;
const blocksPerSecond = 10;
/** Declared beyond the ballast, for the ids that the measurement adds. */
const spareIds = 15e6;
const days = duplicateWindowDays.default;
const mean = (values: readonly number[]) => values.reduce((sum, value) => sum + value, 0) / values.length;

/** Returns ballast with at least two ids for each payment, and a capacity that it nearly fills: the worst case. */
export function planBallast({ age, rate = defaultRate }: Context): Ballast {
  const eras = Math.ceil((age * blocksPerSecond) / eraBlocks);
  const paymentsPerBlock = Math.ceil((2 * rate) / blocksPerSecond / 3);
  let paymentsPerDay = 0;
  while (idsInWindow(paymentsPerDay, days) < idsOf({ eras, paymentsPerBlock }) + spareIds) paymentsPerDay += 10_000;
  return { eras, paymentsPerBlock, paymentsPerDay };
}

async function measureStarts({ members, learner }: AgedChain) {
  const [first, last] = [members[0]!, members.at(-1)!];
  await startMembers(members);
  const joinSeconds = await timeStart(learner, first);
  await learner.kill();
  rmSync(learner.dataDir, { recursive: true });
  await last.kill();
  const restartSeconds = await timeStart(last, first);
  await untilReady(members);
  return { joinSeconds, restartSeconds };
}

async function measureMemory({ members }: AgedChain, load: LoadGenerator, { rate = defaultRate, soak }: Context) {
  const soakMs = 60_000 * soak;
  await load.prepare(messagesFor(rate, soakMs, 1), 1);
  const samples: number[][] = [];
  const running = load.run({ kind: "open", perSecond: rate, warmupMs: 0, measureMs: soakMs });
  do samples.push(members.map(({ pid }) => anonymousBytes(pid())));
  while (!(await Promise.race([running, setTimeout(soakMs / 60)])));
  const third = (n: number) => mean(samples.slice((n * samples.length) / 3, ((n + 1) * samples.length) / 3).flat());
  return { memoryBytes: Math.max(...samples.flat()), memoryGrowth: third(2) / third(1) };
}

async function saturate(
  { members }: AgedChain,
  load: LoadGenerator,
  payments: number,
  { warmupMs, measureMs }: Context,
) {
  const [window, expected] = payments === 1 ? [4_096, 30_000] : [64, 150_000];
  await load.prepare(messagesFor(expected, warmupMs + measureMs, payments), payments);
  const cpu: number[] = [];
  const sample = () => cpu.push(mean(members.map(({ pid }) => cpuSeconds(pid()))));
  const result = await load.run(
    { kind: "closed", window, warmupMs, measureMs },
    { measuring: sample, measured: sample },
  );
  return { payments, rate: result.paymentsPerSecond, cores: (1e3 * (cpu[1]! - cpu[0]!)) / result.elapsedMs };
}

async function measureChains(
  chains: readonly AgedChain[],
  context: Context,
  stack: AsyncDisposableStack,
): Promise<readonly ChainFigures[]> {
  const { progress, signal } = context;
  const subjects = [];
  for (const [i, chain] of chains.entries()) {
    const name = i === 0 ? "new" : "aged";
    progress(`${name}: start, join and restart`);
    const starts = await measureStarts(chain);
    progress(`  join ${starts.joinSeconds.toFixed(1)} s, restart ${starts.restartSeconds.toFixed(1)} s`);
    subjects.push({ name, chain, starts });
  }
  const loaded = [];
  for (const { name, chain, starts } of subjects) {
    progress(`${name}: memory`);
    const load = stack.use(await startGenerator(chain.target(), { signal }));
    const runs: Awaited<ReturnType<typeof saturate>>[] = [];
    loaded.push({ name, chain, load, runs, figures: { ...starts, ...(await measureMemory(chain, load, context)) } });
  }
  for (const payments of [1, 1_000])
    for (let run = 0; run < context.runs; run++)
      for (const { name, chain, load, runs } of run % 2 === 0 ? loaded : loaded.toReversed()) {
        runs.push(await saturate(chain, load, payments, context));
        progress(`${name}: ${Math.round(runs.at(-1)!.rate)} payments/s in messages of ${payments}`);
      }
  return loaded.map(({ runs, figures }) => {
    const of = (size: number, field: "rate" | "cores") =>
      mean(runs.filter(({ payments }) => payments === size).map((run) => run[field]));
    return {
      ...figures,
      singles: of(1, "rate"),
      files: of(1_000, "rate"),
      paymentUs: (1e6 * of(1, "cores")) / of(1, "rate"),
    };
  });
}

/** Prints the report. Rejects if the disk is too small or a process fails; a missed target is only reported. */
export async function compareAges(context: Context): Promise<void> {
  const caption = describeBuildAndHost(context.directory);
  const figures = await inOwnDirectory(context, measureAges);
  saveJson(context, { caption, ...figures });
  console.log(`${renderAgeReport(figures)}\n\n${caption}.`);
}

async function measureAges(context: Context): Promise<AgeFigures> {
  const { directory, rate = defaultRate, progress, signal } = context;
  const ballast = planBallast(context);
  const ids = idsOf(ballast);
  const { bavail, bsize } = statfsSync(directory);
  // The members' copy and the learner's, and the logs.
  const gigabytes = Math.ceil((90 * ids) / 1e9 + 6);
  if (bavail * bsize < gigabytes * 1e9) throw new Error(`${directory} needs ${gigabytes} GB of free space`);

  await using stack = new AsyncDisposableStack();
  const { validator: program } = await bundledPrograms();
  async function prepare(name: string, content: Ballast): Promise<AgedChain> {
    const { base: portBase } = stack.adopt(await reservePorts(), ({ release }) => release());
    const options = { directory: join(directory, name), portBase, program, signal, progress };
    return stack.adopt(await prepareChain(options, content), ({ close }) => close());
  }
  progress(`writing ${ids.toLocaleString("en-US")} ids`);
  const old = await prepare("aged", ballast);
  const young = await prepare("new", { ...ballast, eras: 1, paymentsPerBlock: 0 });
  const [fresh, aged] = await measureChains([young, old], context, stack);
  await stack.disposeAsync();

  const capacity = idsInWindow(ballast.paymentsPerDay, days);
  const windowIds = Math.max(capacity, idsInWindow(rate * 86_400, days));
  progress(`the full window: a table of ${windowIds.toLocaleString("en-US")} ids`);
  const window = await measureFullWindow(join(old.template, "ids"), windowIds, signal);
  return { ids, capacity, windowIds, fresh: fresh!, aged: aged!, window };
}
