/** The seal of a netted payment's proof. The cycle names its banks itself, so only its block must be under the root. */
import { hexToBytes } from "@noble/hashes/utils.js";
import { parseNettedProof, verifyNettedProof } from "../ledger/proofs/netting-proof.ts";
import type { VerifierClock } from "../ledger/proofs/trust-anchor.ts";
import { refuse, type TrustAnchor } from "../ledger/proofs/validator-set-handover.ts";
import { historyLeaf } from "../ledger/trees/receipt-history-tree.ts";
import { verifySeals } from "./seal.ts";
import { decodeSealedRoot, isUnderSeal } from "./sealed-proof.ts";

/** Like `verifyNettedProof`, and also requires seals from the anchor to the cycle's block. */
export function verifySealedNettedProof(text: string, anchor: TrustAnchor, clock: VerifierClock) {
  const verdict = verifyNettedProof(text, anchor, clock);
  if (verdict.kind === "refused") return verdict;
  const { seal = "", receipt, idsDigest, height } = parseNettedProof(text)!.cycle;
  const root = decodeSealedRoot(hexToBytes(seal));
  if (!root) return refuse(seal === "" ? "it has no seal" : "its seal has an invalid layout");
  const leaf = historyLeaf(hexToBytes(receipt.root), hexToBytes(idsDigest));
  if (!isUnderSeal(leaf, height, root, root.seals.at(-1)!)) return refuse("the cycle is not under the sealed root");
  const trusted = verifySeals(anchor, root.seals);
  return trusted.kind === "refused" ? trusted : verdict;
}
