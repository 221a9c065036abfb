/** The planner's actions over a real HTTP API, after external edits to the operator's objects. */
import { afterAll, expect, test } from "vitest";
import type { JsonObject } from "../../devnet/api-server/json.ts";
import type { ObjectCache } from "../kube/informers.ts";
import { configMaps, persistentVolumeClaims, podDisruptionBudgets, pods } from "../kube/kinds.ts";
import type { Kind } from "../kube/object-types-and-accessors.ts";
import { swarmOf } from "../objects/names.ts";
import { readLock } from "../objects/state-config-maps.ts";
import type { Action } from "../plan/actions.ts";
import { revisionOf } from "../plan/rollout/revision.ts";
import { updateRunningPods } from "./in-place-pod-updates.ts";
import { type PerformContext, performAction } from "./perform-action.ts";
import { createSwarmFixture } from "./testing/swarm-fixture.ts";

const namespace = "bank";
const { fixture, spec, objects, context: shared } = await createSwarmFixture("quickstart", podDisruptionBudgets);
afterAll(() => fixture[Symbol.asyncDispose]());

/** Like the operator's stores, it has only objects with the operator's labels. */
const own: ObjectCache = {
  ...objects,
  get(kind, key) {
    const found = objects.get(kind, key);
    return found && swarmOf(found) !== undefined ? found : undefined;
  },
};
const snapshot = { volumes: [] } as Partial<PerformContext["snapshot"]> as PerformContext["snapshot"];
const context = { ...shared, snapshot, objects: own, now: () => 1 };
const act = (action: Action) => performAction(action, context as Partial<PerformContext> as PerformContext);

const find = (kind: Kind, name: string) => objects.get(kind, `${namespace}/${name}`);
const why = { reason: "Tested", message: "A test." };
const pathOf = (resource: string, name: string) => ({ resource, namespace, name });
const edit = (resource: string, name: string, change: JsonObject) =>
  fixture.server.objects.merge(pathOf(resource, name), change, "kubectl-edit");

test("a disruption budget relaxed by hand for a drain is restored, and unmanaged ones are left alone", async () => {
  const resource = "policy/v1/poddisruptionbudgets";
  const ensureBudget = (budget: string, version: string) =>
    act({ kind: "ensure-budget", budget, version, held: [], minAvailable: 3, ...why });
  const specOf = (budget: string) => find(podDisruptionBudgets, budget)?.["spec"];
  expect(await ensureBudget("quickstart", "")).toEqual({ kind: "done" });
  const edits: readonly JsonObject[] = [{ minAvailable: 0 }, { minAvailable: null, maxUnavailable: 4 }];
  for (const spec of edits) {
    edit(resource, "quickstart", { spec });
    const { resourceVersion = "" } = find(podDisruptionBudgets, "quickstart")?.metadata ?? {};
    expect(await ensureBudget("quickstart", resourceVersion)).toEqual({ kind: "done" });
    // A server refuses a budget with both numbers.
    expect(specOf("quickstart")).toEqual({ minAvailable: 3, selector: expect.anything() });
  }

  fixture.server.objects.create(pathOf(resource, "other"), { spec: { minAvailable: 1 } }, "other-manager");
  expect(await ensureBudget("other", "")).toMatchObject({
    kind: "refused",
    message: expect.stringContaining("conflict"),
  });
  expect(specOf("other")).toEqual({ minAvailable: 1 });
});

test("a disruption lock that was edited or restored from a backup can still be released", async () => {
  const name = "quickstart-disruption-lock";
  const claim = { id: "restart a", purpose: "restart", seats: [], identities: [], power: 0, podUid: "" } as const;
  const acquire = (version: string) =>
    act({ kind: "acquire-lock", claim: { ...claim, transaction: undefined }, version, ...why });
  const seen = () => {
    const found = find(configMaps, name);
    return { version: found?.metadata.resourceVersion ?? "", lock: readLock(found).kind };
  };
  expect(await acquire("")).toEqual({ kind: "done" });
  edit("/v1/configmaps", name, { data: { "lock.json": JSON.stringify({ ...claim, acquiredAt: 1 }) } });
  expect(seen().lock).toBe("found");
  expect(await act({ kind: "release-lock", id: claim.id, version: seen().version, ...why })).toEqual({ kind: "done" });
  expect(seen().lock).toBe("none");
  expect(await acquire(seen().version)).toEqual({ kind: "done" });
  expect(seen().lock).toBe("found");
});

test("a validator's next pod starts even if its ConfigMap was edited or deleted", async () => {
  const identity = { identity: "quickstart-eu-west-0-g1", seat: "quickstart-eu-west-0", generation: 1 };
  const { identity: name } = identity;
  const place = { region: "eu-west", zone: undefined, node: undefined };
  const start = () => {
    const volumeUid = find(persistentVolumeClaims, name)?.metadata.uid ?? "";
    const revision = revisionOf(spec);
    return act({ kind: "create-pod", ...identity, revision, restart: undefined, volumeUid, place, ...why });
  };
  await act({ kind: "create-volume", ...identity, place, ...why });
  expect(await start()).toEqual({ kind: "done" });
  const written = find(configMaps, name)?.["data"];

  edit("/v1/configmaps", name, { data: { "config.json": "{}" } });
  fixture.server.objects.remove(pathOf("/v1/pods", name));
  await act({ kind: "release-pod", identity: name, uid: find(pods, name)?.metadata.uid ?? "", ...why });
  expect(await start()).toEqual({ kind: "done" });
  expect(find(configMaps, name)?.["data"]).toEqual(written);

  // While the pod runs, a deleted one comes back: the pod could not start again once its node restarts.
  fixture.server.objects.remove(pathOf("/v1/configmaps", name));
  expect(await updateRunningPods({ ...context, genesis: undefined })).toEqual({ kind: "ensured" });
  expect(find(configMaps, name)?.["data"]).toEqual(written);
});
