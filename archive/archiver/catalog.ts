/** Finds segments by height, time or institution: an append-only tree, whose right edge is in the head. */

import { type BlobPlace, type BlobReader, type BlobRef, createLoader, type Pack } from "./blobs.ts";

/** Consecutive heights, and where their content is. */
export interface HeightSpan {
  readonly first: number;
  readonly last: number;
  /**
   * For lists, a hexadecimal mask with the `institutionBit` of each bank that has one here. For blocks only "1" if they
   * concern any bank, because one bank's readers use its list.
   */
  readonly institutions: string;
  readonly ref: BlobRef;
}

/** Refers to a `Segment` at level 0, otherwise to a list of entries. `time`: the head's, after `last`. */
export interface CatalogEntry extends HeightSpan {
  readonly level: number;
  readonly time: number;
  /** Number of its payments whose private payload is missing. */
  readonly missing: number;
}

/** A payment: the height of its block, and its position there. */
export type Place = readonly [height: number, position: number];

/** Encrypted private payloads of one sender and UTC day, from the blocks `first` to `last`. */
export interface PrivateChunk extends Omit<HeightSpan, "institutions"> {
  /** `YYYY-MM-DD/BIC`. */
  readonly owner: string;
  /** The nonce of its encryption, base64url. */
  readonly nonce: string;
  /** It has a run for each bank on the other side of its payments (`counterpartyOf`). These are their bytes, in order. */
  readonly counterparties: readonly number[];
  readonly lengths: readonly number[];
}

/** A whole chunk, or one run of it, whose owner is known. */
export interface LocatedChunk extends Pick<PrivateChunk, "first" | "last"> {
  readonly ref: BlobPlace;
  /** For a run: the chunk's nonce, and where the run begins in the chunk, bytes. */
  readonly within?: { readonly nonce: string; readonly start: number };
}

/** A stored block range. */
export interface RangeSpan extends HeightSpan {
  /** Its headers, bodies and certificates, for a restore (`protocol/ledger/proofs/final-blocks.ts`). */
  readonly finalBlocks: BlobRef;
}

/** What one commit added. A segment never crosses the end of an era. */
export interface Segment {
  /** Number of the head that added it. */
  readonly sequence: number;
  readonly ranges: readonly RangeSpan[];
  /** JSON list of each `PrivateChunk`, with those that were supplied later. */
  readonly privates: BlobRef;
  /** JSON: how many entries each account has had before and after it (`lists/writer.ts`). */
  readonly counters: BlobRef;
  /** JSON list with the `Place` of each missing private payload; absent if there is none. */
  readonly missingList?: BlobRef | undefined;
  /** The era's history leaves so far, from height `leavesFrom` on, after the path of that height within the era. */
  readonly leaves: BlobRef;
  readonly leavesFrom: number;
  /** The last range's proof, and the root of the era under it, hexadecimal. */
  readonly proof: BlobRef;
  readonly eraRoot: string;
}

const fanout = 32;

/** Institutions may share a bit, which only costs reads. */
export const institutionBit = (institution: number): bigint => 1n << BigInt(institution % 1_024);
const maskOf = ({ institutions }: Pick<HeightSpan, "institutions">): bigint => BigInt(`0x${institutions}`);

/** Returns whether the span may have messages of the institution; undefined stands for any. */
export const mayInvolve = (span: HeightSpan, institution: number | undefined): boolean =>
  (maskOf(span) & (institution === undefined ? -1n : institutionBit(institution))) !== 0n;

/** Returns the span of at least one consecutive part. */
export const joinSpans = (parts: readonly HeightSpan[], ref: BlobRef): HeightSpan => ({
  first: parts[0]!.first,
  last: parts.at(-1)!.last,
  institutions: parts.reduce((mask, part) => mask | maskOf(part), 0n).toString(16),
  ref,
});

const sumMissing = (entries: readonly CatalogEntry[]) => entries.reduce((sum, { missing }) => sum + missing, 0);

/** Appends an entry. Full nodes go into the pack, which therefore expires after all that they name. */
export function appendToCatalog(
  catalog: readonly CatalogEntry[],
  entry: CatalogEntry,
  pack: Pack,
): readonly CatalogEntry[] {
  const all = [...catalog, entry];
  if (all.at(-fanout)?.level !== entry.level) return all;
  const children = all.splice(-fanout);
  return appendToCatalog(
    all,
    { ...entry, ...joinSpans(children, pack.addJson(children)), level: entry.level + 1, missing: sumMissing(children) },
    pack,
  );
}

const cachedNodes = 32;

/** A statement looks up thousands of neighbouring heights, which pass through the same few nodes. */
const nodeLoaders = new WeakMap<BlobReader, ReturnType<typeof createLoader<readonly CatalogEntry[]>>>();

function childrenOf(blobs: BlobReader, { ref, last }: CatalogEntry): Promise<readonly CatalogEntry[]> {
  const load = nodeLoaders.getOrInsertComputed(blobs, () => createLoader(cachedNodes));
  return load(`${ref.digest} ${last}`, async () => clipSpans(await blobs.json<CatalogEntry[]>(ref), last));
}

/** Gives the segment that begins at `first` a new manifest. Copies of the nodes above it go into the pack. */
export async function replaceInCatalog(
  blobs: BlobReader,
  entries: readonly CatalogEntry[],
  segment: Pick<CatalogEntry, "first" | "ref" | "missing">,
  pack: Pack,
): Promise<readonly CatalogEntry[]> {
  const at = entries.findIndex(({ last }) => last >= segment.first);
  const entry = entries[at]!;
  if (entry.level === 0) return entries.with(at, { ...entry, ...segment });
  const children = await replaceInCatalog(blobs, await childrenOf(blobs, entry), segment, pack);
  return entries.with(at, { ...entry, ref: pack.addJson(children), missing: sumMissing(children) });
}

/** Counts the missing payloads of the segments that match. It reads no segment. */
export async function countMissing(
  blobs: BlobReader,
  entries: readonly CatalogEntry[],
  matches: (entry: CatalogEntry) => boolean,
): Promise<number> {
  let count = 0;
  for (const entry of entries.filter((each) => each.missing > 0 && matches(each)))
    count += entry.level === 0 ? entry.missing : await countMissing(blobs, await childrenOf(blobs, entry), matches);
  return count;
}

export const readPrivates = (blobs: BlobReader, { privates }: Segment) => blobs.json<PrivateChunk[]>(privates);

export async function readMissing(blobs: BlobReader, { missingList, last }: FoundSegment): Promise<Place[]> {
  return missingList ? (await blobs.json<Place[]>(missingList)).filter(([height]) => height <= last) : [];
}

/** Cuts spans off above a height, as a restored chain does with those of the earlier one. */
export const clipSpans = <Span extends HeightSpan>(spans: readonly Span[], last: number): Span[] =>
  spans.filter(({ first }) => first <= last).map((span) => ({ ...span, last: Math.min(span.last, last) }));

/** What the head says about the banks' lists, which have a catalog of their own. */
export interface Lists {
  /** They are complete up to this height. Heights that no object covers have nothing for any bank. */
  readonly height: number;
  /** At level 0, an entry refers to the table of an object's blobs. */
  readonly catalog: readonly CatalogEntry[];
  /** The newest objects, which are still to be merged. */
  readonly tail: readonly CatalogEntry[];
}

export const emptyLists = (height: number): Lists => ({ height, catalog: [], tail: [] });

/** Cuts the lists off above a height, as a restored chain does with those of the earlier one. */
export const clipLists = ({ height, catalog, tail }: Lists, last: number): Lists => ({
  height: Math.min(height, last),
  catalog: clipSpans(catalog, last),
  tail: clipSpans(tail, last),
});

export type FoundSegment = CatalogEntry & Segment;

/** Yields the entries of level 0 in ascending order, entering only those that match. Without `onError`, a failed read ends it. */
export async function* walkEntries(
  blobs: BlobReader,
  entries: readonly CatalogEntry[],
  matches: (entry: CatalogEntry) => boolean,
  onError?: (error: unknown) => undefined,
): AsyncGenerator<CatalogEntry, undefined> {
  for (const entry of entries.filter(matches))
    if (entry.level === 0) yield entry;
    else yield* walkEntries(blobs, (await childrenOf(blobs, entry).catch(onError)) ?? [], matches, onError);
}

/** Like `walkEntries`, but reads the segment of each. */
export async function* walkCatalog(
  blobs: BlobReader,
  entries: readonly CatalogEntry[],
  matches: (entry: CatalogEntry) => boolean,
  onError?: (error: unknown) => undefined,
): AsyncGenerator<FoundSegment, undefined> {
  for await (const entry of walkEntries(blobs, entries, matches, onError)) {
    const segment = await blobs.json<Segment>(entry.ref).catch(onError);
    if (segment) yield { ...entry, ...segment, ranges: clipSpans(segment.ranges, entry.last) };
  }
}
