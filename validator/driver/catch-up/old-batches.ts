/**
 * Fetches the batches of a range of settled blocks from one peer. A request covers many blocks, because a chain with
 * little traffic has one small batch in each, and a round trip for every block would take hours between continents.
 */
import { type Batch, checkBatchInSteps } from "../../../protocol/codec/batch.ts";
import { type BatchPush, decodeBatches, encodeFetchBatches } from "../../../protocol/codec/peer-requests.ts";
import type { Block } from "../../../protocol/consensus/types.ts";
import { sha256 } from "../../../protocol/crypto/hash.ts";
import type { PeerName } from "../io-interfaces.ts";
import type { DriverContext } from "../options.ts";
import type { Transfer } from "./minimum-rate-transfer.ts";

/** A batch that has the wanted digest, with private payloads that nobody has checked yet. */
export interface OldBatch {
  readonly batch: Batch;
  readonly privates: BatchPush["privates"];
}

/** Returns the digests of a block's batches, each once. */
export const digestsOf = (block: Block) => [...new Set(block.body.batches.map(({ digest }) => digest))];

/**
 * Yields the batches of `digestsOf` each block, in that order. Ends early where the peer lacks one or is too slow, and
 * then returns the violation if it has sent invalid data. Holds one reply at a time.
 */
export async function* fetchOldBatches(
  { limits, runCooperatively }: Pick<DriverContext, "limits" | "runCooperatively">,
  { peer, transfer }: { readonly peer: PeerName; readonly transfer: Transfer },
  blocks: readonly Block[],
): AsyncGenerator<OldBatch, string | undefined> {
  const wanted = blocks.flatMap((block) => digestsOf(block).map((digest) => ({ digest, height: block.header.height })));
  for (let at = 0; at < wanted.length;) {
    const asked = wanted.slice(at, at + limits.replyBatches);
    const digests = asked.map(({ digest }) => digest);
    const heights = asked.map(({ height }) => height);
    const reply = await transfer("fetch-batches", encodeFetchBatches({ digests, private: true, heights }));
    const pushes = reply && decodeBatches(reply);
    if (pushes?.kind !== "ok" || pushes.value.length === 0) return undefined;
    for (const [i, { batch: bytes, privates }] of pushes.value.entries()) {
      const batch = await runCooperatively({ sender: `member ${peer}` }, checkBatchInSteps(bytes, sha256));
      if (batch.kind === "refused" || !digests.includes(batch.value.digest, i)) return "a batch that was not asked for";
      // A peer leaves out the batches that it lacks.
      if (batch.value.digest !== digests[i]) return undefined;
      yield { batch: batch.value, privates };
      at += 1;
    }
  }
  return undefined;
}
