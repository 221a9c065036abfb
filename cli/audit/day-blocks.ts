/** Finds the blocks of a day in audit trails, and counts what is in them. */

import { verifyEd25519 } from "../../lib/keys/ed25519.ts";
import type { Day } from "../../protocol/audit/day.ts";
import { createDayBlocks, type DayCounts } from "../../protocol/audit/day-blocks.ts";
import { readFrame, recordsBetween } from "../../protocol/audit/verify.ts";
import { decodeHeader } from "../../protocol/codec/block.ts";
import type { FinalityDocument } from "../../protocol/ledger/proof-finality.ts";
import { openTrailFolder, trailsBelow } from "./trails.ts";

/** Greatest error of a validator's clock that still finds the day's records, in ms. */
const clocksOff = 600_000;

/** Returns the reason as a sentence if no trail has all blocks of the day. `day` comes from `readDay`. */
export function countsOf(day: Day, place: string): DayCounts | string {
  const [bytes = ""] = (day.finality as FinalityDocument).headers;
  const certified = decodeHeader(Buffer.from(bytes, "hex"));
  if (certified.kind === "refused") return certified.error.reason;
  const blocks = createDayBlocks();
  const since = Date.parse(day.day);
  let lacking = "there is no audit trail";
  for (const folder of trailsBelow(place)) {
    const files = openTrailFolder(folder);
    const frame = readFrame({ files, firstKey: undefined, verifySignature: verifyEd25519 });
    if ("damage" in frame) {
      lacking = `${folder} is damaged: ${frame.damage.message}`;
      continue;
    }
    const size = frame.checkpoint?.size ?? 0;
    // The archive may go on for years after that day.
    const until = certified.value.time + clocksOff;
    for (const { record } of recordsBetween(files, size, since - clocksOff, until)) blocks.heed(record);
    const counts = blocks.count(certified.value, day.height, since);
    if (typeof counts !== "number") return counts;
    lacking = `no audit trail has block ${counts}`;
  }
  return lacking;
}
