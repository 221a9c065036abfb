/**
 * The rule that keeps governance from locking itself out (docs/decisions/governance.md#new-governors). It judges the
 * result of a founding, an action or a restore's corrections, so no way of changing the governors can bypass it.
 */
import type { ChainState } from "../state/chain-state.ts";
import type { Action } from "../state/governance/action.ts";
import { checkKeyProof, type VerifySignature } from "../state/governance/key-proof.ts";
import type { Governors } from "../state/governance/state.ts";
import type { ActionContext } from "./action-result.ts";

/**
 * Returns why `after` may not follow `before`; "" if it may. Every key proves itself when it joins, so any threshold up to
 * their number can be reached. `checkProof` returns why a joining key counts as unable to sign, or "".
 */
export function checkGovernors(
  before: Pick<Governors, "keys">,
  { keys, threshold }: Governors,
  checkProof: (key: string) => string,
): string {
  if (keys.length === 0) return before.keys.length > 0 ? "no governance key would be left" : "";
  if (new Set(keys).size < keys.length) return "a key would be in the governance set twice";
  if (threshold > keys.length) return "the threshold is above the number of keys";
  const joining = keys.filter((key) => !before.keys.includes(key));
  return joining.values().map(checkProof).find(Boolean) ?? "";
}

/** Applies the rule to the states before and after an action that is otherwise granted. */
export function checkGovernorsAfter(
  from: ChainState,
  to: ChainState,
  action: Action,
  verify: VerifySignature,
  { time, isCorrection }: ActionContext,
): string {
  // Two kinds of keys need no separate proof. A site's owner has signed its card, which names the chain and expires as
  // a proof does. A key that a restore's correction adds must sign the recovery statement.
  const cardSigner = "card" in action ? action.card.content.site.owner : undefined;
  const proofs = "proofs" in action ? action.proofs : undefined;
  return checkGovernors(from.governance, to.governance, (key) =>
    isCorrection || key === cardSigner ? "" : checkKeyProof(key, proofs, { chain: from.chainId, time }, verify),
  );
}
