/** Fetches the private payloads that were missing when their blocks were archived, and adds them to their segments. */

import { dayMs } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { copyPrivatePayloads } from "./backfill.ts";
import { createPack, isStoreFault, uniqueKey } from "./blobs.ts";
import {
  type CatalogEntry,
  countMissing,
  type FoundSegment,
  type Place,
  readMissing,
  readPrivates,
  replaceInCatalog,
  type Segment,
  walkCatalog,
} from "./catalog.ts";
import { type ArchiveHead, archiveFolder } from "./head.ts";
import { createPrivateWriter, dataOwner, type OwnedItem, type PrivateWriter } from "./personal-data.ts";
import { type Attempt, fetchFromOtherSites, type MessageUse } from "./remote-payloads.ts";
import { type ArchiveSnapshot, findSegment } from "./snapshot.ts";
import { describeFailures, fetchFromOwnSite, messagesWithPayload } from "./sources.ts";
import type { WriterContext } from "./writer.ts";

/** Block time for which a gap is tried first and raises an alert, ms. Few validators keep a payload for longer. */
const recentMs = 7 * dayMs;
const patienceMs = 10_000;
/** A round begins no further segment after this time, so that new blocks are not delayed, ms. */
const roundMs = 3 * patienceMs;

const isRecent = (head: ArchiveHead, { time }: CatalogEntry) => time > head.time - recentMs;
const isKept = (head: ArchiveHead, { last }: CatalogEntry) => last >= head.from;

/** Returns the number of payments of the last seven days whose private payload is missing. */
export const countRecentlyMissing = ({ blobs, head }: ArchiveSnapshot): Promise<number> =>
  countMissing(blobs, head.catalog, (entry) => isRecent(head, entry) && isKept(head, entry));

interface SupplementContext extends WriterContext {
  /** `owner`: `YYYY-MM-DD/BIC`. */
  readonly isErased: (owner: string) => boolean;
}

/**
 * Returns a function that tries the next segments with gaps, and commits what it got. It returns what the validators
 * that failed have said; "" if none did.
 */
export function createSupplementer() {
  // Each pass goes round by itself, so that many old gaps, which may never close, do not delay the recent ones.
  const passes = [
    { matches: () => true, segmentsPerRound: 1, after: 0 },
    { matches: isRecent, segmentsPerRound: 64, after: 0 },
  ];
  return async (context: SupplementContext, snapshot: ArchiveSnapshot): Promise<string> => {
    const { head, blobs } = snapshot;
    const attempt: Attempt = { patienceMs, failed: new Map() };
    const deadline = performance.now() + roundMs;
    const tried = new Set<number>();
    let { catalog } = head;
    for (const pass of passes) {
      const isNext = (entry: CatalogEntry) =>
        entry.missing > 0 && entry.last > pass.after && isKept(head, entry) && pass.matches(head, entry);
      for (let left = pass.segmentsPerRound; left > 0 && performance.now() < deadline; left--) {
        const segment = await findSegment(snapshot, isNext);
        pass.after = segment?.last ?? 0;
        if (!segment) break;
        if (tried.has(segment.first)) continue;
        tried.add(segment.first);
        const { privates, missing } = await fetchMissing(context, snapshot, segment, attempt);
        if (missing.length === segment.missing) continue;
        // Numbered by the newest height, because the nodes in it also name later segments.
        const pack = createPack(uniqueKey(`${archiveFolder(context.chain.chainId)}/blocks`, head.height));
        const missingList = missing.length > 0 ? pack.addJson(missing) : undefined;
        const ref = pack.addJson({
          ...(await blobs.json<Segment>(segment.ref)),
          privates: pack.addJson(privates),
          missingList,
        });
        catalog = await replaceInCatalog(blobs, catalog, { first: segment.first, ref, missing: missing.length }, pack);
        await pack.write(blobs.store);
      }
    }
    if (catalog !== head.catalog)
      await context.heads.commit(context.chain.chainId, { ...head, sequence: head.sequence + 1, catalog });
    return describeFailures(attempt.failed);
  };
}

const nameOf = (place: Place) => place.join();

/** Stores what any source has now. Returns all chunks of the segment, and what it still lacks. */
async function fetchMissing(
  context: SupplementContext,
  snapshot: ArchiveSnapshot,
  segment: FoundSegment,
  attempt: Attempt,
) {
  const { chain, config, blobs, keys, otherSites, isErased } = context;
  const { directory, newest } = snapshot;
  const missing = new Map((await readMissing(blobs, segment)).map((place) => [nameOf(place), place]));
  const supplement = createPrivateWriter(blobs.store, keys(snapshot.head), () =>
    uniqueKey(`${archiveFolder(chain.chainId)}/private`, segment.last),
  );
  const writer: PrivateWriter = {
    add: (items) => supplement.add(items.filter(({ height, position }) => missing.delete(nameOf([height, position])))),
  };
  const stillMissing = (uses: readonly MessageUse[]) =>
    uses.flatMap((use) => {
      const payments = use.payments.filter(({ position }) => missing.has(nameOf([use.block.height, position])));
      return payments.length > 0 ? [{ ...use, payments }] : [];
    });
  await copySupplements(context, segment, missing, writer);
  const heights = new Set(missing.values().map(([height]) => height));
  for (const range of segment.ranges) {
    if (!heights.values().some((height) => range.first <= height && height <= range.last)) continue;
    const blocks = (await snapshot.blocksOf(range)).filter(({ height }) => heights.has(height));
    const uses = stillMissing(messagesWithPayload(blocks, newest.zones));
    for (const { block, payments } of uses)
      for (const { sender, position } of payments)
        if (isErased(dataOwner(block.time, sender, directory))) missing.delete(nameOf([block.height, position]));
    const sources = [...context.sources].filter(({ name }) => !attempt.failed.has(name));
    const ofOwnZone = stillMissing(uses).filter(({ zone }) => zone === config.zone);
    const { failed } = await fetchFromOwnSite(sources, ofOwnZone, directory, writer, patienceMs);
    for (const [name, reason] of failed) attempt.failed.set(name, reason);
    if (otherSites) await fetchFromOtherSites(otherSites, stillMissing(uses), directory, writer, attempt);
  }
  const privates = [...(await readPrivates(blobs, segment)), ...(await supplement.flush())];
  return { privates, missing: [...missing.values()] };
}

/** Takes what the other destination got while this one was away. Its faults are its own to report. */
async function copySupplements(
  { other }: SupplementContext,
  { first, last }: FoundSegment,
  missing: ReadonlyMap<string, Place>,
  writer: PrivateWriter,
): Promise<void> {
  if (!other?.snapshot) return;
  const { blobs, head } = other.snapshot;
  // Nothing is written before all is read, or a failure could leave half of a message.
  const collected: OwnedItem[][] = [];
  const collector: PrivateWriter = {
    async add(items) {
      collected.push(items.filter(({ height, position }) => missing.has(nameOf([height, position]))));
    },
  };
  try {
    const theirs = new Set<string>();
    const hasGap = (entry: CatalogEntry) => entry.missing > 0 && entry.last >= first && entry.first <= last;
    for await (const segment of walkCatalog(blobs, head.catalog, hasGap))
      for (const place of await readMissing(blobs, segment)) theirs.add(nameOf(place));
    if (theirs.isSupersetOf(missing)) return;
    await copyPrivatePayloads(other.snapshot, other.keys, { first, last }, collector);
  } catch (error) {
    if (isStoreFault(error)) return;
    throw error;
  }
  for (const items of collected) await writer.add(items);
}
