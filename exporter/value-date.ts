/**
 * Takes yyyymmdd, and returns the day's start in ms since the Unix epoch. The ledger checks only a date's range, so a
 * bank can settle on 32 January. Such a date rolls over, because a sink's readers could not parse it.
 */
export const startOf = (date: number): number =>
  Date.UTC(Math.floor(date / 10_000), (Math.floor(date / 100) % 100) - 1, date % 100);
