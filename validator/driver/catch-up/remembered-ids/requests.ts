/** Asks one peer for remembered ids. */
import { concat } from "../../../../protocol/codec/binary-reader-writer.ts";
import { decodeCheckpointPart, encodeFetchCheckpoint } from "../../../../protocol/codec/peer-requests.ts";
import { height as toHeight } from "../../../../protocol/consensus/types.ts";
import {
  exportedIdBytes,
  type IdCursor,
  idsPerPart,
  lastHeightOf,
  maxBlockIds,
} from "../../../../protocol/ledger/proofs/remembered-ids-verification.ts";
import { byzantine, type CheckpointCheck, none, wrongIds } from "../checkpoint-verification.ts";
import type { Transfer } from "../minimum-rate-transfer.ts";
import type { BlockRange } from "./schedule.ts";

export type Refusal = Exclude<CheckpointCheck, { kind: "verified" }>;

const partBytes = idsPerPart * exportedIdBytes;

/** Returns the next ids of blocks up to `upTo`, unverified. More may follow unless `isLast`. */
export async function requestPart(
  transfer: Transfer,
  cursor: IdCursor,
  upTo: number,
): Promise<{ readonly kind: "part"; readonly ids: Uint8Array; readonly isLast: boolean } | Refusal> {
  const request = encodeFetchCheckpoint({ height: toHeight(upTo), part: 0, ids: cursor });
  const bytes = await transfer("fetch-checkpoint", request);
  if (!bytes) return none("it stopped answering, or is too slow");
  const reply = decodeCheckpointPart(bytes);
  if (reply.kind === "refused") return byzantine("malformed", reply.error.reason);
  const { height, content: ids } = reply.value;
  if (height !== upTo) return none("it has dropped the checkpoint's oldest ids");
  if (ids.length > partBytes) return byzantine("malformed", "more remembered ids than a reply may have");
  return { kind: "part", ids, isLast: ids.length < partBytes };
}

/**
 * Returns the ids of whole blocks, unverified: those of the range or, if they do not fit one reply, those up to the
 * block in which that reply ends. So a peer cannot pass off fewer ids than a reply holds as all that it could send.
 */
export async function requestBlocks(
  transfer: Transfer,
  { above, upTo: wanted }: BlockRange,
  isNeeded: () => boolean,
): Promise<{ readonly kind: "blocks"; readonly ids: Uint8Array; readonly upTo: number } | Refusal> {
  const parts: Uint8Array[] = [];
  let upTo = wanted;
  for (let skip = 0; skip <= idsPerPart + maxBlockIds; skip += idsPerPart) {
    if (!isNeeded()) return none("another peer has given these ids");
    const part = await requestPart(transfer, { above, skip }, upTo);
    if (part.kind !== "part") return part;
    parts.push(part.ids);
    if (part.isLast) return { kind: "blocks", ids: skip === 0 ? part.ids : concat(...parts), upTo };
    if (skip === 0) upTo = lastHeightOf(part.ids, wanted);
    if (upTo <= above) return wrongIds("ids out of order, or of no block");
  }
  return wrongIds("more ids than a block can have");
}
