/**
 * Checks a checkpoint at its destination, trusting only its proofs. The chain's id identifies the genesis document,
 * which names the first validator set; handovers lead to the set whose certificate names the state root; everything
 * else is proven by that root.
 */

import { type Failure, failed, StoreError } from "../../protocol/checkpoint/errors.ts";
import {
  type Chunk,
  chunkKey,
  decodeManifest,
  type Manifest,
  maxManifestBytes,
  sha256Hex,
} from "../../protocol/checkpoint/manifest.ts";
import { decodeBlock } from "../../protocol/codec/block.ts";
import { decodeCertificate } from "../../protocol/codec/certificate.ts";
import { type Block, height as toHeight } from "../../protocol/consensus/types.ts";
import { memberKeys } from "../../protocol/crypto/bls.ts";
import { parseCanonicalJson } from "../../protocol/ledger/canonical-json.ts";
import type { TrustedSet } from "../../protocol/ledger/proofs/validator-set-handover.ts";
import { parseGenesis } from "../../protocol/ledger/state/genesis.ts";
import { createMemoryIds } from "../../protocol/ledger/state/remembered-ids/in-memory.ts";
import {
  type CheckpointCheck,
  type CheckpointPart,
  importCheckpoint,
} from "../../validator/driver/catch-up/checkpoint-verification.ts";
import { encodeHandovers } from "../../validator/driver/catch-up/handover-transfer.ts";
import { type Chain, ledgerFromGenesis } from "../../validator/driver/chain/open-ledger.ts";
import type { Store } from "../../validator/storage/types.ts";
import type { ObjectStore } from "../stores/object-store.ts";
import { checkTail, type Tail } from "./post-checkpoint-block-check.ts";

/** Facts known from elsewhere, which the checkpoint must match. */
export interface ExpectedCheckpoint {
  /** Undefined accepts any chain, for listings. */
  readonly chainId?: string | undefined;
  /** A checkpoint below this height is stale. */
  readonly height?: number | undefined;
  /** SHA-256 of the manifest, hexadecimal. */
  readonly digest?: string | undefined;
}

export interface OpenedManifest {
  readonly kind: "opened";
  readonly manifest: Manifest;
  /** Hexadecimal. */
  readonly digest: string;
}

/** Reads a manifest and compares it with the expected facts, without reading its chunks. */
export async function openManifest(
  store: ObjectStore,
  key: string,
  expected: ExpectedCheckpoint,
): Promise<OpenedManifest | Failure> {
  const newest = await store.get(key, maxManifestBytes);
  const bytes =
    expected.digest === undefined
      ? await findManifestVersion(store, key, newest)
      : await findVersionByDigest(store, key, expected.digest, newest, maxManifestBytes);
  if (!bytes) return failed("NotFound", `${store.name} has no ${key}`);
  const digest = sha256Hex(bytes);
  if (expected.digest !== undefined && expected.digest !== digest)
    return failed("Corrupted", `the manifest ${key} is not the one of digest ${expected.digest}`);
  const read = decodeManifest(bytes);
  if (read.kind === "failed") return read;
  const { manifest } = read;
  if (expected.chainId !== undefined && manifest.chainId !== expected.chainId)
    return failed("AnotherChain", `the checkpoint is of the chain ${manifest.chainId}, not of ${expected.chainId}`);
  if (expected.height !== undefined && manifest.height < expected.height)
    return failed("Stale", `the checkpoint is of height ${manifest.height}; one of height ${expected.height} is known`);
  return { kind: "opened", manifest, digest };
}

/** Returns the newest version or, if the manifest was hidden or overwritten, the first version that decodes. */
async function findManifestVersion(store: ObjectStore, key: string, newest: Uint8Array | undefined) {
  const isManifest = (bytes: Uint8Array) => decodeManifest(bytes).kind === "manifest";
  if (newest && isManifest(newest)) return newest;
  try {
    for await (const earlier of store.versions(key, maxManifestBytes)) if (isManifest(earlier)) return earlier;
  } catch (error) {
    // The store keeps no versions, or this program may not list them.
    if (!(error instanceof StoreError)) throw error;
  }
  return newest;
}

export type ChunkRead = { readonly kind: "chunk"; readonly bytes: Uint8Array } | Failure;

export async function readChunk(store: ObjectStore, { digest, size }: Chunk): Promise<ChunkRead> {
  const key = chunkKey(digest);
  const bytes = await findVersionByDigest(store, key, digest, await store.get(key, size + 1), size + 1);
  if (!bytes) return failed("Truncated", `chunk ${digest} is gone`);
  if (bytes.length < size) return failed("Truncated", `chunk ${digest} has ${bytes.length} of its ${size} bytes`);
  if (sha256Hex(bytes) !== digest) return failed("Corrupted", `chunk ${digest} is not what its digest says`);
  return { kind: "chunk", bytes };
}

/** Returns the newest version with the digest; if there is none, the newest version. */
async function findVersionByDigest(
  store: ObjectStore,
  key: string,
  digest: string,
  newest: Uint8Array | undefined,
  maxBytes: number,
): Promise<Uint8Array | undefined> {
  if (newest && sha256Hex(newest) === digest) return newest;
  for await (const earlier of store.versions(key, maxBytes)) if (sha256Hex(earlier) === digest) return earlier;
  return newest;
}

export interface VerifiedCheckpoint extends Omit<Extract<CheckpointCheck, { kind: "verified" }>, "kind"> {
  readonly kind: "verified";
  readonly chain: Chain;
  readonly tail: Tail;
}

/** Maximum total size of all handovers. */
const maxHandoverBytes = 256 << 20;

/**
 * Reads every chunk except the batches of later blocks, and checks everything. Afterwards the remembered ids are in the
 * volume. Needs memory for the ledger's state and one chunk. Rejects with `StorageFaultError` when the volume fails.
 * `anchor`: a recent set from which it must follow; not needed if its digest or root is known from elsewhere.
 */
export async function verifyStoredCheckpoint(
  store: ObjectStore,
  { manifest }: Pick<OpenedManifest, "manifest">,
  volume: Pick<Store, "ids" | "stageIds">,
  anchor?: TrustedSet,
): Promise<VerifiedCheckpoint | Failure> {
  const genesis = await readChunk(store, manifest.genesis);
  if (genesis.kind === "failed") return genesis;
  const chain = parseChain(genesis.bytes);
  if (chain?.chainId !== manifest.chainId)
    return failed("Forged", "the genesis document is not the one that the chain's id names");

  const handovers: Uint8Array[] = [];
  let handoverBytes = 0;
  for (const chunk of manifest.handovers) {
    handoverBytes += chunk.size;
    if (handoverBytes > maxHandoverBytes)
      return failed("Corrupted", "the manifest names more handovers than there can be");
    const read = await readChunk(store, chunk);
    if (read.kind === "failed") return read;
    handovers.push(read.bytes);
  }
  const seal = manifest.seal && (await readChunk(store, manifest.seal));
  if (seal?.kind === "failed") return seal;
  const proof = await readBlock(store, manifest);
  if (proof.kind === "failed") return proof;
  const finalization = decodeCertificate(bytesOf(manifest.certificate));
  if (finalization.kind === "refused") return failed("Corrupted", `the certificate: ${finalization.error.reason}`);
  const { block } = proof;
  const matchesManifest = block.header.rootHeight === manifest.height && block.header.root === manifest.stateRoot;
  if (!matchesManifest || block.header.epoch !== manifest.epoch)
    return failed("Forged", "the certified header names another height, epoch or root than the manifest");

  let broken: Failure | undefined;
  async function* parts(): AsyncGenerator<CheckpointPart> {
    for (const kind of ["state", "ids"] as const)
      for (const chunk of manifest[kind]) {
        const read = await readChunk(store, chunk);
        if (read.kind === "failed") {
          broken = read;
          return yield { kind: "missing", reason: read.message };
        }
        yield { kind, content: read.bytes };
      }
  }
  const checked = await importCheckpoint(
    { chain, keys: genesisKeys(chain), anchor, store: volume },
    {
      height: toHeight(manifest.height),
      proof: { block, finalization: finalization.value },
      handovers: () => Promise.resolve(encodeHandovers(handovers)),
      parts: parts(),
    },
  );
  if (broken) return broken;
  if (checked.kind !== "verified") return toCheckpointFailure(checked);

  const blocks: Block[] = [];
  for (const above of manifest.replay.blocks) {
    const read = await readBlock(store, above);
    if (read.kind === "failed") return read;
    blocks.push(read.block);
  }
  const certificate = decodeCertificate(bytesOf(manifest.replay.certificate));
  if (certificate.kind === "refused") return failed("Corrupted", `the certificate above: ${certificate.error.reason}`);
  const above = { blocks, certificate: certificate.value, to: toHeight(manifest.replay.to) };
  const tail = checkTail(checked.keys, checked.checkpoint.height, above);
  if (tail.kind === "forged") return failed("Forged", tail.reason);
  return { ...checked, chain, tail: tail.tail };
}

/** Returns the chain; undefined when the bytes are not a genesis document in canonical form. */
export function parseChain(bytes: Uint8Array): Chain | undefined {
  const parsed = parseGenesis(parseCanonicalJson(bytes));
  if (parsed.kind === "refused" || sha256Hex(bytes) !== parsed.chainId) return undefined;
  const { genesis, chainId } = parsed;
  return { genesis, chainId };
}

/** Returns the keys of the chain's first validator set. */
export const genesisKeys = (chain: Chain) => memberKeys(ledgerFromGenesis(chain, createMemoryIds()).epochConfig);

/** Translates the result of the validators' own check into a failure of this program. */
export function toCheckpointFailure(checked: Exclude<CheckpointCheck, { kind: "verified" }>): Failure {
  if (checked.kind === "none") return failed("Forged", `the checkpoint: ${checked.reason}`);
  return failed(checked.fault === "malformed" ? "Corrupted" : "Forged", checked.reason);
}

type BlockRead = { readonly kind: "block"; readonly block: Block } | Failure;

async function readBlock(
  store: ObjectStore,
  { header, body }: { readonly header: string; readonly body: Chunk },
): Promise<BlockRead> {
  const read = await readChunk(store, body);
  if (read.kind === "failed") return read;
  const decoded = decodeBlock({ header: bytesOf(header), body: read.bytes });
  return decoded.kind === "ok"
    ? { kind: "block", block: decoded.value }
    : failed("Corrupted", `a block: ${decoded.error.reason}`);
}

const bytesOf = (hex: string): Uint8Array => Uint8Array.from(Buffer.from(hex, "hex"));
