/**
 * Decides how far the heap may grow between two full collections. A busy process needs room, or collecting takes much
 * of its CPU time. A quiet one would fill the same room with garbage, slowly, and the operating system would never get
 * it back. V8's own choice is up to 300 percent, and far less under a memory limit, whatever that costs.
 */
import { constants, PerformanceObserver } from "node:perf_hooks";
import { setFlagsFromString } from "node:v8";

export const leastGrowthPercent = 30;
/** A full collection takes about a tenth of a second of CPU time, so one in this time costs two percent, ms. */
const wantedIntervalMs = 5_000;

/** Returns the growth, in percent, with which the last interval between full collections would have been the wanted one. */
export function nextGrowthPercent(percent: number, intervalMs: number, most: number): number {
  const wanted = Math.round((percent * wantedIntervalMs) / Math.max(1, intervalMs));
  return Math.min(most, Math.max(leastGrowthPercent, wanted));
}

/**
 * Adapts the growth to this process's load from now on, up to `most` percent. The flag is set at run time, because on
 * the command line it makes Node reject the compiled code of its own modules.
 */
export function paceHeapGrowth(most = leastGrowthPercent): void {
  const apply = (percent: number) => setFlagsFromString(`--heap-growing-percent=${percent}`);
  // V8 fixes the next limit as a collection ends, so a new setting governs only the interval after the next.
  let [governing, set] = [most, most];
  let collectedAt = performance.now();
  apply(set);
  if (most <= leastGrowthPercent) return;
  new PerformanceObserver((list) => {
    for (const entry of list.getEntries()) {
      if (Object(entry).detail.kind !== constants.NODE_PERFORMANCE_GC_MAJOR) continue;
      [governing, set] = [set, nextGrowthPercent(governing, entry.startTime - collectedAt, most)];
      collectedAt = entry.startTime;
      if (set !== governing) apply(set);
    }
  }).observe({ entryTypes: ["gc"] });
}
