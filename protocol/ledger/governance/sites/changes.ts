/** Changes sites and their seats. `limits.ts` decides which of these changes a site may ask for alone. */
import { computeThresholds } from "../../../consensus/voting-power.ts";
import { canonicalJson } from "../../canonical-json.ts";
import type { ChainState, ProvesPossession, ValidatorSet } from "../../state/chain-state.ts";
import { maxGovernanceKeys, maxZones } from "../../state/genesis.ts";
import type { ActionOf, Authority } from "../../state/governance/action.ts";
import {
  applySeatChanges,
  type SeatChanges,
  type SeatDocument,
  seatDocuments,
} from "../../state/governance/seat-changes.ts";
import type { Governors } from "../../state/governance/state.ts";
import {
  approvalOf,
  checkSitesDisjoint,
  maxSites,
  powerIn,
  regionsOf,
  type Site,
  seatsOfSite,
  siteSchema,
  soleSite,
  sortSites,
} from "../../state/membership/site.ts";
import { type ActionResult, grant, refuse } from "../action-result.ts";
import { setMembers, withSet } from "../membership/validator-set-changes.ts";

/** Replaces the sites, and adds their zones to the chain. Refused if a snapshot could not hold the result. */
export function withSites(state: ChainState, sites: readonly Site[]): ActionResult {
  if (sites.length > maxSites) return refuse(`a chain has at most ${maxSites} sites`);
  const invalid = sites.find((site) => !state.governance.sites?.includes(site) && !siteSchema.safeParse(site).success);
  if (invalid) return refuse(`${invalid.name} would have too many regions or institutions, or too much weight`);
  const overlap = checkSitesDisjoint(sites);
  if (overlap !== "") return refuse(overlap);
  const zones = [
    ...new Set([...state.zones, ...sites.flatMap(({ regions }) => regions.flatMap((each) => each.zones))]),
  ];
  if (zones.length > maxZones) return refuse(`a chain has at most ${maxZones} zones`);
  return grant({ ...state, zones, governance: { ...state.governance, sites: sortSites(sites) } });
}

export function updateSite(state: ChainState, name: string, fields: Partial<Site>): ActionResult {
  const { sites = [] } = state.governance;
  if (!sites.some((site) => site.name === name)) return refuse(`no site ${name}`);
  return withSites(
    state,
    sites.map((site) => (site.name === name ? { ...site, ...fields } : site)),
  );
}

/** Changes the set. A site whose share changes is granted the new one, so that its operator cannot undo the change. */
export function setMembersAndWeights(
  state: ChainState,
  action: Omit<ActionOf<"set-members">, "kind">,
  before: ValidatorSet,
  possesses: ProvesPossession,
): ActionResult {
  const result = setMembers(state, action, before, possesses);
  const { sites } = state.governance;
  if (result.kind === "refused" || !sites) return result;
  const fault = soleSite(sites, state.set) ? "" : checkPowersNamed(state.set, result.state.set, action);
  if (fault !== "") return refuse(fault);
  const regranted = sites.map((site) => {
    const regions = regionsOf(seatsOfSite(result.state.set, site.name));
    if (canonicalJson(regions) === canonicalJson(regionsOf(seatsOfSite(state.set, site.name)))) return site;
    return { ...site, regions: regions.length > 0 ? regions : site.regions.map((each) => ({ ...each, weight: 0 })) };
  });
  return withSites(result.state, regranted);
}

/**
 * Returns why the action leaves the power of a site that it changes open; "" if it does not. While a proposal is open,
 * a site could move its weight to seats that the proposal does not name, and so escape a cut or enlarge a gain.
 */
function checkPowersNamed(from: ValidatorSet, to: ValidatorSet, { members, remove }: SeatChanges): string {
  const named = new Set(members.filter(({ power }) => power !== undefined).map(({ id }) => id));
  const moved = members.filter(({ id, region }) => region !== undefined || from.siteOf[id] !== to.siteOf[id]);
  const changed = [...named, ...moved.map(({ id }) => id), ...remove];
  const sites = new Set(changed.flatMap((id) => [from, to].flatMap(({ siteOf }) => siteOf[id] ?? [])));
  const unnamed = to.members.find(({ id, power }) => power > 0 && !named.has(id) && sites.has(to.siteOf[id] ?? ""));
  return unnamed ? `a change to seats of ${to.siteOf[unnamed.id]} must also name the power of ${unnamed.id}` : "";
}

/** Returns the site's seats after the action, or the reason why the action does not fit them. */
export function seatsAfter(set: ValidatorSet, action: ActionOf<"set-seats">): readonly SeatDocument[] | string {
  const { own = [], others = [] } = Object.groupBy(seatDocuments(set), ({ site }) =>
    site === action.site ? "own" : "others",
  );
  const foreign = others.find(({ id }) => action.remove.includes(id) || action.members.some((each) => each.id === id));
  return foreign ? `${foreign.id} is not a seat of ${action.site}` : applySeatChanges(own, action);
}

/** Adds, changes and removes seats of one site. */
export function setSeats(
  state: ChainState,
  action: ActionOf<"set-seats">,
  before: ValidatorSet,
  possesses: ProvesPossession,
  authority: Authority,
): ActionResult {
  const { set, governance } = state;
  const site = governance.sites?.find(({ name }) => name === action.site);
  if (!site) return refuse(`no site ${action.site}`);
  const own = seatsAfter(set, action);
  if (typeof own === "string") return refuse(own);
  const members = action.members.map((seat) => ({ ...seat, site: site.name }));
  if (authority !== "site" || soleSite(governance.sites, set))
    return setMembersAndWeights(state, { ...action, members }, before, possesses);
  const all = [...own, ...set.members.filter(({ id }) => set.siteOf[id] !== site.name)];
  const isComplete = site.regions.every(({ name, weight }) => powerIn(own, name) === weight);
  const due = isComplete ? requirable(site.requiredOnceSeated ?? {}, (region) => powerIn(all, region)) : {};
  const requiredRegions = { ...due, ...set.requiredRegions };
  const result = setMembers(state, { ...action, members, requiredRegions }, before, possesses);
  return result.kind === "granted" && isComplete
    ? updateSite(result.state, site.name, { requiredOnceSeated: undefined })
    : result;
}

/** Lowers each required region's minimum to the power that it has, and drops those with none. */
function requirable(required: ValidatorSet["requiredRegions"], powerOf: (region: string) => number) {
  const lowered = Object.entries(required).map(
    ([region, least]) => [region, Math.min(least, powerOf(region))] as const,
  );
  return Object.fromEntries(lowered.filter(([, least]) => least > 0));
}

/** Changes what a site is granted. Zones apply at once; the site's operator moves its seats to the new weights. */
export function changeSite(state: ChainState, action: ActionOf<"change-site">): ActionResult {
  const { set, governance } = state;
  const { sites = [] } = governance;
  const site = sites.find(({ name }) => name === action.site);
  if (!site) return refuse(`no site ${action.site}`);
  const {
    owner = site.owner,
    regions = site.regions,
    institutions = site.institutions,
    maxSeats = site.maxSeats,
  } = action;
  const { operator = owner === (site.owner ?? owner) ? site.operator : null } = action;
  const unknown = action.institutions?.find((bic) => !state.institutions.some((each) => each.bic === bic));
  if (unknown !== undefined) return refuse(`${unknown} is not on the chain`);
  // A replaced owner may be stolen, so it loses every role: its other sites, its approvals and its vote.
  const isReplaced = (key?: string) => key !== undefined && key === site.owner && key !== owner;
  const { keyApproval: needsApproval = site.keyApproval !== undefined } = action;
  if (needsApproval && owner === undefined) return refuse(`${site.name} has no owner who could approve keys`);
  const standingApprovals = (of: Site) =>
    of.keyApproval && isReplaced(of.owner) ? { ...of.keyApproval, approved: {} } : of.keyApproval;
  const keyApproval = needsApproval ? (standingApprovals(site) ?? approvalOf(seatsOfSite(set, site.name))) : undefined;
  const changed = sites.map((each) => {
    if (each === site)
      return { ...site, owner, operator: operator ?? undefined, regions, institutions, maxSeats, keyApproval };
    return isReplaced(each.owner)
      ? { ...each, owner, operator: undefined, keyApproval: standingApprovals(each) }
      : each;
  });
  const keys = governance.keys.map((key) => (isReplaced(key) ? (owner ?? key) : key));
  const next = { ...state, governance: { ...governance, keys } };
  if (!action.regions) return withSites(next, changed);
  const granted = (region: string) => regions.find(({ name }) => name === region);
  const others = set.members.filter(({ id }) => set.siteOf[id] !== site.name);
  const members = set.members.map((seat) =>
    others.includes(seat) ? seat : { ...seat, zones: granted(seat.region)?.zones ?? [] },
  );
  const requiredRegions = requirable(
    set.requiredRegions,
    (region) => powerIn(others, region) + (granted(region)?.weight ?? 0),
  );
  return withSites(withSet(next, { ...set, members, requiredRegions }), changed);
}

/**
 * Returns the governance set with other keys. By default a larger set needs at least two thirds of its keys, and a
 * smaller one of three or more does not need all, so that no key can veto its own expulsion.
 */
export function resizeGovernance(before: Governors, keys: readonly string[], threshold?: number): Governors {
  const twoThirds = Math.ceil((2 * keys.length) / 3);
  if (threshold !== undefined || keys.length === before.keys.length)
    return { keys, threshold: threshold ?? before.threshold };
  return keys.length > before.keys.length
    ? { keys, threshold: Math.max(before.threshold, twoThirds) }
    : { keys, threshold: Math.min(before.threshold, Math.max(keys.length - 1, twoThirds)) };
}

/** Returns the governance keys after a site's admission. Its owner joins them unless they are complete. */
export const keysWithOwner = (keys: readonly string[], owner?: string): readonly string[] =>
  owner === undefined || keys.includes(owner) || keys.length >= maxGovernanceKeys ? keys : [...keys, owner];

/** Removes a site, whatever it has done to its seats, keys and profile. Its institutions keep their accounts. */
export function expelSite(state: ChainState, action: ActionOf<"expel-site">, before: ValidatorSet): ActionResult {
  const { set, governance } = state;
  const site = governance.sites?.find(({ name }) => name === action.site);
  if (!site) return refuse(`no site ${action.site}`);
  const sites = governance.sites?.filter((each) => each !== site) ?? [];
  const stays = (_: unknown, i: number) => set.siteOf[set.members[i]?.id ?? ""] !== site.name;
  const members = set.members.filter(stays);
  const { fault } = computeThresholds(before.members, set.faultModel);
  const { quorum, total } = computeThresholds(members, set.faultModel);
  // Readers of proofs follow a new set only if more than F of the old one sign for it.
  if (total === 0 || quorum <= fault)
    return refuse(
      `the other seats hold ${total} power, too little to take over at once: lower the weight of ${site.name} first`,
    );
  const keys = governance.keys.filter((key) => key !== site.owner || sites.some(({ owner }) => owner === key));
  const governors = resizeGovernance(governance, keys, action.threshold);
  const next = withSet(state, {
    ...set,
    members,
    possession: set.possession.filter(stays),
    siteOf: Object.fromEntries(Object.entries(set.siteOf).filter(([, name]) => name !== site.name)),
    learners: set.learners.filter((learner) => learner.site !== site.name),
    requiredRegions: requirable(set.requiredRegions, (region) => powerIn(members, region)),
  });
  return grant({ ...next, governance: { ...governance, ...governors, sites } });
}

/** Takes the power that seats lost by slashing out of their sites' weights, so that only governance gives it back. */
export function forfeitSlashedWeight({ governance, set }: ChainState, slashed: ValidatorSet): ChainState["governance"] {
  if (slashed.members === set.members) return governance;
  const sites = governance.sites?.map((site) => {
    const held = (of: ValidatorSet, region: string) => powerIn(seatsOfSite(of, site.name), region);
    const regions = site.regions.map((region) => {
      const lost = held(set, region.name) - held(slashed, region.name);
      return { ...region, weight: Math.max(0, region.weight - lost) };
    });
    return { ...site, regions };
  });
  return { ...governance, sites };
}
