/**
 * `npm run bench:operator`: the shipped operator with the embedded API server and hundreds of swarms whose validators
 * and nodes are simulated. Measures the cost of a reconciliation, the operator's memory, and its work when nothing
 * changes.
 */
import { randomUUID } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { createApiServer } from "../../devnet/api-server/api-server.ts";
import { clusterPlatform } from "../../operator/cluster/platform.ts";
import { quickstart } from "../../operator/contract/quickstart-fixture.ts";
import { startOperator } from "../../operator/controller.ts";
import type { ApiClient } from "../../operator/kube/api-client.ts";
import { systemClock } from "../../operator/kube/clock.ts";
import { nodes, validatorSwarms } from "../../operator/kube/kinds.ts";
import { startListWatch } from "../../operator/kube/list-watch.ts";
import { createMetrics, type Metrics } from "../../operator/kube/metrics.ts";
import {
  arrayAt,
  isRecord,
  numberAt,
  pathOf,
  type StoredObject,
  textAt,
} from "../../operator/kube/object-types-and-accessors.ts";
import { startModelKubelet } from "../../operator/testing/model-kubelet.ts";
import { createModelValidators, modelKey } from "../../operator/testing/model-validators.ts";
import { percentiles, spread } from "../../testkit/statistics.ts";
import type { Measurement } from "../figures/figure.ts";
import { describeHost, loadAverage } from "../host-info.ts";
import { formatMarkdownTable, formatSpread } from "../markdown-result-table.ts";
import { writeSection } from "../report.ts";

const namespace = "default";
const help = `npm run bench:operator -- [options]

  --swarms N     how many, of four seats each (default 300)
  --runs N       each with an API server and an operator of its own (default 3)
  --rest S       how long it is watched at rest, seconds (default 60)
  --write FILE   puts the table into this Markdown file, between its two "bench:operator" comments
  --help`;

const { values } = parseArgs({
  options: {
    swarms: { type: "string", default: "300" },
    runs: { type: "string", default: "3" },
    rest: { type: "string", default: "60" },
    write: { type: "string" },
    help: { type: "boolean", default: false },
  },
});
if (values.help) {
  console.log(help);
  process.exit(0);
}
const [swarms, runs, restSeconds] = [values.swarms, values.runs, values.rest].map(Number) as [number, number, number];

setFlagsFromString("--expose-gc");
const collectGarbage: () => void = runInNewContext("gc");

/** Memory in use after a garbage collection. */
function measureMemory(): { readonly heap: number; readonly resident: number } {
  collectGarbage();
  const { heapUsed, external, rss } = process.memoryUsage();
  return { heap: heapUsed + external, resident: rss };
}

/** Counts the requests of a client: Events, and all others by method. */
function withRequestCounts(api: ApiClient): { readonly api: ApiClient; readonly counts: Map<string, number> } {
  const counts = new Map<string, number>();
  const count = (what: string) => counts.set(what, (counts.get(what) ?? 0) + 1);
  return {
    counts,
    api: {
      ...api,
      request(request) {
        count(request.path.includes("/events") ? "events" : request.method);
        return api.request(request);
      },
    },
  };
}

const nameOf = (i: number) => `swarm-${String(i).padStart(3, "0")}`;

async function runBenchmark(): Promise<readonly Measurement[]> {
  const stop = new AbortController();
  const { signal } = stop;
  const before = measureMemory();
  const opened = await createApiServer({ clock: systemClock });
  if (opened.kind === "failed") throw new Error(opened.message);
  const { server } = opened;
  const userClient = server.client("people");
  const send = async (method: "POST" | "PATCH", path: string, value: unknown) => {
    const type = method === "PATCH" ? "application/merge-patch+json" : "application/json";
    const answer = await userClient.request({ method, path, body: { type, value }, signal, deadlineMs: 60_000 });
    if (answer.kind === "failed") throw new Error(answer.failure.message);
  };
  // One node in each region, so that seats can be placed, and the node on which the simulated kubelet puts every pod.
  for (const region of [...regions(), undefined]) {
    const name = region === undefined ? "model" : `${region}-a`;
    const labels = region === undefined ? {} : { "topology.kubernetes.io/region": region };
    await send("POST", pathOf(nodes), { apiVersion: "v1", kind: "Node", metadata: { name, labels } });
    const conditions = [{ type: "Ready", status: "True" }];
    await send("PATCH", pathOf(nodes, undefined, name, "status"), { status: { conditions } });
  }

  const reconcileDurations: number[] = [];
  const shipped = createMetrics();
  const metrics: Metrics = {
    ...shipped,
    record(name, labels, value) {
      if (name === "operator_reconcile_duration_seconds") reconcileDurations.push(value * 1_000);
      shipped.record(name, labels, value);
    },
  };
  const validators = createModelValidators((key) => operator.enqueue(key));
  const own = withRequestCounts(server.client("operator"));
  const operator = startOperator({
    api: own.api,
    clock: systemClock,
    random: Math.random,
    scope: { kind: "cluster" },
    metrics,
    signal,
    identity: "operator-0",
    lease: { namespace, name: "operator" },
    uniqueId: randomUUID,
    platform: clusterPlatform("validator-swarm:bench", "default"),
    validators,
    keys: {
      operator: async () => ({ kind: "ok", key: modelKey }),
      institutions: async (_, bics) => ({ kind: "ok", keys: new Map(bics.map((bic) => [bic, modelKey.publicKey])) }),
    },
  });
  const kubelet = startModelKubelet(server.client("kubelet"), signal);
  const awaitReconciled = watchReconciled(server.client("watcher"), signal);

  const measured: Measurement[] = [];
  const record = (name: string, value: number, unit = "") => measured.push({ name, unit, value });
  const stage = async (name: string, replicas: number, act: (swarm: string) => Promise<void>) => {
    reconcileDurations.length = 0;
    own.counts.clear();
    const [started, cpu] = [performance.now(), process.cpuUsage()];
    for (let i = 0; i < swarms; i++) await act(nameOf(i));
    await awaitReconciled(replicas);
    const [ms, used] = [performance.now() - started, process.cpuUsage(cpu)];
    const { p50, p99, max, count } = percentiles(reconcileDurations);
    record(`${name}: all ${swarms} settled after`, ms / 1_000, "s");
    record(`${name}: reconcile p50`, p50, "ms");
    record(`${name}: reconcile p99`, p99, "ms");
    record(`${name}: reconcile longest`, max, "ms");
    record(`${name}: reconciles per swarm`, count / swarms);
    for (const what of ["GET", "POST", "PATCH", "DELETE", "events"])
      record(`${name}: ${what} per swarm`, (own.counts.get(what) ?? 0) / swarms);
    record(`${name}: CPU per swarm, with API server and models`, (used.user + used.system) / 1_000 / swarms, "ms");
  };

  await stage("bring-up", 4, (swarm) => send("POST", pathOf(validatorSwarms, namespace), manifest(swarm)));
  await stage("four seats to five", 5, (swarm) =>
    send("PATCH", pathOf(validatorSwarms, namespace, swarm), { spec: { replicas: 5 } }),
  );

  const after = measureMemory();
  record("memory per swarm, with API server and models", (after.heap - before.heap) / swarms / 1_000, "kB");
  record("resident memory of the process", after.resident / 1e6, "MB");
  // Events are sent at a limited rate; wait until none are left, because they do not belong to the idle state.
  const sent = () => own.counts.get("events") ?? 0;
  for (let before = -1; before !== sent(); await delay(2_000)) before = sent();
  reconcileDurations.length = 0;
  own.counts.clear();
  const cpu = process.cpuUsage();
  await delay(restSeconds * 1_000);
  const used = process.cpuUsage(cpu);
  const minute = 60 / restSeconds;
  const requests = [...own.counts.values()].reduce((sum, each) => sum + each, 0);
  record("at rest: CPU, with API server and models", (used.user + used.system) / 1e4 / restSeconds, "% of a core");
  record("at rest: reconciles per swarm and minute", (reconcileDurations.length * minute) / swarms);
  record("at rest: requests per minute, all swarms and the lease", requests * minute);
  stop.abort();
  await Promise.allSettled([operator.done, kubelet.done]);
  await server.close();
  return measured;
}

const regions = (): readonly string[] => arrayAt(quickstart["spec"], "regions").map((region) => textAt(region, "name"));

const manifest = (name: string) => ({ ...quickstart, metadata: { name } });

/** Resolves when every swarm has that many seats, all of them vote, and no change is in progress. */
function watchReconciled(api: ApiClient, signal: AbortSignal): (replicas: number) => Promise<void> {
  let check = () => {};
  const { store } = startListWatch({
    api,
    clock: systemClock,
    random: Math.random,
    signal,
    selection: { kind: validatorSwarms, namespace },
    onChange: () => check(),
  });
  return (replicas) => {
    const { promise, resolve } = Promise.withResolvers<void>();
    check = () => {
      if (store.list().filter((swarm) => isReconciled(swarm, replicas)).length === swarms) resolve();
    };
    check();
    return promise;
  };
}

function isReconciled({ metadata, status }: StoredObject, replicas: number): boolean {
  const is = (type: string, value: string) =>
    arrayAt(status, "conditions").some((each) => textAt(each, "type") === type && textAt(each, "status") === value);
  const seen = numberAt(status, "observedGeneration") === metadata.generation;
  return (
    seen && is("Ready", "True") && is("Progressing", "False") && isRecord(status) && status["replicas"] === replicas
  );
}

const results: (readonly Measurement[])[] = [];
const loads: number[] = [];
for (let i = 0; i < runs; i++) {
  loads.push(loadAverage());
  console.log(`run ${i + 1} of ${runs}, load ${loads.at(-1)}`);
  results.push(await runBenchmark());
}
const rows = (results[0] ?? []).map(({ name, unit }, i) => {
  const figures = results.map((result) => result[i]?.value ?? Number.NaN);
  return [name, unit, formatSpread(spread(figures))];
});
const { cpu, cores, kernel, node } = describeHost(".");
const report = [
  `- ${swarms} swarms of four seats, ${runs} runs; ${cores} cores (${cpu}), Linux ${kernel}, Node ${node}`,
  `- load average before each run: ${loads.map((load) => load.toFixed(2)).join(", ")}`,
  "",
  formatMarkdownTable([["", "unit", "min / median / max"], ...rows]),
].join("\n");
console.log(`\n${report}`);
if (values.write !== undefined) writeSection(values.write, "bench:operator", report);
process.exit(0);
