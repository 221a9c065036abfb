/** Rebuilds files from the chain, so that any gateway can report on a file that another one accepted. */
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { messageKey, readRecord } from "../../protocol/codec/payment-message.ts";
import { isMessageKnown, type LookupScope, readMessageOutcome } from "../chain/message-lookup.ts";
import { fetchMessage, type MessageWithPayload } from "../chain/private-payload-fetcher.ts";
import { debtorAgentIn, readPrivateFields } from "../iso20022/private-fields.ts";
import { uuidFromBytes } from "../iso20022/uetr.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import type { ReserveCapacity } from "../runtime/http-responses.ts";
import type { FilePayment, FileRecord } from "../store/journal-record-types.ts";
import type { MessageState } from "../store/message-state.ts";

/** Returns a settled message as a single-message file record; undefined if no gateway built it. */
export function* rebuildRecord(
  { message, items }: MessageWithPayload,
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
    payments.push({ instructionId, endToEndId, transactionId, debtorAgent: debtorAgentIn(fields), uetr });
    yield;
  }
  if (first === undefined) return undefined;
  const { messageId, version } = first;
  const messages = [{ key: toHex(key), hash, count }];
  return { ...offChainFields, institution, messageId, version, expiry, digest: hash, payments, messages };
}

/** Returns the same kind of record for one message of a file that this gateway accepted. */
export function* sliceRecord(record: FileRecord, part: number): Generator<void, FileRecord> {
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
  return { ...record, ...offChainFields, digest: message.hash, payments, messages: [message] };
}

/** Fields of a file that the chain does not hold. */
const offChainFields = {
  received: 0,
  content: undefined,
  original: { creationTime: undefined, numberOfTransactions: undefined, controlSum: undefined },
} as const;

/** A file's messages, by quorum read. */
export interface RebuiltFile {
  /** Holds the payments of settled messages only. */
  readonly record: FileRecord;
  readonly parts: readonly MessageState[];
}

/**
 * Returns a settled message as a file; undefined if it has not settled, `missing` if no validator serves it, `full`
 * without capacity for its payments.
 */
export async function rebuildSettledMessage(
  scope: LookupScope,
  key: Uint8Array,
  reserveCapacity: ReserveCapacity,
): Promise<RebuiltFile | "missing" | "full" | undefined> {
  const settled = await readMessageOutcome(scope, key);
  if (settled === undefined) return undefined;
  const { height, outcome } = settled;
  if (!reserveCapacity(outcome.settled + outcome.rejected)) return "full";
  const opened = await fetchMessage(scope.validators, outcome, height, scope.timeoutMs);
  const record = opened && (await runCooperatively(rebuildRecord(opened, toHex(outcome.message))));
  if (record === undefined) return "missing";
  return { record, parts: [{ kind: "settled", height: Number(height), time: 0, reasons: outcome.reasons }] };
}

/** Returns undefined if validators know no such file, `missing` without a quorum, otherwise as for one message. */
export async function rebuildFile(
  scope: LookupScope,
  messageId: string,
  reserveCapacity: ReserveCapacity,
): Promise<RebuiltFile | "missing" | "full" | undefined> {
  const found: RebuiltFile[] = [];
  for (;;) {
    const key = messageKey(messageId, found.length + 1);
    const settled = await rebuildSettledMessage(scope, key, reserveCapacity);
    if (settled === "missing" || settled === "full") return settled;
    const exists = settled !== undefined || (await isMessageKnown(scope, key));
    if (exists === undefined) return "missing";
    if (!exists) break;
    found.push(settled ?? { record: pendingPlaceholder, parts: [{ kind: "pending" }] });
  }
  const [first] = found;
  if (first === undefined) return undefined;
  const records = found.map(({ record }) => record);
  const [payments, messages] = [records.flatMap((one) => one.payments), records.flatMap((one) => one.messages)];
  const record = { ...first.record, institution: scope.institution, messageId, payments, messages };
  return { record, parts: found.flatMap(({ parts }) => parts) };
}

/** Placeholder for a message whose payments are not known yet. */
const pendingPlaceholder: FileRecord = {
  ...offChainFields,
  institution: 0,
  messageId: "",
  digest: "",
  version: 8,
  expiry: 0,
  payments: [],
  messages: [{ key: "", hash: "", count: 0 }],
};
