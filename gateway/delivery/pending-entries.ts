/** Feed entries about pending payments: requests for decisions, and both banks' final reports. */

import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { type PaymentRecord, readRecord, recordLength } from "../../protocol/codec/payment-message.ts";
import { holdDeadline, maxHoldMs, pendingId } from "../../protocol/codec/pending-payment.ts";
import { HELD } from "../chain/message-outcome.ts";
import type { Directory } from "../chain/participant-directory.ts";
import { requestIdOf } from "../chain/pending-lookup.ts";
import type { MessageWithPayload } from "../chain/private-payload-fetcher.ts";
import type { RecentBlocks } from "../chain/recent-blocks.ts";
import type { Recipient } from "../iso20022/bank-profiles.ts";
import { formatTime } from "../iso20022/field-validation.ts";
import { writeDelivery } from "../iso20022/output.ts";
import { uuidFromBytes } from "../iso20022/uetr.ts";
import type { FileRecord } from "../store/file-record.ts";
import { EMPTY_RECORD } from "../submission/rebuild-file-from-chain.ts";
import { buildRequestReport, buildResolutionReport, outcomeOfResolution } from "../submission/status-report-builder.ts";
import type { Placed } from "./block-places.ts";
import { buildNotice, buildReportEntry, type FeedEntry, toSettledPayment } from "./feed-entry-builder.ts";

interface Creditor {
  readonly institution: number;
  readonly directory: Directory;
  readonly recent: RecentBlocks;
  readonly to: Recipient | undefined;
}

/** False if all of a message's holds have ended, so that its payload need not be fetched. */
export const mayBeHeld = (recent: RecentBlocks, { time, outcome: { message, reasons } }: Placed): boolean =>
  Date.now() < time + maxHoldMs &&
  reasons.some((code, at) => code === HELD && !recent.resolutionOf(toHex(pendingId(message, at))));

/** Leaves out holds that have ended or are overdue. This gateway's clock only stops the asking: a block ends a hold. */
export function* buildRequests(
  { institution, directory, recent, to }: Creditor,
  place: Placed,
  opened: MessageWithPayload,
): Generator<void, readonly FeedEntry[]> {
  const { outcome } = place;
  const { header, records } = opened.message;
  const entries: FeedEntry[] = [];
  for (const [at, code] of outcome.reasons.entries()) {
    yield;
    const record = readRecord(records, at);
    if (code !== HELD || directory.accounts.get(record.creditor)?.institution !== institution) continue;
    const id = pendingId(outcome.message, at);
    const deadline = holdDeadline(header.expiry, place.time, record);
    if (deadline <= Date.now() || recent.resolutionOf(toHex(id))) continue;
    // A view would retain the message's private data.
    const bytes = new Uint8Array(records.subarray(at * recordLength, (at + 1) * recordLength));
    recent.requested.set(toHex(id), { record: bytes, receiver: institution, reason: HELD });
    const payment = toSettledPayment(record, opened.items?.[at], outcome.institution, directory);
    entries.push({
      ...buildNotice("request", outcome.institution, { ...place, position: place.position + at }, directory),
      ...writeDelivery({ messageId: requestIdOf(id, record.valueDate), time: place.time, payments: [payment] }, to),
      kind: "request",
      uetrs: [payment.uetr],
      deadline: formatTime(deadline),
    });
  }
  return entries;
}

/** Without the payload, the request's id and the UETR identify each payment. */
export function* buildOutcomes(
  { directory, to }: Creditor,
  { height, time, position, resolutions = [] }: Placed,
  opened: MessageWithPayload | undefined,
): Generator<void, readonly FeedEntry[]> {
  const entries: FeedEntry[] = [];
  for (const [at, { payment, code, reasonCode }] of resolutions.entries()) {
    const { id, index, sender } = payment!;
    const record = readRecord(payment!.record, 0);
    // Items are verified only for accounts that the directory has.
    const item = directory.accounts.has(record.creditor) ? opened?.items?.[index] : undefined;
    const { version, instructionId, endToEndId, transactionId } =
      toSettledPayment(record, item, sender, directory).fields ?? {};
    const references = { instructionId, endToEndId, transactionId, uetr: uuidFromBytes(record.uetr) };
    const outcome = outcomeOfResolution(directory, { height, time, code, reasonCode }, record.currency);
    const report = buildRequestReport([requestIdOf(id, record.valueDate)], version, time, [
      { ...references, ...outcome },
    ]);
    const file = { ...EMPTY_RECORD, institution: sender, version: report.version, payments: [references] };
    entries.push({
      ...buildReportEntry(file, report, { height, time, position: position + at }, directory, to),
      kind: "outcome",
    });
    yield;
  }
  return entries;
}

/** Reports to the sender. Without the message's `file`, as after a restore, the payments have only their keys. */
export function* buildResolutionEntry(
  file: FileRecord | undefined,
  place: Placed,
  directory: Directory,
  to: Recipient | undefined,
): Generator<void, FeedEntry> {
  const {
    outcome: { institution, message },
    resolutions = [],
  } = place;
  const fromRecord = ({ uetr, currency }: PaymentRecord) => ({ uetr: uuidFromBytes(uetr), currency });
  const payments = resolutions.map(
    ({ payment }) => file?.payments[payment!.index] ?? fromRecord(readRecord(payment!.record, 0)),
  );
  const resolved = {
    ...(file ?? { ...EMPTY_RECORD, institution, messageId: "NOTPROVIDED", digest: toHex(message) }),
    payments,
  };
  return buildReportEntry(
    resolved,
    yield* buildResolutionReport(resolved, resolutions, place, directory),
    place,
    directory,
    to,
  );
}
