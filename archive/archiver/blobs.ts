/** Blobs: parts of objects, read by ranged requests and checked against the digest in their reference. */

import { hash, randomBytes } from "node:crypto";
import { constants, zstdCompressSync, zstdDecompressSync } from "node:zlib";
import { createCache } from "../../lib/cache.ts";
import { StoreError } from "../../protocol/checkpoint/errors.ts";
import { asUint8Array, toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import { maxRangeBytes } from "../../protocol/ledger/proofs/block-range-codec.ts";
import type { ObjectStore } from "../stores/object-store.ts";

export interface BlobRef {
  readonly key: string;
  readonly offset: number;
  readonly length: number;
  /** SHA-256 of the stored bytes, base64url. */
  readonly digest: string;
}

/** Where a blob, or a part of one, is. */
export type BlobPlace = Omit<BlobRef, "digest">;

/** An object of the archive is not what was written. */
export class ArchiveDamageError extends Error {
  readonly key: string;
  constructor(key: string, fault: string) {
    super(`archive object ${key} ${fault}`);
    this.key = key;
  }
}

export const blobDigest = (bytes: Uint8Array): string => hash("sha256", bytes, "base64url");

/** Blocks are mostly ids and hashes, so the default level would take twice the time to save less than 1 %. */
const fastest = { params: { [constants.ZSTD_c_compressionLevel]: 1 } };

export const compressBlob = (bytes: Uint8Array): Uint8Array => zstdCompressSync(bytes, fastest);
export const expandBlob = (bytes: Uint8Array): Uint8Array =>
  asUint8Array(zstdDecompressSync(bytes, { maxOutputLength: maxRangeBytes }));

/** Returns 12 digits in folders of at most 1,000 entries, so that keys sort by number. */
export const numberPath = (value: number): string =>
  String(value)
    .padStart(12, "0")
    .replace(/\d{3}(?!$)/g, "$&/");

/** Returns a key that no other attempt or instance uses, so that no object is ever overwritten. */
export const uniqueKey = (folder: string, value: number): string =>
  `${folder}/${numberPath(value)}-${toHex(randomBytes(8))}`;

/** Collects the blobs of one object. */
export function createPack(key: string) {
  const parts: Uint8Array[] = [];
  let size = 0;
  function addRaw(bytes: Uint8Array): BlobRef {
    parts.push(bytes);
    size += bytes.length;
    return { key, offset: size - bytes.length, length: bytes.length, digest: blobDigest(bytes) };
  }
  const add = (bytes: Uint8Array) => addRaw(compressBlob(bytes));
  return {
    addRaw,
    add,
    addJson: (value: unknown) => add(Buffer.from(JSON.stringify(value))),
    /** Stores an object that has no lock and can be rebuilt, and so is not read back. Rejects with `StoreError`. */
    writeDerived: (store: ObjectStore) => store.put(key, Buffer.concat(parts)),
    /** Stores the object, and reads it and its lock back. Rejects with `StoreError`. */
    async write(store: ObjectStore): Promise<void> {
      const bytes = Buffer.concat(parts);
      await store.put(key, bytes);
      if (!(await store.retain(key, toHex(sha256(bytes)), size)))
        throw new StoreError(`${store.name} gives another ${key} back`);
    },
  };
}
export type Pack = ReturnType<typeof createPack>;

/** Returns the bytes. Throws `ArchiveDamageError` if the store has given none, or too few. */
export function requireLength({ key, length }: BlobPlace, bytes: Uint8Array | undefined): Uint8Array {
  if (!bytes) throw new ArchiveDamageError(key, "is missing");
  if (bytes.length < length) throw new ArchiveDamageError(key, "is truncated");
  return bytes;
}

/** Returns the bytes. Throws `ArchiveDamageError` unless they are those of the reference. */
export function checkBlob(ref: BlobRef, found: Uint8Array | undefined): Uint8Array {
  const bytes = requireLength(ref, found);
  if (blobDigest(bytes) !== ref.digest) throw new ArchiveDamageError(ref.key, "was changed");
  return bytes;
}

/** Returns a function that loads each key once while it is cached, also for concurrent callers. Failures are not kept. */
export function createLoader<Value extends object>(capacity: number, sizeOf?: (value: Value) => number) {
  const cache = createCache<string, Value>(capacity, sizeOf);
  const loading = new Map<string, Promise<Value>>();
  return async (key: string, load: () => Promise<Value>): Promise<Value> => {
    const known = cache.get(key) ?? loading.get(key);
    if (known) return known;
    const pending = load().finally(() => loading.delete(key));
    loading.set(key, pending);
    const value = await pending;
    cache.set(key, value);
    return value;
  };
}

const blobCacheBytes = 16 << 20;

/** All reads reject with `ArchiveDamageError` or `StoreError`. */
export function createBlobReader(store: ObjectStore) {
  const load = createLoader<Uint8Array>(blobCacheBytes, ({ length }) => length + 1_024);
  const raw = (ref: BlobRef) =>
    load(`${ref.key} ${ref.digest}`, async () => checkBlob(ref, await store.getPart(ref.key, ref.offset, ref.length)));
  const bytes = async (ref: BlobRef) => expandBlob(await raw(ref));
  const json = async <Value>(ref: BlobRef): Promise<Value> => JSON.parse(new TextDecoder().decode(await bytes(ref)));
  return { store, raw, bytes, json };
}
export type BlobReader = ReturnType<typeof createBlobReader>;

/** Returns whether an error is the fault of a store or of its content, and not a bug. */
export const isStoreFault = (error: unknown): error is StoreError | ArchiveDamageError =>
  error instanceof StoreError || error instanceof ArchiveDamageError;
