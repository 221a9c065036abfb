/** Extends the archive by one commit: a segment of new blocks, their index entries, and the banks' lists. */

import { StoreError } from "../../protocol/checkpoint/errors.ts";
import { concat, toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { rootFromPath } from "../../protocol/codec/merkle.ts";
import type { FollowedChain } from "../../protocol/crypto/followed-chain.ts";
import { signatureChecks } from "../../protocol/crypto/set-signature-checks.ts";
import {
  type BlockRange,
  encodeRangeProof,
  eraPathLength,
  type RangeBlock,
} from "../../protocol/ledger/proofs/block-range-codec.ts";
import { encodeHandover, type Handover, newestHandovers } from "../../protocol/ledger/proofs/settlement-proof-codec.ts";
import { fingerprintOf } from "../../protocol/ledger/proofs/trust-anchor.ts";
import {
  genesisAnchor,
  selectHandoverPath,
  trustedSetAfter,
} from "../../protocol/ledger/proofs/validator-set-handover.ts";
import { eraEndOf, indexInEra } from "../../protocol/ledger/trees/receipt-history-tree.ts";
import type { ObjectStore } from "../stores/object-store.ts";
import { copyNextRange, copyPrivatePayloads, type OtherDestination } from "./backfill.ts";
import { ArchiveDamageError, type BlobReader, createPack, isStoreFault, uniqueKey } from "./blobs.ts";
import { concernsBanks, indexEntriesOf } from "./block-contents.ts";
import { appendToCatalog, emptyLists, joinSpans, type Place, type Segment } from "./catalog.ts";
import type { ArchiverConfig } from "./config.ts";
import { removeBelow } from "./expiry.ts";
import { areBlocksOfRange } from "./final-blocks.ts";
import { findBeginning, firstHead } from "./first-head.ts";
import { type ArchiveHead, archiveFolder, beginningAt, type Heads, loadHead } from "./head.ts";
import { extendIndex } from "./id-index.ts";
import { splitBlocks } from "./lists/split.ts";
import { countersAfter, type ListedSegment, listNextSegment, type SegmentCounters } from "./lists/writer.ts";
import { extendRecalls, followUpsIn } from "./open-recalls.ts";
import { createPrivateWriter, type DataKeys, type PrivateWriter } from "./personal-data.ts";
import { fetchFromOtherSites, type OtherSites } from "./remote-payloads.ts";
import type { Banks } from "./retention.ts";
import { archiveSeal, copySeal } from "./seals.ts";
import { type ArchiveSnapshot, blocksOfSegment, openSnapshot, segmentAt } from "./snapshot.ts";
import {
  type ArchiveSource,
  describeFailures,
  type FetchedRange,
  type FollowerState,
  fetchFromOwnSite,
  fetchNextRange,
  fetchRangeToArchive,
  followerStateOf,
  messagesWithPayload,
  NoSourceError,
} from "./sources.ts";

export interface WriterContext {
  readonly chain: FollowedChain;
  readonly config: Pick<ArchiverConfig, "zone" | "zones">;
  readonly blobs: BlobReader;
  /** The destination without Object Lock. */
  readonly unlocked: ObjectStore;
  readonly keys: (head: ArchiveHead) => DataKeys;
  readonly heads: Heads;
  /** Makes `blobs` and `heads` write with the lock that these banks demand. */
  readonly followLock: (banks: Banks) => void;
  readonly other?: OtherDestination | undefined;
  /** True if `other` is asked only for what validators lack, so that a fault of its archiver is not copied. */
  readonly prefersValidators?: boolean;
  readonly sources: Iterable<ArchiveSource>;
  /** For a zone's archiver. They serve the blocks that a restore has replayed, which no validator has. */
  readonly mainArchivers: readonly ArchiveSource[];
  readonly otherSites?: OtherSites | undefined;
  /** Called for a fault that does not stop the archiving. */
  readonly onProblem: (message: string) => void;
}

/** A segment ends with the range that reaches one of these bounds. They also bound the index's merges. */
const segmentBytes = 6 << 20;
const segmentRanges = 16;

/** Commits the next head, unless another instance is faster. Returns whether more work is waiting. */
export async function extendArchive(context: WriterContext): Promise<boolean> {
  const { chain, heads, unlocked } = context;
  const before = await heads.load(chain.chainId);
  if (!before) {
    await learnLock(context);
    await heads.commit(chain.chainId, await firstHead(context));
    return true;
  }
  const appended = await appendNext(context, { ...before, sequence: before.sequence + 1, garbage: [] });
  const { fresh } = appended;
  const head = await listNextSegment(context, await indexNextSegment(context, appended.head, fresh), fresh);
  const moved = [
    [before.indexed, head.indexed],
    [before.lists.height, head.lists.height],
  ].filter(([from, to]) => from !== to);
  if (head.height === before.height && moved.length === 0) return false;
  if (!(await heads.commit(chain.chainId, head))) return false;
  // Readers have had one interval to leave the head before. An object that stays only takes space.
  for (const key of before.garbage)
    await unlocked.remove(key).catch((error: Error) => context.onProblem(error.message));
  return appended.isBehind || moved.some(([, to]) => to! < head.height);
}

/** The first head has no records, so it does not wait for a validator to say how it is to be locked. */
async function learnLock({ chain, sources, other, followLock }: WriterContext): Promise<void> {
  const state = followerStateOf(chain, chain.genesis.restored?.height ?? 0, undefined);
  const known = other?.snapshot ?? (await fetchNextRange(sources, state, chain.anchor).catch(() => undefined));
  if (known) followLock(known.directory.institutions);
}

interface Appended {
  readonly head: ArchiveHead;
  readonly isBehind: boolean;
  readonly fresh?: FreshSegment;
}

/** The segment that was just verified and stored. Reading and verifying it again would cost a quarter of a round. */
interface FreshSegment extends ListedSegment {
  readonly blocks: readonly RangeBlock[];
}

/** Where the content of a segment comes from. */
interface Origin {
  /** Returns undefined if there is none yet. */
  nextRange(state: FollowerState): Promise<FetchedRange | undefined>;
  /** Returns the payments whose private payload it lacks. */
  storePayloads(fetched: readonly FetchedRange[], writer: PrivateWriter): Promise<readonly Place[]>;
  nextSeal(snapshot: ArchiveSnapshot): Promise<ArchiveHead["seal"]>;
  /** The archive whose numbers of entries the segment continues; absent: this one. */
  readonly continues?: ArchiveSnapshot;
}

const hasBlockAfter = (other: ArchiveHead, { height }: ArchiveHead) =>
  other.from <= height + 1 && height < other.height;

/** A restore replays only the main archive, and of that only the chain's own blocks. */
const isReplayed = ({ chain, config }: WriterContext, height: number) =>
  config.zone === "" && height > (chain.genesis.restored?.height ?? 0);

/** The other destination has a range whose final blocks are not certified. */
class UnprovenCopyError extends ArchiveDamageError {}

/** Copying from the other destination spares the validators, and gets what they have pruned. */
async function appendNext(context: WriterContext, head: ArchiveHead): Promise<Appended> {
  const { other, onProblem } = context;
  const theirs = other?.snapshot;
  if (!theirs || !hasBlockAfter(theirs.head, head)) return appendFromValidators(context, head);
  if (context.prefersValidators && head.catalog.length > 0)
    try {
      return await appendFromValidators(context, head);
    } catch (error) {
      if (!(error instanceof NoSourceError)) throw error;
    }
  try {
    return await appendCopy(context, head, theirs, { takesUnproven: false });
  } catch (error) {
    if (!isStoreFault(error)) throw error;
    if (error instanceof ArchiveDamageError) onProblem(`while copying from the other destination: ${error.message}`);
    return appendFromValidators(context, head).catch((failure: unknown) => {
      // The records are still good, and the archive must go on.
      if (!(error instanceof UnprovenCopyError && failure instanceof NoSourceError)) throw error;
      return appendCopy(context, head, theirs, { takesUnproven: true });
    });
  }
}

/** `theirs`: the snapshot of the other destination. */
function appendCopy(
  context: WriterContext,
  head: ArchiveHead,
  theirs: ArchiveSnapshot,
  { takesUnproven }: { readonly takesUnproven: boolean },
): Promise<Appended> {
  const { chain, other } = context;
  return appendSegment(context, head, {
    async nextRange(state) {
      const copy = await copyNextRange(theirs, chain, state);
      if (!copy || !isReplayed(context, copy.range.first)) return copy;
      if (areBlocksOfRange(copy.response.finalBlocks, copy.range, copy.handovers, chain)) return copy;
      if (takesUnproven) return { ...copy, isUnproven: true };
      throw new UnprovenCopyError(`with block ${copy.range.first}`, "has headers that are not certified");
    },
    // A chunk may span all of the ranges, so they are copied together.
    storePayloads: (fetched, writer) =>
      copyPrivatePayloads(theirs, other!.keys, { first: head.height + 1, last: fetched.at(-1)!.height }, writer),
    nextSeal: (snapshot) => copySeal(chain, theirs, snapshot),
    // A new destination lacks the blocks that have expired, but must not count from 1 again.
    ...(head.catalog.length === 0 && { continues: theirs }),
  });
}

async function appendFromValidators(context: WriterContext, head: ArchiveHead): Promise<Appended> {
  const { chain, sources, mainArchivers } = context;
  const isFromMain = (height: number) => mainArchivers.length > 0 && height <= (chain.genesis.restored?.height ?? 0);
  try {
    return await appendSegment(context, head, {
      nextRange: (state) =>
        isReplayed(context, state.height + 1)
          ? fetchRangeToArchive(sources, state, chain)
          : fetchNextRange(isFromMain(state.height + 1) ? mainArchivers : sources, state, chain.anchor),
      async storePayloads(fetched, writer) {
        const missing: (readonly Place[])[] = [];
        for (const each of fetched) {
          // The validators of a restored chain have no earlier payloads, so none of them is waited for.
          const holders = isFromMain(each.range.first) ? [] : sources;
          missing.push(await fetchPrivatePayloads({ ...context, sources: holders }, each, writer));
        }
        return missing.flat();
      },
      nextSeal: (snapshot) => archiveSeal(chain, sources, snapshot),
    });
  } catch (error) {
    if (!(error instanceof NoSourceError) || error.keptFrom === undefined || head.catalog.length > 0) throw error;
    const theirs = await findBeginning(context);
    const beganAlone = theirs === "unknown";
    if (theirs && !beganAlone && hasBlockAfter(theirs, head)) throw error;
    // An archive that is added to an old chain begins with the oldest kept block. Later it never skips one.
    const followsOther = theirs && !beganAlone && theirs.from > head.from;
    // One that begins alone reports what it lacks.
    if (!followsOther && !beganAlone) await context.heads.requireNew(chain.chainId);
    const from = followsOther ? theirs.from : error.keptFrom;
    return { head: { ...beginningAt(head, from), beganAlone }, isBehind: true };
  }
}

const isCaughtUp = ({ range }: FetchedRange) => range.last === range.proof.header.rootHeight;

async function fetchSegment(origin: Origin, state: FollowerState): Promise<FetchedRange[]> {
  const fetched: FetchedRange[] = [];
  for (let bytes = 0; bytes < segmentBytes && fetched.length < segmentRanges;) {
    const next = await origin.nextRange(fetched.at(-1) ?? state).catch((error: unknown) => {
      // What was fetched is stored first, and the next segment meets the failure again.
      if (fetched.length === 0) throw error;
    });
    if (!next) break;
    fetched.push(next);
    bytes += next.response.range.length;
    if (isCaughtUp(next) || next.height === eraEndOf(next.height)) break;
  }
  return fetched;
}

async function appendSegment(context: WriterContext, head: ArchiveHead, origin: Origin): Promise<Appended> {
  const { chain, blobs } = context;
  const snapshot = await openSnapshot(blobs, head);
  const state = followerStateOf(chain, head.height, snapshot);
  const fetched = await fetchSegment(origin, state);
  const oldest = fetched[0];
  const newest = fetched.at(-1);
  if (!oldest || !newest) return { head, isBehind: false };
  const { height, range } = newest;
  context.followLock(newest.directory.institutions);
  const pack = createPack(uniqueKey(`${archiveFolder(chain.chainId)}/blocks`, height));
  const ranges = fetched.map(({ range: { first, last, blocks }, response }) => ({
    first,
    last,
    institutions: blocks.some(concernsBanks) ? "1" : "0",
    ref: pack.add(response.range),
    finalBlocks: pack.add(response.finalBlocks),
  }));
  const era = await eraSoFar(blobs, head, oldest.range);
  const { privates, missing } = await storePrivatePayloads(context, head, origin, fetched);
  const blocks = fetched.flatMap((each) => each.range.blocks);
  const { directory } = newest;
  const before = await countersAfter(origin.continues ?? { blobs, head }, head.height, directory);
  const { parts, counters: after } = splitBlocks(blocks, directory, before);
  const segment: Segment = {
    sequence: head.sequence,
    ranges,
    privates: pack.addJson(privates),
    counters: pack.addJson({ before, after, last: height } satisfies SegmentCounters),
    missingList: missing.length > 0 ? pack.addJson(missing) : undefined,
    leaves: pack.add(concat(era.content, ...fetched.map(({ leaves }) => leaves))),
    leavesFrom: era.leavesFrom,
    proof: pack.add(encodeRangeProof(range.proof)),
    eraRoot: toHex(rootFromPath(newest.leaves.subarray(-32), indexInEra(height), range.proof.history.era)),
  };
  // Blocks without receipts prove no time, so on an idle chain it comes from the previous commit's header.
  const passed = snapshot && snapshot.newest.header.height <= height ? snapshot.newest.header.time : 0;
  const founded = height >= (chain.genesis.restored?.height ?? 0) ? chain.genesis.time : 0;
  const time = Math.max(founded, head.time, passed, blocks.at(-1)?.time ?? 0);
  const startsLate = head.catalog.length === 0 && head.from > 1;
  const forgottenUntil = startsLate ? (blocks[0] ?? range.proof.header).time : head.forgottenUntil;
  const entry = { ...joinSpans(ranges, pack.addJson(segment)), level: 0, time, missing: missing.length };
  const catalog = appendToCatalog(head.catalog, entry, pack);
  await pack.write(blobs.store);
  const unproven = fetched.findLast(({ isUnproven }) => isUnproven)?.range;
  if (unproven)
    context.onProblem(
      `nobody proves the headers of blocks ${unproven.first} to ${unproven.last}, so a restore may stop there: take a checkpoint`,
    );
  const extended = {
    ...head,
    height,
    time,
    forgottenUntil,
    replayableFrom: unproven ? unproven.last + 1 : head.replayableFrom,
    catalog,
    ...(await storeChainState(context, head, state, fetched)),
  };
  // Fails if the new blocks do not continue the stored ones, as after a fork.
  const next = await openSnapshot(blobs, extended);
  await next?.proofAt(Math.max(head.from, head.height));
  const seal = next && isCaughtUp(newest) ? await nextSeal(context, origin, next) : head.seal;
  const fresh = { ...entry, blocks, parts, directory, privates };
  return { head: { ...extended, seal }, isBehind: !isCaughtUp(newest), fresh };
}

/** A missing or damaged seal does not stop new blocks. */
function nextSeal({ onProblem }: WriterContext, origin: Origin, snapshot: ArchiveSnapshot) {
  return origin.nextSeal(snapshot).catch((error: unknown) => {
    if (!(error instanceof ArchiveDamageError)) throw error;
    onProblem(error.message);
    // The next commit fetches all links again.
    return undefined;
  });
}

/** Returns the beginning of `Segment.leaves` for a segment that starts with this range. */
async function eraSoFar(blobs: BlobReader, head: ArchiveHead, { first, firstPath }: BlockRange) {
  if (first === head.from || indexInEra(first) === 0) return { leavesFrom: first, content: firstPath };
  const { leaves, leavesFrom } = await segmentAt({ blobs, head }, head.height);
  return { leavesFrom, content: (await blobs.bytes(leaves)).subarray(0, eraPathLength + 32 * (first - leavesFrom)) };
}

async function storePrivatePayloads(
  { chain, blobs, keys }: WriterContext,
  head: ArchiveHead,
  origin: Origin,
  fetched: readonly FetchedRange[],
) {
  const writer = createPrivateWriter(blobs.store, keys(head), () =>
    uniqueKey(`${archiveFolder(chain.chainId)}/private`, fetched.at(-1)!.height),
  );
  const missing = await origin.storePayloads(fetched, writer);
  return { privates: await writer.flush(), missing };
}

/**
 * Rejects with `NoSourceError` if an own validator that did not answer may have a payload: it keeps that only until the
 * block is archived. Other sites are not waited for, or one of them could stop all that it pays.
 */
async function fetchPrivatePayloads(
  { sources, otherSites, config: { zone, zones } }: WriterContext,
  { range: { first, last, blocks, proof }, directory }: FetchedRange,
  writer: PrivateWriter,
): Promise<readonly Place[]> {
  const all = messagesWithPayload(blocks, proof.zones);
  const ofOwnZone = all.filter((use) => use.zone === zone);
  const own = await fetchFromOwnSite(sources, ofOwnZone, directory, writer);
  if (own.missing.length > 0 && own.failed.size > 0)
    throw new NoSourceError(
      `no validator serves private payloads of blocks ${first} to ${last} (${describeFailures(own.failed)})`,
    );
  // The main archiver keeps what the own banks receive from zones that have no archiver at this site.
  const elsewhere = all.filter((use) => zone === "" && use.zone !== "" && !zones.includes(use.zone));
  // The attempt takes less time than the chain needed for these blocks.
  const spanMs = (blocks.at(-1)?.time ?? 0) - (blocks[0]?.time ?? 0);
  const attempt = { patienceMs: Math.min(15_000, Math.max(1_000, spanMs / 8)), failed: new Map() };
  const missing = otherSites
    ? await fetchFromOtherSites(otherSites, [...own.missing, ...elsewhere], directory, writer, attempt)
    : own.missing;
  return missing.flatMap(({ block, payments }) => payments.map(({ position }): Place => [block.height, position]));
}

/** Stores the directory and the handovers if they changed. They have objects of their own, which never expire. */
async function storeChainState(
  { chain, blobs }: WriterContext,
  head: ArchiveHead,
  before: FollowerState,
  fetched: readonly FetchedRange[],
) {
  const { height, handovers, response } = fetched.at(-1)!;
  const pack = createPack(uniqueKey(`${archiveFolder(chain.chainId)}/chain`, height));
  const changed = fetched.findLast((each) => each.response.directory.length > 0)?.response.directory;
  const hasNewSet = handovers.at(-1)?.header.epoch !== before.handovers.at(-1)?.header.epoch;
  const stored = {
    directory: { ref: changed ? pack.add(changed) : head.directory!.ref, path: toHex(response.directoryPath) },
    handovers: hasNewSet
      ? pack.addJson(thinHandovers(chain, handovers).map((each) => toHex(encodeHandover(each))))
      : head.handovers,
  };
  if (changed || hasNewSet) await pack.write(blobs.store);
  return stored;
}

/** An epoch ends every few hours, mostly with the same members. Only the handovers that change keys or powers stay. */
function thinHandovers({ genesis, chainId }: FollowedChain, handovers: readonly Handover[]): readonly Handover[] {
  const first = genesisAnchor(genesis, chainId, signatureChecks);
  const keys = handovers.map((each) => fingerprintOf(trustedSetAfter(each).config));
  const changes = handovers.filter((_, i) => keys[i] !== (keys[i - 1] ?? fingerprintOf(first.config)));
  // Of those too old for a proof only the trust path from genesis stays, because a rollout adds one for each seat.
  const recent = newestHandovers(changes);
  const older = changes.slice(0, -recent.length).map((each) => () => each);
  const path = recent[0] && selectHandoverPath(first.config, older, recent[0]);
  return path ? [...path, ...recent] : changes;
}

/** Returns the blocks of the first segment that is not indexed yet, and its last height. */
async function nextToIndex(blobs: BlobReader, head: ArchiveHead, fresh: FreshSegment | undefined) {
  if (fresh?.first === head.indexed + 1) return fresh;
  const snapshot = head.indexed < head.height && (await openSnapshot(blobs, head));
  if (!snapshot) return undefined;
  const segment = await segmentAt(snapshot, Math.max(head.from, head.indexed + 1));
  return { last: segment.last, blocks: await blocksOfSegment(snapshot, segment), directory: snapshot.directory };
}

/** A damaged index does not stop new blocks. */
async function indexNextSegment(
  { chain, blobs, unlocked, onProblem }: WriterContext,
  head: ArchiveHead,
  fresh: FreshSegment | undefined,
): Promise<ArchiveHead> {
  try {
    const next = await nextToIndex(blobs, head, fresh);
    if (!next) return head;
    const { blocks, last, directory } = next;
    const newKey = () => uniqueKey(`${archiveFolder(chain.chainId)}/index`, head.sequence);
    const { index, garbage } = await extendIndex(
      { blobs, unlocked, newKey, from: head.from },
      head.index,
      Buffer.concat(blocks.map(indexEntriesOf)),
    );
    const { owners } = directory;
    const listed = await extendRecalls({ blobs, unlocked, newKey, owners }, head, blocks.flatMap(followUpsIn));
    // The head of an earlier chain still names its own index.
    return {
      ...head,
      index,
      recalls: listed.recalls,
      garbage: [...garbage, ...listed.garbage].filter((key) => key.startsWith(archiveFolder(chain.chainId))),
      indexed: last,
    };
  } catch (error) {
    if (!(error instanceof ArchiveDamageError)) throw error;
    onProblem(error.message);
    return head;
  }
}

/** Commits this head again without its index and lists. The running archiver then builds them from the blocks. */
export async function resetIndex(
  { heads, unlocked }: Pick<WriterContext, "heads" | "unlocked">,
  chainId: string,
  head: ArchiveHead,
): Promise<void> {
  const derived = { index: undefined, recalls: undefined, indexed: head.from - 1, lists: emptyLists(head.from - 1) };
  const reset = { ...head, ...derived, sequence: head.sequence + 1 };
  // The old lists are found before the commit: their keys begin with a height, as will those of the rebuilt ones.
  const oldLists = await Array.fromAsync(unlocked.list(`${archiveFolder(chainId)}/lists/`), ({ key }) => key);
  if (!(await heads.commit(chainId, reset))) throw new StoreError("the archiver committed at the same time: try again");
  await removeBelow(unlocked, `${archiveFolder(chainId)}/index`, reset.sequence + 1);
  for (const key of oldLists) await unlocked.remove(key);
}

/** Signs the newest head if another key did, or that of the earlier chain if a restored one has none yet. */
export async function adoptHead(
  stores: Pick<WriterContext, "heads" | "unlocked">,
  chain: FollowedChain,
): Promise<void> {
  const { restored } = chain.genesis;
  const chainId = restored && !(await loadHead(stores.unlocked, chain.chainId)) ? restored.chainId : chain.chainId;
  await stores.heads.load(chainId).catch(async (error: unknown) => {
    const head = error instanceof ArchiveDamageError && (await loadHead(stores.unlocked, chainId));
    if (!head) throw error;
    await resetIndex(stores, chainId, head);
  });
}
