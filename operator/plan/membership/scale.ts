/**
 * Plans scale, weights, residency zones, required regions and roles: the next set on the way to the layout, in steps
 * of at most F power.
 */

import { type Chain, convictedIn } from "../chain-state.ts";
import { type Facts, type Identity, type Seat, unknownZones } from "../derived-facts.ts";
import { type Desired, splitPower } from "../desired-state.ts";
import type { MemberChange, TransactionBody } from "../governance-transaction-types.ts";
import type { SetMember } from "../observed-state-types.ts";
import { regionPower } from "../placement.ts";
import { sameRoles } from "../roles.ts";
import { waitForSeal } from "../seals.ts";
import { isGoverned, ownSite } from "../sites.ts";
import { type Decision, wait } from "../sub-planner-decision-types.ts";
import { ensureAdmitted, membershipClaim, waitForCatchUp, waitIfChainBusy } from "./governed-changes.ts";
import { suggestIntermediateSpec } from "./intermediate-spec.ts";
import { type Change, diffPowers, movedPower, stepTowards } from "./steps.ts";

/** New seats in one transaction. Their keys leave half of its 48 KiB for the new powers of all other seats. */
const maxJoiningAtOnce = 24;

/** The next set on the way to the layout, or the reason why it waits. */
export function planScale(facts: Facts): readonly Decision[] {
  const { chain, desired, seats, layout } = facts;
  // A step would give a convicted key its power back: `equivocator-key-replacement.ts` plans the next set then.
  if (!chain || layout.kind === "refused" || convictedIn(chain).some(({ managed }) => managed)) return [];
  const joining = seats.flatMap((seat) =>
    seat.candidate && !seat.orphaned ? [{ seat, identity: seat.candidate }] : [],
  );
  const busy = waitIfChainBusy(facts, chain);
  const blockers = joining.map(({ identity }) => ({
    identity,
    blocker: ensureAdmitted(facts, chain, identity) ?? waitForCatchUp(chain, identity),
  }));
  const caughtUp = blockers.filter(({ blocker }) => !blocker).slice(0, maxJoiningAtOnce);
  const ready = new Map(caughtUp.map(({ identity }) => [identity.seat, identity]));
  const goal = goalOf(facts, chain, ready);
  const changes = diffPowers(chain.current.members, goal);
  const regions = requiredNow(desired, chain, goal);
  const rules =
    sameRecord(regions, chain.current.requiredRegions) &&
    haveZones(chain.current.members, goal) &&
    sameRoles(desired.roles, chain.current.roles);
  if (changes.length === 0 && joining.length === 0 && rules) return [];
  if (busy) return [busy];
  // Admissions come first: they move no power, and the learners catch up during the other steps.
  const admissions = blockers.flatMap(({ blocker }) => (blocker?.kind === "claim" ? [blocker] : []));
  if (admissions.length > 0) return admissions.slice(0, 1);
  const waits = blockers.flatMap(({ blocker }) => (blocker ? [blocker] : []));
  if (changes.length === 0 && rules) return waits;
  return [
    ...waits,
    waitForSeal(facts, "Membership", "The next change of seats") ?? nextStep(facts, chain, goal, ready),
  ];
}

/**
 * The powers that the spec asks for, among the seats that could take part now. Members run elsewhere stay as the chain
 * has them.
 */
function goalOf(facts: Facts, chain: Chain, ready: ReadonlyMap<string, Identity>): readonly SetMember[] {
  const { desired, layout, seats } = facts;
  const { members } = chain.current;
  const unknown = unknownZones(facts);
  const own = new Map(members.filter(({ managed }) => managed).map((member) => [member.id, member]));
  const planned = layout.kind === "placed" ? layout.seats : [];
  const granted = (isGoverned(desired, chain) && ownSite(desired, chain)?.regions) || desired.regions;
  const goal = new Map<string, SetMember>();
  const stay: SetMember[] = [];
  for (const region of new Set([...planned, ...own.values()].map((each) => each.region))) {
    const able = planned.filter((plan) => plan.region === region && (own.has(plan.id) || ready.has(plan.id)));
    const wanted = granted.some(({ name, weight }) => name === region && weight > 0);
    // A region keeps its present seats while all of its planned ones are still to come.
    if (wanted && able.length === 0)
      stay.push(...members.filter((member) => member.managed && member.region === region));
    const weight = desired.regions.find(({ name }) => name === region)?.weight ?? 0;
    const shares = splitPower(weight, Math.max(1, able.length));
    for (const [i, plan] of able.entries()) {
      const keys = own.get(plan.id) ?? ready.get(plan.id)?.keys;
      if (keys && seats.some(({ id }) => id === plan.id))
        goal.set(plan.id, {
          id: plan.id,
          power: shares[i] ?? 0,
          region,
          // The chain refuses a set with a zone that it does not have, and with it every other change.
          zones: plan.zones.some((zone) => unknown.includes(zone)) ? (own.get(plan.id)?.zones ?? []) : plan.zones,
          blsKey: keys.blsKey,
          peerKey: keys.peerKey,
          managed: true,
        });
    }
  }
  for (const member of stay) goal.set(member.id, member);
  return [...goal.values(), ...members.filter(({ managed }) => !managed)];
}

function nextStep(
  facts: Facts,
  chain: Chain,
  goal: readonly SetMember[],
  ready: ReadonlyMap<string, Identity>,
): Decision {
  const { desired } = facts;
  const { members } = chain.current;
  const step = stepTowards(members, goal, desired);
  if (step.kind === "taken") {
    const next = step.members.map((member) => ({ ...member, zones: zonesIn(goal, member) }));
    return setMembers(facts, chain, next, step.changes, ready);
  }
  return wait(
    "Membership",
    "GuaranteeAtRisk",
    `The next change of the validator set waits: ${step.obstacle}. ${suggestIntermediateSpec(members, desired)}`,
  );
}

/** The residency zones that the goal gives a member; those that it has if it is leaving. */
const zonesIn = (goal: readonly SetMember[], { id, zones }: SetMember): readonly string[] =>
  goal.find((member) => member.id === id)?.zones ?? zones;

const haveZones = (members: readonly SetMember[], goal: readonly SetMember[]): boolean =>
  members.every((member) => `${member.zones.toSorted()}` === `${zonesIn(goal, member).toSorted()}`);

const coverageChange = {
  what: "required regions and zones",
  reason: "CoverageChanged",
  message: "Changing which regions or residency zones must sign a settlement, as the spec asks.",
} as const;
const rolesChange = {
  what: "roles",
  reason: "RolesChanged",
  message: "Changing the regions' roles, as the spec asks.",
} as const;

function setMembers(
  { desired, seats }: Facts,
  chain: Chain,
  next: readonly SetMember[],
  changes: readonly Change[],
  ready: ReadonlyMap<string, Identity>,
): Decision {
  const { members } = chain.current;
  const moved = diffPowers(members, next);
  const text = moved.map(({ id, from, to }) => `${id} ${from} to ${to}`).join(", ");
  const identities = moved.flatMap(({ id }) => {
    const seat: Seat | undefined = seats.find((each) => each.id === id);
    return [ready.get(id)?.name, seat?.holder?.name].filter((name) => name !== undefined);
  });
  const rules = sameRoles(desired.roles, chain.current.roles) ? coverageChange : rolesChange;
  return membershipClaim({
    topic: "Membership",
    epoch: chain.epoch,
    what: text === "" ? rules.what : text,
    seats: moved.map(({ id }) => id),
    identities,
    power: movedPower(members, next),
    body: setMembersBody(desired, chain, next, ready),
    reason: changes.length === 0 ? rules.reason : "SeatsChanged",
    message: text === "" ? rules.message : `Changing the seats' voting power: ${text}.`,
  });
}

/** The transaction that asks for the set. `ready`: the identities that bring new keys, by seat. */
export function setMembersBody(
  desired: Desired,
  chain: Chain,
  next: readonly SetMember[],
  ready: ReadonlyMap<string, Identity>,
): TransactionBody {
  return {
    kind: "set-members",
    members: next.map(
      (member): MemberChange => ({
        id: member.id,
        power: member.power,
        region: member.region,
        zones: member.zones,
        keys: { blsKey: member.blsKey, peerKey: member.peerKey },
        proofOfPossession: chain.current.members.some(({ blsKey }) => blsKey === member.blsKey)
          ? undefined
          : ready.get(member.id)?.keys?.proofOfPossession,
      }),
    ),
    requiredRegions: requiredNow(desired, chain, next),
    ...(!sameRoles(desired.roles, chain.current.roles) && { roles: desired.roles ?? null }),
  };
}

/** Required regions that the members can serve; the others become required once their seats are there. */
function requiredNow(desired: Desired, chain: Chain, members: readonly SetMember[]): Record<string, number> {
  if (isGoverned(desired, chain)) return chain.current.requiredRegions;
  return Object.fromEntries(
    Object.entries(desired.requiredRegions)
      .filter(([region, minPower]) => regionPower(members, region) >= minPower)
      .toSorted(([a], [b]) => (a < b ? -1 : 1)),
  );
}

function sameRecord(a: Readonly<Record<string, unknown>>, b: Readonly<Record<string, unknown>>): boolean {
  const keys = Object.keys(a);
  return keys.length === Object.keys(b).length && keys.every((key) => a[key] === b[key]);
}
