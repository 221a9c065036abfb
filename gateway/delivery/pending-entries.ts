/** Feed entries about pending payments: requests for decisions, and their outcomes. */

import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { readRecord, recordLength } from "../../protocol/codec/payment-message.ts";
import { holdDeadline, maxHoldMs, pendingId } from "../../protocol/codec/pending-payment.ts";
import { HELD } from "../chain/message-outcome.ts";
import { requestIdOf } from "../chain/pending-lookup.ts";
import type { MessageWithPayload } from "../chain/private-payload-fetcher.ts";
import type { RecentBlocks } from "../chain/recent-blocks.ts";
import { formatTime } from "../iso20022/field-validation.ts";
import { writeDelivery } from "../iso20022/output.ts";
import { shownIdsOf } from "../iso20022/shown-ids.ts";
import { buildRequestReport, outcomeOfResolution } from "../outcomes/status-report-builder.ts";
import { withTrace } from "../tracing/deliveries.ts";
import type { Booking, Placed } from "./block-places.ts";
import {
  type Bank,
  buildEntry,
  buildReportEntry,
  type FeedEntry,
  paymentTo,
  toSettledPayment,
} from "./feed-entry-builder.ts";

/** False if all of a message's holds have ended, so that its payload need not be fetched. */
export const mayBeHeld = (recent: RecentBlocks, { time, outcome: { message, reasons } }: Placed): boolean =>
  Date.now() < time + maxHoldMs &&
  reasons.some((code, at) => code === HELD && !recent.resolutionOf(toHex(pendingId(message, at))));

/** Leaves out holds that have ended or are overdue. This gateway's clock only stops the asking: a block ends a hold. */
export function* buildRequests(
  bank: Bank & { readonly recent: RecentBlocks },
  bookings: readonly Booking[],
  opened: MessageWithPayload,
): Generator<void, readonly FeedEntry[]> {
  const { institution, directory, recent, to } = bank;
  const { header, records } = opened.message;
  const entries: FeedEntry[] = [];
  for (const booking of bookings) {
    yield;
    const {
      place: { outcome },
      index,
      code,
      time,
    } = booking;
    const { record, payment } = (code === HELD && paymentTo(bank, booking, opened)) || {};
    if (record === undefined || payment === undefined) continue;
    const id = pendingId(outcome.message, index);
    const deadline = holdDeadline(header.expiry, time, record);
    if (deadline <= Date.now() || recent.resolutionOf(toHex(id))) continue;
    // A view would retain the message's private data.
    const bytes = new Uint8Array(records.subarray(index * recordLength, (index + 1) * recordLength));
    recent.requested.set(toHex(id), { record: bytes, receiver: institution, reason: HELD });
    const output = writeDelivery({ messageId: requestIdOf(id, record.valueDate), time, payments: [payment] }, to);
    entries.push({
      ...withTrace(buildEntry(output, [payment], outcome.institution, booking, directory), [payment]),
      kind: "request",
      deadline: formatTime(deadline),
    });
  }
  return entries;
}

/** Without the payload, the request's id and the UETR identify each payment. */
export function* buildOutcomes(
  { directory, to }: Bank,
  bookings: readonly Booking[],
  opened: MessageWithPayload | undefined,
): Generator<void, readonly FeedEntry[]> {
  const entries: FeedEntry[] = [];
  for (const booking of bookings) {
    const { height, time, index, resolution } = booking;
    const { payment, code, reasonCode } = resolution!;
    const { id, sender } = payment!;
    const record = readRecord(payment!.record, 0);
    // Items are verified only for accounts that the directory has.
    const item = directory.accounts.has(record.creditor) ? opened?.items?.[index] : undefined;
    const { version, instructionId, endToEndId, transactionId } =
      toSettledPayment(record, item, sender, time, directory).fields ?? {};
    const references = { instructionId, endToEndId, transactionId, ...shownIdsOf(record) };
    const outcome = outcomeOfResolution(directory, { height, time, code, reasonCode }, record.currency);
    const report = buildRequestReport([requestIdOf(id, record.valueDate)], version, time, [
      { ...references, ...outcome },
    ]);
    entries.push({ ...buildReportEntry({ directory, to }, sender, report, booking), kind: "outcome" });
    yield;
  }
  return entries;
}
