/** Compares the banks' lists with the blocks that they were made from. */

import { bytesEqual } from "../../../protocol/codec/binary-reader-writer.ts";
import { ArchiveDamageError } from "../blobs.ts";
import type { FoundSegment, HeightSpan } from "../catalog.ts";
import { loadHead } from "../head.ts";
import type { ArchiveSnapshot } from "../snapshot.ts";
import { type PartsByList, readAllParts, walkLists } from "./objects.ts";
import { splitSegment } from "./writer.ts";

/**
 * Returns a function that checks what the lists have of a segment. Give it the segments in ascending order. It rejects
 * with `ArchiveDamageError` or `StoreError`.
 */
export function createListCheck(snapshot: ArchiveSnapshot, chainId: string) {
  const { blobs } = snapshot;
  let { lists } = snapshot.head;
  let open: { readonly key: string; readonly parts: PartsByList } | undefined;

  async function readObject({ first }: FoundSegment): Promise<typeof open> {
    const covers = (span: HeightSpan) => span.first <= first && first <= span.last;
    const { value: span } = await walkLists(blobs, lists, covers).next();
    if (span && span.ref.key !== open?.key) open = { key: span.ref.key, parts: await readAllParts(blobs, span) };
    return span && open;
  }

  /** An object that a running archiver has merged meanwhile is no damage: only what its newest head names is. */
  async function readCurrentObject(segment: FoundSegment): Promise<typeof open> {
    return readObject(segment).catch(async (error: unknown) => {
      const newest = (await loadHead(blobs.store, chainId))?.lists;
      if (!newest || newest.height === lists.height) throw error;
      lists = newest;
      return readCurrentObject(segment);
    });
  }

  return async (segment: FoundSegment): Promise<void> => {
    const object = await readCurrentObject(segment);
    // The archiver is still building these lists, and serves none of them yet.
    if (segment.last > lists.height) return;
    const { parts: expected } = await splitSegment(snapshot, segment);
    for (const list of new Set([...expected.keys(), ...(object?.parts.keys() ?? [])])) {
      const stored = object?.parts.get(list)?.find(({ first }) => first === segment.first)?.content;
      if (!bytesEqual(stored ?? nothing, expected.get(list) ?? nothing))
        throw new ArchiveDamageError(
          object?.key ?? `head ${snapshot.head.sequence}`,
          `does not list what blocks ${segment.first} to ${segment.last} have for each bank`,
        );
    }
  };
}

const nothing = new Uint8Array(0);
