/** Both ends of `fetch-outcome`, for a block with so many resolutions or closing balances that no reply holds them. */
import { concat, createReader, createWriter } from "../../../protocol/codec/binary-reader-writer.ts";
import { height as toHeight } from "../../../protocol/consensus/types.ts";
import type { Store } from "../../storage/types.ts";
import type { Transfer } from "./minimum-rate-transfer.ts";

/** Above any block's: 6 MB for its messages, 15 MB of resolutions, 13 MB of closing balances. */
const maxOutcomeBytes = 40 << 20;
const maxParts = 64;

export async function serveOutcome(store: Pick<Store, "outcome">, request: Uint8Array, partBytes: number) {
  const input = createReader(request);
  const height = input.u64();
  const offset = input.u32();
  if (input.failed || input.remaining > 0) throw new Error("the request names no outcome");
  const outcome = await store.outcome(toHeight(height));
  if (!outcome) throw new Error("the block is not kept here");
  return outcome.subarray(offset, offset + partBytes);
}

/** Returns the peer's claim, unverified; undefined if the peer fails, or sends more than an outcome can have. */
export async function fetchOutcome(transfer: Transfer, height: number): Promise<Uint8Array | undefined> {
  const parts: Uint8Array[] = [];
  for (let offset = 0; offset <= maxOutcomeBytes && parts.length < maxParts;) {
    const out = createWriter(12);
    out.u64(height);
    out.u32(offset);
    const part = await transfer("fetch-outcome", out.finish());
    if (!part?.length) return part && concat(...parts);
    parts.push(part);
    offset += part.length;
  }
  return undefined;
}
