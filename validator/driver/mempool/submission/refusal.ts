/**
 * Refuses authentic messages that no block would execute. That is no verdict, since another copy may execute. But a
 * client may take it to mean that its payments are unpaid, so duplicates come first here as they do in the ledger.
 */
import {
  creditTransfer,
  type PaymentMessage,
  type PaymentRecord,
  readRecord,
} from "../../../../protocol/codec/payment-message.ts";
import { type ReceiptName, receiptCode, receiptOf } from "../../../../protocol/ledger/state/receipt-codes.ts";
import { isRemembered } from "../../../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import type { SubmitResult, ValidatorServices } from "../../service-interfaces.ts";
import type { IngressContext } from "./validation.ts";

export type Refusal = Extract<SubmitResult, { readonly kind: "refused" }>;

const refuse = (code: string, reason: string): Refusal => ({ kind: "refused", code, reason });

/** Refuses with the code that the ledger gives for the same cause, so that a bank gets one code on every route. */
const refuseAs = (receipt: ReceiptName, reason: string): Refusal =>
  refuse(receiptOf(receiptCode(receipt))!.reason, reason);

/** Returns why the message cannot execute now; undefined if it may. The ledger judges a bundle entry by entry. */
export function checkExecutable(
  { header, records }: PaymentMessage,
  { chain, wall, maxClockDrift }: IngressContext,
): Refusal | undefined {
  if (header.kind !== creditTransfer) return undefined;
  // Not by the wall clock: a block that is not executed here yet may have settled the message in time.
  if (header.expiry <= chain.time) return refuseAs("expired", "the message has expired");
  if (header.expiry > Math.max(wall, chain.time) + chain.expiryWindow - maxClockDrift)
    return refuseAs("expired", "the message's expiry lies beyond the window");
  if (chain.isActive(header.institution)) return undefined;
  for (let i = 0; i < header.count; i++)
    if (mayMoveMoney(readRecord(records, i))) return refuseAs("suspended", "the institution is suspended");
  return undefined;
}

/** A suspended bank is still owed final answers, and may recall or stop its payments. Its share bounds them. */
const mayMoveMoney = ({ refused, type }: PaymentRecord): boolean =>
  !refused && type !== "notice" && type !== "cancel" && type !== "reject" && type !== "liquidity-order";

/** Returns the refusal if none of the message's payments can have settled, and otherwise one that says so. */
export async function qualifyRefusal(
  refusal: Refusal,
  { header, records }: PaymentMessage,
  { paidAt, horizon }: Pick<ValidatorServices, "paidAt" | "horizon">,
): Promise<Refusal> {
  const payments = Array.from({ length: header.count }, (_, i) => readRecord(records, i));
  const uses = await paidAt(header.institution, payments);
  const paid = uses.filter(({ height }) => height > 0).length;
  if (paid === header.count) return refuseAs("duplicate-payment", "every payment of the message has settled before");
  if (paid > 0) return refuse("NARR", `${paid} of ${header.count} payments have settled before; ${refusal.reason}`);
  const pending = uses.filter(({ pendingId }) => pendingId).length;
  if (pending > 0) return refuse("NARR", `${pending} of ${header.count} payments are pending; ${refusal.reason}`);
  const oldest = Math.min(...payments.map(({ valueDate }) => valueDate));
  if (isRemembered(oldest, horizon().forgottenUntil)) return refusal;
  return refuseAs("forgotten-date", `whether payments dated ${oldest} have settled is no longer known`);
}
