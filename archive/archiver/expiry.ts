/** Deletes what has expired or is to be erased. Every step can be repeated, so a crash only delays it. */

import { dayMs } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import type { ObjectStore } from "../stores/object-store.ts";
import { type BlobReader, numberPath } from "./blobs.ts";
import { type CatalogEntry, clipSpans } from "./catalog.ts";
import type { ArchiverConfig } from "./config.ts";
import { type ArchiveHead, archiveFolder, headKey } from "./head.ts";
import type { DataKeys } from "./personal-data.ts";
import { segmentAt } from "./snapshot.ts";

/** Returns the entry of the first kept segment that reaches a time, ms. It reads no segment. */
export async function findHeightsAt(
  blobs: BlobReader,
  { catalog, from }: Pick<ArchiveHead, "catalog" | "from">,
  time: number,
): Promise<CatalogEntry | undefined> {
  const entry = catalog.find((each) => each.last >= from && each.time >= time);
  if (!entry || entry.level === 0) return entry;
  const children = clipSpans(await blobs.json<CatalogEntry[]>(entry.ref), entry.last);
  // The time of a clipped entry may be that of blocks which a restored chain left behind.
  return (
    (await findHeightsAt(blobs, { catalog: children, from }, time)) ??
    findHeightsAt(blobs, { catalog, from: entry.last + 1 }, time)
  );
}

/** Removes a folder's objects with numbers below `end`, oldest first, up to one that is locked or to `limit`. */
export async function removeBelow(
  store: ObjectStore,
  folder: string,
  end: number,
  limit = Number.POSITIVE_INFINITY,
): Promise<void> {
  let left = limit;
  for await (const { key } of store.list(`${folder}/`))
    if (left-- === 0 || key >= `${folder}/${numberPath(end)}` || (await store.remove(key)).kind === "held") return;
}

/** Maximum removals in one folder and round, so that a shortened retention does not delay new blocks. */
const maxRemovals = 256;

/** Removes expired objects, including those that a failed commit left. */
export async function removeExpired(blobs: BlobReader, chainId: string, head: ArchiveHead): Promise<void> {
  const { store } = blobs;
  if (head.from === 1 || !head.directory) return;
  for (const chain of [...head.earlierChains, chainId])
    for (const kind of ["blocks", "private", "seals"])
      await removeBelow(store, `${archiveFolder(chain)}/${kind}`, head.from, maxRemovals);
  const { sequence, proof } = await segmentAt({ blobs, head }, head.from);
  if (!proof.key.startsWith(archiveFolder(chainId))) return;
  // Heads are removed from the oldest on, so bisection finds the oldest that is left.
  let oldest = 0;
  for (let high = sequence; oldest < high; ) {
    const middle = Math.floor((oldest + high) / 2);
    if (await store.get(headKey(chainId, middle), 1)) high = middle;
    else oldest = middle + 1;
  }
  for (let at = oldest; at < Math.min(sequence, oldest + maxRemovals); at++)
    if ((await store.remove(headKey(chainId, at))).kind === "held") return;
}

/**
 * Destroys keys, and returns what validators need to erase their copies. An erasure waits until its day has ended:
 * otherwise the bank's further payments of that day could not be delivered. `erasedElsewhere`: owners that the other
 * destination has erased.
 */
export async function erasePersonalData(
  blobs: BlobReader,
  keys: DataKeys,
  head: ArchiveHead,
  erasures: ArchiverConfig["personalData"]["erasures"],
  erasedElsewhere: readonly string[],
) {
  const { expiredBefore } = head;
  const due = erasures.filter(({ day }) => Date.parse(day) + dayMs <= head.time);
  const erased = await keys.erase([...due.map(({ day, bic }) => `${day}/${bic}`), ...erasedElsewhere], expiredBefore);
  const firstKept = (await findHeightsAt(blobs, head, Date.parse(expiredBefore)))?.first ?? 1;
  const newest = erased.at(-1)?.slice(0, 10);
  const lastErased = newest === undefined ? undefined : await findHeightsAt(blobs, head, Date.parse(newest) + dayMs);
  return { expiredBefore, erased, dropUpTo: Math.max(firstKept - 1, lastErased?.last ?? 0) };
}
