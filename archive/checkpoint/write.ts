/**
 * Writes a checkpoint: each part from the validator is stored as a chunk and checked as it arrives, everything is read
 * back, and only then the manifest is written. Chunks that the store has are read instead of written, so an interrupted
 * run can continue.
 */

import { type Failure, failed } from "../../protocol/checkpoint/errors.ts";
import {
  type Chunk,
  chunkKey,
  chunksOf,
  encodeManifest,
  type Manifest,
  manifestKey,
  maxChunkBytes,
  sha256Hex,
} from "../../protocol/checkpoint/manifest.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { encodeBlock, encodeHeader } from "../../protocol/codec/block.ts";
import { encodeCertificate } from "../../protocol/codec/certificate.ts";
import { type Block, height as toHeight } from "../../protocol/consensus/types.ts";
import { type TrustedSet, trustedSetOf } from "../../protocol/ledger/proofs/validator-set-handover.ts";
import { demandedLock, type Lock } from "../../protocol/ledger/state/institutions/locks.ts";
import { decodeSeals, verifySeals } from "../../protocol/seals/seal.ts";
import { type CheckpointPart, importCheckpoint } from "../../validator/driver/catch-up/checkpoint-verification.ts";
import { encodeHandovers } from "../../validator/driver/catch-up/handover-transfer.ts";
import type { Store } from "../../validator/storage/types.ts";
import { withLeastLock } from "../stores/least-lock.ts";
import { mapConcurrently, type ObjectStore, storeConcurrency, writeAndVerify } from "../stores/object-store.ts";
import { checkTail, isBatchOf } from "./post-checkpoint-block-check.ts";
import type { Source, SourceHead, SourcePart } from "./validator-checkpoint-reader.ts";
import { genesisKeys, parseChain, readChunk, toCheckpointFailure } from "./verify.ts";

/** Progress for logs: bytes and chunks so far. */
export interface Progress {
  readonly step: "writing" | "reading-back" | "restoring" | "replaying";
  readonly chunks: number;
  readonly bytes: number;
}

export interface WriteOptions {
  readonly store: ObjectStore;
  readonly source: Source;
  /** Hexadecimal. */
  readonly chainId: string;
  /** A recent validator set from which the checkpoint must follow. */
  readonly anchor?: TrustedSet | undefined;
  /** Height of the checkpoint; 0: the newest. */
  readonly height: number;
  /** A checkpoint below this height is stale. */
  readonly notBelow: number;
  /** Minimum number of later blocks to include. */
  readonly replay: number;
  /** An empty volume, used only for the check. */
  readonly volume: Pick<Store, "ids" | "stageIds">;
  readonly onProgress: (progress: Progress) => void;
  readonly signal: AbortSignal;
}

export interface WrittenCheckpoint {
  readonly kind: "written";
  readonly manifest: Manifest;
  /** Key of the manifest at the destination. */
  readonly key: string;
  /** SHA-256 of the manifest, hexadecimal. */
  readonly digest: string;
  /** Size of the manifest and all distinct chunks. */
  readonly bytes: number;
  readonly chunks: number;
  /** Number of chunks that were there already. */
  readonly reused: number;
  /** The least Object Lock that its state demands. */
  readonly lock: Lock;
}

/** Writes a checkpoint. Rejects with `StoreError` or `StorageFaultError` when the destination or the volume fails. */
export async function writeCheckpoint(options: WriteOptions): Promise<WrittenCheckpoint | Failure> {
  const { store, source, volume, signal } = options;
  const chunks = createChunkWriter(store, options.onProgress);
  const stream = source.read({ height: options.height, replay: options.replay }, signal)[Symbol.asyncIterator]();
  try {
    const head = await readNextPart(stream, source.name);
    if (head.kind === "failed") return head;
    if (head.kind !== "head") return failed("Forged", `${source.name} sent no head`);
    const chain = parseChain(head.genesis);
    if (!chain) return failed("Forged", `${source.name} sent a genesis document that is none`);
    if (chain.chainId !== options.chainId)
      return failed("AnotherChain", `${source.name} is of the chain ${chain.chainId}, not of ${options.chainId}`);
    if (head.height < options.notBelow)
      return failed("Stale", `${source.name} has height ${head.height}; ${options.notBelow} is known already`);

    const above = await writeTailBlocks(stream, head, chunks, source.name);
    if (above.kind === "failed") return above;
    const content = teeStateToStore(above.next, stream, chunks, source.name);
    const checked = await importCheckpoint(
      { chain, keys: genesisKeys(chain), anchor: options.anchor, store: volume },
      {
        height: toHeight(head.height),
        proof: head,
        handovers: () => Promise.resolve(encodeHandovers(head.handovers)),
        parts: content.parts(),
      },
    );
    if (content.broken()) return content.broken()!;
    if (checked.kind !== "verified") return toCheckpointFailure(checked);
    const tail = { blocks: above.blocks, certificate: head.lastFinalization, to: toHeight(head.replayTo) };
    const checkedTail = checkTail(checked.keys, checked.checkpoint.height, tail);
    if (checkedTail.kind === "forged") return failed("Forged", checkedTail.reason);

    const { header } = head.block;
    const handovers: Chunk[] = [];
    for (const { bytes } of checked.handovers) handovers.push(await chunks.write(bytes));
    const manifest = {
      chainId: chain.chainId,
      height: head.height,
      epoch: header.epoch,
      stateRoot: header.root,
      time: header.time,
      header: toHex(encodeHeader(header)),
      certificate: toHex(encodeCertificate(head.finalization)),
      body: await chunks.write(encodeBlock(head.block).body),
      genesis: await chunks.write(head.genesis),
      handovers,
      ...(head.seal &&
        isValidSeal(head.seal, trustedSetOf(checked.ledger.state.set, header)) && {
          seal: await chunks.write(head.seal),
        }),
      ...content.written,
      replay: {
        to: head.replayTo,
        blocks: above.written,
        certificate: toHex(encodeCertificate(head.lastFinalization)),
      },
    };
    await chunks.flush();
    const lock = demandedLock(checked.ledger.state.institutions, "backupLock");
    return await commitManifest(options, encodeManifest(manifest), chunks.written, lock);
  } finally {
    await stream.return?.();
  }
}

/** A backup does not fail for lack of a seal. */
function isValidSeal(bytes: Uint8Array, trusted: TrustedSet): boolean {
  const seals = bytes.length <= maxChunkBytes ? decodeSeals(bytes) : undefined;
  return seals?.length === 1 && verifySeals(trusted, seals).kind === "trusted";
}

/** Reads back the chunks that were written, whose digests are given, then writes the manifest and reads it back. */
async function commitManifest(
  { store: configured, onProgress }: WriteOptions,
  bytes: Uint8Array,
  written: ReadonlySet<string>,
  lock: Lock,
): Promise<WrittenCheckpoint | Failure> {
  const store = withLeastLock(configured, () => lock);
  // The chunks were stored before the state was known, so a stronger lock has to reach those that were reused too.
  const needsStrongerLock = lock !== null && configured.lockedAtLeast?.(lock) !== configured;
  const manifest = JSON.parse(new TextDecoder().decode(bytes)) as Manifest;
  const distinct = [...new Map(chunksOf(manifest).map((chunk) => [chunk.digest, chunk])).values()];
  let read = 0;
  let size = 0;
  async function check(chunk: Chunk): Promise<Failure | undefined> {
    const isUnchecked = needsStrongerLock || written.has(chunk.digest);
    if (isUnchecked && !(await store.retain(chunkKey(chunk.digest), chunk.digest, chunk.size))) {
      const found = await readChunk(store, chunk);
      return found.kind === "failed" ? found : failed("Corrupted", `chunk ${chunk.digest} changed while it was read`);
    }
    read += 1;
    size += chunk.size;
    onProgress({ step: "reading-back", chunks: read, bytes: size });
    return undefined;
  }
  for (let from = 0; from < distinct.length; from += storeConcurrency) {
    const checked = await mapConcurrently(distinct.slice(from, from + storeConcurrency), check);
    const failure = checked.find((each) => each !== undefined);
    if (failure) return failure;
  }
  const key = manifestKey(manifest);
  const digest = sha256Hex(bytes);
  await writeAndVerify(store, key, bytes);
  const reused = distinct.length - written.size;
  return { kind: "written", manifest, key, digest, bytes: size + bytes.length, chunks: distinct.length, reused, lock };
}

interface ChunkWriter {
  /** The chunk is in the store after the next `flush`, at the latest. */
  readonly write: (bytes: Uint8Array) => Promise<Chunk>;
  readonly flush: () => Promise<void>;
  /** Digests of the chunks that were not in the store. */
  readonly written: ReadonlySet<string>;
}

function createChunkWriter(store: ObjectStore, onProgress: WriteOptions["onProgress"]): ChunkWriter {
  const known = new Set<string>();
  const written = new Set<string>();
  let waiting: { readonly digest: string; readonly content: Uint8Array }[] = [];
  let stored = 0;
  let bytes = 0;
  async function flush(): Promise<void> {
    const chunks = waiting;
    waiting = [];
    await mapConcurrently(chunks, async ({ digest, content }) => {
      if (await store.ensure(chunkKey(digest), content)) written.add(digest);
      stored += 1;
      bytes += content.length;
      onProgress({ step: "writing", chunks: stored, bytes });
    });
  }
  return {
    written,
    flush,
    async write(content) {
      const digest = sha256Hex(content);
      if (!known.has(digest)) waiting.push({ digest, content });
      known.add(digest);
      if (waiting.length === storeConcurrency) await flush();
      return { digest, size: content.length };
    },
  };
}

type TailWriteResult =
  | {
      readonly kind: "above";
      readonly blocks: readonly Block[];
      readonly written: Manifest["replay"]["blocks"];
      /** The first part after the blocks and batches; undefined when there is none. */
      readonly next: SourcePart | undefined;
    }
  | Failure;

/** Stores the later blocks with their batches as they arrive. */
async function writeTailBlocks(
  stream: AsyncIterator<SourcePart>,
  head: SourceHead,
  chunks: ChunkWriter,
  name: string,
): Promise<TailWriteResult> {
  const blocks: Block[] = [];
  const written: Manifest["replay"]["blocks"] = [];
  for (;;) {
    const part = (await stream.next()).value as SourcePart | undefined;
    if (part?.kind === "failed") return part;
    const block = blocks.at(-1);
    const batches = written.at(-1)?.batches;
    if (part?.kind === "batch") {
      if (!block || !batches || !isBatchOf(block, batches.length, part.content))
        return failed("Forged", `${name} sent a batch that its block does not name`);
      batches.push(await chunks.write(part.content));
      continue;
    }
    if (block && block.header.height <= head.replayTo && batches?.length !== block.body.batches.length)
      return failed("Forged", `${name} left out batches of block ${block.header.height}`);
    if (part?.kind !== "block") return { kind: "above", blocks, written, next: part };
    const { header, body } = encodeBlock(part.block);
    blocks.push(part.block);
    written.push({ header: toHex(header), body: await chunks.write(body), batches: [] });
  }
}

/** Stores state and ids while the check reads them. */
function teeStateToStore(
  first: SourcePart | undefined,
  stream: AsyncIterator<SourcePart>,
  chunks: ChunkWriter,
  name: string,
) {
  const written: { state: Chunk[]; ids: Chunk[] } = { state: [], ids: [] };
  let failure: Failure | undefined;
  async function* parts(): AsyncGenerator<CheckpointPart> {
    for (let part = first; part !== undefined; part = (await stream.next()).value as SourcePart | undefined) {
      if (part.kind === "failed") {
        failure = part;
        return yield { kind: "missing", reason: part.message };
      }
      if (part.kind !== "state" && part.kind !== "ids")
        return yield { kind: "malformed", reason: `${name} sent parts in another order` };
      written[part.kind].push(await chunks.write(part.content));
      yield { kind: part.kind, content: part.content };
    }
  }
  return { parts, written, broken: () => failure };
}

async function readNextPart(stream: AsyncIterator<SourcePart>, name: string): Promise<SourcePart> {
  const { value, done } = await stream.next();
  return done ? failed("NoSource", `${name} sent nothing`) : value;
}
