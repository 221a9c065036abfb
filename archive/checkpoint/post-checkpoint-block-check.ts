/** Checks that the blocks after a checkpoint follow it and are final, before any is executed. */
import { parseBatch } from "../../protocol/codec/batch.ts";
import type { Block, Certificate, Height, Verified } from "../../protocol/consensus/types.ts";
import type { MemberKeys } from "../../protocol/crypto/bls.ts";
import { verifyFinalization } from "../../protocol/crypto/quorum-certificate-verification.ts";

/** Consecutive blocks after the checkpoint. A certificate finalizes the last, whose header names the root at `to`. */
export interface Tail {
  readonly blocks: readonly Block[];
  readonly finalization: Verified<Certificate>;
  readonly to: Height;
}

export type TailCheck =
  { readonly kind: "tail"; readonly tail: Tail } | { readonly kind: "forged"; readonly reason: string };

const forged = (reason: string): TailCheck => ({ kind: "forged", reason });

/** `keys` are those of the epoch of the checkpoint's proof. */
export function checkTail(
  keys: MemberKeys,
  height: Height,
  { blocks, certificate, to }: Omit<Tail, "finalization"> & { readonly certificate: Certificate },
): TailCheck {
  const { chainId, epoch } = keys.config;
  for (const [i, { header }] of blocks.entries()) {
    if (header.chainId !== chainId || header.epoch !== epoch)
      return forged("a block above is of another chain or epoch");
    if (header.height !== height + 1 + i)
      return forged(`block ${header.height} stands where ${height + 1 + i} belongs`);
    const before = blocks[i - 1];
    if (before && header.parent !== before.hash) return forged(`block ${header.height} is not on the one before it`);
  }
  const last = blocks.at(-1);
  if (!last || to <= height || last.header.rootHeight !== to) return forged("no block above names a later root");
  const finalization = verifyFinalization(keys, last, certificate);
  return finalization
    ? { kind: "tail", tail: { blocks, finalization, to } }
    : forged("no finalization makes the last block above final");
}

/** True when the bytes are the batch that the block names. */
export function isBatchOf(block: Block, index: number, bytes: Uint8Array): boolean {
  const parsed = parseBatch(bytes);
  return parsed.kind === "ok" && parsed.value.digest === block.body.batches[index]?.digest;
}
