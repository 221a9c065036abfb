/** Trust anchor and clock of a reader who knows a test's genesis; signatures are really verified. */
import { signatureChecks } from "../../../protocol/crypto/set-signature-checks.ts";
import { genesisAnchor, type TrustAnchor } from "../../../protocol/ledger/proofs/validator-set-handover.ts";
import { simEpochMs } from "../../simulator/ports/sim-clock.ts";
import type { Swarm } from "./swarm.ts";

export const anchorOf = ({ chain: { genesis, chainId } }: Pick<Swarm, "chain">): TrustAnchor =>
  genesisAnchor(genesis, chainId, signatureChecks);

export const clockOf = ({ world }: Pick<Swarm, "world">) => ({ now: simEpochMs + world.now() });
