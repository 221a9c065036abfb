/** What the judges of returns, recalls and answers share. */

import { maxFollowUps } from "../../../protocol/codec/record-types.ts";
import { unavailable } from "../../chain/chains.ts";
import type { Payment } from "../../iso20022/file-validation.ts";
import type { FollowUpKind } from "../../iso20022/message-type.ts";
import type { Finding } from "../../iso20022/reason-codes.ts";
import { lookUpAll } from "../../runtime/concurrent-lookups.ts";
import { runCooperatively } from "../../runtime/fair-cpu-scheduler.ts";
import { readFollowUps, sequenceOf } from "../../search/follow-ups.ts";
import type { KnownPayment } from "../../search/known-payment.ts";
import { nameOfPayment, type Original, type Quote } from "../../search/originals.ts";
import { type SubmissionAttempt, signingKeysOf } from "../attempt.ts";
import type { CheckedFile } from "../refuse-payments.ts";
import { buildUnsignedMessages } from "../unsigned-messages.ts";

/** By the position of a valid transaction in its file. */
export type Originals = ReadonlyMap<number, { readonly quote: Quote; readonly found: Original }>;

export const NO_ORIGINAL_YET = unavailable(
  "the original payment and its returns cannot be looked up now: validators or the archive do not answer, or the search of older payments goes on with the next attempt",
);

export const noOriginal = (message: string): Finding => ({ code: "AG09", element: "OrgnlUETR", message });

export const CONTRADICTION = noOriginal("the payment with this UETR has other references than those that are quoted");

/** Why a quote names no payment that the bank has received. */
export const UNTRACED = {
  none: noOriginal("no such payment from this bank to you was found; check the references, or add its UETR or date"),
  several: noOriginal("several payments have these references; quote the UETR, or the MsgId of the delivery"),
  contradictory: CONTRADICTION,
};

/** Returns the follow-ups of each of these payments by `nameOfPayment`; undefined while some cannot be read. */
export async function readAllFollowUps(
  attempt: SubmissionAttempt,
  payments: Iterable<KnownPayment>,
  kind: FollowUpKind,
) {
  const distinct = new Map(Array.from(payments, (one) => [nameOfPayment(one), one]));
  const lists = await lookUpAll([...distinct.values()], (one) => readFollowUps(attempt.history.view, one, kind));
  return lists && new Map(distinct.keys().map((name, at) => [name, lists[at]!]));
}

/** Ties a payment to its original, between the same two accounts, after so many follow-ups of its kind, if known. */
export function tieTo(payment: Payment, original: KnownPayment, kind: FollowUpKind, followUps?: number): Payment {
  const sequence = sequenceOf(original, kind);
  const { debtor: debtorAccount, creditor: creditorAccount } = sequence;
  const tie = { sequence, fields: original.fields, followUps };
  return { ...payment, debtorAccount, creditorAccount, currency: original.record.currency, tie };
}

/**
 * Returns a check that counts each follow-up of the file against its original's numbers. The parts of a split file are
 * executed in any order, which could leave a gap, so such a file has one follow-up of a payment at most.
 */
export async function createNumberCheck(attempt: SubmissionAttempt, valid: CheckedFile) {
  const [key] = signingKeysOf(attempt);
  const mayRepeat = key !== undefined && valid.payments.length > 1;
  const isSplit =
    mayRepeat && (await runCooperatively(buildUnsignedMessages(attempt, valid, key, { expiry: 0 }))).length > 1;
  const inFile = new Map<string, number>();
  return (original: KnownPayment, followUps: number): Finding | undefined => {
    const earlier = inFile.get(nameOfPayment(original)) ?? 0;
    if (isSplit && earlier > 0)
      return { code: "AM18", element: "", message: "the file is split, so send this in a file of its own" };
    if (followUps + earlier >= maxFollowUps)
      return { code: "AM18", element: "", message: `the payment has had ${maxFollowUps} of these already` };
    inFile.set(nameOfPayment(original), earlier + 1);
    return undefined;
  };
}
