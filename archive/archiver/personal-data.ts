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
import {
  ArchiveDamageError,
  type BlobReader,
  type BlobRun,
  compressBlob,
  createPack,
  expandBlob,
  readAdjacent,
} from "./blobs.ts";
import { counterpartyOf, type DecidedPayment } from "./block-contents.ts";
import type { PrivateChunk } from "./catalog.ts";
import { dataKeysFolder } from "./key-ring.ts";
import { type ExpiredBefore, hasExpired, latestExpiry } from "./retention.ts";
import { createSecret, type KeyStore, readSecret } from "./stored-secrets.ts";

export const dataOwner = (time: number, sender: number, { institutions }: ProvenDirectory): string =>
  `${utcDayOf(time)}/${institutions[sender]?.bic}`;

export type DataKeys = ReturnType<typeof openDataKeys>;

let nonces = new Uint8Array(0);

/** Asking the system for each chunk's nonce would cost as much as encrypting the chunk. */
function takeNonce(length: number): Uint8Array {
  if (nonces.length < length) nonces = randomBytes(256 * length);
  const taken = nonces.subarray(0, length);
  nonces = nonces.subarray(length);
  return taken;
}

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
    return createVault(secret, takeNonce);
  }

  async function destroy(key: string): Promise<void> {
    if ((await store.remove(key)).kind === "held")
      throw new StoreError(`${store.name} does not delete ${key}: the store for keys must have no lock`);
  }

  const listErased = () => Array.fromAsync(ownersIn(markerOf("")));
  return {
    open,
    /** Nearly every round finds the key of an earlier one. */
    openOrCreate: (owner: string): Promise<Vault | undefined> =>
      open(owner).catch(async (error: unknown) => {
        if (!(error instanceof ArchiveDamageError)) throw error;
        await createSecret(store, keyOf(owner));
        return open(owner);
      }),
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

/**
 * Plaintext bytes. A `window` of one sender's items is sorted by counterparty, so that each bank reads its own. Those
 * with few items share a chunk, because a chunk costs as much CPU time as ten items. A `chunk` is read for one payment.
 */
const limits = { shared: 4 << 10, chunk: 256 << 10, window: 1 << 20, object: 16 << 20 };
const contextOf = (owner: string) => Buffer.from(owner).toString("hex");

/** The private payload of the payment at this position of a block. */
export interface OwnedItem extends PrivateItem {
  readonly owner: string;
  readonly height: number;
  readonly position: number;
  /** As `counterpartyOf` gives it. */
  readonly counterparty: number;
}

/** An item is: height u64, position u32, counterparty u16, salt 16, length u32, content. */
const itemHeaderBytes = 34;
const sizeOf = ({ content }: OwnedItem) => itemHeaderBytes + content.length;

/** Divides items into chunks, so that a bank with few of them never has to read the many of another. */
function groupIntoChunks(items: readonly OwnedItem[]): OwnedItem[][] {
  const chunks: OwnedItem[][] = [];
  let room = 0;
  for (const run of Map.groupBy(items, ({ counterparty }) => counterparty).values()) {
    const bytes = run.reduce((sum, item) => sum + sizeOf(item), 0);
    if (bytes <= limits.shared) {
      if (bytes > room) room = limits.shared;
      if (room === limits.shared) chunks.push([]);
      chunks.at(-1)!.push(...run);
      room -= bytes;
      continue;
    }
    room = 0;
    for (const item of run) {
      if (sizeOf(item) > room) room = limits.chunk;
      if (room === limits.chunk) chunks.push([]);
      chunks.at(-1)!.push(item);
      room -= sizeOf(item);
    }
    room = 0;
  }
  return chunks;
}

/** Memory in which each chunk is put together. No other code runs between filling and compressing it. */
const scratch = new Uint8Array(limits.chunk);

/** A compressed chunk that is not encrypted yet. */
type PackedChunk = Omit<PrivateChunk, "owner" | "ref"> & { readonly compressed: Uint8Array };

function packChunk(items: readonly OwnedItem[]): PackedChunk {
  const length = items.reduce((sum, item) => sum + sizeOf(item), 0);
  const plain = length > scratch.length ? new Uint8Array(length) : scratch.subarray(0, length);
  const view = viewOf(plain);
  const counterparties: number[] = [];
  let [first, last, start] = [Number.POSITIVE_INFINITY, 0, 0];
  for (const item of items) {
    const { height, position, counterparty, salt, content } = item;
    writeU64(view, start, height);
    view.setUint32(start + 8, position, true);
    view.setUint16(start + 12, counterparty, true);
    plain.set(salt, start + 14);
    view.setUint32(start + 30, content.length, true);
    plain.set(content, start + itemHeaderBytes);
    start += sizeOf(item);
    first = Math.min(first, height);
    last = Math.max(last, height);
    if (counterparty !== counterparties.at(-1)) counterparties.push(counterparty);
  }
  return { first, last, counterparties, compressed: compressBlob(plain) };
}

/** Packs one owner's items into compressed chunks. */
class ChunkPacker {
  readonly #packed: PackedChunk[] = [];
  #window: OwnedItem[] = [];
  #bytes = 0;

  add(item: OwnedItem): void {
    this.#window.push(item);
    this.#bytes += sizeOf(item);
    if (this.#bytes >= limits.window) this.close();
  }

  /** Packs the items that wait, and returns all chunks. */
  close(): readonly PackedChunk[] {
    for (const items of groupIntoChunks(this.#window)) this.#packed.push(packChunk(items));
    this.#window = [];
    this.#bytes = 0;
    return this.#packed;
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
      const context = contextOf(owner);
      for (const { first, last, counterparties, compressed } of packer.close())
        written.push({ owner, first, last, counterparties, ref: pack.addRaw(vault.seal(context, compressed)) });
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
      waitingBytes += sizeOf(item);
    }
    if (waitingBytes >= limits.object) await flush();
  }
  return { add, flush };
}
export type PrivateWriter = Pick<ReturnType<typeof createPrivateWriter>, "add">;

/** Pairs payments of one message of the block with their items, which `itemOf` gets for each. */
export function ownedItems(
  { height, time }: Pick<RangeBlock, "height" | "time">,
  payments: readonly DecidedPayment[],
  directory: ProvenDirectory,
  itemOf: (payment: DecidedPayment, at: number) => PrivateItem,
): OwnedItem[] {
  const owners: string[] = [];
  const view = viewOf(payments[0]!.message.signed.records);
  return payments.map((payment, at) => {
    const { start, sender, position, code } = payment;
    const counterparty = counterpartyOf(view, start, sender, code, directory);
    const { salt, content } = itemOf(payment, at);
    owners[sender] ??= dataOwner(time, sender, directory);
    return { owner: owners[sender], height, position, counterparty, salt, content };
  });
}

/** Reads and decrypts adjacent chunks of one owner. Rejects with `ArchiveDamageError` or `StoreError`. */
export async function readPrivateChunks({ store }: BlobReader, vault: Vault, owner: string, run: BlobRun) {
  const items: OwnedItem[] = [];
  for (const sealed of await readAdjacent(store, run)) {
    const plain = vault.open(contextOf(owner), sealed);
    if (!plain) throw new ArchiveDamageError(run.key, `was changed, or is not encrypted with the data key of ${owner}`);
    const input = createReader(expandBlob(plain));
    while (input.remaining > 0 && !input.failed)
      items.push({
        owner,
        height: input.u64(),
        position: input.u32(),
        counterparty: input.u16(),
        salt: input.bytes(16),
        content: input.bytes(input.u32()),
      });
  }
  return items;
}
