/**
 * Fetches blocks that this member missed: single chains that the core asks for, ranges of final blocks when it is
 * behind, or a checkpoint when peers no longer keep such old blocks. Blocks are taken only if they lead to a certified
 * one. The chain's height and the oldest block kept anywhere are believed only from members with more than F power.
 */
import { decodeBlocks, encodeFetchBlocks, type FetchBlocksReply } from "../../../protocol/codec/exchange.ts";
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
import { verifyFinalization } from "../../../protocol/crypto/certificates.ts";
import type { Limits } from "../limits.ts";
import type { Membership } from "../membership.ts";
import type { Common } from "../options.ts";
import type { Network, PeerName } from "../ports.ts";
import { createStanding, inTime, lateMs } from "../standing.ts";
import { createClaims } from "./claims.ts";

export interface Blocks {
  /** Performs the core's `fetch-blocks`. */
  fetch(effect: Extract<Effect, { kind: "fetch-blocks" }>): void;
  /** Asks a member that may have more of the chain. */
  ask(seat: SeatIndex): void;
  /** Newest final height according to members with more than F power. */
  readonly target: Height;
  stop(): void;
}

export interface BlocksOptions extends Pick<Common, "clock" | "keys" | "state" | "feed" | "observe" | "penalizePeer"> {
  /** The newest members known here, perhaps of a later epoch. */
  readonly membership: () => Membership;
  /** Returns who has the seat in this process's epoch; undefined for its own. */
  readonly peerAt: (seat: SeatIndex) => PeerName | undefined;
  readonly network: Pick<Network, "request">;
  /** Number of final blocks that wait for execution. */
  readonly backlog: () => number;
  readonly executed: () => Height;
  /** Fetches, verifies and installs a peer's checkpoint above the height. Returns true if this member stands on it. */
  readonly checkpoint: (peer: PeerName, above: Height) => Promise<boolean>;
  readonly limits: Pick<Limits, "replyBlocks" | "requestTimeoutMs" | "executionBacklog">;
  /** Called when a checkpoint could not be installed because of a disk fault. */
  readonly onFatal: (error: unknown) => void;
}

/** Peers asked for one chain before the core has to ask again. */
const attempts = 3;
/** Time without a new final or executed block after which all members are asked, ms. */
const silenceMs = 5_000;
const pauseMs = 20;

type Step =
  | { readonly by: "blocks"; readonly peer: PeerName }
  /** `above`: a checkpoint at or below this height would have to be followed by another one. */
  | { readonly by: "checkpoint"; readonly peer: PeerName; readonly above: Height };

/** Members are told apart by their names: an epoch may end before an answer comes, and then a seat is another's. */
export function createBlocks(options: BlocksOptions): Blocks {
  const { clock, network, membership, state, feed, observe, limits } = options;
  const claims = createClaims(membership);
  const standing = createStanding<PeerName>(clock);
  /** Members being asked for their newest height. */
  const asking = new Set<PeerName>();
  /** Members that may help: they have been useful since their last answer about their height. */
  const open = new Set<PeerName>();
  /** Members without a useful checkpoint. */
  const refused = new Set<PeerName>();
  /** The chain that the core asked for last, and whether ranges go first. */
  let wanted: Extract<Effect, { kind: "fetch-blocks" }> | undefined;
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
    const given = read(options, peer, reply.bytes);
    if (given) claims.heard(peer, given);
    return given;
  }

  /** Fetches the chain to a certified block, whose hash vouches for every block before it. */
  async function chainTo(effect: Extract<Effect, { kind: "fetch-blocks" }>): Promise<void> {
    const likely = effect.from.flatMap((seat) => options.peerAt(seat) ?? []);
    const others = membership().others.map(({ peer }) => peer);
    const rest = others.filter((peer) => !likely.includes(peer));
    const peers = [...standing.order(likely), ...standing.order(rest)].slice(0, attempts);
    [wanted, isPostponed] = [effect, isBehind()];
    if (isPostponed) return peers.forEach(ask);
    for (const peer of peers) {
      const reached = await inTime(clock, reach(peer, effect.tip, effect.above));
      if (reached) return;
      if (reached === undefined) standing.answered(peer, false);
    }
  }

  /** Feeds the core the upper part of a peer's chain, or all. It asks for the rest. Returns false if there is none. */
  async function reach(peer: PeerName, tip: Digest, above: Height): Promise<boolean> {
    const reply = await request(peer, tip, above);
    const blocks = reply?.blocks ?? [];
    const isChainTo = blocks.at(-1)?.hash === tip;
    if (isChainTo) feed({ kind: "blocks", blocks, finalization: undefined });
    const isWhole = isChainTo && (blocks[0]?.header.height ?? 0) <= above + 1;
    // Who gives little at a time is asked after the others.
    if (!isWhole && blocks.length < limits.replyBlocks) standing.answered(peer, false);
    if (reply && reply.finalizedHeight > state().finalized.height) consider(peer);
    return isChainTo;
  }

  function ask(peer: PeerName): void {
    if (stopped || asking.has(peer)) return;
    asking.add(peer);
    const pause = standing.pause(peer);
    if (pause === 0) void hear(peer);
    else clock.after(pause, () => void hear(peer));
  }

  /** Asks for a member's heights. No block has the zero hash, so the answer carries nothing else. */
  async function hear(peer: PeerName): Promise<void> {
    const reply = await request(peer, zeroDigest, state().finalized.height);
    asking.delete(peer);
    if (reply) consider(peer);
  }

  function consider(peer: PeerName): void {
    open.add(peer);
    if (!syncing && !stopped) run().catch(options.onFatal);
  }

  async function run(): Promise<void> {
    syncing = true;
    refused.clear();
    for (let step = next(); step && !stopped; step = next()) {
      if (step.by === "checkpoint") await jump(step);
      else if (!(await room())) open.clear();
      else if (!(await range(step.peer))) open.delete(step.peer);
    }
    syncing = false;
    // Members that have no range claim no longer chain. What one finalization makes final may not fit any.
    if (wanted && isPostponed && !isBehind()) void chainTo(wanted);
  }

  function next(): Step | undefined {
    const peers = standing.order([...open].filter((peer) => membership().seatOf(peer) !== undefined));
    const { height } = state().finalized;
    const needed = lowestNeeded(options);
    const keeper = peers.find((peer) => {
      const claim = claims.of(peer);
      return claim !== undefined && claim.finalizedHeight > height && claim.lowestHeight <= needed;
    });
    const isGone = claims.lowest > needed;
    const peer = isGone || isFar() ? peers.find((each) => !refused.has(each)) : undefined;
    const recent = claims.finalized - 3 * membership().config.parameters.checkpointInterval;
    const above = toHeight(Math.max(0, isGone ? claims.lowest - 2 : recent));
    if (peer !== undefined) return { by: "checkpoint", peer, above };
    return keeper === undefined ? undefined : { by: "blocks", peer: keeper };
  }

  /** Returns whether this is a learner with a newer checkpoint ahead. It need not execute the blocks before that. */
  function isFar(): boolean {
    const { self, config } = membership();
    return self === undefined && claims.finalized - options.executed() > 2 * config.parameters.checkpointInterval;
  }

  async function jump({ peer, above }: Extract<Step, { by: "checkpoint" }>): Promise<void> {
    const jumped = await options.checkpoint(peer, above);
    standing.answered(peer, jumped);
    if (jumped) refused.clear();
    else refused.add(peer);
  }

  /** Fetches a range of final blocks above the newest one held here. Returns false if the member was of no use. */
  async function range(peer: PeerName): Promise<boolean> {
    const from = state().finalized.height;
    const asked = clock.now().monotonic;
    const reply = await request(peer, undefined, from);
    // Alone, it makes more blocks final than fit an answer. The core asks for their chain in parts.
    const tip = reply?.blocks.length === 0 ? reply.finalization : undefined;
    if (tip) feed({ kind: "certificate", from: undefined, certificate: tip });
    const isQuick = clock.now().monotonic - asked < lateMs;
    // The member's blocks came from elsewhere in the meantime.
    if (reply && reply.finalizedHeight <= state().finalized.height) return false;
    const isUseful = reply !== undefined && take(peer, reply);
    const { height: to, closed } = state().finalized;
    const isWhole = closed || to >= Math.min(from + limits.replyBlocks, reply?.finalizedHeight ?? 0);
    standing.answered(peer, isUseful && isQuick && isWhole);
    // Others may have a checkpoint by now.
    if (!isQuick || !isWhole) refused.clear();
    if (!isUseful) {
      const claimed = reply?.finalizedHeight;
      if (claimed) checkClaim(options, peer, claimed, await request(peer, undefined, toHeight(claimed - 1)));
      return false;
    }
    observe({ kind: "catch-up", from, to, source: "blocks" });
    // The chain is longer than the other members said when they were last asked, so they are asked again.
    if (reply.finalizedHeight > claims.finalized) for (const other of membership().others) ask(other.peer);
    return true;
  }

  /** Feeds the core proven blocks that connect to the newest final one. Returns true if more is final afterwards. */
  function take(peer: PeerName, reply: FetchBlocksReply): boolean {
    const { height, hash } = state().finalized;
    const finalization = certified(options, peer, reply);
    if (!finalization || !reply.blocks.some(({ header }) => header.parent === hash)) return false;
    feed({ kind: "blocks", blocks: reply.blocks, finalization });
    return state().finalized.height > height;
  }

  /** Waits while execution is behind or the next epoch has not begun. Returns false if execution stands still. */
  async function room(): Promise<boolean> {
    let executed = options.executed();
    let since = clock.now().monotonic;
    while (options.backlog() > limits.executionBacklog || state().finalized.closed) {
      await new Promise<void>((resolve) => clock.after(pauseMs, resolve));
      if (stopped) return false;
      const now = clock.now().monotonic;
      if (options.executed() !== executed) [executed, since] = [options.executed(), now];
      else if (now - since > silenceMs) return false;
    }
    return true;
  }

  function watch(): void {
    if (stopped) return;
    const { height } = state().finalized;
    const stands = height === lastHeight || (options.backlog() > 0 && options.executed() === lastExecuted);
    if (stands) for (const { peer } of membership().others) ask(peer);
    // The core asks once, and again when its view changes. An epoch that has ended elsewhere has no more views.
    if (stands && wanted && state().fetchingBlocks.has(wanted.tip)) void chainTo(wanted);
    lastHeight = height;
    lastExecuted = options.executed();
    cancel = clock.after(silenceMs, watch);
  }
  let cancel = clock.after(silenceMs, watch);

  return {
    fetch: (effect) => void chainTo(effect),
    ask(seat) {
      const peer = options.peerAt(seat);
      if (peer !== undefined) ask(peer);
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

/**
 * Returns the lowest height of which peers have to give something: that of the first final block whose batches are not
 * all here, or the next one. Peers delete batches together with their blocks, so they cannot give what is older than
 * the blocks that they keep. A member that has everything and only executes slowly needs no checkpoint.
 */
function lowestNeeded({ state, executed }: Pick<BlocksOptions, "state" | "executed">): number {
  const { awaitedBatches, finalized } = state();
  let lowest = finalized.height + 1;
  for (const height of awaitedBatches.values()) if (height > executed()) lowest = Math.min(lowest, height);
  return lowest;
}

/** Returns a member's answer; undefined if it is none that an honest one gives. */
function read(
  { penalizePeer }: Pick<BlocksOptions, "penalizePeer">,
  peer: PeerName,
  bytes: Uint8Array,
): FetchBlocksReply | undefined {
  const reply = decodeBlocks(bytes);
  if (reply.kind === "ok" && isChain(reply.value.blocks)) return reply.value;
  penalizePeer(peer, reply.kind === "refused" ? reply.error.reason : "blocks that are no chain");
  return undefined;
}

/** Returns whether the blocks are ascending and hash-linked. */
function isChain(blocks: readonly Block[]): boolean {
  return blocks.every((block, i) => i === 0 || block.header.parent === blocks[i - 1]?.hash);
}

/**
 * Checks the answer of a member that claimed a longer chain and sent none of it, when it is asked for the newest block
 * that it named: an honest one has that.
 */
function checkClaim(
  options: Pick<BlocksOptions, "keys" | "penalizePeer">,
  peer: PeerName,
  claimed: Height,
  reply: FetchBlocksReply | undefined,
): void {
  if (reply?.blocks[0]?.header.height === claimed) certified(options, peer, reply);
  // After it took a checkpoint, an honest member may keep only later blocks.
  else if (reply && reply.finalizedHeight >= claimed && reply.lowestHeight <= claimed)
    options.penalizePeer(peer, `it says that block ${claimed} is final, and has none`);
}

/** Returns the verified finalization of the last block; undefined if there is none. */
function certified(
  { keys, penalizePeer }: Pick<BlocksOptions, "keys" | "penalizePeer">,
  peer: PeerName,
  { blocks, finalization }: FetchBlocksReply,
): Verified<Certificate> | undefined {
  const last = blocks.at(-1);
  // A certificate of another epoch cannot be checked here, and is no sign of a lie.
  if (last?.header.epoch !== keys().config.epoch) return undefined;
  const verified = verifyFinalization(keys(), last, finalization);
  // An earlier release may lack some of the carriers after an epoch's last block.
  if (!verified && !last.header.closing) penalizePeer(peer, "blocks that no finalization makes final");
  return verified;
}
