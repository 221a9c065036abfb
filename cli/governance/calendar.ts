/** `swarm governance calendar CURRENCY`: prints the change that gives a currency its calendar. */
import { stringify } from "yaml";
import { currencyOf } from "../../protocol/ledger/state/accounts/currencies.ts";
import { type CalendarRule, calendarRuleSchema } from "../../protocol/ledger/state/calendar-rule.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import { type CalendarName, knownCalendars } from "./known-calendars.ts";
import { zoneRuleOf } from "./zone-rule.ts";

export interface CalendarOptions {
  readonly days: CalendarName;
  /** Local times, HH:MM. */
  readonly closes?: string;
  readonly cutOff?: string;
  /** IANA name. */
  readonly timeZone?: string;
  /** Further closing days, as 00:00 UTC in ms since the Unix epoch. */
  readonly holiday?: readonly number[];
}

/** Returns the rule, or why the options make none. `now`: ms since the Unix epoch. */
export function buildCalendar(options: CalendarOptions, now: number): CalendarRule | string {
  const { days, closes, cutOff, timeZone, holiday } = options;
  const { customerCutOff: usualCutOff, ...known }: CalendarRule = knownCalendars[days];
  const zone = timeZone === undefined ? known.zone : zoneRuleOf(timeZone, now);
  if (timeZone !== undefined && !zone)
    return `The clocks of ${timeZone} follow no yearly rule. Choose a zone with its usual offset, and add exceptions.`;
  // A system's cut-off belongs to its own closing time.
  const customerCutOff = cutOff ?? (closes === undefined ? usualCutOff : undefined);
  const closedDates = [...new Set(holiday)].map((day) => new Date(day).toISOString().slice(0, 10));
  const { data, error } = calendarRuleSchema.safeParse({
    ...known,
    ...(closes && { closes: closes === "00:00" ? "24:00" : closes }),
    ...(customerCutOff && { customerCutOff }),
    ...(zone && { zone }),
    ...(holiday && { exceptions: closedDates.map((date) => ({ date, open: false })) }),
  });
  return data ?? `This is no calendar: ${error.issues[0]?.message}.`;
}

export function showCalendar(currency: string, options: CalendarOptions, output: Output): ExitCode {
  if (!currencyOf(currency)) return output.fail(exitCodes.usage, `${currency} is not a currency of ISO 4217.`);
  const calendar = buildCalendar(options, Date.now());
  if (typeof calendar === "string") return output.fail(exitCodes.usage, calendar);
  const change = { kind: "set-calendar", currency, calendar };
  if (output.json) writeJson(output, change);
  // Readers of YAML 1.1 would take an unquoted 18:00 for a number.
  else output.line(stringify(change, { version: "1.1" }).trimEnd());
  output.error("Propose it with `swarm governance propose NAME -f FILE`. It holds until governance replaces it.");
  return exitCodes.ok;
}
