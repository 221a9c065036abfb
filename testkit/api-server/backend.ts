/** The devnet's API server in memory, without its garbage collector, and with a test's direct access to its objects. */
import assert from "node:assert/strict";
import { setImmediate } from "node:timers/promises";
import { type JsonObject, sameJson } from "../../devnet/api-server/json.ts";
import {
  decideCreate,
  decideDelete,
  decidePatch,
  type Target,
  type WriteDecision,
} from "../../devnet/api-server/mutations.ts";
import { createHandler } from "../../devnet/api-server/request-handler.ts";
import type { ServerRequest } from "../../devnet/api-server/request-types.ts";
import { type Resource, resourceOf } from "../../devnet/api-server/resources.ts";
import { ok, type Reply, unknownPath } from "../../devnet/api-server/responses.ts";
import { defineBuiltInKind, type ServedKind, servedKinds } from "../../devnet/api-server/served-kinds.ts";
import { type Change, type Entry, openStore, type Store } from "../../devnet/api-server/store.ts";
import { commitWrite } from "../../devnet/api-server/write-handler.ts";
import { createEmitter } from "../../lib/emitter.ts";
import { type Clock, systemClock } from "../../operator/kube/clock.ts";
import { certificates } from "../../operator/kube/kinds.ts";

export interface ObjectPath {
  /** `group/version/plural`. */
  readonly resource: string;
  readonly namespace: string | undefined;
  readonly name: string;
}

/**
 * The devnet refuses some specs that a cluster leaves to the operator. Once a test has stored such a spec, the operator
 * must still be able to write its status and its finalizer.
 */
function admitUnchangedSpecs(kind: ServedKind): ServedKind {
  if (!kind.schema) return kind;
  const admission: ServedKind["admission"] = (object, old) =>
    old && sameJson(object["spec"], old["spec"]) ? { kind: "ok", object } : kind.admission(object, old);
  return { ...kind, admission };
}

const served = [...servedKinds.map(admitUnchangedSpecs), defineBuiltInKind(certificates)].map(resourceOf);
const resources = new Map(served.map((resource) => [resource.id, resource]));
const resourceAt = (id: string): Resource => resources.get(id) ?? assert.fail(`${id} is not served`);

const limits = { bookmarkMs: 0, maxWatches: Infinity, maxObjectBytes: Infinity, maxBytes: Infinity };
const history = { historyChanges: Infinity, historyBytes: Infinity, compactBytes: undefined };

export type Backend = Awaited<ReturnType<typeof openBackend>>;

export async function openBackend() {
  const opened = await openStore({ ...history, directory: undefined, resources: served, onFailure: assert.fail });
  assert(opened.kind === "open");
  const { store } = opened;
  const bookmarks = createEmitter();
  // Watches never time out, and get a bookmark only when the test asks for one.
  const clock: Clock = { ...systemClock, after: (ms, call) => (ms === 0 ? bookmarks.subscribe(call) : () => {}) };
  return {
    objects: accessObjects(store),
    /** Every namespace exists. */
    handle: (request: ServerRequest, namespace = "default") =>
      createHandler({ ...limits, store, resources, clock, namespaces: [namespace], hooks: {} }).handle(request),
    async bookmark(): Promise<void> {
      await untilWatched(store);
      bookmarks.emit();
      await setImmediate();
    },
  };
}

/** Resolves when open watches have sent every change so far. */
async function untilWatched(store: Store): Promise<void> {
  await store.whenDurable();
  await setImmediate();
}

/** A test stands in for every other writer: it sets spec and status at once, and may leave required fields out. */
const unchecked: Partial<Resource> = {
  status: false,
  initialStatus: undefined,
  schema: undefined,
  admission: (object) => ({ kind: "ok", object }),
};

function accessObjects(store: Store) {
  const find = ({ resource, namespace = "", name }: ObjectPath) => store.get(resourceAt(resource), namespace, name);
  const by = (manager: string) => ({ manager, subresource: "", strict: false, nowMs: Date.now() });

  function write(path: ObjectPath, decide: (target: Target, entry: Entry | undefined) => WriteDecision): Reply {
    const resource = resourceAt(path.resource);
    const target = { resource: { ...resource, ...unchecked }, namespace: path.namespace ?? "", name: path.name };
    const entry = find(path);
    const decision = decide(target, entry && { ...entry, resource: target.resource });
    const stored = "draft" in decision ? { ...decision, draft: { ...decision.draft, resource } } : decision;
    const reply = commitWrite(store, stored, false);
    assert([200, 201, 404, 409].includes(reply.status), JSON.stringify(reply.body));
    return reply;
  }

  return {
    version: store.version,
    list: (resource: string, namespace: string | undefined) =>
      store.list(resourceAt(resource), namespace).map(({ object }) => object),
    get(path: ObjectPath): Reply {
      const entry = find(path);
      return entry ? ok(entry.object) : unknownPath();
    },
    create: (path: ObjectPath, value: JsonObject, manager: string) =>
      write(path, (target, entry) => decideCreate(target, value, by(manager), () => entry)),
    merge: (path: ObjectPath, patch: JsonObject, manager: string) =>
      write(path, (target, entry) => decidePatch(target, entry, patch, "merge", by(manager))),
    /** Stores exactly this, even if no write could produce it. */
    plant: ({ resource, namespace = "", name }: ObjectPath, object: JsonObject) =>
      void store.put({ resource: resourceAt(resource), namespace, name, object, owners: [] }),
    /** A pod gets its grace period only if the deletion is `graceful`. */
    remove(path: ObjectPath, { graceful = false } = {}): Reply {
      const grace = graceful ? undefined : 0;
      const options = { preconditions: {}, propagation: "Background", grace, nowMs: Date.now() } as const;
      return write(path, (target, entry) => decideDelete(target, entry, options));
    },
    /** The changes since the last compaction. */
    history: (): readonly Change[] =>
      Array.from({ length: store.version() - store.oldest() }, (_, at) => store.change(store.oldest() + 1 + at)),
    compact: () => untilWatched(store).then(() => store.compact()),
    onEntry: (listener: (entry: Entry) => void) => store.onChange(({ entry }) => listener(entry)),
  };
}
