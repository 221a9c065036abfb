/** Reconciliation after the API server was restored from a backup. */
import { afterAll, expect, test } from "vitest";
import { createSwarmFixture } from "./apply/testing/swarm-fixture.ts";
import { systemClock } from "./kube/clock.ts";
import { configMaps, validatorSwarms } from "./kube/kinds.ts";
import { idOf, type Kind, type ObjectId, readObject } from "./kube/object-types-and-accessors.ts";
import type { Writer } from "./kube/writer.ts";
import { createReconciler } from "./reconciler.ts";
import { createModelValidators, modelKey } from "./testing/model-validators.ts";

const { fixture, spec, writer, platform } = await createSwarmFixture("quickstart", configMaps);
afterAll(() => fixture[Symbol.asyncDispose]());

test("a new leadership term stops waiting for a write that the backup lacks", async () => {
  const metadata = { name: "quickstart", namespace: "bank" };
  const path = { resource: "validatorswarm.io/v1alpha1/validatorswarms", ...metadata };
  fixture.server.objects.create(path, JSON.parse(JSON.stringify({ metadata, spec })), "kubectl");
  const swarm = readObject(validatorSwarms, fixture.server.objects.get(path).body);
  if (!swarm) throw new Error("the server has the swarm");
  const model = createModelValidators(() => {});
  let reconciles = 0;
  const reports = (id: ObjectId) => {
    reconciles += 1;
    return model.reports(id);
  };
  const reconcile = createReconciler({
    api: fixture.client("operator"),
    platform,
    validators: { ...model, reports },
    clock: systemClock,
    seesNodes: false,
    keys: {
      operator: async () => ({ kind: "ok", key: modelKey }),
      institutions: async () => ({ kind: "ok", keys: new Map() }),
    },
  });
  /** Reconciles the swarm with caches that show the backup regardless of writes. */
  const reconcileWith = (by: Writer) =>
    reconcile({
      id: idOf(swarm),
      objects: {
        get: (kind: Kind, id: ObjectId) => (kind === validatorSwarms && id === idOf(swarm) ? swarm : undefined),
        list: () => [],
        childrenOf: () => [],
        hasReached: () => false,
      },
      writer: by,
      events: { report: () => {}, flush: async () => {}, dropped: () => 0 },
      signal: fixture.stop.signal,
    });
  await reconcileWith(writer);
  await reconcileWith(writer);
  expect(reconciles).toBe(1);
  // Each term has a writer of its own.
  await reconcileWith({ ...writer });
  expect(reconciles).toBe(2);
});
