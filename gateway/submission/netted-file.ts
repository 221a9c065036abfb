/** Hands a file for a netting group to the bank's writer, and claims the keys of ordinary payments there. */

import { messageKey } from "../../protocol/codec/payment-message.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import { businessDayAt } from "../../protocol/ledger/payments/business-days.ts";
import { encodeContent } from "../../protocol/netting/content.ts";
import type { Payment } from "../iso20022/pacs008/validation.ts";
import { writePrivateFields } from "../iso20022/private-fields.ts";
import type { Finding } from "../iso20022/reason-codes.ts";
import { DUPLICATE_REASONS } from "../netting/admission.ts";
import { isIdUsed } from "../netting/chain-reads.ts";
import {
  CLAIM_MARGIN_MS,
  MAX_NETTED_FILE_PAYMENTS,
  type NettedPayments,
  type Offer,
  type WriterApi,
} from "../netting/writer-api.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { checkNettedKeys, reviewReport, type Verdict, wasSettled } from "./idempotency.ts";
import { buildNettedReport, VOIDED } from "./netted-report.ts";
import {
  applyCheck,
  buildFileRecord,
  fingerprintOf,
  isSameFile,
  lookupScopeOf,
  type PreparedFile,
  prepareFile,
  replayExecuted,
  reviewRefusals,
  type SubmissionAttempt,
  UNDECIDED,
} from "./pre-signing-checks.ts";
import { screenFile } from "./screen-file.ts";
import { asFinal, declineFile, declineUsedId, type FileResult, ID_IN_USE, toFileResult } from "./submission-results.ts";

const OUTSIDER: Finding = {
  code: "AG01",
  element: "",
  message: "you are not a member of an open netting group of this name",
};

export async function acceptNettedFile(attempt: SubmissionAttempt, isDryRun: boolean): Promise<FileResult> {
  const { options, client, messageId } = attempt;
  const writer = options.netting.of(client.bic);
  const scope = lookupScopeOf(attempt);
  const earlier = await writer.findFile({ messageId });
  const known = await followWriter(attempt, earlier);
  if (known) return known;
  const finding = checkFile(attempt);
  if (finding) return (await reviewRefusals(attempt, { kind: "refused", findings: [finding] })) as FileResult;
  const { token, closesAt } = earlier.fence;
  if (options.now() < closesAt) return { kind: "unavailable", reason: "the netting writer has just started" };
  const valid = await prepareFile(attempt);
  if (valid.kind !== "prepared") return valid;
  if (valid.record) return ID_IN_USE;
  const prepared = client.screening && !isDryRun ? await screenFile(attempt, valid) : valid;
  if (prepared.kind !== "prepared") return prepared;

  const checkedAt = options.now();
  // Only a ledger that has passed the fence knows all ordinary payments and refusals that this writer has not reserved.
  const times = { since: checkedAt, deadline: closesAt };
  const questions = prepared.checked.payments.map(({ uetr, reference }) => ({ uetr, reference, ...times }));
  const [verdicts, isClosed] = await Promise.all([
    wasSettled({ ...scope, netting: undefined, awaitsPending: true }, questions),
    isIdUsed(scope, messageKey(messageId, 1, sha256), { height: scope.store.appliedHeight, time: closesAt }),
  ]);
  if (verdicts === undefined || isClosed === undefined) return UNDECIDED;
  if (isClosed && !earlier.file) return followLedger(attempt, writer);
  const { file, offers: judged } = await runCooperatively(buildOffers(attempt, prepared, verdicts));
  // What a rebuilt writer lacks of a closed file may have been reported as rejected.
  const offers = isClosed
    ? judged.map(({ references }) => ({ references: { refused: VOIDED, ...references } }))
    : judged;
  const accepted = await writer.accept({ file, offers, group: attempt.nettingGroup!, token, checkedAt, isDryRun });
  if (accepted === "outsider") return (await applyCheck(attempt, prepared, () => OUTSIDER)) as FileResult;
  return accepted === "other-file" ? declineUsedId(options.now(), messageId) : resultOf(attempt, accepted, false);
}

/** Answers a file, of either route, by the writer's file with its id. Undefined if there is none, or only a part. */
async function followWriter(attempt: SubmissionAttempt, found: NettedPayments): Promise<FileResult | undefined> {
  if (!found.file) return undefined;
  // A copy with a later date would still be valid when the id is forgotten, so it must not inherit a rejection.
  const isLater = (attempt.lastDate ?? 0) > (found.file.lastDate ?? 0);
  const isPaid = found.payments.filter(({ state }) => state === "settled").length === found.file.total;
  if (isLater && !isPaid) return declineUsedId(attempt.options.now(), attempt.messageId);
  // Only the writer's volume may know this id, so a rejection would not be final.
  if (!isSameFile(found.file, fingerprintOf(attempt))) return declineUsedId(attempt.options.now(), attempt.messageId);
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

/** Reserves an ordinary file's id and keys until it expires. Returns it with its netted payments refused, or its result. */
export async function claimKeys(
  attempt: SubmissionAttempt,
  prepared: PreparedFile,
  writer: WriterApi,
): Promise<PreparedFile | FileResult> {
  const { options, messageId } = attempt;
  const { payments } = prepared.checked;
  const { fence, ...netted } = await writer.findFile({ messageId });
  if (netted.file) return (await followWriter(attempt, netted)) ?? declineUsedId(options.now(), messageId);
  const claim = { messageId, until: prepared.expiry + CLAIM_MARGIN_MS, token: fence.token };
  const verdicts = await checkNettedKeys(writer, payments, claim);
  const pending = payments[verdicts.indexOf("pending")];
  if (pending) {
    const description = `nothing was executed: transaction ${pending.index + 1} repeats a netted payment that waits for its cycle`;
    return declineFile(options.now(), messageId, { reason: "PENDING", description });
  }
  const claimed = { ...prepared, fencingToken: fence.token };
  if (!verdicts.includes("settled")) return claimed;
  const finding = { ...DUPLICATE_REASONS.settled, element: "" };
  return applyCheck(attempt, claimed, (payment, at) => (verdicts[at] === "settled" ? finding : payment));
}
