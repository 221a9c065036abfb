/** Judges a netted payment: when it is offered, and again whenever its journal is renewed. */
import { checkControls } from "../../protocol/ledger/payments/controls.ts";
import { receiptOf } from "../../protocol/ledger/state/receipt-codes.ts";
import { type NettingMember, paymentLimitOf } from "../../protocol/netting/group.ts";
import type { StatusReason } from "../iso20022/writers/pacs002-status.ts";

const MESSAGES: Readonly<Record<string, string>> = {
  suspended: "your bank or the creditor's is suspended",
  "payment-limit": "the amount is above the limit of your account, or your limit in the netting group",
  "day-limit": "the amount is above what is left of your account's day limit",
};

/**
 * Returns why the agent or the ledger would refuse the payment, and with it all that follow in the journal. `leftToday`:
 * of the debtor's day limit. Minor units.
 */
export function refusalOf(
  debtor: NettingMember,
  creditor: NettingMember | undefined,
  amount: number,
  leftToday: number,
): StatusReason | undefined {
  const isSuspended = debtor.suspended ?? creditor?.suspended ?? false;
  const code = checkControls(isSuspended, amount, Math.min(paymentLimitOf(debtor), debtor.cycleLimit), leftToday);
  const { name, reason } = receiptOf(code)!;
  if (code !== 0) return { code: reason, message: MESSAGES[name]! };
  if (!creditor?.writer || creditor.retired || creditor === debtor)
    return { code: "CNOR", message: "the creditor's bank is not another active member of the netting group" };
  return undefined;
}
