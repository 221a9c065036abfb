/** Records that accept, reject, cancel or reorder a pending payment (docs/reference/formats.md, Decision). */
import type { PaymentRecord } from "./payment-message.ts";
import { commitment, type PrivateItem } from "./private-payload.ts";
import type { Verdict } from "./record-types.ts";

/** A decision's item in a message or bundle that has a private payload. One of decisions alone needs no payload. */
export const decisionItem: PrivateItem = { salt: new Uint8Array(16), content: new Uint8Array(0) };
const decisionCommitment = commitment(decisionItem);

/** Returns whether the text has the form of an ISO 20022 external reason code. */
export const isReasonCode = (text: string): boolean => /^[A-Z0-9]{4}$/.test(text);

/** The status of an acceptance whose money the creditor's bank has not given to its customer yet. */
export const acceptedWithoutPosting = "ACWP";

export interface Decision {
  /** 16 bytes (`pendingId`). */
  readonly pendingId: Uint8Array;
  /** The pending payment. The ledger applies the decision only if accounts, amount and currency are the same. */
  readonly record: Pick<PaymentRecord, "debtor" | "creditor" | "amount" | "currency" | "valueDate">;
  readonly verdict: Verdict;
  /**
   * The bank's reason for `reject` or `cancel`. For `accept`, only `acceptedWithoutPosting` counts. For `reorder`, this
   * is the new priority, `INCR` for the front of its priority, or `DECR` for the end.
   */
  readonly reasonCode?: string | undefined;
}

/** Throws `RangeError` for a reason that fails `isReasonCode`. */
export function decisionRecord({ pendingId, record, verdict, reasonCode = "" }: Decision): PaymentRecord {
  if (reasonCode !== "" && !isReasonCode(reasonCode)) throw new RangeError("a reason code has four letters or digits");
  const { debtor, creditor, amount, currency, valueDate } = record;
  const reference = new Uint8Array(16);
  for (let i = 0; i < reasonCode.length; i++) reference[i] = reasonCode.charCodeAt(i);
  const payment = { debtor, creditor, amount, currency, valueDate };
  return { ...payment, type: verdict, uetr: pendingId, commitment: decisionCommitment, reference };
}

/** Returns the reason code in the first four bytes; "" if there is none. */
export function readReasonCode(bytes: Uint8Array | undefined): string {
  const text = bytes?.[0] ? String.fromCharCode(...bytes.subarray(0, 4)) : "";
  return isReasonCode(text) ? text : "";
}
