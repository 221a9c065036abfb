/** Begins and ends pending payments within one block (docs/reference/pending-payments.md). */

import { assert } from "../../../../lib/assert.ts";
import { viewOf } from "../../../codec/binary-reader-writer.ts";
import { acceptedWithoutPosting, readReasonCode } from "../../../codec/decision-record.ts";
import { creditTransfer, type PaymentRecord, recordLength } from "../../../codec/payment-message.ts";
import {
  holdDeadline,
  idOf,
  type PendingPayment,
  pendingOffset,
  type Resolution,
  readPending,
} from "../../../codec/pending-payment.ts";
import { recordFlag, termsOffset, writePriority } from "../../../codec/record-types.ts";
import { type Accounts, maxBalance } from "../../state/accounts/accounts.ts";
import { businessDayAt } from "../../state/business-days.ts";
import type { ChainState } from "../../state/chain-state.ts";
import { isStoppedBetween } from "../../state/institutions/stops.ts";
import { homeOf } from "../../state/links/homes.ts";
import type { LiquidityTable } from "../../state/liquidity.ts";
import type { Lane, PendingEntry, PendingTable } from "../../state/pending/table.ts";
import { isPending, receiptCode } from "../../state/receipt-codes.ts";
import { claimsNumber } from "../../state/remembered-ids/follow-up-numbers.ts";
import { referenceKind, resolutionIdKind } from "../../state/remembered-ids/kinds.ts";
import { noticeBit } from "../../state/remembered-ids/layout.ts";
import { findResolution } from "../../state/remembered-ids/payment-ids.ts";
import { resolutionDetail } from "../../state/remembered-ids/resolution-ids.ts";
import type { RememberedIds } from "../../state/remembered-ids/store.ts";
import { checkControls, noLimit, spentOn } from "../controls.ts";
import { checkFunder, counterpartOf, isWithinLimits, maxRequestMs } from "../funding.ts";
import { calendarOf, dayOf } from "../open-days.ts";
import {
  countToday,
  isOwnTransferAt,
  maxReviewMs,
  moveMoney,
  purposeAt,
  type ValidationInputs,
  validatePayment,
} from "../rules.ts";
import { cutOffFor, turnOf } from "../settlement-day.ts";
import { mayReorder, reorder } from "./reordering.ts";

const settled = receiptCode("settled");
const held = receiptCode("held");
const queued = receiptCode("queued");
const scheduled = receiptCode("scheduled");
const underReview = receiptCode("under-review");
const awaitsFunder = receiptCode("awaits-funder");

/** Payments that one block takes up because their deadline has come. Their senders share this equally. */
export const maxDuePerBlock: Readonly<Record<Lane, number>> = { holds: 4_096, waiting: 2_048 };

/** The deadline of a payment that a revocation or a restore has ended. It is due before its sender's others. */
export const voided = 0;
/** The same for a suspension, which ends the payment even if the bank is resumed first. */
const stopped = 1;
/** The same for a bank that has left this shard, whose money has gone with it. */
const moved = 2;

/** What the payments of one block share. */
export interface BlockContext {
  readonly rules: ValidationInputs;
  readonly accounts: Accounts;
  readonly liquidity: LiquidityTable;
  readonly ids: RememberedIds;
  readonly height: number;
  readonly institutions: ChainState["institutions"];
  /** Height of the checkpoint from which the chain was restored; 0 if it was not. */
  readonly restoredHeight: number;
  /** The payments that have ended in this block so far. */
  readonly ended: { readonly entry: PendingEntry; readonly resolution: Resolution }[];
  /** The funding requests that have reached their funders in this block so far. Absent in a dry run. */
  readonly requested?: PendingPayment[];
}

/** Where a record stands. `message` and `index`: as in `Origin`. */
export interface Envelope extends Pick<PendingPayment, "sender" | "messageIdHash" | "position" | "zone" | "delegated"> {
  readonly message: Uint8Array;
  readonly index: number;
  readonly expiry: number;
}

/** Returns the deadline of a payment that is queued, scheduled or put under review at this time. */
function waitingDeadline(calendars: ChainState["calendars"], time: number, record: PaymentRecord, reason: number) {
  if (reason === awaitsFunder)
    return Math.min(time + maxRequestMs, record.rejectAt ? 1_000 * record.rejectAt : noLimit);
  const calendar = calendarOf(calendars, record.currency);
  if (reason === scheduled) return turnOf(calendar, record, time).at;
  const end = reason === underReview ? time + maxReviewMs : cutOffFor(businessDayAt(calendar, time), record);
  return record.rejectAt ? Math.min(end, 1_000 * record.rejectAt) : end;
}

/** Enters a payment for which `validatePayment` gave this reason. Returns the reason, or else a rejection. */
export function admitPending(context: BlockContext, record: PaymentRecord, reason: number, envelope: Envelope): number {
  assert(isPending(reason), "a payment waits for a reason");
  const { rules, height } = context;
  const { table, time, days } = rules;
  const { sender, messageIdHash, position, zone, delegated, message, index, expiry } = envelope;
  const deadline =
    reason === held ? holdDeadline(expiry, time, record) : waitingDeadline(days.calendars, time, record, reason);
  const isCounted = reason === held || reason === queued;
  const day = isCounted ? (days.day[record.currency] as number) : 0;
  const receiver = rules.columns.institution[counterpartOf(rules.columns, { ...record, sender })] as number;
  const origin = { height, message, index };
  const payment = {
    record,
    sender,
    receiver,
    messageIdHash,
    origin,
    time,
    position,
    zone,
    reason,
    deadline,
    day,
    delegated,
    priority: record.priority ?? "NORM",
    place: reason === queued ? table.placeAtEnd(record.debtor) : 0,
  };
  // An id is too short to rule out that a sender finds two messages of its own with the same one.
  const id = idOf(payment);
  if (table.index.byId(id) || findResolution(context.ids, id)) return receiptCode("not-allowed");
  table.add(payment);
  if (reason === awaitsFunder) context.requested?.push(payment);
  countToday(rules, record.debtor, isCounted ? record.amount : 0);
  context.accounts.touch(record.debtor);
  return reason;
}

/** Ends a pending payment. The caller moves the money of one that settles. */
export function resolve(context: BlockContext, entry: PendingEntry, code: number, reasonCode = ""): void {
  assert(!isPending(code), "a payment ends with a final code");
  // Its receiver reads the resolution, and a place would tell it how long the sender's queue is.
  const payment = { ...readPending(entry.bytes), place: 0 };
  context.rules.table.remove(entry);
  context.ended.push({ entry, resolution: { payment, code, reasonCode } });
  context.accounts.touch(entry.debtor);
  if (code === settled) return context.accounts.touch(entry.creditor);
  if (hasNumber(entry)) context.rules.table.index.freeOneId(entry, "uetr");
  else context.rules.table.index.freeIds(entry);
  restoreLimits(context, payment);
}

export const hasNumber = ({ bytes }: PendingEntry): boolean => claimsNumber(viewOf(bytes), 0);

/** Governance may have lowered the sums meanwhile, and a later delegate has a sum of its own. */
function restoreLimits({ rules: { columns, days }, institutions }: BlockContext, payment: PendingPayment): void {
  const { debtor, amount, currency } = payment.record;
  const subtract = (sums: Float64Array, day: number) => {
    if (columns.day[debtor] === day) sums[debtor] = Math.max(0, (sums[debtor] as number) - amount);
  };
  subtract(columns.dayTotal, payment.day);
  if (payment.delegated && (institutions[payment.sender]?.delegatedAt ?? 0) < payment.time)
    subtract(columns.dayDelegated, dayOf(payment.time, calendarOf(days.calendars, currency)));
}

/** Returns the code that stops a held or queued payment from settling now, or 0. The day limit has counted it already. */
export function checkPending({ suspended, columns }: ValidationInputs, entry: PendingEntry): number {
  const isSuspended = suspended[entry.sender] === 1 || suspended[entry.receiver] === 1;
  return checkControls(isSuspended, entry.amount, columns.perPaymentLimit[entry.debtor] as number, noLimit);
}

/** Returns the payment that a decision would end, release or reorder, or else the code with which the decision is rejected. */
export function findDecided(
  { table, columns, suspended }: ValidationInputs,
  institution: number,
  decision: PaymentRecord,
  byDelegate: boolean,
): PendingEntry | number {
  // A suspended bank may still stop a payment.
  const isReorder = decision.type === "reorder";
  if (suspended[institution] === 1 && (decision.type === "accept" || isReorder)) return receiptCode("suspended");
  const entry = table.index.byId(decision.uetr);
  if (!entry || !table.has(entry)) return receiptCode("not-pending");
  const isCancel = decision.type === "cancel";
  const isReview = entry.reason === underReview;
  const decider = isCancel || isReorder || isReview ? entry.sender : entry.receiver;
  if (institution !== decider) return receiptCode("not-the-owner");
  const { debtor, creditor, amount, currency } = decision;
  const isSame = debtor === entry.debtor && creditor === entry.creditor && amount === entry.amount;
  if (!isSame || currency !== columns.currency[debtor]) return receiptCode("not-allowed");
  if (isReorder)
    return mayReorder(entry.reason, readReasonCode(decision.reference)) ? entry : receiptCode("not-allowed");
  // A funding uses the funder's limit, of which its delegate knows nothing.
  if (entry.reason === awaitsFunder)
    return byDelegate && decision.type === "accept" ? receiptCode("delegate-limit") : entry;
  // A hold or a review is accepted or rejected. Only the other payments can be cancelled.
  const awaitsAnswer = entry.reason === held || isReview;
  if (isCancel === awaitsAnswer) return receiptCode("not-allowed");
  // A release moves the bank's own money, past the limits of its delegate.
  if (isReview && byDelegate) return receiptCode("delegate-limit");
  return entry;
}

/** Executes an institution's accept, reject, cancel or reorder, and returns its receipt code. */
export function applyDecision(
  context: BlockContext,
  institution: number,
  decision: PaymentRecord,
  byDelegate = false,
): number {
  const entry = findDecided(context.rules, institution, decision, byDelegate);
  if (typeof entry === "number") return entry;
  if (decision.type === "reorder") {
    reorder(context.rules.table, entry, readReasonCode(decision.reference));
    return receiptCode("applied");
  }
  const { time } = context.rules;
  const isCancel = decision.type === "cancel";
  const isReview = entry.reason === underReview;
  // More holds may be due than one block times out.
  if (!isCancel && entry.deadline <= time) {
    takeUpDue(context, entry);
    return receiptCode("not-pending");
  }
  const stop = entry.reason === held && decision.type === "accept" ? checkPending(context.rules, entry) : 0;
  if (stop !== 0) {
    resolve(context, entry, stop);
    return receiptCode("not-pending");
  }
  if (isReview) endReview(context, entry, decision.type === "accept");
  else if (entry.reason === awaitsFunder && !isCancel) endRequest(context, entry, decision);
  else if (decision.type === "accept") settleHold(context, entry, readReasonCode(decision.reference));
  else
    resolve(
      context,
      entry,
      receiptCode(isCancel ? "cancelled" : "refused-by-creditor"),
      readReasonCode(decision.reference),
    );
  return receiptCode("applied");
}

function endReview(context: BlockContext, entry: PendingEntry, isReleased: boolean): void {
  if (isReleased) judgeAgain(context, entry);
  else resolve(context, entry, receiptCode("review-rejected"));
}

function endRequest(context: BlockContext, entry: PendingEntry, decision: PaymentRecord): void {
  if (decision.type !== "accept")
    return resolve(context, entry, receiptCode("refused-by-funder"), readReasonCode(decision.reference));
  const { rules } = context;
  const { columns } = rules;
  const { debtor, creditor, amount } = entry;
  const isFunding = counterpartOf(columns, entry) === debtor;
  const day = rules.days.day[columns.currency[debtor] as number] as number;
  let code = checkFunder(rules, entry);
  if ((columns.balance[creditor] as number) + amount > maxBalance) code ||= receiptCode("amount-too-large");
  // The funder's sum for the day may have grown since the request was judged.
  if (isFunding && spentOn(columns, debtor, day) + amount > maxBalance) code ||= receiptCode("amount-too-large");
  if (isFunding && !isWithinLimits(columns, debtor, amount, day)) code ||= receiptCode("funder-limit");
  if (code === settled) {
    moveMoney(columns, debtor, creditor, amount, "other");
    countToday(rules, debtor, isFunding ? amount : 0);
  }
  resolve(context, entry, code);
}

function settleHold(context: BlockContext, entry: PendingEntry, status: string): void {
  assert(entry.reason === held, "only money that is held moves without a check of funds");
  const { columns } = context.rules;
  const { debtor, creditor, amount } = entry;
  if (debtor !== creditor && (columns.balance[creditor] as number) + amount > maxBalance)
    resolve(context, entry, receiptCode("amount-too-large"));
  else {
    moveMoney(columns, debtor, creditor, amount, "instant");
    resolve(context, entry, settled, status === acceptedWithoutPosting ? status : "");
  }
}

/** Rejects a payment whose deadline has come, or judges it if it was scheduled. */
export function takeUpDue(context: BlockContext, entry: PendingEntry): void {
  assert(entry.deadline <= context.rules.time, "no payment is taken up before its deadline");
  if (entry.deadline === voided)
    resolve(context, entry, receiptCode(entry.height <= context.restoredHeight ? "chain-restored" : "key-revoked"));
  else if (entry.deadline === stopped) resolve(context, entry, receiptCode("suspended"));
  else if (entry.deadline === moved) resolve(context, entry, receiptCode("bank-moved"));
  else if (entry.reason === held) resolve(context, entry, receiptCode("timed-out"));
  else if (entry.reason === awaitsFunder) resolve(context, entry, receiptCode("request-expired"));
  else if (entry.reason === scheduled) judgeAgain(context, entry);
  else {
    const isOwnLimit = readPending(entry.bytes).record.rejectAt === entry.deadline / 1_000;
    const late = entry.reason === underReview ? "review-expired" : "day-closed";
    resolve(context, entry, receiptCode(isOwnLimit ? "reject-time" : late));
  }
}

/** Judges a payment that is due or was released. Its stored record stays as it was signed. */
function judgeAgain(context: BlockContext, entry: PendingEntry): void {
  assert(entry.reason === scheduled || entry.reason === underReview, "a payment counts against its day limit once");
  // A wait may outlast the duplicate window. The table has held the payment's ids, so no copy has settled.
  const rules = { ...context.rules, dates: { ...context.rules.dates, first: 0 } };
  const { debtor, creditor, amount } = entry;
  const record = entry.bytes.slice(0, recordLength);
  record[termsOffset.flags]! &= ~recordFlag.review;
  writePriority(viewOf(record), 0, entry.priority);
  const words = new Uint32Array(record.buffer);
  const code = validatePayment(rules, entry.sender, words, 0, false);
  if (code === settled || code === queued) countToday(rules, debtor, isOwnTransferAt(words, 0) ? 0 : amount);
  if (code === settled) moveMoney(rules.columns, debtor, creditor, amount, purposeAt(words, 0));
  if (code === queued || code === scheduled || code === awaitsFunder) {
    const payment = readPending(entry.bytes);
    const deadline = waitingDeadline(rules.days.calendars, rules.time, payment.record, code);
    const day = code === queued ? (rules.columns.day[debtor] as number) : 0;
    const place = code === queued ? rules.table.placeAtEnd(debtor) : 0;
    rules.table.replace(entry, { ...payment, reason: code, deadline, day, place });
    if (code === awaitsFunder) context.requested?.push({ ...payment, reason: code, deadline });
    context.accounts.touch(debtor);
  } else resolve(context, entry, code);
}

/** Runs before a block's messages. */
export function takeUpAllDue(context: BlockContext): void {
  const { table, time } = context.rules;
  for (const lane of ["holds", "waiting"] as const)
    for (const entry of table.due(lane, time, maxDuePerBlock[lane])) takeUpDue(context, entry);
}

/** Adds the remembered ids of the block's resolutions, and returns those. `first`: the position after its messages. */
export function commitResolutions({ rules, ids, height, ended }: BlockContext, first: number): Resolution[] {
  return ended.map(({ entry, resolution }, i) => {
    const id = idOf(resolution.payment);
    ids.add(resolutionIdKind, 0, id, 0, height, first + i, resolutionDetail(resolution));
    rules.table.index.freePendingId(id);
    const { uetr, reference, creditor } = resolution.payment.record;
    if (resolution.code !== settled) {
      if (!hasNumber(entry)) return resolution;
      ids.add(creditTransfer | referenceKind, entry.sender, reference!, 0, height, first + i, creditor | noticeBit);
      rules.table.index.freeOneId(entry, "reference");
      return resolution;
    }
    ids.add(creditTransfer, entry.sender, uetr, 0, height, first + i, creditor);
    if (reference) ids.add(creditTransfer | referenceKind, entry.sender, reference, 0, height, first + i, creditor);
    rules.table.index.freeIds(entry);
    return resolution;
  });
}

/** Moves the deadlines that a governance transaction in a block of this time has changed. */
export function followGovernance(table: PendingTable, before: ChainState, after: ChainState, time: number): void {
  const move = (entry: PendingEntry, deadline: number) => table.moveDeadline(entry, deadline);
  if (after.calendars !== before.calendars)
    for (const entry of table.entries())
      if ((entry.reason === queued || entry.reason === scheduled) && entry.deadline > time)
        move(entry, waitingDeadline(after.calendars, time, readPending(entry.bytes).record, entry.reason));
  if (after.institutions === before.institutions) return;
  for (const [bank, was] of before.institutions.entries()) {
    const institution = after.institutions[bank]!;
    // What a thief has scheduled must not outlive the stolen key.
    const isKeyRevoked = isStoppedBetween(was, institution, "key");
    if (isKeyRevoked || isStoppedBetween(was, institution, "delegate"))
      for (const entry of table.list(bank))
        if (entry.sender === bank && (isKeyRevoked || entry.bytes[pendingOffset.delegated] === 1)) move(entry, voided);
    // The list includes the holds that the bank can no longer decide.
    if (isStoppedBetween(was, institution, "suspension") || (institution.suspended && !was.suspended))
      for (const entry of table.list(bank)) move(entry, Math.min(entry.deadline, stopped));
    // Holds have their money, and end within a minute.
    if (homeOf(institution) !== homeOf(was))
      for (const entry of table.list(bank)) if (entry.reason !== held) move(entry, Math.min(entry.deadline, moved));
  }
}
