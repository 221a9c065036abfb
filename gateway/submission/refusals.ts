/**
 * Puts this gateway's refusals to the ledger. Another gateway may accept a copy of the same file, so a refusal is
 * reported only once it has used up the message's id (docs/decisions/gateway.md, Final answers).
 */

import { createKeyedMutex } from "../../lib/async/keyed-mutex.ts";
import { bytesEqual, toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { messageIdHash } from "../../protocol/codec/payment-message.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import { dateAt } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { unavailable } from "../chain/chains.ts";
import { findPriorSubmission, isMessageKnown, NETTED_FILE, type PriorSubmission } from "../chain/message-lookup.ts";
import { missingZoneError } from "../chain/participant-directory.ts";
import { hasClosed } from "../chain/settlement-date.ts";
import {
  buildRefusal,
  fileFingerprint,
  type Submittable,
  signMessage,
  toEntry,
} from "../chain/signed-message-builder.ts";
import { orderTypeOf } from "../iso20022/message-table.ts";
import { REASONS } from "../iso20022/reason-codes.ts";
import type { StatusReason } from "../iso20022/writers/pacs002-status.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { runTask } from "../runtime/tasks.ts";
import { orUnknown } from "../store/database.ts";
import { type FilePart, type FileRecord, paymentsOf, stateOf } from "../store/file-record.ts";
import {
  awaitBlocks,
  type ClientInstitution,
  claimToken,
  lookupScopeOf,
  type Sender,
  type SubmissionOptions,
  senderOf,
  signingKeysOf,
} from "./attempt.ts";
import { isBundled, submitEntry, submitSigned } from "./message-tracking.ts";
import { type FileResult, NO_KEY, NOT_EXECUTED_YET } from "./submission-results.ts";

/** How long a refusal may wait for its block, ms. It is never resubmitted: the next try signs a new one. */
const LIFETIME_MS = 60_000;

type Retry = FileResult & { readonly kind: "busy" | "unavailable" };

type Executed = Exclude<PriorSubmission, { kind: "unknown" }>;
type Decided = { readonly kind: "final"; readonly height?: number } | Executed;
type Refusal = Pick<Parameters<typeof buildRefusal>[0], "idHash" | "payments" | "fields">;

const timeOf = ({ options }: Sender) => Math.max(options.now(), options.recent.time);
export const refusalExpiryOf = (sender: Sender) => timeOf(sender) + Math.min(LIFETIME_MS, sender.directory.maxLifetime);

/** Signs the refusal of one of a file's messages, by its number from 0. That of the first holds for the whole file. */
async function signRefusal(sender: Sender, file: FileRecord, part: number, reason: StatusReason) {
  const { messageId, version } = file;
  const expiry = refusalExpiryOf(sender);
  const fencingToken = await claimToken(sender, { messageId, version, payments: [], expiry });
  if (fencingToken === undefined) return NETTED_FILE;
  const refusal = {
    idHash: messageIdHash(messageId, part + 1, sha256),
    payments: part === 0 ? file.payments : paymentsOf(file, part),
    fields: { version, messageId, fingerprint: fileFingerprint(file), filePayments: file.payments.length, reason },
  };
  return signRecord(sender, refusal, file.lastDate, { fencingToken, expiry });
}

/** Signs a message of one refused record. `lastDate`: yyyymmdd, until whose close the id must be remembered. */
export async function signRecord(
  sender: Sender,
  content: Refusal,
  lastDate: number | undefined,
  { fencingToken, expiry }: { readonly fencingToken: number; readonly expiry: number },
): Promise<Submittable | Retry> {
  const { client, directory, institution } = sender;
  const zoneError = missingZoneError(directory, client.zone);
  if (zoneError !== undefined) return unavailable(zoneError);
  const [key] = signingKeysOf(sender);
  if (key === undefined) return NO_KEY;
  const refusal = {
    ...content,
    type: orderTypeOf(content.fields.version)?.recordType,
    valueDate: Math.max(lastDate ?? 0, dateAt(timeOf(sender))),
    keep: lastDate === undefined,
  };
  const header = { institution, directory, zone: client.zone, atomic: false, fencingToken, expiry, salts: key.salts };
  const unsigned = await runCooperatively(buildRefusal(refusal, header));
  return isBundled(sender, undefined) ? toEntry(unsigned) : ((await signMessage(unsigned, key.signer)) ?? NO_KEY);
}

/** Returns undefined if validators have this refusal, or another message with its id. */
async function submitRefusal(sender: Sender, refusal: Submittable): Promise<Retry | undefined> {
  const { submitTimeoutMs: timeoutMs, metrics } = sender.options;
  const submitOptions = { timeoutMs, first: refusal.hash[0]! };
  const answer = await ("item" in refusal
    ? runTask(submitEntry(sender, refusal, submitOptions, false))
    : submitSigned(sender, refusal, submitOptions, false));
  metrics.gateway_submissions_total.inc({ outcome: answer.kind });
  if (answer.kind === "busy" || answer.kind === "unavailable") return answer;
  if (answer.kind === "accepted" || answer.code === "DU01") return undefined;
  return unavailable(`the validators refuse this gateway's messages: ${answer.reason}`);
}

/**
 * Asks the ledger to reject a whole file, and waits for the block. Returns `final` once no copy of it can settle, or else
 * what has used up its id first. Rejects with a `StorageError` while the bank's netting books cannot answer.
 */
export const proposeRefusal = (sender: Sender, file: FileRecord, reason: StatusReason): Promise<Decided | Retry> =>
  useUpId(sender, file, () => signRefusal(sender, file, 0, reason));

/** Submits the message that `sign` makes, unless the id is used up already. Returns like `proposeRefusal`. */
export async function useUpId(
  sender: Sender,
  file: Pick<FileRecord, "messageId" | "digest" | "content" | "lastDate">,
  sign: () => Promise<Submittable | Executed | Retry>,
): Promise<Decided | Retry> {
  const { options, directory, institution } = sender;
  // The refusal would also hide what the archive knows under this id.
  if (hasClosed(directory, file.lastDate, options.recent.time || options.now())) return { kind: "final" };
  const scope = lookupScopeOf(sender);
  const sought = {
    idHash: messageIdHash(file.messageId, 1, sha256),
    fingerprint: fileFingerprint(file),
    lastDate: file.lastDate,
  };
  const from = options.recent.height + 1;
  const earlier = (await isMessageKnown(scope, sought.idHash)) && (await findPriorSubmission(scope, sought));
  if (earlier && earlier.kind !== "unknown") return earlier;

  const refusal = await sign();
  if ("kind" in refusal) return refusal;
  const failure = await submitRefusal(sender, refusal);
  if (failure) return failure;
  const first = await awaitBlocks(options, () => options.recent.findMessage(institution, sought.idHash, from));
  if (first && bytesEqual(first.message, refusal.hash)) return { kind: "final", height: first.height };
  const found = await findPriorSubmission(scope, sought);
  return found.kind === "unknown" ? NOT_EXECUTED_YET : found;
}

/** Asks the ledger to reject a message that has expired. A later block ends it, or has this called again. */
async function proposeExpiry(sender: Sender, part: FilePart): Promise<void> {
  const refusal = await orUnknown(signRefusal(sender, part.file, part.part, { code: "AB03", message: REASONS.AB03 }));
  const state = stateOf(part);
  // The bank's netting books answer for this id from now on.
  if (refusal === NETTED_FILE) sender.options.store.apply(part, { kind: "lapsed" });
  if (refusal === undefined || "kind" in refusal || state.kind !== "pending") return;
  sender.options.store.apply(part, { ...state, refusal: toHex(refusal.hash) });
  await submitRefusal(sender, refusal);
}

/** Refusals of one bank's expired messages that are in flight at once. Those of a delegate share a bundle. */
const EXPIRY_CONCURRENCY = 64;

/** Each bank has its own queue, so that one whose key or zone is down delays no other. `clients`: by BIC. */
export function createExpiryQueue(options: SubmissionOptions, clients: ReadonlyMap<string, ClientInstitution>) {
  const queued = new Set<string>();
  const withLane = createKeyedMutex();
  return (part: FilePart): void => {
    if (queued.has(part.hash)) return;
    queued.add(part.hash);
    const lane = Number.parseInt(part.idHash.slice(0, 4), 16) % EXPIRY_CONCURRENCY;
    void withLane(part.institution * EXPIRY_CONCURRENCY + lane, async () => {
      const client = clients.get(options.directory()?.institutions.get(part.institution)?.bic ?? "");
      const sender = client && senderOf(options, client);
      if (sender && !("kind" in sender)) await proposeExpiry(sender, part);
      queued.delete(part.hash);
    });
  };
}
