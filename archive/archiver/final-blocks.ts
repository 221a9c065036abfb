/** Checks the final blocks that come with a range, so that no validator or other archiver can spoil a later restore. */

import { bytesEqual } from "../../protocol/codec/binary-reader-writer.ts";
import { encodeCertificate } from "../../protocol/codec/certificate.ts";
import type { FollowedChain } from "../../protocol/crypto/followed-chain.ts";
import { signatureChecks } from "../../protocol/crypto/set-signature-checks.ts";
import type { BlockRange } from "../../protocol/ledger/proofs/block-range-codec.ts";
import { decodeFinalBlocks, maxTrailingBlocks } from "../../protocol/ledger/proofs/final-blocks.ts";
import type { Handover } from "../../protocol/ledger/proofs/settlement-proof-codec.ts";
import {
  finalizes,
  genesisAnchor,
  parseHandoverSet,
  trustedSetOf,
} from "../../protocol/ledger/proofs/validator-set-handover.ts";

/**
 * Returns whether the bytes are the range's blocks, and lead to one that a quorum has finalized. `range` and
 * `handovers`, which ascend by epoch, must be verified.
 */
export function areBlocksOfRange(
  bytes: Uint8Array,
  { first, last, proof }: BlockRange,
  handovers: readonly Handover[],
  { genesis, chainId }: FollowedChain,
): boolean {
  const blocks = decodeFinalBlocks(bytes) ?? [];
  const { block, finalization } = blocks.at(-1) ?? {};
  if (blocks[0]?.block.header.height !== first || !block || !finalization) return false;
  const { header } = block;
  if (header.height < last || header.height > last + maxTrailingBlocks || !finalizes(header, finalization))
    return false;
  if (bytesEqual(encodeCertificate(finalization), encodeCertificate(proof.finalization))) return true;
  // The archive drops the handovers that change no key, so the set of an earlier epoch stands for the block's.
  const handover = handovers.findLast((each) => each.header.epoch <= header.epoch);
  const set = handover ? parseHandoverSet(handover) : genesisAnchor(genesis, chainId, signatureChecks).set;
  if (!set) return false;
  const { config } = trustedSetOf({ ...set, epoch: header.epoch }, { ...header, chainId });
  return signatureChecks.verifyCertificate(finalization, config);
}
