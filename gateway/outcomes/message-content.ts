/** Reads from a message and its private items what its reports say. Nothing else goes into a report but the receipts. */

import type { Work } from "../../lib/async/slices.ts";
import { mapSliced } from "../../lib/async/slices.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import type { PaymentRecord } from "../../protocol/codec/payment-message.ts";
import { readRecord } from "../../protocol/codec/payment-message.ts";
import type { SettledMessage } from "../chain/message-lookup.ts";
import type { MessageWithPayload } from "../chain/private-payload-fetcher.ts";
import type { RecordedReferences } from "../iso20022/payment-ids.ts";
import type { Intended, PrivateFields, Recalled } from "../iso20022/private-fields.ts";
import { debtorAgentIn, readPrivateFields, refusalIn } from "../iso20022/private-fields.ts";
import type { ScreeningResult } from "../iso20022/screening-result.ts";
import { hasOwnId } from "../iso20022/shown-ids.ts";
import { uuidFromBytes } from "../iso20022/uetr.ts";
import type { StatusReason } from "../iso20022/writers/pacs002-status.ts";

/** One payment, as its sender's reports show it. */
export interface ReportedPayment extends RecordedReferences {
  /** ISO 4217 numeric code, which selects its calendar. */
  readonly currency?: number | undefined;
  /** yyyymmdd. */
  readonly valueDate?: number | undefined;
  /** Why a gateway refused it. In a message, that counts only if the receipt is `refused` too. */
  readonly refused?: StatusReason | undefined;
  /** Only of a netted payment that was refused. */
  readonly intended?: Intended | undefined;
  readonly screening?: ScreeningResult | undefined;
  /** What could not be checked before signing. */
  readonly note?: string | undefined;
  readonly recalled?: Recalled | undefined;
}

export interface MessageContent {
  /** The fields of its first item, which describe the file. Undefined if another program than a gateway wrote it. */
  readonly file: PrivateFields | undefined;
  /** One for each record. */
  readonly payments: readonly ReportedPayment[];
  /** The ledger remembers the message's id at least until this date has closed, yyyymmdd. */
  readonly lastDate: number;
  /** Present if it remembers the id for every date that a gateway accepts at this time, ms since the Unix epoch. */
  readonly keptAt: number | undefined;
}

/** A message that a block has executed, with its content. */
export interface ExecutedMessage extends SettledMessage {
  /** The message's hash, hexadecimal. */
  readonly name: string;
  readonly content: MessageContent;
}

export const withContent = (
  { height, time, outcome }: Omit<SettledMessage, "kind">,
  content: MessageContent,
  name = toHex(outcome.message),
): ExecutedMessage => ({
  kind: "settled",
  height,
  time,
  outcome,
  name,
  content,
});

/** Lists every field, because merging objects by spread is slow. */
export function toReportedPayment(record: PaymentRecord, fields: PrivateFields | undefined): ReportedPayment {
  return {
    instructionId: fields?.instructionId,
    endToEndId: fields?.endToEndId,
    transactionId: fields?.transactionId,
    debtorAgent: fields && (fields.debtorAgent ?? debtorAgentIn(fields)),
    uetr: hasOwnId(record) ? uuidFromBytes(record.uetr) : fields?.hiddenUetr,
    reference: !record.number && record.reference?.some(Boolean) ? uuidFromBytes(record.reference) : undefined,
    kind: record.type && fields?.version.slice(0, 8),
    statedUetr: fields?.statedUetr,
    currency: record.currency,
    valueDate: record.valueDate,
    refused: refusalIn(fields),
    screening: fields?.screening,
    note: fields?.note,
    recalled: fields?.recalled,
  };
}

export function readContent({ message: { header, records }, items }: MessageWithPayload): Work<MessageContent> {
  let file: PrivateFields | undefined;
  let keptAt: number | undefined;
  let lastDate = 0;
  function paymentAt(at: number): ReportedPayment {
    const record = readRecord(records, at);
    const fields = items?.[at] && readPrivateFields(items[at].content);
    if (at === 0) file = fields;
    if (at === 0 && record.keep) keptAt = header.expiry;
    lastDate = Math.max(lastDate, record.valueDate);
    return toReportedPayment(record, fields);
  }
  return mapSliced(header.count, paymentAt, (payments) => ({ file, payments, lastDate, keptAt }));
}
