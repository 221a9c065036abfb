/** The route of files for a netting group: the bank's writer journals their payments, and signs a head for each cycle. */

import { turnOf } from "../../protocol/ledger/payments/settlement-day.ts";
import { receiptCode, receiptOf } from "../../protocol/ledger/state/receipt-codes.ts";
import { encodeContent } from "../../protocol/netting/content.ts";
import { unavailable } from "../chain/chains.ts";
import { idHashOf } from "../chain/id-hash.ts";
import { calendarIn } from "../chain/participant-directory.ts";
import { forgotten, UNDECIDED } from "../history/answers.ts";
import { TAKEN } from "../history/copies.ts";
import { parseDateTime } from "../iso20022/field-validation.ts";
import type { Payment } from "../iso20022/file-validation.ts";
import { intendedIn, writePrivateFields } from "../iso20022/private-fields.ts";
import type { Finding } from "../iso20022/reason-codes.ts";
import { type Verdict, wasSettled } from "../outcomes/idempotency.ts";
import type { ReportedPayment } from "../outcomes/message-content.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import type { Route, SubmissionAttempt } from "../submission/attempt.ts";
import { resultOfEarlier } from "../submission/attempt.ts";
import type { CheckedFile } from "../submission/refuse-payments.ts";
import { listPayments, refusePayments } from "../submission/refuse-payments.ts";
import { declineUsedId, type FileResult } from "../submission/submission-results.ts";
import { DUPLICATE_REASONS } from "./admission.ts";
import { isIdUsed } from "./chain-reads.ts";
import { toOutcomes, VOIDED } from "./report.ts";
import {
  type FoundFile,
  MAX_NETTED_FILE_PAYMENTS,
  type NettedPayments,
  type Offer,
  type WriterApi,
} from "./writer-api.ts";

const OUTSIDER: Finding = {
  code: "AG01",
  element: "",
  message: "you are not a member of an open netting group of this name",
};

/** Returns the route of one attempt. `writerOf` takes a BIC. */
export function createNettingRoute(group: string, writerOf: (bic: string) => WriterApi): Route {
  let earlier: FoundFile;

  return {
    async admit(attempt) {
      earlier = await writerOf(attempt.client.bic).findFile({ messageId: attempt.messageId });
      const known = (await followWriter(attempt, earlier)) ?? (await refuseSkipped(attempt, earlier));
      if (known) return known;
      const finding = checkFile(attempt);
      if (finding) return { kind: "refused", findings: [finding] };
      const isFenced = attempt.options.now() >= earlier.fence.closesAt;
      return isFenced ? undefined : unavailable("the netting writer has just started");
    },

    async send(attempt, checked) {
      const { options, client, history, messageId } = attempt;
      const { token, closesAt } = earlier.fence;
      const checkedAt = options.now();
      const [verdicts, isClosed] = await askLedger(attempt, checked, checkedAt, closesAt);
      if (verdicts === undefined || isClosed === undefined) return UNDECIDED;
      if (isClosed && !earlier.file) return followLedger(attempt);
      const { file, offers: judged } = await runCooperatively(buildOffers(attempt, checked, verdicts));
      // What a rebuilt writer lacks of a closed file may have been reported as rejected.
      const offers = isClosed
        ? judged.map(({ references }) => ({ references: { refused: VOIDED, ...references } }))
        : judged;
      const offer = { file, offers, group, token, checkedAt, isDryRun: attempt.file.isDryRun };
      const accepted = await writerOf(client.bic).accept(offer);
      if (accepted === "outsider") return runCooperatively(refusePayments(checked, () => OUTSIDER));
      if (accepted === "other-file") return declineUsedId(options.now(), messageId);
      return history.reportOnNetted(toOutcomes(accepted, attempt));
    },
  };
}

/** Only a ledger that has passed the fence knows all ordinary payments and refusals that the writer has not reserved. */
function askLedger({ history, messageId }: SubmissionAttempt, checked: CheckedFile, since: number, closesAt: number) {
  const { view } = history;
  const questions = checked.payments.map(({ uetr, reference }) => ({ uetr, reference, since, deadline: closesAt }));
  return Promise.all([
    wasSettled({ ...view, books: undefined, awaitsPending: true }, questions),
    isIdUsed(view, idHashOf(messageId), { height: view.recent.height, time: closesAt }),
  ]);
}

/** Answers a file, of either route, by the writer's file with its id. Undefined if there is none, or only a part. */
export async function followWriter(attempt: SubmissionAttempt, found: NettedPayments): Promise<FileResult | undefined> {
  if (!found.file) return undefined;
  const earlier = await attempt.history.compareNetted(attempt, toOutcomes(found, attempt));
  return earlier.kind === "free" || earlier.kind === "executed" ? undefined : resultOfEarlier(earlier, attempt);
}

const LOST = "the netting writer has lost payments of yours, and whether this file repeats one is no longer known";

/**
 * Answers a file, of either route, that may repeat a payment of a cycle which the writer has skipped. Their ids are lost,
 * so that is any file until their duplicate window has passed, and afterwards one that is as old as they are.
 */
export async function refuseSkipped(
  attempt: SubmissionAttempt,
  { skippedAt }: FoundFile,
): Promise<FileResult | undefined> {
  if (skippedAt === undefined) return undefined;
  const { options, directory, history, transfer } = attempt;
  const windowEnd = skippedAt + directory.duplicateWindow;
  const isOld = (parseDateTime(transfer.group.creationTime ?? "") ?? 0) <= skippedAt;
  if (options.now() >= windowEnd && !isOld) return undefined;
  const earlier = await history.findEarlier(attempt);
  if (earlier.kind !== "free" && earlier.kind !== "executed") return resultOfEarlier(earlier, attempt);
  const from = new Date(windowEnd).toISOString();
  return forgotten(`${LOST}. If you know that it does not, send it in a document that is created after ${from}`);
}

/** Answers a file whose id is used up, perhaps because the writer has just closed a copy of it. */
async function followLedger(attempt: SubmissionAttempt): Promise<FileResult> {
  const earlier = await attempt.history.findEarlier(attempt);
  if (earlier.kind === "free") return UNDECIDED;
  return resultOfEarlier(earlier.kind === "executed" ? TAKEN : earlier, attempt);
}

function checkFile({ transfer, file }: SubmissionAttempt): Finding | undefined {
  const element = "GrpHdr/SttlmInf/ClrSys";
  const count = transfer.transactions.length;
  if (transfer.type.kind !== "pacs.008") return { code: "AG03", element, message: "only pacs.008 can be netted" };
  if (file.atomic && count > 1)
    return {
      code: "AG03",
      element,
      message: "a netted file may settle in several cycles, so it cannot be all-or-none",
    };
  if (count > MAX_NETTED_FILE_PAYMENTS)
    return {
      code: "AM18",
      element: "GrpHdr/NbOfTxs",
      message: `a netted file has at most ${MAX_NETTED_FILE_PAYMENTS} payments`,
    };
  return undefined;
}

/** A signed head settles whenever the agent submits it, so no time can be enforced. */
function checkPayment({ directory, options }: SubmissionAttempt, payment: Payment) {
  const [debtor, creditor] = [payment.debtorAccount, payment.creditorAccount].map(
    (one) => directory.accounts.get(one)!,
  );
  if (payment.instant || (payment.expiry ?? payment.rejectAt ?? payment.notBefore) !== undefined)
    return { code: "AG03", message: "a payment with a deadline or an earliest time cannot be netted" };
  const now = options.now();
  const { at, missed } = turnOf(calendarIn(directory, payment.currency), payment, now);
  const takesNextDay = directory.institutions.get(debtor!.institution)?.policy?.controls.latePayments === "next-day";
  if (missed && (at > now || !takesNextDay)) {
    const { reason: code, help: message } = receiptOf(receiptCode(missed))!;
    return { code, message };
  }
  if (at > now) return { code: "DT04", message: "a payment for a later business day cannot be netted" };
  if (debtor!.name !== "" || creditor!.name !== "") return { code: "AG03", message: "only main accounts are netted" };
  return undefined;
}

function* buildOffers(attempt: SubmissionAttempt, checked: CheckedFile, verdicts: readonly Verdict[]) {
  const { options, client, directory, transfer, messageId, lastDate, screened } = attempt;
  const { content, version, group } = transfer;
  const payments = yield* listPayments(client, transfer, checked, screened);
  const entered = attempt.file.entry && { enteredBy: attempt.file.entry.by };
  const offerRefused = (references: ReportedPayment, at: number): Offer => ({
    references: { ...references, intended: intendedIn(transfer, at) },
  });
  const offers = payments.map(offerRefused);
  for (const [at, payment] of checked.payments.entries()) {
    const references = payments[payment.index]!;
    const verdict = verdicts[at];
    const refused =
      verdict === "settled" || verdict === "pending" ? DUPLICATE_REASONS[verdict] : checkPayment(attempt, payment);
    const order = {
      creditor: directory.institutions.get(directory.accounts.get(payment.creditorAccount)!.institution)!.bic,
      amount: Number(payment.amount),
      content: encodeContent(payment.uetr, writePrivateFields(transfer, payment.transaction, false, entered)),
    };
    offers[payment.index] = refused ? offerRefused({ ...references, refused }, payment.index) : { references, order };
    yield;
  }
  const file = { messageId, content, version, received: options.now(), creationTime: group.creationTime, lastDate };
  return { offers, file: { ...file, total: offers.length } };
}
