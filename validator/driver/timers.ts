/** The core's timers on the clock port. Setting a timer again replaces it. */
import { stretchTimers } from "../../lib/async/slowdown.ts";
import type { Timer, View } from "../../protocol/consensus/types.ts";
import type { Clock } from "./io-interfaces.ts";

export interface Timers {
  set(timer: Timer, view: View, milliseconds: number): void;
  clear(timer: Timer): void;
  clearAll(): void;
}

/** These only send again what peers may have missed, so they wait while peers are merely slow. */
const repeating: readonly Timer[] = ["resend", "share"];

export function createTimers(clock: Clock, slowdown: () => number, onFire: (timer: Timer, view: View) => void): Timers {
  const stretched = stretchTimers(clock.after, slowdown);
  const running = new Map<Timer, () => void>();
  const clear = (timer: Timer) => {
    running.get(timer)?.();
    running.delete(timer);
  };
  return {
    clear,
    set(timer, view, milliseconds) {
      clear(timer);
      const after = repeating.includes(timer) ? stretched : clock.after;
      const cancel = after(milliseconds, () => {
        running.delete(timer);
        onFire(timer, view);
      });
      running.set(timer, cancel);
    },
    clearAll() {
      for (const timer of [...running.keys()]) clear(timer);
    },
  };
}
