/**
 * Virtual time for whole validators: one queue of events, ordered by time and then by creation, so that a seed
 * reproduces a run. Between two events all promises that can continue do so.
 */
import { createRandom } from "../../../lib/random.ts";
import type { Clock } from "../../driver/io-interfaces.ts";

export interface SimWorld {
  /** Virtual milliseconds since the world began. */
  now(): number;
  /** Suspends all machines for so long: wall clocks move on, while `now` and timers do not. */
  suspend(milliseconds: number): void;
  suspendedMs(): number;
  /** Uniform in [0, 1), from the world's seed. */
  random(): number;
  /** Runs once at now + delay. The function that it returns cancels it. */
  schedule(delay: number, run: () => void): () => void;
  /** Runs events until the condition holds (true) or virtual time passes now + limit (false). */
  until(condition: () => boolean, limitMs: number): Promise<boolean>;
  runFor(milliseconds: number): Promise<void>;
  /** Number of events run so far, a measure of work that is equal on every machine. */
  events(): number;
}

interface Event {
  readonly at: number;
  readonly order: number;
  run: (() => void) | undefined;
}

/** Time on virtual wall clocks at the world's beginning: 2026-01-01T00:00:00Z. */
export const simEpochMs = 1_767_225_600_000;

export function createSimWorld(seed: number): SimWorld {
  const heap: Event[] = [];
  const random = createRandom(seed);
  let now = 0;
  let order = 0;
  let ran = 0;
  let suspended = 0;

  async function runUntil(condition: () => boolean, end: number): Promise<boolean> {
    await drain();
    while (!condition()) {
      const next = heap[0];
      if (next === undefined || next.at > end) {
        now = Math.max(now, end);
        return false;
      }
      pop(heap);
      if (next.run === undefined) continue;
      now = next.at;
      ran += 1;
      const { run } = next;
      next.run = undefined;
      run();
      await drain();
    }
    return true;
  }

  return {
    now: () => now,
    suspend(milliseconds) {
      suspended += milliseconds;
    },
    suspendedMs: () => suspended,
    random,
    events: () => ran,
    schedule(delay, run) {
      const event: Event = { at: now + Math.max(0, delay), order: order++, run };
      push(heap, event);
      return () => {
        event.run = undefined;
      };
    },
    until: (condition, limitMs) => runUntil(condition, now + limitMs),
    runFor: async (milliseconds) => {
      await runUntil(() => false, now + milliseconds);
    },
  };
}

export interface SimClock extends Clock {
  /** Moves the wall clock, as an operator or a broken time service would. */
  stepWall(milliseconds: number): void;
  /** Wakes the machine up, as if it had been suspended for so long. */
  wakeAfter(milliseconds: number): void;
  /** Undoes every step. */
  resetWall(): void;
  /** Stops the clock because the process died: no timer fires and no yield resumes. */
  stop(): void;
}

export interface SimClockOptions {
  /** Milliseconds that the wall clock is ahead at the world's beginning. */
  readonly offset?: number;
  /** Speed of both clocks and of timers; 1 is true time. */
  readonly rate?: number;
  /** CPU time that the process seems to use in each ms; absent: none, so that it paces no blocks. */
  readonly cpu?: number;
}

/** One process's clocks. */
export function createSimClock(world: SimWorld, options: SimClockOptions = {}): SimClock {
  let offset = options.offset ?? 0;
  let asleep = 0;
  const rate = options.rate ?? 1;
  let alive = true;
  const guarded = (run: () => void) => () => {
    if (alive) run();
  };
  return {
    now: () => ({
      monotonic: world.now() * rate,
      wall: simEpochMs + world.now() * rate + offset + world.suspendedMs(),
    }),
    cpuMs: () => world.now() * (options.cpu ?? 0),
    suspendedMs: () => asleep + world.suspendedMs(),
    after: (milliseconds, call) => world.schedule(milliseconds / rate, guarded(call)),
    yield: () => new Promise((resolve) => world.schedule(0, guarded(resolve))),
    stepWall(milliseconds) {
      offset += milliseconds;
    },
    wakeAfter(milliseconds) {
      offset += milliseconds;
      asleep += milliseconds;
    },
    resetWall() {
      offset = (options.offset ?? 0) + asleep;
    },
    stop() {
      alive = false;
    },
  };
}

/** Immediates scheduled together: Node polls for input and output after them, which takes longer than all else here. */
const immediates = 64;
/** Number of them that have not run yet. */
let scheduled = 0;
let waiting: (() => void)[] = [];

/** Waits until all promises that can continue have done so, because they do before the next immediate runs. */
function drain(): Promise<void> {
  if (scheduled === 0) for (; scheduled < immediates; scheduled++) setImmediate(resume);
  return new Promise((resolve) => waiting.push(resolve));
}

function resume(): void {
  scheduled -= 1;
  const resumed = waiting;
  waiting = [];
  for (const resolve of resumed) resolve();
}

const before = (a: Event, b: Event) => a.at < b.at || (a.at === b.at && a.order < b.order);

function push(heap: Event[], event: Event): void {
  let i = heap.push(event) - 1;
  while (i > 0) {
    const above = (i - 1) >> 1;
    const parent = heap[above] as Event;
    if (!before(event, parent)) break;
    heap[i] = parent;
    i = above;
  }
  heap[i] = event;
}

function pop(heap: Event[]): void {
  const last = heap.pop();
  if (last === undefined || heap.length === 0) return;
  let i = 0;
  for (;;) {
    const left = 2 * i + 1;
    if (left >= heap.length) break;
    const right = left + 1;
    const smaller = right < heap.length && before(heap[right] as Event, heap[left] as Event) ? right : left;
    const child = heap[smaller] as Event;
    if (!before(child, last)) break;
    heap[i] = child;
    i = smaller;
  }
  heap[i] = last;
}
