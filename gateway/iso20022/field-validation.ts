/** Checks of single values: dates, texts, bank identifiers. */

import { countrySpecs } from "ibantools";
import { dateAt } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { daysInMonth, twoDigitsAt } from "./schema/simple-type-validation.ts";

/** True for a code of ISO 3166, or Kosovo's XK, which banks use although ISO has not assigned it. */
export const isCountry = (code: string): boolean => Object.hasOwn(countrySpecs, code);

const BIC = /^[A-Z0-9]{4}[A-Z]{2}[A-Z0-9]{2}(?:[A-Z0-9]{3})?$/;
/** Begins the BICs of T2 and the other TARGET Services, which are of no country. */
const TARGET = "TRGTXE";
const MAX_CACHED_BICS = 4096;
const bicCache = new Map<string, string>();

/** Returns the eleven-letter form of a BIC (ISO 9362; eight letters mean the head office, `XXX`); undefined if none. */
export function normalizeBic(text: string): string | undefined {
  const known = bicCache.get(text);
  if (known !== undefined) return known;
  // The library's own check knows only letters at the beginning, but there are banks such as E097AEXX.
  if (!BIC.test(text) || !(isCountry(text.slice(4, 6)) || text.startsWith(TARGET))) return undefined;
  const bic = text.length === 8 ? `${text}XXX` : text;
  if (bicCache.size >= MAX_CACHED_BICS) bicCache.clear();
  bicCache.set(text, bic);
  return bic;
}

/** Returns one form of an agent's name: its BIC with eleven letters, or its number in a clearing system. */
export const agentName = (agent: string): string => normalizeBic(agent) ?? agent;

const DATE = /^\d{4}-\d{2}-\d{2}(?:Z|[+-]\d{2}:\d{2})?$/;

/** Returns an ISO date as yyyymmdd; undefined when there is no such day. A time zone is allowed and ignored. */
export function parseDate(text: string): number | undefined {
  if (!DATE.test(text)) return undefined;
  const year = twoDigitsAt(text, 0) * 100 + twoDigitsAt(text, 2);
  const month = twoDigitsAt(text, 5);
  const day = twoDigitsAt(text, 8);
  if (year < 1970 || month < 1 || month > 12 || day < 1 || day > daysInMonth(year, month)) return undefined;
  return year * 10_000 + month * 100 + day;
}

/** Returns an ISO date and time in ms since the Unix epoch; undefined if invalid. Without a zone, UTC is assumed. */
export function parseDateTime(text: string): number | undefined {
  const time = Date.parse(/T.*(?:Z|[+-]\d{2}:\d{2})$/.test(text) ? text : `${text}Z`);
  return Number.isNaN(time) ? undefined : time;
}

const HOUR_MS = 3_600_000;

let lastDays = { hour: Number.NaN, days: [0, 0] as readonly [number, number] };

/** Returns the first and the last day, yyyymmdd, that is today somewhere on Earth: a bank's day is its local one. */
export function daysOf(now: number): readonly [first: number, last: number] {
  const hour = Math.floor(now / HOUR_MS);
  if (hour !== lastDays.hour) lastDays = { hour, days: [dateAt(now - 12 * HOUR_MS), dateAt(now + 14 * HOUR_MS)] };
  return lastDays.days;
}

/** How long a date is today somewhere on Earth: from midnight at UTC+14 to the next at UTC−12. */
export const DATE_SPAN_MS = 50 * HOUR_MS;

/** Returns when a date (yyyymmdd) has passed everywhere, ms since the Unix epoch. */
export const endOfDate = (date: number): number =>
  Date.UTC(Math.floor(date / 10_000), (Math.floor(date / 100) % 100) - 1, date % 100, 36);

/** Remembers the newest result: a block's payments share their times and dates. */
function keepingLast(format: (value: number) => string): (value: number) => string {
  let last = { value: Number.NaN, text: "" };
  return (value) => {
    if (value !== last.value) last = { value, text: format(value) };
    return last.text;
  };
}

/** Formats ms since the Unix epoch as an ISO date and time. */
export const formatTime = keepingLast((time) => new Date(time).toISOString());

/** Formats yyyymmdd as an ISO date. */
export const formatDate = keepingLast((date) =>
  String(date)
    .padStart(8, "0")
    .replace(/(\d{4})(\d\d)/, "$1-$2-"),
);
