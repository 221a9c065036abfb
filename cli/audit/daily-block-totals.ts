/** Finds the blocks of a day in audit trails, and counts what is in them. */

import { verifyEd25519 } from "../../lib/keys/ed25519.ts";
import { createDayBlocks, type DayCounts } from "../../protocol/audit/daily/block-counts.ts";
import type { DailySnapshot } from "../../protocol/audit/daily/snapshot.ts";
import { iterateRecordsBetween, readTrailMetadata } from "../../protocol/audit/trail/verification.ts";
import { decodeHeader } from "../../protocol/codec/block.ts";
import type { FinalityDocument } from "../../protocol/ledger/proofs/finality-proof.ts";
import { findTrailFolders, openTrailFolder } from "./trail-folders.ts";

/** Maximum validator clock skew at which the day's records are still found. */
const maxClockSkewMs = 600_000;

/** Returns an error message if no trail has all blocks of the day. `day` comes from `verifyDailySnapshot`. */
export function countDayBlocks(day: DailySnapshot, location: string): DayCounts | string {
  const [bytes = ""] = (day.finality as FinalityDocument).headers;
  const certified = decodeHeader(Buffer.from(bytes, "hex"));
  if (certified.kind === "refused") return certified.error.reason;
  const blocks = createDayBlocks();
  const since = Date.parse(day.day);
  let failure = "there is no audit trail";
  for (const folder of findTrailFolders(location)) {
    const files = openTrailFolder(folder);
    const frame = readTrailMetadata({ files, firstKey: undefined, verifySignature: verifyEd25519 });
    if ("damage" in frame) {
      failure = `${folder} is damaged: ${frame.damage.message}`;
      continue;
    }
    const size = frame.checkpoint?.size ?? 0;
    // The archive may go on for years after that day.
    const until = certified.value.time + maxClockSkewMs;
    for (const { record } of iterateRecordsBetween(files, size, since - maxClockSkewMs, until))
      blocks.addRecord(record);
    const counts = blocks.count(certified.value, day.height, since);
    if (typeof counts !== "number") return counts;
    failure = `no audit trail has block ${counts}`;
  }
  return failure;
}
