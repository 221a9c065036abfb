/** Finds the private payloads of some payments of a block, and reads only the chunks that may have them. */

import { bytesEqual, matchesAt } from "../../protocol/codec/binary-reader-writer.ts";
import { commitmentLength, recordOffset } from "../../protocol/codec/payment-message.ts";
import { type PrivateItem, privateLeaf } from "../../protocol/codec/private-payload.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import { withheld } from "../../validator/rpc/access/payload-redaction.ts";
import { mapConcurrently, storeConcurrency } from "../stores/object-store.ts";
import { ArchiveDamageError, createLoader } from "./blobs.ts";
import { type FoundSegment, type LocatedChunk, type PrivateChunk, readPrivates } from "./catalog.ts";
import { type DataKeys, type OwnedItem, readPrivateChunk } from "./personal-data.ts";
import { type ArchiveSnapshot, segmentAt } from "./snapshot.ts";

const cachedSegments = 16;
const cachedChunkBytes = 8 << 20;

/** What the entries of a bundle share is read, decrypted and expanded once for all of them. */
const createLoaders = () => ({
  loadEntry: createLoader<FoundSegment>(cachedSegments),
  loadChunks: createLoader<ReadonlyMap<string, readonly PrivateChunk[]>>(cachedSegments),
  loadItems: createLoader<readonly OwnedItem[]>(cachedChunkBytes, (items) =>
    items.reduce((sum, { content }) => sum + content.length + 256, 0),
  ),
});

const loaders = new WeakMap<ArchiveSnapshot, ReturnType<typeof createLoaders>>();

/** Returns the owner's chunks in the segment with a kept height, also those that were supplied later. */
export async function chunksOfSegment(snapshot: ArchiveSnapshot, owner: string, height: number) {
  const { loadEntry, loadChunks } = loaders.getOrInsertComputed(snapshot, createLoaders);
  const segment = await loadEntry(String(height), () => segmentAt(snapshot, height));
  const load = async () => Map.groupBy(await readPrivates(snapshot.blobs, segment), (chunk) => chunk.owner);
  return (await loadChunks(String(segment.first), load)).get(owner) ?? [];
}

export interface ItemQuery {
  /** `YYYY-MM-DD/BIC`. */
  readonly owner: string;
  readonly height: number;
  /** `position`: in the block. `record`: 80 bytes. */
  readonly wanted: readonly { readonly position: number; readonly record: Uint8Array }[];
}

/**
 * Returns an item for each wanted payment, from the owner's `chunks`; "absent" if one is in none of them. Rejects with
 * `ArchiveDamageError` or `StoreError`.
 */
export async function readItems(
  snapshot: ArchiveSnapshot,
  openKey: DataKeys["open"],
  chunks: readonly LocatedChunk[],
  { owner, height, wanted }: ItemQuery,
): Promise<PrivateItem[] | "erased" | "absent"> {
  const { loadItems } = loaders.getOrInsertComputed(snapshot, createLoaders);
  const left = chunks.filter(({ first, last }) => first <= height && height <= last);
  if (left.length === 0) return "absent";
  const vault = await openKey(owner);
  if (!vault) return "erased";
  const records = new Map(wanted.map(({ position, record }) => [position, record]));
  const found = new Map<number, PrivateItem>();
  while (left.length > 0 && found.size < wanted.length)
    await mapConcurrently(left.splice(0, storeConcurrency), async ({ ref, within }) => {
      const read = () => readPrivateChunk(snapshot.blobs, vault, { owner, ref, ...(within && { within }) });
      for (const item of await loadItems(`${ref.key} ${ref.offset} ${ref.length}`, read)) {
        const record = item.height === height && records.get(item.position);
        if (!record) continue;
        if (!isWithheld(item) && !isCommitted(record, item))
          throw new ArchiveDamageError(ref.key, "does not match its payment's commitment");
        // No commitment vouches for a withheld item, so only a whole chunk's tag can.
        if (!(within && isWithheld(item))) found.set(item.position, item);
      }
    });
  return found.size < wanted.length ? "absent" : wanted.map(({ position }) => found.get(position)!);
}

/** Another site serves only the items of this site's banks, and withholds the others. */
const isWithheld = ({ salt, content }: PrivateItem): boolean => content.length === 0 && bytesEqual(salt, withheld.salt);

const isCommitted = (record: Uint8Array, item: PrivateItem): boolean =>
  matchesAt(record, recordOffset.commitment, privateLeaf(item, sha256), commitmentLength);
