/**
 * Puts this gateway's refusals to the ledger. Another gateway may accept a copy of the same file, so a refusal is
 * reported only once it has used up the message's id (docs/decisions/gateway.md, Final answers).
 */
import { bytesEqual, toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { messageKey } from "../../protocol/codec/payment-message.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import { dateAt } from "../../protocol/ledger/executed-keys/duplicate-window.ts";
import { findPriorSubmission, isMessageKnown, NETTED_FILE, type PriorSubmission } from "../chain/message-lookup.ts";
import { missingZoneError } from "../chain/participant-directory.ts";
import { hasClosed } from "../chain/settlement-date.ts";
import { buildRefusal, fileFingerprint, type SignedMessage } from "../chain/signed-message-builder.ts";
import { orderTypeOf } from "../iso20022/message-table.ts";
import { REASONS } from "../iso20022/reason-codes.ts";
import type { StatusReason } from "../iso20022/writers/pacs002-status.ts";
import type { ClosingResult } from "../netting/closing.ts";
import { type NettedFile, orUnknown, WriterUnavailable } from "../netting/writer-api.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { type FilePart, type FileRecord, paymentsOf, stateOf } from "../store/file-record.ts";
import { claimToken } from "./fencing.ts";
import { signOrBundle, submitMessage } from "./message-tracking.ts";
import { awaitBlocks, lookupScopeOf, type Sender, signingKeysOf } from "./pre-signing-checks.ts";
import { type FileResult, NO_KEY, NOT_EXECUTED_YET, unavailable } from "./submission-results.ts";

/** How long a refusal may wait for its block, ms. It is never resubmitted: the next try signs a new one. */
const LIFETIME_MS = 60_000;

type Retry = FileResult & { readonly kind: "busy" | "unavailable" };

type Executed = Exclude<PriorSubmission, { kind: "unknown" }>;
type Decided = { readonly kind: "final"; readonly height?: number } | Executed;
type Refusal = Pick<Parameters<typeof buildRefusal>[0], "key" | "payments" | "fields">;

const timeOf = ({ options }: Sender) => Math.max(options.now(), options.recent.time);
const expiryOf = (sender: Sender) =>
  timeOf(sender) + Math.min(LIFETIME_MS, Math.floor(0.9 * sender.directory.expiryWindow));

/** Signs the refusal of one of a file's messages, by its number from 0. That of the first holds for the whole file. */
async function signRefusal(sender: Sender, file: FileRecord, part: number, reason: StatusReason) {
  const { messageId, version } = file;
  const expiry = expiryOf(sender);
  const fencingToken = await claimToken(sender, { messageId, version, payments: [], expiry });
  if (fencingToken === undefined) return NETTED_FILE;
  const refusal = {
    key: messageKey(messageId, part + 1, sha256),
    payments: part === 0 ? file.payments : paymentsOf(file, part),
    fields: { version, messageId, fingerprint: fileFingerprint(file), filePayments: file.payments.length, reason },
  };
  return signRecord(sender, refusal, file.lastDate, { fencingToken, expiry });
}

async function signRecord(
  sender: Sender,
  content: Refusal,
  lastDate: number | undefined,
  { fencingToken, expiry }: { readonly fencingToken: number; readonly expiry: number },
): Promise<SignedMessage | Retry> {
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
  return (await signOrBundle(sender, await runCooperatively(buildRefusal(refusal, header)), key)) ?? NO_KEY;
}

/** Returns undefined if validators have this refusal, or another message with its id. */
async function submitRefusal(sender: Sender, refusal: SignedMessage): Promise<Retry | undefined> {
  const { submitTimeoutMs: timeoutMs, metrics } = sender.options;
  const answer = await submitMessage(sender, refusal, { traceparent: "", timeoutMs, first: refusal.hash[0]! }, false);
  metrics.gateway_submissions_total.inc({ outcome: answer.kind });
  if (answer.kind === "busy" || answer.kind === "unavailable") return answer;
  if (answer.kind === "accepted" || answer.code === "DU01") return undefined;
  return unavailable(`the validators refuse this gateway's messages: ${answer.reason}`);
}

/**
 * Asks the ledger to reject a whole file, and waits for the block. Returns `final` once no copy of it can settle, or else
 * what has used up its id first. Rejects with a `StorageError` while the bank's netting writer cannot answer.
 */
export const proposeRefusal = (sender: Sender, file: FileRecord, reason: StatusReason): Promise<Decided | Retry> =>
  useUpId(sender, file, () => signRefusal(sender, file, 0, reason));

/** Uses up the id of a netted file for its writer, with a record that says nothing about its payments. */
export async function closeNettedFile(sender: Sender, file: NettedFile, fencingToken: number): Promise<ClosingResult> {
  const { messageId, version, lastDate } = file;
  const reason = { code: "DU01", message: "a netted file has this message id" };
  const fields = { version, messageId, fingerprint: "", reason, netted: true } as const;
  const record = { key: messageKey(messageId, 1, sha256), payments: [], fields };
  const first = await useUpId(sender, file, () =>
    signRecord(sender, record, lastDate, { fencingToken, expiry: expiryOf(sender) }),
  );
  if (first.kind === "busy") throw new WriterUnavailable("the validators are busy");
  if (first.kind === "unavailable") throw new WriterUnavailable(first.reason);
  const isCopy = first.kind === "settled" || (first.kind === "other" && first.isSameFile && !first.isNetted);
  return isCopy ? "overtaken" : "closed";
}

async function useUpId(
  sender: Sender,
  file: Pick<FileRecord, "messageId" | "digest" | "content" | "lastDate">,
  sign: () => Promise<SignedMessage | Executed | Retry>,
): Promise<Decided | Retry> {
  const { options, directory, institution } = sender;
  // The refusal would also hide what the archive knows under this id.
  if (hasClosed(directory, file.lastDate, options.recent.time || options.now())) return { kind: "final" };
  const scope = lookupScopeOf(sender);
  const sought = {
    key: messageKey(file.messageId, 1, sha256),
    fingerprint: fileFingerprint(file),
    lastDate: file.lastDate,
  };
  const from = options.recent.height + 1;
  const earlier = (await isMessageKnown(scope, sought.key)) && (await findPriorSubmission(scope, sought));
  if (earlier && earlier.kind !== "unknown") return earlier;

  const refusal = await sign();
  if ("kind" in refusal) return refusal;
  const failure = await submitRefusal(sender, refusal);
  if (failure) return failure;
  const first = await awaitBlocks(options, () => options.recent.findMessage(institution, sought.key, from));
  if (first && bytesEqual(first.message, refusal.hash)) return { kind: "final", height: first.height };
  const found = await findPriorSubmission(scope, sought);
  return found.kind === "unknown" ? NOT_EXECUTED_YET : found;
}

/** Asks the ledger to reject a message that has expired. A later block ends it, or has this called again. */
export async function proposeExpiry(sender: Sender, part: FilePart): Promise<void> {
  const refusal = await orUnknown(signRefusal(sender, part.file, part.part, { code: "AB03", message: REASONS.AB03 }));
  const state = stateOf(part);
  // The writer answers for this id from now on.
  if (refusal === NETTED_FILE) sender.options.store.apply(part, { kind: "lapsed" });
  if (refusal === undefined || "kind" in refusal || state.kind !== "pending") return;
  sender.options.store.apply(part, { ...state, refusal: toHex(refusal.hash) });
  await submitRefusal(sender, refusal);
}
