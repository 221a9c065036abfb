/** The interface of stores for checkpoints: objects by key, written once and never changed. */
import { sha256Hex } from "../../protocol/checkpoint/manifest.ts";
import { StoreError } from "../../protocol/checkpoint/result.ts";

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
  /** Reads an object; undefined when there is none. Of one longer than `most` bytes, only these are returned. */
  get(key: string, most: number): Promise<Uint8Array | undefined>;
  /** Returns what else the key had as content, where the store keeps versions: it may have been overwritten. */
  versions(key: string, most: number): AsyncIterable<Uint8Array>;
  /**
   * Writes an object unless its newest version has these bytes and pruning spares it for at least half of `freshMs`,
   * because it is locked or looks new. False if nothing was written: the object was read and needs no `keep`.
   */
  ensure(key: string, bytes: Uint8Array): Promise<boolean>;
  /**
   * Finds the version with this digest (SHA-256, hexadecimal), locks it for as long and as strictly as the store is
   * configured to, and reads the lock back. False when there is no such version.
   */
  keep(key: string, digest: string, size: number): Promise<boolean>;
  /** Lists objects, ascending by key. */
  list(prefix: string): AsyncIterable<StoredObject>;
  /** Removes an object, if it was written before the time `before`, ms since the Unix epoch. */
  remove(key: string, before?: number): Promise<Removal>;
}

/** Writes an object unless it is there, and reads it back. Rejects with `StoreError` if the store returns another. */
export async function writeChecked(store: ObjectStore, key: string, bytes: Uint8Array): Promise<void> {
  if ((await store.ensure(key, bytes)) && !(await store.keep(key, sha256Hex(bytes), bytes.length)))
    throw new StoreError(`${store.name} gives another ${key} back`);
}

/** Age below which pruning spares chunks, ms: they may belong to a checkpoint that is being written. */
export const freshMs = 24 * 3_600_000;

/**
 * Objects that are written or read at the same time: a store answers late, and a large ledger or a day's trail has
 * thousands.
 */
export const atOnce = 8;

/** Does the work for all items at the same time. Rejects if one fails, once none is under way. */
export async function together<Item, Done>(
  items: readonly Item[],
  work: (item: Item) => Promise<Done>,
): Promise<Done[]> {
  const done = await Promise.allSettled(items.map(work));
  return done.map((each) => {
    if (each.status === "rejected") throw each.reason;
    return each.value;
  });
}
