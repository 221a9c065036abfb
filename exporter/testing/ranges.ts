/** True and forged answers of a source. */

import { readRecord } from "../../protocol/codec/payment-message.ts";
import { canonicalJson } from "../../protocol/ledger/canonical-json.ts";
import { receiptsOf } from "../../protocol/ledger/proofs/block-range.ts";
import { encodeRange } from "../../protocol/ledger/proofs/block-range-codec.ts";
import { encodeProof, proveReceipt } from "../../protocol/ledger/proofs/settlement-proof.ts";
import type { SignedChain } from "../../protocol/ledger/testing/signed-chain.ts";
import { type ExportedChain, exportedChainOf } from "../chain.ts";
import type { RangeResponse } from "../cursor.ts";

export const exportedChain = (chain: Pick<SignedChain, "genesis">, ...earlier: SignedChain[]): ExportedChain =>
  exportedChainOf({
    genesis: canonicalJson(chain.genesis),
    earlierGeneses: earlier.map(({ genesis }) => canonicalJson(genesis)),
  });

export const responseOf = (chain: SignedChain, first: number, last?: number): RangeResponse => ({
  range: encodeRange(chain.range(first, last)),
  handovers: [],
});

/** Returns the settlement proof of the payment at this position of a block, under the chain's newest header. */
export function proofOf(chain: SignedChain, height: number, position = 0): Uint8Array {
  const { blocks, proof } = chain.range(height, height);
  const receipt = proveReceipt({ ...receiptsOf(blocks[0]!), position })!;
  const parties = chain.ledger().partiesProof(readRecord(receipt.record, 0), proof.header.rootHeight)!;
  return encodeProof({ ...receipt, ...proof, parties, handovers: [] });
}
