/** Checks before signing: the document's type, each payment's rules, and duplicates. */

import { finished, flatMapWork, mapSliced, type Work } from "../../lib/async/slices.ts";
import type { SecondReference } from "../../protocol/ledger/state/institutions/second-reference.ts";
import { unavailable } from "../chain/chains.ts";
import { fitsPrivateContent, MAX_DEADLINE_RUNS } from "../chain/signed-message-builder.ts";
import { forgotten, UNDECIDED } from "../history/answers.ts";
import type { Transaction } from "../iso20022/document.ts";
import { emptyHeader } from "../iso20022/document.ts";
import { DATE_SPAN_MS, endOfDate, parseDate, parseDateTime } from "../iso20022/field-validation.ts";
import type { Payment } from "../iso20022/file-validation.ts";
import {
  pathOf,
  type RefusedPayment,
  type ValidationResult,
  validateIncrementally,
} from "../iso20022/file-validation.ts";
import { orderTypeOf } from "../iso20022/message-table.ts";
import { type CreditTransfer, idsAt } from "../iso20022/message-type.ts";
import { pacs008 } from "../iso20022/messages/pacs008.ts";
import { type Finding, REASONS, reasonOfFinding } from "../iso20022/reason-codes.ts";
import { checkHorizon, lastDateOf, statedExpiry } from "../iso20022/settlement-times.ts";
import { isLive, OVERRIDING_REASONS, type Question, type Verdict } from "../outcomes/idempotency.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { type Task, wait } from "../runtime/tasks.ts";
import type { JudgedFile, ReceivedFile, SubmissionAttempt } from "./attempt.ts";
import type { CheckedFile } from "./refuse-payments.ts";
import { refuseAll, refusePayments } from "./refuse-payments.ts";
import { declineFile, declinePending, type FileResult } from "./submission-results.ts";

/** Returns the payment order in a file, or why (dated `now`) it is not executed. `openDate`: the latest. */
export function extractPaymentOrder(
  { parsed, digest }: Pick<ReceivedFile, "parsed" | "digest">,
  now: number,
  openDate = 0,
): { readonly kind: "order"; readonly transfer: CreditTransfer; readonly lastDate: number | undefined } | FileResult {
  if (parsed.kind === "declined") return declineFile(now, parsed.reference, parsed);
  if (parsed.kind !== "parsed" && parsed.kind !== "refused")
    return declineFile(now, parsed.messageId, {
      reason: "NOTSUPPORTED",
      description: "the document is valid, but no order",
    });
  const { group, transactions, findings } =
    parsed.kind === "parsed" ? parsed.transfer : { group: parsed.group, transactions: [], findings: [parsed.finding] };
  // The ledger remembers a rejection by the message id.
  if (!group.messageId?.trim() || group.messageId === "NONREF") {
    const { code, message } = reasonOfFinding(
      findings[0] ?? { code: "CH16", element: "GrpHdr/MsgId", message: "it is blank" },
    );
    return declineFile(now, undefined, {
      reason: code,
      description: `${code} ${message}; no message id can be read, so nothing was executed`,
    });
  }
  const lastDate = lastDateOf(group, transactions);
  const tooEarly = checkHorizon(lastDate, now, openDate);
  if (tooEarly) return declineFile(now, group.messageId, tooEarly);
  if (parsed.kind === "parsed") return { kind: "order", transfer: parsed.transfer, lastDate };
  // Its payments cannot be read, so its bytes identify it, and it may have any date.
  const version = parsed.version ?? "pacs.008.001";
  const type = orderTypeOf(version) ?? pacs008;
  const transfer = { type, version, header: emptyHeader(), group, transactions, findings, content: digest };
  return { kind: "order", transfer, lastDate: undefined };
}

const WITHDRAWN: Finding = { code: "DS02", element: "", message: "you withdrew the file before this was executed" };

const TOO_MANY_DEADLINES: Finding = {
  code: "AM18",
  element: "GrpHdr/NbOfTxs",
  message: `deadlines split the file into over ${MAX_DEADLINE_RUNS} messages: sort it by deadline, or send smaller files`,
};

/** Returns the file with its faulty payments refused. Those of a withdrawn file are all refused. */
export function validateFile(attempt: SubmissionAttempt): Work<JudgedFile> {
  const { options, client, directory, transfer, file } = attempt;
  const refusal = file.isWithdrawal ? WITHDRAWN : attempt.turnedAway;
  if (isUnreadable(transfer)) return finished({ kind: "refused", findings: transfer.findings });
  return flatMapWork(isUncuttable(attempt), (isTooSplit) => {
    if (isTooSplit || (refusal && transfer.transactions.length === 0))
      return finished({ kind: "refused", findings: [refusal ?? TOO_MANY_DEADLINES] });
    if (refusal) return finished(refuseAll(transfer, refusal));
    const fits = (one: Transaction) => fitsPrivateContent(transfer, one);
    return validateIncrementally(transfer, client.bic, directory, fits, options.now(), client);
  });
}

export const isUnreadable = ({ transactions, findings }: CreditTransfer): boolean =>
  transactions.length === 0 && findings.length > 0;

const isUncuttable = (attempt: SubmissionAttempt): Work<boolean> =>
  attempt.transfer.transactions.length > MAX_DEADLINE_RUNS ? hasTooManyDeadlines(attempt) : finished(false);

function* hasTooManyDeadlines({ client, file, transfer }: SubmissionAttempt): Generator<void, boolean> {
  let runs = 0;
  let last: number | undefined = Number.NaN;
  for (const transaction of file.atomic ? [] : transfer.transactions) {
    const expiry = statedExpiry(client, transfer, transaction);
    if (expiry !== last) runs += 1;
    last = expiry;
    yield;
  }
  return runs > MAX_DEADLINE_RUNS;
}

/** Refuses the payments that have settled where the ledger cannot see it. */
export function refuseDuplicates(attempt: SubmissionAttempt, file: CheckedFile): Task<CheckedFile | FileResult> {
  const { options, history, transfer } = attempt;
  const verdicts = history.findHiddenCopies(transfer, file.payments, options.now() + options.messageLifetimeMs);
  return verdicts ? wait(refuseHidden(attempt, file, verdicts)) : finished(file);
}

const NEEDS_UETR = "it is needed for a payment without your former second reference, while the ledger remembers those";

const MARKED_AND_UNKNOWN =
  "is marked as a possible duplicate, and whether it has settled before is no longer known. If you know that it has not, send the document without the mark";

async function refuseHidden(
  attempt: SubmissionAttempt,
  file: CheckedFile,
  verdicts: Promise<readonly Verdict[] | undefined>,
): Promise<CheckedFile | FileResult> {
  const { client, history, transfer } = attempt;
  // During the lookups a change may take effect, or a former home may fall silent, so this is read before them.
  const former = history.earlierReferences(attempt.judgedAt);
  const found = await verdicts;
  const unknown = file.payments[found?.indexOf("no-longer-known") ?? -1];
  if (unknown) return forgotten(`transaction ${unknown.index + 1} ${MARKED_AND_UNKNOWN}`);
  const judged = await refuseSettled(attempt, file, found);
  if (judged.kind !== "checked" || former.length === 0 || transfer.type.followsUp) return judged;
  // Its original may have been paid with only a UETR, and then nothing would recognise this copy.
  function check(payment: Payment): Payment | Finding {
    const { index, reference, transaction } = payment;
    const lacks = (secondReference: SecondReference) =>
      !idsAt({ bic: client.bic, secondReference }, transfer, index).reference;
    if (reference === undefined || transaction.uetr !== undefined || !former.some(lacks)) return payment;
    return { code: "CH21", element: pathOf(transfer, index, "PmtId/UETR"), message: NEEDS_UETR };
  }
  return runCooperatively(refusePayments(judged, check));
}

/** `verdicts`: on the payments that are not refused yet. */
export async function refuseSettled(
  attempt: SubmissionAttempt,
  file: CheckedFile,
  verdicts: readonly Verdict[] | undefined,
): Promise<CheckedFile | FileResult> {
  const { options, transfer, messageId } = attempt;
  if (verdicts === undefined) return COPIES_UNKNOWN;
  const pending = attempt.isBegun ? undefined : file.payments[verdicts.indexOf("pending")];
  if (pending)
    return declinePending(options.now(), messageId, `transaction ${pending.index + 1} repeats a pending payment`);
  function judge(payment: Payment, at: number): Payment | Finding {
    const verdict = verdicts![at]!;
    return isLive(verdict) ? overriding(transfer, payment.index, verdict) : payment;
  }
  return runCooperatively(refusePayments(file, judge));
}

const COPIES_UNKNOWN = unavailable(
  "the document may repeat earlier payments, and validators, the archive or a former shard do not answer: repeat the request, unchanged",
);

const overriding = (transfer: CreditTransfer, index: number, verdict: keyof typeof OVERRIDING_REASONS): Finding => ({
  ...OVERRIDING_REASONS[verdict],
  element: pathOf(transfer, index, transfer.type.paths.identifier),
});

export const hasRefusals = (file: JudgedFile): boolean => file.kind === "refused" || file.refused.length > 0;

/**
 * Asks what has become of the payments that are refused. A bank that reads "late" or "invalid" pays by another route,
 * so the copy of a settled payment is refused as that.
 */
export async function reviewRefusals(attempt: SubmissionAttempt, file: JudgedFile): Promise<JudgedFile | FileResult> {
  const { options, history, transfer, messageId } = attempt;
  const { isWithdrawal } = attempt.file;
  const refusals = await runCooperatively(refusalsOf(attempt, file));
  // Earlier attempts of a late payment end with its deadline. A withdrawal is meant to race its own copy.
  const awaitsPending = !isWithdrawal && refusals.some(({ deadline }) => deadline === undefined);
  const verdicts = await history.wereRefusedSettled(transfer, refusals, awaitsPending);
  if (verdicts === undefined) return UNDECIDED;
  // While another attempt is pending, a rejection would read as "unpaid". The hold of a late payment ends within seconds,
  // so its bank is asked to retry. A queue may take days, so that document is declined.
  const pending = isWithdrawal || attempt.isBegun ? undefined : refusals[verdicts.indexOf("pending")];
  if (pending?.deadline !== undefined) return UNDECIDED;
  if (pending) {
    const why = `transaction ${pending.index + 1} repeats a pending payment, and fails with ${pending.finding.code}`;
    return declinePending(options.now(), messageId, why);
  }
  const unknown = refusals[verdicts.indexOf("no-longer-known")];
  if (unknown)
    return forgotten(
      `nothing was executed: transaction ${unknown.index + 1} fails with ${unknown.finding.code}, and whether it has settled before is no longer known`,
    );
  const refused = await runCooperatively(applyVerdicts(transfer, refusals, verdicts));
  if (file.kind === "checked")
    return { kind: "checked", payments: refused.length === transfer.transactions.length ? [] : file.payments, refused };
  const overridden = refused.filter((_, at) => isLive(verdicts[at]!)).map(({ finding }) => finding);
  if (overridden.length === 0) return file;
  if (await runCooperatively(isUncuttable(attempt)))
    return { kind: "refused", findings: [overridden[0]!, ...file.findings] };
  return { kind: "checked", payments: [], refused };
}

/** Lists the payments that validation keeps from the ledger: for their own fault, the header's, or another's. */
function* refusalsOf(
  { options, client, transfer, file }: SubmissionAttempt,
  checked: ValidationResult,
): Generator<void, readonly (Question & Pick<RefusedPayment, "index" | "finding">)[]> {
  const { group, transactions } = transfer;
  const [own, inHeader] = checked.kind === "checked" ? [checked.refused, []] : [[], checked.findings];
  const ofOthers = {
    finding: inHeader[0] ?? (file.atomic ? ({ code: "ED05", element: "", message: REASONS.ED05 } as const) : undefined),
    deadline: inHeader.some(({ code }) => code === "TM01") ? parseDateTime(group.expiry ?? "") : undefined,
  };
  const refusals = [];
  let next = 0;
  for (const [index, transaction] of transactions.entries()) {
    const { finding, deadline } = own[next]?.index === index ? own[next++]! : ofOthers;
    if (finding === undefined) continue;
    const date = parseDate(transaction.settlementDate ?? group.settlementDate ?? "");
    const since = (date === undefined ? options.now() : endOfDate(date)) - DATE_SPAN_MS;
    refusals.push({ index, finding, deadline, since, ...idsAt(client, transfer, index) });
    yield;
  }
  return refusals;
}

function applyVerdicts(
  transfer: CreditTransfer,
  refusals: readonly RefusedPayment[],
  verdicts: readonly Verdict[],
): Work<readonly RefusedPayment[]> {
  function refusalAt(at: number): RefusedPayment {
    const { index, finding } = refusals[at]!;
    const verdict = verdicts[at]!;
    return { index, finding: isLive(verdict) ? overriding(transfer, index, verdict) : finding };
  }
  return mapSliced(refusals.length, refusalAt, (all) => all);
}
