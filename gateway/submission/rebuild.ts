/** Rebuilds files from the chain, so that any gateway can report on a file that another one took. */
import { toHex } from "../../protocol/codec/bytes.ts";
import { messageKey, readRecord } from "../../protocol/codec/payment-message.ts";
import type { Validator } from "../chain/client.ts";
import type { Directory } from "../chain/directory.ts";
import { agreedOutcome, isKnown } from "../chain/message-lookup.ts";
import { fetchMessage, type OpenedMessage } from "../chain/private-payloads.ts";
import { debtorAgentIn, readPrivateFields } from "../iso20022/private-fields.ts";
import { isUetr, uuidFromBytes } from "../iso20022/uetr.ts";
import type { TakeRoom } from "../runtime/responses.ts";
import { inTurns } from "../runtime/scheduler.ts";
import type { PartState } from "../store/message-state.ts";
import type { FilePayment, FileRecord } from "../store/records.ts";

/** Returns a settled message as the record of a file with no other messages; undefined when no gateway made it. */
export function* fileOfMessage(
  { message, items }: OpenedMessage,
  hash: string,
): Generator<void, FileRecord | undefined> {
  const { institution, messageKey: key, expiry, count } = message.header;
  const payments: FilePayment[] = [];
  let first: ReturnType<typeof readPrivateFields>;
  for (const [at, { content }] of items?.entries() ?? []) {
    const fields = readPrivateFields(content);
    if (fields === undefined) return undefined;
    first ??= fields;
    const { instructionId, endToEndId, transactionId } = fields;
    const uetr = uuidFromBytes(readRecord(message.records, at).uetr);
    const references = { instructionId, endToEndId, transactionId, debtorAgent: debtorAgentIn(fields) };
    payments.push({ ...references, uetr, uetrGiven: isUetr(uetr) });
    yield;
  }
  if (first === undefined) return undefined;
  const { messageId, version } = first;
  const messages = [{ key: toHex(key), hash, count }];
  return { ...unknown, institution, messageId, version, expiry, digest: hash, payments, messages };
}

/** Returns the same record for one message of a file that this gateway took. */
export function* partOfFile(record: FileRecord, part: number): Generator<void, FileRecord> {
  const message = record.messages[part]!;
  const from = record.messages.slice(0, part).reduce((sum, { count }) => sum + count, 0);
  const payments: FilePayment[] = [];
  let position = 0;
  for (const payment of record.payments) {
    if (payment.refused !== undefined || position++ < from) continue;
    payments.push(payment);
    if (payments.length === message.count) break;
    yield;
  }
  return { ...record, ...unknown, digest: message.hash, payments, messages: [message] };
}

/** Fields of a file that the chain does not hold. */
const unknown = {
  received: 0,
  content: undefined,
  original: { creationTime: undefined, numberOfTransactions: undefined, controlSum: undefined },
} as const;

/** A file's messages, as agreed by validators with more than the faulty power. */
export interface FileOnChain {
  /** Holds the payments of settled messages only. */
  readonly record: FileRecord;
  readonly parts: readonly PartState[];
}

/**
 * Returns a settled message as a file; undefined when it has not settled, `missing` when no validator serves it, `full`
 * without room for its payments.
 */
export async function settledMessage(
  validators: readonly Validator[],
  directory: Directory,
  institution: number,
  key: Uint8Array,
  timeoutMs: number,
  takeRoom: TakeRoom,
): Promise<FileOnChain | "missing" | "full" | undefined> {
  const settled = await agreedOutcome(validators, directory, institution, key, timeoutMs);
  if (settled === undefined) return undefined;
  const { height, outcome } = settled;
  if (!takeRoom(outcome.settled + outcome.rejected)) return "full";
  const opened = await fetchMessage(validators, outcome, height, timeoutMs);
  const record = opened && (await inTurns(fileOfMessage(opened, toHex(outcome.message))));
  if (record === undefined) return "missing";
  return { record, parts: [{ kind: "settled", height: Number(height), time: 0, reasons: outcome.reasons }] };
}

/** Returns undefined when validators know no such file, `missing` when too few tell, otherwise as for one message. */
export async function fileOnChain(
  validators: readonly Validator[],
  directory: Directory,
  institution: number,
  messageId: string,
  timeoutMs: number,
  takeRoom: TakeRoom,
): Promise<FileOnChain | "missing" | "full" | undefined> {
  const found: FileOnChain[] = [];
  for (;;) {
    const key = messageKey(messageId, found.length + 1);
    const settled = await settledMessage(validators, directory, institution, key, timeoutMs, takeRoom);
    if (settled === "missing" || settled === "full") return settled;
    const isThere = settled !== undefined || (await isKnown(validators, directory, institution, key, timeoutMs));
    if (isThere === undefined) return "missing";
    if (!isThere) break;
    found.push(settled ?? { record: unsettled, parts: [{ kind: "pending" }] });
  }
  const [first] = found;
  if (first === undefined) return undefined;
  const records = found.map(({ record }) => record);
  const [payments, messages] = [records.flatMap((one) => one.payments), records.flatMap((one) => one.messages)];
  const record = { ...first.record, institution, messageId, payments, messages };
  return { record, parts: found.flatMap(({ parts }) => parts) };
}

/** Stands for a message whose payments are not known yet. */
const unsettled: FileRecord = {
  ...unknown,
  institution: 0,
  messageId: "",
  digest: "",
  version: 8,
  expiry: 0,
  payments: [],
  messages: [{ key: "", hash: "", count: 0 }],
};
