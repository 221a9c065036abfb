/**
 * Stores the banks' lists. An object has one blob for each bank, so a reader pays only for its own. Each segment adds
 * an object, and small ones are merged: a quiet day has a segment every minute, and would cost a read for each.
 */

import { sealedHeadBytes } from "../../../lib/keys/vault.ts";
import { createReader, createWriter } from "../../../protocol/codec/binary-reader-writer.ts";
import { readListPart } from "../../../protocol/ledger/bank-list.ts";
import { mapConcurrently, type ObjectStore } from "../../stores/object-store.ts";
import { type BlobReader, type BlobRef, checkBlob, createPack, uniqueKey } from "../blobs.ts";
import {
  appendToCatalog,
  type HeightSpan,
  institutionBit,
  type Lists,
  type LocatedChunk,
  type PrivateChunk,
  walkEntries,
} from "../catalog.ts";

/** What one segment adds to one list. */
export interface StoredPart extends Pick<HeightSpan, "first" | "last"> {
  /** The input of `readListPart`. */
  readonly content: Uint8Array;
  /** The input of `readWhereabouts`. */
  readonly whereabouts: Uint8Array;
}

/** Parts in ascending order, by the index of their institution, or `commonList`. */
export type PartsByList = ReadonlyMap<number, readonly StoredPart[]>;

/** Where the private payloads of a part are. A sender has whole chunks, and any other bank its run of each. */
interface Whereabouts {
  readonly keys: readonly string[];
  readonly chunks: readonly (readonly [
    sender: number,
    first: number,
    last: number,
    key: number,
    offset: number,
    length: number,
    start?: number,
    nonce?: string,
  ])[];
  /** True if the segment lacked payloads, which it may have got since. */
  readonly hasGaps: boolean;
}

/** Returns a function that encodes which of a segment's chunks a bank needs. `senderOf` takes a chunk's owner. */
export function locateChunks(chunks: readonly PrivateChunk[], senderOf: (owner: string) => number, hasGaps: boolean) {
  const keys = [...new Set(chunks.map(({ ref }) => ref.key))];
  const byList = new Map<number, Whereabouts["chunks"][number][]>();
  for (const { owner, first, last, ref, nonce, counterparties, lengths } of chunks) {
    const sender = senderOf(owner);
    const key = keys.indexOf(ref.key);
    byList.getOrInsert(sender, []).push([sender, first, last, key, ref.offset, ref.length]);
    let start = sealedHeadBytes;
    for (const [at, other] of counterparties.entries()) {
      const length = lengths[at]!;
      if (other !== sender)
        byList.getOrInsert(other, []).push([sender, first, last, key, ref.offset + start, length, start, nonce]);
      start += length;
    }
  }
  return (list: number): Uint8Array =>
    Buffer.from(JSON.stringify({ keys, chunks: byList.get(list) ?? [], hasGaps } satisfies Whereabouts));
}

/** Returns the chunks by sender. */
export function readWhereabouts({ whereabouts }: Pick<StoredPart, "whereabouts">) {
  const { keys, chunks, hasGaps }: Whereabouts = JSON.parse(new TextDecoder().decode(whereabouts));
  const bySender = new Map<number, LocatedChunk[]>();
  for (const [sender, first, last, key, offset, length, start = 0, nonce] of chunks) {
    const ref = { key: keys[key]!, offset, length };
    bySender.getOrInsert(sender, []).push({ first, last, ref, ...(nonce && { within: { nonce, start } }) });
  }
  return { bySender, hasGaps };
}

function encodeParts(parts: readonly StoredPart[]): Uint8Array {
  const out = createWriter(parts.reduce((sum, part) => sum + 24 + part.content.length + part.whereabouts.length, 0));
  for (const { first, last, content, whereabouts } of parts) {
    out.u64(first);
    out.u64(last);
    for (const bytes of [content, whereabouts]) {
      out.u32(bytes.length);
      out.bytes(bytes);
    }
  }
  return out.finish();
}

/** Leaves out the blocks above `end`, which a restore has undone. */
function decodeParts(blob: Uint8Array, end: number): StoredPart[] {
  const input = createReader(blob);
  const parts: StoredPart[] = [];
  while (input.remaining > 0) {
    const [first, last] = [input.u64(), input.u64()];
    const [content, whereabouts] = [input.bytes(input.u32()), input.bytes(input.u32())];
    if (last <= end) parts.push({ first, last, content, whereabouts });
    else {
      const { blocks, length } = readListPart(content, end);
      if (blocks.length > 0) parts.push({ first, last: end, content: content.subarray(0, length), whereabouts });
    }
  }
  return parts;
}

/** The blobs of an object, by list. Lists are hashes and ids, so they are not compressed. */
type Table = Readonly<Record<number, readonly [offset: number, length: number, digest: string]>>;

const refOf = ({ key }: BlobRef, [offset, length, digest]: Table[number]): BlobRef => ({ key, offset, length, digest });

/** Returns one list's parts in an object. Rejects with `ArchiveDamageError` or `StoreError`. */
export async function readParts(blobs: BlobReader, span: HeightSpan, list: number): Promise<StoredPart[]> {
  const place = (await blobs.json<Table>(span.ref))[list];
  return place ? decodeParts(await blobs.raw(refOf(span.ref, place)), span.last) : [];
}

/** Returns all parts in an object. Rejects with `ArchiveDamageError` or `StoreError`. */
export async function readAllParts(blobs: BlobReader, { ref, last }: HeightSpan): Promise<PartsByList> {
  const [table, bytes] = await Promise.all([blobs.json<Table>(ref), blobs.store.getPart(ref.key, 0, ref.offset)]);
  return new Map(
    Object.entries(table).map(([list, place]) => {
      const blob = checkBlob(refOf(ref, place), bytes?.subarray(place[0], place[0] + place[1]));
      return [Number(list), decodeParts(blob, last)];
    }),
  );
}

/** Yields the objects that match, in ascending order. Without `onError`, a failed read ends it. */
export const walkLists = (
  blobs: BlobReader,
  { catalog, tail }: Lists,
  matches: (span: HeightSpan) => boolean,
  onError?: (error: unknown) => undefined,
) => walkEntries(blobs, [...catalog, ...tail], matches, onError);

/** The tail is merged once it has this many objects or bytes. */
const maxTail = { objects: 32, bytes: 1 << 20 };

interface ListStores {
  readonly blobs: BlobReader;
  /** The same destination without Object Lock: merged objects are deleted, and the lists can be rebuilt. */
  readonly unlocked: ObjectStore;
  readonly folder: string;
}

/**
 * Adds the parts of the next segment, and returns the lists with the keys of the objects that they no longer name.
 * Rejects with `ArchiveDamageError` if an object of the tail is damaged, or with `StoreError`.
 */
export async function extendLists(
  { blobs, unlocked, folder }: ListStores,
  { catalog, tail }: Lists,
  { first, last }: Pick<HeightSpan, "first" | "last">,
  added: PartsByList,
): Promise<{ readonly lists: Lists; readonly garbage: readonly string[] }> {
  if (added.size === 0) return { lists: { height: last, catalog, tail }, garbage: [] };
  const addedBytes = added.values().reduce((sum, parts) => sum + parts[0]!.content.length, 0);
  // An object's table follows its blobs.
  const bytes = tail.reduce((sum, { ref }) => sum + ref.offset, addedBytes);
  const isFull = tail.length + 1 >= maxTail.objects || bytes >= maxTail.bytes;
  const merged = isFull ? tail : [];
  const byList = new Map<number, StoredPart[]>();
  for (const object of [...(await mapConcurrently(merged, (span) => readAllParts(blobs, span))), added])
    for (const [list, parts] of object) byList.getOrInsert(list, []).push(...parts);

  // Numbered by its last height, so that it expires with the last of its blocks.
  const pack = createPack(uniqueKey(folder, last));
  const table: Record<number, Table[number]> = {};
  let mask = 0n;
  for (const [list, parts] of byList) {
    const { offset, length, digest } = pack.addRaw(encodeParts(parts));
    table[list] = [offset, length, digest];
    mask |= institutionBit(list);
  }
  const span = { first: merged[0]?.first ?? first, last, institutions: mask.toString(16), ref: pack.addJson(table) };
  const entry = { ...span, level: 0, time: 0, missing: 0 };
  const next = isFull
    ? { catalog: appendToCatalog(catalog, entry, pack), tail: [] }
    : { catalog, tail: [...tail, entry] };
  await pack.writeDerived(unlocked);
  return { lists: { height: last, ...next }, garbage: merged.map(({ ref }) => ref.key) };
}
