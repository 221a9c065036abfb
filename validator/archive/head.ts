/**
 * The head names everything in the archive by digest. Heads are numbered and created with a conditional write, which
 * is the only commit: a crash or a second instance leaves at most objects that no head names.
 */

import { bytesEqual, concat } from "../../protocol/codec/binary-reader-writer.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import type { ObjectStore } from "../checkpoint/object-store.ts";
import { ArchiveDamageError, type BlobRef, compressBlob, expandBlob, numberPath } from "./blobs.ts";
import type { CatalogEntry } from "./catalog.ts";
import type { IndexRef } from "./key-index.ts";

export interface ArchiveHead {
  readonly sequence: number;
  /** Heights from `from` up to `height` are kept. */
  readonly from: number;
  readonly height: number;
  /** Blocks above `height` are later than this time, and those below `from` not later than `forgottenUntil`, ms. */
  readonly time: number;
  readonly forgottenUntil: number;
  readonly catalog: readonly CatalogEntry[];
  /** Absent until this chain's first block is stored. */
  readonly directory?: { readonly ref: BlobRef; readonly path: string } | undefined;
  /** JSON list of handovers from genesis, hexadecimal. */
  readonly handovers?: BlobRef | undefined;
  /** The newest seal: the last height under its root, and its blobs (`seals.ts`). */
  readonly seal?:
    | {
        readonly height: number;
        readonly root: BlobRef;
        readonly directory: BlobRef;
        readonly links: BlobRef | undefined;
        /** Block time since which the newest seal has not followed from the links, ms. */
        readonly gapSince?: number;
      }
    | undefined;
  /** The index covers the heights up to `indexed`. */
  readonly index?: IndexRef | undefined;
  readonly indexed: number;
  /** Index objects that only earlier heads name. */
  readonly garbage: readonly string[];
  /** Personal data of UTC days (`YYYY-MM-DD`) before this one has expired. */
  readonly expiredBefore: string;
  /** Chains that this one was restored from, whose objects it continues to use. */
  readonly earlierChains: readonly string[];
  /** Genesis documents of those chains and of this one, oldest first. */
  readonly geneses: readonly BlobRef[];
}

export const emptyHead: ArchiveHead = {
  sequence: 0,
  from: 1,
  height: 0,
  time: 0,
  forgottenUntil: 0,
  catalog: [],
  indexed: 0,
  garbage: [],
  expiredBefore: "",
  earlierChains: [],
  geneses: [],
};

export const archiveFolder = (chainId: string): string => `archive/v1/${chainId}`;

/** Keys count down, so that a listing begins with the newest head. */
export const headKey = (chainId: string, sequence: number): string =>
  `${archiveFolder(chainId)}/heads/${numberPath(1e12 - 1 - sequence)}`;

const maxHeadBytes = 4 << 20;

async function firstKey(store: ObjectStore, prefix: string): Promise<string | undefined> {
  for await (const { key } of store.list(prefix)) return key;
  return undefined;
}

/** Returns the newest head; undefined if the chain has no archive. Rejects with `ArchiveDamageError` or `StoreError`. */
export async function loadHead(store: ObjectStore, chainId: string): Promise<ArchiveHead | undefined> {
  const heads = `${archiveFolder(chainId)}/heads/`;
  const key = await firstKey(store, heads);
  if (key === undefined) {
    if ((await firstKey(store, `${archiveFolder(chainId)}/blocks/`)) === undefined) return undefined;
    throw new ArchiveDamageError(heads, "is missing");
  }
  const bytes = (await store.get(key, maxHeadBytes)) ?? new Uint8Array(0);
  const body = bytes.subarray(32);
  if (!bytesEqual(sha256(Buffer.from(key), body), bytes.subarray(0, 32)))
    throw new ArchiveDamageError(key, "was changed or truncated");
  return JSON.parse(new TextDecoder().decode(expandBlob(body)));
}

/** Returns false if a head of this sequence number exists. */
export function commitHead(store: ObjectStore, chainId: string, head: ArchiveHead): Promise<boolean> {
  const key = headKey(chainId, head.sequence);
  const body = compressBlob(Buffer.from(JSON.stringify(head)));
  return store.create(key, concat(sha256(Buffer.from(key), body), body));
}
