/**
 * Grants the permit. Every act that takes voting power away or changes the chain is a claim. At most one is granted at
 * a time, and only while the members that certainly vote without it are still a quorum and regions keep their coverage.
 * The permit is written to the API before the act, and cleared when recovery or failure is observed.
 */
import { coversResidency } from "../../protocol/consensus/power.ts";
import type { Action } from "./actions.ts";
import { goesBack } from "./blue-green/memory.ts";
import { type Chain, convictedIn, freshReports, reportFreshness } from "./chain.ts";
import type { Decision } from "./decisions.ts";
import type { Facts } from "./facts.ts";
import { heightOf } from "./membership.ts";
import { byZone, faultPower, powerOf, regionPower } from "./placement.ts";
import { isBroken, isOutdated } from "./rollout.ts";
import type { Claimed, Permit, RefusedTransaction, SetMember } from "./snapshot.ts";
import { movedPower } from "./steps.ts";

/**
 * How long to wait before a transaction that is in no block is submitted again, ms: an epoch ends within a second or
 * two.
 */
const resubmitAfter = 3_000;
/** How long the permit is held for a seat that does not vote again, ms; after that the seat counts as down. */
export const recoveryTimeout = 300_000;

export type Claim = Extract<Decision, { kind: "claim" }>;
type Wait = Extract<Decision, { kind: "wait" }>;

export interface Spending {
  readonly actions: readonly Action[];
  readonly waits: readonly Wait[];
}

/** Grants at most one claim, continues the granted one, or clears the permit. */
export function spend(facts: Facts, claims: readonly Claim[]): Spending {
  const { permit } = facts.snapshot;
  if (permit) return pursue(facts, permit, claims);
  const waits: Wait[] = [];
  for (const [i, { topic, claim, reason, message }] of claims.entries()) {
    const obstacle = obstacleTo(facts, claim);
    if (!obstacle) {
      const version = facts.snapshot.permitVersion;
      const others = claims.slice(i + 1).map((each) => behind(each, claim));
      return { actions: [{ kind: "take-permit", claim, version, reason, message }], waits: [...waits, ...others] };
    }
    waits.push({ kind: "wait", topic, reason: obstacle.reason, message: `${message} ${obstacle.message}` });
  }
  return { actions: [], waits };
}

const behind = (claim: Claim, first: Pick<Claimed, "id">): Wait => ({
  kind: "wait",
  topic: claim.topic,
  reason: "PermitTaken",
  message: `${claim.message} One disruption at a time: "${first.id}" comes first.`,
});

function pursue(facts: Facts, permit: Permit, claims: readonly Claim[]): Spending {
  const granted = claims.find(({ claim }) => claim.id === permit.id);
  const waits = claims.filter((each) => each !== granted).map((each) => behind(each, permit));
  // A member may have failed since the permit was taken. Its power counts first, and the permit may have to go back
  // unused.
  const obstacle = granted && obstacleTo(facts, granted.claim);
  const wanted = granted !== undefined && obstacle === undefined;
  const open = wanted && !isSubmitted(permit) ? held(granted.message) : settled(facts, permit);
  if (open.done) {
    const { id, version } = permit;
    return { actions: [{ kind: "clear-permit", id, version, reason: "Settled", message: open.message }], waits };
  }
  const own: Wait = { kind: "wait", topic: "Permit", reason: "PermitHeld", message: open.message };
  const blocked: readonly Wait[] = granted && obstacle ? [{ kind: "wait", topic: granted.topic, ...obstacle }] : [];
  const steps = wanted || isSubmitted(permit) ? submission(facts, permit) : [];
  return { actions: [...steps, ...(wanted ? granted.steps(permit) : [])], waits: [own, ...blocked, ...waits] };
}

const isSubmitted = ({ submittedAt }: Permit) => submittedAt !== undefined;

/**
 * Submits the permit's transaction, and repeats it while it has no effect. Once submitted it may be executed at any
 * time of its epoch: repeating it risks nothing, while not repeating it could hold the permit for ever.
 */
function submission({ chain, now }: Facts, permit: Permit): readonly Action[] {
  const { transaction, submittedAt, version } = permit;
  if (!transaction || chain?.epoch !== transaction.epoch || chain.state !== "current" || chain.pending) return [];
  // Without a quorum no transaction is executed, so it is repeated only when there is one.
  const again = chain.available >= chain.quorum && now - (submittedAt ?? now) >= resubmitAfter;
  if (submittedAt !== undefined && !again) return [];
  const reason = submittedAt === undefined ? "PermitTaken" : "NotYetExecuted";
  const message = `Asks the chain for: ${transaction.id}.`;
  return [{ kind: "submit-governance", transaction, version, reason, message }];
}

interface Settling {
  readonly done: boolean;
  readonly message: string;
}
const done = (message: string): Settling => ({ done: true, message });
const held = (message: string): Settling => ({ done: false, message });

/** Whether the permit's purpose is fulfilled or has failed; only observations decide. */
function settled(facts: Facts, permit: Permit): Settling {
  const { chain } = facts;
  if (!chain) return done("There is no chain, so nobody votes.");
  return permit.transaction
    ? settledOnChain(facts, chain, permit, permit.transaction.epoch)
    : settledPod(facts, chain, permit);
}

function settledOnChain(facts: Facts, chain: Chain, permit: Permit, epoch: number): Settling {
  if (permit.submittedAt === undefined && chain.epoch <= epoch) {
    // A new leader among the operators has no reports yet: it would return the permit that its predecessor took, and
    // take it again.
    const unheard = facts.identities.some(
      ({ name, report }) => heightOf(report) < 0 && permit.identities.includes(name),
    );
    if ((!chain.trusted || unheard) && facts.now - permit.takenAt < reportFreshness)
      return held(
        `"${permit.id}" is not submitted yet. The operator waits for reports that show whether it is still needed.`,
      );
    return done(`"${permit.id}" was never submitted, and is no longer needed or possible.`);
  }
  if (refusalOf(facts)) return done(`The chain refused "${permit.id}".`);
  if (chain.epoch <= epoch || !chain.trusted)
    return held(`"${permit.id}" was submitted. The operator waits until a quorum reports the epoch after ${epoch}.`);
  // In a rollback the new holder is not waited for: it gives the seat back.
  const back = facts.memory.rollout !== undefined && goesBack(facts.memory.rollout);
  for (const id of back ? [] : permit.seats) {
    const seat = facts.seats.find((each) => each.id === id);
    if (!seat?.member || !seat.holder || !permit.identities.includes(seat.holder.name)) continue;
    const open = unrecovered(facts, chain, permit, id);
    if (open) return held(open);
  }
  return done(`Epoch ${chain.epoch} has begun, and every seat that moved votes or is known to be down.`);
}

function settledPod(facts: Facts, chain: Chain, permit: Permit): Settling {
  const [id = ""] = permit.seats;
  const [identity = ""] = permit.identities;
  const seat = facts.seats.find((each) => each.id === id);
  if (!seat?.member || seat.holder?.name !== identity) return done(`${identity} holds no seat any more.`);
  // A restart that mends the pod must not wait for the permit of the restart that broke it.
  if (
    seat.holder.pod?.uid !== permit.podUid &&
    isOutdated(facts, seat.holder) &&
    isBroken(seat.holder, chain.heard.has(id))
  )
    return done(`${identity} does not work, and the spec has changed since, so it is restarted again.`);
  const open = unrecovered(facts, chain, permit, id);
  return open ? held(open) : done(`${identity} votes again, or is known to be down.`);
}

/**
 * Says why the seat's power is not accounted for yet; undefined when it votes, or has had long enough and counts as
 * down.
 */
function unrecovered({ now }: Facts, chain: Chain, permit: Permit, seat: string): string | undefined {
  if (chain.voting.get(seat) === "yes" || now - permit.takenAt >= recoveryTimeout) return undefined;
  return `${seat} does not vote again yet. If that lasts, see its pod's log.`;
}

/** The verified refusal of the permit's transaction, if there is one. */
export function refusalOf({ snapshot, now }: Facts): RefusedTransaction | undefined {
  const { permit, swarm } = snapshot;
  if (!permit?.transaction) return undefined;
  const { id, epoch } = permit.transaction;
  for (const { outcomes } of freshReports(snapshot, now)) {
    const outcome = outcomes.kind === "verified" ? outcomes.value.find((each) => each.id === id) : undefined;
    if (outcome?.outcome === "refused")
      return {
        id,
        epoch,
        identities: permit.identities,
        reason: outcome.reason,
        at: now,
        generation: swarm.generation,
      };
  }
  return undefined;
}

interface Obstacle {
  readonly reason: string;
  readonly message: string;
}
type Rule = (facts: Facts, chain: Chain, claim: Claimed) => Obstacle | undefined;

/** Rules in order; the first that objects names the reason. */
const rules: readonly Rule[] = [
  function aQuorumReports(facts, chain, claim) {
    if (chain.trusted || isOwnFix(facts, chain, claim)) return undefined;
    if (chain.state === "forked")
      return {
        reason: "Forked",
        message:
          "Validators report two certified validator sets for one epoch. Find out which validators use which, and call for help.",
      };
    if (chain.state === "outdated")
      return {
        reason: "ReportsOutdated",
        message: `Reports show epoch ${chain.epoch}, but a newer one was seen before. The operator waits for validators that are up to date.`,
      };
    return {
      reason: "TooFewReports",
      message: `Fresh reports cover ${chain.reporting} of the ${chain.quorum} power that a quorum needs: the operator disturbs no validator until more of them answer.`,
    };
  },
  function theChainAllowsARotation(_, { current }, { transaction }) {
    if (transaction?.body.kind !== "rotate-seat") return undefined;
    const required = Object.entries(current.requiredRegions);
    const [short] = required.find(([region, least]) => regionPower(current.members, region) < least) ?? [];
    if (short === undefined) return undefined;
    return {
      reason: "RegionWithoutPower",
      message: `The chain gives no seat new keys until region ${short} has the power back that a conviction took.`,
    };
  },
  function theRestIsAQuorum(facts, chain, claim) {
    if (claim.transaction || isDown(facts, chain, claim)) return undefined;
    const left = certain(
      chain.current.members.filter(({ id }) => !claim.seats.includes(id)),
      chain,
    );
    return left >= chain.quorum ? undefined : atRisk(left, chain.quorum, claim);
  },
  function theNextSetHasAQuorum({ desired }, chain, claim) {
    if (!claim.transaction) return undefined;
    if (chain.available < chain.quorum) return atRisk(chain.available, chain.quorum, claim);
    const next = nextMembers(chain, claim);
    const fault = Math.min(chain.fault, faultPower(next, desired.faultModel));
    const moved = movedPower(chain.current.members, next);
    // Power that a convicted seat gets back is taken from nobody, and the chain does not count it as moved.
    const restored = powerOf(next.filter(({ id }) => convictedIn(chain).some((member) => member.id === id)));
    if (moved - restored > fault)
      return { reason: "MovesTooMuch", message: `It moves ${moved} power, above F = ${fault}.` };
    if (moved === 0) return undefined;
    // A newcomer counts as not voting until it is seen to vote.
    const stays = next.map((member) => ({ ...member, power: Math.min(member.power, before(chain, member)) }));
    const left = certain(stays, chain);
    const quorum = next.reduce((sum, { power }) => sum + power, 0) - faultPower(next, desired.faultModel);
    return left >= quorum ? undefined : atRisk(left, quorum, claim);
  },
  function regionsKeepTheirCoverage(facts, chain, claim) {
    const { desired } = facts;
    if (desired.allowSettlementPause || isDown(facts, chain, claim)) return undefined;
    const { requiredRegions, degradedRegions, members } = chain.current;
    const rest = remaining(chain, claim);
    for (const [region, least] of Object.entries(requiredRegions)) {
      if (degradedRegions.includes(region)) continue;
      const of = (all: readonly SetMember[]) =>
        certain(
          all.filter((member) => member.region === region),
          chain,
        );
      if (of(members) >= least && of(rest) < least)
        return {
          reason: "CoverageAtRisk",
          message: `Without it ${of(rest)} of the ${least} power that settlement requires of ${region} would vote. Give the region another seat, or set disruption.allowSettlementPause.`,
        };
    }
    return undefined;
  },
  /** A zone that cannot spare the seat even when all others vote is no obstacle: the seat could never be restarted. */
  function zonesKeepTheirCoverage(facts, chain, claim) {
    const { desired } = facts;
    if (desired.allowSettlementPause || isDown(facts, chain, claim)) return undefined;
    const rest = remaining(chain, claim);
    for (const [zone, members] of byZone(chain.current.members)) {
      const left = rest.filter(({ id }) => members.some((member) => member.id === id));
      const total = powerOf(members);
      const covers = (voting: number) => coversResidency(voting, total);
      if (covers(certain(members, chain)) && covers(powerOf(left)) && !covers(certain(left, chain)))
        return {
          reason: "CoverageAtRisk",
          message: `Without it ${certain(left, chain)} of the ${total} power in zone ${zone} would vote, and settlement requires more than two thirds. It waits until the zone's other seats vote.`,
        };
    }
    return undefined;
  },
];

const atRisk = (left: number, quorum: number, { id }: Claimed): Obstacle => ({
  reason: "QuorumAtRisk",
  message: `During "${id}" ${left} of the ${quorum} power that a quorum needs would certainly vote.`,
});

function obstacleTo(facts: Facts, claim: Claimed): Obstacle | undefined {
  const { chain } = facts;
  if (!chain) return { reason: "NoChain", message: "The chain has not started." };
  for (const rule of rules) {
    const obstacle = rule(facts, chain, claim);
    if (obstacle) return obstacle;
  }
  return undefined;
}

/** Power of the members that are seen voting. */
const certain = (members: readonly SetMember[], chain: Chain) =>
  members.reduce((sum, { id, power }) => (chain.voting.get(id) === "yes" ? sum + power : sum), 0);

/** Whether the claim restarts a pod that no evidence shows to work: it takes no power, however few members report. */
function isOwnFix({ identities }: Facts, chain: Chain, { purpose, seats: [id = ""], identities: [name] }: Claimed) {
  const identity = identities.find((each) => each.name === name);
  return purpose === "restart" && identity !== undefined && isBroken(identity, chain.heard.has(id));
}

const isDown = (facts: Facts, chain: Chain, claim: Claimed) =>
  isOwnFix(facts, chain, claim) ||
  (claim.transaction === undefined && claim.seats.every((id) => chain.voting.get(id) === "no"));

/** Power that the member's key has in the current set. */
const before = (chain: Chain, member: SetMember) =>
  chain.current.members.find(({ blsKey }) => blsKey === member.blsKey)?.power ?? 0;

/** The members that stay while the claim is used, with the power that they have now and then. */
const remaining = (chain: Chain, claim: Claimed): readonly SetMember[] =>
  claim.transaction
    ? nextMembers(chain, claim).map((member) => ({ ...member, power: Math.min(member.power, before(chain, member)) }))
    : chain.current.members.filter(({ id }) => !claim.seats.includes(id));

/** The members after the claim's transaction. */
function nextMembers(chain: Chain, { transaction }: Claimed): readonly SetMember[] {
  const { members } = chain.current;
  const body = transaction?.body;
  if (body?.kind === "rotate-seat")
    return members.map((member) => (member.id === body.seat ? { ...member, ...pair(body.keys) } : member));
  if (body?.kind === "set-members")
    return body.members.map(({ id, power, region, zones, keys }) => {
      return { id, power, region, zones, ...pair(keys), managed: true };
    });
  return members;
}
const pair = ({ blsKey, peerKey }: { readonly blsKey: string; readonly peerKey: string }) => ({ blsKey, peerKey });
