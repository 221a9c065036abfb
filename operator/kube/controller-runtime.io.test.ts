import { randomUUID } from "node:crypto";
import { afterEach, beforeEach, expect, test } from "vitest";
import { serveProbes } from "../../lib/service/probes.ts";
import type { ApiResponse } from "./api-client.ts";
import { systemClock, waitForAbort } from "./clock.ts";
import { type ControllerObservation, type ControllerOptions, type Run, runController } from "./controller-runtime.ts";
import { createMetrics, type Metrics } from "./metrics.ts";
import { idOf } from "./object-types-and-accessors.ts";
import { configMap, configMaps, createFixture, type Fixture, pathOfMap, putConfigMap } from "./testing/fixture.ts";
import { until } from "./testing/until.ts";
import type { RunResult } from "./work-queue.ts";

let fixture: Fixture;
beforeEach(async () => {
  fixture = await createFixture();
});
afterEach(() => fixture[Symbol.asyncDispose]());

const lease = { resource: "coordination.k8s.io/v1/leases", namespace: "system", name: "operator" };
const done: RunResult = { kind: "done" };

function start(name: string, reconcile: (run: Run) => Promise<RunResult>, options: Partial<ControllerOptions> = {}) {
  const stop = new AbortController();
  const metrics: Metrics = createMetrics();
  const observed: ControllerObservation[] = [];
  const controller = runController({
    api: fixture.client(name),
    clock: systemClock,
    random: Math.random,
    scope: { kind: "namespaces", namespaces: ["swarm"] },
    kinds: [{ kind: configMaps, ids: (object) => [idOf(object)] }],
    reconcile,
    metrics,
    signal: AbortSignal.any([stop.signal, fixture.stop.signal]),
    name: "example.org/operator",
    identity: name,
    lease: {
      namespace: "system",
      name: "operator",
      times: { leaseDurationMs: 2_000, renewDeadlineMs: 1_000, retryMs: 50, stopMs: 500 },
    },
    uniqueId: () => randomUUID().slice(0, 8),
    onObservation: (one) => observed.push(one),
    ...options,
  });
  const leads = () => observed.some((one) => one.about === "election" && one.event.kind === "leading");
  return { controller, stop, metrics, leads };
}

/** Builds a reconciler that only appends its ids to `seen`. */
const recordIds = (seen: string[]) => async (run: Run) => {
  seen.push(run.id);
  return done;
};

const holder = () =>
  (fixture.server.objects.get(lease).body["spec"] as { readonly holderIdentity?: string }).holderIdentity;

test("reconciles every existing id, then changed ones, and writes under its own field manager", async () => {
  putConfigMap(fixture, "a", { desired: "1" });
  const { controller, stop } = start("ann", async ({ id, objects, writer }) => {
    const name = id.split("/")[1] ?? "";
    const desired = objects.get(configMaps, id)?.["data"] as { readonly desired?: string } | undefined;
    if (name.endsWith("-copy") || desired?.desired === undefined) return done;
    const result = await writer.apply(configMaps, configMap(`${name}-copy`, { was: desired.desired }));
    return result.kind === "applied" ? done : { kind: "retry" };
  });
  const copyOf = (name: string) => fixture.server.objects.get(pathOfMap(`${name}-copy`)).body["data"];
  await until(() => (copyOf("a") as { readonly was?: string } | undefined)?.was === "1");
  putConfigMap(fixture, "b", { desired: "2" });
  putConfigMap(fixture, "a", { desired: "3" });
  await until(() => (copyOf("b") as { readonly was?: string } | undefined)?.was === "2");
  await until(() => (copyOf("a") as { readonly was?: string } | undefined)?.was === "3");
  const applied = fixture.server.requests.filter(({ verb }) => verb === "patch");
  expect(new Set(applied.map(({ query }) => query.get("fieldManager")))).toEqual(new Set(["example.org/operator"]));
  stop.abort();
  expect(await controller.done).toEqual({ kind: "stopped" });
});

test("a deleted namespace that can no longer be listed does not block the others", async () => {
  putConfigMap(fixture, "a", {});
  const api = fixture.client("ann");
  const causes = { reason: "Forbidden", message: "no right", causes: [], retryAfterMs: 0 };
  const forbidden: ApiResponse = { kind: "failed", failure: { kind: "refused", status: 403, ...causes } };
  const request: typeof api.request = async (asked) => (asked.path.includes("/gone/") ? forbidden : api.request(asked));
  const seen: string[] = [];
  const work = recordIds(seen);
  start("ann", work, { api: { ...api, request }, scope: { kind: "namespaces", namespaces: ["gone", "swarm"] } });
  await until(() => seen.length > 0);
  expect(seen).toEqual(["swarm/a"]);
});

test("shutdown lets a run finish as leader, then releases the lease", async () => {
  putConfigMap(fixture, "a", {});
  const { promise: begun, resolve: begin } = Promise.withResolvers<void>();
  const { promise: signalled, resolve: sendSignal } = Promise.withResolvers<void>();
  const results: string[] = [];
  const ann = start("ann", async ({ id, writer }) => {
    if (id !== "swarm/a") return done;
    begin();
    await signalled;
    results.push((await writer.create(configMaps, configMap("last-words"))).kind);
    return { kind: "again", afterMs: 1 };
  });
  await begun;
  ann.stop.abort();
  putConfigMap(fixture, "b", {});
  expect(holder()).toBe("ann");
  sendSignal();
  expect(await ann.controller.done).toEqual({ kind: "stopped" });
  expect(results).toEqual(["applied"]);
  expect(holder()).toBe("");
  await until(() => fixture.server.watches() === 0);
});

test("a follower is ready but idle, and reconciles existing objects once it leads", async () => {
  putConfigMap(fixture, "a", {});
  const seen: string[] = [];
  const ann = start("ann", async () => done);
  await until(ann.leads);
  const bob = start("bob", recordIds(seen));
  await until(() => bob.controller.ready() === "");
  putConfigMap(fixture, "b", {});
  fixture.server.objects.remove(pathOfMap("a"));
  await until(() => fixture.server.watches() === 2);
  expect((await bob.metrics.scrape()).text).toContain("operator_queue_depth 0");
  expect(seen).toEqual([]);
  ann.stop.abort();
  await ann.controller.done;
  await until(() => seen.length === 1);
  expect(seen).toEqual(["swarm/b"]);
});

test("after losing the lease the controller sends nothing more and aborts its runs", async () => {
  putConfigMap(fixture, "a", {});
  const results: string[] = [];
  const ann = start("ann", async ({ signal, writer }) => {
    await waitForAbort(signal);
    results.push((await writer.create(configMaps, configMap("too-late"))).kind);
    return done;
  });
  await until(ann.leads);
  fixture.server.objects.merge(lease, { spec: { holderIdentity: "eve" } }, "eve");
  await until(() => results.length === 1);
  expect(results).toEqual(["unavailable"]);
  expect(fixture.server.objects.get(pathOfMap("too-late")).status).toBe(404);
});

test("a run that ignores the loss of leadership makes the controller stuck", async () => {
  putConfigMap(fixture, "a", {});
  const { promise: begun, resolve: begin } = Promise.withResolvers<void>();
  const ann = start("ann", () => {
    begin();
    return new Promise<RunResult>(() => {});
  });
  await begun;
  fixture.server.objects.merge(lease, { spec: { holderIdentity: "eve" } }, "eve");
  expect(await ann.controller.done).toEqual({ kind: "stuck" });
  expect(holder()).toBe("eve");
});

test("an exception ends the controller, and the probes say why", async () => {
  putConfigMap(fixture, "a", {});
  const { controller, metrics, leads } = start("ann", async () => {
    throw new Error("a bug");
  });
  const { alive, ready } = controller;
  const probes = await serveProbes({ port: 0, host: "127.0.0.1" }, { scrape: metrics.scrape, alive, ready });
  const get = async (path: string) => {
    const response = await fetch(`http://127.0.0.1:${probes.port}${path}`);
    return [response.status, await response.text()] as const;
  };
  expect((await get("/nowhere"))[0]).toBe(404);
  await expect(controller.done).rejects.toThrow("a bug");
  expect(leads()).toBe(true);
  expect(await get("/healthz")).toEqual([503, "a bug\n"]);
  expect(await get("/readyz")).toEqual([200, "ready\n"]);
  const [, text] = await get("/metrics");
  expect(text).toContain('operator_leader{lease="system/operator"} 0');
  expect(text).toContain("operator_leader_terms_total 1");
  expect(text).toContain('operator_objects{kind="ConfigMap"} 1');
  await probes.close();
});

test("goes on while the server fails in every way", async () => {
  const seen: string[] = [];
  const ann = start("ann", recordIds(seen), { tuning: { backoff: { initialMs: 2, maxMs: 10, floorMs: 1 } } });
  await until(ann.leads);
  for (const [i, fault] of (["reset", "garbled", "cut", "end"] as const).entries()) {
    fixture.server.inject("watch", fault === "reset" ? { kind: fault } : { kind: fault, afterLines: 0 });
    fixture.server.inject("list", { kind: "status", status: 503 });
    fixture.server.dropWatches();
    putConfigMap(fixture, `map-${i}`, {});
    await until(() => seen.includes(`swarm/map-${i}`));
  }
  expect(ann.controller.alive()).toBe("");
});
