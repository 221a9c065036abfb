/** Applies the currencies' calendars to a block: which business days it closes, and which are open in it. */

import type { Accounts } from "../state/accounts/accounts.ts";
import { currencyByNumber, currencyOf } from "../state/accounts/currencies.ts";
import { businessDayAt, type Calendar, closeDay, midnightOf, noCalendar } from "../state/business-days.ts";
import type { ChainState } from "../state/chain-state.ts";
import { decodeTotals } from "../state/links/totals.ts";
import { type BlockTime, dayMs, earliestZoneMs } from "../state/remembered-ids/duplicate-window.ts";
import type { Closing } from "../trees/chain-receipts.ts";

type Calendars = ChainState["calendars"];

/** `currency`: ISO 4217 numeric code. */
export const calendarOf = (calendars: Calendars, currency: number): Calendar =>
  calendars[currencyByNumber(currency)?.code ?? ""] ?? noCalendar;

/** Returns the business day of a time, ms, as accounts count it: its date in days since the Unix epoch. */
export const dayOf = (time: number, calendar?: Calendar): number =>
  midnightOf(businessDayAt(calendar, time).date) / dayMs;

/** The open business days by ISO 4217 number, as tables for the hot path. */
export interface OpenDays {
  readonly calendars: Calendars;
  /** As `dayOf` returns it. */
  readonly day: Uint32Array;
  /** yyyymmdd. */
  readonly date: Uint32Array;
  /** When the day stops taking customer transfers, ms. */
  readonly customerCutOff: Float64Array;
  /** The latest of these dates. */
  readonly latest: number;
  /** The tables are valid for times from `from` on and before `until`, ms. */
  readonly from: number;
  readonly until: number;
}

const cache = new WeakMap<Calendars, OpenDays>();

export function openDaysAt(calendars: Calendars, time: number): OpenDays {
  const known = cache.get(calendars);
  if (known && known.from <= time && time < known.until) return known;
  const day = new Uint32Array(1_000).fill(dayOf(time));
  const inUtc = businessDayAt(noCalendar, time);
  const date = new Uint32Array(1_000).fill(inUtc.date);
  const customerCutOff = new Float64Array(1_000).fill(inUtc.closesAt);
  let until = inUtc.closesAt;
  for (const [currency, calendar] of Object.entries(calendars)) {
    const numeric = currencyOf(currency)?.numeric ?? 0;
    const open = businessDayAt(calendar, time);
    day[numeric] = dayOf(time, calendar);
    date[numeric] = open.date;
    customerCutOff[numeric] = open.customerCutOff ?? open.closesAt;
    until = Math.min(until, open.closesAt);
  }
  const made = { calendars, day, date, customerCutOff, latest: Math.max(...date), from: time, until };
  cache.set(calendars, made);
  return made;
}

/**
 * Returns the time, ms, from which the ids of a block count as aging. Before a weekend a day opens ahead of its date,
 * and its ids must last as if it had begun by the clock: until then, copies with that date are valid.
 */
export const retentionTimeOf = ({ latest }: OpenDays, time: number): number =>
  Math.max(time, midnightOf(latest) - earliestZoneMs);

/** Closes the business days that ended since the previous block, whose time is `previousTime`, ms. */
export function closeDays(
  before: ChainState,
  accounts: Accounts,
  previousTime: number,
  block: BlockTime,
): { readonly state: ChainState; readonly closings: readonly Closing[] } {
  if (before.restoredTime === undefined && block.time < openDaysAt(before.calendars, previousTime).until)
    return { state: before, closings: [] };
  const { restoredTime: since = previousTime, ...state } = before;
  const calendars = { ...state.calendars };
  const closings = new Map<number | undefined, Closing & { readonly balances: [number, number][] }>();
  for (const currency of Object.keys(state.issued).sort()) {
    const result = closeDay(calendars[currency] ?? noCalendar, since, block);
    if (!result) continue;
    calendars[currency] = result.calendar;
    const nextDate = businessDayAt(result.calendar, block.time).date;
    closings.set(currencyOf(currency)?.numeric, { currency, date: result.closed.date, nextDate, balances: [] });
  }
  const { currency, balance } = accounts.columns;
  for (let i = 0; i < accounts.count; i++) closings.get(currency[i])?.balances.push([i, balance[i] as number]);
  return { state: { ...state, calendars }, closings: [...closings.values()].map((each) => withSwept(each, before)) };
}

function withSwept(closing: Closing, { links }: ChainState): Closing {
  const swept = links && decodeTotals(links.swept);
  return swept ? { ...closing, swept: closing.balances.map(([account]) => swept[account] ?? 0n) } : closing;
}
