/** The figure `exports`: an exporter fills an empty PostgreSQL database with the documents that a swarm just settled. */
import { readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import type { ExporterSettings } from "../../exporter/config.ts";
import { startExporterProcess } from "../../exporter/testing/exporter-process.ts";
import { mountPath } from "../../operator/objects/mounts.ts";
import { allocatorEnv } from "../../operator/objects/pod.ts";
import { cpuSeconds, peakResidentBytes } from "../../testkit/process-stats.ts";
import { type PostgresServer, startPostgres } from "../../testkit/servers/postgres.ts";
import { spread } from "../../testkit/statistics.ts";
import { bundleInto } from "../../tools/image/bundle.ts";
import { archiverSchema } from "../../validator/archive/config.ts";
import { type Context, describeRound, ownBuild, withSwarms } from "../documents/measure.ts";
import { scenarios } from "../documents/scenarios.ts";
import { describeRun } from "../documents/side-by-side.ts";
import type { Swarm } from "../documents/swarm.ts";
import { workingTree } from "../peers/build/checkout.ts";

const targets = { ratio: 10, megabytes: 250 };

/** Borrows the archiver's genesis, sources and client certificate. */
function settingsOf({ pods }: Swarm): ExporterSettings {
  const root = pods.find(({ container }) => container === "archiver")!.workingDirectory;
  const text = readFileSync(join(root, mountPath("config"), "config.json"), "utf8");
  const { genesis, validators, tls } = archiverSchema.parse(JSON.parse(text));
  return {
    name: "bench",
    genesis,
    sources: validators.map(({ identity, url }) => ({ name: identity, url })),
    tls: tls && { cert: resolve(root, tls.cert), key: resolve(root, tls.key), ca: resolve(root, tls.ca) },
  };
}

/** Measures a new process from its first answer, so connecting, migrating and compiling count. */
async function catchUp(swarm: Swarm, { secretFolder, query }: PostgresServer, schema: string, context: Context) {
  const settings = { ...settingsOf(swarm), postgres: { secretFolder, schema } };
  const env = Object.fromEntries(allocatorEnv.map(({ name, value }) => [name, value]));
  // The preload resolves the cluster's names.
  env["NODE_OPTIONS"] += ` --import ${new URL("../documents/pod-preload.js", import.meta.url)}`;
  if (context.profile) env["NODE_OPTIONS"] += ` --cpu-prof --cpu-prof-dir=${resolve(context.profile)}`;
  const exporter = startExporterProcess(swarm.directory, context.portBase + 201, settings, env);
  const swarmCpu = () => swarm.pods.reduce((sum, { pid }) => sum + cpuSeconds(pid), 0);
  const sample = () => ({ at: performance.now(), own: cpuSeconds(exporter.pid), swarm: swarmCpu() });
  try {
    const start = await exporter.until(() => true).then(sample);
    const { phase, message } = await exporter.until((status) => status.lagBlocks === 0 || status.phase === "Stopped");
    if (phase === "Stopped") throw new Error(`the export stopped: ${message}`);
    const end = sample();
    const [{ payments }] = await query(`select count(uetr)::int as payments from ${schema}.bookings`);
    return {
      payments: payments as number,
      rate: (1_000 * payments) / (end.at - start.at),
      exporterMicros: (1e6 * (end.own - start.own)) / payments,
      swarmMicros: (1e6 * (end.swarm - start.swarm)) / payments,
      megabytes: peakResidentBytes(exporter.pid) / 1e6,
    };
  } finally {
    await exporter.stop();
  }
}

function printResults(settled: readonly number[], exported: readonly Awaited<ReturnType<typeof catchUp>>[]): void {
  const column = (name: keyof (typeof exported)[number]) => exported.map((each) => each[name]);
  const rows = {
    "swarm, documents/s by gRPC": settled,
    "exporter, payments/s": column("rate"),
    "exporter's CPU per payment, µs": column("exporterMicros"),
    "swarm's CPU per exported payment, µs": column("swarmMicros"),
    "exporter's peak resident memory, MB": column("megabytes"),
  };
  console.log(`\n| ${exported[0]!.payments} payments | min / median / max |\n|---|---|`);
  for (const [name, values] of Object.entries(rows)) {
    const figures = [Math.min(...values), spread(values).median, Math.max(...values)];
    console.log(`| ${name} | ${figures.map(Math.round).join(" / ")} |`);
  }
  const ratio = spread(column("rate")).median / spread(settled).median;
  const verdict = (isMet: boolean) => (isMet ? "met" : "missed");
  console.log(`\nRatio ${ratio.toFixed(1)}; at least ${targets.ratio}: ${verdict(ratio >= targets.ratio)}.`);
  console.log(`At most ${targets.megabytes} MB: ${verdict(Math.max(...column("megabytes")) <= targets.megabytes)}.`);
}

export async function measureExports(context: Context): Promise<void> {
  const { json, runs, warmupMs, measureMs, signal, progress, window = scenarios.grpc.window } = context;
  const caption = describeRun(context).replace(" in turns", "");
  const postgres = await startPostgres(context.portBase + 200);
  await withSwarms(context, [{ name: ownBuild, root: workingTree }], "quickstart", async ([run], [swarm]) => {
    const settled: number[] = [];
    for (let turn = 1; turn <= runs; turn++) {
      const round = await run!("grpc", { load: { window }, rampMs: turn === 1 ? warmupMs : 2_000, measureMs, signal });
      progress(`round ${turn}: ${describeRound(round)}`);
      settled.push(round.rate);
    }
    await bundleInto(swarm!.directory, ["exporter"]);
    const exported = await Array.fromAsync(settled, (_, turn) => catchUp(swarm!, postgres, `run_${turn}`, context));
    if (json) writeFileSync(json, JSON.stringify({ caption, settled, exported }, undefined, 2));
    printResults(settled, exported);
    console.log(`\n${caption}`);
  }).finally(postgres.close);
}
