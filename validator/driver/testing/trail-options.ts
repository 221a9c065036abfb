/** Options with which a test's node keeps its whole audit trail, without an auditor key. */
import type { Ed25519Signer } from "../../../lib/keys/ed25519.ts";
import type { StoreOptions } from "../../storage/store.ts";
import type { Chain } from "../chain/open-ledger.ts";
import type { Clock } from "../io-interfaces.ts";

export const trailOptions = (
  { chainId }: Pick<Chain, "chainId">,
  node: number,
  signer: Ed25519Signer,
  clock: Clock,
): StoreOptions["trail"] => ({
  origin: `validator-swarm/${chainId}/seat-${node}`,
  signer,
  auditorKey: undefined,
  bytes: Number.MAX_SAFE_INTEGER,
  now: () => clock.now().wall,
});
