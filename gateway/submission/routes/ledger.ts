/** What the two routes into the ledger share: a file becomes messages, whose ids the ledger executes once. */

import { MOVING, unavailable } from "../../chain/chains.ts";
import type { InstitutionKey } from "../../chain/institution-keys.ts";
import { isMessageKnown, mayOutliveId, readSettledMessage } from "../../chain/message-lookup.ts";
import type { Submittable, UnsignedMessage } from "../../chain/signed-message-builder.ts";
import type { SubmitOptions, SubmitResult } from "../../chain/validator-client.ts";
import { daysOf, parseDateTime } from "../../iso20022/field-validation.ts";
import { isReasonCode, REASONS } from "../../iso20022/reason-codes.ts";
import { endedBy } from "../../outcomes/reconciliation.ts";
import { buildStatusReport } from "../../outcomes/status-report-builder.ts";
import { type Task, wait } from "../../runtime/tasks.ts";
import { type FileState, partOf } from "../../store/file-record.ts";
import { hasLapsed, isDone, isFenced } from "../../store/message-state.ts";
import { awaitBlocks, lookupScopeOf, type PreparedFile, type SubmissionAttempt, signingKeysOf } from "../attempt.ts";
import { adoptIfExecuted, hintsAtExecution, validatorsFor } from "../message-tracking.ts";
import { buildUnsignedMessages, refuseAll, reviewedResult, reviewRefusals } from "../pre-signing-checks.ts";
import {
  declineUsedId,
  type FileResult,
  NO_KEY,
  NOT_EXECUTED_YET,
  rejectAtomicFile,
  toFileResult,
  UNDECIDED,
} from "../submission-results.ts";

export interface SignedFile<Message = Submittable> {
  readonly kind: "signed";
  readonly prepared: PreparedFile;
  readonly messages: readonly Message[];
  /** For the first message. */
  readonly submitOptions: SubmitOptions;
}

export interface RecordedFile<Message = Submittable> {
  readonly kind: "recorded";
  readonly signed: SignedFile<Message>;
  readonly state: FileState;
}

/** `sign` returns undefined if the key is unusable. */
export function* signFile<Message>(
  attempt: SubmissionAttempt,
  screened: PreparedFile,
  sign: (message: UnsignedMessage, key: InstitutionKey) => Message | Promise<Message | undefined>,
): Task<SignedFile<Message> | FileResult> {
  const { options, client, directory, institution, transfer, file } = attempt;
  const books = screened.fencingToken === undefined && options.netting.booksOf(institution);
  const prepared = books ? yield* wait(books.claimIds(attempt, screened)) : screened;
  if (prepared.kind !== "prepared") return prepared;
  if (client.zone !== undefined && validatorsFor(options, client, directory).length === 0)
    return unavailable(`no validator of residency zone ${client.zone} is known`);
  const key = signingKeysOf(attempt)[0];
  if (key === undefined) return NO_KEY;
  const unsigned = yield* buildUnsignedMessages(attempt, prepared, key);
  if (file.atomic && unsigned.length > 1) return rejectAtomicFile(options.now(), transfer);
  const { record } = prepared;
  if (record === undefined && !options.store.hasRoomFor(institution))
    return unavailable("too many of your payments have no outcome yet: resend those first");
  // A resend may have another signing key and other verdicts. That is safe, because the chain executes one message for
  // each id, and the gateway adopts its outcome.
  if (record !== undefined && record.messages[0]?.fingerprint !== unsigned[0]?.fingerprint)
    return unavailable("the file differs from the first attempt: send the first file again, or use a new message id");
  const messages = new Array<Message>(unsigned.length);
  for (let at = 0; at < unsigned.length; at++) {
    const signing = sign(unsigned[at]!, key);
    const signed = signing instanceof Promise ? yield* wait(signing) : signing;
    if (signed === undefined) return NO_KEY;
    messages[at] = signed;
  }
  const traces = attempt.span && [attempt.span.context];
  const submitOptions = { traces, timeoutMs: options.submitTimeoutMs, first: attempt.turn };
  return { kind: "signed", prepared, messages, submitOptions };
}

/** False if no block can have a message with this id. Validators do not check the ids in a bundle before executing it. */
export function mayHaveOutcome(attempt: SubmissionAttempt, { checked }: PreparedFile, idHash: Uint8Array): boolean {
  const { options, directory, institution, transfer, lastDate = 0 } = attempt;
  const created = parseDateTime(transfer.group.creationTime ?? "") ?? 0;
  // Once accepted under a used id, a file for a later date would wait days for its rejection.
  const isForLater = lastDate > daysOf(options.now())[1] && lastDate > directory.openDate(options.now());
  return checked.refused.length > 0 || isForLater || options.recent.mayHave(institution, idHash, created);
}

async function hasOutcome(attempt: SubmissionAttempt, idHash: Uint8Array): Promise<boolean> {
  const scope = lookupScopeOf(attempt);
  const found = (await isMessageKnown(scope, idHash)) ? await readSettledMessage(scope, idHash) : undefined;
  // Only the outcome of an applied block can be adopted.
  return found !== undefined && found.height <= scope.store.appliedHeight;
}

/** The reply that validators would give for a message that has settled. */
const DUPLICATE_ID = { kind: "refused", code: "DU01", reason: REASONS.DU01 } as const;

/** Returns undefined once the file's message with this number is accepted or has an outcome. */
export function* submitPart(
  attempt: SubmissionAttempt,
  file: RecordedFile,
  at: number,
  submit: () => Task<SubmitResult>,
): Task<FileResult | undefined> {
  const { store, metrics } = attempt.options;
  if (at === 0) attempt.span?.followBookings(file.state);
  if (file.state.parts[at]?.kind !== "pending") return undefined;
  const { idHash } = file.signed.messages[at]!;
  const isKnown = mayHaveOutcome(attempt, file.signed.prepared, idHash) && (yield* wait(hasOutcome(attempt, idHash)));
  const answer = isKnown ? DUPLICATE_ID : yield* submit();
  metrics.gateway_submissions_total.inc({ outcome: answer.kind });
  if (answer.kind === "busy" || answer.kind === "unavailable") return answer;
  if (answer.kind === "accepted" && !hintsAtExecution(answer, store.appliedHeight)) return undefined;
  return yield* wait(followAnswer(attempt, file, at, answer));
}

const NO_OUTCOME_YET = unavailable("another gateway has submitted this message id, and its outcome is not known yet");

/** Acts on a refusal, or on a hint that something has used the message's id. */
async function followAnswer(attempt: SubmissionAttempt, file: RecordedFile, at: number, answer: SubmitResult) {
  const { options, client, directory } = attempt;
  const { state, signed } = file;
  const message = signed.messages[at]!;
  const validators = validatorsFor(options, client, directory);
  const prior = await adoptIfExecuted(attempt, validators, message, answer, signed.prepared.record !== undefined);
  if (prior === undefined) return answer.kind === "refused" ? followValidators(attempt, answer, at) : undefined;
  // A validator refuses a copy with other bytes, such as a traced one, while the first waits. Its block decides both.
  if (prior.kind === "unknown")
    return (await awaitBlocks(options, () => state.parts[at]?.kind !== "pending")) ? undefined : NO_OUTCOME_YET;
  if (prior.kind === "settled") return undefined;
  const isUndated = at === 0 && prior.kind === "forgotten";
  const outlives =
    isUndated && (await mayOutliveId(lookupScopeOf(attempt), message.idHash, state.lastDate, options.recent.time));
  if (outlives === undefined) return UNDECIDED;
  options.store.apply(partOf(state, at), outlives ? { kind: "lapsed" } : endedBy(prior, partOf(state, at)));
  return undefined;
}

/** Validators' refusal is no verdict, so the gateway makes it its own, unless a part of the file has been executed. */
async function followValidators(
  attempt: SubmissionAttempt,
  { code, reason: message }: SubmitResult & { readonly kind: "refused" },
  part: number,
): Promise<FileResult> {
  if (part > 0) return unavailable(`the validators refuse a part of the file: ${message}`);
  const finding = { code: isReasonCode(code) ? code : "NARR", element: "", message } as const;
  return (await reviewRefusals(attempt, refuseAll(attempt.transfer, finding))) as FileResult;
}

export function* reportOnFile(attempt: SubmissionAttempt, { signed, state }: RecordedFile): Task<FileResult> {
  const { options, messageId } = attempt;
  // A copy from another gateway may be executed first, and pay what this one refuses.
  const hasRefusals = signed.prepared.checked.refused.length > 0;
  if (hasRefusals && !(yield* wait(awaitBlocks(options, () => isDone(state.parts))))) return NOT_EXECUTED_YET;
  if (state.parts.some(isFenced)) return MOVING;
  if (hasLapsed(state.parts)) return declineUsedId(options.now(), messageId);
  yield* wait(options.store.recordResponse(state));
  // The parts after an expired one were never submitted.
  const moment = state.parts.length > 1 && state.parts[0]?.kind === "expired" ? "now" : "accepted";
  const report = yield* buildStatusReport(state, state, moment);
  if (report.status === "ACTC") return toFileResult(messageId, report);
  return yield* wait(reviewedResult(attempt, state, state.parts, moment, false));
}
