/** Finds the addresses that sites have published for their seats. */
import type { ChainState } from "../../../protocol/ledger/state/chain-state.ts";
import { siteOfSeat } from "../../../protocol/ledger/state/membership/site.ts";

/**
 * Returns the multiaddresses of a member or learner. Only its own site's profile counts. A learner has its seat's
 * addresses while no member holds that seat; otherwise it dials the others.
 */
export function publishedAddresses({ set, governance }: Pick<ChainState, "set" | "governance">, id: string) {
  const isMember = (name: string) => set.members.some((member) => member.id === name);
  // A site may give its learner any name, also one that belongs to another site.
  const named = siteOfSeat(governance.sites, set, id);
  const learner = set.learners.find((each) => each.id === id && (!named || each.site === named.name));
  const seat = isMember(id) ? id : (learner?.seat ?? id);
  if (seat !== id && isMember(seat)) return [];
  return siteOfSeat(governance.sites, set, seat)?.profile.endpoints.find((each) => each.seat === seat)?.p2p ?? [];
}
