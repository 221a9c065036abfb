/**
 * `npm run bench`: measures four validator processes under load. `--help` explains the options, `docs/internals/benchmarks.md`
 * the figures.
 */

import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { compareAges } from "./age/compare-ages.ts";
import { measureDocuments } from "./documents/figure.ts";
import { measureExports } from "./exports/figure.ts";
import { trailCost } from "./figures/audit-trail-cost.ts";
import { fixedRate } from "./figures/cpu-per-payment.ts";
import type { Figure, RunContext, Saturation } from "./figures/figure.ts";
import { gatewayXml } from "./figures/gateway-xml-throughput.ts";
import { idleLatency } from "./figures/idle-latency.ts";
import { latency } from "./figures/latency.ts";
import { leaderKill } from "./figures/leader-kill.ts";
import { overload } from "./figures/overload.ts";
import { fileSaturation, screenSaturation, singlePaymentSaturation } from "./figures/saturation.ts";
import { resources, singlePaymentResources } from "./figures/validator-resource-usage.ts";
import { describeHost, isInMemory, loadAverage } from "./host-info.ts";
import { measureInstant } from "./instant/figure.ts";
import { formatNumber } from "./markdown-result-table.ts";
import { measureNetting } from "./netting/figure.ts";
import { type BenchOptions, otherSystemsIn, parseOptions, usage } from "./options.ts";
import { prepareBuilds } from "./peers/build/prepare-compared-builds.ts";
import { prepareCometBft } from "./peers/cometbft/network.ts";
import { preparePostgres } from "./peers/postgresql/cluster.ts";
import { collectRows, type Report, type RunRecord, renderReport, replaceTable } from "./report.ts";
import { measureScale } from "./scale/figure.ts";
import { measureScreening } from "./screening/figure.ts";
import { measureSeals } from "./seals/figure.ts";
import { measureSecondKeys } from "./second-keys/figure.ts";
import { measureSites } from "./sites/figure.ts";
import { validatorSwarmSystem } from "./swarm-under-test.ts";
import type { System } from "./system-under-test.ts";

const standaloneFigures = new Map([
  ["second-keys", measureSecondKeys],
  ["sites", measureSites],
  ["exports", measureExports],
  ["instant", measureInstant],
  ["screening", measureScreening],
  ["netting", measureNetting],
  ["scale", measureScale],
  ["seals", measureSeals],
]);

const figures: readonly Figure[] = [
  fileSaturation,
  singlePaymentSaturation,
  latency,
  idleLatency,
  gatewayXml,
  resources,
  leaderKill,
  fixedRate,
  trailCost,
  overload,
  singlePaymentResources,
];

/** Directory for peers, which are built once. */
const cache = join(import.meta.dirname, "../.cache/bench");

const parsed = parseOptions(process.argv.slice(2));
if (parsed.kind === "help") console.log(usage);
else if (parsed.kind === "wrong") {
  console.error(`${parsed.reason}\n\n${usage}`);
  process.exitCode = 2;
} else process.exitCode = await runBenchmarks(parsed.options);

async function runBenchmarks(options: BenchOptions): Promise<number> {
  mkdirSync(options.directory, { recursive: true });
  if (isInMemory(options.directory)) {
    console.error(
      `${options.directory} is in memory: durable writes there cost nothing. Choose a disk with --directory.`,
    );
    return 2;
  }
  const isDocuments = options.figures.includes("documents");
  // Fails on an invalid target document before measuring, not after.
  if (options.write !== undefined)
    replaceTable(
      readFileSync(options.write, "utf8"),
      "",
      options.figures.find((name) => name === "documents" || name === "scale") ?? options.peer,
    );
  const stop = new AbortController();
  process.once("SIGINT", () => stop.abort());
  process.once("SIGTERM", () => stop.abort());
  const progress = (line: string): void =>
    console.error(`${(performance.now() / 1000).toFixed(0).padStart(4)} s  ${line}`);
  let systems: readonly System[];
  try {
    if (options.age)
      return await compareAges({ ...options, ...options.age, signal: stop.signal, progress }).then(() => 0);
    const measure = standaloneFigures.get(options.figures.join());
    if (measure) return await measure({ ...options, signal: stop.signal, progress }).then(() => 0);
    if (isDocuments) return await measureDocuments({ ...options, signal: stop.signal, progress }, cache);
    systems = prepareSystems(options.peer, progress);
  } catch (error) {
    console.error(error instanceof Error ? error.message : error);
    return 2;
  }

  const contexts = systems.map((system): RunContext => {
    const base = { ...options, system, signal: stop.signal, progress };
    const screened = new Map<number, Promise<Saturation>>();
    return {
      ...base,
      saturation(payments) {
        const known = screened.get(payments) ?? screenSaturation(base, payments);
        screened.set(payments, known);
        return known;
      },
      saturated: (payments, now) => screened.set(payments, Promise.resolve(now)),
    };
  });

  const startedAt = new Date().toISOString();
  const runs = await measureAll(options, contexts, stop.signal);
  const report: Report = {
    startedAt,
    systems: systems
      .filter(({ name }) => runs.some(({ system }) => system === name))
      .map(({ name, description }) => ({ name, description })),
    machine: describeHost(options.directory),
    warmupMs: options.warmupMs,
    measureMs: options.measureMs,
    soakMs: options.soakMs,
    rows: collectRows(runs, validatorSwarmSystem.name),
    runs,
  };
  const text = renderReport(report);
  if (options.json !== undefined) writeFileSync(options.json, `${JSON.stringify(report, undefined, 2)}\n`);
  console.log(text);
  // Interrupted results are only printed, not written to the document.
  if (stop.signal.aborted) return 130;
  if (options.write !== undefined)
    writeFileSync(options.write, replaceTable(readFileSync(options.write, "utf8"), text, options.peer));
  return runs.some(({ failed }) => failed !== undefined) ? 1 : 0;
}

/** The systems to measure, this one first. Builds peers if necessary; throws if a build fails. */
function prepareSystems(peer: string | undefined, progress: (line: string) => void): readonly System[] {
  if (peer === undefined) return [validatorSwarmSystem];
  const prepare = { cometbft: prepareCometBft, postgresql: preparePostgres };
  const others = otherSystemsIn(peer)?.flatMap((name) => prepare[name](progress));
  return others ? [validatorSwarmSystem, ...others] : prepareBuilds(peer, cache, progress);
}

/** Measures every figure and system in every run, until it is stopped. */
async function measureAll(
  { runs, figures: figureNames }: BenchOptions,
  contexts: readonly RunContext[],
  signal: AbortSignal,
): Promise<readonly RunRecord[]> {
  const records: RunRecord[] = [];
  for (let run = 1; run <= runs; run++)
    // The order alternates from run to run, so that none always gets the warmer machine.
    for (const figure of figures.filter(({ name }) => figureNames.includes(name)))
      for (const context of run % 2 === 1 ? contexts : contexts.toReversed()) {
        if (!context.system.figures.includes(figure.name)) continue;
        const record = await measureFigure(figure, run, context);
        if (signal.aborted) return records;
        records.push(record);
      }
  return records;
}

/** One run of one figure. A failure is reported and not counted; the other results are kept. */
async function measureFigure(figure: Figure, run: number, context: RunContext): Promise<RunRecord> {
  const { system, progress } = context;
  const load = loadAverage();
  const record = { system: system.name, figure: figure.name, run, load };
  progress(`run ${run}, ${system.name}, ${figure.name}: ${figure.title}; load ${load.toFixed(2)}`);
  try {
    const { measurements, details } = await figure.run(context, run);
    for (const { name, value, unit } of measurements) progress(`  ${name}: ${formatNumber(value)} ${unit}`);
    return { ...record, measurements, details };
  } catch (error) {
    const failed = error instanceof Error ? error.message : String(error);
    progress(`  failed: ${failed}`);
    return { ...record, measurements: [], details: undefined, failed };
  }
}
