/** Judges the notices of a payment's receiver: its answers to recalls, and what it confirms about its customer's credit. */

import { acceptedWithoutPosting } from "../../../protocol/codec/decision-record.ts";
import { followUpCodeOf, noticeRoleOf } from "../../../protocol/codec/follow-up.ts";
import { isReceived } from "../../../protocol/ledger/state/receipt-codes.ts";
import { HELD } from "../../chain/message-outcome.ts";
import type { Payment } from "../../iso20022/file-validation.ts";
import { postingStatus } from "../../iso20022/messages/posting-status.ts";
import type { Finding } from "../../iso20022/reason-codes.ts";
import { lookUpAll } from "../../runtime/concurrent-lookups.ts";
import { runCooperatively } from "../../runtime/fair-cpu-scheduler.ts";
import { readEveryKind } from "../../search/follow-ups.ts";
import type { KnownPayment } from "../../search/known-payment.ts";
import { nameOfPayment, type Original } from "../../search/originals.ts";
import { casesOf, type FollowUpLists, isFinalAnswer } from "../../search/recall-case.ts";
import type { SubmissionAttempt } from "../attempt.ts";
import { type CheckedFile, refusePayments } from "../refuse-payments.ts";
import type { FileResult } from "../submission-results.ts";
import { createNumberCheck, NO_ORIGINAL_YET, noOriginal, type Originals, tieTo, UNTRACED } from "./traced-file.ts";

const FAULTS = {
  ...UNTRACED,
  unrecalled: noOriginal("nobody has recalled this payment; to send it back, use a pacs.004"),
  accepted: noOriginal("you have accepted the recall of this payment already; send the money back with a pacs.004"),
  refused: noOriginal("you have refused the recall of this payment already"),
  returned: noOriginal("the recall of this payment has ended with your return"),
  cancelled: noOriginal("the payment has ended unpaid, and its recall with it"),
  answeredInFile: noOriginal("an earlier transaction of this file has answered the recall"),
} satisfies Record<string, Finding>;

const UNCHECKED = "the payment or its recalls are not known here, so nothing was checked";

const outOfOrder = (message: string): Finding => ({ code: "CH16", element: "TxSts", message });
const CREDITED = outOfOrder("you have confirmed the credit, which is final; to send the money back, use a pacs.004");
const NOT_UNPOSTED = outOfOrder("the payment has settled, so RJCT only follows ACWP, PDNG or BLCK; use a pacs.004");

/** A recall is forwarded while its payment is held, or open in netting, and can be answered at once. */
const hasReached = (found: Original): found is KnownPayment =>
  typeof found === "object" && (found.code === 0 || found.code === HELD);

/** Returns the status of the newest confirmation among a payment's answers. */
export function confirmedStatusIn(answers: FollowUpLists["answer"]): string | undefined {
  const newest = answers.findLast(({ record, code }) => isReceived(code) && noticeRoleOf(record) === "confirmation");
  return newest && followUpCodeOf(newest.record);
}

function checkConfirmation(status: string | undefined, payment: KnownPayment, followUps: FollowUpLists) {
  const before = confirmedStatusIn(followUps.answer);
  if (before === "ACCC") return CREDITED;
  // The payer's bank would read the rejection of an ordinary payment as "unpaid".
  const isUnposted = before !== undefined || payment.reasonCode === acceptedWithoutPosting;
  return status === "RJCT" && !isUnposted ? NOT_UNPOSTED : undefined;
}

/**
 * An answer needs an open recall of a payment that has reached its sender. Answers take numbers, so of two that race,
 * the second is judged anew. A return has numbers of its own, and may pass an answer: then the money decides.
 */
export async function judgeAnswers(
  attempt: SubmissionAttempt,
  valid: CheckedFile,
  originals: Originals,
): Promise<CheckedFile | FileResult> {
  const { history, transfer } = attempt;
  const reached = Array.from(originals.values(), ({ found }) => found).filter(hasReached);
  const distinct = new Map(reached.map((one) => [nameOfPayment(one), one]));
  const lists = await lookUpAll([...distinct.values()], (one) => readEveryKind(history.view, one));
  if (lists === undefined) return NO_ORIGINAL_YET;
  const followUpsOf = new Map(distinct.keys().map((name, at) => [name, lists[at]!]));
  const checkNumber = await createNumberCheck(attempt, valid);
  const answered = new Set<string>();

  function judge(notice: Payment): Finding | Payment {
    const { found } = originals.get(notice.index)!;
    const { status } = notice.transaction;
    if (found === "forgotten") return { ...notice, note: UNCHECKED };
    if (typeof found === "string") return FAULTS[found];
    // Another reason would tell the receiver of a payment that waits, and so that its sender is short of funds.
    if (!hasReached(found)) return FAULTS.none;
    const name = nameOfPayment(found);
    const followUps = followUpsOf.get(name)!;
    if (followUps === "forgotten") return { ...tieTo(notice, found, "answer"), note: UNCHECKED };
    const number = followUps.answer.length;
    const tied = tieTo(notice, found, "answer", number);
    if (transfer.type === postingStatus)
      return checkConfirmation(status, found, followUps) ?? checkNumber(found, number) ?? tied;

    const newest = casesOf(found, followUps).at(-1);
    if (newest?.state !== "open") return FAULTS[newest?.state ?? "unrecalled"];
    const fault = answered.has(name) ? FAULTS.answeredInFile : checkNumber(found, number);
    if (fault) return fault;
    if (isFinalAnswer(status)) answered.add(name);
    return { ...tied, amount: BigInt(newest.recalls.at(-1)!.number!) };
  }
  return runCooperatively(refusePayments(valid, judge));
}
