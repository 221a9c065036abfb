/**
 * Keeps one key from ending the chain by giving seats, F power at a time, to keys that do not vote. Who votes is each
 * validator's own observation, so this is a rule of pools and not of blocks.
 */
import type { Member } from "../../../protocol/consensus/types.ts";
import { computeThresholds } from "../../../protocol/consensus/voting-power.ts";
import type { ChainState, ValidatorSet } from "../../../protocol/ledger/chain-state.ts";
import { parseTransaction } from "../../../protocol/ledger/governance/transaction.ts";
import { movedPower } from "../../../protocol/ledger/membership/validator-set-changes.ts";
import { seatsOfSite } from "../../../protocol/ledger/sites/site.ts";

const powerOf = (members: readonly Member[]) => members.reduce((sum, { power }) => sum + power, 0);

/**
 * Returns why an authorized transaction, which leads to the set `next`, has to be refused; "" if it does not. `voting`:
 * BLS keys whose votes arrived lately.
 */
export function checkNextQuorum(
  now: ChainState,
  transaction: Uint8Array,
  next: ValidatorSet,
  voting: readonly string[],
): string {
  const parsed = parseTransaction(transaction);
  const { members, faultModel } = now.set;
  if (parsed.kind === "refused" || parsed.value.authority !== "site" || movedPower(members, next.members) === 0)
    return "";
  const held = powerOf(seatsOfSite(now.set, parsed.value.site));
  const { total, fault } = computeThresholds(members, faultModel);
  // Losing that much is tolerated anyway, and a silent member must not keep others from rotating their seats.
  if (held <= fault && powerOf(next.members) === total) return "";
  const live = powerOf(next.members.filter(({ blsKey }) => voting.includes(blsKey)));
  const { quorum } = computeThresholds(next.members, faultModel);
  return live >= quorum ? "" : `members that vote now would hold ${live} power, a quorum would be ${quorum}`;
}
