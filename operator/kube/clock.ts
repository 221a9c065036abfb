/** Clock interface of this folder, which tests replace by a manual clock. */
import { setTimeoutAfterIo } from "../../lib/async/timeout-after-io.ts";

export interface Clock {
  /** Time in ms that never goes backwards. It may stand still while the machine is suspended. */
  readonly monotonic: () => number;
  /** Time in ms since the Unix epoch; it can be set forward or back. */
  readonly wall: () => number;
  /**
   * Calls a function once after the delay, or after 24 days if that is sooner. Returns a function that cancels the
   * timer.
   */
  readonly after: (milliseconds: number, call: () => void) => () => void;
}

/** Longest delay of a Node.js timer in ms; a longer one would overflow and fire at once. */
const maxTimerMs = 2 ** 31 - 1;

export const systemClock: Clock = {
  monotonic: () => performance.now(),
  wall: () => Date.now(),
  after(milliseconds, call) {
    return setTimeoutAfterIo(Math.min(milliseconds, maxTimerMs), call);
  },
};

/** Resolves after the delay or as soon as the signal is aborted, so callers must check the signal afterwards. */
export function sleep(clock: Clock, milliseconds: number, signal: AbortSignal): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  if (signal.aborted) return Promise.resolve();
  const end = () => {
    cancel();
    signal.removeEventListener("abort", end);
    resolve();
  };
  const cancel = clock.after(milliseconds, end);
  signal.addEventListener("abort", end);
  return promise;
}

/** Resolves when the signal is aborted. */
export function waitForAbort(signal: AbortSignal): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  if (signal.aborted) resolve();
  else signal.addEventListener("abort", () => resolve(), { once: true });
  return promise;
}
