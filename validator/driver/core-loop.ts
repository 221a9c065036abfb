/** The one input queue of the pure core: takes an input, performs its effects in order, then takes the next. */

import { stretchTimers } from "../../lib/async/slowdown.ts";
import type { State } from "../../protocol/consensus/state.ts";
import { step } from "../../protocol/consensus/state-machine-step.ts";
import type { Effect, Input, Timer, View } from "../../protocol/consensus/types.ts";
import type { Clock } from "./io-interfaces.ts";
import type { Observer } from "./service-interfaces.ts";

export interface CoreLoop {
  /** Throws before `start` or `replace` has set a state. */
  readonly state: State;
  readonly hasStarted: boolean;
  readonly timers: Pick<Timers, "set" | "clear">;
  /** Returns the factor by which waits for peers are stretched now, at least 1. */
  readonly slowdown: () => number;
  /**
   * Processes the input now, or after the current one. Inputs before `start` and after `stop` are dropped. `onAccepted`
   * is called before the effects are performed, unless the core ignored the input.
   */
  feed(input: Input, onAccepted?: () => void): void;
  /**
   * Replaces the state, for a new epoch or another point of the chain. Queued inputs meet the new state, which ignores
   * those that do not fit.
   */
  replace(state: State): void;
  /** `onFatal`: the core met a contradiction that takes more than F faulty power, or a bug. The process must end. */
  start(perform: (effect: Effect) => void, onFatal: (error: unknown) => void): void;
  stop(): void;
}

const isIgnored = (effect: Effect) => effect.kind === "observe" && effect.event.kind === "ignored";

export function createCoreLoop({ clock, observe }: { readonly clock: Clock; readonly observe: Observer }): CoreLoop {
  const slowdown = () => state?.pacemaker.slowdown ?? 1;
  const timers = createTimers(clock, slowdown, (timer, view) => feed({ kind: "timer", timer, view }));
  let state: State | undefined;
  let started: Parameters<CoreLoop["start"]> | undefined;
  let stopped = false;
  let running = false;
  let queue: { readonly input: Input; readonly onAccepted: (() => void) | undefined }[] = [];

  function current(): State {
    if (!state) throw new Error("the core is not running yet");
    return state;
  }

  function drainQueue([perform, onFatal]: Parameters<CoreLoop["start"]>): void {
    running = true;
    try {
      for (let i = 0; i < queue.length && !stopped; i++) {
        const { input, onAccepted } = queue[i]!;
        const before = clock.now();
        const result = step(current(), input, before);
        state = result.state;
        const microseconds = (clock.now().monotonic - before.monotonic) * 1000;
        observe({ kind: "stage", stage: "step", microseconds });
        if (onAccepted && !result.effects.some(isIgnored)) onAccepted();
        for (const effect of result.effects) perform(effect);
      }
    } catch (error) {
      stopped = true;
      onFatal(error);
    } finally {
      queue = [];
      running = false;
    }
  }

  function feed(input: Input, onAccepted?: () => void): void {
    if (!started || stopped) return;
    queue.push({ input, onAccepted });
    if (!running) drainQueue(started);
  }

  return {
    get state() {
      return current();
    },
    get hasStarted() {
      return started !== undefined;
    },
    timers,
    slowdown,
    feed,
    replace(next) {
      timers.clearAll();
      state = next;
    },
    start(...handlers) {
      started = handlers;
    },
    stop() {
      stopped = true;
      timers.clearAll();
    },
  };
}

/** The core's timers on the clock port. Setting a timer again replaces it. */
interface Timers {
  set(timer: Timer, view: View, milliseconds: number): void;
  clear(timer: Timer): void;
  clearAll(): void;
}

/** These only send again what peers may have missed, so they wait while peers are merely slow. */
const repeating: readonly Timer[] = ["resend", "share"];

function createTimers(clock: Clock, slowdown: () => number, onFire: (timer: Timer, view: View) => void): Timers {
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
