/** Bounds the time that a process spends on answers for everybody, however many ask for them. */
import { setTimeout as delay } from "node:timers/promises";

/** Part of the time that scrapes may take. One takes about a millisecond, so its result is at most 50 ms old. */
const partOfTime = 1 / 50;

/** Returns a scrape that gives its last result again until another is affordable. `now` in ms. */
export function affordable<Result>(
  scrape: () => Promise<Result>,
  now = () => performance.now(),
): () => Promise<Result> {
  let last: Promise<Result> | undefined;
  let until = 0;
  return () => {
    const began = now();
    if (last !== undefined && began < until) return last;
    until = Number.POSITIVE_INFINITY;
    last = scrape();
    const done = () => {
      until = now() + (now() - began) / partOfTime;
    };
    last.then(done, done);
    return last;
  };
}

/** Part of the time that rationed work may take. */
const rationedPart = 1 / 10;
/** Time in which it may take its part at once, ms: one reader has many questions. */
const aheadMs = 10_000;

/** Returns the same work, which waits until it is affordable. `now` in ms. */
export function rationed<Question, Result>(
  work: (question: Question) => Promise<Result>,
  now = () => performance.now(),
  pause: (milliseconds: number) => Promise<unknown> = delay,
): (question: Question) => Promise<Result> {
  /** The time at which everything done so far will have taken no more than its part. */
  let paid = 0;
  return async (question) => {
    const wait = paid - now() - aheadMs;
    if (wait > 0) await pause(wait);
    const began = now();
    try {
      return await work(question);
    } finally {
      paid = Math.max(paid, began) + (now() - began) / rationedPart;
    }
  };
}
