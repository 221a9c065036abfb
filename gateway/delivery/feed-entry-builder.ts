/** Feed entries: the payments that a message credited to one institution, or the final report to its sender. */

import { hash } from "node:crypto";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { readRecord } from "../../protocol/codec/payment-message.ts";
import { currencyByNumber } from "../../protocol/ledger/currencies.ts";
import type { MessageOutcome } from "../../protocol/proto/validator/v1/validator_pb.js";
import type { Directory } from "../chain/participant-directory.ts";
import type { MessageWithPayload } from "../chain/private-payload-fetcher.ts";
import { agentName, formatTime } from "../iso20022/field-validation.ts";
import { reportVersionFor, type StatusReport, writeStatusReport } from "../iso20022/pacs002-status-writer.ts";
import { messageNameOf } from "../iso20022/pacs008-types.ts";
import { type SettledPayment, writeDelivery } from "../iso20022/pacs008-writer.ts";
import { readPrivateFields } from "../iso20022/private-fields.ts";
import { uuidFromBytes } from "../iso20022/uetr.ts";
import type { FileRecord } from "../store/file-record.ts";

export interface ChainPosition {
  readonly height: number;
  /** Block time, ms. */
  readonly time: number;
  /** Position among the block's messages that the institution sent or received, so it is the same from any source. */
  readonly position: number;
}

/** The fields are described in `http/schemas.ts`. */
export interface FeedEntry extends Omit<ChainPosition, "time"> {
  readonly kind: "pacs.008" | "pacs.002" | "delayed" | "erased";
  readonly name: string;
  readonly messageId: string;
  readonly from: string;
  readonly settled: string;
  readonly uetrs: readonly string[];
  /** Pieces of whole elements, which are generated as they are read, once. */
  readonly xml: Iterable<string>;
}

/** Builds an entry without content. */
export function buildNotice(
  kind: FeedEntry["kind"],
  sender: number,
  { height, position, time }: ChainPosition,
  directory: Directory,
): FeedEntry {
  const [from, settled] = [bicOf(directory, sender), formatTime(time)];
  return { kind, height, position, name: "", messageId: "", from, settled, uetrs: [], xml: [] };
}

export function buildReportEntry(
  file: FileRecord,
  report: StatusReport,
  at: ChainPosition,
  directory: Directory,
): FeedEntry {
  return {
    ...buildNotice("pacs.002", file.institution, at, directory),
    name: reportVersionFor(file.version),
    messageId: report.messageId,
    uetrs: file.payments.flatMap(({ uetr }) => uetr ?? []),
    xml: writeStatusReport(report),
  };
}

/** Makes the feed entry of one credited institution, in the version of pacs.008 that the payments came in. */
export function* buildDeliveryEntry(
  outcome: MessageOutcome,
  opened: MessageWithPayload,
  creditor: number,
  location: ChainPosition,
  directory: Directory,
): Generator<void, FeedEntry | undefined> {
  const payments = yield* paymentsTo(outcome, opened, creditor, directory);
  if (payments.length === 0) return undefined;
  const messageId = deliveryId(outcome.message, creditor);
  const version = payments[0]?.fields?.version ?? 8;
  const xml = writeDelivery({ messageId, time: location.time, version, payments });
  return {
    ...buildNotice("pacs.008", outcome.institution, location, directory),
    name: messageNameOf(version),
    messageId,
    uetrs: payments.map(({ uetr }) => uetr),
    xml,
  };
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
    if ((outcome.reasons[at] ?? 0) !== 0) continue;
    const record = readRecord(message.records, at);
    if (directory.accounts.get(record.creditor)?.institution !== creditor) continue;
    const item = items?.[at];
    const fields = item && readPrivateFields(item.content);
    payments.push({
      uetr: uuidFromBytes(record.uetr),
      amount: BigInt(record.amount),
      currency: currencyByNumber(record.currency) ?? { code: "XXX", digits: 0 },
      valueDate: record.valueDate,
      instructingAgent: verifiedAgent(directory, outcome.institution, fields?.instructingAgent),
      instructedAgent: verifiedAgent(directory, creditor, fields?.instructedAgent),
      fields,
    });
  }
  return payments;
}

const bicOf = ({ institutions }: Directory, institution: number): string => institutions.get(institution)?.bic ?? "";

/** Returns the agent that the sender named if it settles through the institution, else the institution's BIC. */
function verifiedAgent(directory: Directory, institution: number, named: string | undefined): string {
  return named !== undefined && directory.agent(named) === institution
    ? agentName(named)
    : bicOf(directory, institution);
}

/** True for the MsgId of a delivery. */
export const isDeliveryId = (messageId: string): boolean => /^D[0-9a-f]{34}$/.test(messageId);

/** Derives the delivery's MsgId: always the same for one message and institution. */
function deliveryId(message: Uint8Array, creditor: number): string {
  const id = hash("sha256", `delivery${toHex(message)}${creditor}`);
  return `D${id.slice(0, 34)}`;
}
