/**
 * Cooperative scheduler for long work. Work that grows with a sender's input is a generator that yields often; all such
 * work shares half a millisecond of each event loop iteration. Senders share that time equally. So do each long request
 * of a sender and the FIFO queue of its short ones: no request waits for another's large file or many files.
 */
import { FairQueue } from "./fair-queue.ts";

/**
 * Minimum time slice for queued work per event loop iteration. A running step is not preempted. A payment needs several
 * iterations, and may wait this long in each while another sender's file is read.
 */
const TIME_SLICE_MS = 0.5;
/** A sender that is ahead of the others by less than this starts at once, unless its own work waits already, ms. */
const SHORT_MS = 2;
/** Waiting senders from which on slices are longer. All wait anyway, and each switch leaves the CPU's caches cold. */
const CROWD = 4;
/** Work after which a request counts as long, ms. */
const LONG_MS = 5;

/** A request on whose behalf work is done. Work of the same object is done in the order in which it came. */
export interface Request {
  readonly sender: string;
  /** Work done so far, ms. Only the scheduler sets it. */
  spent?: number;
}

export interface SchedulerClock {
  /** Milliseconds. */
  now(): { readonly monotonic: number };
  /**
   * CPU time of this thread, ms, so that senders are not charged for other processes; if absent, elapsed time counts.
   */
  worked?(): number;
  /** Yields to the event loop. */
  yield(): Promise<void>;
  /** The same with a callback, which saves each iteration two promises. */
  defer?(resume: () => void): void;
  /** Runs a queued slice in its request's asynchronous context, for work that starts more. */
  within?<Result>(request: Request, slice: () => Result): Result;
}

interface Work {
  readonly request: Request;
  /** Takes one step; true when it was the last. */
  readonly step: () => boolean;
}

/** Waiting work of one sender: that of each long request, and that of all short ones (`undefined`). */
type SenderQueue = FairQueue<Request | undefined, Work>;

/** Runs work in time slices, interleaved with all other work; short work runs at once. */
export type CooperativeScheduler = <Result>(request: Request, work: Generator<void, Result>) => Promise<Result>;

/** Measures slices in ms. Reading the CPU time is a system call, so it only corrects those that may have been preempted. */
function createSliceMeter(clock: SchedulerClock) {
  let reading = { at: Number.NEGATIVE_INFINITY, worked: 0 };
  return {
    begin(): number {
      const at = clock.now().monotonic;
      if (clock.worked && at > reading.at + TIME_SLICE_MS) reading = { at, worked: clock.worked() };
      return at;
    },
    since(began: number): number {
      const elapsed = clock.now().monotonic - began;
      return clock.worked && elapsed > TIME_SLICE_MS ? Math.min(elapsed, clock.worked() - reading.worked) : elapsed;
    },
  };
}

/**
 * `busyMs`: maximum time for queued work per iteration of a busy event loop. Up to that limit it gets as much time as
 * all other work. By default other work has priority.
 */
export function createCooperativeScheduler(clock: SchedulerClock, busyMs = TIME_SLICE_MS): CooperativeScheduler {
  /** Each sender's queue, once for every piece of its waiting work. */
  const senders = new FairQueue<string, SenderQueue>();
  const queues = new Map<string, SenderQueue>();
  let isScheduled = false;
  /** When the scheduler last yielded. */
  let yieldedAt = 0;
  /** Moving average of other work per iteration, ms. Matching each iteration would double a lone request's latency. */
  let otherWorkMs = 0;
  const now = () => clock.now().monotonic;
  const meter = createSliceMeter(clock);
  const shareOf = (request: Request) => ((request.spent ?? 0) < LONG_MS ? undefined : request);

  /** Runs one time slice; undefined when the work is finished. */
  function runSlice({ request, step }: Work, sliceMs = TIME_SLICE_MS): { readonly took: number } | undefined {
    const began = meter.begin();
    let isDone: boolean;
    do isDone = step();
    while (!isDone && now() - began < sliceMs);
    const took = meter.since(began);
    senders.charge(request.sender, took);
    request.spent = (request.spent ?? 0) + took;
    if (!isDone) return { took };
    // Finished work is charged too: otherwise a sender's long work would wait as long as short work keeps coming.
    const others = queues.get(request.sender);
    if (others?.first() !== undefined) others.charge(shareOf(request), took);
    return undefined;
  }

  function enqueue(work: Work, took: number): void {
    const { sender } = work.request;
    const waiting: SenderQueue = queues.get(sender) ?? new FairQueue();
    queues.set(sender, waiting);
    waiting.add(shareOf(work.request), work);
    waiting.charge(shareOf(work.request), took);
    senders.add(sender, waiting);
    if (isScheduled) return;
    isScheduled = true;
    yieldAndResume();
  }

  function yieldAndResume(): void {
    yieldedAt = now();
    if (clock.defer) clock.defer(runQueued);
    else void clock.yield().then(runQueued);
  }

  function runQueued(): void {
    const began = now();
    otherWorkMs += (began - yieldedAt - otherWorkMs) / 16;
    const budgetMs = Math.max(TIME_SLICE_MS, Math.min(otherWorkMs, began - yieldedAt, busyMs));
    const sliceMs = senders.waitingParties() < CROWD ? TIME_SLICE_MS : Math.max(TIME_SLICE_MS, busyMs / 2);
    do {
      const work = senders.next()?.next();
      if (work === undefined) {
        isScheduled = false;
        return;
      }
      const begun = clock.within ? clock.within(work.request, () => runSlice(work, sliceMs)) : runSlice(work, sliceMs);
      if (begun !== undefined) enqueue(work, begun.took);
    } while (now() - began < budgetMs);
    yieldAndResume();
  }

  const mayRunNow = (request: Request) =>
    senders.ahead(request.sender) < SHORT_MS && !queues.get(request.sender)?.has(shareOf(request));

  return <Result>(request: Request, work: Generator<void, Result>) => {
    const { promise, resolve, reject } = Promise.withResolvers<Result>();
    const step = () => {
      try {
        const { done, value } = work.next();
        if (done === true) resolve(value);
        return done === true;
      } catch (error) {
        reject(error);
        return true;
      }
    };
    const begun = mayRunNow(request) ? runSlice({ request, step }) : { took: 0 };
    if (begun !== undefined) enqueue({ request, step }, begun.took);
    return promise;
  };
}

/** Runs the work synchronously, for programs that serve no requests meanwhile. */
export function runToCompletion<Result>(work: Generator<void, Result>): Result {
  for (let step = work.next(); ; step = work.next()) if (step.done === true) return step.value;
}
