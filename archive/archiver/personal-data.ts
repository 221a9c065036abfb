/**
 * Encrypts private payloads under one key for each owner: a UTC day and a sending bank, written `YYYY-MM-DD/BIC`.
 * Deleting that key erases the data, although its ciphertext may be locked.
 */

import { randomBytes } from "node:crypto";
import { createVault, nonceBytes, type Vault } from "../../lib/keys/vault.ts";
import { utcDayOf } from "../../lib/utc-day.ts";
import { StoreError } from "../../protocol/checkpoint/errors.ts";
import { createReader, viewOf, writeU64 } from "../../protocol/codec/binary-reader-writer.ts";
import type { PrivateItem } from "../../protocol/codec/private-payload.ts";
import type { RangeBlock } from "../../protocol/ledger/proofs/block-range-codec.ts";
import type { ProvenDirectory } from "../../protocol/ledger/proofs/proven-directory.ts";
import { mapConcurrently, type ObjectStore } from "../stores/object-store.ts";
import { ArchiveDamageError, type BlobReader, compressBlob, createPack, expandBlob, requireLength } from "./blobs.ts";
import { counterpartyOf, type DecidedPayment } from "./block-contents.ts";
import type { LocatedChunk, PrivateChunk } from "./catalog.ts";
import { dataKeysFolder } from "./key-ring.ts";
import { maxGrowth, readShortened, writeShortened } from "./markup-dictionary.ts";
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
 * Plaintext bytes. A `chunk` of one sender's items has a run for each counterparty, which reads only that. A run is
 * compressed from the size `compressed` on: for less, starting Zstandard would cost more than all else in the archiver.
 */
const limits = { compressed: 8 << 10, chunk: 1 << 20, object: 16 << 20 };
const contextOf = (owner: string) => Buffer.from(owner).toString("hex");

/** The private payload of the payment at this position of a block. */
export interface OwnedItem extends PrivateItem {
  readonly owner: string;
  readonly height: number;
  readonly position: number;
  /** As `counterpartyOf` gives it. */
  readonly counterparty: number;
}

/** A run is: counterparty u16, 1 if it is compressed u8, length u32, its items. */
const runHeaderBytes = 7;
/** An item is: height u64, position u32, salt 16, length u32, content as `writeShortened` gives it. */
const itemHeaderBytes = 32;
const sizeOf = ({ content }: OwnedItem) => itemHeaderBytes + content.length;

/** Writes the items from byte `start` on, and returns where they end. */
function writeItems(plain: Uint8Array, view: DataView, start: number, items: readonly OwnedItem[]): number {
  let at = start;
  for (const { height, position, salt, content } of items) {
    writeU64(view, at, height);
    view.setUint32(at + 8, position, true);
    plain.set(salt, at + 12);
    const end = writeShortened(content, plain, at + itemHeaderBytes);
    view.setUint32(at + 28, end - at - itemHeaderBytes, true);
    at = end;
  }
  return at;
}

/** Memory in which each chunk is put together. No other code runs between filling and encrypting it. */
let scratch = new Uint8Array(0);

/** Returns a chunk's plaintext, which is valid until the next call, with what the catalog says about it. */
function packChunk(items: readonly OwnedItem[]) {
  const runs = Map.groupBy(items, ({ counterparty }) => counterparty);
  const capacity = items.reduce((sum, item) => sum + maxGrowth * sizeOf(item), runHeaderBytes * runs.size);
  if (scratch.length < capacity) scratch = new Uint8Array(Math.max(capacity, (maxGrowth + 1) * limits.chunk));
  const view = viewOf(scratch);
  const lengths: number[] = [];
  let end = 0;
  for (const [counterparty, run] of runs) {
    const start = end + runHeaderBytes;
    let length = writeItems(scratch, view, start, run) - start;
    const compressed = length >= limits.compressed && compressBlob(scratch.subarray(start, start + length));
    const isSmaller = compressed && compressed.length < length;
    if (isSmaller) {
      scratch.set(compressed, start);
      length = compressed.length;
    }
    view.setUint16(end, counterparty, true);
    view.setUint8(end + 2, isSmaller ? 1 : 0);
    view.setUint32(end + 3, length, true);
    lengths.push(runHeaderBytes + length);
    end = start + length;
  }
  const first = items.reduce((least, { height }) => Math.min(least, height), Number.POSITIVE_INFINITY);
  const last = items.reduce((most, { height }) => Math.max(most, height), 0);
  return { plain: scratch.subarray(0, end), first, last, counterparties: [...runs.keys()], lengths };
}

/** Cuts one owner's items into chunks. One that exceeds a chunk has a chunk of its own. */
function* cutIntoChunks(items: readonly OwnedItem[]): Generator<readonly OwnedItem[]> {
  let [start, bytes] = [0, 0];
  for (const [at, item] of items.entries()) {
    if (at > start && bytes + sizeOf(item) > limits.chunk) {
      yield items.slice(start, at);
      [start, bytes] = [at, 0];
    }
    bytes += sizeOf(item);
  }
  yield items.slice(start);
}

/** Collects the payloads of one segment. */
export function createPrivateWriter(store: ObjectStore, keys: DataKeys, newKey: () => string) {
  const written: PrivateChunk[] = [];
  const waiting = new Map<string, OwnedItem[]>();
  let waitingBytes = 0;

  /** Stores what waits, and returns all chunks. */
  async function flush(): Promise<readonly PrivateChunk[]> {
    const pack = createPack(newKey());
    const before = written.length;
    await mapConcurrently([...waiting], async ([owner, items]) => {
      const vault = await keys.openOrCreate(owner);
      if (!vault) return;
      for (const some of cutIntoChunks(items)) {
        const { plain, ...chunk } = packChunk(some);
        const sealed = vault.seal(contextOf(owner), plain);
        const nonce = Buffer.from(sealed.subarray(0, nonceBytes)).toString("base64url");
        written.push({ owner, ...chunk, nonce, ref: pack.addRaw(sealed) });
      }
    });
    waiting.clear();
    waitingBytes = 0;
    if (written.length > before) await pack.write(store);
    return written;
  }

  /** Takes the items of a message or a chunk. Await it before the next call. */
  async function add(items: readonly OwnedItem[]): Promise<void> {
    for (const item of items) {
      if (!waiting.has(item.owner)) waiting.set(item.owner, []);
      waiting.get(item.owner)!.push(item);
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

/**
 * Reads and decrypts a chunk, or one run of it. Nothing authenticates a run, so check its items against their
 * commitments. Rejects with `ArchiveDamageError` or `StoreError`.
 */
export async function readPrivateChunk(
  { store }: BlobReader,
  vault: Vault,
  { owner, ref, within }: Pick<PrivateChunk, "owner"> & Pick<LocatedChunk, "ref" | "within">,
): Promise<OwnedItem[]> {
  const sealed = requireLength(ref, await store.getPart(ref.key, ref.offset, ref.length));
  const plain = within
    ? vault.openPart(Buffer.from(within.nonce, "base64url"), within.start, sealed)
    : vault.open(contextOf(owner), sealed);
  const items = plain && readRuns(owner, plain);
  if (!items) throw new ArchiveDamageError(ref.key, `was changed, or is not encrypted with the data key of ${owner}`);
  return items;
}

/** Returns undefined for bytes that `packChunk` would not write. */
function readRuns(owner: string, plain: Uint8Array): OwnedItem[] | undefined {
  const runs = createReader(plain);
  const items: OwnedItem[] = [];
  while (runs.remaining > 0) {
    const [counterparty, isCompressed, stored] = [runs.u16(), runs.u8(), runs.bytes(runs.u32())];
    const run = isCompressed ? tryToExpand(stored) : stored;
    if (runs.failed || !run) return undefined;
    const input = createReader(run);
    while (input.remaining > 0) {
      const [height, position, salt] = [input.u64(), input.u32(), input.bytes(16)];
      items.push({ owner, height, position, counterparty, salt, content: readShortened(input.bytes(input.u32())) });
      if (input.failed) return undefined;
    }
  }
  return items;
}

function tryToExpand(compressed: Uint8Array): Uint8Array | undefined {
  try {
    return expandBlob(compressed);
  } catch {
    return undefined;
  }
}
