/**
 * Processes one file: duplicate check, validation, screening, record, submission, response. This order makes submission
 * idempotent: the hashes of a file's messages are recorded before the first is submitted, and a retry produces the same
 * bytes.
 */

import { createKeyedMutex, type KeyedMutex } from "../../lib/async/keyed-mutex.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import type { InstitutionKey } from "../chain/institution-keys.ts";
import { isMessageKnown, readSettledMessage } from "../chain/message-lookup.ts";
import { type SignedMessage, signMessage } from "../chain/signed-message-builder.ts";
import type { SubmitResult } from "../chain/validator-client.ts";
import { parseDateTime } from "../iso20022/field-validation.ts";
import { keysAt, referencesAt } from "../iso20022/message-type.ts";
import { isReasonCode } from "../iso20022/reason-codes.ts";
import type { StatusReport } from "../iso20022/writers/pacs002-status.ts";
import { runCooperatively, yieldToEventLoop } from "../runtime/fair-cpu-scheduler.ts";
import { withSpan } from "../runtime/telemetry.ts";
import { StorageError } from "../store/database.ts";
import type { FilePayment, FileRecord, FileState, Refusal } from "../store/file-record.ts";
import { keyOf } from "../store/file-record.ts";
import { runDryRun } from "./dry-run.ts";
import { adoptIfExecuted, restoreTracking, submitMessage, validatorsFor } from "./message-tracking.ts";
import { acceptNettedFile, claimKeys } from "./netted-file.ts";
import {
  beginAttempt,
  buildFileRecord,
  buildUnsignedMessages,
  type ClientInstitution,
  type FileFingerprint,
  fingerprintOf,
  isSameFile,
  lookupScopeOf,
  type PreparedFile,
  prepareFile,
  type ReceivedFile,
  reviewedResult,
  type SubmissionAttempt,
  type SubmissionOptions,
  signingKeysOf,
} from "./pre-signing-checks.ts";
import { EMPTY_RECORD } from "./rebuild-file-from-chain.ts";
import { screenFile } from "./screen-file.ts";
import { buildStatusReport } from "./status-report-builder.ts";
import {
  type FileResult,
  recordFileMetrics,
  rejectAtomicFile,
  rejectDuplicate,
  toFileResult,
} from "./submission-results.ts";

/** Submits the files of this gateway's institutions. */
export interface FileSubmitter {
  receive(client: ClientInstitution, file: ReceivedFile): Promise<FileResult>;
  /** Returns what `receive` would return, with the ledger's current verdicts. Nothing is signed, sent or stored. */
  dryRun(client: ClientInstitution, file: ReceivedFile): Promise<FileResult>;
  /** True while a file with this institution and message id is being processed. */
  isInFlight(institution: number, messageId: string): boolean;
  /** Resumes tracking of messages that had no outcome when the gateway stopped. `clients`: by BIC. */
  resume(clients: ReadonlyMap<string, ClientInstitution>): Promise<void>;
  /** Returns true while a payment that a validator accepted has no outcome. */
  hasOpen(): boolean;
}

/** Messages of one file that are submitted at once. */
const SUBMIT_CONCURRENCY = 4;
/** Size of a message with its private payload, in bytes, above which it counts as large: thousands of payments. */
const LARGE_MESSAGE_BYTES = 1024 * 1024;

export function createFileSubmitter(options: SubmissionOptions): FileSubmitter {
  /** In-flight files by institution and MsgId: a concurrent retry shares the first attempt's result. */
  const inFlight = new Map<string, { readonly fingerprint: FileFingerprint; readonly answer: Promise<FileResult> }>();
  /** Submits an institution's large messages one at a time, so that others can pay while validators check one. */
  const largeMessageMutex = createKeyedMutex();
  let roundRobin = 0;

  const withMetrics = async (result: FileResult | Promise<FileResult>): Promise<FileResult> => {
    const answer = await result;
    await runCooperatively(recordFileMetrics(options.metrics, answer));
    return answer;
  };
  return {
    async receive(client, file) {
      const attempt = beginAttempt(options, client, file);
      if (attempt.kind !== "attempt") return withMetrics(attempt);
      const key = keyOf(attempt.institution, attempt.messageId);
      const fingerprint = fingerprintOf(attempt);
      const current = inFlight.get(key);
      if (current !== undefined)
        return isSameFile(current.fingerprint, fingerprint)
          ? current.answer
          : withMetrics(rejectDuplicate(options.now(), attempt.transfer));
      const answer = withMetrics(
        acceptFile(attempt, roundRobin++, largeMessageMutex).then((result) => recordRefusal(attempt, result)),
      );
      inFlight.set(key, { fingerprint, answer });
      try {
        return await answer;
      } finally {
        inFlight.delete(key);
      }
    },
    async dryRun(client, file) {
      const attempt = beginAttempt(options, client, file);
      if (attempt.kind !== "attempt") return attempt;
      return attempt.nettingGroup === undefined ? runDryRun(attempt) : acceptNettedFile(attempt, true);
    },
    isInFlight: (institution, messageId) => inFlight.has(keyOf(institution, messageId)),
    resume: (clients) => options.resubmitter.resume((sent) => restoreTracking(options, clients, sent)),
    hasOpen: options.resubmitter.hasOpen,
  };
}

/** Records a refused file, because its sender asks for the status if the response is lost. Returns `result`. */
async function recordRefusal(attempt: SubmissionAttempt, result: FileResult): Promise<FileResult> {
  if (result.kind === "rejected" && !result.repeated)
    await attempt.options.store.add(await runCooperatively(refusedFileOf(attempt, result.report)));
  return result;
}

function* refusedFileOf(
  { client, institution, messageId, transfer, screened }: SubmissionAttempt,
  report: StatusReport,
): Generator<void, FileRecord> {
  const payments: FilePayment[] = [];
  for (const at of transfer.transactions.keys()) {
    const refused = report.transactions[at]?.reason ?? report.reasons[0];
    payments.push({ ...referencesAt(transfer, at, keysAt(client, transfer, at)), refused, screening: screened?.[at] });
    yield;
  }
  const times = { received: report.time, expiry: report.time, digest: String(report.time) };
  return { ...EMPTY_RECORD, ...times, institution, messageId, version: transfer.version, payments, messages: [] };
}

/** Accepts a file. `roundRobin` spreads first submissions over the validators. */
async function acceptFile(
  attempt: SubmissionAttempt,
  roundRobin: number,
  largeMessageMutex: KeyedMutex,
): Promise<FileResult> {
  const { options, transfer, file } = attempt;
  if (attempt.nettingGroup !== undefined) return acceptNettedFile(attempt, false);
  const valid = await prepareFile(attempt);
  if (valid.kind !== "prepared") return valid;
  const screened = attempt.client.screening || valid.record ? await screenFile(attempt, valid) : valid;
  if (screened.kind !== "prepared") return screened;
  const writer = transfer.type.kind === "pacs.008" && options.netting.ofMember(attempt.institution);
  const prepared = writer ? await claimKeys(attempt, screened, writer) : screened;
  if (prepared.kind !== "prepared") return prepared;
  const { checked, record } = prepared;
  const messages = await signFile(attempt, prepared);
  if (!messages) return { kind: "unavailable", reason: "the institution's key cannot be used now" };
  if (file.atomic && messages.length > 1) return rejectAtomicFile(options.now(), transfer);
  if (record === undefined && !options.store.hasRoomFor(attempt.institution))
    return { kind: "unavailable", reason: "too many of your payments have no outcome yet: resend those first" };
  if (record !== undefined && !matchesRecord(record, messages)) {
    return {
      kind: "unavailable",
      reason:
        "the file differs from the first attempt, or the participants changed: send the first file again, or use a new message id",
    };
  }
  const state = record
    ? await options.store.find(attempt.institution, attempt.messageId)
    : await options.store.add(await runCooperatively(buildFileRecord(attempt, prepared, messages)));
  if (state === undefined) throw new StorageError("the file's record is no longer kept");
  const attributes = { "payment.count": checked.payments.length, "message.count": messages.length };
  return withSpan("gateway.file", attributes, async (traceparent) => {
    const started = performance.now();
    const answer = await submitAll(
      attempt,
      { state, messages, isRetry: record !== undefined },
      traceparent,
      roundRobin,
      largeMessageMutex,
    );
    if (answer.kind === "accepted")
      options.metrics.gateway_acceptance_seconds.observe((performance.now() - started) / 1000);
    return answer;
  });
}

/**
 * Signs a file's messages; undefined if the key is unusable. A retry yields the same messages as the first attempt,
 * even after a key rotation. They differ if the institution's residency zone or netting writer has changed.
 */
async function signFile(
  attempt: SubmissionAttempt,
  prepared: PreparedFile,
): Promise<readonly SignedMessage[] | undefined> {
  const { record } = prepared;
  let fallback: readonly SignedMessage[] | undefined;
  for (const [key, inBundle] of signingCandidates(attempt, record !== undefined)) {
    const messages = await buildSignedMessages(attempt, prepared, key, inBundle);
    if (!messages || record === undefined) return messages;
    if (messages.every(({ hash }, at) => toHex(hash) === record.messages[at]?.hash)) return messages;
    fallback ??= messages;
  }
  return fallback;
}

/**
 * True if the messages are the recorded ones, or have the same payments and expiry. Such equivalents may replace them:
 * the chain executes only one message per id, and the gateway adopts its outcome.
 */
function matchesRecord({ messages: recorded }: FileRecord, messages: readonly SignedMessage[]): boolean {
  const isEquivalent = ({ hash, paid, expiry }: SignedMessage, first: FileRecord["messages"][number] | undefined) =>
    first?.hash === toHex(hash) || (first?.paid === paid && first.expiry === expiry);
  return recorded.length === messages.length && messages.every((one, at) => isEquivalent(one, recorded[at]));
}

/** Prefers a bundle where possible. An earlier attempt may have been signed unbundled, so a retry tries both. */
function* signingCandidates(
  attempt: SubmissionAttempt,
  isRetry: boolean,
): Generator<readonly [key: InstitutionKey, inBundle: boolean]> {
  for (const key of signingKeysOf(attempt)) {
    yield [key, true];
    if (isRetry) yield [key, false];
  }
}

/** Signs the messages of a file; undefined when the key cannot be used. */
async function buildSignedMessages(
  attempt: SubmissionAttempt,
  prepared: PreparedFile,
  key: InstitutionKey,
  inBundle: boolean,
): Promise<readonly SignedMessage[] | undefined> {
  const { options, directory } = attempt;
  const messages: SignedMessage[] = [];
  for (const unsigned of await runCooperatively(buildUnsignedMessages(attempt, prepared, key))) {
    const entry = inBundle ? options.bundles.entryFor(unsigned, directory) : undefined;
    if (entry) {
      messages.push(entry);
      continue;
    }
    const signed = await signMessage(unsigned, key.signer);
    if (signed === undefined) return undefined;
    messages.push(signed);
    // Payments with deadlines of their own are one message each, so there may be many to sign.
    await yieldToEventLoop();
  }
  return messages;
}

/** The reply that validators would give for a message that has settled. */
const DUPLICATE_ID = { kind: "refused", code: "DU01", reason: "this message id was used before" } as const;

/** Replaces it when the first message cannot be compared any more: `DU01` would claim that its content differs. */
const FORGOTTEN_ID = {
  kind: "refused",
  code: "NARR",
  reason: "this message id was used before, by a file whose content is no longer known",
} as const;

/** Validators would execute a rejected message again, and do not check the ids in a bundle before executing it. */
async function hasOutcome(attempt: SubmissionAttempt, key: Uint8Array): Promise<boolean> {
  const created = parseDateTime(attempt.transfer.group.creationTime ?? "") ?? 0;
  if (!attempt.options.recent.mayHave(attempt.institution, key, created)) return false;
  const scope = lookupScopeOf(attempt);
  const found = (await isMessageKnown(scope, key)) ? await readSettledMessage(scope, key) : undefined;
  // Only the outcome of an applied block can be adopted.
  return found !== undefined && found.height <= scope.store.appliedHeight;
}

interface RecordedFile {
  readonly state: FileState;
  readonly messages: readonly SignedMessage[];
  readonly isRetry: boolean;
}

async function submitAll(
  attempt: SubmissionAttempt,
  { state, messages, isRetry }: RecordedFile,
  traceparent: string,
  roundRobin: number,
  largeMessageMutex: KeyedMutex,
): Promise<FileResult> {
  const { options, institution, messageId, client, directory } = attempt;
  const validators = validatorsFor(options, client, directory);
  if (validators.length === 0)
    return { kind: "unavailable", reason: `no validator of residency zone ${client.zone} is known` };
  const outcomes: SubmitResult[] = new Array(messages.length);
  let next = 0;
  const worker = async (): Promise<void> => {
    for (let at = next++; at < messages.length; at = next++) {
      // The message has an outcome from an earlier attempt, or another gateway submitted it first.
      if (state.parts[at]?.kind !== "pending") continue;
      const one = messages[at]!;
      const submitOptions = { traceparent, timeoutMs: options.submitTimeoutMs, first: roundRobin + at };
      const isKnown = await hasOutcome(attempt, one.key);
      const send = () => submitMessage(attempt, one, submitOptions);
      const isLarge = one.message.length + one.privatePayload.length > LARGE_MESSAGE_BYTES;
      const outcome = isKnown ? DUPLICATE_ID : await (isLarge ? largeMessageMutex(institution, send) : send());
      options.metrics.gateway_submissions_total.inc({ outcome: outcome.kind });
      outcomes[at] = outcome;
      // Submitting the rest would only add to the overload.
      if (outcome.kind === "busy" || outcome.kind === "unavailable") next = messages.length;
    }
  };
  await Promise.all(messages.slice(0, SUBMIT_CONCURRENCY).map(worker));

  let retryAfterMs: number | undefined;
  const refusals: Refusal[] = [];
  for (const [part, outcome] of outcomes.entries()) {
    if (outcome === undefined) continue;
    if (outcome.kind === "unavailable") return outcome;
    if (outcome.kind === "busy") retryAfterMs = Math.max(retryAfterMs ?? 0, outcome.retryAfterMs);
    const adopted = await adoptIfExecuted(attempt, validators, messages[part]!, outcome, isRetry);
    if (adopted === "unknown")
      return {
        kind: "unavailable",
        reason: "another gateway has submitted this message id, and its outcome is not known yet",
      };
    if (adopted === "settled") continue;
    const effective = { new: outcome, other: DUPLICATE_ID, forgotten: FORGOTTEN_ID }[adopted];
    if (effective.kind === "refused")
      refusals.push({ part, code: isReasonCode(effective.code) ? effective.code : "NARR", message: effective.reason });
  }
  if (retryAfterMs !== undefined) return { kind: "busy", retryAfterMs };
  await options.store.recordResponse(state, refusals);
  // The gateway's own refusals were reviewed before signing.
  if (refusals.length > 0) return reviewedResult(attempt, state, state.parts, "accepted", false);
  return toFileResult(messageId, await runCooperatively(buildStatusReport(state, state, "accepted")));
}
