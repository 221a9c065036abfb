/** Adds the refusals of a later check to a validated file. */
import type { Payment, ValidationResult } from "../iso20022/file-validation.ts";
import type { Finding } from "../iso20022/reason-codes.ts";

export type CheckedFile = ValidationResult & { readonly kind: "checked" };

/** Returns why a payment is refused, or the payment to keep. `at`: its place among those not refused before. */
export type PaymentCheck = (payment: Payment, at: number) => Finding | Payment;

/** Calls `check` in the order of the file, which both lists keep. Earlier refusals keep their reasons. */
export function* refusePayments(checked: CheckedFile, check: PaymentCheck): Generator<void, CheckedFile> {
  const payments: Payment[] = [];
  const refused = [...checked.refused];
  for (const [at, payment] of checked.payments.entries()) {
    const result = check(payment, at);
    if ("code" in result) refused.push({ index: payment.index, finding: result });
    else payments.push(result);
    yield;
  }
  return { kind: "checked", payments, refused: refused.sort((a, b) => a.index - b.index) };
}
