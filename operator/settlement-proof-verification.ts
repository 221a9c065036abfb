/** Verifies settlement proofs offline, from a proof's bytes and a genesis document that the reader trusts. */

import { tryParseJson } from "../lib/json.ts";
import type { EpochConfig } from "../protocol/consensus/types.ts";
import { type MemberKeys, parseMemberKeys, verifyPossession } from "../protocol/crypto/bls.ts";
import { verifyCertificate } from "../protocol/crypto/quorum-certificate-verification.ts";
import { parseGenesis } from "../protocol/ledger/genesis.ts";
import {
  genesisAnchor,
  type ProofVerdict,
  type TrustAnchor,
  verifyProof,
} from "../protocol/ledger/settlement-proof.ts";

/** The parts of a genesis document that a reader of proofs needs. */
export interface TrustedGenesis {
  readonly anchor: TrustAnchor;
  readonly chainId: string;
  readonly chainName: string;
  /** BICs by institution index. */
  readonly institutions: readonly string[];
  /** Institution index by account index. */
  readonly accounts: readonly number[];
}

export type TrustResult =
  | { readonly kind: "trusted"; readonly genesis: TrustedGenesis }
  | { readonly kind: "invalid"; readonly reason: string };

/** Reads the document. Its members are the set of epoch 0, and handovers lead from there to later sets. */
export function trustGenesis(text: string): TrustResult {
  const document = tryParseJson(text);
  if (document === undefined) return { kind: "invalid", reason: "the genesis document is not JSON" };
  const parsed = parseGenesis(document);
  if (parsed.kind === "refused") return { kind: "invalid", reason: parsed.reasons.join("; ") };
  const { genesis, chainId } = parsed;
  const keys = createKeyCache();
  const anchor = genesisAnchor(genesis, chainId, {
    verifyCertificate: (certificate, config) => {
      const members = keys(config);
      return members !== undefined && verifyCertificate(members, certificate) !== undefined;
    },
    provesPossession: verifyPossession,
  });
  const impostor = genesis.members.find(
    ({ blsKey, peerKey, proofOfPossession }) =>
      !verifyPossession(bytes(blsKey), bytes(peerKey), bytes(proofOfPossession)),
  );
  if (impostor) return { kind: "invalid", reason: `${impostor.id} does not prove that it holds its key` };
  const institutions = genesis.institutions.map(({ bic }) => bic);
  const accounts = genesis.accounts.map(({ institution }) => institutions.indexOf(institution));
  return { kind: "trusted", genesis: { anchor, chainId, chainName: genesis.chainName, institutions, accounts } };
}

/** Checks every link of the proof from its receipt to the genesis set. */
export function verifyOffline(proof: Uint8Array, genesis: TrustedGenesis): ProofVerdict {
  return verifyProof(proof, genesis.anchor);
}

/** Parses each set's keys once; undefined when one is invalid, as a proof may come with any set. */
function createKeyCache(): (config: EpochConfig) => MemberKeys | undefined {
  const parsed = new WeakMap<EpochConfig, MemberKeys>();
  return (config) => {
    const known = parsed.get(config) ?? parseMemberKeys(config);
    if (known) parsed.set(config, known);
    return known;
  };
}

const bytes = (hex: string) => Buffer.from(hex, "hex");
