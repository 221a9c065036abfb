/** Tells the core when the volume reaches or leaves its reserve. */
import type { DriverContext } from "../options.ts";

const measureIntervalMs = 1_000;

/** Returns the function to call after each block. Blocks keep coming within the reserve, so it needs no timer. */
export function createSpaceWatch({ store, clock, state, feed }: DriverContext): () => void {
  let measuredAt = Number.NEGATIVE_INFINITY;
  function report(): void {
    const { left, reserve } = store.space;
    const reserveOnly = left < reserve;
    if (reserveOnly !== state().reserveOnly) feed({ kind: "space", reserveOnly });
  }
  return () => {
    report();
    const now = clock.now().monotonic;
    if (now - measuredAt < measureIntervalMs) return;
    measuredAt = now;
    // Archived blocks give way, so that the reserve is really free. A failing disk is reported by the next write.
    store.history.reclaimSpace(store.space.reserve).catch(() => {});
  };
}
