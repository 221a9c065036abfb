/**
 * Sites share one disruption budget by taking turns. An operator already counts other sites' silent seats against it,
 * but notices them seconds late. So disruptions begin only in the open part of a site's turn, and the closed part lets
 * the other sites notice. The schedule follows from chain state and the clock: no site can hold or skip a turn.
 */

import { defaultParameters, livenessWindowViews, tickMs } from "../../../protocol/consensus/parameters.ts";
import { coversResidency } from "../../../protocol/consensus/voting-power.ts";
import { weightOf } from "../../../protocol/ledger/state/membership/site.ts";
import { type Chain, freshReports } from "../chain-state.ts";
import type { Facts } from "../derived-facts.ts";
import type { SetMember } from "../observed-state-types.ts";
import { byZone, powerOf, regionPower } from "../placement.ts";
import { formatTime } from "../time.ts";

/** Longer than the ten seconds between two attempts of Cluster Autoscaler; `kubectl drain` retries every five. */
const openMs = 11_000;
/** The closed part beyond the idle views of the liveness window: for clock errors, a pod's shutdown and two reconciles. */
const marginMs = 11_000;
/**
 * A turn is used only if it was scheduled this long before, with room to spare a seat. Otherwise a change of sites could
 * give it to two, or it would rely on a seat that has cast its first vote and is still reconnecting and catching up.
 */
const noticeMs = 10_000;
/** The part of the margin in which a reconcile that began in the open part may still act. */
const graceMs = 3_000;
const maxClockErrorMs = 2_000;

export interface Turn {
  /** Sites whose turn it is now, by priority. */
  readonly sites: readonly string[];
  /** When this site's open or next turn begins, ms since the Unix epoch. */
  readonly nextAt: number;
  /** Why this site may begin no disruption now; undefined when it may. */
  readonly obstacle: Obstacle | undefined;
  /** Time until the answer may change without any event, ms. */
  readonly recheckMs: number;
  /** Only in an open turn: when its plans are void and the budget must be closed, ms since the Unix epoch. */
  readonly deadline?: number;
}

interface Obstacle {
  readonly reason: "AwaitingTurn" | "ClockUnconfirmed";
  readonly message: string;
}

/** Returns the sites of each numbered turn. As many share a turn as fit into F, and they come first in rotation. */
export function scheduleOf(weights: ReadonlyMap<string, number>, fault: number): (turn: number) => readonly string[] {
  const groups: { readonly names: string[]; weight: number }[] = [];
  for (const [name, weight] of [...weights].sort(([a], [b]) => (a < b ? -1 : 1))) {
    const group = groups.find((each) => each.weight + weight <= fault) ?? { names: [], weight: 0 };
    if (group.names.push(name) === 1) groups.push(group);
    group.weight += weight;
  }
  return (turn) => {
    const { names = [] } = groups[turn % groups.length] ?? {};
    const first = Math.floor(turn / groups.length) % names.length;
    return [...names.slice(first), ...names.slice(0, first)];
  };
}

/** Undefined if the site has the chain to itself, or is not part of it. */
export function turnOf(facts: Facts): Turn | undefined {
  const { chain, desired, memory, now } = facts;
  if (!chain || !desired.takesTurns) return undefined;
  const weights = new Map(chain.current.sites?.map(({ name, regions }) => [name, weightOf(regions)]));
  if (weights.size < 2 || !weights.has(desired.name)) return undefined;
  // A chain ticks while a member is missing.
  const { idleInterval, tickInterval } = { ...defaultParameters, ...chain.current.parameters };
  const idleMs = tickMs({ idleInterval, tickInterval });
  const turnMs = openMs + livenessWindowViews * Math.ceil(idleMs / 1_000) * 1_000 + marginMs;
  const sitesOf = scheduleOf(weights, chain.fault);
  const isKept = (at: number) => at === memory.turnAt && (now >= at || !isBudgetSpentElsewhere(chain));
  const isUsable = (at: number) => (isKept(at) ? now < at + openMs : now <= at - noticeMs);
  const current = Math.floor(now / turnMs);
  let next = current;
  while (!sitesOf(next).includes(desired.name) || !isUsable(next * turnMs)) next += 1;
  const sites = sitesOf(current);
  const nextAt = next * turnMs;
  if (next > current) {
    const message = `Sites take turns to disrupt validators. This site's next turn begins at ${formatTime(nextAt)}.`;
    const untilNotice = nextAt - noticeMs + 1 - now;
    const recheckMs = Math.min(turnMs - (now % turnMs), untilNotice > 0 ? untilNotice : turnMs);
    return { sites, nextAt, obstacle: { reason: "AwaitingTurn", message }, recheckMs };
  }
  const obstacle = checkClock(facts, idleMs) ?? checkSitesAhead(chain, sites.slice(0, sites.indexOf(desired.name)));
  const recheckMs = Math.min(nextAt + openMs - now, obstacle ? 1_000 : openMs);
  return { sites, nextAt, obstacle, recheckMs, deadline: nextAt + openMs + graceMs };
}

/** Whether other sites' silent seats leave no room for any seat of this site. */
function isBudgetSpentElsewhere({ current, voting, fault, trusted }: Chain): boolean {
  const silent = powerOf(current.members.filter(({ id, managed }) => !managed && voting.get(id) !== "yes"));
  const own = current.members.filter(({ managed }) => managed);
  return trusted && silent > 0 && own.length > 0 && own.every(({ power }) => silent + power > fault);
}

/** Block time is the clock that all sites share. A recent block also shows that reports of live members are current. */
function checkClock({ snapshot, now }: Facts, idleMs: number): Obstacle | undefined {
  const ages = freshReports(snapshot, now).map(({ observedAt, blockTime = 0 }) => observedAt - blockTime);
  if (ages.some((age) => age >= -maxClockErrorMs && age <= idleMs + maxClockErrorMs)) return undefined;
  return {
    reason: "ClockUnconfirmed",
    message:
      "This site's turn stays closed, because no validator here reports a block from the last seconds by the operator's clock. If blocks are being finalized, correct the clock of the operator's node.",
  };
}

/** Sites ahead in a shared turn may be disrupting all their seats unnoticed, so there must be room for that too. */
function checkSitesAhead({ current, voting, quorum }: Chain, ahead: readonly string[]): Obstacle | undefined {
  if (ahead.length === 0) return undefined;
  const isAhead = ({ site = "" }: SetMember) => ahead.includes(site);
  const staying = (members: readonly SetMember[]) =>
    members.filter((member) => !member.managed && !isAhead(member) && voting.get(member.id) === "yes");
  const isShared = (members: readonly SetMember[]) => members.some(isAhead) && members.some(({ managed }) => managed);
  const hasRoom =
    powerOf(staying(current.members)) >= quorum &&
    [...byZone(current.members).values()].every(
      (members) => !isShared(members) || coversResidency(powerOf(staying(members)), powerOf(members)),
    ) &&
    [...Map.groupBy(current.members, ({ region }) => region)].every(
      ([region, members]) =>
        !isShared(members) || regionPower(staying(members), region) >= (current.requiredRegions[region] ?? 0),
    );
  const message = `Sites take turns to disrupt validators. ${ahead[0]} goes first in this turn, and too few validators would be left if this site joined in, so it waits.`;
  return hasRoom ? undefined : { reason: "AwaitingTurn", message };
}
