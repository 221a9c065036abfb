/** The interface of stores for checkpoints: objects by key, written once and never changed. */

import { StoreError } from "../../protocol/checkpoint/errors.ts";
import { sha256Hex } from "../../protocol/checkpoint/manifest.ts";
import type { Lock } from "../../protocol/ledger/state/institutions/locks.ts";

export interface StoredObject {
  readonly key: string;
  /** Size in bytes. */
  readonly size: number;
  /** Time of writing, ms since the Unix epoch. */
  readonly modified: number;
}

export type Removal =
  | { readonly kind: "removed" }
  /** The object stays until this time, ms since the Unix epoch; undefined: for a legal hold, or as it was rewritten. */
  | { readonly kind: "held"; readonly until: number | undefined };

/** Keys are ASCII paths without `..`. Every function rejects with `StoreError` when the store does not answer. */
export interface ObjectStore {
  /** Name for messages: `directory …`, `bucket …`. */
  readonly name: string;
  /** Writes an object durably. Objects are content-addressed or written once: a key always means the same bytes. */
  put(key: string, bytes: Uint8Array): Promise<void>;
  /** Writes an object durably unless the key exists, in one atomic step. False if it exists. */
  create(key: string, bytes: Uint8Array): Promise<boolean>;
  /** Reads `length` bytes, at least one, from `offset` on, or fewer if the object ends; undefined when there is none. */
  getPart(key: string, offset: number, length: number): Promise<Uint8Array | undefined>;
  /** Reads up to `maxBytes` of an object; undefined when there is none. */
  get(key: string, maxBytes: number): Promise<Uint8Array | undefined>;
  /** Returns the key's other versions, where the store keeps them: it may have been overwritten. */
  versions(key: string, maxBytes: number): AsyncIterable<Uint8Array>;
  /**
   * Writes an object unless its newest version has these bytes and is safe from pruning for at least half of
   * `pruneGraceMs`, being locked or recent. False if nothing was written: the object was read and needs no `retain`.
   */
  ensure(key: string, bytes: Uint8Array): Promise<boolean>;
  /**
   * Finds the version with this digest (SHA-256, hexadecimal), locks it for as long and as strictly as the store is
   * configured to, and reads the lock back. False when there is no such version.
   */
  retain(key: string, digest: string, size: number): Promise<boolean>;
  /** Lists objects, ascending by key. */
  list(prefix: string): AsyncIterable<StoredObject>;
  /** Says whether the store locks every new object unasked. False also if it does not tell. */
  locksByDefault?(): Promise<boolean>;
  /** Returns the store with at least this Object Lock: itself if it has that. Absent if it cannot lock. */
  lockedAtLeast?(lock: NonNullable<Lock>): ObjectStore;
  /** Removes an object, if it was written before the time `before`, ms since the Unix epoch. */
  remove(key: string, before?: number): Promise<Removal>;
}

/** Writes an object unless it is there, and reads it back. Rejects with `StoreError` if the store returns another. */
export async function writeAndVerify(store: ObjectStore, key: string, bytes: Uint8Array): Promise<void> {
  if ((await store.ensure(key, bytes)) && !(await store.retain(key, sha256Hex(bytes), bytes.length)))
    throw new StoreError(`${store.name} gives another ${key} back`);
}

/** Age below which pruning spares chunks, ms: they may belong to a checkpoint that is being written. */
export const pruneGraceMs = 24 * 3_600_000;

/**
 * Concurrent reads or writes: a store has high latency, and a large ledger or a day's trail has thousands of objects.
 */
export const storeConcurrency = 8;

/** Runs `work` for all items concurrently. If one fails, rejects after all have settled. */
export async function mapConcurrently<Item, Done>(
  items: readonly Item[],
  work: (item: Item) => Promise<Done>,
): Promise<Done[]> {
  const done = await Promise.allSettled(items.map(work));
  return done.map((each) => {
    if (each.status === "rejected") throw each.reason;
    return each.value;
  });
}
