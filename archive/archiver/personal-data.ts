/**
 * Encrypts private payloads under one key for each owner: a UTC day and a sending bank, written `YYYY-MM-DD/BIC`.
 * Deleting that key erases the data, although its ciphertext may be locked.
 */

import { randomBytes } from "node:crypto";
import { createVault, type Vault } from "../../lib/keys/vault.ts";
import { utcDayOf } from "../../lib/utc-day.ts";
import { StoreError } from "../../protocol/checkpoint/errors.ts";
import { createReader, viewOf, writeU64 } from "../../protocol/codec/binary-reader-writer.ts";
import type { PrivateItem } from "../../protocol/codec/private-payload.ts";
import type { RangeBlock } from "../../protocol/ledger/proofs/block-range-codec.ts";
import type { ProvenDirectory } from "../../protocol/ledger/proofs/proven-directory.ts";
import { mapConcurrently, type ObjectStore } from "../stores/object-store.ts";
import { ArchiveDamageError, type BlobReader, compressBlob, createPack, expandBlob } from "./blobs.ts";
import type { DecidedPayment } from "./block-contents.ts";
import type { PrivateChunk } from "./catalog.ts";
import { dataKeysFolder } from "./key-ring.ts";
import { type ExpiredBefore, hasExpired, latestExpiry } from "./retention.ts";
import { createSecret, type KeyStore, readSecret } from "./stored-secrets.ts";

export const dataOwner = (time: number, sender: number, { institutions }: ProvenDirectory): string =>
  `${utcDayOf(time)}/${institutions[sender]?.bic}`;

export type DataKeys = ReturnType<typeof openDataKeys>;

const ownerPattern = /^\d{4}-\d\d-\d\d\/[A-Z0-9]{11}$/;

/**
 * `origin` is the id of the archive's first chain. Anyone who may create a swarm can point it at this store, with a
 * retention of one day, so each chain has folders of its own.
 */
export function openDataKeys(store: KeyStore, { origin }: { readonly origin: string }) {
  const keyOf = (owner: string) => `${dataKeysFolder}${origin}/${owner}`;
  /** A tombstone distinguishes an erased key from a lost one, and outlasts the erasure's entry in the controls. */
  const markerOf = (owner: string) => `erased/${origin}/${owner}`;

  /** Another store may have been given a prefix inside this one, so other names are skipped. */
  async function* ownersIn(folder: string): AsyncGenerator<string> {
    for await (const { key } of store.list(folder))
      if (ownerPattern.test(key.slice(folder.length))) yield key.slice(folder.length);
  }

  /** Returns undefined if the owner's data is erased. Rejects with `ArchiveDamageError` if the key is lost. */
  async function open(owner: string): Promise<Vault | undefined> {
    // The marker is read last, so that a key which is erased meanwhile does not count as lost.
    const secret = await readSecret(store, keyOf(owner)).catch((error: Error) => error);
    if (await store.get(markerOf(owner), 1)) return undefined;
    if (secret instanceof Error) throw secret;
    return createVault(secret, randomBytes);
  }

  async function destroy(key: string): Promise<void> {
    if ((await store.remove(key)).kind === "held")
      throw new StoreError(`${store.name} does not delete ${key}: the store for keys must have no lock`);
  }

  const listErased = () => Array.fromAsync(ownersIn(markerOf("")));
  return {
    open,
    async openOrCreate(owner: string): Promise<Vault | undefined> {
      if (!(await store.get(markerOf(owner), 1))) await createSecret(store, keyOf(owner));
      return open(owner);
    },
    has: async (owner: string): Promise<boolean> => (await store.get(keyOf(owner), 1)) !== undefined,
    /** Returns the owners that have a tombstone, ascending. */
    listErased,
    /** Destroys the keys of these owners, and those that have expired. */
    async destroyDue(erasures: readonly string[], expiredBefore: ExpiredBefore): Promise<void> {
      const marked = new Set(await listErased());
      for (const owner of erasures.filter((each) => !hasExpired(expiredBefore, each))) {
        if (!marked.has(owner)) await store.put(markerOf(owner), Buffer.from(new Date().toISOString()));
        await destroy(keyOf(owner));
      }
      const end = latestExpiry(expiredBefore);
      for await (const owner of ownersIn(keyOf(""))) {
        if (owner >= end) break;
        if (hasExpired(expiredBefore, owner)) await destroy(keyOf(owner));
      }
    },
  };
}

/** Plaintext bytes of a chunk, which is read for one payment, and of an object. */
const chunkBytes = 256 << 10;
const objectBytes = 16 << 20;
const contextOf = (owner: string) => Buffer.from(owner).toString("hex");

/** The private payload of the payment at this position of a block. */
export interface OwnedItem extends PrivateItem {
  readonly owner: string;
  readonly height: number;
  readonly position: number;
}

/** An item is: height u64, position u32, salt 16, length u32, content. */
const itemHeaderBytes = 32;

/** Packs one owner's items into compressed chunks. The plaintext of all of them takes the same memory. */
class ChunkPacker {
  readonly #full: (Pick<PrivateChunk, "first" | "last"> & { readonly compressed: Uint8Array })[] = [];
  #plain = new Uint8Array(0);
  #view = viewOf(this.#plain);
  #length = 0;
  #first = Number.POSITIVE_INFINITY;
  #last = 0;

  add({ height, position, salt, content }: OwnedItem): void {
    const start = this.#reserve(itemHeaderBytes + content.length);
    writeU64(this.#view, start, height);
    this.#view.setUint32(start + 8, position, true);
    this.#plain.set(salt, start + 12);
    this.#view.setUint32(start + 28, content.length, true);
    this.#plain.set(content, start + itemHeaderBytes);
    this.#first = Math.min(this.#first, height);
    this.#last = Math.max(this.#last, height);
  }

  /** Ends the open chunk, and returns all chunks. */
  close() {
    if (this.#length > 0) {
      const compressed = compressBlob(this.#plain.subarray(0, this.#length));
      this.#full.push({ first: this.#first, last: this.#last, compressed });
    }
    this.#length = 0;
    this.#first = Number.POSITIVE_INFINITY;
    this.#last = 0;
    return this.#full;
  }

  /** Returns where an item of this size begins. One that exceeds a chunk has a chunk of its own. */
  #reserve(bytes: number): number {
    if (this.#length + bytes > chunkBytes) this.close();
    const start = this.#length;
    this.#length += bytes;
    if (this.#length > this.#plain.length) {
      const grown = new Uint8Array(Math.max(this.#length, Math.min(chunkBytes, 2 * this.#length)));
      grown.set(this.#plain.subarray(0, start));
      this.#plain = grown;
      this.#view = viewOf(grown);
    }
    return start;
  }
}

/** Collects the payloads of one segment. */
export function createPrivateWriter(store: ObjectStore, keys: DataKeys, newKey: () => string) {
  const written: PrivateChunk[] = [];
  const waiting = new Map<string, ChunkPacker>();
  let waitingBytes = 0;

  /** Stores what waits, and returns all chunks. */
  async function flush(): Promise<readonly PrivateChunk[]> {
    const pack = createPack(newKey());
    const before = written.length;
    await mapConcurrently([...waiting], async ([owner, packer]) => {
      const vault = await keys.openOrCreate(owner);
      if (!vault) return;
      for (const { first, last, compressed } of packer.close())
        written.push({ owner, first, last, ref: pack.addRaw(vault.seal(contextOf(owner), compressed)) });
    });
    waiting.clear();
    waitingBytes = 0;
    if (written.length > before) await pack.write(store);
    return written;
  }

  /** Takes the items of a message or a chunk. Await it before the next call. */
  async function add(items: readonly OwnedItem[]): Promise<void> {
    for (const item of items) {
      if (!waiting.has(item.owner)) waiting.set(item.owner, new ChunkPacker());
      waiting.get(item.owner)!.add(item);
      waitingBytes += itemHeaderBytes + item.content.length;
    }
    if (waitingBytes >= objectBytes) await flush();
  }
  return { add, flush };
}
export type PrivateWriter = Pick<ReturnType<typeof createPrivateWriter>, "add">;

/** Pairs payments of the block with their items, which `itemOf` gets for each. */
export function ownedItems(
  { height, time }: Pick<RangeBlock, "height" | "time">,
  payments: readonly DecidedPayment[],
  directory: ProvenDirectory,
  itemOf: (payment: DecidedPayment, at: number) => PrivateItem,
): OwnedItem[] {
  const owners: string[] = [];
  return payments.map((payment, at) => {
    const { sender, position } = payment;
    const { salt, content } = itemOf(payment, at);
    owners[sender] ??= dataOwner(time, sender, directory);
    return { owner: owners[sender], height, position, salt, content };
  });
}

/** Decrypts a chunk. Rejects with `ArchiveDamageError` or `StoreError`. */
export async function readPrivateChunk(blobs: BlobReader, vault: Vault, { owner, ref }: PrivateChunk) {
  const plain = vault.open(contextOf(owner), await blobs.raw(ref));
  if (!plain) throw new ArchiveDamageError(ref.key, `cannot be decrypted with the data key of ${owner}`);
  const input = createReader(expandBlob(plain));
  const items: OwnedItem[] = [];
  while (input.remaining > 0 && !input.failed)
    items.push({
      owner,
      height: input.u64(),
      position: input.u32(),
      salt: input.bytes(16),
      content: input.bytes(input.u32()),
    });
  return items;
}
