/**
 * Judges recalls. One that is forwarded becomes a notice, which opens a case (`search/recall-case.ts`). One that the
 * gateway resolves itself becomes a refused record, so that every gateway gives the same answer from then on.
 * `CNCL` is said only of an attempt that the chain has ended. `NOOR` stops nothing.
 */

import { isPending, isRejection, receiptCode } from "../../../protocol/ledger/state/receipt-codes.ts";
import { decisionIdHash } from "../../chain/decision-ids.ts";
import { HELD, isAllRejected, UNDER_REVIEW } from "../../chain/message-outcome.ts";
import { readExecutedHeights } from "../../chain/payment-lookup.ts";
import { isOfFile } from "../../chain/signed-message-builder.ts";
import type { Answer } from "../../history/answers.ts";
import { UNDECIDED } from "../../history/answers.ts";
import { MAY_BE_GONE } from "../../history/files.ts";
import { NO_ASSIGNEE, UNROUTED } from "../../iso20022/case-messages.ts";
import { DATE_SPAN_MS, endOfDate } from "../../iso20022/field-validation.ts";
import type { Payment } from "../../iso20022/file-validation.ts";
import { hasReferences } from "../../iso20022/payment-ids.ts";
import type { Finding } from "../../iso20022/reason-codes.ts";
import { OVERRIDING_REASONS } from "../../outcomes/idempotency.ts";
import type { ReportedPayment } from "../../outcomes/message-content.ts";
import { toReportedPayment } from "../../outcomes/message-content.ts";
import { PENDING_COPY } from "../../outcomes/status-report-builder.ts";
import { runCooperatively } from "../../runtime/fair-cpu-scheduler.ts";
import { type KnownPayment, movedBy } from "../../search/known-payment.ts";
import { contradicts, nameOfPayment, type Original, type Quote } from "../../search/originals.ts";
import { sumReturned } from "../../search/recall-case.ts";
import type { SubmissionAttempt } from "../attempt.ts";
import { predictReport } from "../predicted-report.ts";
import type { CheckedFile } from "../refuse-payments.ts";
import { refusePayments } from "../refuse-payments.ts";
import { declineFile, type FileResult } from "../submission-results.ts";
import {
  CONTRADICTION,
  createNumberCheck,
  NO_ORIGINAL_YET,
  type Originals,
  readAllFollowUps,
  tieTo,
} from "./traced-file.ts";

const CANCELLED = receiptCode("cancelled");

const resolved = (code: Finding["code"], message: string): Finding => ({ code, element: "", message });

const RESOLVED = {
  cancelled: resolved("CNCL", "the payment was cancelled while it waited"),
  unpaid: resolved("CNCL", "the payment has ended unpaid already, and will not settle"),
  returned: resolved("ARDT", "the whole amount has been returned"),
  none: resolved(
    "NOOR",
    "no such payment of yours has been executed. One may yet be: withdraw its file, or recall it again",
  ),
  several: resolved("NOOR", "several payments have these references; quote the UETR or OrgnlMsgId"),
  replaced: resolved("NOOR", "the payment waits under another MsgId than OrgnlMsgId: name that one to cancel it"),
  unlisted: resolved(
    "NOOR",
    "the named file was rejected as a whole and pays nothing, but which payments it had is not known",
  ),
  unnamed: resolved("NOOR", "an attempt was rejected, but another may yet pay: name the rejected one in OrgnlMsgId"),
};

const COPY = resolved("DU03", "another recall has this CxlId");

const UNDER_REVIEW_DECLINE = {
  reason: "PENDING",
  description:
    "nothing was executed: only your compliance desk or an approver can end a payment under review; for entries, run `swarm bank approvals reject-file`",
};

/** A hold is the other bank's to decide, as is an open netted payment. */
const mayBeCancelled = (found: Original): found is KnownPayment =>
  typeof found === "object" && found.pending !== undefined && isPending(found.code) && found.code !== HELD;

/**
 * Returns whether the recall names another attempt than the waiting one. That may yet be executed, and would then pay
 * in place of the cancelled one. An executed copy of the waiting one stands for that. Undefined: not known.
 */
async function namesOtherAttempt(
  attempt: SubmissionAttempt,
  { messageId }: Quote,
  waiting: KnownPayment,
  files: NamedFiles,
) {
  if (messageId === undefined || (await runCooperatively(isOfFile(waiting.messageIdHash!, messageId)))) return false;
  const file = await statusOfNamed(attempt, messageId, files);
  if (file.kind !== "reported") return file.kind === "unavailable" ? undefined : true;
  const { uetr, reference } = toReportedPayment(waiting.record, undefined);
  const isCopy = (one: ReportedPayment, at: number) =>
    (one.uetr === uetr || (reference !== undefined && one.reference === reference)) &&
    file.report.transactions[at]!.reason === PENDING_COPY.reason;
  return !file.payments?.some(isCopy);
}

/** The status of each file that a document's recalls name. */
type NamedFiles = Map<string, Promise<Answer>>;

function statusOfNamed({ history, file }: SubmissionAttempt, messageId: string, files: NamedFiles): Promise<Answer> {
  if (!files.has(messageId)) files.set(messageId, history.fileStatus(messageId, file.reserve).then(asEvidence));
  return files.get(messageId)!;
}

/** The outcome of a file whose id the ledger has forgotten does not stop another file under that id. */
function asEvidence(answer: Answer): Answer {
  if (answer.kind === "too-large") return UNDECIDED;
  return answer.kind === "reported" && answer.messages?.[0]?.isForgotten ? MAY_BE_GONE : answer;
}

/** Cancels the payment if it waits. Returns the recall's resolution, or else the payment as it is now; undefined: not known. */
async function cancel(
  attempt: SubmissionAttempt,
  quote: Quote,
  found: Original,
  files: NamedFiles,
): Promise<Finding | Original | undefined> {
  // The ledger executes this id once, so a recall that is resent after a crash never cancels a replacement.
  const { sender: _, ...quoted } = quote;
  const idHash = decisionIdHash(JSON.stringify([attempt.messageId, quoted]));
  const earlier = await attempt.history.findMessage(idHash);
  if (earlier === undefined) return undefined;
  if (typeof earlier === "object" && !isAllRejected(earlier.outcome)) return RESOLVED.cancelled;
  if (!mayBeCancelled(found)) return found;
  // A bank leaves a home only when nothing of it waits there, so this answer is stale.
  if (found.shard !== undefined && found.shard !== attempt.directory.name) return undefined;
  const isReplaced = earlier !== "none" || (await namesOtherAttempt(attempt, quote, found, files));
  if (isReplaced !== false) return isReplaced && RESOLVED.replaced;
  if (attempt.file.isDryRun) return RESOLVED.cancelled;
  const decision = { pendingId: found.pending!.id, record: found.record, verdict: "cancel" } as const;
  const end = await attempt.options.decide(attempt, decision, idHash);
  return end && (end.code === CANCELLED ? RESOLVED.cancelled : { ...found, code: end.code, height: end.height });
}

const looksUnpaid = (state: Finding | Original): boolean =>
  state === "none" ||
  state === "forgotten" ||
  (typeof state === "object" && "record" in state && isRejection(state.code));

type Unpaid = KnownPayment | "none" | "forgotten";

/**
 * A lookup that finds no live payment proves nothing, since an attempt may be on its way. So `CNCL` needs the named
 * attempt's rejection, and then a read that finds its payment unpaid. Undefined: not known.
 */
async function confirmUnpaid(
  attempt: SubmissionAttempt,
  quote: Quote,
  found: Unpaid,
  files: NamedFiles,
): Promise<Finding | "none" | "forgotten" | undefined> {
  const unconfirmed = typeof found === "string" ? found : RESOLVED.unnamed;
  const { messageId } = quote;
  if (messageId === undefined) return unconfirmed;
  const { history } = attempt;
  const file = await statusOfNamed(attempt, messageId, files);
  if (file.kind === "unavailable") return undefined;
  if (file.kind !== "reported") return file.kind === "absent" && found !== "forgotten" ? "none" : "forgotten";

  const { report, messages } = file;
  // A part that is on its way may have the payment.
  if (report.note !== undefined) return found === "forgotten" ? found : "none";
  // The refusal of a whole file names its payment only if it has just one. Any other could be that of another file.
  const isRefusedWhole = report.reasons.length > 0;
  const payments = (isRefusedWhole ? messages?.[0]?.content.payments.filter(({ uetr }) => uetr) : file.payments) ?? [];
  const outcomeAt = (at: number) => report.transactions[at] ?? { status: report.status, reason: report.reasons[0] };
  const quoted = { ...quote, uetr: undefined, debtorAgent: undefined };
  const isNamed = (one: ReportedPayment) =>
    quote.uetr === undefined ? hasReferences(one, quoted) : quote.uetr === (one.statedUetr ?? one.uetr);
  const places = [...payments.keys().filter((at) => isNamed(payments[at]!))];
  // No lookup of an original finds a liquidity transfer, so asking again would never end.
  if (places.some((at) => payments[at]!.kind === "camt.050")) return "none";
  // The recall was looked up before the file's block.
  if (places.some((at) => outcomeAt(at).status !== "RJCT")) return found === "forgotten" ? found : undefined;
  if (places.some((at) => contradicts(quote, payments[at]!))) return CONTRADICTION;
  // The payment has settled in a file that is no longer known, or under other ids.
  if (places.some((at) => outcomeAt(at).reason?.code === OVERRIDING_REASONS.settled.code)) return "forgotten";
  if (places.length === 0) return isRefusedWhole && found !== "forgotten" ? RESOLVED.unlisted : unconfirmed;
  const ids = places.map((at) => payments[at]!);
  const sinceOf = ({ valueDate }: ReportedPayment) => (valueDate ? endOfDate(valueDate) : report.time) - DATE_SPAN_MS;
  const verdicts = await history.wereReportedSettled(ids.map((one) => ({ ...one, since: sinceOf(one) })));
  return verdicts && (verdicts.every((verdict) => verdict === "not-settled") ? RESOLVED.unpaid : "forgotten");
}

/** The ledger answers DU03 to a recall whose `CxlId` is used up, so that must cancel nothing. */
async function findCopies(attempt: SubmissionAttempt, recalls: readonly Payment[]) {
  const isUsed = await readExecutedHeights(attempt.history.view, recalls, (_, height) => Number(height !== 0));
  return (
    isUsed && recalls.map(({ uetr }, at) => isUsed[at] === 1 || recalls.findIndex((one) => one.uetr === uetr) < at)
  );
}

export async function judgeRecalls(
  attempt: SubmissionAttempt,
  valid: CheckedFile,
  originals: Originals,
): Promise<CheckedFile | FileResult> {
  const { options, messageId } = attempt;
  const named = valid.payments.map(({ index }) => originals.get(index)!);
  if (named.some(({ found }) => typeof found === "object" && found.code === UNDER_REVIEW))
    return declineFile(options.now(), messageId, UNDER_REVIEW_DECLINE);
  const isCopy = await findCopies(attempt, valid.payments);
  if (isCopy === undefined) return UNDECIDED;
  const files: NamedFiles = new Map();
  const states = await Promise.all(
    named.map(async ({ quote, found }, at) => {
      const state = isCopy[at] ? COPY : await cancel(attempt, quote, found, files);
      return state && looksUnpaid(state) ? confirmUnpaid(attempt, quote, state as Unpaid, files) : state;
    }),
  );
  if (states.includes(undefined)) return UNDECIDED;

  const live = states.filter((one): one is KnownPayment => typeof one === "object" && "record" in one);
  const [returns, recalls] = await Promise.all([
    readAllFollowUps(attempt, live, "return"),
    readAllFollowUps(attempt, live, "recall"),
  ]);
  if (returns === undefined || recalls === undefined) return NO_ORIGINAL_YET;
  const checkNumber = await createNumberCheck(attempt, valid);
  function judge(payment: Payment, at: number): Finding | Payment {
    const original = states[at]!;
    if (original === "contradictory") return CONTRADICTION;
    if (original === "several" || original === "none") return RESOLVED[original];
    // The other bank may know what is no longer known here.
    if (typeof original === "string") return payment.creditorAccount === UNROUTED ? NO_ASSIGNEE : payment;
    if (!("record" in original)) return original;
    const known = returns!.get(nameOfPayment(original))!;
    const returned = known === "forgotten" ? 0 : sumReturned(known);
    if (returned >= movedBy(original.record)) return RESOLVED.returned;
    const recall = { ...payment, amount: BigInt(returned) };
    const before = recalls!.get(nameOfPayment(original))!;
    if (before === "forgotten") return tieTo(recall, original, "recall");
    return checkNumber(original, before.length) ?? tieTo(recall, original, "recall", before.length);
  }
  const judged = await runCooperatively(refusePayments(valid, judge));
  const has = (code: string) => judged.refused.some(({ finding }) => finding.code === code);
  // A document that has done nothing keeps its id free, so that it is judged anew when it is resent.
  const isIdle = judged.payments.length === 0 && has("NOOR") && !has("CNCL");
  return isIdle
    ? { kind: "no-original", report: await runCooperatively(predictReport(attempt, judged, options.recent.time)) }
    : judged;
}
