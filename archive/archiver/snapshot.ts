/**
 * Reads the archive as of one head. Every block is checked against the newest archived state root, never against the
 * certificate that it was stored with: the keys of that time may be retired and known.
 */

import { hexToBytes } from "@noble/hashes/utils.js";
import { bytesEqual, concat } from "../../protocol/codec/binary-reader-writer.ts";
import { nodeAt, pathAsLastLeaf, rootFromPath, spanPaths } from "../../protocol/codec/merkle.ts";
import { rangeLeaves } from "../../protocol/ledger/proofs/block-range.ts";
import {
  decodeRange,
  decodeRangeProof,
  encodedLength,
  eraPathLength,
  type RangeBlock,
  type RangeProof,
} from "../../protocol/ledger/proofs/block-range-codec.ts";
import { decodeDirectory, type ProvenDirectory } from "../../protocol/ledger/proofs/proven-directory.ts";
import {
  checkStateProof,
  type TrustAnchor,
  verifySettledHeader,
} from "../../protocol/ledger/proofs/settlement-proof.ts";
import { decodeHandover, type Handover } from "../../protocol/ledger/proofs/settlement-proof-codec.ts";
import type { VerifierClock } from "../../protocol/ledger/proofs/trust-anchor.ts";
import { eraBlocks, type HistoryPath, indexInEra } from "../../protocol/ledger/trees/receipt-history-tree.ts";
import { provesComponent } from "../../protocol/ledger/trees/state-root.ts";
import { ArchiveDamageError, type BlobReader, type BlobRef, createLoader, expandBlob } from "./blobs.ts";
import { type CatalogEntry, type FoundSegment, type HeightSpan, type RangeSpan, walkCatalog } from "./catalog.ts";
import type { ArchiveHead } from "./head.ts";

export interface ArchiveSnapshot {
  readonly head: ArchiveHead;
  readonly blobs: BlobReader;
  /** Proof of the newest block. Until `checkTrust` accepts it, the snapshot is only consistent in itself. */
  readonly newest: RangeProof;
  readonly directory: ProvenDirectory;
  readonly directoryRef: BlobRef;
  readonly directoryPath: Uint8Array;
  readonly handovers: readonly Handover[];
  /** Returns the proof of a kept height under the newest header. */
  proofAt(height: number): Promise<RangeProof>;
  /** Returns the history leaf of a kept height. */
  leafAt(height: number): Promise<Uint8Array>;
  blocksOf(span: HeightSpan): Promise<readonly RangeBlock[]>;
  /** Returns undefined for a block without receipts, and for one that is not kept. */
  blockAt(height: number): Promise<RangeBlock | undefined>;
}

type Stored = Pick<ArchiveSnapshot, "blobs" | "head">;

/** Returns the first kept segment that matches; undefined if none does. */
export const findSegment = async ({ blobs, head }: Stored, matches: (entry: CatalogEntry) => boolean) =>
  (await walkCatalog(blobs, head.catalog, (entry) => entry.last >= head.from && matches(entry)).next()).value;

/** Returns the segment with a kept height, and its range with that height. */
export async function segmentAt(stored: Stored, height: number): Promise<FoundSegment & { readonly range: RangeSpan }> {
  const segment = await findSegment(stored, ({ last }) => last >= height);
  const range = segment?.ranges.find(({ first, last }) => first <= height && height <= last);
  if (!segment || !range) throw new ArchiveDamageError(`head ${stored.head.sequence}`, `lacks block ${height}`);
  return { ...segment, range };
}

/** Returns all blocks of a segment, which have been checked against the newest header. */
export async function blocksOfSegment(snapshot: ArchiveSnapshot, { ranges }: FoundSegment): Promise<RangeBlock[]> {
  const blocks: (readonly RangeBlock[])[] = [];
  for (const range of ranges) blocks.push(await snapshot.blocksOf(range));
  return blocks.flat();
}

const unproven = ({ key }: BlobRef) => new ArchiveDamageError(key, "is not under the chain's state root");

/** Returns the newest segment of an era, with its proof. */
async function readEraEnd(stored: Stored, era: number) {
  const segment = await segmentAt(stored, Math.min(stored.head.height, (era + 1) * eraBlocks));
  const proof = decodeRangeProof(await stored.blobs.bytes(segment.proof));
  if (!proof) throw unproven(segment.proof);
  return { segment, proof, root: hexToBytes(segment.eraRoot) };
}

const eraOf = (height: number) => Math.floor((height - 1) / eraBlocks);

/**
 * Returns the path of an earlier era among the closed ones. Left siblings never change, so the root of any full subtree
 * follows from the proof that was stored with its last era. That takes one segment for each level.
 */
async function pathAmongEras(stored: Stored, era: number, { current }: HistoryPath): Promise<Uint8Array> {
  const edge = eraOf(stored.head.height) - (current ? 1 : 0);
  async function read(at: number) {
    const { root, proof } = await readEraEnd(stored, at);
    return { root, path: current && at === edge ? pathAsLastLeaf(at, proof.history.eras) : proof.history.eras };
  }
  const [own, last] = await Promise.all([read(era), read(edge)]);
  const siblings = Array.from({ length: last.path.length / 32 }, async (_, level) => {
    if (era >> level === edge >> level) return nodeAt(last.path, level);
    if ((era >> level) & 1) return nodeAt(own.path, level);
    const end = Math.min(edge, (((era >> level) + 2) << level) - 1);
    const { root, path } = await read(end);
    return rootFromPath(root, end, path.subarray(0, 32 * level));
  });
  return concat(...(await Promise.all(siblings)));
}

/** Returns an era's leaves and their proofs under the newest header. */
async function proveEra(stored: Stored, era: number, newest: Awaited<ReturnType<typeof readEraEnd>>) {
  const { segment, proof } = await readEraEnd(stored, era);
  const { history } = newest.proof;
  const [content, eras] = await Promise.all([
    stored.blobs.bytes(segment.leaves),
    era < eraOf(stored.head.height) ? pathAmongEras(stored, era, history) : undefined,
  ]);
  const outer = eras
    ? { ...history, current: false, eras, other: history.current ? newest.root : history.other }
    : history;
  const leaves = content.subarray(eraPathLength);
  if (leaves.length !== 32 * (segment.last - segment.leavesFrom + 1)) throw unproven(segment.leaves);
  const pathOf = spanPaths(leaves, indexInEra(segment.leavesFrom), content, proof.history.era);
  const proofAt = (height: number) => ({ ...newest.proof, history: { ...outer, era: pathOf(indexInEra(height)) } });
  if (checkStateProof(leaves.subarray(-32), segment.last, proofAt(segment.last)) !== undefined)
    throw unproven(segment.leaves);
  const leavesOf = ({ first, last }: Pick<HeightSpan, "first" | "last">) =>
    leaves.subarray(32 * (first - segment.leavesFrom), 32 * (last + 1 - segment.leavesFrom));
  return { proofAt, leavesOf };
}

/** Returns the handovers that a head names, without verifying them. */
export async function readHandovers({ blobs, head }: Stored): Promise<readonly Handover[]> {
  const texts = head.handovers ? await blobs.json<string[]>(head.handovers) : [];
  return texts.flatMap((text) => decodeHandover(hexToBytes(text)) ?? []);
}

/** By the stored bytes, which the reader of blobs caches. Each round opens several snapshots with the same directory. */
const directories = new WeakMap<Uint8Array, ProvenDirectory | undefined>();

const cachedEras = 8;
const cachedSegments = 16;
const cachedBlockBytes = 8 << 20;

/** Returns undefined while the head has no block of its chain. All reads reject with `ArchiveDamageError` or `StoreError`. */
export async function openSnapshot(blobs: BlobReader, head: ArchiveHead): Promise<ArchiveSnapshot | undefined> {
  if (!head.directory) return undefined;
  const stored = { blobs, head };
  const newest = await readEraEnd(stored, eraOf(head.height));
  const directoryRef = head.directory.ref;
  const directoryPath = hexToBytes(head.directory.path);
  const directory = directories.getOrInsertComputed(await blobs.raw(directoryRef), (stored) =>
    decodeDirectory(expandBlob(stored)),
  );
  if (
    !directory ||
    !provesComponent(hexToBytes(newest.proof.header.root), "institutions", directory.leaf, directoryPath)
  )
    throw unproven(directoryRef);
  const loadEra = createLoader<Awaited<ReturnType<typeof proveEra>>>(cachedEras);
  const eraAt = (height: number) => loadEra(String(eraOf(height)), () => proveEra(stored, eraOf(height), newest));
  const loadBlocks = createLoader<readonly RangeBlock[]>(cachedBlockBytes, (all) =>
    all.reduce((sum, block) => sum + encodedLength(block), 16_384),
  );
  const loadSegment = createLoader<Awaited<ReturnType<typeof segmentAt>>>(cachedSegments);
  const blocksOf = (span: HeightSpan) =>
    loadBlocks(String(span.first), async () => {
      const [range, era] = await Promise.all([blobs.bytes(span.ref).then(decodeRange), eraAt(span.first)]);
      if (range.kind === "refused" || range.value.first !== span.first) throw unproven(span.ref);
      const blocks = range.value.blocks.filter(({ height }) => height <= span.last);
      if (!bytesEqual(rangeLeaves({ ...span, blocks }), era.leavesOf(span))) throw unproven(span.ref);
      return blocks;
    });
  return {
    ...stored,
    newest: newest.proof,
    directory,
    directoryRef,
    directoryPath,
    handovers: await readHandovers(stored),
    proofAt: async (height) => (await eraAt(height)).proofAt(height),
    leafAt: async (height) => (await eraAt(height)).leavesOf({ first: height, last: height }),
    blocksOf,
    async blockAt(height) {
      if (height < head.from || height > head.height) return undefined;
      const { range } = await loadSegment(String(height), () => segmentAt(stored, height));
      return (await blocksOf(range)).find((block) => block.height === height);
    },
  };
}

/** Returns why the snapshot's newest header does not follow from the anchor; undefined if it does. */
export function checkTrust(
  { newest, handovers }: ArchiveSnapshot,
  anchor: TrustAnchor,
  clock: VerifierClock,
): string | undefined {
  const verdict = verifySettledHeader(newest, handovers, anchor, clock);
  return verdict.kind === "refused" ? verdict.reason : undefined;
}
