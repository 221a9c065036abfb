/** Applies the currencies' calendars to a block: which business days it closes, and which are open in it. */
import type { PaymentRecord } from "../../codec/payment-message.ts";
import type { Accounts } from "../accounts/accounts.ts";
import { currencyByNumber, currencyOf } from "../accounts/currencies.ts";
import type { Closing } from "../chain-receipts.ts";
import type { ChainState } from "../chain-state.ts";
import { type BlockTime, dayMs, earliestZoneMs } from "../executed-keys/duplicate-window.ts";
import { businessDayAt, type Calendar, closeDay, midnightOf, opensAt } from "./business-days.ts";

type Calendars = ChainState["calendars"];

/** `currency`: ISO 4217 numeric code. */
export const calendarOf = (calendars: Calendars, currency: number): Calendar =>
  calendars[currencyByNumber(currency)?.code ?? ""] ?? [];

/** Returns the business day of a time, ms, as accounts count it: its date in days since the Unix epoch. */
export const dayOf = (time: number, calendar: Calendar = []): number =>
  midnightOf(businessDayAt(calendar, time).date) / dayMs;

/** The open business days by ISO 4217 number, as tables for the hot path. */
export interface OpenDays {
  readonly calendars: Calendars;
  /** As `dayOf` returns it. */
  readonly day: Uint32Array;
  /** yyyymmdd. A payment with a later date may have to wait for its day. */
  readonly date: Uint32Array;
  /** The tables are valid for times from `from` on and before `until`, ms. */
  readonly from: number;
  readonly until: number;
}

const cache = new WeakMap<Calendars, OpenDays>();

export function openDaysAt(calendars: Calendars, time: number): OpenDays {
  const known = cache.get(calendars);
  if (known && known.from <= time && time < known.until) return known;
  const day = new Uint32Array(1_000).fill(dayOf(time));
  const date = new Uint32Array(1_000).fill(0xffff_ffff);
  let until = businessDayAt([], time).closesAt;
  for (const [currency, calendar] of Object.entries(calendars)) {
    const numeric = currencyOf(currency)?.numeric ?? 0;
    const open = businessDayAt(calendar, time);
    day[numeric] = dayOf(time, calendar);
    if (calendar.at(-1)?.height === undefined) date[numeric] = open.date;
    until = Math.min(until, open.closesAt);
  }
  const made = { calendars, day, date, from: time, until };
  cache.set(calendars, made);
  return made;
}

/** Returns when a payment may settle at the earliest, ms; NaN for some impossible dates. Instant payments never pause. */
export function openingOf(calendars: Calendars, record: PaymentRecord): number {
  const { valueDate, currency, notBefore = 0, instant, type } = record;
  const businessDay = instant || type === "notice" ? 0 : opensAt(calendarOf(calendars, currency), valueDate);
  return Math.max(1_000 * notBefore, midnightOf(valueDate) - earliestZoneMs, businessDay);
}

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
    const result = closeDay(calendars[currency] ?? [], since, block);
    if (!result) continue;
    calendars[currency] = result.calendar;
    closings.set(currencyOf(currency)?.numeric, { currency, date: result.closed.date, balances: [] });
  }
  const { currency, balance } = accounts.columns;
  for (let i = 0; i < accounts.count; i++) closings.get(currency[i])?.balances.push([i, balance[i] as number]);
  return { state: { ...state, calendars }, closings: [...closings.values()] };
}
