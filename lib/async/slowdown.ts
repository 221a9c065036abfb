/**
 * Stretches timeouts and retries by as much as answers are late (docs/internals/driver.md, Overload). At fixed times
 * they would abandon work that is nearly done and ask for it again, which keeps a slow machine slow.
 */

/** Longest round trip that the unstretched times suit, ms. It spans the globe. */
const usualRoundTripMs = 250;
export const maxSlowdown = 16;
/** Interval at which a stretched timer notices that the slowdown has ended, ms. */
const recheckMs = 1_000;

/** Returns the factor by which times are stretched at this round trip, 1 to `maxSlowdown`. */
export const slowdownAt = (roundTripMs: number): number =>
  Math.min(maxSlowdown, Math.max(1, roundTripMs / usualRoundTripMs));

/** Calls back once after the delay. The result cancels. */
type SetTimer = (milliseconds: number, call: () => void) => () => void;

/** Returns timers whose delay is multiplied by `slowdown`, as that is when they are due. */
export function stretchTimers(after: SetTimer, slowdown: () => number): SetTimer {
  return (milliseconds, call) => {
    let waitedMs = milliseconds;
    let cancel = after(milliseconds, check);
    function check(): void {
      const nextMs = Math.min(recheckMs, milliseconds * slowdown() - waitedMs);
      if (nextMs < 1) return call();
      waitedMs += nextMs;
      cancel = after(nextMs, check);
    }
    return () => cancel();
  };
}
