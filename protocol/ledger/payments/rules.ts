/**
 * Judges one record against the accounts, on words read in place. This is the hot path: it allocates nothing unless the
 * record has a time, or is not for the open business day.
 */

import { assert } from "../../../lib/assert.ts";
import { type PaymentRecord, readRecord, recordLength } from "../../codec/payment-message.ts";
import {
  accountMask,
  currencyMask,
  ifCoveredBit,
  priorities,
  recordFlag,
  recordTypes,
  unusedBits,
} from "../../codec/record-types.ts";
import { type AccountColumns, maxBalance } from "../state/accounts/accounts.ts";
import type { Lane, PendingTable } from "../state/pending/table.ts";
import { receiptCode } from "../state/receipt-codes.ts";
import { dayMs, maxScheduleMs, type OpenDates } from "../state/remembered-ids/duplicate-window.ts";
import { checkControls, countOn, noLimit, spentOn } from "./controls.ts";
import { checkFunder, isRequest, judgeRequest } from "./funding.ts";
import { calendarOf, type OpenDays } from "./open-days.ts";
import { needsReserved, type Purpose, purposeOfPriority, useReservation } from "./reservations.ts";
import { turnOf } from "./settlement-day.ts";

const settled = receiptCode("settled");
const unknownDebtor = receiptCode("unknown-debtor");
const unknownCreditor = receiptCode("unknown-creditor");
const notTheOwner = receiptCode("not-the-owner");
const wrongCurrency = receiptCode("wrong-currency");
const zeroAmount = receiptCode("zero-amount");
const amountTooLarge = receiptCode("amount-too-large");
const insufficientFunds = receiptCode("insufficient-funds");
const fundsReserved = receiptCode("funds-reserved");
const suspended = receiptCode("suspended");
const forgottenDate = receiptCode("forgotten-date");
const futureDate = receiptCode("future-date");
const held = receiptCode("held");
const queued = receiptCode("queued");
const scheduled = receiptCode("scheduled");
const underReview = receiptCode("under-review");
const awaitsFunder = receiptCode("awaits-funder");
const delivered = receiptCode("delivered");
const rejectTime = receiptCode("reject-time");
const refused = receiptCode("refused");
const notAllowed = receiptCode("not-allowed");

const liquidityTransfer = recordTypes.indexOf("liquidity-transfer");
const notice = recordTypes.indexOf("notice");
const liquidityOrder = recordTypes.indexOf("liquidity-order");
const firstDecision = recordTypes.indexOf("accept");
const reorder = recordTypes.indexOf("reorder");

/** How long a payment may be under review, ms. It covers the four closing days of Easter. */
export const maxReviewMs = 7 * dayMs;

/** The 32-bit words of a record: debtor, creditor, amount low and high, currency with priority and flags above it. */
const debtorWord = 4;
const creditorWord = 5;
const amountLowWord = 6;
const amountHighWord = 7;
const currencyWord = 8;
export const dateWord = 9;

export const debtorAt = (record: Uint32Array, at: number): number => record[at + debtorWord]! & accountMask;
export const creditorAt = (record: Uint32Array, at: number): number => record[at + creditorWord]! & accountMask;
const hasTimesAt = (record: Uint32Array, at: number): boolean =>
  (record[at + debtorWord]! | record[at + creditorWord]!) >>> 20 !== 0 ||
  (record[at + amountHighWord]! | record[at + currencyWord]!) >>> 24 !== 0;

/** Returns the amount, in minor units, of the payment whose record begins at word `at`. */
export const amountAt = (record: Uint32Array, at: number): number =>
  (record[at + amountHighWord]! & 0xff_ffff) * 0x1_0000_0000 + (record[at + amountLowWord] as number);
export const currencyAt = (record: Uint32Array, at: number): number =>
  (record[at + currencyWord] as number) & currencyMask;
/** Returns the position in `priorities`: 0 for a normal payment. */
export const priorityAt = (record: Uint32Array, at: number): number => (record[at + currencyWord]! >>> 10) & 3;
export const flagsAt = (record: Uint32Array, at: number): number => (record[at + currencyWord] as number) >>> 16;
export const isRefusedAt = (record: Uint32Array, at: number): boolean =>
  (flagsAt(record, at) & recordFlag.refused) !== 0;

export const isIfCoveredAt = (record: Uint32Array, at: number): boolean =>
  (record[at + currencyWord]! & ifCoveredBit) !== 0;

/** Returns whether more money would have avoided this rejection. */
export const isShortOfFunds = (code: number): boolean => code === insufficientFunds || code === fundsReserved;

export function isDecisionAt(record: Uint32Array, at: number): boolean {
  const type = flagsAt(record, at) & recordFlag.type;
  return type >= firstDecision && type <= reorder && !isRefusedAt(record, at);
}

export const isReorderAt = (record: Uint32Array, at: number): boolean =>
  (flagsAt(record, at) & recordFlag.type) === reorder;

export const isCustomerTransferAt = (record: Uint32Array, at: number): boolean =>
  (flagsAt(record, at) & recordFlag.type) === 0;

/** Such a transfer stays within one bank, or goes to or from its funder, so it uses none of the bank's limits. */
export const isOwnTransferAt = (record: Uint32Array, at: number): boolean =>
  (flagsAt(record, at) & recordFlag.type) === liquidityTransfer;

export const isLiquidityOrderAt = (record: Uint32Array, at: number): boolean =>
  (flagsAt(record, at) & (recordFlag.type | recordFlag.refused)) === liquidityOrder;

/** A liquidity transfer pays nobody, so no flag opens a reservation to it. */
export function purposeAt(record: Uint32Array, at: number): Purpose {
  if (isOwnTransferAt(record, at)) return "other";
  return flagsAt(record, at) & recordFlag.instant ? "instant" : purposeOfPriority(priorityAt(record, at));
}

/** Returns whether the record is a liquidity transfer that names another account than the institution's own. */
export const isRequestAt = (columns: AccountColumns, sender: number, record: Uint32Array, at: number): boolean =>
  isOwnTransferAt(record, at) &&
  !isRefusedAt(record, at) &&
  isRequest(columns, { sender, debtor: debtorAt(record, at), creditor: creditorAt(record, at) });

export const decodeAt = ({ buffer, byteOffset }: Uint32Array, at: number): PaymentRecord =>
  readRecord(new Uint8Array(buffer, byteOffset + 4 * at, recordLength), 0);

/** The values that `validatePayment` reads. They stay the same objects during a block's payments. */
export interface ValidationInputs {
  readonly count: number;
  readonly columns: AccountColumns;
  /** 1 for each suspended institution, by index. */
  readonly suspended: Uint8Array;
  /** 1 for each institution that lets a payment which misses its day settle on the next, by index. */
  readonly nextDay: Uint8Array;
  /** Time of the block, ms. */
  readonly time: number;
  readonly days: OpenDays;
  readonly dates: OpenDates;
  readonly table: PendingTable;
  /** Returns whether this chain is the institution's home. */
  readonly paysHere: (institution: number) => boolean;
}

/**
 * Returns the result that the record which begins at word `at` would have on the accounts as they are. It checks neither
 * for duplicates nor for room among the pending payments. `debited`: minor units that leave its account before it.
 */
export function validatePayment(
  rules: ValidationInputs,
  institution: number,
  record: Uint32Array,
  at: number,
  atomic: boolean,
  debited = 0,
): number {
  const { count, columns, suspended: stopped, dates } = rules;
  const date = record[at + dateWord] as number;
  // Any other reason would tell the bank that the payment is unpaid, which is not known for such a date.
  if (date < dates.first) return forgottenDate;
  if (isRefusedAt(record, at)) return refused;
  const flags = flagsAt(record, at);
  const type = flags & recordFlag.type;
  // A notice moves no money, and a suspension is when recalls matter most.
  if (stopped[institution] === 1 && type !== notice) return suspended;
  const priority = priorityAt(record, at);
  if (type > notice || priority >= priorities.length || record[at + currencyWord]! & unusedBits) return notAllowed;
  const mayBeReviewed = !atomic && type < notice && !(flags & recordFlag.instant);
  if (flags & recordFlag.review && !mayBeReviewed) return notAllowed;
  // A liquidity transfer may wait for a person, but never for funds or for its date.
  const mayWait = mayBeReviewed && type !== liquidityTransfer;
  const timing = validateTiming(rules, record, at, mayWait);
  if (timing !== settled && timing !== scheduled) return timing;
  const debtor = debtorAt(record, at);
  const creditor = creditorAt(record, at);
  if (debtor >= count) return unknownDebtor;
  if (creditor >= count) return unknownCreditor;
  const isFunding = type === liquidityTransfer && columns.funding[debtor] === 1;
  if (columns.institution[debtor] !== institution && !isFunding) return notTheOwner;
  if (type === notice) return delivered;
  const isStopped = stopped[columns.institution[creditor] as number] === 1;
  const request = isRequestAt(columns, institution, record, at) ? { sender: institution, debtor, creditor } : undefined;
  if (type === liquidityTransfer && (debtor === creditor || (request && atomic))) return notAllowed;
  const unfunded = request ? checkFunder(rules, request) : 0;
  if (unfunded !== 0) return unfunded;
  const currency = currencyAt(record, at);
  if (columns.currency[debtor] !== currency || columns.currency[creditor] !== currency) return wrongCurrency;
  const amount = amountAt(record, at);
  if (amount > maxBalance) return amountTooLarge;
  if (amount === 0) return zeroAmount;
  const spent = spentOn(columns, debtor, rules.days.day[currency] as number);
  // It counts against the day on which it is judged again.
  const isForLater = (flags & recordFlag.review) !== 0 || timing === scheduled;
  const leftToday = isForLater ? noLimit : (columns.perDayLimit[debtor] as number) - spent;
  const stop = checkControls(isStopped, amount, columns.perPaymentLimit[debtor] as number, leftToday);
  if (stop !== 0 && type !== liquidityTransfer) return stop;
  if (flags & recordFlag.review) return underReview;
  if (timing === scheduled) return scheduled;
  if (spent + amount > maxBalance) return amountTooLarge;
  if (request) {
    const code = judgeRequest(rules, request, amount);
    // A defunding must also leave what the bank has set aside.
    const isDefunding = code === awaitsFunder && columns.institution[debtor] === institution;
    return (isDefunding && validateFunds(rules, record, at, debited + amount, false)) || code;
  }
  // Two banks behind one account need no funds to pay each other.
  const funds = debtor === creditor ? settled : validateFunds(rules, record, at, debited + amount, mayWait);
  const isAsked = (flags & (recordFlag.type | recordFlag.instant)) === recordFlag.instant;
  if (funds !== settled || !isAsked || columns.confirmInstant[creditor] === 0) return funds;
  if ((columns.held[debtor] as number) + amount > maxBalance) return amountTooLarge;
  return atomic ? notAllowed : held;
}

/**
 * Returns the lane in which `validatePayment` may let the record wait; undefined if it cannot. `debited`: the most that
 * leaves its account from now on, up to and including this record.
 */
export function possibleLane(
  rules: ValidationInputs,
  record: Uint32Array,
  at: number,
  debited: number,
): Lane | undefined {
  const flags = flagsAt(record, at);
  const creditor = creditorAt(record, at);
  const isBetweenBanks = rules.columns.institution[debtorAt(record, at)] !== rules.columns.institution[creditor];
  if (isOwnTransferAt(record, at) && (flags & recordFlag.review || isBetweenBanks)) return "waiting";
  if ((flags & recordFlag.type) >= liquidityTransfer) return undefined;
  if (flags & recordFlag.instant) return rules.columns.confirmInstant[creditor] === 1 ? "holds" : undefined;
  if (flags & recordFlag.review || validateTiming(rules, record, at, true) === scheduled) return "waiting";
  return validateFunds(rules, record, at, debited, true) === queued ? "waiting" : undefined;
}

/** Returns `settled` if the record's date and times let it execute now. */
function validateTiming(rules: ValidationInputs, record: Uint32Array, at: number, mayWait: boolean): number {
  const { time, days, columns } = rules;
  const flags = flagsAt(record, at);
  const type = flags & recordFlag.type;
  if (flags & recordFlag.instant || type === liquidityTransfer || type === notice)
    return validateAtAllHours(rules, record, at);
  const currency = currencyAt(record, at);
  const isForToday = record[at + dateWord] === days.date[currency];
  if (isForToday && time < days.customerCutOff[currency]! && !hasTimesAt(record, at)) return settled;
  const payment = decodeAt(record, at);
  const turn = turnOf(calendarOf(days.calendars, currency), payment, time);
  if (turn.missed && rules.nextDay[columns.institution[payment.debtor]!] !== 1) return receiptCode(turn.missed);
  if (payment.rejectAt && 1_000 * payment.rejectAt <= turn.at) return rejectTime;
  if (turn.at === time) return settled;
  if (mayWait && turn.at <= time + maxScheduleMs) return scheduled;
  return turn.missed ? receiptCode(turn.missed) : futureDate;
}

/** The same for instant payments, liquidity transfers and notices, which are never late and never wait for a date. */
function validateAtAllHours({ time, days, dates }: ValidationInputs, record: Uint32Array, at: number): number {
  const openDate = days.date[currencyAt(record, at)] ?? 0;
  // An instant payment or a notice carries its sender's local date, which may be ahead of the business day.
  const lastDate = isOwnTransferAt(record, at) ? openDate : Math.max(openDate, dates.last);
  if ((record[at + dateWord] as number) > lastDate) return futureDate;
  if (!hasTimesAt(record, at)) return settled;
  const { notBefore = 0, rejectAt } = decodeAt(record, at);
  if (rejectAt && 1_000 * rejectAt <= Math.max(time, 1_000 * notBefore)) return rejectTime;
  return 1_000 * notBefore <= time ? settled : futureDate;
}

/** A queued payment above normal priority holds up all later ones of its priority, and all of lower priority. */
function isBehindAnother(table: PendingTable, debtor: number, priority: number): boolean {
  const head = table.queueOf(debtor)?.first?.priority ?? 0;
  return head > 0 && head >= priority;
}

function validateFunds(
  { columns, table }: ValidationInputs,
  record: Uint32Array,
  at: number,
  amount: number,
  mayWait: boolean,
): number {
  const debtor = debtorAt(record, at);
  const creditor = creditorAt(record, at);
  const free = (columns.balance[debtor] as number) - (columns.held[debtor] as number);
  const isShort = free - amount < -(columns.debitCap[debtor] as number);
  const isReserved = !isShort && needsReserved(columns, debtor, amount, purposeAt(record, at));
  const mayQueue = mayWait && columns.queue[debtor] === 1;
  if (mayQueue && (isShort || isReserved || isBehindAnother(table, debtor, priorityAt(record, at)))) return queued;
  if (isShort) return insufficientFunds;
  if (isReserved) return fundsReserved;
  return (columns.balance[creditor] as number) + amount > maxBalance ? amountTooLarge : settled;
}

/** Counts an amount against the account's limit for the open business day. */
export function countToday({ columns, days }: ValidationInputs, account: number, amount: number): void {
  countOn(columns, account, days.day[columns.currency[account] as number] as number, amount);
}

export function moveMoney(
  columns: AccountColumns,
  debtor: number,
  creditor: number,
  amount: number,
  purpose: Purpose,
): void {
  const { balance, currency } = columns;
  assert(amount > 0, "money moves from the debtor to the creditor");
  assert(currency[debtor] === currency[creditor], "money stays in its currency");
  if (debtor === creditor) return;
  balance[debtor] = (balance[debtor] as number) - amount;
  balance[creditor] = (balance[creditor] as number) + amount;
  useReservation(columns, debtor, amount, purpose);
}
