/** Screens a validated file before it is signed. If gateways get different verdicts, the first executed copy counts. */

import { runToCompletion } from "../../lib/async/cooperative-scheduler.ts";
import { unavailable } from "../chain/chains.ts";
import type { Payment } from "../iso20022/file-validation.ts";
import { postingStatus } from "../iso20022/messages/posting-status.ts";
import { documentFieldsOf } from "../iso20022/private-fields.ts";
import { REASONS } from "../iso20022/reason-codes.ts";
import type { ScreeningResult } from "../iso20022/screening-result.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { isExempt } from "../screening/exemption.ts";
import { paymentSubject } from "../screening/payment-subject.ts";
import type { Subject } from "../screening/schema.ts";
import type { SubmissionAttempt } from "./attempt.ts";
import { whyNotReviewable } from "./hold-entries.ts";
import { type CheckedFile, type PaymentCheck, refusePayments } from "./refuse-payments.ts";
import type { FileResult } from "./submission-results.ts";

/** By position in the file; undefined for a payment that is not screened. */
type Results = readonly (ScreeningResult | undefined)[];

const NO_SERVICE = unavailable("your screening service gives no verdict: send the document again");

const mayWait = (attempt: SubmissionAttempt, payment: Payment) => whyNotReviewable(attempt, payment) === undefined;

/** Returns the file with its refused and held payments marked, or the result that asks for a retry. */
export async function screenFile(attempt: SubmissionAttempt, file: CheckedFile): Promise<CheckedFile | FileResult> {
  const results = await askService(attempt, file);
  if (results.length > 0) attempt.screened = results;
  if (results.every((one) => one?.verdict === "clear")) return file;

  const canHold = (payment: Payment) =>
    attempt.client.screening?.config.onOutage === "Hold" && mayWait(attempt, payment);
  if (file.payments.some((one) => results[one.index]?.verdict === "outage" && !canHold(one))) return NO_SERVICE;
  return runCooperatively(refusePayments(file, checkBy(attempt, results)));
}

/** The results are empty if nothing needs a verdict. */
async function askService(attempt: SubmissionAttempt, checked: CheckedFile): Promise<Results> {
  const service = attempt.client.screening;
  if (service === undefined) return [];
  const describing = subjectsOf(attempt, checked, service.config.instant);
  const { subjects, places } =
    checked.payments.length === 1 ? runToCompletion(describing) : await runCooperatively(describing);
  const results: ScreeningResult[] = [];
  if (subjects.length === 0) return results;
  const answers = await service.screen(subjects);
  for (let at = 0; at < places.length; at++) results[places[at]!] = answers[at]!;
  return results;
}

function* subjectsOf({ directory, transfer }: SubmissionAttempt, { payments }: CheckedFile, withSctInst: boolean) {
  const subjects: Subject[] = [];
  const places: number[] = [];
  // The gateway writes this notice itself, from codes and from the references that its receiver has sent.
  if (transfer.type === postingStatus) return { subjects, places };
  for (const payment of payments) {
    yield;
    // A decision names no party, and reaches no other bank.
    if (payment.decision) continue;
    if (!withSctInst && isExempt(directory, payment)) continue;
    subjects.push(paymentSubject(directory, payment, documentFieldsOf(transfer, payment.transaction)));
    places.push(payment.index);
  }
  return { subjects, places };
}

function checkBy(attempt: SubmissionAttempt, results: Results): PaymentCheck {
  return (payment) => {
    const { verdict = "clear", reasonCode: code = "RR04" } = results[payment.index] ?? {};
    if (verdict === "clear") return payment;
    if (verdict !== "refuse" && mayWait(attempt, payment)) return { ...payment, review: true };
    return { code, element: "", message: code === "RR04" ? REASONS.RR04 : "no reason is given" };
  };
}
