/** Follows each batch from the first correct member that holds it until it is settled on all of them. */
import { usesAggregators } from "../../../protocol/consensus/parameters.ts";
import type { State } from "../../../protocol/consensus/state.ts";
import type { Digest } from "../../../protocol/consensus/types.ts";
import { finalityBoundMs, settlementBoundMs } from "./bound.ts";

/** A payment's wait and its bound, ms. A payment that still waited when the trial ended counts with its wait so far. */
export interface Wait {
  readonly ms: number;
  readonly boundMs: number;
}

export interface Outcome {
  /** The waits that came closest to their bounds, or exceeded them most. */
  readonly final: Wait;
  readonly settled: Wait;
  /** The longest wait for finality. */
  readonly longest: Wait;
  /** Views of correct leaders that were nullified while a payment waited. */
  readonly lostViews: number;
  /** Most blocks that became final while one payment did not. */
  readonly overtakingBlocks: number;
  /** Number of final blocks. */
  readonly blocks: number;
  /** Why the trial broke off, if it did. */
  readonly failure?: string;
}

const noWait: Wait = { ms: 0, boundMs: 1 };
export const noOutcome: Outcome = {
  final: noWait,
  settled: noWait,
  longest: noWait,
  lostViews: 0,
  overtakingBlocks: 0,
  blocks: 0,
};

const shareOfBound = ({ ms, boundMs }: Wait): number => ms / boundMs;
const worseOf = (a: Wait, b: Wait): Wait => (shareOfBound(b) > shareOfBound(a) ? b : a);

/** Returns how bad an outcome is. Above 1, the stated bound is broken. */
export const severityOf = ({ final, settled, failure }: Outcome): number =>
  failure === undefined ? shareOfBound(worseOf(final, settled)) : Number.MAX_VALUE;

interface Payment {
  /** Virtual time, ms. */
  readonly heldAt: number;
  /** The final height at that time. */
  readonly heldAtHeight: number;
  /** The longest run of faulty views that it has met. */
  faultyViews: number;
  isFinal: boolean;
}

export interface Waits {
  /** Notes that a correct member holds the batch. */
  held(digest: Digest): void;
  /** Notes that one correct member, always the same, has entered a view. */
  entered(isFaulty: boolean): void;
  /** Notes that it has seen a correct leader's view nullified. */
  lost(): void;
  /** Takes the states of all correct members. Returns whether a payment still waits. */
  check(states: readonly State[]): boolean;
  readonly outcome: Outcome;
}

/** `now` returns virtual time, ms. */
export function createWaits(now: () => number): Waits {
  const seen = new Set<Digest>();
  const waiting = new Map<Digest, Payment>();
  let faultyViews = 0;
  const outcome: { -readonly [Part in keyof Outcome]: Outcome[Part] } = { ...noOutcome };

  function measure(payment: Payment, { config }: State): void {
    const ms = Math.round(now() - payment.heldAt);
    const circumstances = { usesAggregators: usesAggregators(config), faultyViews: payment.faultyViews };
    outcome.settled = worseOf(outcome.settled, { ms, boundMs: settlementBoundMs(circumstances) });
    if (payment.isFinal) return;
    const wait = { ms, boundMs: finalityBoundMs(circumstances) };
    outcome.final = worseOf(outcome.final, wait);
    if (ms > outcome.longest.ms) outcome.longest = wait;
    outcome.overtakingBlocks = Math.max(outcome.overtakingBlocks, outcome.blocks - payment.heldAtHeight);
  }

  return {
    outcome,
    held(digest) {
      if (!seen.has(digest))
        waiting.set(digest, { heldAt: now(), heldAtHeight: outcome.blocks, faultyViews, isFinal: false });
      seen.add(digest);
    },
    entered(isFaulty) {
      faultyViews = isFaulty ? faultyViews + 1 : 0;
      for (const payment of waiting.values()) payment.faultyViews = Math.max(payment.faultyViews, faultyViews);
    },
    lost() {
      if (waiting.size > 0) outcome.lostViews += 1;
    },
    check(states) {
      outcome.blocks = states[0]!.finalized.height;
      for (const [digest, payment] of waiting) {
        measure(payment, states[0]!);
        payment.isFinal = states.every(({ finalBatches }) => finalBatches.has(digest));
        const isSettled = ({ finalBatches, coverage }: State) => finalBatches.get(digest)! <= coverage.settled;
        if (payment.isFinal && states.every(isSettled)) waiting.delete(digest);
      }
      return waiting.size > 0;
    },
  };
}
