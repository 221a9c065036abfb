/**
 * Keeps batches in memory: those that wait for execution, and fewer of the executed ones. Only a question about a
 * rejected payment by its UETR needs those; everything else is answered from the log too.
 */
import { createCache } from "../../../../lib/cache.ts";
import type { Batch } from "../../../../protocol/codec/batch.ts";
import type { Digest } from "../../../../protocol/consensus/types.ts";
import type { PaymentIds } from "../../../../protocol/ledger/state/remembered-ids/payment-ids.ts";
import type { Limits } from "../../limits.ts";
import { createIdFilters } from "./id-filters.ts";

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
  /**
   * Yields the batches that may have a payment with one of the ids: those that wait and then the executed ones, each
   * kind newest first. They come in short lists, most of them empty, between which the caller can pause.
   */
  candidates(ids: PaymentIds): Iterable<readonly Digest[]>;
}

/** Memory that a parsed batch takes besides its bytes. That is several times the bytes of one with a single payment. */
export const batchOverheadBytes = 2_048;

export function createBatchCache(limits: Pick<Limits, "waitingBatchBytes" | "executedBatchBytes">): BatchCache {
  const sizeOf = ({ batch }: StoredBatch) => batch.bytes.length;
  const waiting = createCache<Digest, StoredBatch>(limits.waitingBatchBytes, sizeOf);
  const executed = createCache<Digest, StoredBatch>(
    limits.executedBatchBytes,
    (each) => sizeOf(each) + batchOverheadBytes,
  );
  const filters = { waiting: createIdFilters(waiting), executed: createIdFilters(executed) };
  const get = (digest: Digest) => waiting.peek(digest) ?? executed.peek(digest);
  return {
    add(stored) {
      const { digest } = stored.batch;
      if (get(digest)) return;
      waiting.set(digest, stored);
      filters.waiting.added(digest);
    },
    executed(digest) {
      const stored = waiting.peek(digest);
      if (!stored) return;
      waiting.delete(digest);
      executed.set(digest, stored);
      filters.executed.added(digest);
    },
    remove: (digest) => void waiting.delete(digest),
    get,
    *candidates(ids) {
      yield* filters.waiting.candidates(ids);
      yield* filters.executed.candidates(ids);
    },
  };
}
