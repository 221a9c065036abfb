/** Adds the refusals of a later check to a validated file. */

import type { Work } from "../../lib/async/slices.ts";
import { mapSliced } from "../../lib/async/slices.ts";
import { currencyOf } from "../../protocol/ledger/state/accounts/currencies.ts";
import type { Payment, ValidationResult } from "../iso20022/file-validation.ts";
import type { CreditTransfer } from "../iso20022/message-type.ts";
import { idsAt, referencesAt } from "../iso20022/message-type.ts";
import type { IdProfile } from "../iso20022/payment-ids.ts";
import { recalledIn } from "../iso20022/private-fields.ts";
import type { Finding } from "../iso20022/reason-codes.ts";
import { reasonOfFinding } from "../iso20022/reason-codes.ts";
import type { ScreeningResult } from "../iso20022/screening-result.ts";
import type { ReportedPayment } from "../outcomes/message-content.ts";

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

/** Gives every payment of a file the same fault. */
export const refuseAll = ({ transactions }: CreditTransfer, finding: Finding): CheckedFile => ({
  kind: "checked",
  payments: [],
  refused: transactions.map((_, index) => ({ index, finding })),
});

/** Lists a judged file's payments as their reports show them. `screened`: by position in the file. */
export function listPayments(
  bank: IdProfile,
  transfer: CreditTransfer,
  { payments, refused }: CheckedFile,
  screened?: readonly (ScreeningResult | undefined)[],
): Work<readonly ReportedPayment[]> {
  // Valid and refused payments are listed separately, each in the order of the file.
  let valid = 0;
  function paymentAt(at: number): ReportedPayment {
    const finding = refused[at - valid]?.index === at ? refused[at - valid]!.finding : undefined;
    const payment = finding ? undefined : payments[valid++]!;
    return {
      ...referencesAt(transfer, at, payment ?? idsAt(bank, transfer, at)),
      currency: payment?.currency ?? currencyOf(transfer.transactions[at]!.currency ?? "")?.numeric,
      valueDate: payment?.valueDate,
      note: payment?.note,
      screening: screened?.[at],
      refused: finding && reasonOfFinding(finding),
      recalled: transfer.type.kind === "camt.056" ? recalledIn(transfer.group, transfer.transactions[at]!) : undefined,
    };
  }
  return mapSliced(transfer.transactions.length, paymentAt, (all) => all);
}
