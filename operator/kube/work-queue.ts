/**
 * Work queue of ids. An id waits at most once however often it is added, is never worked on twice at the same time,
 * and runs again when it was added during its run, as in client-go's work queue. After each failure an id waits longer,
 * and all retries share one rate limit.
 */

import { createTokenBucket, type Rate } from "../../lib/async/token-bucket.ts";
import type { Clock } from "./clock.ts";

/** Result of one run for an id. */
export type RunResult =
  /** Nothing to do until the id is added again. Resets the id's failures. */
  | { readonly kind: "done" }
  /** Succeeded; run again after this time at the latest. Resets the id's failures. */
  | { readonly kind: "again"; readonly afterMs: number }
  /** Failed; try again after a wait that grows each time up to `atMostMs`, but is at least `atLeastMs`. */
  | { readonly kind: "retry"; readonly atLeastMs?: number; readonly atMostMs?: number };

export interface WorkQueueOptions {
  readonly clock: Clock;
  /** Number of ids worked on at the same time. */
  readonly concurrency: number;
  /**
   * Works on an id. An exception is a bug: it makes `failed` reject, which ends the program. `halt` aborts the signal.
   */
  readonly work: (id: string, signal: AbortSignal) => Promise<RunResult>;
  readonly limits?: Partial<QueueLimits>;
  readonly onStarted?: (id: string, waitedMs: number) => void;
  readonly onEnded?: (id: string, outcome: RunResult, tookMs: number) => void;
}

export interface QueueLimits {
  /** Wait after an id's first failure, which doubles with each further one. */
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
  readonly add: (id: string) => void;
  /**
   * Adds an id after a delay. When it is called several times, the earliest time counts; `add` does not cancel it. A
   * failure that asks for a longer wait postpones it.
   */
  readonly addAfter: (id: string, milliseconds: number) => void;
  /** Starts the queue, also again after `halt`. */
  readonly start: () => void;
  /**
   * Starts no more runs, aborts the signal of the running ones and forgets every id; resolves when no run is left.
   * After a new start, the caller must add all ids again.
   */
  readonly halt: () => Promise<void>;
  /** Starts no more runs and ignores further ids; resolves when the running ones have ended by themselves. */
  readonly drain: () => Promise<void>;
  /** Returns the number of ids that are ready to run. */
  readonly depth: () => number;
  readonly running: () => number;
  /** Returns the age of the oldest run in ms; 0 when nothing runs. */
  readonly longestMs: () => number;
  /** Returns the number of ids that wait for a later time. */
  readonly delayed: () => number;
  /** Rejects with the first exception of `work`; never resolves. */
  readonly failed: Promise<never>;
}

/**
 * Creates a stopped queue. Each set holds an id at most once, so memory grows with the number of objects, not of
 * events.
 */
export function createWorkQueue(options: WorkQueueOptions): WorkQueue {
  const { clock, concurrency, work, onStarted = () => {}, onEnded = () => {} } = options;
  const limits = { ...defaultLimits, ...options.limits };
  const bucket = createTokenBucket(clock, limits.retries);
  /** Ids ready to run, in order, with the time each was added. No id is both here and in `processing`. */
  const ready = new Map<string, number>();
  /** Ids being worked on, with the time each run started. */
  const processing = new Map<string, number>();
  /** Ids added during their run, which become ready again afterwards. */
  const dirty = new Set<string>();
  const timers = createTimers(clock, (id) => {
    reserved.delete(id);
    add(id);
  });
  const failures = new Map<string, number>();
  /** Ids whose retry has its share of the rate limit already, so that a failure before then takes no second one. */
  const reserved = new Set<string>();
  const crash = Promise.withResolvers<never>();
  // Unless the owner handles `failed`, an exception becomes an unhandled rejection, so none is lost.
  let state: "stopped" | "started" | "draining" = "stopped";
  let runs = new AbortController();
  /** Resolved when the last run has ended; shared by all who wait for that. */
  let idle: PromiseWithResolvers<void> | undefined;

  function add(id: string): void {
    if (state === "draining") return;
    if (processing.has(id)) dirty.add(id);
    else if (!ready.has(id)) ready.set(id, clock.monotonic());
    dispatch();
  }

  function addAfter(id: string, milliseconds: number): void {
    if (state === "draining") return;
    if (milliseconds <= 0) return add(id);
    if (milliseconds < timers.left(id)) timers.set(id, milliseconds);
  }

  function dispatch(): void {
    for (const [id, since] of ready) {
      if (state !== "started" || processing.size >= concurrency) return;
      ready.delete(id);
      const now = clock.monotonic();
      processing.set(id, now);
      onStarted(id, now - since);
      run(id).catch(crash.reject);
    }
  }

  async function run(id: string): Promise<void> {
    const startedAt = clock.monotonic();
    const { signal } = runs;
    try {
      const outcome = await work(id, signal);
      onEnded(id, outcome, clock.monotonic() - startedAt);
      // The result of an aborted run says nothing about the id.
      if (!signal.aborted) handleResult(id, outcome);
    } finally {
      processing.delete(id);
      if (dirty.delete(id)) ready.set(id, clock.monotonic());
      if (processing.size === 0) {
        idle?.resolve();
        idle = undefined;
      }
      dispatch();
    }
  }

  function handleResult(id: string, outcome: RunResult): void {
    if (outcome.kind !== "retry") reserved.delete(id);
    switch (outcome.kind) {
      case "done":
        return void failures.delete(id);
      case "again":
        failures.delete(id);
        return addAfter(id, outcome.afterMs);
      case "retry": {
        const count = (failures.get(id) ?? 0) + 1;
        failures.set(id, count);
        const own = Math.min(limits.maxMs, limits.initialMs * 2 ** Math.min(30, count - 1));
        const { atLeastMs = 0, atMostMs } = outcome;
        if (timers.left(id) < atLeastMs) timers.set(id, atLeastMs);
        if (atMostMs !== undefined) addAfter(id, Math.max(atLeastMs, atMostMs));
        if (reserved.has(id)) return;
        reserved.add(id);
        return addAfter(id, Math.max(own, bucket.reserve(), atLeastMs));
      }
    }
  }

  /** Forgets all ids; resolves when the last run has ended. */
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

/** Creates timers, at most one for each id. */
function createTimers(clock: Clock, onDue: (id: string) => void) {
  const timers = new Map<string, { readonly due: number; readonly cancel: () => void }>();
  return {
    /** Returns the time until an id is due, ms; infinite when it has no timer. */
    left: (id: string) => (timers.get(id)?.due ?? Infinity) - clock.monotonic(),
    /** Sets an id's timer, in place of the one that it had. */
    set(id: string, milliseconds: number): void {
      timers.get(id)?.cancel();
      const cancel = clock.after(milliseconds, () => {
        timers.delete(id);
        onDue(id);
      });
      timers.set(id, { due: clock.monotonic() + milliseconds, cancel });
    },
    clear(): void {
      for (const { cancel } of timers.values()) cancel();
      timers.clear();
    },
    size: () => timers.size,
  };
}
