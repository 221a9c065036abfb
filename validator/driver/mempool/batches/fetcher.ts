/** Fetches batches that a block needs and this member lacks, from one likely holder after the other. */
import { type BatchPush, decodeBatches, encodeFetchBatches } from "../../../../protocol/codec/peer-requests.ts";
import { certifiedBatches } from "../../../../protocol/consensus/batch-index.ts";
import { newestExecuted, type State } from "../../../../protocol/consensus/state.ts";
import type { BatchReference, Digest, SeatIndex } from "../../../../protocol/consensus/types.ts";
import { powerOf } from "../../../../protocol/consensus/voting-power.ts";
import type { ChainView } from "../../chain/executed-state-view.ts";
import type { Membership } from "../../chain/seat-mapping.ts";
import type { DiskGuard } from "../../disk-fault-guard.ts";
import type { Network, PeerName, Reply } from "../../io-interfaces.ts";
import type { Limits } from "../../limits.ts";
import type { DriverContext } from "../../options.ts";
import { awaitUnlessSlow, createPeerRanking, type PeerRanking } from "../../peers/ranking.ts";
import type { BatchReceiver, CauseOf } from "./receiver.ts";
import type { Quotas } from "./storage-quotas.ts";
import { type BatchStore, referenceOf } from "./store.ts";

export interface BatchFetcher {
  /**
   * Gives the core these batches: those held here from the volume, the others from `from` first, then from everyone,
   * until held. Another call only adds holders.
   */
  fetch(batches: readonly Pick<BatchReference, "digest">[], from: readonly SeatIndex[]): void;
  /** Fetches a batch of a final block for which execution waits. */
  fetchFinal(batch: Pick<BatchReference, "digest">): void;
  /**
   * Handles a member's announcement that others hold a batch. The batch is fetched if it does not arrive by itself,
   * with a limited number of attempts, and at the expense of the member's quota, as if the member had pushed it.
   */
  announced(by: SeatIndex, digest: Digest, holders: readonly SeatIndex[]): void;
  /**
   * Fetches a batch of this member's zone that another member has attested, with a limited number of attempts. It is
   * charged like one that the member proposes: a faulty creator may have given it to that member alone.
   */
  attested(by: SeatIndex, digest: Digest): void;
  /**
   * Asks for the batches that the core awaits and for lost private payloads, and for no others any more. Called before
   * the core starts, also in a new epoch, where seats have new numbers and zones other members.
   */
  begin(): void;
  stop(): void;
}

type PatientParts = "view" | "isPatient" | "executed";

export interface BatchFetcherOptions
  extends Pick<DriverContext, "clock" | "membership" | "feed" | "onFatal" | "penalizePeer"> {
  readonly network: Pick<Network, "request">;
  readonly batches: BatchStore;
  /** Knows the newest members, perhaps of a later epoch. */
  readonly catchUp: () => { readonly memberDiscovery: { membership(): Membership } };
  readonly batchReceiver: BatchReceiver;
  readonly state: () => Pick<
    State,
    "rounds" | "blocks" | "finalized" | "fetchingBatches" | "finalBatches" | "awaitedBatches" | PatientParts
  >;
  readonly chain: () => Pick<ChainView, "zoneName">;
  readonly guard: Pick<DiskGuard, "persist" | "report">;
  readonly quotas: Pick<Quotas, "hasCapacity" | "leaderHasCapacity">;
  readonly limits: Pick<Limits, "replyBatches" | "requestTimeoutMs" | "batchBytes" | "batchPrivateBytes">;
}

/** Maximum concurrent requests, not counting slow ones. */
const maxConcurrency = 4;
/**
 * Maximum number of wanted batches. Beyond it the oldest is dropped, unless the core or the executor waits for it and
 * would not ask again. Execution requests the batches of final blocks when it reaches them.
 */
const maxWanted = 4_096;
/** Delay and maximum attempts for fetching an announced batch, which normally arrives by itself. */
const announcedDelayMs = 200;
const maxAnnouncedAttempts = 6;
/** Maximum number of outstanding batches announced by one member. */
const maxAnnouncedPerMember = 64;
/** Interval at which batches whose answer is under way are considered again, ms. */
const recheckMs = 50;
/** Open requests to a patient view's leader: enough for all batches of a block. */
const maxLeaderRequests = 24;
/** A member that is more blocks behind with execution is catching up, and would only load each leader in turn. */
const maxBlocksBehind = 128;
const initialBackoffMs = 20;
const maxBackoffMs = 2_000;
/** Maximum backoff for private payloads that seem lost: a holder may be offline for long. */
const maxLostBackoffMs = 600_000;

interface FetchState {
  readonly holders: Set<SeatIndex>;
  /** Members asked in this round; each is asked once a round. */
  readonly asked: Set<SeatIndex>;
  /** Members that answered without the batch or without a part of it. */
  readonly without: Set<SeatIndex>;
  /** Members that answered, failed to, or are late. */
  readonly tried: Set<SeatIndex>;
  /** True if its private payloads seem lost. The core then proceeds without them. */
  lost: boolean;
  attempts: number;
  /** True if execution waits for it. */
  final: boolean;
  busy: boolean;
  /** Monotonic time before which it is not requested again, ms. */
  notBefore: number;
  /** The member that announced the batch; undefined if a block needs it. */
  payer: PeerName | undefined;
  /** Name of the seat whose block needs it, if the core asked for it. */
  leader: string | undefined;
  /** The last view in which its leader was asked for it. */
  leaderAskedIn: number;
  /** True if no block needs it yet: `leader` has only attested it. */
  attested: boolean;
}

const newFetchState = (): FetchState => ({
  holders: new Set(),
  asked: new Set(),
  without: new Set(),
  tried: new Set(),
  lost: false,
  attempts: 0,
  final: false,
  busy: false,
  notBefore: 0,
  payer: undefined,
  leader: undefined,
  leaderAskedIn: 0,
  attested: false,
});

export function createBatchFetcher(options: BatchFetcherOptions): BatchFetcher {
  const { clock, batches, membership, batchReceiver, state, limits } = options;
  const ranking = createPeerRanking<SeatIndex>(clock);
  const wanted = new Map<Digest, FetchState>();
  /** Requests under way. */
  const requests = new Set<{ readonly seat: SeatIndex; isLate: boolean }>();
  let stopped = false;
  let cancelWake = () => {};

  const holderChooser = () => createHolderChooser(membership(), ranking, isSilent);
  const isSilent = (seat: SeatIndex) => requests.values().some((request) => request.seat === seat && request.isLate);

  /**
   * Notes that the member has had its chance to give these batches. Those of certified blocks whose private payloads
   * are lost are offered to the core, which could not go on without them. No block gets a quorum's votes for others.
   */
  function markTried(seat: SeatIndex, digests: readonly Digest[]): void {
    for (const digest of digests) {
      const entry = wanted.get(digest);
      entry?.tried.add(seat);
      if (!entry || entry.lost || batches.lacks(digest) === undefined) continue;
      if (membership().others.some((other) => !entry.tried.has(other.seat) && !isSilent(other.seat))) continue;
      if (!arePayloadsLost(membership(), entry.without)) continue;
      if (!isFinal(state(), digest) && !certifiedBatches(state()).has(digest)) continue;
      entry.lost = true;
      offerToCore(options, digest, true);
    }
  }

  function want(digest: Digest, holders: readonly SeatIndex[], change: Partial<FetchState>): void {
    const entry = wanted.get(digest) ?? newFetchState();
    for (const seat of holders) if (membership().seats[seat] !== undefined) entry.holders.add(seat);
    wanted.set(digest, Object.assign(entry, { notBefore: 0, payer: undefined, attested: false }, change));
    if (wanted.size <= maxWanted) return;
    const { fetchingBatches } = state();
    for (const [oldest, { final, lost }] of wanted)
      if (lost || (!final && !fetchingBatches.has(oldest))) return void wanted.delete(oldest);
  }

  function scheduleRequests(): void {
    cancelWake();
    const now = clock.now().monotonic;
    let earliest = Number.POSITIVE_INFINITY;
    const nextHolder = holderChooser();
    const groups = new Map<SeatIndex, Digest[]>();
    for (const [digest, entry] of wanted)
      if (batches.isHeld(digest) || !isNeeded(options, digest, entry)) wanted.delete(digest);
    for (const [seat, digests] of requestsToLeader(options, wanted, requests)) void fetchFrom(seat, digests);
    for (const [digest, entry] of wanted) {
      if (entry.busy) continue;
      // The batch has arrived from its author and is being verified, which takes a while for a large one.
      const waits = batchReceiver.isProcessing(digest) || isPostponed(options, digest, entry);
      const notBefore = waits ? now + initialBackoffMs : entry.notBefore;
      if (notBefore > now) {
        earliest = Math.min(earliest, notBefore);
        continue;
      }
      const seat = nextHolder(entry);
      if (seat === undefined) continue;
      const group = groups.get(seat) ?? [];
      if (group.length < limits.replyBatches) group.push(digest);
      groups.set(seat, group);
    }
    for (const [seat, digests] of groups) {
      const prompt = [...requests].filter(({ isLate }) => !isLate);
      if (prompt.length >= maxConcurrency) break;
      // An unresponsive member occupies at most half of the request slots, until it counts as slow.
      if (prompt.filter((request) => request.seat === seat).length < maxConcurrency / 2) void fetchFrom(seat, digests);
    }
    // A proposal may arrive while an answer is awaited, and its leader is then asked too.
    if (requests.size > 0) earliest = Math.min(earliest, now + recheckMs);
    if (Number.isFinite(earliest) && !stopped) cancelWake = clock.after(earliest - now, scheduleRequests);
  }

  async function fetchFrom(seat: SeatIndex, digests: readonly Digest[]): Promise<void> {
    const members = membership();
    const peer = peerAt(options, seat);
    if (peer === undefined) return;
    const request = { seat, isLate: false };
    requests.add(request);
    const { view, rounds } = state();
    const change = { busy: true, ...(rounds.get(view)?.leader === seat && { leaderAskedIn: view }) };
    for (const digest of digests) Object.assign(wanted.get(digest) ?? {}, change);
    // A reply may arrive after its batches were given up. Their announcer is still charged.
    const entries = new Map(digests.map((digest) => [digest, wanted.get(digest)]));
    const causeOf: CauseOf = (digest) => {
      const payer = (wanted.get(digest) ?? entries.get(digest))?.payer;
      return payer === undefined ? { kind: "needed", leader: entries.get(digest)?.leader } : { kind: "sent", payer };
    };
    const reply = requestFrom(options, peer, digests);
    const answer = reply.then((response) => handleReply(options, peer, digests, response, causeOf));
    // Only the peer's own time counts: checking a large answer may take longer.
    const isPrompt = (await awaitUnlessSlow(clock, reply)) !== undefined;
    request.isLate = !isPrompt;
    if (isPrompt) await answer;
    ranking.recordReply(seat, isPrompt && digests.some(batches.isHeld));
    if (members === membership()) advanceHolder(seat, digests);
    if (!isPrompt) {
      markTried(seat, digests);
      if (!stopped) scheduleRequests();
    }
    const answered = await answer;
    requests.delete(request);
    if (members === membership()) {
      for (const digest of answered) wanted.get(digest)?.without.add(seat);
      markTried(seat, digests);
    }
    if (!stopped) scheduleRequests();
  }

  /** Moves these batches on to the next member, or starts another round after a backoff. */
  function advanceHolder(seat: SeatIndex, digests: readonly Digest[]): void {
    const now = clock.now().monotonic;
    const nextHolder = holderChooser();
    for (const digest of digests) {
      const entry = wanted.get(digest);
      if (!entry) continue;
      entry.busy = false;
      entry.attempts += 1;
      entry.asked.add(seat);
      if ((entry.payer !== undefined || entry.attested) && entry.attempts >= maxAnnouncedAttempts)
        wanted.delete(digest);
      if (nextHolder(entry) !== undefined) continue;
      const rounds = Math.floor(entry.attempts / entry.asked.size);
      entry.asked.clear();
      entry.notBefore = now + Math.min(initialBackoffMs * 2 ** rounds, entry.lost ? maxLostBackoffMs : maxBackoffMs);
    }
  }

  const fetcher: BatchFetcher = {
    fetch(references, from) {
      for (const { digest } of references) {
        const isHeld = batches.isHeld(digest);
        if (!isHeld) want(digest, from, { lost: false, leader: state().fetchingBatches.get(digest) });
        if (isHeld || batches.lacks(digest) !== undefined)
          offerToCore(options, digest, isHeld, () => fetcher.fetch([{ digest }], from));
      }
      // A leader proposes at once, so the batch's push may be just behind the proposal.
      void clock.yield().then(() => stopped || scheduleRequests());
    },
    fetchFinal({ digest }) {
      if (!batches.isHeld(digest)) want(digest, [], { final: true });
      scheduleRequests();
    },
    ...createHintHandlers(options, wanted, (...asked) => {
      want(...asked);
      scheduleRequests();
    }),
    begin() {
      const lost = [...wanted].filter(([digest, entry]) => entry.lost && !state().awaitedBatches.has(digest));
      wanted.clear();
      for (const digest of state().awaitedBatches.keys()) want(digest, [], { lost: false });
      // Lost payloads must delay nothing urgent. If the core awaits them again, it must be notified again that they are
      // lost.
      for (const [digest, { attempts, notBefore }] of lost) want(digest, [], { lost: true, attempts, notBefore });
      scheduleRequests();
    },
    stop() {
      stopped = true;
      cancelWake();
    },
  };
  return fetcher;
}

/**
 * Returns the requests for all that keeps a patient member from voting, whoever else is being asked. A correct leader has
 * its block's batches and has executed those before, whereas faulty holders may answer slowly in turn.
 */
function requestsToLeader(
  options: BatchFetcherOptions,
  wanted: ReadonlyMap<Digest, FetchState>,
  open: ReadonlySet<{ readonly seat: SeatIndex }>,
): readonly (readonly [SeatIndex, readonly Digest[]])[] {
  const { state, membership, batchReceiver, limits } = options;
  const { isPatient, view, rounds, finalized } = state();
  const round = isPatient ? rounds.get(view) : undefined;
  if (!round?.proposal || round.own.notarize !== undefined || round.leader === membership().self) return [];
  if (finalized.height - (newestExecuted(state())?.height ?? 0) > maxBlocksBehind) return [];
  const isDue = ([digest, entry]: readonly [Digest, FetchState]) =>
    entry.leaderAskedIn !== view &&
    !(entry.lost || entry.attested || entry.payer !== undefined) &&
    !batchReceiver.isProcessing(digest) &&
    !isPostponed(options, digest, entry);
  const room = Math.max(0, maxLeaderRequests - [...open].filter(({ seat }) => seat === round.leader).length);
  const due = [...wanted].filter(isDue).map(([digest]) => digest);
  return inReplies(due, limits)
    .slice(0, room)
    .map((digests) => [round.leader, digests]);
}

/** Splits the digests into groups that one reply can answer. */
export function inReplies(digests: readonly Digest[], { replyBatches }: Pick<Limits, "replyBatches">): Digest[][] {
  return [...Map.groupBy(digests, (_, at) => Math.floor(at / replyBatches)).values()];
}

/**
 * Returns a function that gives the next member to ask for a batch: likely holders first, then the others, and members
 * that were of no use last. It ranks the members once, because a faulty leader can name hundreds of batches.
 */
function createHolderChooser(
  { self, others }: Membership,
  ranking: PeerRanking<SeatIndex>,
  isSilent: (seat: SeatIndex) => boolean,
) {
  let ranked: readonly SeatIndex[] | undefined;
  return ({ holders, asked }: FetchState): SeatIndex | undefined => {
    ranked ??= ranking.order(others.map(({ seat }) => seat));
    const isLeft = (seat: SeatIndex) => seat !== self && !asked.has(seat) && !isSilent(seat);
    return ranking.order([...holders.values().filter(isLeft), ...ranked.values().filter(isLeft).take(1)])[0];
  };
}

/** Handles what one member says of batches that no block needs yet, within that member's bounds. */
function createHintHandlers(
  { clock, membership, batches, quotas, limits }: BatchFetcherOptions,
  wanted: ReadonlyMap<Digest, FetchState>,
  request: (digest: Digest, holders: readonly SeatIndex[], change: Partial<FetchState>) => void,
): Pick<BatchFetcher, "announced" | "attested"> {
  const isFull = (isOwn: (entry: FetchState) => boolean) =>
    [...wanted.values()].filter(isOwn).length >= maxAnnouncedPerMember;
  const later = () => clock.now().monotonic + announcedDelayMs;
  return {
    announced(by, digest, holders) {
      const payer = membership().peerOf(by);
      if (payer === undefined || batches.isHeld(digest) || wanted.has(digest)) return;
      const largest = limits.batchBytes + limits.batchPrivateBytes;
      if (isFull((entry) => entry.payer === payer) || !quotas.hasCapacity(payer, largest)) return;
      request(digest, holders, { payer, notBefore: later() });
    },
    attested(by, digest) {
      const leader = membership().seats[by]?.member.id;
      if (leader === undefined) return;
      if (wanted.has(digest)) wanted.get(digest)?.holders.add(by);
      else if (!isFull((entry) => entry.attested && entry.leader === leader))
        request(digest, [by], { leader, attested: true, notBefore: later() });
    },
  };
}

/**
 * Returns whether the batch is still needed. Batches of a proposal that failed are not, nor are lost private payloads
 * once the log has dropped their batch.
 */
function isNeeded(
  { state, batches, quotas }: BatchFetcherOptions,
  digest: Digest,
  { final, payer, lost, attested, leader = "" }: FetchState,
): boolean {
  const isExecutable = batches.lacks(digest) !== undefined;
  if (lost) return isExecutable;
  if (attested) return quotas.leaderHasCapacity(leader);
  if ((final && !isExecutable) || payer !== undefined) return true;
  return state().fetchingBatches.has(digest) || isFinal(state(), digest);
}

/** Returns whether a final block has the batch. The core knows the newest of these, and all that it awaits. */
function isFinal({ finalBatches, awaitedBatches }: ReturnType<BatchFetcherOptions["state"]>, digest: Digest): boolean {
  return finalBatches.has(digest) || awaitedBatches.has(digest);
}

/**
 * Returns whether a batch has to wait because its leader is over quota. Once members with more than the faulty power
 * vote for the block, an honest one had the batch or quota for it. This does not wait for a certificate, which may need
 * this member's own vote.
 */
function isPostponed(
  { state, quotas, membership }: BatchFetcherOptions,
  digest: Digest,
  { leader, final }: FetchState,
): boolean {
  if (leader === undefined || final || quotas.leaderHasCapacity(leader)) return false;
  const { rounds, finalBatches } = state();
  if (finalBatches.has(digest) || certifiedBatches(state()).has(digest)) return false;
  const { config, totals } = membership();
  return !rounds.values().some(({ proposal, votes }) => {
    const block = proposal?.block;
    if (!block?.body.batches.some((batch) => batch.digest === digest)) return false;
    const voters = [...votes.notarize].filter(([, vote]) => vote.block === block.hash).map(([seat]) => seat);
    return powerOf(config, voters) > totals.fault;
  });
}

/**
 * Returns whether a batch's private payloads seem lost after all members were asked: its author may have withheld them,
 * or this member's zone may have changed since, which peers know. A quorum, this member included, must lack them, so
 * that a partitioned member never considers them lost. The zone has no say: every payment needs this member's votes.
 */
function arePayloadsLost({ config, totals, self }: Membership, without: ReadonlySet<SeatIndex>): boolean {
  return powerOf(config, self === undefined ? without : [...without, self]) >= totals.quorum;
}

/**
 * Returns the peer to ask for a seat. This epoch's member may be gone: then it is the seat's current holder or, if the
 * seat no longer exists, another of the newest members.
 */
function peerAt({ membership, catchUp }: BatchFetcherOptions, seat: SeatIndex): PeerName | undefined {
  const { others } = catchUp().memberDiscovery.membership();
  const id = membership().seats[seat]?.member.id;
  return (others.find(({ member }) => member.id === id) ?? others[seat % others.length])?.peer;
}

export function requestFrom(
  { network, limits }: Pick<BatchFetcherOptions, "network" | "limits">,
  peer: PeerName,
  digests: readonly Digest[],
) {
  const bytes = encodeFetchBatches({ digests, private: true, heights: [] });
  return network.request(peer, "fetch-batches", bytes, limits.requestTimeoutMs);
}

/** Returns the digests that the member's answer covers. An answer that grows too large is cut short. */
export async function handleReply(
  options: Pick<BatchFetcherOptions, "batchReceiver" | "penalizePeer">,
  peer: PeerName,
  digests: readonly Digest[],
  reply: Reply,
  causeOf: CauseOf,
): Promise<readonly Digest[]> {
  if (reply.kind === "failed") return [];
  const pushes = decodeBatches(reply.bytes);
  if (pushes.kind === "ok")
    return digests.slice(0, await receiveBatches(options, peer, digests, pushes.value, causeOf));
  // The seat may be another member's by now.
  options.penalizePeer(peer, pushes.error.reason);
  return digests;
}

/**
 * Returns how many of the digests the reply covers: up to the last batch in it, or all if it is empty. An invalid reply
 * covers all, and is read no further.
 */
async function receiveBatches(
  { batchReceiver, penalizePeer }: Pick<BatchFetcherOptions, "batchReceiver" | "penalizePeer">,
  peer: PeerName,
  digests: readonly Digest[],
  pushes: readonly BatchPush[],
  causeOf: CauseOf,
): Promise<number> {
  let last = -1;
  for (const push of pushes) {
    const isWanted = (digest: Digest) => {
      last = Math.max(last, digests.indexOf(digest));
      return digests.includes(digest);
    };
    const received = await batchReceiver.receiveFetched(push, isWanted, causeOf);
    if (received.kind === "held" || !received.byzantine) continue;
    penalizePeer(peer, received.reason);
    return digests.length;
  }
  return last < 0 ? digests.length : last + 1;
}

/**
 * Notifies the core of a stored batch, as held or without its private payloads. After a restart the core does not know
 * a batch whose payments were all executed from others, and would never vote for a block with it.
 *
 * `onLacking`: called instead if private payloads of a batch that counted as held are missing. After a restart only
 * reading the batch shows that.
 */
function offerToCore(
  { batches, chain, feed, guard, onFatal }: BatchFetcherOptions,
  digest: Digest,
  isHeld: boolean,
  onLacking?: () => void,
): void {
  const offered = batches.load(digest).then(async (stored) => {
    const zone = stored && chain().zoneName(stored.batch.zone);
    if (!stored || zone === undefined) return;
    if (isHeld && onLacking && !batches.isHeld(digest)) return onLacking();
    // An old block may have ordered it, and the log would soon drop it.
    await guard.persist([{ kind: "batch", digest, bytes: stored.batch.bytes }]);
    const batch = referenceOf(stored.batch, zone);
    feed(
      isHeld ? { kind: "batch-held", batch, creator: undefined, isBorrowed: true } : { kind: "batch-partial", batch },
    );
  });
  offered.catch((error: unknown) => guard.report(error) || onFatal(error));
}
