/**
 * Runs long work in small pieces. Work that grows with a sender's input is a generator that yields often; all such work
 * together gets half a millisecond of each turn of the event loop. Senders share that time equally. So do the long
 * requests of one sender and all its short ones, which are served in order: nobody waits for another's large file or
 * many files.
 */
import { FairQueue } from "./fair-queue.ts";

/**
 * Least time for work that waits in each turn of the event loop, ms. A step that has begun is not cut short. A payment
 * needs several turns, and may wait this long in each while another's file is read.
 */
const AT_ONCE_MS = 0.5;
/** A sender that is ahead of the others by less than this starts at once, unless its own work waits already, ms. */
const SHORT_MS = 2;
/** Work after which a request counts as long, ms. */
const LONG_MS = 5;

/** A request on whose behalf work is done. Work of the same object is done in the order in which it came. */
export interface Request {
  readonly sender: string;
}

export interface TurnsClock {
  /** Milliseconds. */
  now(): { readonly monotonic: number };
  /** CPU time of this thread, ms, so that nobody is charged for other processes; if absent, elapsed time counts. */
  worked?(): number;
  /** Resolves after everything else that waits has had its turn. */
  yield(): Promise<void>;
}

interface Work {
  readonly request: Request;
  /** Takes one step; true when it was the last. */
  readonly step: () => boolean;
}

/** Waiting work of one sender: that of each long request, and that of all short ones (`undefined`). */
type Waiting = FairQueue<Request | undefined, Work>;

/** Runs work in turns with all other work; short work is done at once. */
export type InTurns = <Result>(request: Request, work: Generator<void, Result>) => Promise<Result>;

/**
 * `busyMs`: most time for work that waits in each turn of a busy loop, ms. Up to there it takes as long as everything
 * else. By default it does not: everything else goes first.
 */
export function createTurns(clock: TurnsClock, busyMs = AT_ONCE_MS): InTurns {
  /** Each sender's queue, once for every piece of its waiting work. */
  const senders = new FairQueue<string, Waiting>();
  const waitingOf = new Map<string, Waiting>();
  const spent = new WeakMap<Request, number>();
  let isTurnComing = false;
  /** When everything else got its turn. */
  let left = 0;
  const now = () => clock.now().monotonic;
  const worked = () => clock.worked?.() ?? now();
  const shareOf = (request: Request) => ((spent.get(request) ?? 0) < LONG_MS ? undefined : request);

  /** Does a piece of the work; undefined when the work is finished. */
  function begin({ request, step }: Work): { readonly took: number } | undefined {
    const [began, before] = [now(), worked()];
    let isDone: boolean;
    do isDone = step();
    while (!isDone && now() - began < AT_ONCE_MS);
    const took = worked() - before;
    senders.charge(request.sender, took);
    spent.set(request, (spent.get(request) ?? 0) + took);
    if (!isDone) return { took };
    // Finished work is charged too: otherwise a sender's long work would wait as long as short work keeps coming.
    const others = waitingOf.get(request.sender);
    if (others?.first() !== undefined) others.charge(shareOf(request), took);
    return undefined;
  }

  function wait(work: Work, took: number): void {
    const { sender } = work.request;
    const waiting: Waiting = waitingOf.get(sender) ?? new FairQueue();
    waitingOf.set(sender, waiting);
    waiting.add(shareOf(work.request), work);
    waiting.charge(shareOf(work.request), took);
    senders.add(sender, waiting);
    if (isTurnComing) return;
    isTurnComing = true;
    leave();
  }

  function leave(): void {
    left = now();
    void clock.yield().then(turn);
  }

  function turn(): void {
    const began = now();
    const most = Math.min(Math.max(AT_ONCE_MS, began - left), busyMs);
    do {
      const work = senders.next()?.next();
      if (work === undefined) {
        isTurnComing = false;
        return;
      }
      const begun = begin(work);
      if (begun !== undefined) wait(work, begun.took);
    } while (now() - began < most);
    leave();
  }

  const isFree = (request: Request) =>
    senders.ahead(request.sender) < SHORT_MS && !waitingOf.get(request.sender)?.has(shareOf(request));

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
    const begun = isFree(request) ? begin({ request, step }) : { took: 0 };
    if (begun !== undefined) wait({ request, step }, begun.took);
    return promise;
  };
}

/** Does the work in one go, for programs that serve nobody meanwhile. */
export function atOnce<Result>(work: Generator<void, Result>): Result {
  for (let step = work.next(); ; step = work.next()) if (step.done === true) return step.value;
}
