/**
 * Tracks the operator's writes that its caches do not show yet, like the expectations of Kubernetes controllers. A plan
 * made from stale caches would repeat actions, so a reconcile waits until every earlier write is observed.
 */

import type { ObjectCache } from "../kube/informers.ts";
import { type Kind, keyOf, type ObjectKey, type StoredObject } from "../kube/object-types-and-accessors.ts";
import type { WriteResult } from "../kube/writer.ts";
import type { EnsureResult } from "./ensure-result.ts";

interface Write {
  readonly kind: Kind;
  readonly key: ObjectKey;
  readonly uid: string;
  /** resourceVersion that the write produced; undefined when the object was deleted or is being deleted. */
  readonly version: string | undefined;
}

export interface Expectations {
  readonly expectWrite: (swarm: ObjectKey, kind: Kind, object: StoredObject) => void;
  readonly expectDeletion: (swarm: ObjectKey, kind: Kind, object: StoredObject) => void;
  /** Whether the stores show everything written for the swarm. */
  readonly areSatisfied: (swarm: ObjectKey, objects: ObjectCache) => boolean;
  readonly forget: (swarm: ObjectKey) => void;
}

export function createExpectations(): Expectations {
  const bySwarm = new Map<ObjectKey, Map<string, Write>>();
  const put = (swarm: ObjectKey, write: Write) => {
    const writes = bySwarm.get(swarm) ?? new Map<string, Write>();
    bySwarm.set(swarm, writes.set(`${write.kind.plural} ${write.key}`, write));
  };
  return {
    expectWrite: (swarm, kind, object) => {
      const { uid, resourceVersion } = object.metadata;
      put(swarm, { kind, key: keyOf(object), uid, version: resourceVersion });
    },
    expectDeletion: (swarm, kind, object) =>
      put(swarm, { kind, key: keyOf(object), uid: object.metadata.uid, version: undefined }),
    areSatisfied(swarm, objects) {
      const writes = bySwarm.get(swarm);
      if (!writes) return true;
      for (const [id, write] of writes) if (isObserved(write, objects)) writes.delete(id);
      if (writes.size === 0) bySwarm.delete(swarm);
      return writes.size === 0;
    },
    forget: (swarm) => void bySwarm.delete(swarm),
  };
}

/** Records a write for later reconciles to wait for, and converts its result. */
export function trackWrite(writes: Expectations, swarm: ObjectKey, kind: Kind, result: WriteResult): EnsureResult {
  if (result.kind === "unavailable") return { kind: "failed", retryAfterMs: result.retryAfterMs };
  if (result.kind !== "applied" && result.kind !== "unchanged") return { kind: "refused", message: result.message };
  writes.expectWrite(swarm, kind, result.object);
  return { kind: "ensured" };
}

function isObserved({ kind, key, uid, version }: Write, objects: ObjectCache): boolean {
  const found = objects.get(kind, key);
  if (version === undefined)
    return !found || found.metadata.uid !== uid || found.metadata.deletionTimestamp !== undefined;
  // The object may already be gone again, so it is enough that the store has read this far.
  return found?.metadata.resourceVersion === version || objects.hasReached(kind, key, version);
}
