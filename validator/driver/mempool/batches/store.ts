/** Stores this validator's batches by digest. Recent ones are also in memory, with their signature checks. */
import { createCache } from "../../../../lib/cache.ts";
import { type Batch, parseBatch } from "../../../../protocol/codec/batch.ts";
import { toHex } from "../../../../protocol/codec/binary-reader-writer.ts";
import { hasPrivatePayload } from "../../../../protocol/codec/private-payload.ts";
import { maxIndexedBatches, newestExecuted, type State } from "../../../../protocol/consensus/state.ts";
import type { BatchReference, Digest, Height } from "../../../../protocol/consensus/types.ts";
import type { Entry, Store } from "../../../storage/types.ts";
import type { DiskGuard } from "../../disk-fault-guard.ts";
import type { Limits } from "../../limits.ts";
import { type BatchCache, createBatchCache, type StoredBatch } from "./cache.ts";

/** A message's private payload, already checked against its commitment in the message. */
export interface PrivatePart {
  /** messageHash in hexadecimal. */
  readonly message: string;
  readonly content: Uint8Array;
}

export interface BatchStore {
  /** Stops counting a batch as stored, because nothing keeps the log from dropping it. */
  forget(digest: Digest): void;
  /**
   * Returns whether the batch is durable here, with the private parts that this member should hold in the current
   * epoch.
   */
  isHeld(digest: Digest): boolean;
  /** Returns whether the batch is durable here, with or without its private parts. */
  isStored(digest: Digest): boolean;
  /** Returns whether the batch is durable here with all its private parts. After a restart, `load` it first. */
  isComplete(digest: Digest): boolean;
  /** Returns the zone whose private parts of this batch are missing here; undefined if the batch or nothing is. */
  lacks(digest: Digest): string | undefined;
  /** Returns whether the private part of a message is here. `message`: messageHash in hexadecimal. */
  hasPrivate(message: string): boolean;
  /** Makes the batch and its private parts durable in one commit. A later call adds parts that were missing. */
  store(stored: StoredBatch, privates: readonly PrivatePart[]): Promise<void>;
  /** Reads a batch from memory or disk; undefined if it is not held. `of`: height of a final block with it. */
  load(digest: Digest, of?: Height): Promise<StoredBatch | undefined>;
  /** Notes that the batch was executed, so that it leaves memory sooner. */
  executed(digest: Digest): void;
  /** Returns the batch if it is still in memory. */
  recent(digest: Digest): StoredBatch | undefined;
  readonly recentCandidates: BatchCache["candidates"];
  /** Resolves when the batch is durable here, so that it can be executed. Private parts may still be missing. */
  whenStored(digest: Digest): Promise<void>;
}

export interface BatchStoreOptions {
  readonly store: Store;
  readonly guard: DiskGuard;
  readonly limits: Pick<Limits, "waitingBatchBytes" | "executedBatchBytes">;
  /** Returns the name of a zone that this process now keeps private data of, by its index in messages. */
  readonly ownZone: (zone: number) => string | undefined;
  /** Called when this member holds a batch that was stored. `wasHere`: only private payloads were missing before. */
  readonly held: (batch: Batch, wasHere: boolean) => void;
}

/** Maximum number of tracked batches without their private parts: more than are pending or recently final. */
const maxPartialBatches = 2 * maxIndexedBatches;

/** Maximum number of forgotten batches that are tracked: more than leaders' quotas let in between two prunings. */
const maxForgottenBatches = 8 * maxIndexedBatches;

export function createBatchStore({ store, guard, limits, ownZone, held }: BatchStoreOptions): BatchStore {
  const cache = createBatchCache(limits);
  const storing = new Map<Digest, Promise<void>>();
  const waiting = new Map<Digest, (() => void)[]>();
  /** Zones of batches that are here without all of their private parts. Another epoch may ask this member for them. */
  const partial = createCache<Digest, number>(maxPartialBatches);

  /** Batches that are in the log only until it is pruned. */
  const forgotten = createCache<Digest, true>(maxForgottenBatches);

  const isKept = (digest: Digest) => store.hasBatch(digest) && forgotten.peek(digest) === undefined;
  const isStored = (digest: Digest) => isKept(digest) && !storing.has(digest);

  function lacks(digest: Digest): string | undefined {
    const zone = partial.peek(digest);
    return zone === undefined ? undefined : ownZone(zone);
  }

  function trackMissingPayloads({ digest, zone, messages, hashes }: Batch): void {
    const isComplete = messages.every(
      (message, i) => !hasPrivatePayload(message) || store.hasPrivate(toHex(hashes[i]!)),
    );
    if (isComplete) partial.delete(digest);
    else partial.set(digest, zone);
  }

  async function persist(stored: StoredBatch, privates: readonly PrivatePart[]): Promise<void> {
    const { digest, bytes } = stored.batch;
    const wasHere = isKept(digest);
    const entries: Entry[] = privates.map(({ message, content }) => ({ kind: "private", message, content }));
    await guard.persist([...entries, { kind: "batch", digest, bytes }]);
    forgotten.delete(digest);
    cache.add(stored);
    trackMissingPayloads(stored.batch);
    if (lacks(digest) === undefined) held(stored.batch, wasHere);
    for (const resume of waiting.get(digest) ?? []) resume();
    waiting.delete(digest);
  }

  return {
    isStored,
    isHeld: (digest) => isStored(digest) && lacks(digest) === undefined,
    // `get` keeps a waiting batch in the cache, however many others pass.
    isComplete: (digest) => isStored(digest) && partial.get(digest) === undefined,
    lacks: (digest) => (isStored(digest) ? lacks(digest) : undefined),
    hasPrivate: (message) => store.hasPrivate(message),
    async store(stored, privates) {
      const { digest } = stored.batch;
      const pending = storing.get(digest);
      if (pending) await pending;
      if (isStored(digest) && (privates.length === 0 || !partial.has(digest))) return;
      const persisted = persist(stored, privates).finally(() => storing.delete(digest));
      storing.set(digest, persisted);
      return persisted;
    },
    async load(digest, of) {
      const known = cache.get(digest);
      if (known) return known;
      const bytes = await store.batch(digest, of);
      if (!bytes) return undefined;
      const parsed = parseBatch(bytes);
      if (parsed.kind === "refused") throw new Error(`stored batch ${digest}: ${parsed.error.reason}`);
      if (of === undefined) trackMissingPayloads(parsed.value);
      return { batch: parsed.value, authenticUnder: parsed.value.messages.map(() => undefined) };
    },
    forget(digest) {
      forgotten.set(digest, true);
      // Execution would otherwise take it from memory, and this member would sign for a batch that its disk has lost.
      cache.remove(digest);
    },
    executed: cache.executed,
    recent: cache.get,
    recentCandidates: cache.candidates,
    whenStored(digest) {
      if (isStored(digest)) return Promise.resolve();
      return new Promise((resolve) => waiting.set(digest, [...(waiting.get(digest) ?? []), resolve]));
    },
  };
}

/**
 * Updates the core's state to the batches that this member holds in the current epoch: its zones may have changed since
 * they arrived, and it awaits no private payloads of zones that it has left.
 */
export function withHeldBatches(state: State, batches: Pick<BatchStore, "isHeld" | "lacks">): State {
  const executed = newestExecuted(state)?.height ?? 0;
  const awaited = [...state.awaitedBatches].filter(
    ([digest, height]) => height > executed || batches.lacks(digest) !== undefined,
  );
  return {
    ...state,
    payload: new Map([...state.payload].filter(([digest]) => batches.isHeld(digest))),
    awaitedBatches: new Map(awaited),
  };
}

/** Returns a block's reference to a batch. `zone` is the zone's name, "" for none. */
export function referenceOf(batch: Batch, zone: string): BatchReference {
  return { digest: batch.digest, payments: batch.payments, bytes: batch.bytes.length, zone };
}
