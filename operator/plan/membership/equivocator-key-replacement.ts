/**
 * Plans for members that the chain has convicted of equivocation. Their keys may be stolen, so power and turns as leader
 * come back only together with new ones, in one transaction: a member without power always counts as convicted.
 */
import { type Chain, convictedIn } from "../chain-state.ts";
import type { Facts, Identity, Seat } from "../derived-facts.ts";
import type { SetMember } from "../observed-state-types.ts";
import { faultPower, findLostGuarantee, powerOf, regionPower } from "../placement.ts";
import { isGoverned } from "../sites.ts";
import { type Decision, wait } from "../sub-planner-decision-types.ts";
import { ensureAdmitted, membershipClaim, waitForCatchUp, waitIfChainBusy } from "./governed-changes.ts";
import { setMembersBody } from "./scale.ts";
import { movedPower } from "./steps.ts";

export const seatConvicted = "SeatConvicted";

/**
 * Gives the convicted seats to their successors, and removes those that the spec no longer asks for.
 */
export function planConvictions(facts: Facts): readonly Decision[] {
  const { chain, layout, seats } = facts;
  if (!chain || layout.kind === "refused") return [];
  const convicted = nextToReplace(facts, chain);
  if (convicted.length === 0) return [];
  const wanted = seats.filter((seat) => seat.plan && convicted.some(({ id }) => id === seat.id));
  const reserved =
    isGoverned(facts.desired, chain) &&
    convicted.find((member) => member.power > 0 || unusedWeight(facts, chain, member) < 1);
  if (reserved) {
    const message = `${reserved.id} is held responsible for conflicting votes: its keys may be stolen. Only governance restores the seat (docs/operations/sites.md#when-something-fails).`;
    return [wait("Membership", "GovernanceRequired", message)];
  }
  const blocked = wanted.flatMap((seat) => findBlocker(facts, chain, seat) ?? []);
  return blocked.length > 0 ? blocked : [waitIfChainBusy(facts, chain) ?? claimPowerRestoration(facts, chain, wanted)];
}

/**
 * The convicted members of the next change. Those without power go together, because their power does not count as
 * moved. The others go one at a time.
 */
function nextToReplace({ seats }: Facts, chain: Chain): readonly SetMember[] {
  const convicted = convictedIn(chain).filter(({ managed }) => managed);
  const powerless = convicted.filter(({ power }) => power === 0);
  const released = convicted.filter(({ id }) => seats.some((seat) => seat.id === id && seat.orphaned));
  return powerless.length > 0 ? powerless : [...released, ...convicted].slice(0, 1);
}

/** A convicted seat's share of the weight that governance has granted again; a single cluster grants it itself. */
function unusedWeight({ desired }: Facts, chain: Chain, { region }: SetMember): number {
  if (!isGoverned(desired, chain)) return Number.POSITIVE_INFINITY;
  const own = chain.current.members.filter((member) => member.managed && member.region === region);
  const granted = desired.regions.find(({ name }) => name === region)?.weight ?? 0;
  return Math.floor((granted - regionPower(own, region)) / own.filter(({ power }) => power === 0).length);
}

/** Says what a person has to do about a convicted seat that is not being replaced yet. */
export const describeConviction = ({ id, member }: Pick<Seat, "id" | "member">): string =>
  `${id} is held responsible for conflicting votes: its keys may be stolen. It ${member?.power ? "still votes, but proposes no blocks" : "has lost its voting power"}. Keep its volume as evidence (ValidatorMisbehaves in docs/operations/runbooks.md), then \`kubectl swarm replace ${id}\` gives it new keys.`;

/** The claim or wait that comes before a successor can take the seat; undefined when it can. */
function findBlocker(facts: Facts, chain: Chain, seat: Seat): Decision | undefined {
  const { id, orphaned, candidate } = seat;
  if (!orphaned) return wait("Membership", seatConvicted, describeConviction(seat));
  if (!candidate) return wait("Membership", "KeysMissing", `${id} has no new validator yet.`);
  return waitIfChainBusy(facts, chain) ?? ensureAdmitted(facts, chain, candidate) ?? waitForCatchUp(chain, candidate);
}

function claimPowerRestoration(facts: Facts, chain: Chain, seats: readonly Seat[]): Decision {
  const convicted = nextToReplace(facts, chain).map(({ id }) => id);
  const what = convicted.join(", ");
  // When too few vote for any next set, the disruption lock's rules report it.
  const next = largestNextSet(facts, chain, seats, chain.available) ?? largestNextSet(facts, chain, seats, chain.total);
  if (!next)
    return wait(
      "Membership",
      "GuaranteeAtRisk",
      `The other seats hold too little voting power for the operator to give any back to ${what} safely. Propose the next validator set with \`swarm governance propose\`.`,
    );
  const successors = new Map<string, Identity>(
    seats.flatMap(({ id, candidate }) => (candidate ? [[id, candidate]] : [])),
  );
  const outcomes = convicted.map((id) => {
    const successor = successors.get(id);
    return successor ? `${id} goes to ${successor.name}` : `${id} leaves the set`;
  });
  return membershipClaim({
    topic: "Repair",
    epoch: chain.epoch,
    what: `${what} to ${powerOf(next) - chain.total}`,
    seats: convicted,
    identities: seats.flatMap(({ candidate, holder }) => [candidate?.name ?? [], holder?.name ?? []].flat()),
    power: movedPower(chain.current.members, next),
    body: setMembersBody(facts.desired, chain, next, successors),
    reason: "ConvictedSeatsChanged",
    message: `Because of conflicting votes, ${outcomes.join("; ")}.`,
  });
}

/**
 * The set in which successors have their seats' whole power, or half of it, a quarter and so on: the most that leaves
 * the others' `voting` power a quorum, and that the chain grants at once. Scaling adds the rest.
 */
function largestNextSet(
  facts: Facts,
  chain: Chain,
  seats: readonly Seat[],
  voting: number,
): readonly SetMember[] | undefined {
  const { desired } = facts;
  const { members } = chain.current;
  const convicted = nextToReplace(facts, chain);
  const maxPower = Math.max(1, ...seats.map(({ plan }) => plan?.power ?? 0));
  for (let limit = maxPower; limit >= 1; limit = Math.floor(limit / 2)) {
    const next = members.flatMap((member) => {
      if (!convicted.includes(member)) return [member];
      const { plan, candidate } = seats.find(({ id }) => id === member.id) ?? {};
      if (!plan || !candidate?.keys) return [];
      const { blsKey, peerKey } = candidate.keys;
      return [
        {
          ...member,
          blsKey,
          peerKey,
          power: member.power || Math.min(plan.power, limit, unusedWeight(facts, chain, member)),
        },
      ];
    });
    const quorum = powerOf(next) - faultPower(next, desired.faultModel);
    const restored = powerOf(next) - chain.total;
    if (voting >= quorum && restored < quorum - chain.fault && !findLostGuarantee(members, next, desired)) return next;
  }
  return undefined;
}
