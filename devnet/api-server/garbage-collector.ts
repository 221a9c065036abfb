/**
 * The garbage collector. It deletes objects without remaining owners in the background, and does what a deletion asks
 * for first (`Foreground`, `Orphan`) before it removes the finalizer.
 */

import { isObject, type JsonObject, listAt, objectAt, stringAt } from "./json.ts";
import { finalizersOf } from "./metadata.ts";
import { collectorFinalizers } from "./mutations.ts";
import type { Entry, Store } from "./store.ts";

export interface CollectorActions {
  readonly remove: (entry: Entry) => void;
  /** Applies a merge patch as the collector. */
  readonly patch: (entry: Entry, patch: JsonObject) => void;
}

export interface Collector {
  /** Resolves when no object is left to examine. */
  readonly idle: () => Promise<void>;
  readonly close: () => void;
}

/** Examines every object once, and afterwards those that a change affects. */
export function createCollector(store: Store, all: Iterable<Entry>, actions: CollectorActions): Collector {
  const dependants = new Map<string, Set<string>>();
  let queue = new Set<string>();
  let timer: NodeJS.Immediate | undefined;
  let closed = false;
  /** True while objects are left to examine, including those found on the way. */
  let busy = false;
  let idle = Promise.withResolvers<void>();
  idle.resolve();

  function indexOwners({ uid, object }: Entry, previous: Entry | undefined): void {
    for (const owner of previous ? ownersOf(previous.object) : []) {
      const set = dependants.get(stringAt(owner, "uid"));
      set?.delete(uid);
      if (set?.size === 0) dependants.delete(stringAt(owner, "uid"));
    }
    for (const owner of ownersOf(object)) {
      const set = dependants.get(stringAt(owner, "uid")) ?? new Set();
      dependants.set(stringAt(owner, "uid"), set.add(uid));
    }
  }

  function enqueue(uid: string): void {
    if (closed) return;
    queue.add(uid);
    if (!busy) idle = Promise.withResolvers();
    busy = true;
    timer ??= setImmediate(processQueue);
  }

  function processQueue(): void {
    timer = undefined;
    const uids = queue;
    queue = new Set();
    for (const uid of uids) {
      const entry = store.getByUid(uid);
      if (entry) processEntry(entry);
    }
    if (queue.size > 0) return;
    busy = false;
    idle.resolve();
  }

  function processEntry(entry: Entry): void {
    const { uid, object } = entry;
    const terminating = isTerminating(entry);
    const finalizers = finalizersOf(object);
    const owned = [...(dependants.get(uid) ?? [])].flatMap((each) => store.getByUid(each) ?? []);
    if (terminating && finalizers.includes(collectorFinalizers.Orphan)) {
      for (const each of owned) dropOwners(each, (owner) => stringAt(owner, "uid") === uid);
      return dropFinalizer(entry, collectorFinalizers.Orphan);
    }
    if (terminating && finalizers.includes(collectorFinalizers.Foreground)) {
      for (const each of owned) if (!isTerminating(each)) actions.remove(each);
      const blocking = owned.filter(
        (each) =>
          store.getByUid(each.uid) !== undefined &&
          ownersOf(each.object).some((owner) => stringAt(owner, "uid") === uid && owner["blockOwnerDeletion"] === true),
      );
      if (blocking.length === 0) dropFinalizer(entry, collectorFinalizers.Foreground);
      return;
    }
    const owners = ownersOf(object);
    if (owners.length === 0 || terminating) return;
    const gone = owners.filter((owner) => !store.getByUid(stringAt(owner, "uid")));
    if (gone.length === owners.length) actions.remove(entry);
    else if (gone.length > 0) dropOwners(entry, (owner) => gone.includes(owner));
  }

  function dropOwners(entry: Entry, drops: (owner: JsonObject) => boolean): void {
    const left = ownersOf(entry.object).filter((owner) => !drops(owner));
    actions.patch(entry, { metadata: { ownerReferences: left.length === 0 ? null : left } });
  }

  function dropFinalizer(entry: Entry, finalizer: string): void {
    const left = finalizersOf(entry.object).filter((each) => each !== finalizer);
    actions.patch(entry, { metadata: { finalizers: left.length === 0 ? null : left } });
  }

  for (const entry of all) {
    indexOwners(entry, undefined);
    enqueue(entry.uid);
  }
  const stop = store.onChange(({ type, entry, previous }) => {
    if (type === "DELETED") {
      indexOwners({ ...entry, object: {} }, previous);
      for (const uid of dependants.get(entry.uid) ?? []) enqueue(uid);
      // Owners may be waiting for this deletion.
      for (const owner of ownersOf(entry.object)) enqueue(stringAt(owner, "uid"));
      return;
    }
    indexOwners(entry, previous);
    if (ownersOf(entry.object).length > 0 || isTerminating(entry)) enqueue(entry.uid);
  });

  return {
    idle: () => idle.promise,
    close() {
      closed = true;
      stop();
      if (timer) clearImmediate(timer);
      idle.resolve();
    },
  };
}

const ownersOf = (object: JsonObject) => listAt(objectAt(object, "metadata"), "ownerReferences").filter(isObject);

function isTerminating({ object }: Entry): boolean {
  return objectAt(object, "metadata")["deletionTimestamp"] !== undefined;
}
