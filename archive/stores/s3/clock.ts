/** A store's clock, derived from its responses. Setting the local clock does not change it. */

export interface StoreClock {
  /** Records the `Date` header of a response. */
  readonly recordDate: (date: string | undefined) => void;
  /** Returns the store's time, ms since the Unix epoch; the local time until a response has carried it. */
  readonly time: () => number;
  /** Whether a response has carried the time. */
  readonly isKnown: () => boolean;
  /** Whether it differs from the local clock by more than `maxSkewMs`. */
  readonly isSkewed: () => boolean;
}

/** Largest accepted difference between the clocks, ms. Stores refuse signatures that are a quarter of an hour off. */
const maxSkewMs = 5 * 60_000;

/** `now` returns this machine's time, ms since the Unix epoch. */
export function createStoreClock(now: () => number): StoreClock {
  /** The store's time in its last answer, and the monotonic clock then, both in ms. */
  let lastSample: { readonly time: number; readonly at: number } | undefined;
  const time = () => (lastSample ? lastSample.time + performance.now() - lastSample.at : now());
  return {
    recordDate(date = "") {
      const parsed = Date.parse(date);
      if (!Number.isNaN(parsed)) lastSample = { time: parsed, at: performance.now() };
    },
    time,
    isKnown: () => lastSample !== undefined,
    isSkewed: () => Math.abs(time() - now()) > maxSkewMs,
  };
}
