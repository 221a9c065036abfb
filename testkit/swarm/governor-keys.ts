/** The tests' governor, and the proofs without which no key governs. */
import { keyFileSigner } from "../../lib/keys/hybrid.ts";
import { readSeed } from "../../operator/apply/read-key-secrets.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { keyOfProof } from "../../protocol/ledger/state/governance/key-proof.ts";
import { keyProofOf } from "../../protocol/ledger/testing/chain.ts";

export const governorSeed = "09".repeat(32);
export const publicKeyOf = (seed: string): string => readSeed(seed)!.publicKey;

/** Returns a governor's proof for a chain's id or name. `keyFile`: the text of a key file, such as a seed. */
export function proveKeyFile(keyFile: string, chain: string): string {
  const { publicKey, sign } = keyFileSigner(keyFile);
  return keyProofOf(chain, toHex(publicKey), sign);
}

/** Adds the proof of `governorSeed` to a manifest's `genesis.governance`, if that names its key. */
export function addGovernorsProof(chain: string, governance: { keys?: string[]; proofs?: string[] } = {}): void {
  const key = publicKeyOf(governorSeed);
  if (!governance.keys?.includes(key)) return;
  const others = governance.proofs?.filter((proof) => keyOfProof(proof) !== key) ?? [];
  governance.proofs = [...others, proveKeyFile(governorSeed, chain)];
}
