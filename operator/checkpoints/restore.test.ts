import { describe, expect, test } from "vitest";
import { progressIn } from "../api/progress.ts";
import { spec as specSchema } from "../api/spec/spec.ts";
import { status } from "../api/status.ts";
import { readQuickstart } from "../api/testing/quickstart.ts";
import { createExpectations } from "../apply/pending-write-expectations.ts";
import { clusterPlatform } from "../cluster/platform.ts";
import type { ObjectCache } from "../kube/informers.ts";
import { swarmCheckpoints } from "../kube/kinds.ts";
import { idOf, type StoredObject } from "../kube/object-types-and-accessors.ts";
import type { RemoveOptions, RemoveResult, Writer } from "../kube/writer.ts";
import { restoreLabel } from "../objects/names.ts";
import { counts } from "../plan/checkpoints/destination.ts";
import { placeCheckpoints } from "./observe.ts";
import { findRestoreSource, reconcileRestore, restoreTargets, withRestoreObstacle } from "./restore.ts";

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
  return { outcome, isSatisfied: writes.areSatisfied(idOf(swarm), objects) };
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

const unreadable = { reason: "CreateContainerConfigError", message: 'secret "bucket" not found' };
const ended = { exitCode: 1, message: "no such bucket", finishedAt: at(0) };

test.each([
  [{ waiting: unreadable }, 1, "Failed", unreadable.message],
  [{ terminated: ended }, 1, "InProgress", ended.message],
  [{ terminated: ended }, 5, "Failed", ended.message],
])("a run with %j is quoted, and after %i minutes the swarm is %s", (state, minutes, verdict, quoted) => {
  const pod = {
    ...run,
    metadata: { ...run.metadata, creationTimestamp: at(1) },
    spec: { containers: [{ name: "restore" }] },
    status: { phase: "waiting" in state ? "Pending" : "Failed", containerStatuses: [{ name: "restore", state }] },
  };
  const objects: ObjectCache = { get: () => pod, list: () => [pod], childrenOf: () => [pod], hasReached: () => true };
  const starting = { reason: "Starting", message: "", observedGeneration: 1, lastTransitionTime: at(minutes) };
  const unready = status.parse({ conditions: [{ type: "Ready", status: "False", ...starting }] });
  const waiting = [{ name: "quickstart-eu-0-g1", seat: "quickstart-eu-0", generation: 1 }];
  const input = { swarm, spec: Object({}), objects, genesis: undefined, waiting, now };
  const { conditions } = withRestoreObstacle(unready, undefined, input, undefined);
  expect(progressIn(conditions)).toMatchObject({ state: verdict, message: expect.stringContaining(quoted) });
  expect(conditions.find(({ type }) => type === "Ready")?.message).toContain(quoted);
});

describe("a restore finds its bucket", () => {
  const quickstart = readQuickstart();
  /** Every swarm here calls its store `backup`. */
  const writingTo = (bucket: string) =>
    specSchema.parse({
      ...quickstart.spec,
      objectStores: [{ name: "backup", bucket, region: "here", credentialsSecret: "store", objectLock: { days: 1 } }],
      checkpoints: { everyBlocks: 1_000, destination: { objectStore: "backup" } },
    });
  const { apiVersion } = quickstart;
  const former = { ...object("ValidatorSwarm", "former"), apiVersion, spec: writingTo("former-bucket") };
  const checkpoint = {
    ...object("SwarmCheckpoint", "last"),
    apiVersion,
    spec: { swarm: "former" },
    status: { manifest: "last.json" },
  };
  const objects: ObjectCache = {
    get: (kind) => (kind === swarmCheckpoints ? checkpoint : former),
    list: () => [],
    childrenOf: () => [],
    hasReached: () => true,
  };
  const input = { swarm, spec: writingTo("own-bucket"), objects };

  test("by the name of a store, without that store's lock", () => {
    const source = findRestoreSource(input, { objectStore: "backup", manifest: "m.json" });
    expect(source).toMatchObject({ manifest: "m.json", destination: { s3: { bucket: "own-bucket" } } });
    expect(source).not.toHaveProperty("destination.s3.objectLock");
  });

  test("among the stores of the swarm that wrote the checkpoint, although its own has the same name", () => {
    expect(findRestoreSource(input, { checkpoint: "last" })).toMatchObject({
      manifest: "last.json",
      destination: { s3: { bucket: "former-bucket" } },
    });
  });

  const { name: _, ...present } = former.spec.objectStores[0]!;
  const writtenTo = (s3: object, spec: object = {}): ObjectCache => {
    const conditions = ["Complete", "Verified"].map((type) => {
      return { type, status: "True", reason: "Done", message: "", observedGeneration: 1, lastTransitionTime: at(0) };
    });
    const status = { ...checkpoint.status, conditions, destination: { s3 } };
    const written = { ...checkpoint, spec: { ...checkpoint.spec, ...spec }, status };
    return { ...objects, get: (kind) => (kind === swarmCheckpoints ? written : former), childrenOf: () => [written] };
  };

  test("where the checkpoint was written, and with today's credentials if the swarm still writes there", () => {
    const sourceOf = (s3: object) => findRestoreSource({ ...input, objects: writtenTo(s3) }, { checkpoint: "last" });
    const earlier = { ...present, bucket: "earlier-bucket", credentialsSecret: "earlier" };
    expect(sourceOf(earlier)).toHaveProperty("destination.s3", earlier);
    expect(sourceOf({ ...present, credentialsSecret: "earlier" })).toHaveProperty("destination.s3", present);
  });

  test("but one in a store that the swarm has left counts only if it names that store itself", () => {
    const s3 = { ...present, bucket: "elsewhere" };
    const caches = [writtenTo(present), writtenTo(s3), writtenTo(s3, { destination: { s3 } })];
    expect(caches.flatMap((cache) => placeCheckpoints(former, cache).map(counts))).toEqual([true, false, true]);
  });
});
