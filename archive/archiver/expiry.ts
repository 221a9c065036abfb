/** Deletes what has expired or is to be erased. Every step can be repeated, so a crash only delays it. */

import { isDeepStrictEqual } from "node:util";
import { dayMs } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import type { ObjectStore } from "../stores/object-store.ts";
import { type BlobReader, numberPath } from "./blobs.ts";
import { type CatalogEntry, clipSpans } from "./catalog.ts";
import { type ArchiveHead, archiveFolder, type Heads, headKey } from "./head.ts";
import type { DataKeys } from "./personal-data.ts";
import { type Due, hasEnded, hasExpired, latestExpiry } from "./retention.ts";
import { segmentAt } from "./snapshot.ts";

/** Returns the entry of the first kept segment that reaches a time, ms. It reads no segment. */
async function findHeightsAt(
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

/** What follows the folder in the result of `uniqueKey`. Another store may have been given a prefix inside this one. */
const numberedName = /^[\d/]{15}-[0-9a-f]{16}$/;

/**
 * Removes a folder's objects with numbers below `end`, oldest first, up to one that is locked. Returns false if it
 * stopped at `limit`.
 */
export async function removeBelow(
  store: ObjectStore,
  folder: string,
  end: number,
  limit = Number.POSITIVE_INFINITY,
): Promise<boolean> {
  let left = limit;
  for await (const { key } of store.list(`${folder}/`)) {
    if (key >= `${folder}/${numberPath(end)}`) break;
    if (!numberedName.test(key.slice(folder.length + 1))) continue;
    if (left-- === 0) return false;
    if ((await store.remove(key)).kind === "held") break;
  }
  return true;
}

/** Maximum removals in one folder and round, so that a shortened retention does not delay new blocks. */
const maxRemovals = 256;

/** Removes expired objects, including those that a failed commit left. Returns false if more can be removed now. */
async function removeExpired(blobs: BlobReader, chainId: string, head: ArchiveHead): Promise<boolean> {
  const { store } = blobs;
  if (head.from === 1) return true;
  let isDone = true;
  for (const chain of [...head.earlierChains, chainId])
    for (const kind of ["blocks", "private", "seals", "lists"])
      if (!(await removeBelow(store, `${archiveFolder(chain)}/${kind}`, head.from, maxRemovals))) isDone = false;
  const { sequence, proof } = await segmentAt({ blobs, head }, head.from);
  if (!proof.key.startsWith(archiveFolder(chainId))) return isDone;
  // Heads are removed from the oldest on, so bisection finds the oldest that is left.
  let oldest = 0;
  for (let high = sequence; oldest < high;) {
    const middle = Math.floor((oldest + high) / 2);
    if (await store.get(headKey(chainId, middle), 1)) high = middle;
    else oldest = middle + 1;
  }
  for (let at = oldest; at < Math.min(sequence, oldest + maxRemovals); at++)
    if ((await store.remove(headKey(chainId, at))).kind === "held") return isDone;
  return isDone && sequence <= oldest + maxRemovals;
}

/** Returns the head without what has expired. A longer retention brings nothing back. */
async function withoutExpired(blobs: BlobReader, head: ArchiveHead, due: Due): Promise<ArchiveHead> {
  const later = Object.entries(due.expiredBefore).filter(([bic, day]) => day > (head.expiredBefore[bic] ?? ""));
  const expiredBefore = { ...head.expiredBefore, ...Object.fromEntries(later) };
  const from = (await findHeightsAt(blobs, head, due.blocksBefore))?.first ?? head.from;
  if (from <= head.from) return { ...head, expiredBefore };
  const kept = (entries: readonly CatalogEntry[]) => entries.filter(({ last }) => last >= from);
  const lists = { ...head.lists, catalog: kept(head.lists.catalog), tail: kept(head.lists.tail) };
  const forgottenUntil = Math.max(due.blocksBefore, head.forgottenUntil);
  return { ...head, expiredBefore, from, catalog: kept(head.catalog), lists, forgottenUntil };
}

interface Stores {
  readonly blobs: BlobReader;
  readonly heads: Heads;
  readonly keys: (head: ArchiveHead) => DataKeys;
}

/**
 * Destroys what is due, and nothing else that the head counts as expired: a hold may have come since. Returns false if
 * it has to be called again.
 */
export async function destroyDue(
  { blobs, heads, keys }: Stores,
  chainId: string,
  before: ArchiveHead,
  due: Due,
  honoured: readonly string[],
): Promise<boolean> {
  const head = { ...(await withoutExpired(blobs, before, due)), honoured };
  // The head comes first, or readers would take an expired object for a lost one.
  if (!isDeepStrictEqual(head, before) && !(await heads.commit(chainId, { ...head, sequence: head.sequence + 1 })))
    return false;
  await keys(head).destroyDue(due.erasures, due.expiredBefore);
  return due.blocksBefore === 0 || due.blocksBefore < head.forgottenUntil || removeExpired(blobs, chainId, head);
}

/** Returns what validators need to erase their copies of the personal data that the archive has destroyed. */
export async function findDestroyed(blobs: BlobReader, keys: DataKeys, head: ArchiveHead) {
  const { expiredBefore, time } = head;
  const erased = (await keys.listErased()).filter(
    (owner) => hasEnded(owner, time) && !hasExpired(expiredBefore, owner),
  );
  const firstKept = (await findHeightsAt(blobs, head, Date.parse(latestExpiry(expiredBefore))))?.first ?? 1;
  const newest = erased.at(-1)?.slice(0, 10);
  const lastErased = newest === undefined ? undefined : await findHeightsAt(blobs, head, Date.parse(newest) + dayMs);
  return { expiredBefore, erased, dropUpTo: Math.max(firstKept - 1, lastErased?.last ?? 0) };
}
