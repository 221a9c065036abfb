/** The places and entries of reports on messages that no block has executed. */
import { reportOnTransaction } from "../iso20022/output.ts";
import type { StatusReport } from "../iso20022/writers/pacs002-status.ts";
import type { FileRecord } from "../store/file-record.ts";
import type { LocalReport } from "../store/idempotency-store.ts";
import { CURSORS_PER_BLOCK, cursorOf } from "./feed-cursor.ts";
import { type Bank, buildReportEntry, type FeedEntry } from "./feed-entry-builder.ts";

/** `span`: the number of its entries, each with a position. */
export type PlacedReport = LocalReport & { readonly span: number };

/**
 * Moves a bank's reports of whole blocks apart, so that with `isOneEach` every payment has a position. A report for
 * which its block has too few positions left, after two million payments, stays one entry.
 */
export function placeReports(reports: readonly LocalReport[], isOneEach: boolean): readonly PlacedReport[] {
  const placed: PlacedReport[] = [];
  for (const ofBlock of Map.groupBy(reports, ({ height }) => height).values()) {
    const end = Number(CURSORS_PER_BLOCK) - ofBlock.length;
    let free = 0;
    for (const report of ofBlock.sort((a, b) => a.position - b.position)) {
      const position = Math.max(free, report.position);
      const span = isOneEach && report.count > 1 && position + report.count <= end ? report.count : 1;
      placed.push({ ...report, position, span });
      free = position + span;
    }
  }
  return placed;
}

/** Returns the entries that follow the cursor `after`. `file` has the message alone. */
export function* buildLocalEntries(
  { directory, to }: Omit<Bank, "institution">,
  place: PlacedReport,
  file: FileRecord,
  report: StatusReport,
  after: bigint,
): Generator<void, FeedEntry[]> {
  if (place.span === 1) return [buildReportEntry(file, report, place, directory, to)];
  const entries: FeedEntry[] = [];
  for (const [at, payment] of file.payments.entries()) {
    const own = { ...place, position: place.position + at };
    if (cursorOf(own) <= after) continue;
    const excerpt = reportOnTransaction(report, at);
    entries.push(buildReportEntry({ ...file, payments: [payment] }, excerpt, own, directory, to));
    yield;
  }
  return entries;
}
