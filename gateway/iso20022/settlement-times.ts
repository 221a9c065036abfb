/** When a transaction may settle: its date, its earliest and latest times, and the time limit of an instant payment. */
import { type RecordTerms, recordTimeRange } from "../../protocol/codec/record-types.ts";
import { dateAt } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import type { GroupHeader, Transaction } from "./document.ts";
import { daysOf, endOfDate, formatDate, parseDate, parseDateTime } from "./field-validation.ts";
import type { TimeLimit } from "./market-profiles.ts";
import type { CreditTransfer } from "./message-type.ts";
import type { IdProfile } from "./payment-ids.ts";
import type { Finding } from "./reason-codes.ts";
import { marketOf } from "./rulebook.ts";

/** How far a bank's clock may be ahead of this one, ms. An instant payment can gain that much time. */
const MAX_CLOCK_SKEW_MS = 1_000;

/** The ledger schedules a payment for at most this long. */
export const MAX_DAYS_AHEAD = 10;

/** The bounds of one validation. Times are in ms since the Unix epoch, days yyyymmdd. */
export interface TimeContext {
  readonly now: number;
  /** The latest time that a time stamp may name: a later one comes from a wrong clock or a missing time zone. */
  readonly latest: number;
  /** The days that are today somewhere. */
  readonly days: readonly [first: number, last: number];
}

/** Without `now`, no date or time is too early or too late. */
export function timeContextAt(now: number | undefined): TimeContext {
  const never = Number.POSITIVE_INFINITY;
  if (now === undefined) return { now: 0, latest: never, days: [0, never] };
  return {
    now,
    latest: now + MAX_CLOCK_SKEW_MS,
    days: daysOf(now),
  };
}

/** Returns a document's latest settlement date, yyyymmdd; undefined if none is readable. */
export function lastDateOf(group: GroupHeader, transactions: readonly Transaction[]): number | undefined {
  let last = transactions.length === 0 ? (group.settlementDate ?? "") : "";
  for (const { settlementDate: date = group.settlementDate ?? "" } of transactions)
    if (date > last && parseDate(date) !== undefined) last = date;
  return parseDate(last);
}

/** Returns the last date, yyyymmdd, that a payment may have at `now`, ms. */
export const horizonAt = (now: number): number => dateAt(now + MAX_DAYS_AHEAD * 86_400_000);

/** Returns why a document with this date gets no verdict at `now`, ms: the ledger would forget it too early. */
export function checkHorizon(lastDate: number | undefined, now: number, openDate = 0) {
  if (lastDate === undefined || lastDate <= openDate || lastDate <= horizonAt(now)) return undefined;
  const description = `DT04 the date ${formatDate(lastDate)} is more than ${MAX_DAYS_AHEAD} days ahead, so nothing was executed`;
  return { reason: "DT04", description };
}

/** Returns the `expiry` that `checkTimes` gives a transaction, also if that is late or invalid. */
export function statedExpiry(bank: IdProfile, transfer: CreditTransfer, transaction: Transaction): number | undefined {
  const { group } = transfer;
  const limit = marketOf(bank, transfer, transaction)?.timeLimit;
  const date = transaction.rejectionTime && parseDate(transaction.settlementDate ?? group.settlementDate ?? "");
  return deadlineOf(transaction, limit && timerOf(limit, group, transaction), date || 0)?.time;
}

export interface SettlementTimes extends Pick<RecordTerms, "notBefore" | "rejectAt"> {
  /** ms since the Unix epoch, by which the payment must be in a block; undefined when only the file's expiry applies. */
  readonly expiry: number | undefined;
}

/** `deadline`: that of a payment that came too late, ms since the Unix epoch. */
type TimeFault = Finding & { readonly deadline?: number };

/**
 * Returns the times of a transaction with this date, or its fault. `limit` makes it an instant payment. `openDate`:
 * see `Participants`.
 */
export function checkTimes(
  context: TimeContext,
  { type, group }: CreditTransfer,
  transaction: Transaction,
  valueDate: number,
  limit: TimeLimit | undefined,
  openDate: number,
): SettlementTimes | TimeFault {
  const element = type.paths.date;
  const mayWait = limit === undefined && type.recordType !== "notice" && type.recordType !== "liquidity-transfer";
  if (valueDate < context.days[0])
    return { code: "DT05", element, message: "the date has passed", deadline: endOfDate(valueDate) };
  if (!mayWait && valueDate > Math.max(context.days[1], openDate))
    return { code: "DT04", element, message: "the date is in the future, and such a transaction never waits" };
  const stated = transaction.earliestTime === undefined ? 0 : timeOn(valueDate, transaction.earliestTime);
  // A return's record has its number in place of the times.
  const isReturn = type.recordType === "return";
  const earliest = isReturn ? 0 : stated;
  if ((!mayWait || isReturn) && stated > context.latest)
    return {
      code: "DT04",
      element: "SttlmTmReq/FrTm",
      message: "the time is in the future, and an instant payment or a return never waits for one",
    };
  const timer = limit && timerOf(limit, group, transaction);
  if (timer !== undefined && timer.start > context.latest)
    return {
      code: "DT04",
      element: timer.element,
      message: "the time stamp is in the future: check the clock and the time zone",
    };
  const deadline = deadlineOf(transaction, timer, valueDate);
  if (deadline !== undefined && deadline.time <= context.now)
    return { code: "TM01", element: deadline.element, message: deadline.passed, deadline: deadline.time };
  const expiry = deadline?.time;
  if (!mayWait || (earliest === 0 && expiry === undefined && group.expiry === undefined))
    return { expiry, notBefore: undefined, rejectAt: undefined };
  if (isReturn)
    return {
      code: "AG03",
      element: deadline?.element ?? "GrpHdr/XpryDtTm",
      message: "a return cannot have a time limit",
    };

  // A message's expiry does not end a payment that waits in the ledger, so its record needs the times too.
  const range = recordTimeRange(valueDate);
  const never = Number.POSITIVE_INFINITY;
  const end = Math.floor(Math.min(expiry ?? never, parseDateTime(group.expiry ?? "") ?? never) / 1_000);
  const notBefore = earliest === 0 ? undefined : Math.max(range.first, Math.ceil(earliest / 1_000));
  if (end <= (notBefore ?? range.first))
    return {
      code: "DT01",
      element: deadline?.element ?? "GrpHdr/XpryDtTm",
      message: "the time is before the payment may settle",
    };
  return { expiry, notBefore, rejectAt: end === never ? undefined : Math.min(end, range.last) };
}

interface Deadline {
  /** ms since the Unix epoch. */
  readonly time: number;
  /** The element that sets the deadline. */
  readonly element: string;
  readonly passed: string;
}

/** Returns a time of day on a date (yyyymmdd) in ms since the Unix epoch. */
const timeOn = (date: number, time: string): number => parseDateTime(`${formatDate(date)}T${time}`) ?? 0;

/** Returns the earliest of the times after which a payment may not settle. */
function deadlineOf(transaction: Transaction, timer: Timer | undefined, valueDate: number): Deadline | undefined {
  const { expiry, rejectionTime } = transaction;
  const passed = "the time has passed";
  let first: Deadline | undefined;
  if (expiry !== undefined) first = { element: "XpryDtTm", time: parseDateTime(expiry) ?? 0, passed };
  if (rejectionTime !== undefined)
    first = earlier(first, { element: "SttlmTmReq/RjctTm", time: timeOn(valueDate, rejectionTime), passed });
  if (timer === undefined) return first;
  return earlier(first, {
    element: timer.element,
    time: timer.start + timer.ms,
    passed: `an instant payment must settle within ${timer.ms / 1_000} s of this time, and that has passed`,
  });
}

const earlier = (one: Deadline | undefined, other: Deadline): Deadline =>
  one !== undefined && one.time <= other.time ? one : other;

/** An instant payment's time limit of `ms`, from `start` (ms since the Unix epoch), the time stamp in `element`. */
type Timer = { readonly element: string; readonly start: number; readonly ms: number };

function timerOf({ from, ms }: TimeLimit, { creationTime = "" }: GroupHeader, { acceptanceTime }: Transaction): Timer {
  return from === "acceptance" && acceptanceTime !== undefined
    ? { element: "AccptncDtTm", start: parseDateTime(acceptanceTime) ?? 0, ms }
    : { element: "GrpHdr/CreDtTm", start: parseDateTime(creationTime) ?? 0, ms };
}
