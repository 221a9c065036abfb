/** Judges the returns of a file. The ledger cannot: they come long after it has forgotten their payments. */

import { currencyByNumber } from "../../../protocol/ledger/state/accounts/currencies.ts";
import { isPending, isRejection } from "../../../protocol/ledger/state/receipt-codes.ts";
import { type Payment, pathOf } from "../../iso20022/file-validation.ts";
import { formatMinorUnits } from "../../iso20022/money.ts";
import type { Finding } from "../../iso20022/reason-codes.ts";
import { profileOf } from "../../iso20022/rulebook.ts";
import { uuidToBytes } from "../../iso20022/uetr.ts";
import { lookUpAll } from "../../runtime/concurrent-lookups.ts";
import { runCooperatively } from "../../runtime/fair-cpu-scheduler.ts";
import { isPaidOrPending } from "../../search/follow-ups.ts";
import { isTransfer, type KnownPayment } from "../../search/known-payment.ts";
import { isFromOtherBank, nameOfPayment, type Original, type Quote } from "../../search/originals.ts";
import { withFields } from "../../search/scan.ts";
import type { SubmissionAttempt } from "../attempt.ts";
import type { CheckedFile, PaymentCheck } from "../refuse-payments.ts";
import { refusePayments } from "../refuse-payments.ts";
import { declinePending, type FileResult } from "../submission-results.ts";
import { judgeReturn, type Return, type ReturnVerdict } from "./return-rules.ts";
import {
  createNumberCheck,
  NO_ORIGINAL_YET,
  noOriginal,
  type Originals,
  readAllFollowUps,
  tieTo,
  UNTRACED,
} from "./traced-file.ts";

const AMOUNT = "RtrdIntrBkSttlmAmt";

const FAULTS = {
  ...UNTRACED,
  forgotten: noOriginal("no such payment is known any more; quote its UETR, or its TxId and settlement date"),
  unpaid: noOriginal("the original payment is still pending or was rejected, so there is nothing to return"),
  "no-transfer": noOriginal("only a pacs.008 or a pacs.009 can be returned"),
  "other-bank": { code: "AGNT", element: "InstdAgt", message: "another bank made this payment, and gets its return" },
} satisfies Record<string, Finding>;

const RETURNS_FORGOTTEN = noOriginal("earlier returns of this payment are no longer known, since no archive has them");

type Traced = KnownPayment | keyof typeof FAULTS;

/** One of the chain, or one that comes earlier in this file, which has no receipt. */
type Earlier = { readonly record: Return; readonly code?: number };

function findingOf(verdict: ReturnVerdict<Earlier>, currency: number): Finding | undefined {
  const { code, digits } = currencyByNumber(currency)!;
  switch (verdict.kind) {
    case "fits":
      return undefined;
    case "other-currency":
      return { code: "AM09", element: AMOUNT, message: `the original payment was in ${code}` };
    case "excess": {
      const left = formatMinorUnits(BigInt(verdict.left), digits);
      return {
        code: "AM09",
        element: AMOUNT,
        message: `only ${left} ${code} of the original payment are left to return`,
      };
    }
    case "resend":
      // DU03 would say that the other one is paid, which the ledger has yet to decide.
      if (verdict.of.code === undefined)
        return { code: "AM05", element: "RtrId", message: "it repeats an earlier return of this file" };
      return {
        code: "DU03",
        element: "RtrId",
        message: "it repeats a return by its RtrId or, without one, its amount",
      };
    case "not-the-first":
      return { code: "DU03", element: "OrgnlUETR", message: "your scheme allows one return of a payment" };
  }
}

/** Returns what each return is tied to, by its position; undefined while a source does not answer. */
async function traceAll(attempt: SubmissionAttempt, originals: Originals) {
  const scope = attempt.history.view;
  async function trace(quote: Quote, found: Original): Promise<Traced | undefined> {
    if (typeof found === "object" && found.code === 0 && isTransfer(found.record))
      return attempt.client.screening ? withFields(scope, found) : found;
    if (found === "several" || found === "contradictory") return found;
    const isOfOtherBank = await isFromOtherBank(scope, quote);
    if (isOfOtherBank !== false) return isOfOtherBank && "other-bank";
    if (typeof found === "string") return found;
    return isPending(found.code) || isRejection(found.code) ? "unpaid" : "no-transfer";
  }
  const traced = await lookUpAll([...originals.values()], ({ quote, found }) => trace(quote, found));
  return traced && new Map(originals.keys().map((index, at) => [index, traced[at]!]));
}

export async function judgeReturns(
  attempt: SubmissionAttempt,
  valid: CheckedFile,
  originals: Originals,
): Promise<CheckedFile | FileResult> {
  const { options, client, messageId, transfer } = attempt;
  const traced = await traceAll(attempt, originals);
  const paid = traced?.values().filter((one) => typeof one === "object");
  const followUps = paid && (await readAllFollowUps(attempt, paid, "return"));
  if (traced === undefined || followUps === undefined) return NO_ORIGINAL_YET;

  const checkNumber = await createNumberCheck(attempt, valid);
  const isOnlyOne = profileOf(client)?.returns === "One";
  const counted = new Map<string, Earlier[]>();
  let repeatsPending: number | undefined;
  function judge(payment: Payment): Finding | Payment {
    const original = traced!.get(payment.index)!;
    if (typeof original === "string") return FAULTS[original];
    const before = followUps!.get(nameOfPayment(original))!;
    if (before === "forgotten") return RETURNS_FORGOTTEN;
    const earlier: Earlier[] = counted.get(nameOfPayment(original)) ?? before.filter(isPaidOrPending);
    counted.set(nameOfPayment(original), earlier);
    const record = { uetr: uuidToBytes(payment.uetr), amount: Number(payment.amount), currency: payment.currency };
    const verdict = judgeReturn(record, original.record, earlier, isOnlyOne);
    if ("of" in verdict && isPending(verdict.of.code ?? 0)) repeatsPending ??= payment.index;
    const finding = findingOf(verdict, original.record.currency) ?? checkNumber(original, before.length);
    if (finding) return finding;
    earlier.push({ record });
    return tieTo(payment, original, "return", before.length);
  }
  const verdicts = valid.payments.map(judge);

  // Neither a rejection nor a payment would be true of it while the other one waits.
  if (repeatsPending !== undefined)
    return declinePending(
      options.now(),
      messageId,
      `transaction ${repeatsPending + 1} repeats a return that is pending`,
    );
  const check: PaymentCheck = ({ index }, at) => {
    const verdict = verdicts[at]!;
    return "code" in verdict ? { ...verdict, element: pathOf(transfer, index, verdict.element) } : verdict;
  };
  return runCooperatively(refusePayments(valid, check));
}
