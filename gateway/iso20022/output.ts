/** Chooses the messages in which a report or a delivery goes out: by the table of types and the recipient's profile. */

import { memoize } from "../../lib/memoize.ts";
import { type Recipient, USUAL_RECEIPT_VERSION } from "./bank-profiles.ts";
import { type Version, versionOf } from "./document.ts";
import { deriveMessageId, messageIdFor, type OutgoingMessage, writeBatch, writeMessage } from "./envelope.ts";
import { orderTypeOf } from "./message-table.ts";
import { pacs008 } from "./messages/pacs008.ts";
import { rejectMessage } from "./writers/admi002-reject.ts";
import type { Delivery, SettledPayment } from "./writers/delivery.ts";
import { groupReportXml, type StatusReport, transactionReportXml } from "./writers/pacs002-status.ts";
import { hasResolution, resolutionXml } from "./writers/recall-resolution.ts";
import { acknowledgementXml, receiptXml } from "./writers/receipt.ts";

/** One XML document. Name and id are those of its first message. */
export interface Output {
  /** E.g. `pacs.008`; `batch` if the root is `Batch`. */
  readonly kind: `${string}.${string}` | "batch";
  readonly name: Version;
  readonly messageId: string;
  /** An array of one string for at most one transaction. More are generated as they are read, once. */
  readonly xml: Iterable<string>;
}

const kindOf = memoize((name: Version): Output["kind"] => `${name.slice(0, 4)}.${name.slice(5, 8)}`);

function singleOutput(message: OutgoingMessage, to: Recipient | undefined): Output {
  const { version: name, messageId } = message;
  return { kind: kindOf(name), name, messageId, xml: writeMessage(message, to) };
}

/** `messageAt` is called as the XML is read: a batch may have thousands of messages. */
function outputOf(count: number, messageAt: (at: number) => OutgoingMessage, to: Recipient | undefined): Output {
  const first = messageAt(0);
  if (count <= 1) return singleOutput(first, to);
  const { version: name, messageId } = first;
  return { kind: "batch", name, messageId, xml: writeBatch(new Array(count).keys().map(messageAt), to) };
}

/** Returns the id of a batch's message, in the form of the first. */
const idAt = (id: string, at: number): string => (at === 0 ? id : deriveMessageId(id[0]!, `${id}/${at}`));

/** Returns the part of a report that is about one of its transactions, under an id of its own. */
function reportOnTransaction(report: StatusReport, at: number): StatusReport {
  const one = report.transactions[at]!;
  return { ...report, messageId: idAt(report.messageId, at), status: one.status, transactions: [one] };
}

/** Writes the report on a document: pacs.002, or the receipt that its type has instead. */
export function reportOutput(report: StatusReport, to?: Recipient): Output {
  return to ? reportInProfile(report, to) : singleOutput(reportMessage(report, to), to);
}

function reportInProfile(report: StatusReport, to: Recipient): Output {
  const { transactions } = report;
  const isSplit = to.profile.header !== undefined && transactions.length > 1;
  const messageAt = (at: number) => {
    const own = isSplit ? reportOnTransaction(report, at) : report;
    return reportMessage({ ...own, messageId: messageIdFor(to, own.messageId, report.time) }, to);
  };
  return outputOf(isSplit ? transactions.length : 1, messageAt, to);
}

const outgoing = ({ messageId, time }: StatusReport, version: Version, body: Iterable<string>): OutgoingMessage => ({
  version,
  messageId,
  time,
  body,
});

function reportMessage(report: StatusReport, to: Recipient | undefined): OutgoingMessage {
  const { messageId, time, status } = report;
  if (hasResolution(report)) return outgoing(report, "camt.029.001.09", [resolutionXml(report, to)]);
  const first = report.transactions[0];
  const type = orderTypeOf(report.version) ?? pacs008;
  const isNotice = type.recordType === "notice";
  if (to?.profile.hasFedwireReports && (isNotice || type.answer === "pacs.002")) {
    // Fedwire's pacs.002 is about a payment with a UETR. It rejects anything else by admi.002.
    const reason = first?.reason ?? report.reasons[0];
    if (status === "RJCT" && (isNotice || first?.uetr === undefined)) {
      const cause = { reason: reason?.code ?? "NARR", description: reason?.message ?? "rejected" };
      return rejectMessage({ reference: report.original.messageId, time, ...cause }, messageId);
    }
    const named = {
      ...report,
      version: report.version?.length === 15 ? report.version : versionOf(type.kind, type.usualVersion),
    };
    return isNotice
      ? outgoing(report, "admi.007.001.01", [acknowledgementXml(named)])
      : outgoing(report, "pacs.002.001.10", [transactionReportXml(named, to)]);
  }
  if (type.answer === "camt.025") {
    const version = to?.profile.receiptVersion ?? USUAL_RECEIPT_VERSION;
    return outgoing(report, version, [receiptXml(report, to?.profile)]);
  }
  if (to?.profile.header) return outgoing(report, "pacs.002.001.10", [transactionReportXml(report, to)]);
  const isNewer = to === undefined && type === pacs008 && (report.version ?? "") >= "pacs.008.001.10";
  return outgoing(report, isNewer ? "pacs.002.001.12" : "pacs.002.001.10", groupReportXml(report, to));
}

/** Writes at least one payment for its receiver, each in the version that it came in. */
export function writeDelivery({ messageId: id, time, payments }: Omit<Delivery, "version">, to?: Recipient): Output {
  const documents = splitDelivery(payments, to?.profile.header !== undefined);
  const messageAt = (at: number): OutgoingMessage => {
    const { version } = documents[at]![0]!;
    const messageId = messageIdFor(to, idAt(id, at), time);
    const body = orderTypeOf(version)!.write({ messageId, time, version, payments: documents[at]! }, to?.profile);
    return { version, messageId, time, body };
  };
  return outputOf(documents.length, messageAt, to);
}

/** A gateway puts one type into a message, but any program with a bank's key may sign a mixture. */
function splitDelivery(
  payments: readonly SettledPayment[],
  isOneEach: boolean,
): readonly (readonly SettledPayment[])[] {
  if (payments.length === 1) return [payments];
  return [...Map.groupBy(payments, ({ version }) => version)].flatMap(([version, some]) =>
    isOneEach || orderTypeOf(version)?.maxTransactions === 1 ? some.map((one) => [one]) : [some],
  );
}
