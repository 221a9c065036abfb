/** Applies the ledger's rule for governors to a chain's first ones. Like the cards' signatures, proofs are in no genesis. */
import { verifySignature } from "../../lib/keys/hybrid.ts";
import { checkGovernors } from "../../protocol/ledger/governance/governors.ts";
import { checkKeyProof } from "../../protocol/ledger/state/governance/key-proof.ts";
import type { Governors } from "../../protocol/ledger/state/governance/state.ts";

/**
 * Returns sentences that say why these keys may not found the chain; "" if they may. `time`: ms since the Unix epoch.
 * `cardSigners`: the keys whose cards were checked, which need no other proof.
 */
export function checkFoundingGovernors(
  governors: Governors & { readonly proofs?: readonly string[] | undefined },
  chain: string,
  time: number,
  cardSigners: readonly (string | undefined)[] = [],
): string {
  const fault = checkGovernors({ keys: [] }, governors, (key) =>
    cardSigners.includes(key) ? "" : checkKeyProof(key, governors.proofs, { chain, time }, verifySignature),
  );
  return fault && `No chain is founded, because ${fault}. Keep one proof for each key in governance.proofs.`;
}
