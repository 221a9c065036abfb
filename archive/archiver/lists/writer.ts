/** Keeps the banks' lists up with the archived blocks, and builds them again from those. */

import { decodeRange, type RangeBlock } from "../../../protocol/ledger/proofs/block-range-codec.ts";
import type { ProvenDirectory } from "../../../protocol/ledger/proofs/proven-directory.ts";
import type { ObjectStore } from "../../stores/object-store.ts";
import { ArchiveDamageError, type BlobReader } from "../blobs.ts";
import { type FoundSegment, type HeightSpan, type PrivateChunk, readPrivates } from "../catalog.ts";
import { type ArchiveHead, archiveFolder } from "../head.ts";
import { type ArchiveSnapshot, blocksOfSegment, openSnapshot, segmentAt } from "../snapshot.ts";
import { extendLists, locateChunks } from "./objects.ts";
import { type AllCounters, type Split, splitBlocks } from "./split.ts";

/**
 * The blob `Segment.counters`. It is kept with the blocks and not with the lists, because the entries of expired blocks
 * could not be counted again.
 */
export interface SegmentCounters {
  readonly before: AllCounters;
  /** After the block at height `last`, with which the segment ended when it was stored. */
  readonly after: AllCounters;
  readonly last: number;
}

/** Reads a segment's blocks, and divides them among the banks' lists. Rejects with `ArchiveDamageError` or `StoreError`. */
export async function splitSegment(snapshot: ArchiveSnapshot, segment: FoundSegment): Promise<Split> {
  const { before } = await snapshot.blobs.json<SegmentCounters>(segment.counters);
  return splitBlocks(await blocksOfSegment(snapshot, segment), snapshot.directory, before);
}

/** Returns the counters after a kept block, or before the first. Rejects with `ArchiveDamageError` or `StoreError`. */
export async function countersAfter(
  stored: Pick<ArchiveSnapshot, "blobs" | "head">,
  height: number,
  directory: ProvenDirectory,
): Promise<AllCounters> {
  if (stored.head.catalog.length === 0) return {};
  const segment = await segmentAt(stored, Math.max(stored.head.from, height));
  const { before, after, last } = await stored.blobs.json<SegmentCounters>(segment.counters);
  if (height === last) return after;
  // A restored chain continues within a segment, and has no header yet under which its blocks could be checked again.
  const blocks = await readUnproven(stored.blobs, segment.ranges, height);
  return splitBlocks(blocks, directory, before).counters;
}

async function readUnproven(blobs: BlobReader, ranges: readonly HeightSpan[], last: number): Promise<RangeBlock[]> {
  const blocks: (readonly RangeBlock[])[] = [];
  for (const { ref } of ranges.filter(({ first }) => first <= last)) {
    const range = decodeRange(await blobs.bytes(ref));
    if (range.kind === "refused") throw new ArchiveDamageError(ref.key, "is no block range");
    blocks.push(range.value.blocks);
  }
  return blocks.flat().filter(({ height }) => height <= last);
}

/** What the lists get from one segment. */
export interface ListedSegment extends Pick<HeightSpan, "first" | "last">, Pick<Split, "parts"> {
  readonly directory: ProvenDirectory;
  readonly privates: readonly PrivateChunk[];
  readonly missing: number;
}

async function readNextSegment(blobs: BlobReader, head: ArchiveHead): Promise<ListedSegment | undefined> {
  const snapshot = await openSnapshot(blobs, head);
  if (!snapshot) return undefined;
  const segment = await segmentAt(snapshot, Math.max(head.from, head.lists.height + 1));
  const [{ parts }, privates] = await Promise.all([splitSegment(snapshot, segment), readPrivates(blobs, segment)]);
  return { ...segment, parts, privates, directory: snapshot.directory };
}

interface ListContext {
  readonly chain: { readonly chainId: string };
  readonly blobs: BlobReader;
  readonly unlocked: ObjectStore;
  readonly onProblem: (message: string) => void;
}

/**
 * Returns the head with one more segment in its lists. `fresh`: the segment that was just stored, which need not be read
 * again. Damage does not stop new blocks. Rejects with `StoreError`.
 */
export async function listNextSegment(
  { chain, blobs, unlocked, onProblem }: ListContext,
  head: ArchiveHead,
  fresh: ListedSegment | undefined,
): Promise<ArchiveHead> {
  if (head.lists.height >= head.height) return head;
  const folder = `${archiveFolder(chain.chainId)}/lists`;
  // The head of an earlier chain still names its own objects.
  const discarding = (keys: readonly string[]) => [...head.garbage, ...keys.filter((key) => key.startsWith(folder))];
  try {
    const segment = fresh?.first === head.lists.height + 1 ? fresh : await readNextSegment(blobs, head);
    if (!segment) return head;
    const { lists, garbage } = await extendLists({ blobs, unlocked, folder }, head.lists, segment, partsOf(segment));
    return { ...head, lists, garbage: discarding(garbage) };
  } catch (error) {
    if (!(error instanceof ArchiveDamageError)) throw error;
    onProblem(error.message);
    const { catalog, tail } = head.lists;
    const keys = tail.map(({ ref }) => ref.key);
    if (!keys.includes(error.key)) return head;
    // The next rounds build the tail again from the blocks.
    return { ...head, lists: { height: tail[0]!.first - 1, catalog, tail: [] }, garbage: discarding(keys) };
  }
}

function partsOf({ first, last, parts, privates, missing, directory }: ListedSegment) {
  const indexes = new Map(directory.institutions.map(({ bic }, index) => [bic, index]));
  const whereaboutsOf = locateChunks(privates, (owner) => indexes.get(owner.split("/")[1]!)!, missing > 0);
  return new Map(
    parts.entries().map(([list, content]) => [list, [{ first, last, content, whereabouts: whereaboutsOf(list) }]]),
  );
}
