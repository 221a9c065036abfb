/** Receipts do not cover the second signatures of messages and sites' requests, so a range's proof does not either. */
import { setImmediate } from "node:timers/promises";
import { recoverHybridKey } from "../../lib/keys/hybrid.ts";
import { concat } from "../../protocol/codec/binary-reader-writer.ts";
import { messageSignedBytes, secondPartOf } from "../../protocol/codec/payment-message.ts";
import { maxSignatureLength } from "../../protocol/codec/signature.ts";
import type { RangeBlock } from "../../protocol/ledger/proofs/block-range-codec.ts";
import { parseTransaction } from "../../protocol/ledger/state/governance/transaction.ts";

function* uncoveredSignatures({ messages, governance }: RangeBlock) {
  for (const { signed } of messages) {
    const part = secondPartOf(signed);
    if (part) yield { signedBytes: messageSignedBytes(signed.bytes), signature: concat(signed.header.signature, part) };
  }
  for (const { transaction } of governance) {
    const parsed = parseTransaction(transaction);
    if (parsed.kind !== "ok" || parsed.value.authority !== "site") continue;
    if (parsed.value.signature.length === maxSignatureLength) yield parsed.value;
  }
}

/** Returns whether the source of these proven blocks altered a second signature: no block has an invalid one. */
export async function hasAlteredSignature(blocks: readonly RangeBlock[]): Promise<boolean> {
  for (const { signedBytes, signature } of blocks.values().flatMap(uncoveredSignatures)) {
    if (!recoverHybridKey(signedBytes, signature)) return true;
    await setImmediate();
  }
  return false;
}
