/** The core's state of one epoch, and the draft that a step works on. */

import type { PendingTransaction } from "./governance/pool.ts";
import type { ImmutableBoundedMap } from "./immutable-bounded-map.ts";
import { electLeader } from "./leader-election.ts";
import type { Pacemaker } from "./pacemaker.ts";
import type { CoverageTracker } from "./regions/coverage.ts";
import type {
  BatchReference,
  Block,
  Certificate,
  Digest,
  Effect,
  Epoch,
  EpochConfig,
  ExecutedState,
  Height,
  SeatIndex,
  Time,
  Verified,
  View,
} from "./types.ts";
import { emptyRound, type Round } from "./view-state.ts";
import type { PowerThresholds } from "./voting-power.ts";

/**
 * Number of views above the current one whose votes and proposals are kept. Anything further ahead needs a certificate
 * first.
 */
export const earlyViews = 32;
/** Capacity of the batch index. The data plane stops accepting new batches before that. */
export const maxIndexedBatches = 4_096;
/** A batch is overdue this long after a leader could first have proposed it, ms (`overdue.ts`). */
export const overdueAfterMs = 1_000;
/** This long after that moment it is overdue on every correct member, even if only this one was given it, ms. */
export const overdueEverywhereAfterMs = 3_000;

/** A batch that is durable here and not in a final block, so that a leader may propose it. */
export interface PayloadEntry {
  readonly batch: BatchReference;
  /** The epoch in which `batch.certificate` counts: another may have other seats and zone members. */
  readonly certifiedIn?: Epoch;
  /** Id of the member that the batch is charged to when the index is full; "" after a restart. */
  readonly maker: string;
  /**
   * True while the batch is here only because another member's block named it. This member then neither
   * proposes nor offers it: the others would charge that to its quotas, which a faulty member could so use up.
   */
  readonly isBorrowed: boolean;
  /** Members that claim to hold a large batch. */
  readonly holders: ReadonlySet<SeatIndex>;
  /**
   * Monotonic time from which this member proposes the batch: a small one at once, a large one when a quorum holds it or
   * a while after it was stored here.
   */
  readonly readyAt: number;
  /**
   * Monotonic time from which members expect a leader to propose the batch. Not all of them learn at the same time who
   * holds a large batch.
   */
  readonly dueAt: number;
  /** How often a quorum gave up on this member's own blocks with it, and the final height at the last time. */
  readonly refused?: { readonly times: number; readonly at: Height };
}

export interface Finalized {
  readonly view: View;
  readonly height: Height;
  readonly hash: Digest;
  readonly time: number;
  /** True once the closing block or a carrier after it is final: the epoch has ended. */
  readonly closed: boolean;
  /** Undefined for the anchor. */
  readonly certificate: Verified<Certificate> | undefined;
}

/** Times are monotonic, ms. */
export interface MemberActivity {
  /** When its last signed message came. */
  readonly at: number;
  /** The newest view that it signed for. */
  readonly view: View;
  /** When it last signed for a view that was current here. */
  readonly currentAt: number;
}

/**
 * A leader's clock as its blocks show it: by how many ms it was ahead of this member's, whose wall clock was then ahead
 * of the monotonic one by `offset`.
 */
export interface ClockSample {
  readonly ahead: number;
  /** The skew according to the last block alone, ms ahead. */
  readonly last: number;
  readonly offset: number;
  /** Monotonic time of the sample, ms. */
  readonly at: number;
}

/** When an own vote falls back to all members, or (`gather`) when finalize votes stop waiting for more. */
export interface Deadline {
  readonly kind: "notarize" | "finalize" | "gather";
  readonly view: View;
  readonly block: Digest;
  /** Monotonic time, ms. */
  readonly at: number;
}

/** A leader's view as this member timed it (`turn-timing.ts`). */
export interface Turn {
  readonly leader: SeatIndex;
  readonly milliseconds: number;
  /** Size of the block's batches. */
  readonly bytes: number;
}

interface TurnTiming {
  /** The newest turns that ended with a block. */
  readonly recent: readonly Turn[];
  /** Delay of the view before the current one, ms; undefined if it says nothing about its leader. */
  readonly delay?: number | undefined;
}

export interface State {
  readonly config: EpochConfig;
  readonly totals: PowerThresholds;
  /** This member's seat; undefined for a learner, which follows and signs nothing. */
  readonly self: SeatIndex | undefined;
  readonly started: boolean;
  readonly view: View;
  /** Monotonic time of entering the view. */
  readonly enteredAt: number;
  readonly rounds: ReadonlyMap<View, Round>;
  /** Blocks above the finalized one, and final ones as far down as `lateViews`. */
  readonly blocks: ReadonlyMap<Digest, Block>;
  readonly finalized: Finalized;
  /** The newest finalization while the chain from `finalized` to it is not whole. */
  readonly pendingTip: Verified<Certificate> | undefined;
  /** Hashes of blocks being fetched. Each is asked for once until something changes. */
  readonly fetchingBlocks: ReadonlySet<Digest>;
  readonly payload: ReadonlyMap<Digest, PayloadEntry>;
  /** Batches being fetched, each with the id of the member whose block names it. */
  readonly fetchingBatches: ReadonlyMap<Digest, string>;
  /** Those of them that are durable here but for their private payloads: enough to notarize. */
  readonly partialBatches: ReadonlyMap<Digest, BatchReference>;
  /** Batches of old final blocks that are durable here again, because a certified block repeats them. */
  readonly repeatedBatches: ReadonlySet<Digest>;
  /** Batches of recent final blocks with their heights, so that late copies are not proposed again. */
  readonly finalBatches: ImmutableBoundedMap<Digest, Height>;
  /** Batches of final blocks that are not durable here yet, or lack their private part, with their heights. */
  readonly awaitedBatches: ReadonlyMap<Digest, Height>;
  /**
   * Monotonic time since when payments of earlier blocks have been missing for a finalize vote; undefined if none is.
   */
  readonly lackingSince: number | undefined;
  readonly governance: readonly PendingTransaction[];
  /** Executed states, newest last, down to the oldest that coverage and root checks need. */
  readonly executed: readonly ExecutedState[];
  readonly coverage: CoverageTracker;
  readonly pacemaker: Pacemaker;
  readonly turns: TurnTiming;
  /** The timeout that each leader's last view needed, ms (`full-timeout.ts`). */
  readonly needs: ReadonlyMap<SeatIndex, number>;
  /** Views that have timed out here with the full timeout since the last final block. */
  readonly fullFailures: number;
  /** True if this member's last block had others' overdue batches, and a quorum gave up on it. */
  readonly isQuotaInDoubt: boolean;
  /** Monotonic time since when governance or a change of coverage has waited for a block, ms. */
  readonly changeWaitsSince: number | undefined;
  /** True while something is overdue (`overdue.ts`). The current view then gets the full timeout. */
  readonly isPatient: boolean;
  /** Smoothed CPU time of a small block here, ms; 0 until one was measured. */
  readonly blockCost: number;
  /** Monotonic time when any member last asked for blocks, and when the leader first did in this view. */
  readonly wokenAt: number;
  readonly leaderWokeAt: number | undefined;
  /** Monotonic time up to which rest is discounted in `activity`, `verifiedAt` and `clocks` (`idling.ts`). */
  readonly restedUntil: number;
  /** Timeouts double from this view on, or from the finalized one if that is later (`view-timers.ts`). */
  readonly pacedFrom: View;
  /** Monotonic time when a block last became final here. */
  readonly finalAt: number;
  /** Views whose finalize votes are a quorum and wait briefly for more (`vote-grace-period.ts`). */
  readonly graceViews: ReadonlySet<View>;
  /**
   * Milliseconds between the quorum's last finalize vote and each member's own, as last measured. Members that were
   * never late are absent.
   */
  readonly lateness: ReadonlyMap<SeatIndex, number>;
  /** Monotonic time at which the `share` timer is due; undefined while it does not run (`certificate-relay.ts`). */
  readonly shareAt: number | undefined;
  /** Monotonic time of each member's newest vote to suspect each region. */
  readonly suspectedAt: ReadonlyMap<SeatIndex, ReadonlyMap<string, number>>;
  /** Monotonic time when this member last sent a finalization because others had suspected one of its regions. */
  readonly refutedAt: number | undefined;
  /** Earliest first, at most one of each kind per view. Empty without aggregators. */
  readonly deadlines: readonly Deadline[];
  /** The newest view in which all members could see this one vote: in a certificate, or by a vote sent to all. */
  readonly seenIn: View;
  /** Members that sent a bad signature in this epoch. With aggregators their votes are verified one by one. */
  readonly forgers: ReadonlySet<SeatIndex>;
  /** What each member signed last. */
  readonly activity: ReadonlyMap<SeatIndex, MemberActivity>;
  /** Monotonic time when a fresh signature of each member was last verified (`member-activity.ts`). */
  readonly verifiedAt: ReadonlyMap<SeatIndex, number>;
  /** Members that no peer reaches, as the network reports. */
  readonly gone: ReadonlySet<SeatIndex>;
  /** Each leader's clock, according to its newest block. */
  readonly clocks: ReadonlyMap<SeatIndex, ClockSample>;
  /**
   * Since payments were last ordered: how often leaders with a quorum's power have failed to, and which have failed
   * since (`clock-skew.ts`).
   */
  readonly stall: { readonly leaders: ReadonlySet<SeatIndex>; readonly doublings: number };
  /** The date that this member's operator confirmed last, ms since the Unix epoch. A restart forgets it. */
  readonly confirmedDate: number | undefined;
  readonly diskHealthy: boolean;
  /** True while the volume has room only for blocks without payments. */
  readonly reserveOnly: boolean;
  readonly quarantined: boolean;
  /** Monotonic time since when the view's leader has had reason to propose; undefined while the swarm may idle. */
  readonly busyFrom: number | undefined;
  /** The deadline that the `view` timer was last set to, and that of the pending `idle` timer. */
  readonly viewDeadline: number | undefined;
  readonly idleDeadline: number | undefined;
  /** How often the view's messages were sent again; undefined until the `resend` timer is set. */
  readonly resends: number | undefined;
  /**
   * True while certificates of earlier views are being fetched. They are asked for again only after an answer or for a
   * new reason.
   */
  readonly fetchingViews: boolean;
}

type Mutable<T> = { -readonly [K in keyof T]: T[K] };

/** A step in progress: a shallow copy of the state whose fields the rules replace, and the effects so far. */
export interface Draft {
  readonly state: Mutable<State>;
  readonly effects: Effect[];
  readonly time: Time;
  /** The step's own copy of the rounds, made on the first change. */
  rounds?: Map<View, Round>;
}

export function roundOf(state: State, view: View): Round {
  return state.rounds.get(view) ?? emptyRound(view, electLeader(state.config, view));
}

/** Returns values by the seats of the next epoch. Members with new keys are left out: those may run on another machine. */
export function byNextSeats<Value>(values: ReadonlyMap<SeatIndex, Value>, previous: EpochConfig, next: EpochConfig) {
  const moved = new Map<SeatIndex, Value>();
  for (const [before, value] of values) {
    const seat = next.members.findIndex(({ peerKey }) => peerKey === previous.members[before]?.peerKey);
    if (seat >= 0) moved.set(seat as SeatIndex, value);
  }
  return moved;
}

export function updateRound(draft: Draft, view: View, patch: Partial<Round>): Round {
  const round = { ...roundOf(draft.state, view), ...patch };
  if (draft.rounds === undefined || draft.rounds !== draft.state.rounds) draft.rounds = new Map(draft.state.rounds);
  draft.state.rounds = draft.rounds.set(view, round);
  return round;
}

export function ignoreInput(draft: Draft, reason: string): void {
  draft.effects.push({ kind: "observe", event: { kind: "ignored", reason } });
}

/** Returns whether this process may sign anything now. The rules decide which ballots. */
export function maySign(state: State): boolean {
  return (
    state.started && state.self !== undefined && state.diskHealthy && !state.quarantined && !state.finalized.closed
  );
}

/** Returns the state executed at a height; undefined if execution has not reached it, or if it is no longer kept. */
export function executedAt(state: State, height: Height): ExecutedState | undefined {
  return state.executed.find((entry) => entry.height === height);
}

export function newestExecuted(state: Pick<State, "executed">): ExecutedState | undefined {
  return state.executed.at(-1);
}
