/**
 * Validators pay by the bundle and the block. A gateway whose CPU is saturated has payments waiting anyway, so it sends
 * them in fewer, larger bundles. With spare CPU or few payments, it waits only as long as the next block does.
 */
import { performance } from "node:perf_hooks";
import { setTimeout as delay } from "node:timers/promises";

/** Longest time from one bundle to the next, and between two checks, ms. */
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
    const end = Math.min(gatherUntil, performance.now() + MAX_INTERVAL_MS);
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
