/** Rebuilds files from the chain, so that any gateway can report on a file that another one accepted. */

import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { messageIdHash, type PaymentRecord, readRecord } from "../../protocol/codec/payment-message.ts";
import { isPending, isRejection, receiptCode } from "../../protocol/ledger/state/receipt-codes.ts";
import {
  archiveScope,
  isMessageKnown,
  type LookupScope,
  payloadSources,
  readSettledMessage,
} from "../chain/message-lookup.ts";
import { HELD, recordCount } from "../chain/message-outcome.ts";
import { fetchMessage, type MessageWithPayload } from "../chain/private-payload-fetcher.ts";
import { debtorAgentIn, type PrivateFields, readPrivateFields } from "../iso20022/private-fields.ts";
import { uuidFromBytes } from "../iso20022/uetr.ts";
import type { StatusReason, TransactionStatus } from "../iso20022/writers/pacs002-status.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import type { ReserveCapacity } from "../runtime/http-responses.ts";
import { type FilePayment, type FileRecord, paymentsOf } from "../store/file-record.ts";
import type { MessageState } from "../store/message-state.ts";

/** Returns what a gateway would have recorded of a payment on the chain. */
export function toFilePayment(record: PaymentRecord, fields: PrivateFields): FilePayment {
  const { instructionId, endToEndId, transactionId } = fields;
  const uetr = record.refused && !record.uetr.some(Boolean) ? undefined : uuidFromBytes(record.uetr);
  const reference = !record.number && record.reference?.some(Boolean) ? uuidFromBytes(record.reference) : undefined;
  const payment = {
    instructionId,
    endToEndId,
    transactionId,
    debtorAgent: debtorAgentIn(fields),
    uetr,
    reference,
    currency: record.currency,
    valueDate: record.valueDate,
    refused: fields.reason,
  };
  return record.type ? { ...payment, kind: fields.version.slice(0, 8), statedUetr: fields.statedUetr } : payment;
}

/** Returns a settled message as a single-message file record; undefined if no gateway built it. */
export function* rebuildRecord(
  { message, items }: MessageWithPayload,
  hash: string,
): Generator<void, FileRecord | undefined> {
  const { institution, messageIdHash: idHash, expiry, count } = message.header;
  const payments: FilePayment[] = [];
  let first: ReturnType<typeof readPrivateFields>;
  for (const [at, { content }] of items?.entries() ?? []) {
    const fields = readPrivateFields(content);
    if (fields === undefined) return undefined;
    first ??= fields;
    payments.push(toFilePayment(readRecord(message.records, at), fields));
    yield;
  }
  if (first === undefined) return undefined;
  const { messageId, version, creationTime, filePayments: total = count } = first;
  const original = { ...EMPTY_RECORD.original, creationTime };
  const messages = [{ idHash: toHex(idHash), hash, count }];
  return {
    ...EMPTY_RECORD,
    original,
    institution,
    messageId,
    version,
    expiry,
    digest: hash,
    payments,
    total,
    messages,
  };
}

/** Returns the same kind of record for one message of a file that this gateway accepted. */
export function sliceRecord(record: FileRecord, part: number): FileRecord {
  const message = record.messages[part]!;
  const payments = paymentsOf(record, part);
  const { institution, messageId, version, expiry } = record;
  return {
    received: 0,
    original: { creationTime: record.original.creationTime, numberOfTransactions: undefined, controlSum: undefined },
    institution,
    messageId,
    version,
    expiry,
    digest: message.hash,
    payments,
    total: record.payments.length,
    messages: [message],
  };
}

/** A file's messages, by quorum read. */
export interface RebuiltFile {
  /** Holds the payments of the settled messages that validators serve. */
  readonly record: FileRecord;
  readonly parts: readonly MessageState[];
  /** The statuses that occur among its other payments. */
  readonly unlisted: readonly TransactionStatus["status"][];
  /** Number of the file's payments, also those in no message; undefined if validators serve none of its messages. */
  readonly total?: number | undefined;
  /** The chain has only its id. */
  readonly isNetted?: true;
  /** Payments that refusals stand for without listing them, and why the whole file was refused, if it was. */
  readonly refused?: { readonly count: number; readonly reason: StatusReason | undefined };
}

/** Returns a settled message as a file; undefined if it has not settled, `full` without capacity for its payments. */
export async function rebuildSettledMessage(
  scope: LookupScope,
  idHash: Uint8Array,
  reserveCapacity: ReserveCapacity,
): Promise<RebuiltFile | "full" | undefined> {
  const known = await readSettledMessage(scope, idHash);
  if (known === undefined) return undefined;
  const agreed = "outcome" in known ? known : undefined;
  const reasons = agreed?.outcome.reasons ?? new Uint8Array(0);
  if (agreed && !reserveCapacity(recordCount(agreed.outcome))) return "full";
  const opened = agreed && (await fetchMessage(payloadSources(scope), agreed.outcome, agreed.height, scope.timeoutMs));
  const record = opened && (await runCooperatively(rebuildRecord(opened, toHex(agreed.outcome.message))));
  const parts = [{ kind: "settled", height: Number(known.height), time: 0, reasons }] as const;
  const { standsFor = 1, reason, closed } = (opened?.items?.[0] && readPrivateFields(opened.items[0].content)) ?? {};
  if (closed) return { record: EMPTY_RECORD, parts, unlisted: [], total: 0, isNetted: true };
  if (record && standsFor !== 1) {
    const empty = { ...record, payments: [], messages: [{ ...record.messages[0]!, count: 0 }] };
    const refused = { count: standsFor, reason: standsFor === record.total ? reason : undefined };
    return { record: empty, parts, unlisted: ["RJCT"], total: record.total, refused };
  }
  if (record) return { record, parts, unlisted: [], total: record.total };
  // Without the receipts, what moved no money in the block may have been pending, and may have settled since.
  const codes = new Set(reasons.length > 0 ? reasons : ["rejected" in known && known.rejected > 0 ? HELD : 0]);
  const isOpen = (code: number) => isPending(code) || code === receiptCode("duplicate-pending");
  const unlisted = Array.from(codes, (code) => (isOpen(code) ? "PDNG" : isRejection(code) ? "RJCT" : "ACSC"));
  return { record: { ...EMPTY_RECORD, digest: toHex(idHash) }, parts, unlisted };
}

/** Consecutive unknown messages that end the search. One that was never executed leaves no id on the chain. */
const MAX_GAP = 8;

/** Returns the number of the file's next message that validators know; `missing` without a quorum. */
async function findNextPart(scope: LookupScope, messageId: string, after: number) {
  const isKnown = (offset: number) => isMessageKnown(scope, messageIdHash(messageId, after + 1 + offset));
  const known = [await isKnown(0)];
  if (known[0] === false)
    known.push(...(await Promise.all(Array.from({ length: MAX_GAP - 1 }, (_, i) => isKnown(i + 1)))));
  const offset = known.findIndex((one) => one !== false);
  if (offset < 0) return undefined;
  return known[offset] ? after + 1 + offset : "missing";
}

/** Returns undefined if neither validators nor the archive know the file, and `missing` if that is not known. */
export async function rebuildFile(scope: LookupScope, messageId: string, reserveCapacity: ReserveCapacity) {
  const archive = archiveScope(scope);
  const file = await collectMessages(scope, messageId, reserveCapacity);
  const isOpen = ({ parts }: RebuiltFile) => parts.some(({ kind }) => kind === "pending");
  if (archive === undefined || typeof file === "string") return file;
  if (file && (file.unlisted.length > 0 || file.record.payments.length === file.total)) return file;
  const archived = await collectMessages(archive, messageId, file ? () => true : reserveCapacity);
  if (typeof archived !== "object") return file ?? archived;
  // Nothing is pending in an archive: one of its reads has failed.
  if (isOpen(archived)) return file ?? "missing";
  // Validators may have forgotten a part of the file. But the archive may also lag, and have an older file of this id.
  const hashes = new Set(archived.record.messages.map(({ hash }) => hash));
  return file?.record.messages.some(({ hash }) => !hashes.has(hash)) ? file : archived;
}

async function collectMessages(
  scope: LookupScope,
  messageId: string,
  reserveCapacity: ReserveCapacity,
): Promise<RebuiltFile | "missing" | "full" | undefined> {
  const found: RebuiltFile[] = [];
  let total: number | undefined;
  for (let part = 0, listed = 0; listed !== total; ) {
    const next = await findNextPart(scope, messageId, part);
    if (next === "missing") return next;
    if (next === undefined) break;
    part = next;
    const settled = await rebuildSettledMessage(scope, messageIdHash(messageId, part), reserveCapacity);
    if (settled === "full") return settled;
    found.push(settled ?? { record: EMPTY_RECORD, parts: [{ kind: "pending" }], unlisted: ["ACTC"] });
    total ??= settled?.total;
    listed += settled?.refused?.count ?? settled?.record.payments.length ?? 0;
  }
  const [first] = found;
  if (first === undefined || first.isNetted) return first;
  const records = found.map(({ record }) => record);
  const payments = records.flatMap((one) => one.payments);
  const messages = records.flatMap((one) => one.messages);
  const expiry = records.reduce((last, one) => Math.max(last, one.expiry), 0);
  const record = { ...first.record, institution: scope.institution, messageId, expiry, payments, messages };
  return {
    record,
    total,
    refused: { count: found.reduce((sum, one) => sum + (one.refused?.count ?? 0), 0), reason: first.refused?.reason },
    parts: found.flatMap(({ parts }) => parts),
    unlisted: found.flatMap(({ unlisted }) => unlisted),
  };
}

/** Placeholder for a message whose payments are not known, and for the fields that the chain does not hold. */
export const EMPTY_RECORD: FileRecord = {
  received: 0,
  content: undefined,
  original: { creationTime: undefined, numberOfTransactions: undefined, controlSum: undefined },
  institution: 0,
  messageId: "",
  digest: "",
  version: "pacs.008.001.08",
  expiry: 0,
  payments: [],
  messages: [{ idHash: "", hash: "", count: 0 }],
};
