/**
 * Tracks the operator's writes that its caches do not show yet, like the expectations of Kubernetes controllers. A plan
 * made from stale caches would repeat actions, so a reconcile waits until every earlier write is observed.
 */

import type { ObjectCache } from "../kube/informers.ts";
import { idOf, type Kind, type ObjectId, type StoredObject } from "../kube/object-types-and-accessors.ts";
import type { WriteResult } from "../kube/writer.ts";
import type { EnsureResult } from "./ensure-result.ts";

interface Write {
  readonly kind: Kind;
  readonly id: ObjectId;
  readonly uid: string;
  /** resourceVersion that the write produced; undefined when the object was deleted or is being deleted. */
  readonly version: string | undefined;
}

export interface Expectations {
  readonly expectWrite: (swarm: ObjectId, kind: Kind, object: StoredObject) => void;
  readonly expectDeletion: (swarm: ObjectId, kind: Kind, object: StoredObject) => void;
  /** Whether the stores show everything written for the swarm. */
  readonly areSatisfied: (swarm: ObjectId, objects: ObjectCache) => boolean;
  readonly forget: (swarm: ObjectId) => void;
}

export function createExpectations(): Expectations {
  const bySwarm = new Map<ObjectId, Map<string, Write>>();
  const put = (swarm: ObjectId, write: Write) => {
    const writes = bySwarm.get(swarm) ?? new Map<string, Write>();
    bySwarm.set(swarm, writes.set(`${write.kind.plural} ${write.id}`, write));
  };
  return {
    expectWrite: (swarm, kind, object) => {
      const { uid, resourceVersion } = object.metadata;
      put(swarm, { kind, id: idOf(object), uid, version: resourceVersion });
    },
    expectDeletion: (swarm, kind, object) =>
      put(swarm, { kind, id: idOf(object), uid: object.metadata.uid, version: undefined }),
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
export function trackWrite(writes: Expectations, swarm: ObjectId, kind: Kind, result: WriteResult): EnsureResult {
  if (result.kind === "unavailable") return { kind: "failed", retryAfterMs: result.retryAfterMs };
  if (result.kind !== "applied" && result.kind !== "unchanged") return { kind: "refused", message: result.message };
  writes.expectWrite(swarm, kind, result.object);
  return { kind: "ensured" };
}

function isObserved({ kind, id, uid, version }: Write, objects: ObjectCache): boolean {
  const found = objects.get(kind, id);
  if (version === undefined)
    return !found || found.metadata.uid !== uid || found.metadata.deletionTimestamp !== undefined;
  // The object may already be gone again, so it is enough that the store has read this far.
  return found?.metadata.resourceVersion === version || objects.hasReached(kind, id, version);
}
