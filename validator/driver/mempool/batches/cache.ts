/**
 * Keeps batches in memory: those that wait for execution, and fewer of the executed ones. Only a question about a
 * rejected payment by its UETR needs those; everything else is answered from the log too.
 */
import { createCache } from "../../../../lib/cache.ts";
import type { Batch } from "../../../../protocol/codec/batch.ts";
import type { Digest } from "../../../../protocol/consensus/types.ts";
import type { Limits } from "../../limits.ts";

export interface StoredBatch {
  readonly batch: Batch;
  /** For each message the institution's key that verified its signature; undefined if unchecked or bad. */
  readonly authenticUnder: (Uint8Array | undefined)[];
}

export interface BatchCache {
  add(stored: StoredBatch): void;
  /** Notes that a block with this batch was executed. */
  executed(digest: Digest): void;
  /** Removes a batch that waits for execution. */
  remove(digest: Digest): void;
  get(digest: Digest): StoredBatch | undefined;
  /** Executed batches first, each kind in the order in which it came. */
  digests(): Iterable<Digest>;
}

export function createBatchCache(limits: Pick<Limits, "waitingBatchBytes" | "executedBatchBytes">): BatchCache {
  const sizeOf = ({ batch }: StoredBatch) => batch.bytes.length;
  const waiting = createCache<Digest, StoredBatch>(limits.waitingBatchBytes, sizeOf);
  const executed = createCache<Digest, StoredBatch>(limits.executedBatchBytes, sizeOf);
  const get = (digest: Digest) => waiting.peek(digest) ?? executed.peek(digest);
  return {
    add(stored) {
      if (!get(stored.batch.digest)) waiting.set(stored.batch.digest, stored);
    },
    executed(digest) {
      const stored = waiting.peek(digest);
      if (!stored) return;
      waiting.delete(digest);
      executed.set(digest, stored);
    },
    remove: (digest) => void waiting.delete(digest),
    get,
    digests: () => [...executed.rkeys(), ...waiting.rkeys()],
  };
}
