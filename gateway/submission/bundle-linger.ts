/**
 * Validators pay by the bundle and the block. A gateway whose CPU is saturated has payments waiting anyway, so it sends
 * them in fewer, larger bundles. With spare CPU or few payments, it never waits.
 */
import { performance } from "node:perf_hooks";
import { setTimeout as delay } from "node:timers/promises";

/** Longest time from one bundle to the next, and between two checks, ms. */
const MAX_INTERVAL_MS = 250;
const CHECK_MS = 10;
/** Share of the time since the last bundle that the event loop must have been busy. */
const MIN_UTILIZATION = 0.7;
/** Fewer payments in this bundle and the last are not what keeps the gateway busy. More in this one gain little. */
const PAYMENTS = { min: 32, max: 512 };

/** Returns the `linger` of one batcher. */
export function createLinger(): (queued: () => number) => Promise<void> {
  let last = { payments: 0, loop: performance.eventLoopUtilization() };
  function shouldWait(payments: number): boolean {
    if (last.payments + payments < PAYMENTS.min || payments >= PAYMENTS.max) return false;
    const { active, idle, utilization } = performance.eventLoopUtilization(last.loop);
    return active + idle < MAX_INTERVAL_MS && utilization > MIN_UTILIZATION;
  }
  return async (queued) => {
    while (shouldWait(queued())) await delay(CHECK_MS);
    last = { payments: queued(), loop: performance.eventLoopUtilization() };
  };
}
