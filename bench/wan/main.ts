/**
 * `npm run bench:wan`: four validator processes in four regions, with every pair connected through a link with the
 * regions' published delay (`latency-matrix.ts`); then the same with one member that leads slowly, withholds payloads,
 * or withholds finalize votes.
 */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { configMaps } from "../../operator/kube/kinds.ts";
import { pathOf } from "../../operator/kube/object-types-and-accessors.ts";
import { buildLinkConfig, floorOf, meanFloor, regions } from "../../testkit/latency-matrix.ts";
import { type Percentiles, spread } from "../../testkit/statistics.ts";
import { bundleInto } from "../../tools/image/bundle.ts";
import { benchmarkSwarm } from "../benchmark-swarm-spec.ts";
import { fullMessagePayments, type Measurement, underLoad } from "../figures/figure.ts";
import { startBenchFleet } from "../fleet.ts";
import { describeHost, loadAverage } from "../host-info.ts";
import type { LoadResult } from "../load/generator-ipc-messages.ts";
import { formatMarkdownTable, formatNumber, formatSpread } from "../markdown-result-table.ts";
import { writeSection } from "../report.ts";
import { type Fault, faults, slowMs } from "./faulty-validator-networking.ts";

const help = `npm run bench:wan -- [options]

  --runs N        of each, every one on a fresh chain (default 3)
  --seconds S     measured time of a load (default 10)
  --warmup S      before it, not counted: timeouts and estimates of round trips settle meanwhile (default 8)
  --honest        leave out the members that misbehave
  --directory DIR where the validators keep their data (default .bench)
  --port-base N   first of the ports used (default 27000)
  --write FILE    puts the table into this Markdown file, between its two "bench:wan" comments
  --help`;

const { values } = parseArgs({
  options: {
    runs: { type: "string", default: "3" },
    seconds: { type: "string", default: "10" },
    warmup: { type: "string", default: "8" },
    honest: { type: "boolean", default: false },
    directory: { type: "string", default: ".bench" },
    "port-base": { type: "string", default: "27000" },
    write: { type: "string" },
    help: { type: "boolean", default: false },
  },
});
if (values.help) {
  console.log(help);
  process.exit(0);
}
const runs = Number(values.runs);
const measureMs = Number(values.seconds) * 1_000;
const warmupMs = Number(values.warmup) * 1_000;
const portBase = Number(values["port-base"]);

const lightRate = 100;
const window = 128;
/** Number of payments that fit into the measured time. */
const aloneCount = Math.ceil(measureMs / 250);
/** The member that misbehaves. The farthest one would be a bad choice, because its distance would hide the fault. */
const faulty = "eu-west";
/**
 * Clients always use the other members, so that the columns are comparable. F + 1 = 2 of these have to report a
 * settlement.
 */
const observers = { regions: regions.filter((region) => region !== faulty), count: 2 };
const floor = meanFloor(observers);
const { signal } = new AbortController();

async function measureVariant(fault: Fault | undefined): Promise<readonly Measurement[]> {
  const name = "wan";
  const swarm = benchmarkSwarm(name);
  const env = fault === undefined ? [] : [{ name: "BENCH_FAULT", value: `${name}-${faulty}-0=${fault}` }];
  const spec = { ...swarm.spec, podTemplate: { ...swarm.spec.podTemplate, env } };
  const directory = values.directory;
  const options = { directory, portBase, signal, swarm: { ...swarm, spec }, linked: true, program };
  const chain = await startBenchFleet(options);
  const { cluster, view } = chain.fleet;
  const answer = await cluster.api("bench").request({
    method: "POST",
    path: pathOf(configMaps, cluster.namespace),
    body: { type: "application/json", value: { metadata: { name: `${name}-links` }, data: buildLinkConfig() } },
    signal,
    deadlineMs: 5_000,
  });
  if (answer.kind === "failed") throw new Error(answer.failure.message);
  const urls = view.endpoints.seats.flatMap(({ region, rpc }) => (region === faulty ? [] : [rpc]));
  if (chain.target.system !== "validator-swarm") throw new Error("another system");
  const honest = { ...chain, target: { ...chain.target, urls } };
  return underLoad(honest, { signal, finality: true, watch: urls.length }, async (_, load) => {
    await load.prepare(Math.ceil(((warmupMs + measureMs) / 1_000) * lightRate) + 1, 1);
    const light = await load.run({ kind: "open", perSecond: lightRate, warmupMs, measureMs });
    await load.prepare(aloneCount + 10, 1);
    const alone = await load.run({ kind: "alone", count: aloneCount, warmup: 5 });
    await load.prepare(
      Math.ceil((150_000 * (warmupMs + measureMs)) / 1_000 / fullMessagePayments) + window,
      fullMessagePayments,
    );
    const full = await load.run({ kind: "closed", window, warmupMs: warmupMs / 2, measureMs });
    const lost = light.unsettled + alone.unsettled + full.unsettled;
    if (lost > 0) throw new Error(`${lost} messages did not settle`);
    const saturated = `${window} messages of ${fullMessagePayments} under way`;
    return [
      ...latencies("one payment alone", alone),
      ...latencies(`${lightRate} messages/s`, light),
      { name: `${saturated}: settled`, unit: "payments/s", value: full.paymentsPerSecond },
      { name: `${saturated}: due to settled, p99`, unit: "ms", value: full.total.p99 },
    ];
  });
}

function latencies(load: string, { finality, settlement }: LoadResult): readonly Measurement[] {
  const of = (what: string, { p50, p99 }: Percentiles, floorMs: number): readonly Measurement[] => [
    { name: `${load}: accepted to ${what}, p50`, unit: "ms", value: p50 },
    { name: `${load}: accepted to ${what}, p50 ÷ floor`, unit: "", value: p50 / floorMs },
    { name: `${load}: accepted to ${what}, p99`, unit: "ms", value: p99 },
  ];
  return [...of("final", finality, floor.final), ...of("settled", settlement, floor.settled)];
}

const programs = join(values.directory, "programs");
mkdirSync(programs, { recursive: true });
// Bundled into one file like the shipped validator, because starting from sources takes three times as long.
// `import.meta.main` is false, so that the shipped main file does not start by itself.
await bundleInto(programs, ["validator"], { sources: import.meta.dirname, define: { "import.meta.main": "false" } });
const program = join(programs, "validator.mjs");
const variants = [undefined, ...(values.honest ? [] : faults)];
const results = new Map<Fault | undefined, (readonly Measurement[])[]>(variants.map((fault) => [fault, []]));
const loads: number[] = [];
const failures: string[] = [];
for (let run = 1; run <= runs; run++)
  for (const fault of run % 2 === 1 ? variants : variants.toReversed()) {
    loads.push(loadAverage());
    console.error(`run ${run} of ${runs}: ${fault ?? "all honest"}; load ${loads.at(-1)?.toFixed(2)}`);
    try {
      const measured = await measureVariant(fault);
      for (const { name, value, unit } of measured) console.error(`  ${name}: ${formatNumber(value)} ${unit}`);
      results.get(fault)?.push(measured);
    } catch (error) {
      const why = error instanceof Error ? error.message : String(error);
      failures.push(`run ${run}, ${fault ?? "all honest"}, failed and is not counted: ${why}`);
      console.error(`  failed: ${why}`);
    }
  }
const names = [...results.values()].flat()[0] ?? [];
const rows = names.map(({ name, unit }, i) => {
  const columns = [...results.values()].map((all) => all.map((measured) => measured[i]?.value ?? Number.NaN));
  return [name, unit, ...columns.map(spread).map(formatSpread)];
});
const { cpu, cores, kernel, node, filesystem } = describeHost(values.directory);
const floors = regions
  .map((leader) => {
    const { final, settled } = floorOf(leader, observers);
    return `${leader} ${final} / ${settled}`;
  })
  .join(", ");
const report = [
  `- four validators, every region required; ${faulty} is the faulty one, a slow leader keeps its proposals ${slowMs} ms; ${runs} runs, min / median / max`,
  `- floor, from the proposal of a leader until ${observers.count} of ${observers.regions.join(", ")} have it final / settled, ms: ${floors}; mean ${formatNumber(floor.final)} / ${formatNumber(floor.settled)}`,
  `- ${cores} cores (${cpu}), Linux ${kernel}, Node ${node}, data on ${filesystem}; load average before each run ${Math.min(...loads).toFixed(2)} to ${Math.max(...loads).toFixed(2)}`,
  ...failures.map((failure) => `- ${failure}`),
  "",
  formatMarkdownTable([["", "unit", ...variants.map((fault) => fault ?? "all honest")], ...rows]),
].join("\n");
console.log(`\n${report}`);
if (values.write !== undefined) writeSection(values.write, "bench:wan", report);
process.exit(failures.length === 0 ? 0 : 1);
