/** Checks before signing: message type, idempotency, and validation of each payment. */

import { finished, mapSliced, type Work } from "../../lib/async/slices.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { currencyOf } from "../../protocol/ledger/state/accounts/currencies.ts";
import { isReceived } from "../../protocol/ledger/state/receipt-codes.ts";
import { unavailable } from "../chain/chains.ts";
import type { InstitutionKey } from "../chain/institution-keys.ts";
import { archiveScope, findPriorSubmission } from "../chain/message-lookup.ts";
import { missingZoneError } from "../chain/participant-directory.ts";
import {
  buildMessages,
  fitsPrivateContent,
  MAX_DEADLINE_RUNS,
  type MessageSummary,
  type UnsignedMessage,
} from "../chain/signed-message-builder.ts";
import type { GroupHeader } from "../iso20022/document.ts";
import { DATE_SPAN_MS, endOfDate, formatDate, parseDate, parseDateTime } from "../iso20022/field-validation.ts";
import {
  pathOf,
  type RefusedPayment,
  type ValidationResult,
  validateIncrementally,
} from "../iso20022/file-validation.ts";
import { type CreditTransfer, idsAt, referencesAt } from "../iso20022/message-type.ts";
import type { IdProfile } from "../iso20022/payment-ids.ts";
import type { ParseResult } from "../iso20022/reader/message-from-xml-events.ts";
import { type Finding, REASONS, reasonOfFinding } from "../iso20022/reason-codes.ts";
import { checkHorizon, lastDateOf, statedExpiry } from "../iso20022/settlement-times.ts";
import { OVERRIDING_REASONS, type Question, reviewReport, type Verdict, wasSettled } from "../outcomes/idempotency.ts";
import { reconcileIndeterminate } from "../outcomes/reconciliation.ts";
import { buildStatusReport, type ReportTime } from "../outcomes/status-report-builder.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { type Task, wait } from "../runtime/tasks.ts";
import { type FilePayment, type FileRecord, type FileState, firstIdHashOf } from "../store/file-record.ts";
import { hasLapsed, isDone, type MessageState } from "../store/message-state.ts";
import {
  awaitBlocks,
  lookupScopeOf,
  type PreparedFile,
  type ReceivedFile,
  type Sender,
  type SubmissionAttempt,
  type SubmissionOptions,
  signingKeysOf,
} from "./attempt.ts";
import { findOldCopies, mayBeOldCopy } from "./old-copies.ts";
import { type PaymentCheck, refusePayments } from "./refuse-payments.ts";
import {
  answerOtherFile,
  asFinal,
  declineFile,
  declineUsedId,
  type FileResult,
  ID_IN_USE,
  rejectAllPayments,
  rejectFile,
  toFileResult,
  UNDECIDED,
} from "./submission-results.ts";

/** Returns the payment order in a file, or the rejection (dated `now`) of a file without one. `openDate`: the latest. */
export function extractPaymentOrder(
  parsed: ParseResult,
  now: number,
  openDate = 0,
): { readonly kind: "order"; readonly transfer: CreditTransfer; readonly lastDate: number | undefined } | FileResult {
  if (parsed.kind === "declined") return declineFile(now, parsed.reference, parsed);
  if (parsed.kind !== "parsed" && parsed.kind !== "refused")
    return declineFile(now, parsed.messageId, {
      reason: "NOTSUPPORTED",
      description: "the document is valid, but no order",
    });
  const { group, transactions, findings } =
    parsed.kind === "parsed" ? parsed.transfer : { group: parsed.group, transactions: [], findings: [parsed.finding] };
  // The ledger remembers a rejection by the message id.
  if (!group.messageId?.trim() || group.messageId === "NONREF") {
    const { code, message } = reasonOfFinding(
      findings[0] ?? { code: "CH16", element: "GrpHdr/MsgId", message: "it is blank" },
    );
    return declineFile(now, undefined, {
      reason: code,
      description: `${code} ${message}; no message id can be read, so nothing was executed`,
    });
  }
  const lastDate = lastDateOf(group, transactions);
  const tooEarly = checkHorizon(lastDate, now, openDate);
  if (tooEarly) return declineFile(now, group.messageId, tooEarly);
  if (parsed.kind === "refused") return rejectFile(now, group, parsed.version, findings);
  return { kind: "order", transfer: parsed.transfer, lastDate };
}

/** True for the same bytes, or the same payments in another envelope, version, copy mark or creation time. */
export function isSameFile(
  first: Pick<FileRecord, "digest" | "content">,
  { file, transfer }: SubmissionAttempt,
): boolean {
  return first.digest === file.digest || first.content === transfer.content;
}

/** A file that may be validated. `record`: that of an earlier attempt that got no answer. */
interface AdmittedFile {
  readonly kind: "admitted";
  readonly record: FileState | undefined;
}

/** Answers a file by this gateway's record of an earlier one with its id, unless this attempt has to complete that. */
export function admitFile(attempt: SubmissionAttempt): Task<AdmittedFile | FileResult> {
  const { options, institution, messageId } = attempt;
  const mayBeRecorded = options.store.mayHave(institution, firstIdHashOf(messageId));
  return mayBeRecorded ? wait(admitByRecord(attempt)) : finished(admit(attempt, undefined));
}

async function admitByRecord(attempt: SubmissionAttempt): Promise<AdmittedFile | FileResult> {
  const record = await findRecord(attempt);
  if (record && !isSameFile(record, attempt)) return answerAfter(attempt, record);
  if (record && outlivesRejection(attempt, record)) return declineUsedId(attempt.options.now(), attempt.messageId);
  // A part may have settled although the rest was never submitted.
  return record && (record.answered || isDone(record.parts)) ? replayResult(attempt, record) : admit(attempt, record);
}

function admit({ client, directory }: SubmissionAttempt, record: FileState | undefined): AdmittedFile | FileResult {
  // Its messages would have no zone, and recording them would block the file after the configuration is fixed.
  const zoneError = missingZoneError(directory, client.zone);
  return zoneError === undefined ? { kind: "admitted", record } : unavailable(zoneError);
}

/** Returns the file with its faulty payments refused, or its result if none is left. Dates count as of `record`. */
export function* validateFile(attempt: SubmissionAttempt, record?: FileState): Task<PreparedFile | FileResult> {
  const { options, transfer } = attempt;
  const isTooSplit = transfer.transactions.length > MAX_DEADLINE_RUNS && (yield* hasTooManyDeadlines(attempt));
  const valid = isTooSplit ? TOO_MANY_DEADLINES : yield* applyRules(attempt, record?.received ?? options.now());
  const checked =
    valid.kind === "checked" && mayBeOldCopy(attempt) ? yield* wait(refuseOldCopies(attempt, valid)) : valid;
  if (checked === undefined)
    return unavailable("the document may repeat old payments, and the archive cannot be asked now");
  const isValid = checked.kind === "checked" && checked.refused.length === 0 && checked.payments.length > 0;
  const reviewed = isValid ? checked : yield* wait(reviewRefusals(attempt, checked));
  if (reviewed.kind !== "checked") return reviewed;
  return { kind: "prepared", checked: reviewed, expiry: record?.expiry ?? expiryOf(attempt, transfer.group), record };
}

async function refuseOldCopies(attempt: SubmissionAttempt, valid: PreparedFile["checked"]) {
  const { transfer } = attempt;
  const copies = await findOldCopies(attempt, valid.payments);
  const findingAt = (index: number) => ({
    ...OVERRIDING_REASONS.settled,
    element: pathOf(transfer, index, transfer.type.paths.identifier),
  });
  return copies && runCooperatively(refusePayments(valid, (one) => (copies.has(one) ? findingAt(one.index) : one)));
}

/** Returns this gateway's record of an earlier file with the attempt's id. */
export async function findRecord({ options, institution, messageId }: SubmissionAttempt) {
  const found = await options.store.find(institution, messageId);
  return found && hasLapsed(found.parts) ? undefined : found;
}

/** True if the copy has a later date, which is still open when the ledger forgets a rejection of the recorded file. */
const outlivesRejection = ({ lastDate = 0 }: SubmissionAttempt, first: FileState): boolean =>
  lastDate > (first.lastDate ?? 0) &&
  !first.parts.every((part) => part.kind === "settled" && part.reasons.every(isReceived));

/** Answers a file whose id a recorded one has. Until that is executed, another gateway may get this one in first. */
async function answerAfter(attempt: SubmissionAttempt, { parts, answered, lastDate }: FileState): Promise<FileResult> {
  const { options } = attempt;
  if (answered) await awaitBlocks(options, () => parts[0]?.kind !== "pending");
  if (parts[0]?.kind === "pending") return ID_IN_USE;
  if (parts[0]?.kind === "settled") return answerOtherFile(attempt, lastDate);
  // The recorded file has lost its id, perhaps to a copy of this one.
  return (await replayExecuted(attempt)) ?? declineUsedId(options.now(), attempt.messageId);
}

/** Gives every payment of a file the same fault. */
export const refuseAll = ({ transactions }: CreditTransfer, finding: Finding): PreparedFile["checked"] => ({
  kind: "checked",
  payments: [],
  refused: transactions.map((_, index) => ({ index, finding })),
});

/** Returns the file without the payments that a later check refuses, or its result if none is left to sign. */
export async function applyCheck(
  attempt: SubmissionAttempt,
  prepared: PreparedFile,
  check: PaymentCheck,
): Promise<PreparedFile | FileResult> {
  const judged = await runCooperatively(refusePayments(prepared.checked, check));
  const hasNewRefusals = judged.refused.length > prepared.checked.refused.length;
  const checked = hasNewRefusals ? await reviewRefusals(attempt, judged) : judged;
  return checked.kind === "checked" ? { ...prepared, checked } : checked;
}

/** Asks the ledger about the payments that validation refused. Returns the file's result if none is left to sign. */
export async function reviewRefusals(
  attempt: SubmissionAttempt,
  checked: ValidationResult,
): Promise<PreparedFile["checked"] | FileResult> {
  const { options, transfer } = attempt;
  const refusals = await runCooperatively(refusalsOf(attempt, checked));
  // Earlier attempts of a late payment end with its deadline.
  const awaitsPending = refusals.some(({ deadline }) => deadline === undefined);
  const verdicts = await wasSettled({ ...lookupScopeOf(attempt), awaitsPending }, refusals);
  if (verdicts === undefined) return UNDECIDED;
  // A file that another gateway settled in time gets its first response, although its dates have passed.
  const pending = refusals[verdicts.indexOf("pending")];
  const replayed = (pending !== undefined || verdicts.includes("settled")) && (await replayExecuted(attempt));
  if (replayed && replayed.kind === "accepted") return replayed;
  // A rejection would read as "unpaid". The hold of a late payment is about to end; a queue may take days.
  if (pending?.deadline !== undefined) return UNDECIDED;
  if (pending) {
    const description = `nothing was executed: transaction ${pending.index + 1} repeats a pending payment, and fails with ${pending.finding.code}`;
    return declineFile(options.now(), attempt.messageId, { reason: "PENDING", description });
  }

  const refused = await runCooperatively(applyVerdicts(transfer, refusals, verdicts));
  if (checked.kind === "refused" && verdicts.every((verdict) => verdict === "not-settled"))
    return rejectFile(options.now(), transfer.group, transfer.version, checked.findings);
  if (checked.kind === "refused" || refused.length === transfer.transactions.length)
    return rejectAllPayments(options.now(), transfer, refused);
  return { ...checked, refused };
}

const TOO_MANY_DEADLINES: ValidationResult = {
  kind: "refused",
  findings: [
    {
      code: "AM18",
      element: "GrpHdr/NbOfTxs",
      message: `deadlines split the file into over ${MAX_DEADLINE_RUNS} messages: sort it by deadline, or send smaller files`,
    },
  ],
};

export function* hasTooManyDeadlines({ client, file, transfer }: SubmissionAttempt): Generator<void, boolean> {
  let runs = 0;
  let last: number | undefined = Number.NaN;
  for (const transaction of file.atomic ? [] : transfer.transactions) {
    const expiry = statedExpiry(client, transfer, transaction);
    if (expiry !== last) runs += 1;
    last = expiry;
    yield;
  }
  return runs > MAX_DEADLINE_RUNS;
}

/** Lists the payments that validation keeps from the ledger: for their own fault, the header's, or another's. */
function* refusalsOf(
  { options, client, transfer, file }: SubmissionAttempt,
  checked: ValidationResult,
): Generator<void, readonly (Question & Pick<RefusedPayment, "index" | "finding">)[]> {
  const { group, transactions } = transfer;
  const [own, inHeader] = checked.kind === "checked" ? [checked.refused, []] : [[], checked.findings];
  const ofOthers = {
    finding: inHeader[0] ?? (file.atomic ? ({ code: "ED05", element: "", message: REASONS.ED05 } as const) : undefined),
    deadline: inHeader.some(({ code }) => code === "TM01") ? parseDateTime(group.expiry ?? "") : undefined,
  };
  const refusals = [];
  let next = 0;
  for (const [index, transaction] of transactions.entries()) {
    const { finding, deadline } = own[next]?.index === index ? own[next++]! : ofOthers;
    if (finding === undefined) continue;
    const date = parseDate(transaction.settlementDate ?? group.settlementDate ?? "");
    const since = (date === undefined ? options.now() : endOfDate(date)) - DATE_SPAN_MS;
    refusals.push({ index, finding, deadline, since, ...idsAt(client, transfer, index) });
    yield;
  }
  return refusals;
}

function* applyVerdicts(
  transfer: CreditTransfer,
  refusals: readonly Pick<RefusedPayment, "index" | "finding">[],
  verdicts: readonly Verdict[],
): Generator<void, readonly RefusedPayment[]> {
  const refused: RefusedPayment[] = [];
  for (const [at, { index, finding }] of refusals.entries()) {
    const reason = OVERRIDING_REASONS[verdicts[at]!];
    refused.push({
      index,
      finding: reason ? { ...reason, element: pathOf(transfer, index, transfer.type.paths.identifier) } : finding,
    });
    yield;
  }
  return refused;
}

/**
 * Returns the response to a file whose ids the chain has all used up, whatever this gateway would make of it now.
 * Nothing is recorded: the file's status comes from the chain.
 */
export async function replayExecuted(attempt: SubmissionAttempt): Promise<FileResult | undefined> {
  const { options, messageId, transfer } = attempt;
  const [key] = signingKeysOf(attempt);
  if (!key || transfer.transactions.length === 0 || (await runCooperatively(hasTooManyDeadlines(attempt))))
    return undefined;
  // Only the cut is needed, which no verdict changes.
  const unjudged = { checked: refuseAll(transfer, { code: "NARR", element: "", message: "" }), expiry: 0 };
  const messages = await runCooperatively(buildUnsignedMessages(attempt, unjudged, key));
  const parts: MessageState[] = [];
  for (const message of messages) {
    const prior = parts[0]?.kind === "refused" ? parts[0] : await findExecuted(attempt, message);
    if (prior.kind === "unknown" || prior.kind === "forgotten") return undefined;
    if (prior.kind === "other")
      return prior.isSameFile || parts.length > 0
        ? declineUsedId(options.now(), messageId)
        : answerOtherFile(attempt, prior.lastDate);
    parts.push(prior.kind === "refused" ? prior : { ...prior, time: 0, reasons: prior.outcome.reasons });
  }
  const record = await runCooperatively(buildFileRecord(attempt, unjudged, messages));
  return reviewedResult(attempt, record, parts, "accepted", true);
}

/** Ids and references may be used again after the duplicate window, so an archived copy must have one of the dates. */
async function findExecuted(attempt: SubmissionAttempt, { idHash, fingerprint }: MessageSummary) {
  const message = { idHash, fingerprint, lastDate: attempt.lastDate };
  const { group, transactions } = attempt.transfer;
  const scope = lookupScopeOf(attempt);
  const prior = await findPriorSubmission(scope, message);
  const archive = prior.kind === "unknown" && archiveScope(scope);
  const archived = archive ? await findPriorSubmission(archive, message) : undefined;
  if (archived?.kind !== "settled") return prior;
  const date = formatDate(archived.lastDate);
  return transactions.some((one) => (one.settlementDate ?? group.settlementDate)?.startsWith(date)) ? archived : prior;
}

/** Reports on a file by the states of its messages, after asking the ledger about its rejected payments. */
export async function reviewedResult(
  sender: Sender,
  record: FileRecord,
  parts: readonly MessageState[],
  moment: ReportTime,
  isRepeated: boolean,
): Promise<FileResult> {
  const report = await runCooperatively(buildStatusReport(record, { parts }, moment));
  const reviewed = await reviewReport(lookupScopeOf(sender), record, report);
  return reviewed ? asFinal(toFileResult(record.messageId, reviewed, isRepeated)) : UNDECIDED;
}

/** Dates are checked against `now`, ms since the Unix epoch. */
function applyRules({ client, directory, transfer }: SubmissionAttempt, now: number) {
  return validateIncrementally(
    transfer,
    client.bic,
    directory,
    (one) => fitsPrivateContent(transfer, one),
    now,
    client,
  );
}

/**
 * Idempotent replay: returns the first response. A file that expired before acceptance is reported as expired.
 */
async function replayResult(attempt: SubmissionAttempt, state: FileState): Promise<FileResult> {
  const { options, file } = attempt;
  if (!(await reconcileIndeterminate(options, state, options.now()))) return UNDECIDED;
  if (state.digest !== file.digest && (await isCorrected(attempt, state)))
    return declineUsedId(options.now(), attempt.messageId);
  const moment = state.answered || state.parts.every(({ kind }) => kind === "settled") ? "accepted" : "now";
  return reviewedResult(attempt, state, state.parts, moment, true);
}

/** True if the file was corrected: a payment that was rejected at the first attempt is now valid. */
async function isCorrected(attempt: SubmissionAttempt, { payments, received }: FileRecord): Promise<boolean> {
  if (payments.every(({ refused }) => refused === undefined)) return false;
  const checked = await runCooperatively(applyRules(attempt, received));
  // What was refused for its original or as a copy passes validation, and a correction changes the file's fingerprint.
  const wasInvalid = (index: number) =>
    (payments[index]?.refused?.code ?? "DU03") !== "DU03" && !attempt.transfer.type.followsUp;
  return (
    checked.kind === "checked" && checked.payments.some(({ index }) => wasInvalid(index) && !payments[index]?.screening)
  );
}

/**
 * The lifetime counts from the file's creation time, so that a retry at another gateway makes the same messages. It
 * counts from now when the creation time is older than half a lifetime or too far in the future.
 */
export function expiryOf({ options, directory }: Sender, group: Partial<GroupHeader>): number {
  const lifetime = Math.min(options.messageLifetimeMs, directory.maxLifetime);
  const now = options.now();
  const created = Date.parse(group.creationTime ?? "");
  const isRecent = created >= now - lifetime / 2 && created <= now + lifetime / 20;
  const deadline = group.expiry === undefined ? undefined : parseDateTime(group.expiry);
  return Math.min((isRecent ? created : now) + lifetime, deadline ?? Number.POSITIVE_INFINITY);
}

/** Builds a file's messages deterministically: every gateway of the institution gets the same bytes, unless one traces it. */
export function buildUnsignedMessages(
  { client: bank, directory, institution, transfer, file: { atomic }, span }: SubmissionAttempt,
  { checked, expiry, fencingToken, record }: Pick<PreparedFile, "checked" | "expiry"> & Partial<PreparedFile>,
  { salts }: InstitutionKey,
): Generator<void, readonly UnsignedMessage[]> {
  // A retry makes the messages that are recorded, whatever trace it is in.
  const traceparent = (record ?? span)?.traceparent;
  const options = { institution, directory, bank, zone: bank.zone, atomic, expiry, salts, fencingToken, traceparent };
  return buildMessages(transfer, checked, options);
}

type RecordInput = Pick<
  SubmissionAttempt,
  "institution" | "messageId" | "transfer" | "lastDate" | "screened" | "span"
> & {
  readonly options: Pick<SubmissionOptions, "now">;
  readonly client: IdProfile;
  readonly file: Pick<ReceivedFile, "digest">;
};

/** Builds a file's record for the store. */
export function buildFileRecord(
  { options, client, institution, messageId, transfer, file, lastDate, screened, span }: RecordInput,
  { checked, expiry }: Pick<PreparedFile, "checked" | "expiry">,
  messages: readonly (MessageSummary & { readonly hash?: Uint8Array })[],
): Work<FileRecord> {
  const { group, transactions, version, content } = transfer;
  const { creationTime, numberOfTransactions, controlSum } = group;
  // `checked` lists valid and refused payments separately, each in the order of the file.
  let valid = 0;
  function paymentAt(at: number): FilePayment {
    const finding = checked.refused[at - valid]?.index === at ? checked.refused[at - valid]!.finding : undefined;
    const payment = finding ? undefined : checked.payments[valid++]!;
    const { instructionId, endToEndId, transactionId, debtorAgent, uetr, reference, kind, statedUetr } = referencesAt(
      transfer,
      at,
      payment ?? idsAt(client, transfer, at),
    );
    // A copy may make a payment that is refused here.
    const currency = payment?.currency ?? currencyOf(transactions[at]!.currency ?? "")?.numeric;
    const refused = finding && reasonOfFinding(finding);
    // biome-ignore format: references, then what this gateway has made of them.
    return { instructionId, endToEndId, transactionId, debtorAgent, uetr, reference, kind, statedUetr,
      currency, valueDate: payment?.valueDate, note: payment?.note, screening: screened?.[at], refused };
  }
  return mapSliced(transactions.length, paymentAt, (payments) => ({
    institution,
    messageId,
    digest: file.digest,
    content,
    version,
    received: options.now(),
    expiry,
    lastDate,
    traceparent: span?.traceparent,
    original: { creationTime, numberOfTransactions, controlSum },
    payments,
    messages: messages.map(toFileMessage),
  }));
}

function toFileMessage({ idHash, hash, count, fingerprint, expiry }: MessageSummary & { readonly hash?: Uint8Array }) {
  return { idHash: toHex(idHash), hash: hash ? toHex(hash) : "", count, fingerprint, expiry };
}
