/** Records which pod has a volume. Only one may, since two processes on one volume could sign with one key. */
import type { ObjectKey } from "../../operator/kube/objects.ts";

export interface Holders {
  /** Takes all claims for a pod; or none, and returns the one that another pod has. */
  readonly take: (uid: string, claims: readonly ObjectKey[]) => ObjectKey | undefined;
  /** Releases everything that the pod has, and calls `onFree` for each claim. */
  readonly release: (uid: string) => void;
  readonly holder: (claim: ObjectKey) => string | undefined;
}

export function createHolders(onFree: (claim: ObjectKey) => void): Holders {
  const holders = new Map<ObjectKey, string>();
  return {
    take(uid, claims) {
      const taken = claims.find((claim) => (holders.get(claim) ?? uid) !== uid);
      if (taken === undefined) for (const claim of claims) holders.set(claim, uid);
      return taken;
    },
    release(uid) {
      const free = [...holders].filter(([, holder]) => holder === uid).map(([claim]) => claim);
      for (const claim of free) holders.delete(claim);
      for (const claim of free) onFree(claim);
    },
    holder: (claim) => holders.get(claim),
  };
}
