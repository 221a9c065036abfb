/** Bounds the time that a process spends on public endpoints, however many clients call them. */
import { setTimeout as delay } from "node:timers/promises";

/** Fraction of time that scrapes may take. One takes about a millisecond, so its result is at most 50 ms old. */
const scrapeTimeShare = 1 / 50;
/** A process that was paused during a scrape must not serve that result for fifty times as long. */
const maxScrapeAgeMs = 1_000;

/** Wraps a scrape to return its cached result until the time budget allows another. `now` in ms. */
export function cacheScrape<Result>(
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
      until = now() + Math.min(maxScrapeAgeMs, (now() - began) / scrapeTimeShare);
    };
    last.then(done, done);
    return last;
  };
}

/** Fraction of time that throttled work may take. */
const throttledTimeShare = 1 / 10;
/** Window whose budget may be spent in one burst: a single client makes many requests. */
const burstWindowMs = 10_000;

/** Wraps work so that it waits until the time budget allows it. `now` in ms. */
export function throttleByTime<Input, Result>(
  work: (input: Input) => Promise<Result>,
  now = () => performance.now(),
  sleep: (milliseconds: number) => Promise<unknown> = delay,
): (input: Input) => Promise<Result> {
  /** The time at which all work so far will be within its budget. */
  let budgetSpentUntil = 0;
  return async (input) => {
    const wait = budgetSpentUntil - now() - burstWindowMs;
    if (wait > 0) await sleep(wait);
    const began = now();
    try {
      return await work(input);
    } finally {
      budgetSpentUntil = Math.max(budgetSpentUntil, began) + (now() - began) / throttledTimeShare;
    }
  };
}
