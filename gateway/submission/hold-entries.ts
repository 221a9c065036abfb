/** Makes what a person has entered wait for another person's approval (docs/integration/approvals.md). */

import type { Payment } from "../iso20022/file-validation.ts";
import type { SubmissionAttempt } from "./attempt.ts";
import { type CheckedFile, refusePayments } from "./refuse-payments.ts";

/** Returns what the payment is that the ledger cannot put under review; undefined if it can. */
export function whyNotReviewable({ file, nettingRoute }: SubmissionAttempt, { instant, type }: Payment) {
  if (type === "notice") return "a notice";
  if (instant) return "an instant payment";
  if (file.atomic) return "an all-or-none file";
  return nettingRoute && "a netted payment";
}

/** Runs after screening, whose holds it keeps. What cannot wait is refused. */
export const holdEntries = (attempt: SubmissionAttempt, file: CheckedFile) =>
  refusePayments(file, (payment) => {
    // A notice moves no money, and a reorder only that of payments which have their approval or still need it.
    if (payment.type === "notice" || payment.decision) return payment;
    const what = whyNotReviewable(attempt, payment);
    if (what)
      return { code: "AG01", element: "", message: `your entry needs approval, and ${what} cannot wait for it` };
    return { ...payment, review: true, heldFor: payment.review ? ["approval", "release"] : ["approval"] };
  });
