/** Makes a store write with the Object Lock that the chain demands, whatever its configuration says. */

import { StoreError } from "../../protocol/checkpoint/errors.ts";
import type { Lock } from "../../protocol/ledger/state/institutions/locks.ts";
import type { ObjectStore } from "./object-store.ts";

/**
 * Returns the store with the stronger of its own lock and `demanded`, which is called for each write. If the store
 * cannot lock, writes reject with a `StoreError` of the reason `NotLocked`. Reading and removing work as before.
 */
export function withLeastLock(store: ObjectStore, demanded: () => Lock): ObjectStore {
  function locked(): ObjectStore {
    const lock = demanded();
    if (!lock) return store;
    if (store.lockedAtLeast) return store.lockedAtLeast(lock);
    throw new StoreError(
      `${store.name} cannot lock objects, but the chain demands Object Lock (${lock.mode}, ${lock.days} days): name a bucket that has it, or have governance remove the lock`,
      { reason: "NotLocked" },
    );
  }
  return {
    ...store,
    put: async (...call) => locked().put(...call),
    create: async (...call) => locked().create(...call),
    ensure: async (...call) => locked().ensure(...call),
    retain: async (...call) => locked().retain(...call),
  };
}
