/** The status of this validator: readiness with its reason, counters, peers. */

import { departedMembers, restedUntil } from "../../../protocol/consensus/idling.ts";
import { tickMs } from "../../../protocol/consensus/parameters.ts";
import { roundOf, type State } from "../../../protocol/consensus/state.ts";
import { findDateProblem } from "../../../protocol/consensus/time-gap.ts";
import type { Block, DateProblem, Digest, Height } from "../../../protocol/consensus/types.ts";
import { zeroDigest } from "../../../protocol/consensus/types.ts";
import { powerOf } from "../../../protocol/consensus/voting-power.ts";
import { waitsForHub } from "../../../protocol/ledger/state/links/timing.ts";
import { currentStandings } from "../../../protocol/ledger/state/membership/leader-reputation.ts";
import type { Settlement } from "../execution/settled-block-tracker.ts";
import type { PeerName } from "../io-interfaces.ts";
import type { SubmissionQueue } from "../mempool/submission/queue.ts";
import type { DriverContext } from "../options.ts";
import type { ValidatorStatus } from "../service-interfaces.ts";
import { createLivenessTracker } from "../voting/liveness-tracker.ts";
import { createStallDetector } from "./stall-detector.ts";

export interface Status {
  current(): ValidatorStatus;
  watch(changed: () => void): () => void;
  changed(): void;
  /** Records whether this member may sign from now on. */
  voting(allowed: boolean): void;
  /** Records that the view's leader did not deliver in time. */
  timedOut(): void;
  peer(peer: PeerName, connected: boolean): void;
  roundTrip(peer: PeerName, milliseconds: number): void;
  final(block: Block): void;
  /** `previous`: the core's state at the end of its epoch. */
  epochChanged(previous: State): void;
  /** Returns why no message can be accepted now; "" if one can. */
  cannotAccept(): string;
  stop(): void;
}

export interface StatusOptions extends Pick<DriverContext, "clock" | "network" | "membership" | "state" | "ledger"> {
  readonly executed: () => { readonly height: Height; readonly root: Digest };
  readonly settlement: Settlement;
  readonly submissions: SubmissionQueue;
  /** Newest final height according to other members. */
  readonly target: () => Height;
  /** Says how far the move to a peer's checkpoint has come; "" if none is under way. */
  readonly joining: () => string;
  /** Why the volume or the rules keep this validator from voting; "" if neither does. */
  readonly fault: () => string;
  /** Returns whether own execution computed another root than a final header names. */
  readonly diverged: () => boolean;
  /** Monotonic time since when this member's oldest batch has waited for a block; undefined if none waits. */
  readonly waitingSince: () => number | undefined;
  /** Returns whether members are slow to report this member's earlier signatures. */
  readonly isStaleCheckPending: () => boolean;
  readonly awaitsSeal: () => boolean;
  readonly releaseChecks: () => ValidatorStatus["releaseChecks"];
  readonly zones: () => ValidatorStatus["zones"];
  /** Called once a second. */
  readonly onCheck: () => void;
}

/** Blocks that a validator may be behind its peers, or in execution, and still be ready. */
const maxReadyLagBlocks = 64;
/** Weight of a new round trip in the smoothed one (RFC 6298 §2). */
const smoothing = 1 / 8;

export function createStatus(options: StatusOptions): Status {
  const { clock, membership, state, settlement, submissions } = options;
  const connected = new Set<PeerName>();
  const roundTrips = new Map<PeerName, number>();
  const watchers = new Set<() => void>();
  const liveness = createLivenessTracker();
  const stallDetector = watchProgress(options, changed);
  let timeouts = 0;
  let newest: Block | undefined;
  /** True after voting resumed, until the next block shows whether it helps. */
  let resumed = false;

  const isQuarantined = () => state().quarantined || options.diverged();

  function connectedPower(): number {
    const { config, self, others } = membership();
    const seats = others.filter(({ peer }) => connected.has(peer)).map(({ seat }) => seat);
    return powerOf(config, self === undefined ? seats : [...seats, self]);
  }

  /** A learner is ready by the same rules as a member: it follows the chain, and could take a seat. */
  function notReady(): string {
    const { totals } = membership();
    const { finalized } = state();
    if (options.fault() !== "") return options.fault();
    if (isQuarantined()) return "quarantined: a quorum certified another state root than this validator's";
    if (options.joining() !== "") return options.joining();
    const power = connectedPower();
    if (power < totals.quorum) return `members with ${power} power are connected, a quorum needs ${totals.quorum}`;
    if (options.isStaleCheckPending()) return "waits for members to report what its keys have signed";
    if (options.target() > finalized.height + maxReadyLagBlocks)
      return `catching up: block ${finalized.height} of ${options.target()}`;
    const { height } = options.executed();
    if (finalized.height > height + maxReadyLagBlocks) return `executing: block ${height} of ${finalized.height}`;
    return (
      describeDate(options) || (resumed ? "votes again, and no block has become final since" : stallDetector.reason)
    );
  }

  function changed(): void {
    for (const watcher of watchers) watcher();
  }

  return {
    changed,
    voting(allowed) {
      resumed = allowed && newest !== undefined;
      changed();
    },
    stop: stallDetector.stop,
    timedOut() {
      timeouts += 1;
      changed();
    },
    watch(watcher) {
      watchers.add(watcher);
      return () => watchers.delete(watcher);
    },
    peer(peer, isConnected) {
      if (isConnected) connected.add(peer);
      else connected.delete(peer);
      changed();
    },
    roundTrip(peer, milliseconds) {
      const known = roundTrips.get(peer) ?? milliseconds;
      roundTrips.set(peer, known + (milliseconds - known) * smoothing);
    },
    final(block) {
      newest = block;
      resumed = false;
      stallDetector.recordProgress();
      changed();
    },
    epochChanged: liveness.epochChanged,
    cannotAccept() {
      if (options.fault() !== "") return options.fault();
      if (isQuarantined()) return "quarantined: a quorum certified another state root than this validator's";
      // Messages would count as expired by a clock that may be wrong.
      if (dateProblemOf(options) === "unconfirmed") return describeDate(options);
      return membership().self === undefined ? "a learner accepts no messages" : stallDetector.reason;
    },
    current() {
      const { config, self, others, seats } = membership();
      const now = state();
      const own = self === undefined ? undefined : seats[self]?.member;
      const { height, root } = options.executed();
      const reason = notReady();
      return {
        seat: own?.id ?? "",
        region: own?.region ?? "",
        epoch: config.epoch,
        view: now.view,
        finalizedHeight: now.finalized.height,
        settledHeight: settlement.height,
        historyFrom: settlement.historyFrom,
        archive: settlement.archive,
        changedHeight: Math.max(settlement.decidedHeight, options.ledger().governanceHeight),
        ...describeLedger(options.ledger(), options.state().finalized.time),
        executedHeight: height,
        stateRoot: root,
        role: isQuarantined() ? "quarantined" : self === undefined ? "learner" : "validator",
        voting:
          self !== undefined &&
          !isQuarantined() &&
          options.fault() === "" &&
          !(options.isStaleCheckPending() && connectedPower() >= membership().totals.quorum),
        notReady: reason,
        dateProblem: dateProblemOf(options),
        queuedPayments: submissions.payments,
        settledPayments: settlement.payments,
        degradedRegions: now.executed.at(-1)?.coverage.degraded ?? [],
        awaitsSeal: options.awaitsSeal(),
        releaseChecks: options.releaseChecks(),
        zones: options.zones(),
        peers: others.map(({ peer, member }) => ({
          seat: member.id,
          region: member.region,
          connected: connected.has(peer),
          rttMs: roundTrips.get(peer) ?? 0,
          dialErrors: options.network.dialErrors?.(peer),
        })),
        leader: seats[roundOf(now, now.view).leader]?.member.id ?? "",
        timeouts,
        ...describeBlock(newest ?? now.blocks.get(now.finalized.hash), now),
        restedMs: Math.max(0, Math.floor(restedUntil(now, clock.now().monotonic) - now.finalAt)),
        stallMs: stallDetector.recentStallMs,
        liveMembers: liveness.liveMembers(now).filter((id) => !departedMembers(now).includes(id)),
      };
    },
  };
}

function watchProgress({ clock, membership, state, waitingSince, onCheck }: StatusOptions, onChange: () => void) {
  // Without a quorum it is known that the next block will not come.
  const lacksQuorum = ({ config, gone, totals }: State) => powerOf(config, gone) > totals.fault;
  return createStallDetector({
    clock,
    waitingSince,
    onChange,
    onCheck,
    tickMs: () => tickMs(membership().config.parameters),
    restedUntil: () => (lacksQuorum(state()) ? 0 : restedUntil(state(), clock.now().monotonic)),
  });
}

/** The newest block of a validator that is far behind says nothing about the chain's time. */
const dateProblemOf = ({ state, clock, target }: StatusOptions) =>
  target() > state().finalized.height + maxReadyLagBlocks ? undefined : findDateProblem(state(), clock.now().wall);

const dateAdvice: Readonly<Record<DateProblem, string>> = {
  unconfirmed: "correct the clock or, if it is right, confirm the date with `swarm chain confirm-date`",
  confirmed: "the date is confirmed here, and the operators of a quorum must do the same",
  ahead: "block time is ahead of the clock",
};

function describeDate(options: StatusOptions): string {
  const problem = dateProblemOf(options);
  if (!problem) return "";
  const minuteOf = (time: number) => `${new Date(time).toISOString().slice(0, 16)}Z`;
  const [now, newest] = [options.clock.now().wall, options.state().finalized.time].map(minuteOf);
  return `its clock shows ${now}, and the newest block ${newest}: ${dateAdvice[problem]}`;
}

const describeLedger = ({ state, governanceHeight }: ReturnType<StatusOptions["ledger"]>, time: number) => ({
  ...(state.links && { awaitsHub: waitsForHub(state.links, time) }),
  duplicateWindow: state.duplicateWindow,
  paymentsPerDay: state.shares.paymentsPerDay,
  governanceHeight,
  standings: currentStandings(state),
});

const describeBlock = (block: Block | undefined, { finalized }: State) => ({
  blockTime: block?.header.time ?? finalized.time,
  block: block?.hash ?? zeroDigest,
  blockView: block?.header.view ?? 0,
  blockPayments: block?.body.batches.reduce((sum, batch) => sum + batch.payments, 0) ?? 0,
});
