/** Copies final blocks from the log to the history, and then drops them from the log. */
import { type Digest, height as toHeight } from "../../../protocol/consensus/types.ts";
import { decidedMessages, decodeOutcome } from "../../../protocol/ledger/block-outcome.ts";
import type { Part } from "../history/block-file.ts";
import type { History } from "../history/block-store.ts";
import { StorageFaultError } from "../storage-errors.ts";
import type { LiveRecords, LogIndex, SettledRow } from "./log-index.ts";
import { batchPrefix, encodeEntry, finalPrefix, outcomePrefix, privatePrefix, recordKind } from "./record-codec.ts";
import type { Log } from "./segmented-log.ts";

/** Copies settled blocks below the height that the history lacks. Durable when it resolves. */
export async function archiveSettledBlocks(
  log: Log,
  contents: LogIndex,
  history: History,
  below: number,
): Promise<void> {
  try {
    for (const row of contents.settledBelow(below, (at) => !history.has(at))) {
      const [final, block, outcome] = await log.readAll([
        { location: row.final, kind: recordKind.final },
        { location: row.block, kind: recordKind.block },
        { location: row.outcome, kind: recordKind.outcome },
      ]);
      const kept = {
        height: row.height,
        block: block!,
        finalization: final!.subarray(finalPrefix),
        outcome: outcome!.subarray(outcomePrefix),
      };
      await history.add(kept, readParts(log, contents, row, kept.outcome), 1);
    }
    await history.flush(1);
  } catch (error) {
    // On a full disk old blocks are lost, but voting goes on.
    if (!(error instanceof StorageFaultError && error.fault.kind === "no-space")) throw error;
  }
}

/** Maximum size of private payloads in memory at once, unless a single one is larger. */
const maxBufferedBytes = 4 << 20;

/**
 * Yields a block's batches, and the private payloads of the messages that it decided, which stay sealed. Other blocks
 * may repeat the messages, but lookups never go there.
 */
async function* readParts(log: Log, contents: LogIndex, row: SettledRow, outcome: Uint8Array): AsyncGenerator<Part> {
  for (const { digest, location } of row.batches)
    yield { name: digest, bytes: (await log.read(location, recordKind.batch)).subarray(batchPrefix) };
  const read = decodeOutcome(outcome, "none");
  const decided = read.kind === "ok" ? decidedMessages(read.value) : [];
  const privates = decided.flatMap((message) => {
    const location = contents.privateAt(message);
    return location ? [{ message, location, kind: recordKind.private }] : [];
  });
  while (privates.length > 0) {
    let size = 0;
    const rest = privates.findIndex(({ location }) => {
      size += location.length;
      return size > maxBufferedBytes;
    });
    const next = privates.splice(0, rest < 0 ? privates.length : Math.max(1, rest));
    const payloads = await log.readAll(next);
    for (const [i, { message }] of next.entries()) yield { name: message, bytes: payloads[i]!.subarray(privatePrefix) };
  }
}

/** Largest share of segments that is rewritten to drop them. Those with more needed bytes stay for now. */
const maxRewriteRatio = 0.5;

/**
 * Returns whether at most half of the oldest segments is needed, for some number of them. One alone does not decide:
 * with batches that blocks order again and again a faulty leader could keep it, and all that come after it, for ever.
 */
function shouldCompact(log: Log, contents: LogIndex, below: number, grace: number): boolean {
  const end = contents.finalAt(toHeight(below))?.location.segment ?? log.newest;
  let needed = 0;
  let all = 0;
  for (let segment = log.lowest; segment < log.newest; segment++) {
    needed += bytesOf(contents.liveRecords(segment, below, grace));
    all += log.segmentLength(segment);
    if (needed <= maxRewriteRatio * all) return true;
    // From here on everything is needed.
    if (segment >= end) return false;
  }
  return false;
}

const bytesOf = ({ records }: LiveRecords): number => records.reduce((sum, { location }) => sum + location.length, 0);

/**
 * Drops the log's oldest segments and rewrites those of their records that are still needed. `grace`: number of blocks
 * for which a batch in no final block is kept. `waiting`: batches that are kept for as long as they wait for a block.
 */
export async function compactLog(
  log: Log,
  contents: LogIndex,
  below: number,
  grace: number,
  waiting: Iterable<Digest>,
): Promise<void> {
  for (const digest of waiting) contents.touchBatch(digest, "after");
  // Records may become needed while others are rewritten, so the segment is checked again. After the last round the
  // next pruning continues.
  for (let passes = 0; log.lowest < log.newest && passes < 1_000; passes++) {
    const segment = log.lowest;
    const needed = contents.liveRecords(segment, below, grace);
    const isMostlyNeeded = bytesOf(needed) > maxRewriteRatio * log.segmentLength(segment);
    if (isMostlyNeeded && !shouldCompact(log, contents, below, grace)) return;
    await rewrite(log, needed);
    const left = contents.liveRecords(segment, below, grace);
    if (left.records.length + left.kept.length > 0) continue;
    contents.dropSegment(segment, below);
    await log.dropBelow(segment + 1);
  }
}

async function rewrite(log: Log, needed: ReturnType<LogIndex["liveRecords"]>): Promise<void> {
  for (const { kind, location, move } of needed.records) {
    const payload = await log.read(location, recordKind[kind]);
    await log.commit([{ kind: recordKind[kind], payload: [payload] }], ([to]) => move(to!));
  }
  const kept = needed.kept.map(({ entry }) => encodeEntry(entry, 0));
  await log.commit(kept, (locations) => {
    for (const [i, row] of needed.kept.entries()) row.segment = locations[i]!.segment;
  });
}
