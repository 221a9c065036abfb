/** Extends the archive by one commit: a segment of new blocks, their index entries, and what has expired. */

import { utcDayOf } from "../../lib/utc-day.ts";
import { StoreError } from "../../protocol/checkpoint/errors.ts";
import { concat, toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { rootFromPath } from "../../protocol/codec/merkle.ts";
import type { FollowedChain } from "../../protocol/crypto/followed-chain.ts";
import { signatureChecks } from "../../protocol/crypto/set-signature-checks.ts";
import { encodeGenesis } from "../../protocol/ledger/genesis.ts";
import {
  genesisAnchor,
  parseHandoverSet,
  selectHandoverPath,
  trustedSetOf,
} from "../../protocol/ledger/membership/validator-set-handover.ts";
import { type BlockRange, encodeRangeProof, eraPathLength } from "../../protocol/ledger/proofs/block-range-codec.ts";
import { eraEndOf, indexInEra } from "../../protocol/ledger/proofs/receipt-history-tree.ts";
import { encodeHandover, type Handover, newestHandovers } from "../../protocol/ledger/proofs/settlement-proof-codec.ts";
import { fingerprintOf } from "../../protocol/ledger/proofs/trust-anchor.ts";
import type { ObjectStore } from "../checkpoint/object-store.ts";
import { ArchiveDamageError, type BlobReader, createPack, uniqueKey } from "./blobs.ts";
import { indexEntriesOf, institutionMask } from "./block-contents.ts";
import { appendToCatalog, clipSpans, joinSpans, type Segment } from "./catalog.ts";
import type { ArchiverConfig } from "./config.ts";
import { findHeightsAt, removeBelow } from "./expiry.ts";
import { type ArchiveHead, archiveFolder, commitHead, emptyHead, loadHead } from "./head.ts";
import { extendIndex } from "./key-index.ts";
import { createPrivateWriter, type DataKeys } from "./personal-data.ts";
import type { OtherSites } from "./remote-payloads.ts";
import { archiveSeal } from "./seals.ts";
import { type ArchiveSnapshot, openSnapshot, segmentAt } from "./snapshot.ts";
import {
  type ArchiveSource,
  type FetchedRange,
  type FollowerState,
  fetchNextRange,
  fetchPrivatePayloads,
  NoSourceError,
} from "./sources.ts";

export interface WriterContext {
  readonly chain: FollowedChain;
  readonly config: Pick<ArchiverConfig, "zone" | "zones" | "retentionDays" | "personalData">;
  readonly blobs: BlobReader;
  /** The destination without Object Lock. */
  readonly unlocked: ObjectStore;
  readonly keys: DataKeys;
  readonly sources: Iterable<ArchiveSource>;
  readonly otherSites?: OtherSites | undefined;
  /** Called for a fault that does not stop the archiving. */
  readonly onProblem: (message: string) => void;
}

/** A segment ends with the range that reaches one of these bounds. They also bound the index's merges. */
const segmentBytes = 6 << 20;
const segmentRanges = 16;

/** Commits the next head, unless another instance is faster. Returns whether more work is waiting. */
export async function extendArchive(context: WriterContext): Promise<boolean> {
  const { chain, blobs, unlocked } = context;
  const before = await loadHead(blobs.store, chain.chainId);
  if (!before) {
    const first = await firstHead(context);
    const pack = createPack(uniqueKey(`${archiveFolder(chain.chainId)}/genesis`, first.height));
    const geneses = [...first.geneses, pack.add(encodeGenesis(chain.genesis))];
    await pack.write(blobs.store);
    await commitHead(blobs.store, chain.chainId, { ...first, geneses });
    return true;
  }
  const next = { ...before, sequence: before.sequence + 1, garbage: [] };
  const appended = await appendSegment(context, next).catch((error: unknown) => {
    if (!(error instanceof NoSourceError) || error.keptFrom === undefined || before.catalog.length > 0) throw error;
    // An archive that is added to an old chain begins with the oldest kept block. Later it never skips one.
    const height = error.keptFrom - 1;
    return { head: { ...next, from: height + 1, height, indexed: height }, isBehind: true };
  });
  const head = await applyRetention(context, await indexNextSegment(context, appended.head));
  if (head.height === before.height && head.indexed === before.indexed) return false;
  if (!(await commitHead(blobs.store, chain.chainId, head))) return false;
  // Readers have had one interval to leave the head before. An object that stays only takes space.
  for (const key of before.garbage)
    await unlocked.remove(key).catch((error: Error) => context.onProblem(error.message));
  return appended.isBehind || (head.indexed > before.indexed && head.indexed < head.height);
}

/** A restored chain continues the earlier chain's archive from the restored height, if that is in the same store. */
async function firstHead({ chain, blobs, onProblem }: WriterContext): Promise<ArchiveHead> {
  if (!chain.genesis.restored) return emptyHead;
  const { chainId, height } = chain.genesis.restored;
  const earlier = await loadHead(blobs.store, chainId);
  if (!earlier || earlier.height < height || earlier.from > height) {
    if (earlier) onProblem(`the archive of chain ${chainId} lacks the restored height ${height}, and is not continued`);
    return { ...emptyHead, from: height + 1, height, indexed: height };
  }
  const { from, forgottenUntil, index, expiredBefore } = earlier;
  return {
    ...emptyHead,
    from,
    forgottenUntil,
    index,
    expiredBefore,
    height,
    time: chain.genesis.time,
    indexed: Math.min(earlier.indexed, height),
    catalog: clipSpans(earlier.catalog, height),
    earlierChains: [...earlier.earlierChains, chainId],
    geneses: earlier.geneses,
  };
}

function followerStateOf(
  { genesis, chainId }: FollowedChain,
  height: number,
  snapshot: ArchiveSnapshot | undefined,
): FollowerState {
  const set = snapshot && parseHandoverSet(snapshot.newest);
  const trusted = set ? trustedSetOf(set, snapshot.newest.header) : genesisAnchor(genesis, chainId, signatureChecks);
  return { height, trusted, handovers: snapshot?.handovers ?? [], directory: snapshot?.directory };
}

const isCaughtUp = ({ range }: FetchedRange) => range.last === range.proof.header.rootHeight;

async function fetchSegment({ chain, sources }: WriterContext, state: FollowerState): Promise<FetchedRange[]> {
  const fetched: FetchedRange[] = [];
  for (let bytes = 0; bytes < segmentBytes && fetched.length < segmentRanges; ) {
    const next = await fetchNextRange(sources, fetched.at(-1) ?? state, chain.anchor).catch((error: unknown) => {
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

async function appendSegment(
  context: WriterContext,
  head: ArchiveHead,
): Promise<{ head: ArchiveHead; isBehind: boolean }> {
  const { chain, blobs } = context;
  const snapshot = await openSnapshot(blobs, head);
  const state = followerStateOf(chain, head.height, snapshot);
  const fetched = await fetchSegment(context, state);
  const oldest = fetched[0];
  const newest = fetched.at(-1);
  if (!oldest || !newest) return { head, isBehind: false };
  const { height, range } = newest;
  const pack = createPack(uniqueKey(`${archiveFolder(chain.chainId)}/blocks`, height));
  const ranges = fetched.map(({ range: { first, last, blocks }, directory, response }) => ({
    first,
    last,
    institutions: institutionMask(blocks, directory),
    ref: pack.add(response.range),
  }));
  const era = await eraSoFar(blobs, head, oldest.range);
  const segment: Segment = {
    sequence: head.sequence,
    ranges,
    privates: await storePrivatePayloads(context, fetched, height),
    leaves: pack.add(concat(era.content, ...fetched.map(({ leaves }) => leaves))),
    leavesFrom: era.leavesFrom,
    proof: pack.add(encodeRangeProof(range.proof)),
    eraRoot: toHex(rootFromPath(newest.leaves.subarray(-32), indexInEra(height), range.proof.history.era)),
  };
  // Blocks without receipts prove no time, so on an idle chain it comes from the previous commit's header.
  const blocks = fetched.flatMap((each) => each.range.blocks);
  const passed = snapshot && snapshot.newest.header.height <= height ? snapshot.newest.header.time : 0;
  const time = Math.max(chain.genesis.time, head.time, passed, blocks.at(-1)?.time ?? 0);
  const startsLate = head.catalog.length === 0 && head.from > 1;
  const forgottenUntil = startsLate ? (blocks[0] ?? range.proof.header).time : head.forgottenUntil;
  const catalog = appendToCatalog(head.catalog, { ...joinSpans(ranges, pack.addJson(segment)), level: 0, time }, pack);
  await pack.write(blobs.store);
  const extended = {
    ...head,
    height,
    time,
    forgottenUntil,
    catalog,
    ...(await storeChainState(context, head, state, fetched)),
  };
  // Fails if the new blocks do not continue the stored ones, as after a fork.
  const next = await openSnapshot(blobs, extended);
  await next?.proofAt(Math.max(head.from, head.height));
  const seal = next && isCaughtUp(newest) ? await nextSeal(context, next) : head.seal;
  return { head: { ...extended, seal }, isBehind: !isCaughtUp(newest) };
}

/** A missing or damaged seal does not stop new blocks. */
function nextSeal({ chain, sources, onProblem }: WriterContext, snapshot: ArchiveSnapshot) {
  return archiveSeal(chain, sources, snapshot).catch((error: unknown) => {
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
  { chain, blobs, keys, sources, otherSites, config, onProblem }: WriterContext,
  fetched: readonly FetchedRange[],
  height: number,
) {
  const writer = createPrivateWriter(blobs.store, keys, () =>
    uniqueKey(`${archiveFolder(chain.chainId)}/private`, height),
  );
  for (const each of fetched) {
    const missing = await fetchPrivatePayloads(sources, each, config, writer, otherSites);
    if (missing > 0)
      onProblem(
        `no validator has the private payloads of ${missing} messages in blocks ${each.range.first} to ${each.height}`,
      );
  }
  return writer.flush();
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
  const hasNewSet = handovers.length > before.handovers.length;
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
  const keys = handovers.map((each) => fingerprintOf(trustedSetOf(parseHandoverSet(each)!, each.header).config));
  const changes = handovers.filter((_, i) => keys[i] !== (keys[i - 1] ?? fingerprintOf(first.config)));
  // Of those too old for a proof only the trust path from genesis stays, because a rollout adds one for each seat.
  const recent = newestHandovers(changes);
  const older = changes.slice(0, -recent.length).map((each) => () => each);
  const path = recent[0] && selectHandoverPath(first.config, older, recent[0]);
  return path ? [...path, ...recent] : changes;
}

/** Indexes from the store, so that rebuilding is the same as writing. A damaged index does not stop new blocks. */
async function indexNextSegment(
  { chain, blobs, unlocked, onProblem }: WriterContext,
  head: ArchiveHead,
): Promise<ArchiveHead> {
  const snapshot = head.indexed < head.height && (await openSnapshot(blobs, head));
  if (!snapshot) return head;
  try {
    const { ranges, last } = await segmentAt(snapshot, Math.max(head.from, head.indexed + 1));
    const entries: Buffer[] = [];
    for (const range of ranges) entries.push(Buffer.concat((await snapshot.blocksOf(range)).map(indexEntriesOf)));
    const newKey = () => uniqueKey(`${archiveFolder(chain.chainId)}/index`, head.sequence);
    const { index, garbage } = await extendIndex(
      { blobs, unlocked, newKey, from: head.from },
      head.index,
      Buffer.concat(entries),
    );
    // The head of an earlier chain still names its own index.
    return {
      ...head,
      index,
      garbage: garbage.filter((key) => key.startsWith(archiveFolder(chain.chainId))),
      indexed: last,
    };
  } catch (error) {
    if (!(error instanceof ArchiveDamageError)) throw error;
    onProblem(error.message);
    return head;
  }
}

/** Ages count by the chain's time, so that a wrong clock on this machine deletes nothing. */
async function applyRetention({ blobs, config }: WriterContext, head: ArchiveHead): Promise<ArchiveHead> {
  const ago = (days: number) => Math.max(0, head.time - days * 86_400_000);
  const day = utcDayOf(ago(Math.min(config.personalData.retentionDays, config.retentionDays)));
  const expiredBefore = [day, head.expiredBefore].sort()[1]!;
  const cutoff = ago(config.retentionDays);
  const from = (await findHeightsAt(blobs, head, cutoff))?.first ?? head.from;
  if (from <= head.from) return { ...head, expiredBefore };
  const catalog = head.catalog.filter(({ last }) => last >= from);
  return { ...head, expiredBefore, from, catalog, forgottenUntil: Math.max(cutoff, head.forgottenUntil) };
}

/** Discards the index. The running archiver then builds it again from the blocks. */
export async function resetIndex(store: ObjectStore, unlocked: ObjectStore, chainId: string): Promise<void> {
  const head = await loadHead(store, chainId);
  if (!head) return;
  const reset = { ...head, sequence: head.sequence + 1, index: undefined, indexed: head.from - 1 };
  if (!(await commitHead(store, chainId, reset)))
    throw new StoreError("the archiver committed at the same time: try again");
  await removeBelow(unlocked, `${archiveFolder(chainId)}/index`, reset.sequence + 1);
}
