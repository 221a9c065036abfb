/**
 * The figure `operator`: the shipped operator with the embedded API server and hundreds of swarms whose validators
 * and nodes are simulated. Measures the cost of a reconciliation, the operator's memory, and its work when nothing
 * changes.
 */

import { randomUUID } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { createApiServer } from "../../devnet/api-server/api-server.ts";
import { anySignal } from "../../lib/async/any-signal.ts";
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
import { percentiles } from "../../testkit/statistics.ts";
import type { Context } from "../options.ts";
import { measureAndReport } from "../report.ts";
import type { Values } from "../turns.ts";

const namespace = "default";

export async function measureOperator(context: Context): Promise<void> {
  const run = async () => ({ operator: await measureOnce(context) });
  await measureAndReport(context, [{ system: `${context.swarms} swarms`, run }]);
}

/** Memory in use after a garbage collection. */
function measureMemory(): { readonly heap: number; readonly resident: number } {
  setFlagsFromString("--expose-gc");
  runInNewContext("gc")();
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

/** Gives each region a node, so that seats can be placed, and adds the one on which the simulated kubelet puts every pod. */
async function addNodes(send: Send): Promise<void> {
  for (const region of [...regions(), undefined]) {
    const name = region === undefined ? "model" : `${region}-a`;
    const labels = region === undefined ? {} : { "topology.kubernetes.io/region": region };
    await send("POST", pathOf(nodes), { apiVersion: "v1", kind: "Node", metadata: { name, labels } });
    const conditions = [{ type: "Ready", status: "True" }];
    await send("PATCH", pathOf(nodes, undefined, name, "status"), { status: { conditions } });
  }
}

type Send = ReturnType<typeof senderOf>;

function senderOf(api: ApiClient, signal: AbortSignal) {
  return async (method: "POST" | "PATCH", path: string, value: unknown) => {
    const type = method === "PATCH" ? "application/merge-patch+json" : "application/json";
    const answer = await api.request({ method, path, body: { type, value }, signal, deadlineMs: 60_000 });
    if (answer.kind === "failed") throw new Error(answer.failure.message);
  };
}

/** Starts the operator, which records its requests and the milliseconds of its reconciliations. */
function startMeasuredOperator(api: ApiClient, signal: AbortSignal) {
  const reconcileDurations: number[] = [];
  const shipped = createMetrics();
  const metrics: Metrics = {
    ...shipped,
    record(name, labels, value) {
      if (name === "operator_reconcile_duration_seconds") reconcileDurations.push(value * 1_000);
      shipped.record(name, labels, value);
    },
  };
  const validators = createModelValidators((id) => operator.enqueue(id));
  const own = withRequestCounts(api);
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
  return { done: operator.done, requests: own.counts, reconcileDurations };
}

type MeasuredOperator = ReturnType<typeof startMeasuredOperator>;

/** Runs `work`, and returns its duration and this process's CPU time, ms. The operator's records begin anew. */
async function observe({ requests, reconcileDurations }: MeasuredOperator, work: () => Promise<unknown>) {
  reconcileDurations.length = 0;
  requests.clear();
  const started = performance.now();
  const before = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(before);
  return { elapsedMs: performance.now() - started, cpuMs: (user + system) / 1_000 };
}

async function measureChange(
  operator: MeasuredOperator,
  name: string,
  swarms: number,
  change: () => Promise<void>,
): Promise<Values> {
  const { elapsedMs, cpuMs } = await observe(operator, change);
  const { p50, p99, max, count } = percentiles(operator.reconcileDurations);
  const kinds = ["GET", "POST", "PATCH", "DELETE", "events"];
  const requests = kinds.map((kind) => [`${name}: ${kind} per swarm`, (operator.requests.get(kind) ?? 0) / swarms]);
  return {
    [`${name}: all done after, s`]: elapsedMs / 1_000,
    [`${name}: reconcile p50, ms`]: p50,
    [`${name}: reconcile p99, ms`]: p99,
    [`${name}: longest reconcile, ms`]: max,
    [`${name}: reconciles per swarm`]: count / swarms,
    [`${name}: CPU per swarm, ms`]: cpuMs / swarms,
    ...Object.fromEntries(requests),
  };
}

async function measureRest(operator: MeasuredOperator, { swarms, measureMs, signal }: Context): Promise<Values> {
  // Events are sent at a limited rate. Those that are left do not belong to the idle state.
  const sent = () => operator.requests.get("events") ?? 0;
  for (let before = -1; before !== sent(); await delay(2_000)) before = sent();
  const { elapsedMs, cpuMs } = await observe(operator, () => delay(measureMs, undefined, { signal }));
  const minutes = elapsedMs / 60_000;
  const requests = [...operator.requests.values()].reduce((sum, each) => sum + each, 0);
  return {
    "at rest: CPU, % of a core": (100 * cpuMs) / elapsedMs,
    "at rest: reconciles per swarm and minute": operator.reconcileDurations.length / minutes / swarms,
    "at rest: requests per minute, with the lease": requests / minutes,
  };
}

/** CPU time and memory include the API server and the models. */
async function measureOnce(context: Context): Promise<Values> {
  const { swarms } = context;
  const stop = new AbortController();
  const signal = anySignal(stop.signal, context.signal);
  const before = measureMemory();
  const opened = await createApiServer({ clock: systemClock });
  if (opened.kind === "failed") throw new Error(opened.message);
  const { server } = opened;
  await using stack = new AsyncDisposableStack();
  stack.defer(() => server.close());
  const send = senderOf(server.client("people"), signal);
  await addNodes(send);
  const operator = startMeasuredOperator(server.client("operator"), signal);
  const kubelet = startModelKubelet(server.client("kubelet"), signal);
  stack.defer(async () => {
    stop.abort();
    await Promise.allSettled([operator.done, kubelet.done]);
  });
  const awaitReconciled = watchReconciled(server.client("watcher"), swarms, signal);

  const names = Array.from({ length: swarms }, (_, at) => nameOf(at));
  const bringUp = await measureChange(operator, "bring-up", swarms, async () => {
    for (const name of names) await send("POST", pathOf(validatorSwarms, namespace), manifest(name));
    await awaitReconciled(4);
  });
  const growth = await measureChange(operator, "four seats to five", swarms, async () => {
    for (const name of names) await send("PATCH", pathOf(validatorSwarms, namespace, name), { spec: { replicas: 5 } });
    await awaitReconciled(5);
  });
  const after = measureMemory();
  return {
    ...bringUp,
    ...growth,
    "memory per swarm, kB": (after.heap - before.heap) / swarms / 1_000,
    "resident memory, MB": after.resident / 1e6,
    ...(await measureRest(operator, context)),
  };
}

const regions = (): readonly string[] => arrayAt(quickstart["spec"], "regions").map((region) => textAt(region, "name"));

const manifest = (name: string) => ({ ...quickstart, metadata: { name } });

/** Resolves when every swarm has that many seats, all of them vote, and no change is in progress. */
function watchReconciled(api: ApiClient, swarms: number, signal: AbortSignal): (replicas: number) => Promise<void> {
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
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    signal.addEventListener("abort", () => reject(signal.reason));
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
    seen && is("Ready", "True") && is("Reconciling", "False") && isRecord(status) && status["replicas"] === replicas
  );
}
