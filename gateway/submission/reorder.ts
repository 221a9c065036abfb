/** The pipeline's step for a camt.007: it finds the waiting payment, and makes the document a decision about that. */

import { readRecord } from "../../protocol/codec/payment-message.ts";
import { mayReorder } from "../../protocol/ledger/payments/pending/reordering.ts";
import { currencyByNumber } from "../../protocol/ledger/state/accounts/currencies.ts";
import { isPending } from "../../protocol/ledger/state/receipt-codes.ts";
import type { PendingPayment } from "../../protocol/proto/validator/v1/validator_pb.js";
import { readPendingStates } from "../chain/pending-lookup.ts";
import { UNDECIDED } from "../history/answers.ts";
import type { Transaction } from "../iso20022/document.ts";
import { type Payment, pathOf } from "../iso20022/file-validation.ts";
import { parseDecimal, toMinorUnits } from "../iso20022/money.ts";
import { originalOf } from "../iso20022/original-payment.ts";
import type { Finding } from "../iso20022/reason-codes.ts";
import { ledgerIdsOf } from "../iso20022/shown-ids.ts";
import { lookUpAll } from "../runtime/concurrent-lookups.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { findById } from "../search/by-id.ts";
import { findCertain, findOriginals, type Original } from "../search/originals.ts";
import type { SubmissionAttempt } from "./attempt.ts";
import { type CheckedFile, refusePayments } from "./refuse-payments.ts";
import type { FileResult } from "./submission-results.ts";

const PENDING_ID = /^[0-9a-f]{32}$/;

/** Returns the file with its one transaction tied to its payment, or refused. */
export async function traceReorder(attempt: SubmissionAttempt, file: CheckedFile): Promise<CheckedFile | FileResult> {
  const found = await findWaiting(attempt, file.payments[0]!.transaction);
  if (found === undefined) return UNDECIDED;
  return runCooperatively(refusePayments(file, (payment) => judge(attempt, payment, found)));
}

/** Returns the bank's own pending payments that the references name; undefined while a source does not answer. */
async function findWaiting(
  { history: { view }, institution, transfer }: SubmissionAttempt,
  transaction: Transaction,
): Promise<readonly PendingPayment[] | "several" | undefined> {
  const { originalTransactionId: id = "" } = transaction;
  const scope = { ...view, archives: [] };
  if (PENDING_ID.test(id)) {
    const [state] = await readPendingStates(scope, [id]);
    if (state === undefined) return undefined;
    if (state.kind !== "unknown")
      return state.kind === "pending" && state.payment?.sender === institution ? [state.payment] : [];
    // The same form may be a `paymentId`, or the bank's own TxId.
    const found = await findById(scope, "sent", { uetr: ledgerIdsOf(id)[0]!.uetr });
    if (found === undefined) return undefined;
    if (typeof found === "object") return pendingOf(found);
  }
  const quoted = { ...originalOf(transfer.group, transaction), sender: institution };
  // A cover has the UETR of its customer transfer, and either may be the one that waits. A return has only its RtrId.
  const versions = ["pacs.008", "pacs.009", ...(quoted.uetr === undefined && id ? ["pacs.004"] : [])];
  const quotes = (quoted.version ? [quoted.version] : versions).map((version) => ({ ...quoted, version }));
  if (quoted.uetr === undefined) {
    // A scan reads the whole queue, so one for another type is not made if an id leads to a waiting payment.
    const byIds = await lookUpAll(quotes, (quote) => findCertain(scope, "sent", quote));
    const waiting = byIds?.flatMap((one) => (one === "open" ? [] : pendingOf(one)));
    if (waiting?.length !== 0) return waiting;
  }
  const originals = await findOriginals(scope, "sent", quotes);
  if (originals?.includes("several")) return "several";
  return originals?.flatMap(pendingOf);
}

const pendingOf = (found: Original): readonly PendingPayment[] =>
  typeof found === "object" && isPending(found.code) && found.pending ? [found.pending] : [];

function hasAmount({ record }: PendingPayment, stated: string | undefined): boolean {
  const { amount, currency } = readRecord(record, 0);
  return stated === undefined || toMinorUnits(parseDecimal(stated)!, currencyByNumber(currency)!) === BigInt(amount);
}

function judge(
  { transfer }: SubmissionAttempt,
  payment: Payment,
  found: readonly PendingPayment[] | "several",
): Payment | Finding {
  const { change = "", amount } = payment.transaction;
  const refuse = (code: Finding["code"], element: string, message: string): Finding => ({
    code,
    element: pathOf(transfer, payment.index, element),
    message,
  });
  if (found.length === 0) return refuse("AG09", "PmtId", "no such payment of yours waits: it may have ended already");
  const [waiting, other] = found === "several" ? [] : found.filter((one) => hasAmount(one, amount));
  if (found === "several" || other)
    return refuse("AG09", "PmtId", "several payments have these references: give the pendingId of one as TxId");
  if (!waiting) return refuse("AM09", "PmtId/LngBizId/IntrBkSttlmAmt", "the payment that waits has another amount");
  if (!mayReorder(waiting.reason, change))
    return refuse("AG01", "NewPmtValSet/Prty", "the payment is in no queue, so this does not apply to it");
  // The ledger remembers the message by the document's date, whatever that of the payment is.
  const record = { ...readRecord(waiting.record, 0), valueDate: payment.valueDate };
  return { ...payment, decision: { pendingId: waiting.id, record, verdict: "reorder", reasonCode: change } };
}
