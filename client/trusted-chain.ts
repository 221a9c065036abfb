/** Verifies settlement proofs offline, from a proof's bytes and a genesis document or an anchor file that the reader trusts. */

import { tryParseJson } from "../lib/json.ts";
import { verifyPossession } from "../protocol/crypto/bls.ts";
import { signatureChecks } from "../protocol/crypto/set-signature-checks.ts";
import {
  genesisAnchor,
  type ProofVerdict,
  type TrustAnchor,
  verifyProof,
} from "../protocol/ledger/proofs/settlement-proof.ts";
import { parseAnchor } from "../protocol/ledger/proofs/trust-anchor.ts";
import { parseGenesis } from "../protocol/ledger/state/genesis.ts";
import { verifySealedProof, withoutSeal } from "../protocol/seals/sealed-proof.ts";

/** What a reader of proofs takes from a genesis document or an anchor file. */
export interface TrustedChain {
  /** `sealed`: only seals may move it on. */
  readonly anchor: TrustAnchor & { readonly sealed?: true };
  readonly chainId: string;
  readonly chainName: string;
}

export type TrustResult =
  { readonly kind: "trusted"; readonly genesis: TrustedChain } | { readonly kind: "invalid"; readonly reason: string };

/** Reads the document. Its members are the set of epoch 0, and handovers lead from there to later sets. */
export function trustGenesis(text: string): TrustResult {
  const document = tryParseJson(text);
  if (document === undefined) return { kind: "invalid", reason: "the genesis document is not JSON" };
  const parsed = parseGenesis(document);
  if (parsed.kind === "refused") return { kind: "invalid", reason: parsed.reasons.slice(0, 8).join("; ") };
  const { genesis, chainId } = parsed;
  const anchor = genesisAnchor(genesis, chainId, signatureChecks);
  const impostor = genesis.members.find(
    ({ blsKey, peerKey, proofOfPossession }) =>
      !verifyPossession(bytes(blsKey), bytes(peerKey), bytes(proofOfPossession)),
  );
  if (impostor) return { kind: "invalid", reason: `${impostor.id} does not prove that it holds its key` };
  return { kind: "trusted", genesis: { anchor, chainId, chainName: genesis.chainName } };
}

/** Reads the text of an anchor file; undefined if it is none. */
export function trustAnchorFile(text: string): TrustedChain | undefined {
  const parsed = parseAnchor(tryParseJson(text));
  if (!parsed) return undefined;
  return { anchor: { ...parsed, ...signatureChecks }, chainId: parsed.config.chainId, chainName: parsed.chainName };
}

/**
 * Checks every link of the proof from its receipt to the anchor, by this machine's clock. `trustingPeriod`: ms. Seals
 * are checked only with `sealed`, and then required.
 */
export function verifyOffline(
  proof: Uint8Array,
  { anchor }: TrustedChain,
  trustingPeriod?: number,
  sealed = false,
): ProofVerdict {
  const clock = { now: Date.now(), trustingPeriod };
  return sealed ? verifySealedProof(proof, anchor, clock) : verifyProof(withoutSeal(proof), anchor, clock);
}

const bytes = (hex: string) => Buffer.from(hex, "hex");
