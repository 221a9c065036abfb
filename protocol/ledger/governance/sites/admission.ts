/** Admits a site by its card. Its seats begin as learners, and its operator then takes the granted weight. */
import type { ChainState, LedgerSet } from "../../state/chain-state.ts";
import type { ActionOf } from "../../state/governance/action.ts";
import { type CardContent, cardId } from "../../state/governance/site-card.ts";
import { defaultMaxSeats, hasPrefixOf, maxUsedCards, type Site, soleSite } from "../../state/membership/site.ts";
import { type ActionResult, refuse } from "../action-result.ts";
import { keysWithOwner, resizeGovernance, withSites } from "./changes.ts";

/** The caller has checked the card, and added its institutions. */
export function admitSite(state: ChainState, action: ActionOf<"admit-site">): ActionResult {
  const { set, governance } = state;
  const { site, seats } = action.card.content;
  const { sites = [], usedCards = [] } = governance;
  if (sites.some(({ name }) => name === site.name)) return refuse(`there is already a site ${site.name}`);
  const id = cardId(site.name, seats);
  if (usedCards.includes(id))
    return refuse(`the card of ${site.name} was used before: a site returns with new validator keys and a new card`);
  const unknown = site.institutions.find((bic) => !state.institutions.some((each) => each.bic === bic));
  if (unknown !== undefined) return refuse(`${unknown} is neither on the chain nor on the card`);
  const taken = set.members.find((member) => hasPrefixOf(site, member.id));
  if (taken) return refuse(`the seat ${taken.id} has a name that would belong to ${site.name}`);
  const keys = keysWithOwner(governance.keys, site.owner);
  const governors = resizeGovernance(governance, keys, action.threshold);

  const requiresAll = set.members.every(({ region }) => Object.hasOwn(set.requiredRegions, region));
  const { requiredRegions = Object.fromEntries(requiresAll ? site.regions.map(({ name }) => [name, 1]) : []) } = action;
  const maxSeats = Math.max(site.maxSeats ?? defaultMaxSeats, seats.length);
  const next = {
    ...state,
    set: { ...set, learners: withLearners(set, action.card.content) },
    governance: { ...governance, ...governors, usedCards: [...usedCards, id].slice(-maxUsedCards) },
  };
  return withSites(next, [...formerSites(state, site), { ...site, maxSeats, requiredOnceSeated: requiredRegions }]);
}

/** A sole site has served every institution, also those added after genesis. It keeps those that the new one leaves. */
function formerSites({ governance: { sites = [] }, set, institutions }: ChainState, joining: Site): readonly Site[] {
  const sole = soleSite(sites, set);
  if (!sole) return sites;
  const unclaimed = institutions.map(({ bic }) => bic).filter((bic) => !joining.institutions.includes(bic));
  return [{ ...sole, institutions: [...new Set([...sole.institutions, ...unclaimed])] }];
}

/** A process that follows already becomes the site's learner. One whose key a seat has used must be replaced. */
function withLearners({ learners, usedKeys }: LedgerSet, { site, seats }: CardContent): LedgerSet["learners"] {
  const admitted = seats
    .filter(({ peerKey }) => !usedKeys.includes(peerKey))
    .map(({ id, peerKey }) => ({ id, peerKey, seat: id, site: site.name }));
  return [...learners.filter(({ peerKey }) => !admitted.some((each) => each.peerKey === peerKey)), ...admitted];
}
