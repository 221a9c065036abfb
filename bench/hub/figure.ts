/** The figure `hub`: what links cost one validator of a hub, and how soon a receiver in another shard can spend. */
import { setImmediate } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import type { SettlementLedger } from "../../protocol/ledger/block-execution.ts";
import { spread } from "../../testkit/statistics.ts";
import { formatMarkdownTable, formatNumber, formatSpread } from "../markdown.ts";
import type { Context } from "../options.ts";
import { describeBuildAndHost, formatSeries, saveJson } from "../report.ts";
import { describeValues, type Values } from "../turns.ts";
import { delays, Network, type Tally, validators } from "./network.ts";

const core = "hub validator, % of a core";
const longest = "until spendable, longest, s";
const targets = { [core]: 50, [longest]: 10 };

const sum = (parts: Readonly<Record<string, number>>) => Object.values(parts).reduce((all, each) => all + each);

function valuesOf({ cpu, hubBlocks, packets, latencies }: Tally, ms: number, shardRounds: number): Values {
  const percent = (cpuMs: number) => (100 * cpuMs) / ms;
  const { toHub, fromHub } = packets;
  const sorted = Float64Array.from(latencies).sort();
  if (sorted.length === 0) throw new Error("no money arrived during a run: raise --warmup or --seconds");
  return {
    [core]: percent(sum(cpu.hub)),
    "of that, checking messages": percent(cpu.hub.check),
    "of that, admitting packets": percent(cpu.hub.admit),
    "of that, executing blocks": percent(cpu.hub.execute),
    "of that, building packets": percent(cpu.hub.build),
    "until spendable, median, s": sorted[sorted.length >> 1]! / 1000,
    [longest]: sorted.at(-1)! / 1000,
    "shard validator, CPU ms a round": sum(cpu.shards) / shardRounds,
    "hub's blocks a second": (1000 * hubBlocks) / ms,
    "packets to the hub a second": (1000 * toHub.count) / ms,
    "packets from the hub a second": (1000 * fromHub.count) / ms,
    "packet to the hub, kB": toHub.bytes / toHub.count / 1000,
    "packet from the hub, kB": fromHub.bytes / fromHub.count / 1000,
  };
}

/** The runs follow each other on one network, because its setup is slow. */
async function runNetwork({ shards, runs, warmupMs, measureMs, progress, signal }: Context) {
  const network = new Network(shards);
  const { banks, roundMs, timedShards } = network;
  progress(`linked ${shards} shards with ${banks} banks`);
  network.run(warmupMs);
  const rounds: Values[] = [];
  for (let run = 1; run <= runs; run++) {
    await setImmediate(undefined, { signal });
    rounds.push(valuesOf(network.run(measureMs), measureMs, (timedShards * measureMs) / roundMs));
    progress(`run ${run} of ${runs}: ${describeValues(rounds.at(-1)!)}`);
  }
  const lastMs = network.drain().latencies.reduce((most, each) => Math.max(most, each), 0);
  const load =
    `Each of ${shards} shards pays all ${banks} banks in every round of ${roundMs / 1000} s. A block takes ` +
    `${delays.block} ms, a relayer ${delays.poll} ms, and an idle chain ticks every ${delays.tick} ms. CPU is the ` +
    `ledger's on one of ${validators} validators, without consensus, storage and RPC`;
  const hub: { ledger?: SettlementLedger | undefined } = { ledger: network.hubLedger };
  return { rounds, lastMs, load, hub };
}

/** Returns the bytes of heap and buffers that are still reachable. */
async function liveBytes(): Promise<number> {
  setFlagsFromString("--expose-gc");
  // Buffers are freed only after the collection that finds them.
  for (let pass = 0; pass < 2; pass++) {
    await setImmediate();
    runInNewContext("gc")();
  }
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

function formatTargets(rounds: readonly Values[]): string {
  const rows = Object.entries(targets).map(([name, limit]) => {
    const values = spread(rounds.map((each) => each[name]!));
    return [name, formatSpread(values), `${limit}`, values.max <= limit ? "met" : "**missed**"];
  });
  return formatMarkdownTable([["", "min / median / max", "target", ""], ...rows]);
}

export async function measureHub(context: Context): Promise<void> {
  const { runs, measureMs, shards, directory } = context;
  const host = describeBuildAndHost(directory);
  const { rounds, lastMs, load, hub } = await runNetwork(context);
  const withHub = await liveBytes();
  hub.ledger = undefined;
  const heapMb = (withHub - (await liveBytes())) / 1e6;
  const series = [{ scenario: "hub", system: `${shards} shards`, rounds }];
  const end =
    `The money adds up. What was under way at the end took at most ${formatNumber(lastMs / 1000)} s. ` +
    `The hub's ledger then held ${formatNumber(heapMb)} MB.`;
  const caption = `${load}. ${host}; ${runs} × ${measureMs / 1000} virtual s.`;
  saveJson(context, { caption, series, heapMb, lastMs });
  console.log([formatSeries(series, {}), formatTargets(rounds), end, caption].join("\n\n"));
}
