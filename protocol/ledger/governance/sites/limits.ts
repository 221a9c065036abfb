/** What a site's keys may ask for. They sign alone, so they must gain no power and leave the chain governable. */
import { operatorRanges } from "../../../consensus/parameters.ts";
import type { Member, Parameters } from "../../../consensus/types.ts";
import { computeThresholds } from "../../../consensus/voting-power.ts";
import { canonicalJson } from "../../canonical-json.ts";
import type { ValidatorSet } from "../../state/chain-state.ts";
import type { Action, ActionOf, SiteRole } from "../../state/governance/action.ts";
import { maxLearnersOfSeat, maxMembers } from "../../state/membership/seat-limits.ts";
import {
  defaultMaxSeats,
  powerIn,
  type Site,
  sameZones,
  seatAllowance,
  seatsOfSite,
  siteOfSeat,
  soleSite,
} from "../../state/membership/site.ts";
import { waivesLiveQuorum } from "../membership/live-quorum.ts";
import { seatsAfter } from "./changes.ts";

/** Returns why the key in this role of the site may not ask for the action; "" if it may. */
export function checkSiteLimits(
  sites: readonly Site[],
  set: ValidatorSet,
  site: Site,
  role: SiteRole,
  action: Action,
): string {
  const isSole = soleSite(sites, set) === site;
  const maxSeats = Math.max(
    isSole ? maxMembers : (site.maxSeats ?? defaultMaxSeats),
    seatsOfSite(set, site.name).length,
  );
  const checkOwn = (seats: readonly string[]) => {
    const foreign = seats.find((seat) => siteOfSeat(sites, set, seat) !== site);
    return foreign === undefined ? "" : `${foreign} is not a seat of ${site.name}`;
  };
  const reserved = `${action.kind} is the governance set's to ask for`;
  if ("site" in action && action.site !== site.name) return `${site.name} cannot act for ${action.site}`;
  if (waivesLiveQuorum(action) && !mayWaiveLiveQuorum(set, site, role, action))
    return "withoutLiveQuorum needs the governance set, or for rotate-seat the owner of a site that the chain can do without";
  switch (action.kind) {
    case "rotate-seat":
      return checkOwn([action.seat]);
    case "change-learners": {
      const { admit, dismiss } = action;
      const staying = set.learners.filter(
        (each) =>
          each.site === site.name && !dismiss.some(({ seat, learner }) => each.seat === seat && each.id === learner),
      );
      if (admit.length > 0 && staying.length + admit.length > maxLearnersOfSeat * maxSeats)
        return `${site.name} may have ${maxLearnersOfSeat * maxSeats} learners`;
      return checkOwn([...admit, ...dismiss].map(({ seat }) => seat));
    }
    case "set-seats": {
      const seats = seatsAfter(set, action);
      if (typeof seats === "string") return seats;
      const holders = set.members.map(({ id }) => set.siteOf[id]);
      const allowed = isSole ? maxMembers : seatAllowance(sites, holders, site);
      if (seats.length > allowed) return `${site.name} may have ${allowed} seats; more need the governance set`;
      return (
        checkOwn(action.members.map(({ id }) => id)) ||
        (isSole ? checkZonesKept(set, seats) : checkWithinGrant(set, site, seats, action))
      );
    }
    case "set-site-profile":
      return checkOwn(action.profile.endpoints.map(({ seat }) => seat));
    case "set-site-operator":
      return role === "owner" ? "" : "only a site's owner names its operator";
    case "approve-keys":
      return role === "owner" ? "" : "only a site's owner approves keys";
    case "set-parameters":
      return isSole ? checkParameters(action.parameters) : reserved;
    case "activate-protocol":
      return isSole ? "" : reserved;
    default:
      return reserved;
  }
}

/** The chain tolerates the loss of such a site anyway, and a silent member must not keep it from revoking a key. */
function mayWaiveLiveQuorum(set: ValidatorSet, site: Site, role: SiteRole, action: Action): boolean {
  const { fault } = computeThresholds(set.members, set.faultModel);
  return role === "owner" && action.kind === "rotate-seat" && powerIn(seatsOfSite(set, site.name)) <= fault;
}

/** Lowering power is limited like raising it: it would raise the others' shares, and lower F. */
function checkWithinGrant(
  set: ValidatorSet,
  site: Site,
  members: readonly Member[],
  { requiredRegions, roles }: ActionOf<"set-seats">,
): string {
  if (requiredRegions && canonicalJson(requiredRegions) !== canonicalJson(set.requiredRegions))
    return "only the governance set changes the required regions";
  if (roles !== undefined) return "only the governance set changes the regions' roles";
  const held = seatsOfSite(set, site.name);
  for (const [region, seats] of Map.groupBy([...held, ...members], (seat) => seat.region)) {
    const { weight = 0, zones = seats[0]?.zones ?? [] } = site.regions.find(({ name }) => name === region) ?? {};
    const from = powerIn(held, region);
    const to = powerIn(members, region);
    if (to > Math.max(from, weight) || to < Math.min(from, weight))
      return `${site.name} would hold ${to} power in ${region}, and is granted ${weight}`;
    const misplaced = members.find((seat) => seat.region === region && !sameZones(seat.zones, zones));
    if (misplaced) return `${misplaced.id} would have other zones than ${site.name} is granted`;
  }
  for (const seat of held) {
    const next = members.find(({ id, blsKey }) => id === seat.id || blsKey === seat.blsKey);
    if (set.offenders.includes(seat.id) && next?.power !== seat.power)
      return `${seat.id} is convicted, so only the governance set moves its power`;
    // Unlike a rotation, new keys by this action end a seat's conviction.
    if (next && seat.power > 0 && (next.id !== seat.id || next.blsKey !== seat.blsKey))
      return `${seat.id} changes its keys only by rotate-seat`;
  }
  return "";
}

function checkZonesKept(set: ValidatorSet, next: readonly Member[]): string {
  const zonesOf = (members: readonly Member[]) => members.flatMap(({ zones, power }) => (power > 0 ? zones : []));
  const emptied = zonesOf(set.members).find((zone) => !zonesOf(next).includes(zone));
  return emptied === undefined ? "" : `only the governance set takes the last seat from zone ${emptied}`;
}

function checkParameters(parameters: Readonly<Record<string, unknown>>): string {
  for (const [name, value] of Object.entries(parameters)) {
    const range = operatorRanges[name as keyof Parameters];
    if (!range) return `only the governance set changes ${name}`;
    const [min, max] = range;
    if (typeof value !== "number" || value < min || value > max)
      return `an operator may set ${name} from ${min} to ${max}; other values need the governance set`;
  }
  return "";
}
