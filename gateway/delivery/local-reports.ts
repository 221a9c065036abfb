/** The places and entries of reports on messages that no block has executed. */
import { finished, type Work } from "../../lib/async/slices.ts";
import { deriveMessageId } from "../iso20022/envelope.ts";
import type { StatusReport } from "../iso20022/writers/pacs002-status.ts";
import { groupStatus } from "../outcomes/status-report-builder.ts";
import type { FileRecord } from "../store/file-record.ts";
import type { LocalReport } from "../store/idempotency-store.ts";
import { countRead } from "./block-places.ts";
import { reportedBytes } from "./entry-size.ts";
import { CURSORS_PER_BLOCK, placeOf } from "./feed-cursor.ts";
import { type Bank, buildEntries, buildReportEntry, type FeedEntry } from "./feed-entry-builder.ts";

/** `span`: the number of its positions. */
export type PlacedReport = LocalReport & { readonly span: number };

/**
 * Moves a bank's reports of whole blocks apart, so that every payment has a position. A report for
 * which its block has too few positions left, after two million payments, stays one entry.
 */
export function placeReports(reports: readonly LocalReport[]): readonly PlacedReport[] {
  const placed: PlacedReport[] = [];
  for (const ofBlock of Map.groupBy(reports, ({ height }) => height).values()) {
    const end = Number(CURSORS_PER_BLOCK) - ofBlock.length;
    let free = 0;
    for (const report of ofBlock.sort((a, b) => a.position - b.position)) {
      const position = Math.max(free, report.position);
      const span = report.count > 1 && position + report.count <= end ? report.count : 1;
      placed.push({ ...report, position, span });
      free = position + span;
    }
  }
  return placed;
}

/** Returns the entries that follow the cursor `after`. `file` has the message alone. */
export function* buildLocalEntries(
  bank: Bank,
  place: PlacedReport,
  file: FileRecord,
  report: StatusReport,
  after: bigint,
): Work<FeedEntry[]> {
  const { directory, to } = bank;
  if (place.span === 1) return [buildReportEntry(file, report, place, directory, to)];
  const count = file.payments.length;
  const skipped = countRead(place, placeOf(after));
  const sizeAt = (at: number) => reportedBytes(file.payments[at], true);
  return yield* buildEntries(bank, { count, skipped, sizeAt }, ([start, end]) => {
    const transactions = report.transactions.slice(start, end);
    const messageId = deriveMessageId("S", `${report.messageId}/${start}-${end}`);
    const excerpt = { ...report, messageId, status: groupStatus(transactions), transactions };
    const part = { ...file, payments: file.payments.slice(start, end) };
    const last = { ...place, position: place.position + end - 1 };
    return finished(buildReportEntry(part, end - start === count ? report : excerpt, last, directory, to));
  });
}
