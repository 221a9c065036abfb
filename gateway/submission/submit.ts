/**
 * Processes one file: duplicate check, validation, record, submission, response. This order makes submission
 * idempotent: the hashes of a file's messages are recorded before the first is submitted, and a retry produces the same
 * bytes.
 */

import { createKeyedMutex, type KeyedMutex } from "../../lib/async/keyed-mutex.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { merkleRoot } from "../../protocol/codec/merkle.ts";
import { entryToMessage, hashEntry } from "../../protocol/codec/payment-bundle.ts";
import {
  buildUnsigned,
  creditBundle,
  entryLength,
  messageHash,
  parseMessage,
} from "../../protocol/codec/payment-message.ts";
import { decodePrivatePayload, encodePrivatePayload, privateLeaf } from "../../protocol/codec/private-payload.ts";
import type { Digest } from "../../protocol/consensus/types.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import type { InstitutionKey } from "../chain/institution-keys.ts";
import { findPriorSubmission, isMessageKnown, readSettledMessage } from "../chain/message-lookup.ts";
import type { Directory } from "../chain/participant-directory.ts";
import {
  paymentsDigest,
  type SignedMessage,
  signMessage,
  type UnsignedMessage,
  zoneIndex,
} from "../chain/signed-message-builder.ts";
import type { SubmitOptions, SubmitResult, Validator } from "../chain/validator-client.ts";
import { parseDateTime } from "../iso20022/field-validation.ts";
import type { StatusReport } from "../iso20022/pacs002-status-writer.ts";
import { keysOf } from "../iso20022/payment-keys.ts";
import { isReasonCode } from "../iso20022/reason-codes.ts";
import { runCooperatively, yieldToEventLoop } from "../runtime/fair-cpu-scheduler.ts";
import { withSpan } from "../runtime/telemetry.ts";
import { StorageError } from "../store/database.ts";
import type { FilePayment, FileRecord, Refusal } from "../store/file-record.ts";
import { keyOf } from "../store/file-record.ts";
import type { SentMessage } from "../store/outbox.ts";
import { runDryRun } from "./dry-run.ts";
import type { PendingEntry } from "./payment-bundler.ts";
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
  type Sender,
  type SubmissionAttempt,
  type SubmissionOptions,
  signingKeysOf,
} from "./pre-signing-checks.ts";
import { EMPTY_RECORD } from "./rebuild-file-from-chain.ts";
import { reconcileMessage } from "./reconciliation.ts";
import type { TrackedMessage } from "./resubmission.ts";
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
  const inFlight = new Map<string, FileFingerprint & { readonly answer: Promise<FileResult> }>();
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
        return isSameFile(current, fingerprint)
          ? current.answer
          : withMetrics(rejectDuplicate(options.now(), attempt.transfer));
      const answer = withMetrics(
        acceptFile(attempt, roundRobin++, largeMessageMutex).then((result) => recordRefusal(attempt, result)),
      );
      inFlight.set(key, { ...fingerprint, answer });
      try {
        return await answer;
      } finally {
        inFlight.delete(key);
      }
    },
    async dryRun(client, file) {
      const attempt = beginAttempt(options, client, file);
      return attempt.kind === "attempt" ? runDryRun(attempt) : attempt;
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
  { client, institution, messageId, transfer }: SubmissionAttempt,
  report: StatusReport,
): Generator<void, FileRecord> {
  const payments: FilePayment[] = [];
  for (const [at, transaction] of transfer.transactions.entries()) {
    const { instructionId, endToEndId, transactionId, debtorAgent } = transaction;
    const keys = keysOf(client, transaction);
    const refused = report.transactions[at]?.reason ?? report.reasons[0];
    payments.push({ instructionId, endToEndId, transactionId, debtorAgent, ...keys, refused });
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
  const prepared = await prepareFile(attempt);
  if (prepared.kind !== "prepared") return prepared;
  const { checked, record } = prepared;
  const messages = await signFile(attempt, prepared);
  if (!messages) return { kind: "unavailable", reason: "the institution's key cannot be used now" };
  if (file.atomic && messages.length > 1) return rejectAtomicFile(options.now(), transfer);
  if (record === undefined) {
    if (!options.store.hasRoomFor(attempt.institution))
      return { kind: "unavailable", reason: "too many of your payments have no outcome yet: resend those first" };
    await options.store.add(await runCooperatively(buildFileRecord(attempt, prepared, messages)));
  } else if (!matchesRecord(record, messages)) {
    return {
      kind: "unavailable",
      reason:
        "the file differs from the first attempt, or the participants changed: send the first file again, or use a new message id",
    };
  }
  const attributes = { "payment.count": checked.payments.length, "message.count": messages.length };
  return withSpan("gateway.file", attributes, async (_span, traceparent) => {
    const started = performance.now();
    const answer = await submitAll(attempt, messages, traceparent, prepared, roundRobin, largeMessageMutex);
    if (answer.kind === "accepted") options.metrics.acceptance.observe((performance.now() - started) / 1000);
    return answer;
  });
}

/**
 * Signs a file's messages; undefined if the key is unusable. A retry yields the same messages as the first attempt,
 * even after a key rotation. They differ if the institution's residency zone has changed.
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
  const { options, institution, directory } = attempt;
  const messages: SignedMessage[] = [];
  for (const unsigned of await runCooperatively(buildUnsignedMessages(attempt, prepared, key))) {
    const entry = inBundle ? options.bundles.entryFor(unsigned, institution, directory) : undefined;
    if (entry) {
      messages.push({ ...unsigned, entry, hash: hashEntry(entry) });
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

/** True if a block that this gateway has applied contains a message with this id. */
const isExecuted = (outcome: SubmitResult, appliedHeight: number): boolean =>
  outcome.kind === "accepted"
    ? outcome.height > 0 && outcome.height <= appliedHeight
    : outcome.kind === "refused" && outcome.code === "DU01";

/**
 * True if one validator accepts a message as new and another reports its id as used (one may be Byzantine), or if its
 * payments have settled, under this id or another.
 */
const mayBeExecuted = (outcome: SubmitResult): boolean =>
  outcome.kind === "accepted" ? outcome.isDisputed : outcome.kind === "refused" && outcome.code === "DU03";

/** What identifies a message and its payments on the chain. */
type MessageIdentity = Pick<SignedMessage, "key" | "paid" | "hash">;

/**
 * Adopts a message's on-chain outcome if the submission result indicates that it has one. `isRetry`: this gateway
 * submitted it before.
 */
async function adoptIfExecuted(
  sender: Sender,
  validators: readonly Validator[],
  message: MessageIdentity,
  outcome: SubmitResult,
  isRetry: boolean,
): Promise<"new" | "unknown" | "other" | "forgotten" | "settled"> {
  if (mayBeExecuted(outcome)) {
    const adopted = await adoptPriorOutcome(sender, validators, message, isRetry, message.hash);
    return adopted === "unknown" ? "new" : adopted;
  }
  return isExecuted(outcome, sender.options.store.appliedHeight)
    ? adoptPriorOutcome(sender, validators, message, isRetry)
    : "new";
}

/** `acceptedHash`: the message's hash, if a validator accepted it as new. */
async function adoptPriorOutcome(
  { options, institution, directory }: Sender,
  validators: readonly Validator[],
  message: MessageIdentity,
  isRetry: boolean,
  acceptedHash?: Uint8Array,
): Promise<"unknown" | "other" | "forgotten" | "settled"> {
  const scope = { validators, archives: options.archives, directory, institution, timeoutMs: options.submitTimeoutMs };
  const prior = await findPriorSubmission(scope, message, acceptedHash);
  const part = await options.store.part(institution, toHex(message.key));
  if (prior.kind === "forgotten") {
    // Another file's payments may differ from these, so its outcome must not be reported for them.
    if (!isRetry || part === undefined) return "forgotten";
    const newest = { height: BigInt(options.store.appliedHeight), time: BigInt(options.now()) };
    return (await reconcileMessage(options, part, newest)) === "matched" ? "settled" : "unknown";
  }
  if (prior.kind !== "settled") return prior.kind;
  if (part) options.store.adoptOutcome(part, prior.height, options.now(), prior.reasons);
  return "settled";
}

function submitOne(sender: Sender, one: SignedMessage, submitOptions: SubmitOptions): Promise<SubmitResult> {
  const { entry } = one;
  const { resubmitter, bundles } = sender.options;
  return entry
    ? bundles.submit(toPendingEntry(sender, { ...one, entry }, submitOptions))
    : resubmitter.submit(one, [trackMessage(sender, one)], submitOptions);
}

/** Builds the resubmitter's handle for a message. It keeps neither the message nor its file in memory. */
function trackMessage(
  { options, client, directory, institution }: Sender,
  { key, paid, hash }: MessageIdentity,
): TrackedMessage {
  const name = toHex(key);
  const validators = () => validatorsFor(options, client, options.directory() ?? directory);
  return {
    bic: client.bic,
    get validators() {
      return validators();
    },
    isPending: () => options.store.isPending(institution, name),
    async adopt(answer) {
      const sender = { options, client, directory: options.directory() ?? directory, institution };
      // The store may have closed meanwhile. Tracking resumes after the restart.
      const adopted = await adoptIfExecuted(sender, validators(), { key, paid, hash }, answer, true).catch(
        () => "unknown",
      );
      // The file was acknowledged, and no block will ever report on it.
      const part = adopted === "other" && options.store.cachedPart(institution, name);
      if (part) options.store.disputed.add(part);
      return adopted === "new" ? answer.kind === "accepted" || answer.kind === "refused" : adopted !== "unknown";
    },
  };
}

function toPendingEntry(
  { options, client, directory, institution }: Sender,
  one: UnsignedMessage & Pick<PendingEntry, "entry">,
  submitOptions: SubmitOptions,
): PendingEntry {
  // A copy, because the argument may be an attempt, which holds its whole document.
  const sender = { options, client, directory, institution };
  const { entry, message, privatePayload } = one;
  const tracked = trackMessage(sender, { ...one, hash: hashEntry(entry) });
  const submitUnbundled = async (): Promise<SubmitResult> => {
    const [own] = signingKeysOf(sender);
    const signed = own && (await signMessage(one, own.signer));
    if (signed === undefined) return { kind: "unavailable", reason: "the institution's key cannot be used now" };
    return options.resubmitter.submit(signed, [trackMessage(sender, signed)], submitOptions);
  };
  return {
    bic: client.bic,
    entry,
    message,
    privatePayload,
    get validators() {
      return tracked.validators;
    },
    zone: zoneIndex({ zone: client.zone, directory }),
    submitOptions,
    submitUnbundled,
    isPending: tracked.isPending,
    adopt: tracked.adopt,
    resubmitUnbundled: async () => tracked.adopt(await submitUnbundled()),
  };
}

/**
 * Rebuilds the tracking handles of a message sent before this start; undefined for banks that are no longer clients.
 */
function restoreTracking(
  options: SubmissionOptions,
  clients: ReadonlyMap<string, ClientInstitution>,
  { message, privatePayload }: SentMessage,
): readonly (TrackedMessage | undefined)[] {
  const directory = options.directory();
  const [parsed, items] = [parseMessage(message), decodePrivatePayload(privatePayload)];
  if (parsed.kind === "refused" || items.kind === "refused" || directory === undefined) return [];
  const { header, records } = parsed.value;
  // The message stays in the residency zone that it was made for, whatever zone its institution has now.
  const zone = directory.zones[header.zone - 1];
  const senderFor = (institution: number): Sender | undefined => {
    const client = clients.get(directory.institutions.get(institution)?.bic ?? "");
    return client && { options, client: { ...client, zone }, directory, institution };
  };
  if (header.kind !== creditBundle) {
    const sender = senderFor(header.institution);
    const paid = paymentsDigest(records, items.value);
    return [sender && trackMessage(sender, { key: header.messageKey.slice(), paid, hash: messageHash(message) })];
  }
  return items.value.map((item, i) => {
    const entry = records.slice(i * entryLength, (i + 1) * entryLength);
    const { header: own, records: record } = entryToMessage(entry);
    const sender = senderFor(own.institution);
    const common = { zone: header.zone, chainId: toHex(header.chainId) as Digest };
    const unsigned = buildUnsigned({ ...own, ...common, privateRoot: merkleRoot(privateLeaf(item, sha256)) }, record);
    const { messageKey: key, count, expiry } = own;
    const paid = paymentsDigest(record, [item]);
    const one = { key, count, expiry, paid, message: unsigned, privatePayload: encodePrivatePayload([item]), entry };
    return sender && toPendingEntry(sender, one, { traceparent: "", timeoutMs: options.submitTimeoutMs, first: 0 });
  });
}

/** Returns the validators that may see the client's payments. */
function validatorsFor(
  { validators }: SubmissionOptions,
  { zone }: ClientInstitution,
  { zonesOf }: Directory,
): readonly Validator[] {
  return validators.filter(({ seat }) => zone === undefined || zonesOf.get(seat)?.includes(zone));
}

/** Validators would execute a rejected message again, and do not check the ids in a bundle before executing it. */
async function hasOutcome(attempt: SubmissionAttempt, key: Uint8Array): Promise<boolean> {
  const created = parseDateTime(attempt.transfer.group.creationTime ?? "") ?? 0;
  if (!attempt.options.recent.mayHave(attempt.institution, key, created)) return false;
  const scope = lookupScopeOf(attempt);
  const found = (await isMessageKnown(scope, key)) ? await readSettledMessage(scope, key) : undefined;
  // Only the outcome of an applied block can be adopted.
  return found !== undefined && found.height <= scope.store.appliedHeight;
}

async function submitAll(
  attempt: SubmissionAttempt,
  messages: readonly SignedMessage[],
  traceparent: string,
  { record }: PreparedFile,
  roundRobin: number,
  largeMessageMutex: KeyedMutex,
): Promise<FileResult> {
  const { options, institution, messageId, client, directory } = attempt;
  const validators = validatorsFor(options, client, directory);
  if (validators.length === 0)
    return { kind: "unavailable", reason: `no validator of residency zone ${client.zone} is known` };
  const isRetry = record !== undefined;
  const outcomes: SubmitResult[] = new Array(messages.length);
  const state = await options.store.find(institution, messageId);
  if (state === undefined) throw new StorageError("the file's record is no longer kept");
  let next = 0;
  const worker = async (): Promise<void> => {
    for (let at = next++; at < messages.length; at = next++) {
      // The message has an outcome from an earlier attempt, or another gateway submitted it first.
      if (state.parts[at]?.kind !== "pending") continue;
      const one = messages[at]!;
      const submitOptions = { traceparent, timeoutMs: options.submitTimeoutMs, first: roundRobin + at };
      const isKnown = await hasOutcome(attempt, one.key);
      const send = () => submitOne(attempt, one, submitOptions);
      const isLarge = one.message.length + one.privatePayload.length > LARGE_MESSAGE_BYTES;
      const outcome = isKnown ? DUPLICATE_ID : await (isLarge ? largeMessageMutex(institution, send) : send());
      options.metrics.submissions.inc({ outcome: outcome.kind });
      outcomes[at] = outcome;
      // Submitting the rest would only add to the overload.
      if (outcome.kind === "busy" || outcome.kind === "unavailable") next = messages.length;
    }
  };
  await Promise.all(Array.from({ length: Math.min(SUBMIT_CONCURRENCY, messages.length) }, worker));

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
