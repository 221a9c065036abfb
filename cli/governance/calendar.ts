/** `swarm governance calendar CURRENCY`: computes closing instants here, so that validators need no time-zone data. */
import { Cron } from "croner";
import { stringify } from "yaml";
import { currencyOf } from "../../protocol/ledger/state/accounts/currencies.ts";
import { type Calendar, maxPlannedDays, midnightOf } from "../../protocol/ledger/state/business-days.ts";
import { dateAt, dayMs } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import { type CalendarName, calendars } from "./holidays.ts";

export interface CalendarOptions {
  readonly days: CalendarName;
  /** Local time, HH:MM. */
  readonly closes?: string;
  /** IANA name. */
  readonly timeZone?: string;
  /** Further closing days, as 00:00 UTC in ms since the Unix epoch. */
  readonly holiday?: readonly number[];
}

/** Returns the business days that close within `maxPlannedDays` days after `now`, ms. Throws for an unknown time zone. */
export function planCalendar(options: CalendarOptions, now: number): Calendar {
  const { closes, timeZone, isOpen, holiday = [] } = { ...calendars[options.days], ...options };
  const [hour, minute] = closes.split(":").map(Number);
  const local = new Intl.DateTimeFormat("sv", { timeZone });
  return new Cron(`${minute} ${hour} * * *`, { timezone: timeZone })
    .nextRuns(maxPlannedDays, new Date(now))
    .map((instant) => instant.getTime())
    .map((closesAt) => ({ date: dateAt(Date.parse(local.format(closesAt - 1))), closesAt }))
    .filter(({ date }) => isOpen(new Date(midnightOf(date))) && !holiday.includes(midnightOf(date)));
}

export function showCalendar(currency: string, options: CalendarOptions, output: Output): ExitCode {
  if (!currencyOf(currency)) return output.fail(exitCodes.usage, `${currency} is not a currency of ISO 4217.`);
  const days = planCalendar(options, Date.now());
  const change = { kind: "set-calendar", currency, days };
  if (output.json) writeJson(output, change);
  else output.line(stringify(change).trimEnd());
  const renewBy = new Date((days.at(-1)?.closesAt ?? 0) - 30 * dayMs).toISOString().slice(0, 10);
  output.error(
    `${days.length} business days, for \`swarm governance propose NAME -f FILE\`. Propose the next ones by ${renewBy}.`,
  );
  return exitCodes.ok;
}
