/** How long a message's id must be remembered, so that no copy of the message is valid afterwards. */
import { wordsPerRecord } from "../../codec/payment-message.ts";
import { recordFlag } from "../../codec/record-types.ts";
import { dateAt, dayMs, earliestZoneMs, maxScheduleMs } from "../state/remembered-ids/duplicate-window.ts";
import { dateWord, flagsAt, isDecisionAt, type ValidationInputs } from "./rules.ts";

/** Stands for a date so far ahead that a rejection could not be remembered until then. */
export const beyondHorizon = Number.POSITIVE_INFINITY;

/**
 * Returns the date, yyyymmdd, for which the id of a message with the records from word `from` to `to` is kept; 0 if its
 * remembered id lasts long enough, or `beyondHorizon`. Decisions have no date of their own.
 */
export function keptDateOf(
  { time, dates, days }: Pick<ValidationInputs, "time" | "dates" | "days">,
  record: Uint32Array,
  from = 0,
  to = record.length,
): number {
  let last = 0;
  let flags = 0;
  for (let at = from; at < to; at += wordsPerRecord) {
    if (isDecisionAt(record, at)) continue;
    last = Math.max(last, record[at + dateWord] as number);
    flags |= flagsAt(record, at);
  }
  const keepsLongest = (flags & recordFlag.keep) !== 0;
  if (last <= Math.max(dates.last, days.latest) && !keepsLongest) return 0;
  // A record may hold any number. Rounding it up to a real date bounds the dates in the table.
  for (let ahead = keepsLongest ? maxScheduleMs : dayMs; ahead <= maxScheduleMs; ahead += dayMs) {
    const date = dateAt(time + earliestZoneMs + ahead);
    if (date >= last) return date;
  }
  return beyondHorizon;
}
