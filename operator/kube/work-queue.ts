/**
 * Work queue of keys. A key waits at most once however often it is added, is never worked on twice at the same time,
 * and runs again when it was added during its run, as in client-go's work queue. After each failure a key waits longer,
 * and all retries share one rate limit.
 */

import { createTokenBucket, type Rate } from "../../lib/async/token-bucket.ts";
import type { Clock } from "./clock.ts";

/** Result of one run for a key. */
export type RunResult =
  /** Nothing to do until the key is added again. Resets the key's failures. */
  | { readonly kind: "done" }
  /** Succeeded; run again after this time at the latest. Resets the key's failures. */
  | { readonly kind: "again"; readonly afterMs: number }
  /** Failed; try again after a wait that grows each time up to `atMostMs`, but is at least `atLeastMs`. */
  | { readonly kind: "retry"; readonly atLeastMs?: number; readonly atMostMs?: number };

export interface WorkQueueOptions {
  readonly clock: Clock;
  /** Number of keys worked on at the same time. */
  readonly concurrency: number;
  /**
   * Works on a key. An exception is a bug: it makes `failed` reject, which ends the program. `halt` aborts the signal.
   */
  readonly work: (key: string, signal: AbortSignal) => Promise<RunResult>;
  readonly limits?: Partial<QueueLimits>;
  readonly onStarted?: (key: string, waitedMs: number) => void;
  readonly onEnded?: (key: string, outcome: RunResult, tookMs: number) => void;
}

export interface QueueLimits {
  /** Wait after a key's first failure, which doubles with each further one. */
  readonly initialMs: number;
  readonly maxMs: number;
  /** Rate limit of all retries together. */
  readonly retries: Rate;
}

export const defaultLimits: QueueLimits = {
  initialMs: 50,
  maxMs: 120_000,
  retries: { perSecond: 10, burst: 100 },
};

export interface WorkQueue {
  readonly add: (key: string) => void;
  /**
   * Adds a key after a delay. When it is called several times, the earliest time counts; `add` does not cancel it. A
   * failure that asks for a longer wait postpones it.
   */
  readonly addAfter: (key: string, milliseconds: number) => void;
  /** Starts the queue, also again after `halt`. */
  readonly start: () => void;
  /**
   * Starts no more runs, aborts the signal of the running ones and forgets every key; resolves when no run is left.
   * After a new start, the caller must add all keys again.
   */
  readonly halt: () => Promise<void>;
  /** Starts no more runs and ignores further keys; resolves when the running ones have ended by themselves. */
  readonly drain: () => Promise<void>;
  /** Returns the number of keys that are ready to run. */
  readonly depth: () => number;
  readonly running: () => number;
  /** Returns the age of the oldest run in ms; 0 when nothing runs. */
  readonly longestMs: () => number;
  /** Returns the number of keys that wait for a later time. */
  readonly delayed: () => number;
  /** Rejects with the first exception of `work`; never resolves. */
  readonly failed: Promise<never>;
}

/**
 * Creates a stopped queue. Each set holds a key at most once, so memory grows with the number of objects, not of
 * events.
 */
export function createWorkQueue(options: WorkQueueOptions): WorkQueue {
  const { clock, concurrency, work, onStarted = () => {}, onEnded = () => {} } = options;
  const limits = { ...defaultLimits, ...options.limits };
  const bucket = createTokenBucket(clock, limits.retries);
  /** Keys ready to run, in order, with the time each was added. No key is both here and in `processing`. */
  const ready = new Map<string, number>();
  /** Keys being worked on, with the time each run started. */
  const processing = new Map<string, number>();
  /** Keys added during their run, which become ready again afterwards. */
  const dirty = new Set<string>();
  const timers = createTimers(clock, (key) => {
    reserved.delete(key);
    add(key);
  });
  const failures = new Map<string, number>();
  /** Keys whose retry has its share of the rate limit already, so that a failure before then takes no second one. */
  const reserved = new Set<string>();
  const crash = Promise.withResolvers<never>();
  // Unless the owner handles `failed`, an exception becomes an unhandled rejection, so none is lost.
  let state: "stopped" | "started" | "draining" = "stopped";
  let runs = new AbortController();
  /** Resolved when the last run has ended; shared by all who wait for that. */
  let idle: PromiseWithResolvers<void> | undefined;

  function add(key: string): void {
    if (state === "draining") return;
    if (processing.has(key)) dirty.add(key);
    else if (!ready.has(key)) ready.set(key, clock.monotonic());
    dispatch();
  }

  function addAfter(key: string, milliseconds: number): void {
    if (state === "draining") return;
    if (milliseconds <= 0) return add(key);
    if (milliseconds < timers.left(key)) timers.set(key, milliseconds);
  }

  function dispatch(): void {
    for (const [key, since] of ready) {
      if (state !== "started" || processing.size >= concurrency) return;
      ready.delete(key);
      const now = clock.monotonic();
      processing.set(key, now);
      onStarted(key, now - since);
      run(key).catch(crash.reject);
    }
  }

  async function run(key: string): Promise<void> {
    const startedAt = clock.monotonic();
    const { signal } = runs;
    try {
      const outcome = await work(key, signal);
      onEnded(key, outcome, clock.monotonic() - startedAt);
      // The result of an aborted run says nothing about the key.
      if (!signal.aborted) handleResult(key, outcome);
    } finally {
      processing.delete(key);
      if (dirty.delete(key)) ready.set(key, clock.monotonic());
      if (processing.size === 0) {
        idle?.resolve();
        idle = undefined;
      }
      dispatch();
    }
  }

  function handleResult(key: string, outcome: RunResult): void {
    if (outcome.kind !== "retry") reserved.delete(key);
    switch (outcome.kind) {
      case "done":
        return void failures.delete(key);
      case "again":
        failures.delete(key);
        return addAfter(key, outcome.afterMs);
      case "retry": {
        const count = (failures.get(key) ?? 0) + 1;
        failures.set(key, count);
        const own = Math.min(limits.maxMs, limits.initialMs * 2 ** Math.min(30, count - 1));
        const { atLeastMs = 0, atMostMs } = outcome;
        if (timers.left(key) < atLeastMs) timers.set(key, atLeastMs);
        if (atMostMs !== undefined) addAfter(key, Math.max(atLeastMs, atMostMs));
        if (reserved.has(key)) return;
        reserved.add(key);
        return addAfter(key, Math.max(own, bucket.reserve(), atLeastMs));
      }
    }
  }

  /** Forgets all keys; resolves when the last run has ended. */
  function clearAndWait(): Promise<void> {
    timers.clear();
    ready.clear();
    dirty.clear();
    failures.clear();
    reserved.clear();
    if (processing.size === 0) return Promise.resolve();
    idle ??= Promise.withResolvers<void>();
    return idle.promise;
  }

  return {
    add,
    addAfter,
    start() {
      if (state !== "stopped") return;
      state = "started";
      runs = new AbortController();
      dispatch();
    },
    halt() {
      if (state === "started") state = "stopped";
      runs.abort();
      return clearAndWait();
    },
    drain() {
      state = "draining";
      return clearAndWait();
    },
    depth: () => ready.size,
    running: () => processing.size,
    longestMs: () => {
      const [oldest] = processing.values();
      return oldest === undefined ? 0 : clock.monotonic() - oldest;
    },
    delayed: timers.size,
    failed: crash.promise,
  };
}

/** Creates timers, at most one for each key. */
function createTimers(clock: Clock, onDue: (key: string) => void) {
  const timers = new Map<string, { readonly due: number; readonly cancel: () => void }>();
  return {
    /** Returns the time until a key is due, ms; infinite when it has no timer. */
    left: (key: string) => (timers.get(key)?.due ?? Infinity) - clock.monotonic(),
    /** Sets a key's timer, in place of the one that it had. */
    set(key: string, milliseconds: number): void {
      timers.get(key)?.cancel();
      const cancel = clock.after(milliseconds, () => {
        timers.delete(key);
        onDue(key);
      });
      timers.set(key, { due: clock.monotonic() + milliseconds, cancel });
    },
    clear(): void {
      for (const { cancel } of timers.values()) cancel();
      timers.clear();
    },
    size: () => timers.size,
  };
}
