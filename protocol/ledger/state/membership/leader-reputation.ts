/** Scores leaders by the reports in final headers, and selects those to demote (internals/leader-reputation.md). */
import { electLeader, isPreferred } from "../../../consensus/leader-election.ts";
import { type EpochConfig, type Header, view } from "../../../consensus/types.ts";
import { computeThresholds } from "../../../consensus/voting-power.ts";
import { powerOfSeat, type SitedSeats, successorOf } from "./succession.ts";

export const maxScore = 100;
/** Points that one turn wins or loses. */
const step = 10;
const recoveredScore = 50;
const goodScore = 80;
/** Minimum block time between two changes that end an epoch. Each epoch adds a handover that members keep. */
export const minChangeIntervalMs = 300_000;
/** Minimum length of an epoch that a change ends, so that it does not follow a change of members at once. */
export const minEpochBlocks = 32;

/** A seat whose score is below `maxScore`. */
export interface Standing {
  readonly id: string;
  readonly score: number;
  /** Why it last lost points: a late block, or none. */
  readonly reason: "slow" | "missed";
  /** In a validator set: it is demoted in that epoch. In `Reputation`: it is a candidate. */
  readonly demoted: boolean;
}

export interface Reputation {
  readonly standings: readonly Standing[];
  /** Block time at which the demoted seats last changed, ms; 0 if they never did. */
  readonly changedAt: number;
}

export const initialReputation: Reputation = { standings: [], changedAt: 0 };

interface Seats extends Pick<EpochConfig, "members" | "faultModel" | "parameters"> {
  readonly offenders: readonly string[];
  readonly standings?: readonly Standing[] | undefined;
}

interface Scored<S extends Seats = Seats> {
  readonly set: S;
  readonly reputation: Reputation;
}

/** Applies a final header's report on the view before it. `config`: the header's epoch. */
export function scoreTurn(reputation: Reputation, config: EpochConfig, header: Header): Reputation {
  const { reputationMargin } = config.parameters;
  if (reputationMargin === 0 || header.turnDelay === undefined || header.view < 2) return reputation;
  const leader = electLeader(config, view(header.view - 1));
  if (leader === header.proposer) return reputation;
  const id = config.members[leader]?.id ?? "";
  const known = reputation.standings.find((each) => each.id === id);
  const isMissed = header.parentView < header.view - 1;
  const delayFault = header.turnDelay > reputationMargin ? "slow" : undefined;
  const fault = isMissed ? "missed" : delayFault;
  // Preferred seats write all reports on the others. By blaming them they could prevent their own demotion.
  if (fault && isPreferred(config, header.proposer)) return reputation;
  const reason = fault ?? known?.reason;
  if (reason === undefined) return reputation;
  const score = Math.max(0, (known?.score ?? maxScore) + (fault ? -step : step));
  const demoted = known?.demoted ? score < recoveredScore : score === 0 && isMajorityGood(reputation, config);
  const others = reputation.standings.filter((each) => each !== known);
  return { ...reputation, standings: score < maxScore ? [...others, { id, score, reason, demoted }] : others };
}

/** When most leaders fail, the cause is the load or the network. */
function isMajorityGood({ standings }: Reputation, { members }: EpochConfig): boolean {
  const poor = new Set(standings.filter(({ score }) => score < goodScore).map(({ id }) => id));
  return members.reduce((lead, { id, power }) => lead + (poor.has(id) ? -power : power), 0) > 0;
}

export const demotedIn = ({ standings = [] }: Pick<Seats, "standings">): ReadonlySet<string> =>
  new Set(standings.filter(({ demoted }) => demoted).map(({ id }) => id));

/** Selects candidates with at most F power: the lowest scores first, then those demoted already, then by name. */
function selectDemoted({ set, reputation }: Scored): ReadonlySet<string> {
  const selected = new Set<string>();
  const candidates = reputation.standings.filter(({ id, demoted }) => demoted && !set.offenders.includes(id));
  if (candidates.length === 0) return selected;
  const current = demotedIn(set);
  const rank = ({ id, score }: Standing) => 2 * score + (current.has(id) ? 0 : 1);
  const powers = new Map(set.members.map(({ id, power }) => [id, power]));
  let room: number = computeThresholds(set.members, set.faultModel).fault;
  for (const id of set.offenders) room -= powers.get(id) ?? 0;
  for (const { id } of candidates.sort((a, b) => rank(a) - rank(b) || (a.id < b.id ? -1 : 1))) {
    const power = powers.get(id) ?? 0;
    if (power > room) continue;
    room -= power;
    selected.add(id);
  }
  return selected;
}

const isChanged = (state: Scored) => selectDemoted(state).symmetricDifference(demotedIn(state.set)).size > 0;

/** Returns whether the epoch should end to change the demoted seats. `blocks`: its length; `time`: block time, ms. */
export function isDemotionDue(state: Scored, blocks: number, time: number): boolean {
  return blocks >= minEpochBlocks && time - state.reputation.changedAt >= minChangeIntervalMs && isChanged(state);
}

/**
 * Passes scores on through a change of the set, so that a site cannot shed them. Among several sites, each seat that
 * gains power takes its site's worst. The only site has nobody to cheat, so there only a seat's successor does.
 */
export function inheritStandings(
  reputation: Reputation,
  from: SitedSeats,
  to: SitedSeats,
  isShared: boolean,
): Reputation {
  const gainers = to.members.filter(({ id, power }) => to.siteOf[id] !== undefined && power > powerOfSeat(from, id));
  const standings = new Map(reputation.standings.map((each) => [each.id, each]));
  for (const standing of reputation.standings) {
    const seat = from.members.find(({ id }) => id === standing.id);
    if (!seat) continue;
    const siblings = isShared ? gainers.filter(({ id }) => to.siteOf[id] === from.siteOf[seat.id]) : [];
    for (const { id } of siblings.concat(successorOf(seat, from, to) ?? [])) {
      const own = standings.get(id) ?? standing;
      const worse = own.score < standing.score ? own : standing;
      standings.set(id, { ...worse, id, demoted: own.demoted || standing.demoted });
    }
  }
  return { ...reputation, standings: [...standings.values()] };
}

/** Records the standings in the next epoch's set. New keys do not reset a seat's score. */
export function applyStandings<S extends Seats>({ set, reputation }: Scored<S>, time: number): Scored<S> {
  const seated = new Set(set.members.filter(({ power }) => power > 0).map(({ id }) => id));
  const kept = set.parameters.reputationMargin > 0 ? reputation.standings.filter(({ id }) => seated.has(id)) : [];
  const next = { set, reputation: { ...reputation, standings: kept } };
  const selected = selectDemoted(next);
  const standings = kept.map((each) => ({ ...each, demoted: selected.has(each.id) }));
  return {
    set: { ...set, standings: standings.length > 0 ? standings : undefined },
    reputation: { standings: kept, changedAt: isChanged(next) ? time : reputation.changedAt },
  };
}

/** Returns the current scores, and whether each seat is demoted now. Seats with nothing to report are left out. */
export function currentStandings({ set, reputation }: Scored): readonly Standing[] {
  const demoted = demotedIn(set);
  const recovered = (set.standings ?? []).filter((each) => each.demoted).map((each) => ({ ...each, score: maxScore }));
  const newest = new Map([...recovered, ...reputation.standings].map((each) => [each.id, each]));
  return [...newest.values()].map((each) => ({ ...each, demoted: demoted.has(each.id) }));
}
