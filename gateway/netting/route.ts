/** The route of files for a netting group: the bank's writer journals their payments, and signs a head for each cycle. */

import { messageIdHash } from "../../protocol/codec/payment-message.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import { businessDayAt } from "../../protocol/ledger/state/business-days.ts";
import { encodeContent } from "../../protocol/netting/content.ts";
import { unavailable } from "../chain/chains.ts";
import type { Payment } from "../iso20022/file-validation.ts";
import { writePrivateFields } from "../iso20022/private-fields.ts";
import type { Finding } from "../iso20022/reason-codes.ts";
import { reviewReport, type Verdict, wasSettled } from "../outcomes/idempotency.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { type Task, wait } from "../runtime/tasks.ts";
import { lookupScopeOf, type PreparedFile, type Route, type SubmissionAttempt } from "../submission/attempt.ts";
import {
  applyCheck,
  buildFileRecord,
  isSameFile,
  replayExecuted,
  reviewRefusals,
} from "../submission/pre-signing-checks.ts";
import {
  asFinal,
  declineUsedId,
  type FileResult,
  ID_IN_USE,
  toFileResult,
  UNDECIDED,
} from "../submission/submission-results.ts";
import { DUPLICATE_REASONS } from "./admission.ts";
import { isIdUsed } from "./chain-reads.ts";
import { buildNettedReport, VOIDED } from "./report.ts";
import {
  type FileOffer,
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

type Offered = { readonly kind: "signed"; readonly prepared: PreparedFile; readonly offer: FileOffer };
type Journaled = { readonly kind: "recorded"; readonly accepted: NettedPayments };

/** Returns the route of one attempt. `writerOf` takes a BIC. */
export function createNettingRoute(group: string, writerOf: (bic: string) => WriterApi): Route<Offered, Journaled> {
  let earlier: Awaited<ReturnType<WriterApi["findFile"]>>;
  return {
    *admit(attempt) {
      earlier = yield* wait(writerOf(attempt.client.bic).findFile({ messageId: attempt.messageId }));
      const known = yield* wait(followWriter(attempt, earlier));
      if (known) return known;
      const finding = checkFile(attempt);
      if (finding)
        return (yield* wait(reviewRefusals(attempt, { kind: "refused", findings: [finding] }))) as FileResult;
      const isFenced = attempt.options.now() >= earlier.fence.closesAt;
      return isFenced ? undefined : unavailable("the netting writer has just started");
    },

    *sign(attempt, prepared): Task<Offered | FileResult> {
      if (prepared.record) return ID_IN_USE;
      const { token, closesAt } = earlier.fence;
      const checkedAt = attempt.options.now();
      const [verdicts, isClosed] = yield* wait(askLedger(attempt, prepared, checkedAt, closesAt));
      if (verdicts === undefined || isClosed === undefined) return UNDECIDED;
      if (isClosed && !earlier.file) return yield* wait(followLedger(attempt, writerOf(attempt.client.bic)));
      const { file, offers: judged } = yield* buildOffers(attempt, prepared, verdicts);
      // What a rebuilt writer lacks of a closed file may have been reported as rejected.
      const offers = isClosed
        ? judged.map(({ references }) => ({ references: { refused: VOIDED, ...references } }))
        : judged;
      const offer = { file, offers, group, token, checkedAt, isDryRun: attempt.file.isDryRun };
      return { kind: "signed", prepared, offer };
    },

    *record(attempt, { prepared, offer }): Task<Journaled | FileResult> {
      const accepted = yield* wait(writerOf(attempt.client.bic).accept(offer));
      if (accepted === "outsider") return (yield* wait(applyCheck(attempt, prepared, () => OUTSIDER))) as FileResult;
      if (accepted === "other-file") return declineUsedId(attempt.options.now(), attempt.messageId);
      return { kind: "recorded", accepted };
    },

    // The journal is what the group's agent submits.
    submit: () => wait(Promise.resolve(undefined)),

    report: (attempt, { accepted }) => wait(resultOf(attempt, accepted, false)),
  };
}

/** Only a ledger that has passed the fence knows all ordinary payments and refusals that the writer has not reserved. */
function askLedger(attempt: SubmissionAttempt, { checked }: PreparedFile, since: number, closesAt: number) {
  const scope = lookupScopeOf(attempt);
  const questions = checked.payments.map(({ uetr, reference }) => ({ uetr, reference, since, deadline: closesAt }));
  return Promise.all([
    wasSettled({ ...scope, books: undefined, awaitsPending: true }, questions),
    isIdUsed(scope, messageIdHash(attempt.messageId, 1, sha256), { height: scope.store.appliedHeight, time: closesAt }),
  ]);
}

/** Answers a file, of either route, by the writer's file with its id. Undefined if there is none, or only a part. */
export async function followWriter(attempt: SubmissionAttempt, found: NettedPayments): Promise<FileResult | undefined> {
  if (!found.file) return undefined;
  // A copy with a later date would still be valid when the id is forgotten, so it must not inherit a rejection.
  const isLater = (attempt.lastDate ?? 0) > (found.file.lastDate ?? 0);
  const isPaid = found.payments.filter(({ state }) => state === "settled").length === found.file.total;
  if (isLater && !isPaid) return declineUsedId(attempt.options.now(), attempt.messageId);
  // Only the writer's volume may know this id, so a rejection would not be final.
  if (!isSameFile(found.file, attempt)) return declineUsedId(attempt.options.now(), attempt.messageId);
  return found.payments.length === found.file.total ? resultOf(attempt, found, true) : undefined;
}

/** Answers a file whose id is used up, perhaps because the writer has just closed a copy of it. */
async function followLedger(attempt: SubmissionAttempt, writer: WriterApi): Promise<FileResult> {
  const { options, messageId } = attempt;
  const netted = await followWriter(attempt, await writer.findFile({ messageId }));
  return netted ?? (await replayExecuted(attempt)) ?? declineUsedId(options.now(), messageId);
}

async function resultOf(attempt: SubmissionAttempt, found: NettedPayments, isRepeated: boolean): Promise<FileResult> {
  const { record, report } = await runCooperatively(buildNettedReport(found, attempt));
  const reviewed = await reviewReport(lookupScopeOf(attempt), record, report);
  return reviewed ? asFinal(toFileResult(attempt.messageId, reviewed, isRepeated)) : UNDECIDED;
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
  if (payment.valueDate > businessDayAt(directory.calendars.get(payment.currency) ?? [], options.now()).date)
    return { code: "DT04", message: "a payment for a later business day cannot be netted" };
  if (debtor!.name !== "" || creditor!.name !== "") return { code: "AG03", message: "only main accounts are netted" };
  return undefined;
}

function* buildOffers(attempt: SubmissionAttempt, prepared: PreparedFile, verdicts: readonly Verdict[]) {
  const { directory, transfer, lastDate } = attempt;
  const { payments, messageId, digest, content, version, received, original } = yield* buildFileRecord(
    attempt,
    prepared,
    [],
  );
  const offers = payments.map((references): Offer => ({ references }));
  for (const [at, payment] of prepared.checked.payments.entries()) {
    const references = payments[payment.index]!;
    const verdict = verdicts[at];
    const refused =
      verdict === "settled" || verdict === "pending" ? DUPLICATE_REASONS[verdict] : checkPayment(attempt, payment);
    const order = {
      creditor: directory.institutions.get(directory.accounts.get(payment.creditorAccount)!.institution)!.bic,
      amount: Number(payment.amount),
      content: encodeContent(payment.uetr, writePrivateFields(transfer, payment.transaction, false)),
    };
    offers[payment.index] = refused ? { references: { ...references, refused } } : { references, order };
    yield;
  }
  return { offers, file: { messageId, digest, content, version, received, original, lastDate, total: offers.length } };
}
