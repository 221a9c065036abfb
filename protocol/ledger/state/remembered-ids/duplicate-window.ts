/**
 * The duplicate window: which remembered ids the ledger may forget, and which settlement dates it therefore accepts.
 * No payment settles before its date opens, and a date is refused once a block since its opening is forgotten. So
 * while the ledger accepts a date, it has the ids of every payment that settled with that date. Where a business day
 * opens before its date, its blocks count as younger than they are (`retentionTimeOf`).
 */
import { eraDepth } from "../era-length.ts";

export const dayMs = 86_400_000;
/** How far ahead a payment may be scheduled, ms. */
export const maxScheduleMs = 10 * dayMs;
/** Bounds and default of the window. A date is today somewhere on Earth for 50 hours, which the minimum covers. */
export const duplicateWindowDays = { min: 3, default: 5, max: 30 } as const;

/** A date opens when it begins in the earliest time zone, UTC+14. */
export const earliestZoneMs = 14 * 3_600_000;

/** Returns the UTC date, yyyymmdd, of a time in ms since the Unix epoch. */
export function dateAt(time: number): number {
  const date = new Date(time);
  return date.getUTCFullYear() * 10_000 + (date.getUTCMonth() + 1) * 100 + date.getUTCDate();
}

const firstDateAfter = (time: number) => dateAt(time + earliestZoneMs + dayMs);

/** A range of settlement dates, yyyymmdd, with both ends. */
export interface OpenDates {
  readonly first: number;
  readonly last: number;
}

/**
 * Returns the settlement dates that a block of this time accepts. `forgottenUntil`: time of the newest forgotten block,
 * which is inside the window after governance has raised that. All in ms.
 */
export function openDates(time: number, window: number, forgottenUntil: number): OpenDates {
  return { first: firstDateAfter(Math.max(time - window, forgottenUntil)), last: dateAt(time + earliestZoneMs) };
}

/** Returns whether the ledger has the ids of every payment that settled with this date, yyyymmdd. */
export const isRemembered = (date: number, forgottenUntil: number): boolean =>
  forgottenUntil === 0 || date >= firstDateAfter(forgottenUntil);

/** A block's height and its time, ms since the Unix epoch. */
export interface BlockTime {
  readonly height: number;
  readonly time: number;
}

/**
 * The newest forgotten block (zeros if there is none), then the blocks up to which ids will be forgotten next. Each
 * ends an era of the history, so that the remaining ids can always be checked against the eras' roots.
 */
export type RetentionMarks = readonly [forgotten: BlockTime, ...pending: BlockTime[]];

export const nothingForgotten: RetentionMarks = [{ height: 0, time: 0 }];

const marksPerWindow = 256;

/** Returns the marks after this block; the same array if they have not changed. `agesFrom`: see `retentionTimeOf`. */
export function advanceRetention(
  marks: RetentionMarks,
  { height, time }: BlockTime,
  windows: { readonly duplicateWindow: number; readonly expiryWindow: number },
  agesFrom = time,
): RetentionMarks {
  // A rejected message must not get a second chance, so its id stays until it has expired.
  const retention = Math.max(windows.duplicateWindow, windows.expiryWindow);
  let kept = marks;
  while (kept[1] && kept[1].time < time - retention) kept = [kept[1], ...kept.slice(2)];
  const endsEra = height % 2 ** eraDepth === 0;
  const isDue = endsEra && agesFrom >= (kept.at(-1) as BlockTime).time + retention / marksPerWindow;
  return isDue ? [...kept, { height, time: agesFrom }] : kept;
}
