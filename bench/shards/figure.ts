/** The figure `shards`: what links add to the CPU time of a document. It says nothing about throughput. */
import { setTimeout as delay } from "node:timers/promises";
import { percentiles } from "../../testkit/statistics.ts";
import { connectBanks } from "../documents/banks.ts";
import { grpcTransport } from "../documents/grpc-transport.ts";
import { minRampMs, type RoundOptions, sampleRound } from "../documents/round.ts";
import type { Context } from "../options.ts";
import { describeBuildAndHost, saveJson } from "../report.ts";
import { inOwnDirectory, type Turn, takeTurns, type Values } from "../turns.ts";
import { type Layout, parts, payersPerChain, startLinked, startUnlinked } from "./layout.ts";
import { type Comparison, formatComparisons } from "./tables.ts";

/** Documents a second for each paying chain. It is about the most that four shards of one seat get on two slow cores. */
const defaultRate = 100;

export async function measureShards(context: Context): Promise<void> {
  const { counts, seats, runs, measureMs, rate = defaultRate } = context;
  const host = describeBuildAndHost(context.directory);
  const comparisons: Comparison[] = [];
  for (const count of counts) comparisons.push(await inOwnDirectory(context, (own) => compare(own, count, rate)));
  const caption =
    `Each shard, and the swarm without links, gets ${rate} pacs.008 a second over gRPC from ${payersPerChain} ` +
    "banks. They pay all other banks in turn, one of which is at the hub and only receives. " +
    `Seats of every chain: ${seats}. One gateway, no archiver. Every payment settled, and the money arrived. ` +
    `${host}; ${runs} × ${measureMs / 1000} s.`;
  saveJson(context, { caption, comparisons });
  console.log(`${formatComparisons(comparisons, rate)}\n\n${caption}`);
}

/** Each count gets its own swarm without links, since an older process has more of its code compiled. */
async function compare(context: Context, count: number, rate: number): Promise<Comparison> {
  await using stack = new AsyncDisposableStack();
  context.progress(`starting a swarm without links, and a hub with shards: ${count}`);
  const layouts = { unlinked: await startUnlinked(context, stack), linked: await startLinked(context, count, stack) };
  const loads = Object.entries(layouts).map(([system, layout]) => ({ system, ...createLoad(context, layout, rate) }));
  const [unlinked, linked] = await takeTurns(context, loads);
  for (const { checkMoney } of loads) await checkMoney();
  return { count, unlinked: unlinked!.rounds, linked: linked!.rounds };
}

/** The first round's ramp is the warm-up. */
function createLoad({ warmupMs, measureMs, signal }: Context, layout: Layout, rate: number) {
  const load = { kind: "open", rate: rate * layout.payingChains } as const;
  let netPayments = layout.banks.map(() => 0);
  let rampMs = Math.max(minRampMs, warmupMs);
  const run: Turn["run"] = async () => {
    const round = await runRound(layout, { load, rampMs, measureMs, signal });
    rampMs = minRampMs;
    netPayments = netPayments.map((net, bank) => net + round.netPayments[bank]!);
    return { documents: round.values };
  };
  return { run, checkMoney: () => layout.checkMoney(netPayments) };
}

/** Each part's value, and `all`, is CPU time per document, ms. `cpu` is that of all per second, ms. */
async function runRound(layout: Layout, options: RoundOptions) {
  const banks = connectBanks(layout.banks, grpcTransport);
  const payers = { ...banks, count: banks.count - 1 };
  const [{ start, end, latencies }, work] = await Promise.all([
    sampleRound(payers, { pods: layout.pods, hostPid: process.pid }, options),
    countWork(layout, options),
  ]).finally(banks.close);
  const documents = end.completed - start.completed;
  const seconds = (end.at - start.at) / 1000;
  const msOf = (...some: readonly string[]) =>
    layout.pods.reduce(
      (ms, { part }, at) => ms + (some.includes(part) ? 1000 * (end.cpu[at]! - start.cpu[at]!) : 0),
      0,
    );
  // Documents complete a block's worth at a time, so those sent in the window are the steadier divisor.
  const sent = latencies.length;
  const values: Values = {
    rate: documents / seconds,
    p50: percentiles(latencies).p50,
    cpu: msOf(...parts) / seconds,
    all: msOf(...parts) / sent,
    ...Object.fromEntries(parts.map((part) => [part, msOf(part) / sent])),
    ...work,
  };
  return { values, netPayments: banks.netPayments };
}

/** Returns what the chains do each second while the load runs. A batch of the hub has nothing but packets. */
async function countWork({ witnesses: { paying, hub } }: Layout, { rampMs, measureMs, signal }: RoundOptions) {
  async function perSecond(read: () => Promise<number> | undefined): Promise<number> {
    await delay(rampMs, undefined, { signal });
    const first = (await read()) ?? 0;
    await delay(measureMs, undefined, { signal });
    return (((await read()) ?? 0) - first) / (measureMs / 1000);
  }
  const [blocks, hubBlocks, hubBatches] = await Promise.all([
    perSecond(() => paying.metric("consensus_blocks_total")),
    perSecond(() => hub?.metric("consensus_blocks_total")),
    perSecond(() => hub?.metric("batches_total")),
  ]);
  return { blocks, hubBlocks, hubBatches };
}
