/**
 * The head names everything in the archive by digest. Heads are numbered and created with a conditional write, which
 * is the only commit: a crash or a second instance leaves at most objects that no head names. Heads are signed,
 * because the chain proves only the blocks: not that the index is complete, nor what has expired.
 */

import { type Ed25519Signer, ed25519Signer, verifyEd25519 } from "../../lib/keys/ed25519.ts";
import { concat, toHex } from "../../protocol/codec/binary-reader-writer.ts";
import type { ObjectStore } from "../stores/object-store.ts";
import { ArchiveDamageError, type BlobRef, compressBlob, expandBlob, numberPath } from "./blobs.ts";
import { type CatalogEntry, emptyLists, type Lists } from "./catalog.ts";
import type { IndexRef } from "./id-index.ts";
import type { RecallsRef } from "./open-recalls.ts";
import type { ExpiredBefore } from "./retention.ts";
import { createSecret, type KeyStore, readSecret } from "./stored-secrets.ts";

export interface ArchiveHead {
  readonly sequence: number;
  /** Residency zone whose private payloads the archive has; "" for those of no zone. */
  readonly zone: string;
  /** Id of the first chain in the archive, under which its data keys are stored. */
  readonly origin: string;
  /** Heights from `from` up to `height` are kept. */
  readonly from: number;
  readonly height: number;
  /** Blocks above `height` are later than this time, and those below `from` not later than `forgottenUntil`, ms. */
  readonly time: number;
  readonly forgottenUntil: number;
  /** True if the archive began while the other destination, which may have earlier blocks, could not be read. */
  readonly beganAlone?: boolean;
  /** The height after this chain's newest range whose headers nobody has proved. A replay may stop below it. */
  readonly replayableFrom?: number | undefined;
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
  /** The recalls that may be unfinished at that height. Absent until the first one. */
  readonly recalls?: RecallsRef | undefined;
  readonly lists: Lists;
  /** Objects of the index and the lists that only earlier heads name. */
  readonly garbage: readonly string[];
  readonly expiredBefore: ExpiredBefore;
  /** Digests of the earlier chains' last directories, once this chain's controls have been as strict as those. */
  readonly honoured: readonly string[];
  /** Chains that this one was restored from, whose objects it continues to use. */
  readonly earlierChains: readonly string[];
  /** Genesis documents of those chains and of this one, oldest first. */
  readonly geneses: readonly BlobRef[];
}

export const emptyHead: ArchiveHead = {
  sequence: 0,
  zone: "",
  origin: "",
  from: 1,
  height: 0,
  time: 0,
  forgottenUntil: 0,
  catalog: [],
  indexed: 0,
  lists: emptyLists(0),
  garbage: [],
  expiredBefore: {},
  honoured: [],
  earlierChains: [],
  geneses: [],
};

/** Returns the head of an archive that has no block yet, and begins at this height. */
export const beginningAt = (head: ArchiveHead, from: number): ArchiveHead => ({
  ...head,
  from,
  height: from - 1,
  indexed: from - 1,
  lists: emptyLists(from - 1),
});

export const archiveFolder = (chainId: string): string => `archive/v1/${chainId}`;

/** Keys count down, so that a listing begins with the newest head. */
export const headKey = (chainId: string, sequence: number): string =>
  `${archiveFolder(chainId)}/heads/${numberPath(1e12 - 1 - sequence)}`;

const maxHeadBytes = 4 << 20;

/** An object of another name is no head, and under Object Lock nobody could remove it. */
const headName = /^\d{3}(\/\d{3}){3}$/;

/** Yields the keys of a chain's heads, newest first. */
export async function* listHeadKeys(store: ObjectStore, chainId: string): AsyncGenerator<string> {
  const prefix = `${archiveFolder(chainId)}/heads/`;
  for await (const { key } of store.list(prefix)) if (headName.test(key.slice(prefix.length))) yield key;
}

const signedBytes = (key: string, body: Uint8Array) =>
  concat(Buffer.from(`validator-swarm/v1/archive-head/${key}`), body);

export interface SignedHead extends ArchiveHead {
  /** The public key that signed it, hexadecimal. */
  readonly signer: string;
}

/**
 * Returns the newest head, whoever signed it; undefined if the chain has no archive. Rejects with `ArchiveDamageError`
 * or `StoreError`.
 */
export async function loadHead(store: ObjectStore, chainId: string): Promise<SignedHead | undefined> {
  for await (const key of listHeadKeys(store, chainId)) return readHead(store, chainId, key);
  for await (const _ of store.list(`${archiveFolder(chainId)}/blocks/`))
    throw new ArchiveDamageError(`${archiveFolder(chainId)}/heads/`, "is missing");
  return undefined;
}

/** Reads one head, whoever signed it. Rejects with `ArchiveDamageError` or `StoreError`. */
export async function readHead(store: ObjectStore, chainId: string, key: string): Promise<SignedHead> {
  const bytes = (await store.get(key, maxHeadBytes)) ?? new Uint8Array(0);
  const signer = bytes.subarray(0, 32);
  const signature = bytes.subarray(32, 96);
  const body = bytes.subarray(96);
  if (!verifyEd25519(signer, signedBytes(key, body), signature))
    throw new ArchiveDamageError(key, "was changed or truncated");
  const head = parseHead(body);
  if (!head || headKey(chainId, head.sequence) !== key) throw new ArchiveDamageError(key, "is not a head");
  return { ...head, signer: toHex(signer) };
}

function parseHead(body: Uint8Array): ArchiveHead | undefined {
  try {
    return JSON.parse(new TextDecoder().decode(expandBlob(body)));
  } catch {
    return undefined;
  }
}

const signingKey = "signing-key";
/** Says that the archive has had blocks. A signature cannot: the empty first head stays valid when the others are hidden. */
const begunKey = (chainId: string) => `begun/${chainId}`;

/** Throws `ArchiveDamageError` unless one of these keys signed the head. */
export function requireSigner(chainId: string, { sequence, signer }: SignedHead, trusted: readonly string[]): void {
  if (!trusted.includes(signer))
    throw new ArchiveDamageError(headKey(chainId, sequence), `is not signed with the archiver's ${signingKey}`);
}

export type Heads = ReturnType<typeof openHeads>;

/** The archiver's own heads. Their key is in the store of keys, which the destination's credentials must not reach. */
export function openHeads(store: ObjectStore, keyStore: KeyStore) {
  let known: Ed25519Signer | undefined;
  const begun = new Set<string>();
  async function readKey(): Promise<Ed25519Signer> {
    known ??= ed25519Signer(await readSecret(keyStore, signingKey));
    return known;
  }
  return {
    /** Like `loadHead`, but another signer counts as damage. */
    async load(chainId: string): Promise<SignedHead | undefined> {
      const head = await loadHead(store, chainId);
      if (head) requireSigner(chainId, head, [toHex((await readKey()).publicKey)]);
      return head;
    },
    /** Returns false if a head of this sequence number exists. */
    async commit(chainId: string, head: ArchiveHead): Promise<boolean> {
      if (!known) await createSecret(keyStore, signingKey);
      const { publicKey, sign } = await readKey();
      const key = headKey(chainId, head.sequence);
      const body = compressBlob(Buffer.from(JSON.stringify({ ...head, signer: undefined })));
      const isCreated = await store.create(key, concat(publicKey, sign(signedBytes(key, body)), body));
      if (isCreated && head.catalog.length > 0 && !begun.has(chainId)) {
        await keyStore.create(begunKey(chainId), Buffer.from(store.name));
        begun.add(chainId);
      }
      return isCreated;
    },
    /** Rejects with `ArchiveDamageError` if the archive of this chain has ever had a block. */
    async requireNew(chainId: string): Promise<void> {
      if (!(await keyStore.get(begunKey(chainId), 1))) return;
      throw new ArchiveDamageError(
        `${archiveFolder(chainId)}/heads/`,
        `has lost heads: restore them, or delete ${begunKey(chainId)} in ${keyStore.name} to give up their blocks`,
      );
    },
    /** Hexadecimal; undefined until a head was loaded or committed. */
    publicKey: () => known && toHex(known.publicKey),
  };
}
