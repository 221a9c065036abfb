/**
 * Validators pay by the bundle and the block. A gateway whose CPU is saturated has payments waiting anyway, so it sends
 * them in fewer, larger bundles. With spare CPU or few payments, it waits only as long as the next block does.
 */
import { performance } from "node:perf_hooks";
import { setTimeout as delay } from "node:timers/promises";

/** Longest wait on a validator's advice, ms. */
const MAX_ADVICE_MS = 500;
/** Longest time from one bundle of a saturated gateway to the next, and between two checks, ms. */
const MAX_INTERVAL_MS = 400;
const CHECK_MS = 10;
/** Share of the time since the last bundle that the event loop must have been busy. */
const MIN_UTILIZATION = 0.7;
/**
 * Fewer payments a second are not what keeps the gateway busy. They come in waves, so the rate is an exponential
 * average: judged by its last bundle, a saturated gateway would send the trickle between two waves in tiny ones.
 */
const MIN_RATE = 150;
/** More payments in a bundle gain little. */
const MAX_PAYMENTS = 512;

/**
 * Returns the `linger` of one batcher. `minRate`: items a second; the default suits bundles. `gatherUntil`: until when
 * a batch would reach no earlier block, as `performance.now()`.
 */
export function createLinger(minRate = MIN_RATE): (queued: () => number, gatherUntil?: number) => Promise<void> {
  let last = { rate: 0, loop: performance.eventLoopUtilization() };
  return async (queued, gatherUntil = 0) => {
    const end = Math.min(gatherUntil, performance.now() + MAX_ADVICE_MS);
    for (let left = end - performance.now(); left > 0 && queued() < MAX_PAYMENTS; left = end - performance.now())
      await delay(Math.min(left, 5 * CHECK_MS));
    for (; ; await delay(CHECK_MS)) {
      const payments = queued();
      const { active, idle, utilization } = performance.eventLoopUtilization(last.loop);
      const rate = payments + last.rate * Math.exp(-(active + idle) / 1_000);
      const isSaturated = rate >= minRate && utilization > MIN_UTILIZATION;
      if (isSaturated && payments < MAX_PAYMENTS && active + idle < MAX_INTERVAL_MS) continue;
      last = { rate, loop: performance.eventLoopUtilization() };
      return;
    }
  };
}

/** A shorter pause would gather too few documents to be worth its timer, ms. */
const MIN_PAUSE_MS = 20;

/**
 * Lets documents wait unread while their bundle would wait anyway. One that is processed alone finds the CPU's caches
 * cold, and costs far more than one of a batch.
 */
export interface ReadPause {
  /** `time`: when the next bundle leaves, as `performance.now()`. */
  gatherUntil(time: number): void;
  /** Returns the pause that all readers share; undefined if a bundle leaves soon, or none is gathered. */
  current(): Promise<void> | undefined;
}

export function createReadPause(): ReadPause {
  let leavesAt = 0;
  let pause: Promise<void> | undefined;
  return {
    gatherUntil(time) {
      leavesAt = Math.min(time, performance.now() + MAX_ADVICE_MS);
    },
    current() {
      // The other half is for the work on the documents, however many come.
      const ms = (leavesAt - performance.now()) / 2;
      if (ms >= MIN_PAUSE_MS) pause ??= delay(ms).finally(() => (pause = undefined));
      return pause;
    },
  };
}
