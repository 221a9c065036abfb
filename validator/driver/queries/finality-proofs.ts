/**
 * Proves that a block is final, however old. Members are compared by these proofs, because a forked chain has two final
 * blocks at one height.
 */
import type { Header } from "../../../protocol/consensus/types.ts";
import { height as toHeight } from "../../../protocol/consensus/types.ts";
import type { FinalityProof } from "../../../protocol/ledger/proofs/finality-proof.ts";
import type { Store } from "../../storage/types.ts";
import type { Proofs } from "./settlement-proofs.ts";

/** Maximum blocks searched for one with its own certificate. An honest chain has one every few blocks. */
const maxHeaders = 128;

/** `height` 0 stands for the newest block that can be proven final. */
export function createFinalityProver(
  store: Pick<Store, "finalBlock">,
  proofs: Pick<Proofs, "newest" | "handoversBetween">,
) {
  async function proveHeight(height: number, trustedEpoch: number): Promise<FinalityProof | undefined> {
    // Only the preceding block distinguishes a closing block from the carriers after it.
    const closing = (await store.finalBlock(toHeight(height)))?.block.header.closing;
    const from = closing ? height - 1 : height;
    const headers: Header[] = [];
    while (headers.length < maxHeaders) {
      const final = await store.finalBlock(toHeight(from + headers.length));
      if (!final) return undefined;
      const { block, finalization } = final;
      headers.push(block.header);
      if (finalization.block !== block.hash || block.header.height < height) continue;
      // An epoch's set cannot be proven until one of its blocks names a root that contains it.
      const handovers = proofs.handoversBetween(trustedEpoch, finalization.epoch);
      return handovers && { headers, finalization, handovers };
    }
    return undefined;
  }

  return async (height: number, trustedEpoch = 0): Promise<FinalityProof | undefined> => {
    if (height > 0) return proveHeight(height, trustedEpoch);
    const newest = proofs.newest()?.header.height ?? 0;
    for (let at: number = newest; at > Math.max(0, newest - maxHeaders); at--) {
      const proof = await proveHeight(at, trustedEpoch);
      if (proof) return proof;
    }
    return undefined;
  };
}
