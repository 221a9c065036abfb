/** True and forged answers of a source. */

import { canonicalJson } from "../../protocol/ledger/canonical-json.ts";
import { encodeRange } from "../../protocol/ledger/proofs/block-range-codec.ts";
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
