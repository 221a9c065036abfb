/**
 * Judges recalls, and the answers of a payment's receiver. A recall that is forwarded becomes a notice. One that the
 * gateway resolves itself becomes a refused record, so that every gateway gives the same answer from then on.
 */
import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { messageIdHash } from "../../../protocol/codec/payment-message.ts";
import { isPending, isRejection, receiptCode } from "../../../protocol/ledger/state/receipt-codes.ts";
import { decisionIdHash } from "../../chain/decision-ids.ts";
import { isMessageKnown, readSettledMessage } from "../../chain/message-lookup.ts";
import { HELD, isAllRejected, UNDER_REVIEW } from "../../chain/message-outcome.ts";
import { readExecutedHeights } from "../../chain/payment-lookup.ts";
import { isOfFile } from "../../chain/signed-message-builder.ts";
import { NO_ASSIGNEE, UNROUTED } from "../../iso20022/case-messages.ts";
import type { Payment } from "../../iso20022/file-validation.ts";
import type { Finding } from "../../iso20022/reason-codes.ts";
import { runCooperatively } from "../../runtime/fair-cpu-scheduler.ts";
import type { KnownPayment } from "../../search/known-payment.ts";
import { nameOfPayment, type Original, type Quote } from "../../search/originals.ts";
import { lookupScopeOf, type PreparedFile, type SubmissionAttempt } from "../attempt.ts";
import { findIdHashAtOldHome } from "../moves.ts";
import { replayExecuted } from "../pre-signing-checks.ts";
import { refusePayments } from "../refuse-payments.ts";
import { declineFile, type FileResult, NOT_EXECUTED_YET, UNDECIDED } from "../submission-results.ts";
import { createNumberCheck, NO_ORIGINAL_YET, type Originals, readAllFollowUps, tieTo } from "./traced-file.ts";

const CANCELLED = receiptCode("cancelled");
const DUPLICATE_PENDING = receiptCode("duplicate-pending");

const resolved = (code: Finding["code"], message: string): Finding => ({ code, element: "", message });

const RESOLVED = {
  cancelled: resolved("CNCL", "the payment was cancelled while it waited"),
  unpaid: resolved("CNCL", "the payment has ended unpaid already, and will not settle"),
  returned: resolved("ARDT", "the whole amount has been returned"),
  none: resolved("NOOR", "no payment of yours with these references is known"),
  several: resolved("NOOR", "several payments have these references; quote the UETR or OrgnlMsgId"),
  replaced: resolved(
    "NOOR",
    "that attempt has ended, and another waits under another MsgId: name that one to cancel it",
  ),
};

const COPY = resolved("DU03", "another recall has this CxlId");

const UNDER_REVIEW_DECLINE = {
  reason: "PENDING",
  description: "nothing was executed: only your compliance desk can end a payment under review",
};

/** A hold is the other bank's to decide, as is an open netted payment. */
const mayBeCancelled = (found: Original): found is KnownPayment =>
  typeof found === "object" && found.pending !== undefined && isPending(found.code) && found.code !== HELD;

/** Returns whether the recall names an earlier attempt that has ended. A copy of the waiting one stands for that. */
async function namesOtherAttempt(
  attempt: SubmissionAttempt,
  { messageId }: Quote,
  { messageIdHash: idHash }: KnownPayment,
) {
  if (messageId === undefined || (await runCooperatively(isOfFile(idHash!, messageId)))) return false;
  const scope = lookupScopeOf(attempt);
  const isKnown = await isMessageKnown(scope, messageIdHash(messageId));
  const named = isKnown && (await readSettledMessage(scope, messageIdHash(messageId)));
  return named && !("outcome" in named && named.outcome.reasons.includes(DUPLICATE_PENDING));
}

/** Cancels the payment if it waits. Returns the recall's resolution, or else the payment as it is now; undefined: not known. */
async function cancel(
  attempt: SubmissionAttempt,
  quote: Quote,
  found: Original,
): Promise<Finding | Original | undefined> {
  // The ledger executes this id once, so a recall that is resent after a crash never cancels a replacement.
  const { sender: _, ...quoted } = quote;
  const idHash = decisionIdHash(JSON.stringify([attempt.messageId, quoted]));
  const old = await findIdHashAtOldHome(attempt, toHex(idHash));
  if (old && "kind" in old) return undefined;
  const scope = lookupScopeOf(old ?? attempt);
  const wasSent = old !== undefined || (await isMessageKnown(scope, idHash));
  const earlier = wasSent && (await readSettledMessage(scope, idHash));
  if (earlier === undefined) return undefined;
  if (earlier && "outcome" in earlier && !isAllRejected(earlier.outcome)) return RESOLVED.cancelled;
  if (!mayBeCancelled(found)) return found;
  // A bank leaves a home only when nothing of it waits there, so this answer is stale.
  if (found.shard !== undefined && found.shard !== attempt.directory.name) return undefined;
  const isReplaced = earlier !== false || (await namesOtherAttempt(attempt, quote, found));
  if (isReplaced !== false) return isReplaced && RESOLVED.replaced;
  if (attempt.file.isDryRun) return RESOLVED.cancelled;
  const decision = { pendingId: found.pending!.id, record: found.record, verdict: "cancel" } as const;
  const end = await attempt.options.decide(attempt, decision, idHash);
  return end && (end.code === CANCELLED ? RESOLVED.cancelled : { ...found, code: end.code, height: end.height });
}

/** The ledger answers DU03 to a recall whose `CxlId` is used up, so that must cancel nothing. */
async function findCopies(attempt: SubmissionAttempt, recalls: readonly Payment[]) {
  const isUsed = await readExecutedHeights(lookupScopeOf(attempt), recalls, (_, height) => Number(height !== 0));
  return (
    isUsed && recalls.map(({ uetr }, at) => isUsed[at] === 1 || recalls.findIndex((one) => one.uetr === uetr) < at)
  );
}

export async function judgeRecalls(
  attempt: SubmissionAttempt,
  valid: PreparedFile,
  originals: Originals,
): Promise<PreparedFile | FileResult> {
  const { options, client, messageId } = attempt;
  // Nothing may be cancelled for a document whose id is used up.
  const isUsed = await isMessageKnown(lookupScopeOf(attempt), messageIdHash(messageId));
  if (isUsed !== false) return isUsed ? ((await replayExecuted(attempt)) ?? NOT_EXECUTED_YET) : UNDECIDED;
  const named = valid.checked.payments.map(({ index }) => originals.get(index)!);
  if (named.some(({ found }) => typeof found === "object" && found.code === UNDER_REVIEW))
    return declineFile(options.now(), messageId, UNDER_REVIEW_DECLINE);
  const isCopy = await findCopies(attempt, valid.checked.payments);
  if (isCopy === undefined) return UNDECIDED;
  const states = await Promise.all(
    named.map(({ quote, found }, at) => (isCopy[at] ? COPY : cancel(attempt, quote, found))),
  );
  if (states.includes(undefined)) return UNDECIDED;

  const live = states.filter(
    (one): one is KnownPayment => typeof one === "object" && "record" in one && !isRejection(one.code),
  );
  const [returns, recalls] = await Promise.all([
    readAllFollowUps(attempt, live, "return"),
    readAllFollowUps(attempt, live, "recall"),
  ]);
  if (returns === undefined || recalls === undefined) return NO_ORIGINAL_YET;
  const checkNumber = await createNumberCheck(attempt, valid);
  function judge(payment: Payment, at: number): Finding | Payment {
    const original = states[at]!;
    if (original === "several" || (original === "none" && !client.allowUnknownOriginals)) return RESOLVED[original];
    // The other bank may know what is no longer known here.
    if (typeof original === "string") return payment.creditorAccount === UNROUTED ? NO_ASSIGNEE : payment;
    if (!("record" in original)) return original;
    if (isRejection(original.code)) return RESOLVED.unpaid;
    if (isReturned(original, returns!.get(nameOfPayment(original))!)) return RESOLVED.returned;
    const before = recalls!.get(nameOfPayment(original))!;
    if (before === "forgotten") return tieTo(payment, original, "recall");
    return checkNumber(original, before.length) ?? tieTo(payment, original, "recall", before.length);
  }
  return { ...valid, checked: await runCooperatively(refusePayments(valid.checked, judge)) };
}

function isReturned(original: KnownPayment, followUps: readonly KnownPayment[] | "forgotten"): boolean {
  const settled = followUps === "forgotten" ? [] : followUps.filter(({ code }) => code === 0);
  return settled.reduce((sum, { record }) => sum + record.amount, 0) >= original.record.amount;
}

/** An answer is always delivered: it may say that no such payment came. It is tied where one did. */
export async function judgeAnswers(
  attempt: SubmissionAttempt,
  valid: PreparedFile,
  originals: Originals,
): Promise<PreparedFile | FileResult> {
  const isPaid = (found: Original): found is KnownPayment => typeof found === "object" && found.code === 0;
  const paid = originals
    .values()
    .map(({ found }) => found)
    .filter(isPaid);
  const answers = await readAllFollowUps(attempt, paid, "answer");
  if (answers === undefined) return NO_ORIGINAL_YET;
  const checkNumber = await createNumberCheck(attempt, valid);
  const payments = valid.checked.payments.map((payment) => {
    const { found } = originals.get(payment.index)!;
    const before = isPaid(found) && answers.get(nameOfPayment(found));
    if (!isPaid(found) || typeof before !== "object" || checkNumber(found, before.length)) return payment;
    return tieTo(payment, found, "answer", before.length);
  });
  return { ...valid, checked: { ...valid.checked, payments } };
}
