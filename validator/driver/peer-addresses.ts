/** Finds the addresses that sites have published for their seats. */
import type { ChainState } from "../../protocol/ledger/chain-state.ts";

/**
 * Returns the multiaddresses of a member or learner. Only its own site's profile counts. A learner has its seat's
 * addresses while no member holds that seat; otherwise it dials the others.
 */
export function publishedAddresses({ set, governance }: Pick<ChainState, "set" | "governance">, id: string) {
  const learner = set.learners.find((each) => each.id === id);
  const seat = learner?.seat ?? id;
  if (seat !== id && set.members.some((member) => member.id === seat)) return [];
  const site = governance.sites?.find(({ name }) => name === (learner?.site ?? set.siteOf[id]));
  return site?.profile.endpoints.find((each) => each.seat === seat)?.p2p ?? [];
}
