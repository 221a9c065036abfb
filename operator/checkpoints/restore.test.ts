import { expect, test } from "vitest";
import { createExpectations } from "../apply/pending-write-expectations.ts";
import { clusterPlatform } from "../cluster/platform.ts";
import type { ObjectCache } from "../kube/informers.ts";
import { keyOf, type StoredObject } from "../kube/object-types-and-accessors.ts";
import type { RemoveOptions, RemoveResult, Writer } from "../kube/writer.ts";
import { restoreLabel } from "../objects/names.ts";
import { reconcileRestore, restoreTargets } from "./restore.ts";

const minute = 60_000;
const now = Date.UTC(2030, 0, 1);
const object = (kind: string, name: string): StoredObject => ({
  apiVersion: "v1",
  kind,
  metadata: { name, namespace: "bank", uid: name, resourceVersion: "1", labels: { [restoreLabel]: "true" } },
});
const swarm = object("ValidatorSwarm", "quickstart");
const run = object("Pod", "quickstart-restore");

/** Reconciles a swarm with this run while no validator is known to be waiting for state. */
async function reconcileOnce(pod: StoredObject, remove: Writer["remove"]) {
  const objects: ObjectCache = { get: () => pod, list: () => [pod], childrenOf: () => [pod], hasReached: () => true };
  const writes = createExpectations();
  const writer = { remove } as Partial<Writer> as Writer;
  const spec = {} as Parameters<typeof reconcileRestore>[0]["spec"];
  const input = { swarm, spec, objects, genesis: undefined, waiting: [], now };
  const outcome = await reconcileRestore({ ...input, platform: clusterPlatform("image", "operators"), writer, writes });
  return { outcome, isSatisfied: writes.areSatisfied(keyOf(swarm), objects) };
}

test.each([
  [["validator", "starting", "waiting"], []],
  [
    ["validator", "starting", "waiting", "restoring"],
    ["starting", "waiting", "restoring"],
  ],
] as const)("only a validator that asks for the state starts a restore: %j", (roles, served) => {
  const reports = roles.map((role) => ({ identity: role, role }));
  const pods = roles.map((name) => ({ name }));
  expect(restoreTargets(reports, pods).map(({ name }) => name)).toEqual(served);
});

const message = "pods is forbidden";
test.each<readonly [RemoveResult, unknown, boolean]>([
  [{ kind: "applied" }, { kind: "ensured" }, false],
  [{ kind: "gone", message }, { kind: "ensured" }, false],
  [{ kind: "forbidden", message }, { kind: "refused", message: `Pod quickstart-restore: ${message}` }, true],
  [{ kind: "invalid", message, causes: [] }, { kind: "refused", message: `Pod quickstart-restore: ${message}` }, true],
  [{ kind: "conflict", message, conflict: { kind: "precondition" } }, { kind: "failed", retryAfterMs: 0 }, true],
  [{ kind: "unavailable", message, retryAfterMs: 7 }, { kind: "failed", retryAfterMs: 7 }, true],
])(
  "reconciles wait for the removal of a finished run only when the server accepted it: %j",
  async (result, outcome, isSatisfied) => {
    const finished = { ...run, status: { phase: "Succeeded" } };
    expect(await reconcileOnce(finished, async () => result)).toEqual({ outcome, isSatisfied });
  },
);

interface PodState {
  readonly status: object;
  readonly spec?: object;
  readonly deleted?: boolean;
}
const reason = "DeletionByTaintManager";
const onLostNode = { phase: "Running", conditions: [{ type: "DisruptionTarget", status: "True", reason }] };
const volumes = [{ name: "checkpoints", persistentVolumeClaim: { claimName: "quickstart-checkpoints" } }];
const at = (minutesAgo: number) => new Date(now - minutesAgo * minute).toISOString();

test.each<readonly [string, PodState, readonly (RemoveOptions | undefined)[]]>([
  ["is under way", { status: { phase: "Running" } }, []],
  ["has not started for ten minutes", { status: { phase: "Pending" } }, [undefined]],
  ["is being deleted", { status: { phase: "Running" }, deleted: true }, []],
  ["stays on a node that does not answer", { status: onLostNode, deleted: true }, [{ gracePeriodSeconds: 0 }]],
  ["stays there with a volume", { status: onLostNode, deleted: true, spec: { volumes } }, []],
])("a run that %s is removed, or left alone", async (_, { deleted = false, ...state }, removals) => {
  const metadata = { ...run.metadata, creationTimestamp: at(10), ...(deleted && { deletionTimestamp: at(1) }) };
  const given: (RemoveOptions | undefined)[] = [];
  await reconcileOnce({ ...run, ...state, metadata }, async (_kind, _target, options) => {
    given.push(options);
    return { kind: "applied" };
  });
  expect(given).toEqual(removals);
});
