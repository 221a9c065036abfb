/**
 * A recall as a case (docs/integration/recalls.md). Nothing stores its state: that follows from the numbered follow-ups
 * of its payment. Their blocks may be on different chains, so the order comes from the records alone: a recall says how
 * much had come back before it, and an answer says which recall it is for.
 */

import { followUpCodeOf, noticeRoleOf } from "../../protocol/codec/follow-up.ts";
import type { PaymentRecord } from "../../protocol/codec/payment-message.ts";
import { businessDayAt, type Calendar, isBusinessDate, midnightOf } from "../../protocol/ledger/state/business-days.ts";
import { isReceived, isRejection } from "../../protocol/ledger/state/receipt-codes.ts";
import { dateAt, dayMs } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { formatDate } from "../iso20022/field-validation.ts";
import type { FollowUpKind } from "../iso20022/message-type.ts";

/** The addressee has this many business days to answer, as in SEPA. */
const ANSWER_DAYS = 15;

/** A payment or follow-up with its newest receipt code. */
interface Receipt {
  readonly record: PaymentRecord;
  readonly code: number;
}

/** All follow-ups of one payment, by number. `answer` has the confirmations too. */
export type FollowUpLists = Readonly<Record<FollowUpKind, readonly Receipt[]>>;

export interface RecallCase {
  /** The recall that has opened it, then the reminders. */
  readonly recalls: readonly PaymentRecord[];
  /** This does not depend on the time, so an `open` case may be overdue. `describeCase` tells. */
  readonly state: "open" | "accepted" | "refused" | "returned" | "cancelled";
  /** The status in its newest answer. */
  readonly answer: string | undefined;
}

/** Returns how much of a payment has come back, in minor units. */
export const sumReturned = (returns: readonly Receipt[]): number =>
  returns.reduce((sum, { record, code }) => (code === 0 ? sum + record.amount : sum), 0);

const ACCEPTANCES = ["CNCL", "ACCR"];

/** True for the status of an answer that no other may follow. */
export const isFinalAnswer = (status = ""): boolean => status === "RJCR" || ACCEPTANCES.includes(status);

/** True until the payer has its money or a refusal. */
export const isUnfinished = ({ state }: RecallCase): boolean => state === "open" || state === "accepted";

const deliveredAs = (role: ReturnType<typeof noticeRoleOf>, notices: readonly Receipt[]) =>
  notices.filter(({ record, code }) => isReceived(code) && noticeRoleOf(record) === role).map(({ record }) => record);

/** Returns the cases of a payment, oldest first. Only the last can be unfinished. */
export function casesOf(payment: Receipt, followUps: FollowUpLists): readonly RecallCase[] {
  const all = deliveredAs("recall", followUps.recall);
  const answersTo = Map.groupBy(deliveredAs("answer", followUps.answer), ({ amount: number }) => number);
  const cases: RecallCase[] = [];
  let recalls: PaymentRecord[] = [];
  let statuses: string[] = [];
  for (const [at, recall] of all.entries()) {
    const next = all[at + 1];
    recalls.push(recall);
    statuses.push(...(answersTo.get(recall.number!) ?? []).map((answer) => followUpCodeOf(answer)!));
    const isReturned = (next?.amount ?? sumReturned(followUps.return)) > recall.amount;
    // Money that has come back outweighs any answer.
    const state = isReturned ? "returned" : stateByAnswers(statuses);
    if (next && (state === "open" || state === "accepted")) continue;
    cases.push({ recalls, state: isRejection(payment.code) ? "cancelled" : state, answer: statuses.at(-1) });
    recalls = [];
    statuses = [];
  }
  return cases;
}

function stateByAnswers(statuses: readonly string[]) {
  if (statuses.includes("RJCR")) return "refused";
  return statuses.some((status) => ACCEPTANCES.includes(status)) ? "accepted" : "open";
}

/** Returns the last business date on which an answer is in time, yyyymmdd. */
function deadlineOf(calendar: Calendar, { valueDate }: PaymentRecord): number {
  let midnight = midnightOf(valueDate);
  for (let days = 0; days < ANSWER_DAYS;) {
    midnight += dayMs;
    if (isBusinessDate(calendar, dateAt(midnight))) days += 1;
  }
  return dateAt(midnight);
}

/** Returns a case's state and deadline as banks see them. `calendar`: of the payment's currency. `now`: ms since the Unix epoch. */
export function describeCase({ recalls, state }: RecallCase, calendar: Calendar, now: number) {
  const deadline = deadlineOf(calendar, recalls[0]!);
  const isOverdue = state === "open" && businessDayAt(calendar, now).date > deadline;
  return { state: isOverdue ? ("overdue" as const) : state, deadline: formatDate(deadline) };
}
