/** Feed entries: the payments that a message credited to one institution, or the final report to its sender. */

import { andThen, finished, flatMapWork, mapSliced, type Work } from "../../lib/async/slices.ts";
import { type PaymentRecord, readRecord } from "../../protocol/codec/payment-message.ts";
import type { PrivateItem } from "../../protocol/codec/private-payload.ts";
import { currencyByNumber } from "../../protocol/ledger/state/accounts/currencies.ts";
import { isReceived } from "../../protocol/ledger/state/receipt-codes.ts";
import { type Directory, shardOf } from "../chain/participant-directory.ts";
import type { MessageWithPayload } from "../chain/private-payload-fetcher.ts";
import { businessDateAt } from "../chain/settlement-date.ts";
import type { Recipient } from "../iso20022/bank-profiles.ts";
import { agentName, formatTime } from "../iso20022/field-validation.ts";
import { type Output, reportOutput, writeDelivery } from "../iso20022/output.ts";
import { readReceivedFields, usualVersionOf } from "../iso20022/received-fields.ts";
import { handleOf, type ShownIds, shownIdsOf } from "../iso20022/shown-ids.ts";
import type { SettledPayment } from "../iso20022/writers/delivery.ts";
import type { StatusReport } from "../iso20022/writers/pacs002-status.ts";
import type { ExecutedMessage, MessageContent } from "../outcomes/message-content.ts";
import { toReportedPayment, withContent } from "../outcomes/message-content.ts";
import type { SentMessage } from "../outcomes/sent-messages.ts";
import type { Row } from "../outcomes/status-report-builder.ts";
import { buildFirstReport, buildReport, outcomeOfResolution, rowAt } from "../outcomes/status-report-builder.ts";
import { type EntryTrace, withTrace } from "../tracing/deliveries.ts";
import type { Booking, ChainPosition } from "./block-places.ts";
import { deliveryId } from "./delivery-id.ts";
import { cutEntries, deliveredBytes, type Range, reportedBytes } from "./entry-size.ts";
import type { Resume } from "./feed-cursor.ts";

/** The fields are described in `http/schemas.ts`. The position is that of its last payment. */
export interface FeedEntry extends Omit<ChainPosition, "time"> {
  readonly kind:
    | Output["kind"]
    | "request"
    | "outcome"
    | "notification"
    | "funding-request"
    | "floor"
    | "ceiling"
    | "erased";
  readonly shard?: string | undefined;
  readonly name: string;
  readonly messageId: string;
  readonly from: string;
  /** Index of the institution `from`. */
  readonly sender: number;
  /** Where a reader continues. Default: at the entry's own place. */
  resume?: Resume;
  /** Number of positions that it covers, up to its own. */
  readonly span: number;
  readonly settled: string;
  readonly deadline?: string;
  readonly cycle?: string | undefined;
  readonly trace?: EntryTrace;
  readonly uetrs: readonly string[];
  readonly ids?: readonly string[] | undefined;
  /** Pieces of whole elements, which are generated as they are read, once. */
  readonly xml: Iterable<string>;
}

/** Lists every field, because each payment has two entries and merging objects by spread is slow. */
export function buildEntry(
  { kind, name, messageId, xml }: Pick<FeedEntry, keyof Output>,
  payments: readonly ShownIds[],
  sender: number,
  { height, position, time }: ChainPosition,
  directory: Directory,
): FeedEntry {
  const from = bicOf(directory, sender);
  const settled = formatTime(time);
  const shard = shardOf(directory);
  const uetrs = uetrsOf(payments);
  const ids = payments.some(hasPaymentId) ? payments.map((one) => handleOf(one) ?? "") : undefined;
  return { kind, shard, height, position, span: 1, name, messageId, from, sender, settled, uetrs, ids, xml };
}

/** Builds an entry without content. */
export const buildNotice = (
  kind: FeedEntry["kind"],
  sender: number,
  at: ChainPosition,
  directory: Directory,
): FeedEntry => buildEntry({ kind, name: "", messageId: "", xml: [] }, [], sender, at, directory);

/** `sender`: the institution whose payments the report is on. `output`: the report, if it is written already. */
export function buildReportEntry(
  { directory, to }: Pick<Bank, "directory" | "to">,
  sender: number,
  report: StatusReport,
  at: ChainPosition,
  output = reportOutput(report, to),
): FeedEntry {
  return buildEntry(output, report.transactions, sender, at, directory);
}

/** The institution that reads a feed. */
export interface Bank {
  readonly institution: number;
  readonly directory: Directory;
  readonly to: Recipient | undefined;
  /** See `entryRoomOf`. */
  readonly entryRoom: number;
}

/** Returns a booked payment with its record; undefined if the bank is not its creditor. */
export function paymentTo(
  { institution, directory }: Bank,
  { place, index, time }: Booking,
  { message, items }: MessageWithPayload,
) {
  if (index >= message.header.count) return undefined;
  const record = readRecord(message.records, index);
  if (directory.accounts.get(record.creditor)?.institution !== institution) return undefined;
  return { record, payment: toSettledPayment(record, items?.[index], place.outcome.institution, time, directory) };
}

/**
 * Delivers one message's payments to their creditor, in the message and version that they came in. `bookings` are all
 * of its place, of which the reader has the first `skipped`.
 */
export function buildDeliveries(
  bank: Bank,
  bookings: readonly Booking[],
  skipped: number,
  opened: MessageWithPayload,
): Work<FeedEntry[]> {
  const all: (SettledPayment | undefined)[] = [];
  function sizeAt(at: number): number {
    const payment = isReceived(bookings[at]!.code) ? paymentTo(bank, bookings[at]!, opened)?.payment : undefined;
    all.push(payment);
    if (payment === undefined) return 0;
    // Most messages have one payment, which need not be measured.
    return bookings.length === 1 ? 1 : deliveredBytes(payment.fields);
  }
  return buildEntries(bank, { count: bookings.length, skipped, sizeAt }, (range, sizes) => {
    const payments = all.slice(...range).filter(isDefined);
    if (payments.length === 0) return finished(undefined);
    const last = bookings[range[1] - 1]!;
    const messageId = deliveryId(last.place, bank.institution, sizes, range);
    const output = writeDelivery({ messageId, time: last.time, payments }, bank.to);
    const entry = buildEntry(output, payments, last.place.outcome.institution, last, bank.directory);
    return finished(withTrace(entry, payments));
  });
}

interface Payments {
  readonly count: number;
  /** How many of them the reader has. */
  readonly skipped: number;
  readonly sizeAt: (at: number) => number;
}

/** Measures a message's payments, cuts them into the bank's entries, and builds each. */
function buildEntries(
  { entryRoom }: Pick<Bank, "entryRoom">,
  { count, skipped, sizeAt }: Payments,
  build: (range: Range, sizes: readonly number[]) => Work<FeedEntry | undefined>,
): Work<FeedEntry[]> {
  if (count === 1 && skipped === 0) return andThen(build([0, 1], [sizeAt(0)]), (entry) => (entry ? [entry] : []));
  return buildInSteps(entryRoom, { count, skipped, sizeAt }, build);
}

function* buildInSteps(room: number, payments: Payments, build: Parameters<typeof buildEntries>[2]): Work<FeedEntry[]> {
  const sizes = yield* mapSliced(payments.count, payments.sizeAt, (all) => all);
  const entries: FeedEntry[] = [];
  for (const range of cutEntries(sizes, room, payments.skipped)) {
    const entry = yield* build(range, sizes);
    if (entry) entries.push({ ...entry, span: range[1] - range[0] });
    yield;
  }
  return entries;
}

const isDefined = <Value>(value: Value | undefined): value is Value => value !== undefined;

const hasPaymentId = ({ paymentId }: ShownIds): boolean => paymentId !== undefined;

function uetrsOf(payments: readonly ShownIds[]): readonly string[] {
  const uetrs = payments.map(({ uetr }) => uetr);
  return uetrs.every(isDefined) ? uetrs : uetrs.filter(isDefined);
}

/**
 * Reports the bookings of one message to their sender. Without its content, as after a restore, pending payments that
 * have ended are reported by their ids. `sent`: the message, if this gateway has just submitted it.
 */
export function buildFinalReports(
  bank: Bank,
  bookings: readonly Booking[],
  skipped: number,
  content: MessageContent | undefined,
  sent?: SentMessage,
): Work<FeedEntry[]> {
  const { place } = bookings[0]!;
  // Another program's message has no MsgId to report on, and a netted file has its reports in a feed of its own.
  if (!place.resolutions && (content?.file === undefined || content.file.closed)) return finished([]);
  const message = withContent(place, content ?? NO_CONTENT, place.name);
  function sizeAt(at: number): number {
    const { index, code } = bookings[at]!;
    return bookings.length === 1 ? 1 : reportedBytes(content?.payments[index], !isReceived(code));
  }
  return buildEntries(bank, { count: bookings.length, skipped, sizeAt }, ([start, end]) => {
    const { directory, to } = bank;
    const rowOf = (at: number) => bookedRow(message, bookings[start + at]!, directory);
    const building =
      place.resolutions || end - start < bookings.length
        ? flatMapWork(
            mapSliced(end - start, rowOf, (rows) => rows),
            (rows) => buildReport([message], rows),
          )
        : (sent?.reportOn(message, directory) ?? buildFirstReport([message], directory));
    return andThen(building, (report) =>
      buildReportEntry(bank, bank.institution, report, bookings[end - 1]!, sent?.write(report, to)),
    );
  });
}

const NO_CONTENT: MessageContent = { file: undefined, payments: [], lastDate: 0, keptAt: undefined };

function bookedRow(message: ExecutedMessage, { index, height, time, resolution }: Booking, directory: Directory): Row {
  if (resolution === undefined) return rowAt(message, index, directory);
  const { payment: pending, code, reasonCode } = resolution;
  const payment = message.content.payments[index] ?? toReportedPayment(readRecord(pending!.record, 0), undefined);
  const outcome = outcomeOfResolution(directory, { height, time, code, reasonCode }, payment.currency);
  return { position: index, payment, outcome, time };
}

/** Type, amount and accounts come from the record. Fields that contradict it, or could forge others, are dropped. `time`: the block's, ms. */
export function toSettledPayment(
  record: PaymentRecord,
  item: PrivateItem | undefined,
  sender: number,
  time: number,
  directory: Directory,
): SettledPayment {
  const { type = "customer-transfer" } = record;
  const fields = item && readReceivedFields(item.content, type);
  const debtorAccount = directory.accounts.get(record.debtor);
  // A funding is sent by the bank that it credits.
  const payer = type === "liquidity-transfer" ? (debtorAccount?.institution ?? sender) : sender;
  const creditorAccount = directory.accounts.get(record.creditor);
  const { uetr, paymentId } = shownIdsOf(record, fields);
  return {
    version: fields?.version ?? usualVersionOf(type),
    uetr,
    paymentId,
    amount: BigInt(record.amount),
    currency: currencyByNumber(record.currency) ?? { code: "XXX", digits: 0 },
    valueDate: businessDateAt(directory, record.currency, time) ?? record.valueDate,
    originalUetr: record.number ? uetr : undefined,
    instructingAgent: verifiedAgent(directory, payer, fields?.instructingAgent),
    instructedAgent: verifiedAgent(directory, creditorAccount?.institution ?? -1, fields?.instructedAgent),
    debtorAccount,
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
