/** The clock of a store, as its answers tell it. Setting this machine's clock does not change it. */

export interface StoreClock {
  /** Takes the header `Date` of an answer. */
  readonly hear: (date: string | undefined) => void;
  /** Returns the store's time, ms since the Unix epoch; this machine's until an answer has told it. */
  readonly time: () => number;
  /** Whether an answer has told the time. */
  readonly isKnown: () => boolean;
  /** Whether it differs from this machine's clock by more than the accepted difference. */
  readonly isApart: () => boolean;
}

/** Largest accepted difference between the clocks, ms. Stores refuse signatures that are a quarter of an hour off. */
const mostSkewMs = 5 * 60_000;

/** `now` returns this machine's time, ms since the Unix epoch. */
export function createStoreClock(now: () => number): StoreClock {
  /** The store's time in its last answer, and the monotonic clock then, both in ms. */
  let told: { readonly time: number; readonly at: number } | undefined;
  const time = () => (told ? told.time + performance.now() - told.at : now());
  return {
    hear(date = "") {
      const heard = Date.parse(date);
      if (!Number.isNaN(heard)) told = { time: heard, at: performance.now() };
    },
    time,
    isKnown: () => told !== undefined,
    isApart: () => Math.abs(time() - now()) > mostSkewMs,
  };
}
