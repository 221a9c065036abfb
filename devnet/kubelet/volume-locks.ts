/** Exclusive volume locks by pod: two processes on one volume could sign with the same key. */
import type { ObjectId } from "../../operator/kube/object-types-and-accessors.ts";

export interface VolumeLocks {
  /** Locks all claims for a pod; or none, and returns the one that another pod holds. */
  readonly tryAcquire: (uid: string, claims: readonly ObjectId[]) => ObjectId | undefined;
  /** Releases everything that the pod has, and calls `onFree` for each claim. */
  readonly release: (uid: string) => void;
  readonly holder: (claim: ObjectId) => string | undefined;
}

export function createVolumeLocks(onFree: (claim: ObjectId) => void): VolumeLocks {
  const holders = new Map<ObjectId, string>();
  return {
    tryAcquire(uid, claims) {
      const conflict = claims.find((claim) => (holders.get(claim) ?? uid) !== uid);
      if (conflict === undefined) for (const claim of claims) holders.set(claim, uid);
      return conflict;
    },
    release(uid) {
      const free = [...holders].filter(([, holder]) => holder === uid).map(([claim]) => claim);
      for (const claim of free) holders.delete(claim);
      for (const claim of free) onFree(claim);
    },
    holder: (claim) => holders.get(claim),
  };
}
