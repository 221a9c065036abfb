/** Trust anchor of a reader who knows a test's genesis; signatures are really verified. */
import { memberKeys, verifyPossession } from "../../../protocol/crypto/bls.ts";
import { verifyCertificate } from "../../../protocol/crypto/quorum-certificate-verification.ts";
import { genesisAnchor, type TrustAnchor } from "../../../protocol/ledger/validator-set-handover.ts";
import type { Swarm } from "./swarm.ts";

export const anchorOf = ({ chain: { genesis, chainId } }: Pick<Swarm, "chain">): TrustAnchor =>
  genesisAnchor(genesis, chainId, {
    verifyCertificate: (certificate, config) => verifyCertificate(memberKeys(config), certificate) !== undefined,
    provesPossession: verifyPossession,
  });
