/** A semaphore whose waiters take turns by caller, so that one caller with many requests cannot starve the others. */
import type { EventEmitter } from "node:events";
import { Code } from "@connectrpc/connect";
import { createQuota } from "../../lib/async/quota.ts";
import { callerGone, retryLater } from "./errors.ts";

/** Maximum queued calls: 40 for each of 50 gateways. */
const maxWaiting = 2_048;

export interface FairSemaphore<Key> {
  /**
   * Resolves with a release function once a slot is free; one party's calls are served in order. Rejects if `call`
   * closes first, or if too many are queued.
   */
  readonly acquire: (key: Key, call: EventEmitter) => Promise<() => void>;
}

/** Creates `capacity` slots, of which one party may hold `maxPerKey` while there is no other. */
export function createFairSemaphore<Key>(capacity: number, maxPerKey: number): FairSemaphore<Key> {
  const quota = createQuota<Key>(capacity, maxPerKey);
  const waiting = new Set<{ readonly key: Key; readonly grant: () => void }>();

  function release(key: Key): void {
    quota.release(key, 1);
    for (const next of waiting) {
      if (!quota.tryAcquire(next.key, 1)) continue;
      waiting.delete(next);
      next.grant();
    }
  }

  return {
    async acquire(key, call) {
      if (!quota.tryAcquire(key, 1)) {
        if (waiting.size === maxWaiting)
          throw retryLater(Code.ResourceExhausted, `${maxWaiting} calls like this one wait already`, 1_000);
        const { promise, resolve, reject } = Promise.withResolvers<void>();
        const next = { key, grant: resolve };
        const drop = () => {
          waiting.delete(next);
          reject(callerGone());
        };
        waiting.add(next);
        call.once("close", drop);
        await promise;
        call.off("close", drop);
      }
      return () => release(key);
    },
  };
}
