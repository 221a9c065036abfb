/** Judges one return against its original and the earlier returns of that. Pure. */
import { bytesEqual } from "../../../protocol/codec/binary-reader-writer.ts";
import type { PaymentRecord } from "../../../protocol/codec/payment-message.ts";
import { hasReturnId, returnIdIn } from "../../iso20022/messages/pacs004.ts";

/** Its id, 16 bytes, and its amount in minor units. */
export type Return = Pick<PaymentRecord, "uetr" | "amount" | "currency">;

/** Real returns often lack an `RtrId`, so an equal amount is then all that shows a resend. */
function isResendOf(one: Return, earlier: Return): boolean {
  if (hasReturnId(one.uetr) && hasReturnId(earlier.uetr))
    return bytesEqual(returnIdIn(one.uetr), returnIdIn(earlier.uetr));
  return one.amount === earlier.amount;
}

export type ReturnVerdict<Earlier> =
  | { readonly kind: "fits" | "other-currency" }
  | { readonly kind: "resend" | "not-the-first"; readonly of: Earlier }
  /** `left`: minor units. */
  | { readonly kind: "excess"; readonly left: number };

/** `earlier`: those that have settled or may yet. `isOnlyOne`: the scheme allows one return of a payment. */
export function judgeReturn<Earlier extends { readonly record: Return }>(
  one: Return,
  original: Omit<Return, "uetr">,
  earlier: readonly Earlier[],
  isOnlyOne: boolean,
): ReturnVerdict<Earlier> {
  if (one.currency !== original.currency) return { kind: "other-currency" };
  const twin = earlier.find(({ record }) => isResendOf(one, record));
  if (twin) return { kind: "resend", of: twin };
  if (isOnlyOne && earlier[0]) return { kind: "not-the-first", of: earlier[0] };
  const left = earlier.reduce((rest, { record }) => rest - record.amount, original.amount);
  return one.amount > left ? { kind: "excess", left: Math.max(0, left) } : { kind: "fits" };
}
