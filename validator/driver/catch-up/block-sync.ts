/**
 * Fetches blocks that this member missed: single chains that the core requests, ranges of final blocks when it is
 * behind, or a checkpoint when peers have pruned them. Blocks are accepted only if they lead to a certified one. The
 * chain's height and the oldest retained block are trusted only from members with more than F power.
 */
import { decodeBlocks, encodeFetchBlocks, type FetchBlocksReply } from "../../../protocol/codec/peer-requests.ts";
import type {
  Block,
  Certificate,
  Digest,
  Effect,
  Height,
  SeatIndex,
  Verified,
} from "../../../protocol/consensus/types.ts";
import { height as toHeight, zeroDigest } from "../../../protocol/consensus/types.ts";
import { verifyFinalization } from "../../../protocol/crypto/quorum-certificate-verification.ts";
import type { Membership } from "../chain/seat-mapping.ts";
import type { Network, PeerName } from "../io-interfaces.ts";
import type { Limits } from "../limits.ts";
import type { DriverContext } from "../options.ts";
import { askInTurn, awaitUnlessSlow, createPeerRanking, slowReplyMs } from "../peers/ranking.ts";
import { createPeerHeights } from "./peer-heights.ts";

export interface BlockSync {
  /** Performs the core's `fetch-blocks`. */
  fetch(effect: Extract<Effect, { kind: "fetch-blocks" }>): void;
  /** Requests the heights of a member that may be ahead. */
  probePeer(seat: SeatIndex): void;
  /** Newest final height according to members with more than F power. */
  readonly target: Height;
  stop(): void;
}

export interface BlockSyncOptions
  extends Pick<DriverContext, "clock" | "keys" | "state" | "feed" | "observe" | "penalizePeer" | "needsCheckpoint"> {
  /** The newest members known here, perhaps of a later epoch. */
  readonly membership: () => Membership;
  /** Returns the peer that holds the seat in this process's epoch; undefined for its own seat. */
  readonly peerAt: (seat: SeatIndex) => PeerName | undefined;
  readonly network: Pick<Network, "request">;
  /** Number of final blocks that wait for execution. */
  readonly backlog: () => number;
  readonly executed: () => Height;
  /**
   * Fetches, verifies and installs a peer's checkpoint above the height. Returns true if this member now runs from it.
   */
  readonly checkpoint: (peer: PeerName, above: Height) => Promise<boolean>;
  readonly limits: Pick<Limits, "replyBlocks" | "requestTimeoutMs" | "executionBacklog">;
  /** Called when a checkpoint could not be installed because of a disk fault. */
  readonly onFatal: (error: unknown) => void;
}

/** Peers asked for their heights when the core wants a chain and ranges go first. */
const maxProbes = 3;
/** Time without a new final or executed block after which all members are asked, ms. */
const stallTimeoutMs = 5_000;
const backlogPollMs = 20;

type Step =
  | { readonly by: "blocks"; readonly peer: PeerName }
  /** `above`: a checkpoint at or below this height would have to be followed by another one. */
  | { readonly by: "checkpoint"; readonly peer: PeerName; readonly above: Height };

/** Members are identified by peer name: an epoch may end before a reply arrives, and the seat may then be another's. */
export function createBlockSync(options: BlockSyncOptions): BlockSync {
  const { clock, network, membership, state, feed, observe, limits } = options;
  const claims = createPeerHeights(membership);
  const ranking = createPeerRanking<PeerName>(clock);
  /** Members being asked for their newest height. */
  const probing = new Set<PeerName>();
  /** Members that may help: they have been useful since their last answer about their height. */
  const candidates = new Set<PeerName>();
  /** Members without a useful checkpoint. */
  const refused = new Set<PeerName>();
  /** The core's requests by their tips, until it has stopped waiting for them. */
  const wanted = new Map<Digest, Extract<Effect, { kind: "fetch-blocks" }>>();
  /** True if ranges go before those requests. */
  let isPostponed = false;
  let syncing = false;
  let stopped = false;
  let lastHeight = state().finalized.height;
  let lastExecuted = options.executed();
  /** Returns whether ranges go first: they become final one by one, whereas a long chain has to be whole first. */
  const isBehind = () => claims.finalized - state().finalized.height > limits.replyBlocks;

  async function request(
    peer: PeerName,
    tip: Digest | undefined,
    above: Height,
  ): Promise<FetchBlocksReply | undefined> {
    const bytes = encodeFetchBlocks({ tip, above, limit: limits.replyBlocks, settled: false });
    const reply = await network.request(peer, "fetch-blocks", bytes, limits.requestTimeoutMs);
    if (reply.kind === "failed" || stopped) return undefined;
    const decoded = decodeReply(options, peer, reply.bytes);
    if (decoded) claims.recordClaim(peer, decoded);
    return decoded;
  }

  /** Fetches the chain to a certified block, whose hash authenticates every block before it. */
  async function fetchChain(effect: Extract<Effect, { kind: "fetch-blocks" }>): Promise<void> {
    const { likely, rest } = candidatesFor(effect, options);
    const peers = [...ranking.order(likely), ...ranking.order(rest)];
    forgetAnswered();
    wanted.set(effect.tip, effect);
    isPostponed = isBehind();
    if (isPostponed) return peers.slice(0, maxProbes).forEach(scheduleProbe);
    await askInTurn(clock, peers, state().pacemaker.roundTrip, async (peer) => {
      const reached = await awaitUnlessSlow(clock, fetchChainFrom(peer, effect.tip, effect.above));
      if (reached === undefined) ranking.recordReply(peer, false);
      return reached ?? false;
    });
  }

  function forgetAnswered(): void {
    for (const tip of wanted.keys())
      if (!state().fetchingBlocks.has(tip) || state().blocks.has(tip)) wanted.delete(tip);
  }

  function repeatRequests(): void {
    forgetAnswered();
    for (const effect of [...wanted.values()]) void fetchChain(effect);
  }

  /** Feeds the core the upper part of a peer's chain, or all. It asks for the rest. Returns false if there is none. */
  async function fetchChainFrom(peer: PeerName, tip: Digest, above: Height): Promise<boolean> {
    const reply = await request(peer, tip, above);
    const blocks = reply?.blocks ?? [];
    const isChainTo = blocks.at(-1)?.hash === tip;
    if (isChainTo) feed({ kind: "blocks", blocks, finalization: undefined });
    const isWhole = isChainTo && (blocks[0]?.header.height ?? 0) <= above + 1;
    // A peer that sends short replies is ranked lower.
    if (!isWhole && blocks.length < limits.replyBlocks) ranking.recordReply(peer, false);
    if (reply && reply.finalizedHeight > state().finalized.height) addCandidate(peer);
    return isChainTo;
  }

  function scheduleProbe(peer: PeerName): void {
    if (stopped || probing.has(peer)) return;
    probing.add(peer);
    const delayMs = ranking.backoffMs(peer);
    if (delayMs === 0) void requestHeights(peer);
    else clock.after(delayMs, () => void requestHeights(peer));
  }

  /** Asks for a member's heights. No block has the zero hash, so the answer carries nothing else. */
  async function requestHeights(peer: PeerName): Promise<void> {
    const reply = await request(peer, zeroDigest, state().finalized.height);
    probing.delete(peer);
    if (reply) addCandidate(peer);
  }

  function addCandidate(peer: PeerName): void {
    candidates.add(peer);
    if (!syncing && !stopped) runSync().catch(options.onFatal);
  }

  async function runSync(): Promise<void> {
    syncing = true;
    refused.clear();
    for (let step = chooseStep(); step && !stopped; step = chooseStep()) {
      if (step.by === "checkpoint") await syncCheckpoint(step);
      else if (!(await waitForExecution())) candidates.clear();
      else if (!(await syncRange(step.peer))) candidates.delete(step.peer);
    }
    syncing = false;
    // Members that have no range claim no longer chain. What one finalization makes final may not fit any.
    if (isPostponed && !isBehind()) repeatRequests();
  }

  function chooseStep(): Step | undefined {
    const peers = ranking.order([...candidates].filter((peer) => membership().seatOf(peer) !== undefined));
    const { height } = state().finalized;
    const needed = lowestNeeded(options);
    const holder = peers.find((peer) => {
      const claim = claims.of(peer);
      return claim !== undefined && claim.finalizedHeight > height && claim.lowestHeight <= needed;
    });
    const isPruned = claims.lowest > needed;
    const peer = isPruned || prefersCheckpoint() ? peers.find((each) => !refused.has(each)) : undefined;
    const recent = claims.finalized - 3 * membership().config.parameters.checkpointInterval;
    const above = toHeight(Math.max(0, isPruned ? claims.lowest - 2 : recent));
    if (peer !== undefined) return { by: "checkpoint", peer, above };
    return holder === undefined || options.needsCheckpoint ? undefined : { by: "blocks", peer: holder };
  }

  /** Returns whether no block can be executed here, or this is a learner, which need not execute old blocks. */
  function prefersCheckpoint(): boolean {
    const isFarBehind = claims.finalized - options.executed() > 2 * membership().config.parameters.checkpointInterval;
    return options.needsCheckpoint || (membership().self === undefined && isFarBehind);
  }

  async function syncCheckpoint({ peer, above }: Extract<Step, { by: "checkpoint" }>): Promise<void> {
    const jumped = await options.checkpoint(peer, above);
    ranking.recordReply(peer, jumped);
    if (jumped) refused.clear();
    else refused.add(peer);
  }

  /** Fetches a range of final blocks above the newest one held here. Returns false if the member was of no use. */
  async function syncRange(peer: PeerName): Promise<boolean> {
    const from = state().finalized.height;
    const requestedAt = clock.now().monotonic;
    const reply = await request(peer, undefined, from);
    // A finalization without blocks covers more blocks than fit a reply. The core requests their chain in parts.
    const tip = reply?.blocks.length === 0 ? reply.finalization : undefined;
    if (tip) feed({ kind: "certificate", from: undefined, certificate: tip });
    const isQuick = clock.now().monotonic - requestedAt < slowReplyMs;
    // The member's blocks came from elsewhere in the meantime.
    if (reply && reply.finalizedHeight <= state().finalized.height) return false;
    const isUseful = reply !== undefined && applyBlocks(peer, reply);
    const { height: to, closed } = state().finalized;
    const isWhole = closed || to >= Math.min(from + limits.replyBlocks, reply?.finalizedHeight ?? 0);
    ranking.recordReply(peer, isUseful && isQuick && isWhole);
    // Others may have a checkpoint by now.
    if (!isQuick || !isWhole) refused.clear();
    if (!isUseful) {
      const claimed = reply?.finalizedHeight;
      if (claimed) checkClaim(options, peer, claimed, await request(peer, undefined, toHeight(claimed - 1)));
      return false;
    }
    observe({ kind: "catch-up", from, to, source: "blocks" });
    // The chain is longer than the other members said when they were last asked, so they are asked again.
    if (reply.finalizedHeight > claims.finalized) for (const other of membership().others) scheduleProbe(other.peer);
    return true;
  }

  /** Feeds the core proven blocks that connect to the newest final one. Returns true if more is final afterwards. */
  function applyBlocks(peer: PeerName, reply: FetchBlocksReply): boolean {
    const { height, hash } = state().finalized;
    const finalization = verifyReplyFinalization(options, peer, reply);
    if (!finalization || !reply.blocks.some(({ header }) => header.parent === hash)) return false;
    feed({ kind: "blocks", blocks: reply.blocks, finalization });
    return state().finalized.height > height;
  }

  /** Waits while execution is behind or the next epoch has not begun. Returns false if execution stands still. */
  async function waitForExecution(): Promise<boolean> {
    let executed = options.executed();
    let since = clock.now().monotonic;
    while (options.backlog() > limits.executionBacklog || state().finalized.closed) {
      await new Promise<void>((resolve) => clock.after(backlogPollMs, resolve));
      if (stopped) return false;
      const now = clock.now().monotonic;
      if (options.executed() !== executed) [executed, since] = [options.executed(), now];
      else if (now - since > stallTimeoutMs) return false;
    }
    return true;
  }

  function checkProgress(): void {
    if (stopped) return;
    const { height } = state().finalized;
    const isStalled = height === lastHeight || (options.backlog() > 0 && options.executed() === lastExecuted);
    if (isStalled) for (const { peer } of membership().others) scheduleProbe(peer);
    // The core asks once, and again when its view changes. An epoch that has ended elsewhere has no more views.
    if (isStalled) repeatRequests();
    lastHeight = height;
    lastExecuted = options.executed();
    cancel = clock.after(stallTimeoutMs, checkProgress);
  }
  let cancel = clock.after(stallTimeoutMs, checkProgress);

  return {
    fetch: (effect) => void fetchChain(effect),
    probePeer(seat) {
      const peer = options.peerAt(seat);
      if (peer !== undefined) scheduleProbe(peer);
    },
    get target() {
      return claims.finalized;
    },
    stop() {
      stopped = true;
      cancel();
    },
  };
}

/** Returns the peers that the core expects to have the chain, and all others. */
function candidatesFor({ from }: Extract<Effect, { kind: "fetch-blocks" }>, options: BlockSyncOptions) {
  const likely = from.flatMap((seat) => options.peerAt(seat) ?? []);
  const others = options.membership().others.map(({ peer }) => peer);
  return { likely, rest: others.filter((peer) => !likely.includes(peer)) };
}

/**
 * Returns the lowest height of which peers have to give something: that of the first final block whose batches are not
 * all here, or the next one. Peers delete batches together with their blocks, so they cannot give what is older than
 * the blocks that they keep. A member that has everything and only executes slowly needs no checkpoint.
 */
function lowestNeeded({ state, executed }: Pick<BlockSyncOptions, "state" | "executed">): number {
  const { awaitedBatches, finalized } = state();
  let lowest = finalized.height + 1;
  for (const height of awaitedBatches.values()) if (height > executed()) lowest = Math.min(lowest, height);
  return lowest;
}

/** Decodes a member's reply. Penalizes the member and returns undefined if it is invalid. */
function decodeReply(
  { penalizePeer }: Pick<BlockSyncOptions, "penalizePeer">,
  peer: PeerName,
  bytes: Uint8Array,
): FetchBlocksReply | undefined {
  const reply = decodeBlocks(bytes);
  if (reply.kind === "ok" && isChain(reply.value.blocks)) return reply.value;
  penalizePeer(peer, reply.kind === "refused" ? reply.error.reason : "blocks that are no chain");
  return undefined;
}

/** Returns whether the blocks are ascending and hash-linked. */
export function isChain(blocks: readonly Block[]): boolean {
  return blocks.every((block, i) => i === 0 || block.header.parent === blocks[i - 1]?.hash);
}

/**
 * Checks the answer of a member that claimed a longer chain and sent none of it, when it is asked for the newest block
 * that it named: an honest one has that.
 */
function checkClaim(
  options: Pick<BlockSyncOptions, "keys" | "penalizePeer">,
  peer: PeerName,
  claimed: Height,
  reply: FetchBlocksReply | undefined,
): void {
  if (reply?.blocks[0]?.header.height === claimed) verifyReplyFinalization(options, peer, reply);
  // After it took a checkpoint, an honest member may keep only later blocks.
  else if (reply && reply.finalizedHeight >= claimed && reply.lowestHeight <= claimed)
    options.penalizePeer(peer, `it says that block ${claimed} is final, and has none`);
}

/** Returns the verified finalization of the last block; undefined if there is none. */
function verifyReplyFinalization(
  { keys, penalizePeer }: Pick<BlockSyncOptions, "keys" | "penalizePeer">,
  peer: PeerName,
  { blocks, finalization }: FetchBlocksReply,
): Verified<Certificate> | undefined {
  const last = blocks.at(-1);
  // A certificate of another epoch cannot be verified here, and is no sign of misbehaviour.
  if (last?.header.epoch !== keys().config.epoch) return undefined;
  const verified = verifyFinalization(keys(), last, finalization);
  if (!verified) penalizePeer(peer, "blocks that no finalization makes final");
  return verified;
}
