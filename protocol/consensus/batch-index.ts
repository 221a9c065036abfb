/** The index of batches: which are held here and may be proposed, and which a block still needs. */
import { ancestry, batchesOf, batchHeightsOf, countPayments, maxBlockPayments } from "./block-tree.ts";
import { interleaveRoundRobin } from "./fair-interleaving.ts";
import {
  type Draft,
  ignoreInput,
  maxIndexedBatches,
  overdueEverywhereAfterMs,
  type PayloadEntry,
  roundOf,
  type State,
} from "./state.ts";
import type { BatchReference, Block, Digest, Height, Input, SeatIndex } from "./types.ts";
import { powerOf } from "./voting-power.ts";

/**
 * Size above which a batch is proposed only once a quorum holds it, bytes. Such batches take members a while to fetch
 * and check; a member votes only when it holds them, and every payment in the block waits meanwhile.
 */
const largeBatchBytes = 64 * 1024;
/**
 * Time after which a large batch is proposed although no quorum is known to hold it, ms. Members that lack it then
 * fetch it.
 */
const largeBatchTimeoutMs = 1_000;

export const isLargeBatch = ({ bytes }: Pick<BatchReference, "bytes">): boolean => bytes > largeBatchBytes;

type BatchInput = Extract<Input, { kind: `batch-${string}` }>;

export function handleBatchInput(draft: Draft, input: BatchInput): void {
  if (input.kind === "batch-held") onBatchHeld(draft, input);
  else if (input.kind === "batch-partial") onBatchPartial(draft, input.batch);
  else if (input.kind === "batch-hinted") onBatchHinted(draft, input.digest, input.holders);
  else if (input.kind === "batch-certified") onBatchCertified(draft, input);
  else draft.state.payload = without(draft.state.payload, [input.digest]);
}

/**
 * Adds a batch that is durable here. Its creator counts as a holder too, because it stores a batch while it sends it. A
 * batch fetched for a block is charged to the block's proposer, and always finds a place.
 */
function onBatchHeld(draft: Draft, input: Extract<Input, { kind: "batch-held" }>): void {
  const { batch, creator } = input;
  // A zone's members have signed that they keep its batch until it is ordered.
  const isBorrowed = input.isBorrowed === true && batch.zone === "";
  const { state, time } = draft;
  const { digest } = batch;
  if (state.awaitedBatches.has(digest)) state.awaitedBatches = without(state.awaitedBatches, [digest]);
  const proposer = state.fetchingBatches.get(digest);
  // The search is over whatever becomes of the batch, so that a later block can ask for it again.
  if (proposer !== undefined) stopFetching(state, [digest]);
  if (state.finalBatches.has(digest)) {
    if (proposer === undefined) return ignoreInput(draft, "batch-already-final");
    state.repeatedBatches = new Set(state.repeatedBatches).add(digest);
    return;
  }
  const known = state.payload.get(digest);
  if (known && (isBorrowed || !known.isBorrowed)) return ignoreInput(draft, "batch-already-held");
  const maker = creator === undefined ? (proposer ?? "") : memberId(state, creator);
  if (!known && !ensureCapacity(draft, maker, proposer !== undefined)) {
    forgetUnindexed(draft, { batch, maker });
    return ignoreInput(draft, "payload-index-full");
  }
  const holders = new Set([state.self, creator].filter((seat) => seat !== undefined));
  // A small batch is already on its way to the others, and arrives about when the proposal does.
  const dueAt = time.monotonic + (isLargeBatch(batch) ? largeBatchTimeoutMs : 0);
  const entry = { batch, maker, isBorrowed, holders, readyAt: dueAt, dueAt };
  setEntry(draft, withReadiness(state, entry, time.monotonic));
  if (batch.zone !== "") draft.effects.push({ kind: "certify-batch", batch });
}

/** Makes a zone's batch proposable. No leader is to blame for the time that the zone took. */
function onBatchCertified(draft: Draft, input: Extract<Input, { kind: "batch-certified" }>): void {
  const known = draft.state.payload.get(input.digest);
  if (!known) return ignoreInput(draft, "certificate-of-unknown-batch");
  const now = draft.time.monotonic;
  setEntry(draft, {
    ...known,
    batch: { ...known.batch, certificate: input.certificate },
    certifiedIn: input.epoch,
    readyAt: Math.max(known.readyAt, now),
    dueAt: Math.max(known.dueAt, now),
  });
}

const awaitsZone = ({ config }: State, { batch, certifiedIn }: PayloadEntry): boolean =>
  batch.zone !== "" && certifiedIn !== config.epoch;

/** Notes that only private payloads of a batch are missing. They are still fetched. */
function onBatchPartial(draft: Draft, batch: BatchReference): void {
  const { state } = draft;
  if (!state.fetchingBatches.has(batch.digest)) return ignoreInput(draft, "batch-not-needed");
  state.partialBatches = new Map(state.partialBatches).set(batch.digest, batch);
}

function stopFetching(state: Draft["state"], digests: Iterable<Digest>): void {
  const all = [...digests];
  state.fetchingBatches = without(state.fetchingBatches, all);
  if (state.partialBatches.size > 0) state.partialBatches = without(state.partialBatches, all);
}

const memberId = ({ config }: State, seat: SeatIndex) => config.members[seat]?.id ?? "";

function without<K, V>(map: ReadonlyMap<K, V>, keys: Iterable<K>): ReadonlyMap<K, V> {
  const rest = new Map(map);
  for (const key of keys) rest.delete(key);
  return rest;
}

/**
 * Frees capacity for a batch of this member. A full index evicts the newest batch of the member with the most. Returns
 * false if that is `maker` itself, unless a block needs the batch (`isNeeded`). Batches that blocks need are never
 * evicted: if there are no others, the index grows by as many as the blocks in memory name.
 */
function ensureCapacity(draft: Draft, maker: string, isNeeded: boolean): boolean {
  const { state } = draft;
  if (state.payload.size < maxIndexedBatches) return true;
  const needed = certifiedBatches(state);
  for (const { digest } of roundOf(state, state.view).proposal?.block.body.batches ?? []) needed.add(digest);
  const others = [...state.payload.values()].filter(({ batch }) => !needed.has(batch.digest));
  const counts = new Map<string, number>();
  for (const entry of others) counts.set(entry.maker, (counts.get(entry.maker) ?? 0) + 1);
  const [[fullest] = [maker]] = [...counts].sort(([, a], [, b]) => b - a);
  if (fullest === maker && !isNeeded) return false;
  const dropped = others.findLast((entry) => entry.maker === fullest);
  if (!dropped) return true;
  state.payload = without(state.payload, [dropped.batch.digest]);
  draft.effects.push({ kind: "observe", event: { kind: "batch-dropped", maker: fullest } });
  forgetUnindexed(draft, dropped);
  return true;
}

/**
 * Has the driver forget another member's batch for which the index has no room. A payment that is sent again would
 * otherwise wait for that batch, which no correct member may ever propose. A zone's members have signed for its batches.
 */
function forgetUnindexed({ state, effects }: Draft, entry: Pick<PayloadEntry, "batch" | "maker">): void {
  if (entry.batch.zone === "" && !isOwn(state, entry))
    effects.push({ kind: "drop-batches", digests: [entry.batch.digest] });
}

/** Returns the batches of blocks above the finalized one that are certified, or that a certified block builds on. */
export function certifiedBatches({
  rounds,
  blocks,
  finalized,
}: Pick<State, "rounds" | "blocks" | "finalized">): Set<Digest> {
  const seen = new Set<Block>();
  for (const { notarization, finalization } of rounds.values()) {
    const proof = notarization ?? finalization;
    let block = proof && blocks.get(proof.block);
    while (block && block.header.view > finalized.view && !seen.has(block)) {
      seen.add(block);
      block = blocks.get(block.header.parent);
    }
  }
  return batchesOf([...seen]);
}

/**
 * Records members' claims to hold a batch. They are only hints: a leader proposes nothing that it does not hold itself.
 */
function onBatchHinted(draft: Draft, digest: Digest, seats: readonly SeatIndex[]): void {
  const { state, time } = draft;
  const known = state.payload.get(digest);
  if (!known) return ignoreInput(draft, "hint-of-unknown-batch");
  if (known.dueAt <= time.monotonic) return;
  const holders = new Set([...known.holders, ...seats.filter((seat) => seat < state.config.members.length)]);
  if (holders.size === known.holders.size) return;
  setEntry(draft, withReadiness(state, { ...known, holders }, time.monotonic));
}

function withReadiness({ config, totals }: State, entry: PayloadEntry, now: number): PayloadEntry {
  const isSpread = powerOf(config, entry.holders) >= totals.quorum;
  return isSpread ? { ...entry, readyAt: Math.min(entry.readyAt, now) } : entry;
}

function setEntry(draft: Draft, entry: PayloadEntry): void {
  draft.state.payload = new Map(draft.state.payload).set(entry.batch.digest, entry);
}

/**
 * Returns whether all batches of a proposed block are durable here (rule 4), if need be without their private payloads:
 * a member that withholds these from a few would otherwise stop every leader. A batch that a final block ordered does
 * not count: its bytes are deleted with that block, so soon no member might have them. Honest leaders do not order a
 * batch twice.
 */
export const isPayloadHeld = ({ payload, partialBatches }: State, { body }: Block): boolean =>
  body.batches.every(({ digest }) => payload.has(digest) || partialBatches.has(digest));

/** Returns the block without batches that a final block ordered before, as far as this member remembers. */
export function withoutRepeated({ finalBatches }: State, block: Block): Block {
  const batches = block.body.batches.filter(({ digest }) => !finalBatches.has(digest));
  return batches.length === block.body.batches.length ? block : { ...block, body: { ...block.body, batches } };
}

/** Returns whether a final block that is not settled yet ordered the batch: the log has it, unless it is awaited. */
const isRecent = ({ coverage, finalBatches }: State, digest: Digest): boolean =>
  (finalBatches.get(digest) ?? 0) > coverage.settled;

const isHeld = ({ payload, repeatedBatches }: State, digest: Digest) =>
  payload.has(digest) || repeatedBatches.has(digest);

/** Returns whether all payments of a notarized block are durable here (rule 3), also those that an earlier one has. */
export const arePaymentsHeld = (state: State, { body }: Block): boolean =>
  body.batches.every(
    ({ digest }) => isHeld(state, digest) || (isRecent(state, digest) && !state.awaitedBatches.has(digest)),
  );

/**
 * Forgets the awaited batches up to a height that was executed: execution had them, or a checkpoint replaces them.
 * Those that are lacking a private part stay.
 */
export function pruneAwaitedBatches({ state }: Draft, executed: Height, lacking: readonly Digest[]): void {
  if (state.awaitedBatches.size === 0) return;
  const isAwaited = ([digest, height]: readonly [Digest, Height]) => height > executed || lacking.includes(digest);
  state.awaitedBatches = new Map([...state.awaitedBatches].filter(isAwaited));
}

/** Fetches the batches of a block that are not held, each once. `from` are the likeliest holders. */
export function fetchMissingBatches(draft: Draft, block: Block, from: readonly SeatIndex[]): void {
  const { state } = draft;
  const missing = block.body.batches.filter(
    ({ digest }) => !isHeld(state, digest) && !state.fetchingBatches.has(digest) && !isRecent(state, digest),
  );
  if (missing.length === 0) return;
  const fetching = new Map(state.fetchingBatches);
  for (const { digest } of missing) fetching.set(digest, memberId(state, block.header.proposer));
  state.fetchingBatches = fetching;
  draft.effects.push({ kind: "fetch-batches", batches: missing, from });
}

/**
 * Stops waiting for batches that no certified block names, and forgets repeated ones. Called when the current view
 * ends; the batches may never have existed.
 */
export function pruneUnneededBatches(draft: Draft): void {
  const { state, effects } = draft;
  if (state.fetchingBatches.size + state.repeatedBatches.size === 0) return;
  const needed = certifiedBatches(state);
  state.repeatedBatches = state.repeatedBatches.intersection(needed);
  const forgotten = [...state.fetchingBatches.keys()].filter((digest) => !needed.has(digest));
  if (forgotten.length === 0) return;
  stopFetching(state, forgotten);
  const { leader, view } = roundOf(state, state.view);
  effects.push({ kind: "observe", event: { kind: "withheld", view, leader, batches: forgotten.length } });
}

/**
 * Notes that a quorum gave up on this member's own block. If other blocks became final since the last time, the network
 * works, and others may have refused a batch: an old block ordered it, which this member forgot when it restarted.
 */
export function recordRefusal({ state, time }: Draft, { body }: Block): void {
  const at = state.finalized.height;
  const payload = new Map(state.payload);
  for (const { digest } of body.batches) {
    const entry = payload.get(digest);
    // Until every member gives the batch the full timeout, faulty ones can make any block with it fail.
    if (!entry || entry.dueAt + overdueEverywhereAfterMs > time.monotonic) continue;
    state.isQuotaInDoubt ||= !isOwn(state, entry);
    if (entry.refused?.at !== at)
      payload.set(digest, { ...entry, refused: { times: (entry.refused?.times ?? 0) + 1, at } });
  }
  state.payload = payload;
}

const isOwn = (state: State, { maker }: Pick<PayloadEntry, "maker">): boolean =>
  state.self !== undefined && maker === memberId(state, state.self);

/**
 * Returns the batches for this member's next block. If the others refused its last one, its quota as a leader may be used
 * up. Its own batches need none, because it has pushed them.
 */
export function withinQuota(state: State, entries: readonly PayloadEntry[]): readonly PayloadEntry[] {
  const own = state.isQuotaInDoubt ? entries.filter((entry) => isOwn(state, entry)) : [];
  return own.length > 0 ? own : entries;
}

/**
 * Returns whether a refused batch is left out for now: from the second refusal on for two blocks of each member, then
 * for twice as many each time. An accepted batch that only this member still holds is ordered all the same.
 */
function isBackedOff({ config, finalized }: State, { refused }: PayloadEntry): boolean {
  if (!refused || refused.times < 2) return false;
  return finalized.height < refused.at + config.members.length * 2 ** Math.min(refused.times - 1, maxDoublings);
}

const maxDoublings = 5;

/** Returns whether only a leader is missing for this batch to be ordered. */
export const isOrderable = (state: State, entry: PayloadEntry): boolean =>
  !entry.isBorrowed && !awaitsZone(state, entry) && !isBackedOff(state, entry);

/** Returns the proposable batches that no block between the finalized one and `tip` orders, in order of arrival. */
export function unorderedBatches(state: State, tip: Digest): readonly PayloadEntry[] {
  if (state.reserveOnly) return [];
  const chain = ancestry(state, tip);
  if (chain.kind !== "whole") return [];
  const ordered = batchesOf(chain.blocks);
  return [...state.payload.values()].filter((entry) => !ordered.has(entry.batch.digest) && isOrderable(state, entry));
}

/**
 * Returns since when a batch can be proposed on top of `tip`, in monotonic milliseconds: in the future if the first
 * is a large one that too few members hold yet, undefined if there is none (internals/consensus.md, Idling).
 */
export const proposableSince = (state: State, tip: Digest) =>
  earliest(unorderedBatches(state, tip), ({ readyAt }) => readyAt);

/** Like `proposableSince`, but for view timers: by this time a correct leader has proposed the batch. */
export const dueSince = (state: State, tip: Digest) => earliest(unorderedBatches(state, tip), ({ dueAt }) => dueAt);

const earliest = (entries: readonly PayloadEntry[], moment: (entry: PayloadEntry) => number): number | undefined =>
  entries.length === 0 ? undefined : Math.min(...entries.map(moment));

/** Bytes of a block for zones' certificates. The rest of `maxBodyLength` may be full of batches and governance. */
const maxCertificateBytes = 24 * 1024;

/** Returns at least the encoded size of the batch's certificate: signatures, bitmap and its length. */
const certificateBytes = ({ batch: { certificate } }: PayloadEntry): number =>
  certificate ? certificate.signature.length + (certificate.signers.at(-1) ?? 0) / 8 + 3 : 0;

/**
 * Selects what fits into a block, up to `maxBatches`: round robin by creator, so that one member's backlog does not
 * delay the others' payments.
 */
export function selectBatches(entries: readonly PayloadEntry[], maxBatches: number): readonly PayloadEntry[] {
  const allFit = entries.length <= maxBatches && countPayments(entries.map(({ batch }) => batch)) <= maxBlockPayments;
  if (allFit && entries.reduce((sum, entry) => sum + certificateBytes(entry), 0) <= maxCertificateBytes) return entries;
  const left = { payments: maxBlockPayments, bytes: maxCertificateBytes };
  const selected = interleaveRoundRobin(entries, ({ maker }) => maker).filter((entry) => {
    const fits = entry.batch.payments <= left.payments && certificateBytes(entry) <= left.bytes;
    if (fits) {
      left.payments -= entry.batch.payments;
      left.bytes -= certificateBytes(entry);
    }
    return fits;
  });
  return selected.slice(0, maxBatches);
}

/** Drops the borrowed batches that were due long ago, unless a block that may still become final names them. */
export function dropBorrowedBatches({ state, time, effects }: Draft): void {
  const isStale = ({ isBorrowed, dueAt }: PayloadEntry) => isBorrowed && dueAt + borrowedForMs <= time.monotonic;
  const stale = new Set([...state.payload.values().filter(isStale)].map(({ batch }) => batch.digest));
  if (stale.size === 0) return;
  const named = batchesOf([...state.blocks.values()].filter(({ header }) => header.view > state.finalized.view));
  const digests = [...stale.difference(named)];
  state.payload = without(state.payload, digests);
  if (digests.length > 0) effects.push({ kind: "drop-batches", digests });
}

/** How long a borrowed batch is kept, ms. Another leader may soon name it again. */
const borrowedForMs = 60_000;

/** Drops the batches of final blocks and remembers their digests, so that late copies are recognized. */
export function dropFinalBatches(draft: Draft, blocks: readonly Block[]): void {
  const { state } = draft;
  const digests = batchesOf(blocks);
  if (digests.size === 0) return;
  const awaited = batchHeightsOf(blocks).filter(([digest]) => !isHeld(state, digest) && !isRecent(state, digest));
  if (awaited.length > 0) state.awaitedBatches = new Map([...state.awaitedBatches, ...awaited]);
  state.payload = without(state.payload, digests);
  stopFetching(state, digests);
  state.finalBatches = state.finalBatches.with(batchHeightsOf(blocks));
}
