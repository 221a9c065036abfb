/**
 * The index from ids to heights: a trie over the ids' hashes whose nodes hold runs (Wu et al., "LSM-trie", USENIX ATC
 * 2015). New runs go to the root. A full node merges its runs and divides them among 16 children, so a merge has the
 * same size at any age, and a lookup reads one page of each run on one path.
 */

import { copyWords, matchesAt, viewOf } from "../../protocol/codec/binary-reader-writer.ts";
import { hashChunks } from "../../protocol/codec/merkle.ts";
import { mapConcurrently, type ObjectStore } from "../stores/object-store.ts";
import { type BlobReader, type BlobRef, checkBlob, createPack } from "./blobs.ts";

/** An entry: hash 8, height u40, settled u8, sender u16. */
export const indexEntryBytes = 16;
const indexHashBytes = 8;

export interface IndexHit {
  readonly height: number;
  readonly settled: boolean;
  readonly sender: number;
}

export interface IndexRef extends BlobRef {
  /** Most runs in one node of this subtree. */
  readonly fullest: number;
}

/** One object. An entry's page follows from the last byte of its hash. */
interface IndexRun {
  readonly key: string;
  readonly pages: readonly (readonly [offset: number, length: number, digest: string])[];
}

interface IndexNode {
  readonly runs: readonly IndexRun[];
  /** By the hash's next four bits. */
  readonly children: Readonly<Record<string, IndexRef>>;
}

const runsPerMerge = 16;
/** The hash's last byte is left for pages. Only repetitions of one id get this deep. */
const maxDepth = 14;
const maxPages = 64;
const minPageBytes = 4_096;

const nibbleAt = (entries: Uint8Array, at: number, depth: number) =>
  (entries[at + (depth >> 1)]! >> (depth & 1 ? 0 : 4)) & 15;
const pageAt = (entries: Uint8Array, at: number, pages: number) => entries[at + indexHashBytes - 1]! % pages;
const heightAt = (entries: Buffer, at: number) => entries.readUIntLE(at + 8, 5);
const pageRefs = ({ key, pages }: IndexRun): BlobRef[] =>
  pages.map(([offset, length, digest]) => ({ key, offset, length, digest }));

export function writeIndexHit(entries: Buffer, at: number, { height, settled, sender }: IndexHit): void {
  entries.writeUIntLE(height, at + 8, 5);
  entries.writeUInt8(settled ? 1 : 0, at + 13);
  entries.writeUInt16LE(sender & 0xffff, at + 14);
}

const idKinds = {
  uetr: { number: 1, length: 16 },
  reference: { number: 2, length: 16 },
  message: { number: 3, length: 32 },
  pending: { number: 4, length: 16 },
} as const;
type IdKind = keyof typeof idKinds;

/** What is hashed: the id, zeros, and its kind's number. Thousands of such chunks take one call of `hashChunks`. */
const chunkBytes = 64;

/** Writes the id that begins at `start` of `source` into the zeros from `at` on. */
function writeChunk(chunks: Uint8Array, at: number, kind: IdKind, source: Uint8Array, start: number): void {
  const { number, length } = idKinds[kind];
  for (let i = 0; i < length; i++) chunks[at + i] = source[start + i]!;
  chunks[at + chunkBytes - 1] = number;
}

/** The sender is not part of the hash, so that receivers can search too. */
export function indexHash(kind: IdKind, id: Uint8Array): Uint8Array {
  const chunk = new Uint8Array(chunkBytes);
  writeChunk(chunk, 0, kind, id, 0);
  return hashChunks(chunk).subarray(0, indexHashBytes);
}

/** Collects at most `capacity` entries of one block, and hashes their ids together. */
export class IndexEntries {
  readonly #height: number;
  readonly #entries: Buffer;
  readonly #chunks: Uint8Array;
  #count = 0;

  constructor(height: number, capacity: number) {
    this.#height = height;
    this.#entries = Buffer.alloc(indexEntryBytes * capacity);
    this.#chunks = new Uint8Array(chunkBytes * capacity);
  }

  /** Adds the id that begins at byte `start` of `source`. */
  add(kind: IdKind, source: Uint8Array, start: number, sender: number, settled: boolean): void {
    writeChunk(this.#chunks, chunkBytes * this.#count, kind, source, start);
    writeIndexHit(this.#entries, indexEntryBytes * this.#count, { height: this.#height, sender, settled });
    this.#count += 1;
  }

  finish(): Buffer {
    const entries = this.#entries.subarray(0, indexEntryBytes * this.#count);
    const hashes = hashChunks(this.#chunks.subarray(0, chunkBytes * this.#count));
    for (let entry = 0; entry < this.#count; entry++)
      for (let i = 0; i < indexHashBytes; i++) entries[indexEntryBytes * entry + i] = hashes[32 * entry + i]!;
    return entries;
  }
}

const readNode = async (blobs: BlobReader, ref: IndexRef | undefined): Promise<IndexNode> =>
  ref ? blobs.json(ref) : { runs: [], children: {} };

/** Returns the entries with this hash. They may be of other ids, so the caller checks them against the blocks. */
export async function searchIndex(
  blobs: BlobReader,
  ref: IndexRef | undefined,
  hash: Uint8Array,
  depth = 0,
): Promise<IndexHit[]> {
  if (!ref) return [];
  const { runs, children } = await readNode(blobs, ref);
  const pages = runs.map((run) => pageRefs(run)[pageAt(hash, 0, run.pages.length)]!).filter(({ length }) => length > 0);
  const [hits, read] = await Promise.all([
    searchIndex(blobs, children[nibbleAt(hash, 0, depth)], hash, depth + 1),
    Promise.all(pages.map(blobs.raw)),
  ]);
  for (const page of read) {
    const entries = Buffer.from(page.buffer, page.byteOffset, page.length);
    for (let at = 0; at < entries.length; at += indexEntryBytes)
      if (matchesAt(entries, at, hash, indexHashBytes))
        hits.push({
          height: heightAt(entries, at),
          settled: entries[at + 13] === 1,
          sender: entries.readUInt16LE(at + 14),
        });
  }
  return hits;
}

async function readRun({ store }: BlobReader, run: IndexRun): Promise<Buffer> {
  const pages = pageRefs(run);
  const bytes = await store.get(
    run.key,
    pages.reduce((sum, { length }) => sum + length, 0),
  );
  return Buffer.concat(pages.map((page) => checkBlob(page, bytes?.subarray(page.offset, page.offset + page.length))));
}

/** Reads every object of a subtree, and returns whether all are intact. `intact`: keys of subtrees that were. */
export async function checkIndex(
  blobs: BlobReader,
  ref: IndexRef | undefined,
  intact: Set<string>,
  onError: (error: unknown) => undefined,
): Promise<boolean> {
  if (!ref || intact.has(ref.key)) return true;
  const node = await readNode(blobs, ref).catch(onError);
  if (!node) return false;
  const results = await mapConcurrently(node.runs, (run) => readRun(blobs, run).then(() => true, onError));
  for (const child of Object.values(node.children)) results.push(await checkIndex(blobs, child, intact, onError));
  if (results.every(Boolean)) intact.add(ref.key);
  return intact.has(ref.key);
}

/** Divides entries into `count` parts, and drops those whose part is −1. */
function divideEntries(
  sources: readonly Buffer[],
  count: number,
  partOf: (entries: Buffer, at: number) => number,
): Buffer[] {
  const sizes = new Uint32Array(count);
  for (const entries of sources)
    for (let at = 0; at < entries.length; at += indexEntryBytes) {
      const part = partOf(entries, at);
      if (part >= 0) sizes[part]! += indexEntryBytes;
    }
  const parts = Array.from(sizes, (size) => Buffer.alloc(size));
  const views = parts.map(viewOf);
  for (const entries of sources)
    for (let [at, from] = [0, viewOf(entries)]; at < entries.length; at += indexEntryBytes) {
      const part = partOf(entries, at);
      if (part < 0) continue;
      sizes[part]! -= indexEntryBytes;
      copyWords(from, at, views[part]!, sizes[part]!, indexEntryBytes / 4);
    }
  return parts;
}

export interface IndexUpdate {
  readonly blobs: BlobReader;
  /** The same destination without Object Lock: merged runs are deleted, and the index can be rebuilt. */
  readonly unlocked: ObjectStore;
  readonly newKey: () => string;
  /** Merges drop the entries below this height. */
  readonly from: number;
  /** Smaller merged runs stay in their node, bytes. Default: 1 MiB. */
  readonly splitBytes?: number;
}

/** Adds entries after at most one merge, and returns the new root with the keys of the objects that it replaces. */
export async function extendIndex(
  { blobs, unlocked, newKey, from, splitBytes = 1 << 20 }: IndexUpdate,
  root: IndexRef | undefined,
  added: Buffer,
) {
  const garbage: string[] = [];

  async function writeRun(entries: Buffer): Promise<IndexRun> {
    const key = newKey();
    const pack = createPack(key);
    const count = Math.min(maxPages, 1 + Math.floor(entries.length / minPageBytes));
    const refs = divideEntries([entries], count, (all, at) => pageAt(all, at, count)).map(pack.addRaw);
    await pack.write(unlocked);
    return { key, pages: refs.map(({ offset, length, digest }) => [offset, length, digest]) };
  }

  async function replaceNode(old: IndexRef | undefined, node: IndexNode): Promise<IndexRef> {
    if (old) garbage.push(old.key);
    const pack = createPack(newKey());
    const ref = pack.addJson(node);
    await pack.write(unlocked);
    return {
      ...ref,
      fullest: Math.max(node.runs.length, ...Object.values(node.children).map(({ fullest }) => fullest)),
    };
  }

  async function addRun(ref: IndexRef | undefined, entries: Buffer): Promise<IndexRef> {
    const { runs, children } = await readNode(blobs, ref);
    return replaceNode(ref, { runs: [...runs, await writeRun(entries)], children });
  }

  async function mergeFullest(ref: IndexRef, depth: number): Promise<IndexRef> {
    const { runs, children } = await readNode(blobs, ref);
    const fuller = Object.entries(children).find(([, { fullest }]) => fullest === ref.fullest && fullest > runs.length);
    if (fuller)
      return replaceNode(ref, {
        runs,
        children: { ...children, [fuller[0]]: await mergeFullest(fuller[1], depth + 1) },
      });
    const merged = runs.slice(0, runsPerMerge);
    const rest = runs.slice(runsPerMerge);
    garbage.push(...merged.map(({ key }) => key));
    const parts = divideEntries(await mapConcurrently(merged, (run) => readRun(blobs, run)), 16, (all, at) =>
      heightAt(all, at) < from ? -1 : nibbleAt(all, at, depth),
    );
    if (depth === maxDepth || parts.reduce((sum, { length }) => sum + length, 0) < splitBytes)
      return replaceNode(ref, { runs: [...rest, await writeRun(Buffer.concat(parts))], children });
    const filled = [...parts.entries()].filter(([, { length }]) => length > 0);
    const grown = await mapConcurrently(filled, async ([i, part]) => [i, await addRun(children[i], part)] as const);
    return replaceNode(ref, { runs: rest, children: { ...children, ...Object.fromEntries(grown) } });
  }

  const merged = root && root.fullest >= runsPerMerge ? await mergeFullest(root, 0) : root;
  return { index: added.length > 0 ? await addRun(merged, added) : merged, garbage };
}
