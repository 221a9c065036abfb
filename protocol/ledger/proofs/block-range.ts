/** Verifies block ranges: that the chain executed exactly these messages and transactions at these heights. */

import { sha256 } from "@noble/hashes/sha2.js";
import { bytesEqual, toHex } from "../../codec/binary-reader-writer.ts";
import { spanPaths } from "../../codec/merkle.ts";
import { messageHash } from "../../codec/payment-message.ts";
import { transactionHash } from "../state/governance/transaction.ts";
import { chainSources, noChainReceipts } from "../trees/chain-receipts.ts";
import { historyLeaf, indexInEra } from "../trees/receipt-history-tree.ts";
import { idsDigest, receiptLeaves, receiptSource, receiptsRoot } from "../trees/receipt-tree.ts";
import { type BlockRange, decodeRange, type RangeBlock } from "./block-range-codec.ts";
import { checkStateProof, type TrustAnchor, verifySettledHeader } from "./settlement-proof.ts";
import type { Handover } from "./settlement-proof-codec.ts";
import type { VerifierClock } from "./trust-anchor.ts";
import { type Refused, refuse, type TrustedSet } from "./validator-set-handover.ts";

/** Returns the data from which a block's receipts are computed. */
export function receiptsOf({ height, time, messages, governance, ...made }: RangeBlock) {
  return {
    height,
    time,
    messages: [
      ...messages.map(({ signed, codes }) => receiptSource(signed, messageHash(signed.bytes), codes)),
      ...chainSources(made),
    ],
    governance: governance.map(({ transaction, granted }) => ({
      hash: transactionHash(transaction),
      granted,
      reason: "",
    })),
  };
}

/** Returns a block's leaf in the history, 32 bytes. */
export function blockLeaf(block: RangeBlock): Uint8Array {
  const { messages, governance } = receiptsOf(block);
  return historyLeaf(receiptsRoot(receiptLeaves(messages, governance, block)), idsDigest(messages));
}

/** Returns the history leaves of all heights of a range, 32 bytes each. */
export function rangeLeaves({ first, last, blocks }: Pick<BlockRange, "first" | "last" | "blocks">): Uint8Array {
  const empty = blockLeaf({ height: 0, time: 0, messages: [], governance: [], ...noChainReceipts });
  const leaves = new Uint8Array(32 * (last - first + 1));
  for (let at = 0; at < leaves.length; at += 32) leaves.set(empty, at);
  for (const block of blocks) leaves.set(blockLeaf(block), 32 * (block.height - first));
  return leaves;
}

export interface ProvenRange {
  readonly kind: "proven";
  readonly range: BlockRange;
  /** Result of `rangeLeaves`. */
  readonly leaves: Uint8Array;
  /** The set that signed, from which the next range can be verified. */
  readonly trusted: TrustedSet;
}

/**
 * Verifies a range. `handovers` lead from the anchor's set towards that of the range's header. The caller checks that
 * `first` is the height that it asked for. `firstChainId`: for a restored chain, its ancestor that began at height 1.
 */
export function verifyRange(
  bytes: Uint8Array,
  handovers: readonly Handover[],
  anchor: TrustAnchor,
  clock: VerifierClock,
  firstChainId: string = anchor.config.chainId,
): ProvenRange | Refused {
  const parsed = decodeRange(bytes);
  if (parsed.kind === "refused") return refuse(parsed.error.reason);
  const range = parsed.value;
  const { first, last, firstPath, genesis, proof } = range;
  const genesisHash = first === 1 ? firstChainId : anchor.config.chainId;
  if ((first === 1 || genesis.length > 0) && toHex(sha256(genesis)) !== genesisHash)
    return refuse("its genesis document is not the chain's");
  const leaves = rangeLeaves(range);
  const pathOf = spanPaths(leaves, indexInEra(first), firstPath, proof.history.era);
  if (!bytesEqual(pathOf(indexInEra(first)), firstPath) || !bytesEqual(pathOf(indexInEra(last)), proof.history.era))
    return refuse("its blocks are not those of the history");
  const broken = checkStateProof(leaves.subarray(-32), last, proof);
  if (broken !== undefined) return refuse(broken);
  const trusted = verifySettledHeader(proof, handovers, anchor, clock);
  return trusted.kind === "refused" ? trusted : { kind: "proven", range, leaves, trusted };
}
