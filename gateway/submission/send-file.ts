/** Signs, records and submits the messages of a file that has passed its checks, and builds the response. */

import type { KeyedMutex } from "../../lib/async/keyed-mutex.ts";
import { isMessageKnown, mayOutliveId, readSettledMessage } from "../chain/message-lookup.ts";
import type { SignedMessage } from "../chain/signed-message-builder.ts";
import type { SubmitResult } from "../chain/validator-client.ts";
import { daysOf, parseDateTime } from "../iso20022/field-validation.ts";
import { isReasonCode, REASONS } from "../iso20022/reason-codes.ts";
import { runCooperatively, yieldToEventLoop } from "../runtime/fair-cpu-scheduler.ts";
import { withSpan } from "../runtime/telemetry.ts";
import { type FileState, partOf } from "../store/file-record.ts";
import { hasLapsed, isDone } from "../store/message-state.ts";
import { adoptIfExecuted, signOrBundle, submitMessage, validatorsFor } from "./message-tracking.ts";
import {
  awaitBlocks,
  buildFileRecord,
  buildUnsignedMessages,
  lookupScopeOf,
  type PreparedFile,
  refuseAll,
  reviewedResult,
  reviewRefusals,
  type SubmissionAttempt,
  signingKeysOf,
  UNDECIDED,
} from "./pre-signing-checks.ts";
import { endedBy } from "./reconciliation.ts";
import { buildStatusReport } from "./status-report-builder.ts";
import {
  declineUsedId,
  type FileResult,
  NO_KEY,
  NOT_EXECUTED_YET,
  rejectAtomicFile,
  toFileResult,
  unavailable,
} from "./submission-results.ts";

/** Messages of one file that are submitted at once. */
const SUBMIT_CONCURRENCY = 4;
/** Size of a message with its private payload, in bytes, above which it counts as large: thousands of payments. */
const LARGE_MESSAGE_BYTES = 1024 * 1024;

/** How the files of one gateway share the validators. */
export interface Turn {
  /** Spreads first submissions over the validators. */
  readonly roundRobin: number;
  /** Submits an institution's large messages one at a time, so that others can pay while validators check one. */
  readonly largeMessageMutex: KeyedMutex;
}

interface RecordedFile extends Turn {
  readonly state: FileState;
  readonly messages: readonly SignedMessage[];
  readonly prepared: PreparedFile;
  readonly traceparent: string;
}

export async function sendFile(attempt: SubmissionAttempt, prepared: PreparedFile, turn: Turn): Promise<FileResult> {
  const { options, client, directory, transfer, file } = attempt;
  const { checked, record } = prepared;
  if (validatorsFor(options, client, directory).length === 0)
    return unavailable(`no validator of residency zone ${client.zone} is known`);
  const messages = await signFile(attempt, prepared);
  if (!messages) return NO_KEY;
  if (file.atomic && messages.length > 1) return rejectAtomicFile(options.now(), transfer);
  if (record === undefined && !options.store.hasRoomFor(attempt.institution))
    return unavailable("too many of your payments have no outcome yet: resend those first");
  if (record !== undefined && !matchesRecord(record, messages))
    return unavailable("the file differs from the first attempt: send the first file again, or use a new message id");
  const state =
    record ?? (await options.store.add(await runCooperatively(buildFileRecord(attempt, prepared, messages))));
  const attributes = { "payment.count": checked.payments.length, "message.count": messages.length };
  return withSpan("gateway.file", attributes, async (traceparent) => {
    const started = performance.now();
    const answer = await submitAll(attempt, { ...turn, state, messages, prepared, traceparent });
    if (answer.kind === "accepted")
      options.metrics.gateway_acceptance_seconds.observe((performance.now() - started) / 1000);
    return answer;
  });
}

/** Returns undefined if the key is unusable. */
async function signFile(attempt: SubmissionAttempt, prepared: PreparedFile) {
  const [key] = signingKeysOf(attempt);
  if (key === undefined) return undefined;
  const messages: SignedMessage[] = [];
  for (const unsigned of await runCooperatively(buildUnsignedMessages(attempt, prepared, key))) {
    // Payments with deadlines of their own are one message each, so there may be many to sign.
    if (messages.length > 0) await yieldToEventLoop();
    const signed = await signOrBundle(attempt, unsigned, key);
    if (signed === undefined) return undefined;
    messages.push(signed);
  }
  return messages;
}

/** Keys and verdicts may differ: the chain executes one message for each id, and the gateway adopts its outcome. */
const matchesRecord = ({ messages: [first] }: FileState, [again]: readonly SignedMessage[]): boolean =>
  first?.fingerprint === again?.fingerprint;

async function submitAll(attempt: SubmissionAttempt, file: RecordedFile): Promise<FileResult> {
  const { options, messageId } = attempt;
  const { state, messages, prepared } = file;
  const failure = (await submitParts(attempt, file, 0, 1)) ?? (await submitLaterParts(attempt, file));
  if (failure) return failure;
  // A copy from another gateway may be executed first, and pay what this one refuses.
  if (prepared.checked.refused.length > 0 && !(await awaitBlocks(options, () => isDone(state.parts))))
    return NOT_EXECUTED_YET;
  if (hasLapsed(state.parts)) return declineUsedId(options.now(), messageId);
  await options.store.recordResponse(state);
  // The parts after an expired one were never submitted.
  const moment = messages.length > 1 && state.parts[0]?.kind === "expired" ? "now" : "accepted";
  const report = await runCooperatively(buildStatusReport(state, state, moment));
  return report.status === "ACTC"
    ? toFileResult(messageId, report)
    : reviewedResult(attempt, state, state.parts, moment, false);
}

/** Waits for the first part, which fixes the cut. A copy that is cut differently could pay what a part has rejected. */
async function submitLaterParts(attempt: SubmissionAttempt, file: RecordedFile): Promise<FileResult | undefined> {
  const { state, messages } = file;
  if (messages.length === 1) return undefined;
  const hasOutcome = await awaitBlocks(attempt.options, () => state.parts[0]?.kind !== "pending");
  return hasOutcome ? submitParts(attempt, file, 1, messages.length) : NOT_EXECUTED_YET;
}

/** Returns undefined once each message before `end` is accepted or has an outcome. */
async function submitParts(attempt: SubmissionAttempt, file: RecordedFile, first: number, end: number) {
  let next = first;
  let failure: FileResult | undefined;
  const worker = async (): Promise<void> => {
    // Submitting the rest after a failure would only add to the overload.
    for (let at = next++; at < end && !failure; at = next++)
      if (file.state.parts[at]?.kind === "pending") failure = (await submitPart(attempt, file, at)) ?? failure;
  };
  await Promise.all(Array.from({ length: Math.min(SUBMIT_CONCURRENCY, end - first) }, worker));
  return failure;
}

/** The reply that validators would give for a message that has settled. */
const DUPLICATE_ID = { kind: "refused", code: "DU01", reason: REASONS.DU01 } as const;

async function submitPart(attempt: SubmissionAttempt, file: RecordedFile, at: number): Promise<FileResult | undefined> {
  const { options, institution, client, directory } = attempt;
  const { state, prepared, traceparent } = file;
  const one = file.messages[at]!;
  const submitOptions = { traceparent, timeoutMs: options.submitTimeoutMs, first: file.roundRobin + at };
  const send = () => submitMessage(attempt, one, submitOptions);
  const isLarge = one.message.length + one.privatePayload.length > LARGE_MESSAGE_BYTES;
  const isKnown = await hasOutcome(attempt, prepared, one.key);
  const answer = isKnown ? DUPLICATE_ID : await (isLarge ? file.largeMessageMutex(institution, send) : send());
  options.metrics.gateway_submissions_total.inc({ outcome: answer.kind });
  if (answer.kind === "busy" || answer.kind === "unavailable") return answer;

  const validators = validatorsFor(options, client, directory);
  const prior = await adoptIfExecuted(attempt, validators, one, answer, prepared.record !== undefined);
  if (prior === undefined) return answer.kind === "refused" ? followValidators(attempt, answer, at) : undefined;
  if (prior.kind === "unknown")
    return unavailable("another gateway has submitted this message id, and its outcome is not known yet");
  if (prior.kind === "settled") return undefined;
  const isUndated = at === 0 && prior.kind === "forgotten";
  const outlives =
    isUndated && (await mayOutliveId(lookupScopeOf(attempt), one.key, state.lastDate, options.recent.time));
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

/** Validators do not check the ids in a bundle before executing it. */
async function hasOutcome(attempt: SubmissionAttempt, { checked }: PreparedFile, key: Uint8Array): Promise<boolean> {
  const { options, institution, transfer, lastDate = 0 } = attempt;
  const created = parseDateTime(transfer.group.creationTime ?? "") ?? 0;
  // Once accepted under a used id, a file for a later date would wait days for its rejection.
  const isForLater = lastDate > daysOf(options.now())[1];
  if (checked.refused.length === 0 && !isForLater && !options.recent.mayHave(institution, key, created)) return false;
  const scope = lookupScopeOf(attempt);
  const found = (await isMessageKnown(scope, key)) ? await readSettledMessage(scope, key) : undefined;
  // Only the outcome of an applied block can be adopted.
  return found !== undefined && found.height <= scope.store.appliedHeight;
}
