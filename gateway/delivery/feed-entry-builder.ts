/** Feed entries: the payments that a message credited to one institution, or the final report to its sender. */

import { hash } from "node:crypto";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { type PaymentRecord, readRecord } from "../../protocol/codec/payment-message.ts";
import type { PrivateItem } from "../../protocol/codec/private-payload.ts";
import { currencyByNumber } from "../../protocol/ledger/accounts/currencies.ts";
import { isReceived } from "../../protocol/ledger/payments/receipt-codes.ts";
import type { MessageOutcome } from "../../protocol/proto/validator/v1/validator_pb.js";
import { receiptAt } from "../chain/message-outcome.ts";
import type { Directory } from "../chain/participant-directory.ts";
import type { MessageWithPayload } from "../chain/private-payload-fetcher.ts";
import { isProfileId, type Recipient } from "../iso20022/bank-profiles.ts";
import { agentName, formatTime } from "../iso20022/field-validation.ts";
import { type Output, reportOutput, writeDelivery } from "../iso20022/output.ts";
import { readPrivateFields } from "../iso20022/private-fields.ts";
import { isDeliverable, usualVersionOf } from "../iso20022/received-fields.ts";
import { uuidFromBytes } from "../iso20022/uetr.ts";
import type { SettledPayment } from "../iso20022/writers/delivery.ts";
import type { StatusReport } from "../iso20022/writers/pacs002-status.ts";
import type { FileRecord } from "../store/file-record.ts";
import type { Resume } from "./feed-cursor.ts";

export interface ChainPosition {
  readonly height: number;
  /** Block time, ms. */
  readonly time: number;
  /** Position among the block's messages that the institution sent or received, so it is the same from any source. */
  readonly position: number;
}

/** The fields are described in `http/schemas.ts`. */
export interface FeedEntry extends Omit<ChainPosition, "time"> {
  readonly kind: Output["kind"] | "request" | "outcome" | "delayed" | "erased";
  readonly name: string;
  readonly messageId: string;
  readonly from: string;
  /** Index of the institution `from`. */
  readonly sender: number;
  /** Where a reader continues. Default: at the entry's own place. */
  readonly resume?: Resume;
  readonly settled: string;
  readonly deadline?: string;
  readonly uetrs: readonly string[];
  /** Pieces of whole elements, which are generated as they are read, once. */
  readonly xml: Iterable<string>;
}

/** Lists every field, because each payment has two entries and merging objects by spread is slow. */
export function buildEntry(
  { kind, name, messageId, xml }: Pick<FeedEntry, keyof Output>,
  uetrs: readonly string[],
  sender: number,
  { height, position, time }: ChainPosition,
  directory: Directory,
): FeedEntry {
  const from = bicOf(directory, sender);
  const settled = formatTime(time);
  return { kind, height, position, name, messageId, from, sender, settled, uetrs, xml };
}

/** Builds an entry without content. */
export const buildNotice = (
  kind: FeedEntry["kind"],
  sender: number,
  at: ChainPosition,
  directory: Directory,
): FeedEntry => buildEntry({ kind, name: "", messageId: "", xml: [] }, [], sender, at, directory);

export function buildReportEntry(
  file: FileRecord,
  report: StatusReport,
  at: ChainPosition,
  directory: Directory,
  to?: Recipient,
): FeedEntry {
  // Other gateways know the creation time only for a bank with a profile, and all must write the same entry.
  const original = to ? report.original : { ...report.original, creationTime: undefined };
  const uetrs = file.payments.flatMap(({ uetr }) => uetr ?? []);
  const isExcerpt = report.transactions.length < (file.total ?? 0);
  const output = reportOutput(isExcerpt ? { ...report, original, isExcerpt } : { ...report, original }, to);
  return buildEntry(output, uetrs, file.institution, at, directory);
}

/** Makes the feed entry of one receiving institution, in the message and version that the payments came in. */
export function* buildDeliveryEntry(
  outcome: MessageOutcome,
  opened: MessageWithPayload,
  creditor: number,
  location: ChainPosition,
  directory: Directory,
  to?: Recipient,
): Generator<void, FeedEntry | undefined> {
  const payments = yield* paymentsTo(outcome, opened, creditor, directory);
  if (payments.length === 0) return undefined;
  const messageId = deliveryId(outcome.message, creditor, location);
  const output = writeDelivery({ messageId, time: location.time, payments }, to);
  const uetrs = payments.map(({ uetr }) => uetr);
  return buildEntry(output, uetrs, outcome.institution, location, directory);
}

function* paymentsTo(
  outcome: MessageOutcome,
  { message, items }: MessageWithPayload,
  creditor: number,
  directory: Directory,
): Generator<void, readonly SettledPayment[]> {
  const payments: SettledPayment[] = [];
  for (let at = 0; at < message.header.count; at++) {
    yield;
    if (!isReceived(receiptAt(outcome, at))) continue;
    const record = readRecord(message.records, at);
    if (directory.accounts.get(record.creditor)?.institution !== creditor) continue;
    payments.push(toSettledPayment(record, items?.[at], outcome.institution, directory));
  }
  return payments;
}

/** Type, amount and accounts come from the record. Fields that contradict it, or could forge others, are dropped. */
export function toSettledPayment(
  record: PaymentRecord,
  item: PrivateItem | undefined,
  sender: number,
  directory: Directory,
): SettledPayment {
  const { type = "customer-transfer" } = record;
  const read = item && readPrivateFields(item.content);
  const fields = read && isDeliverable(read, type) ? read : undefined;
  const creditorAccount = directory.accounts.get(record.creditor);
  return {
    version: fields?.version ?? usualVersionOf(type),
    uetr: uuidFromBytes(record.uetr),
    amount: BigInt(record.amount),
    currency: currencyByNumber(record.currency) ?? { code: "XXX", digits: 0 },
    valueDate: record.valueDate,
    instructingAgent: verifiedAgent(directory, sender, fields?.instructingAgent),
    instructedAgent: verifiedAgent(directory, creditorAccount?.institution ?? -1, fields?.instructedAgent),
    debtorAccount: directory.accounts.get(record.debtor),
    creditorAccount,
    fields,
  };
}

const bicOf = ({ institutions }: Directory, institution: number): string => institutions.get(institution)?.bic ?? "";

/** Returns the agent that the sender named if it settles through the institution, else the institution's BIC. */
function verifiedAgent(directory: Directory, institution: number, named: string | undefined): string {
  return named !== undefined && directory.agent(named) === institution
    ? agentName(named)
    : bicOf(directory, institution);
}

/** True for the MsgId of a delivery. */
export const isDeliveryId = (messageId: string): boolean => /^D[0-9a-f]{34}$/.test(messageId) || isProfileId(messageId);

/** Derives the delivery's MsgId: always the same for one message, institution and place. Pending payments come later. */
function deliveryId(message: Uint8Array, creditor: number, { height, position }: ChainPosition): string {
  const id = hash("sha256", `delivery${toHex(message)}${creditor}/${height}/${position}`);
  return `D${id.slice(0, 34)}`;
}
