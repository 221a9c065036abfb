/**
 * Grants the disruption lock. Every action that takes voting power away or changes the chain is a claim. At most one is
 * granted at a time, and only while the members known to vote without it still form a quorum and regions keep their
 * coverage. The lock is written to the API before the action, and released when recovery or failure is observed.
 */

import { coversResidency } from "../../../protocol/consensus/voting-power.ts";
import { tolerableLoss } from "../../api/wording.ts";
import type { Action } from "../actions.ts";
import { type Chain, convictedIn, freshReports, maxReportAgeMs } from "../chain-state.ts";
import { type Facts, type Identity, isBroken, isGivenUp } from "../derived-facts.ts";
import { describeMissingReports } from "../lost-quorum.ts";
import { heightOf } from "../membership/governed-changes.ts";
import { movedPower } from "../membership/steps.ts";
import type { Disruption, DisruptionLock, RefusedTransaction, SetMember } from "../observed-state-types.ts";
import { byZone, faultPower, powerOf, regionPower } from "../placement.ts";
import { isOutdated } from "../revision-for-pod.ts";
import { isRollingBack } from "../rollout-state.ts";
import type { Decision } from "../sub-planner-decision-types.ts";
import { describeDisruption } from "./describe.ts";
import { turnOf } from "./turns.ts";

/**
 * How long to wait before a transaction that is in no block is submitted again, ms: an epoch ends within a second or
 * two.
 */
const resubmitAfterMs = 3_000;
/** How long the lock is held for a seat that does not resume voting; after that the seat counts as down. */
export const recoveryTimeoutMs = 300_000;

export type Claim = Extract<Decision, { kind: "claim" }>;
type Wait = Extract<Decision, { kind: "wait" }>;

export interface LockPlan {
  readonly actions: readonly Action[];
  readonly waits: readonly Wait[];
}

/** Grants at most one claim, continues the granted one, or releases the lock. */
export function planLock(facts: Facts, claims: readonly Claim[]): LockPlan {
  const { lock } = facts.snapshot;
  if (lock) return continueDisruption(facts, lock, claims);
  const waits: Wait[] = [];
  for (const [i, { topic, claim, reason, message }] of claims.entries()) {
    const obstacle = findObstacle(facts, claim);
    if (!obstacle) {
      const version = facts.snapshot.lockVersion;
      const others = claims.slice(i + 1).map((each) => waitBehind(each, claim));
      return { actions: [{ kind: "acquire-lock", claim, version, reason, message }], waits: [...waits, ...others] };
    }
    waits.push({ kind: "wait", topic, reason: obstacle.reason, message: `${message} ${obstacle.message}` });
  }
  return { actions: [], waits };
}

const waitBehind = (claim: Claim, first: Disruption): Wait => ({
  kind: "wait",
  topic: claim.topic,
  reason: "LockAcquired",
  message: `${claim.message} One disruption at a time: ${describeDisruption(first)} comes first.`,
});

function continueDisruption(facts: Facts, lock: DisruptionLock, claims: readonly Claim[]): LockPlan {
  const granted = claims.find(({ claim }) => claim.id === lock.id);
  const waits = claims.filter((each) => each !== granted).map((each) => waitBehind(each, lock));
  // A member may have failed since the lock was acquired. Its power counts first, and the lock may have to be released
  // unused.
  const obstacle = granted && findObstacle(facts, granted.claim);
  const wanted = granted !== undefined && obstacle === undefined;
  const open = wanted && !isSubmitted(lock) ? checkUnused(facts, lock, granted, claims) : checkProgress(facts, lock);
  if (open.done) {
    const { id, version } = lock;
    return { actions: [{ kind: "release-lock", id, version, reason: "LockReleased", message: open.message }], waits };
  }
  const own: Wait = { kind: "wait", topic: "DisruptionLock", reason: "LockHeld", message: open.message };
  const blocked: readonly Wait[] = granted && obstacle ? [{ kind: "wait", topic: granted.topic, ...obstacle }] : [];
  const steps = wanted || isSubmitted(lock) ? planSubmission(facts, lock) : [];
  return { actions: [...steps, ...(wanted ? granted.steps(lock) : [])], waits: [own, ...blocked, ...waits] };
}

const isSubmitted = ({ submittedAt }: DisruptionLock) => submittedAt !== undefined;

/**
 * Submits the lock's transaction, and resubmits it while it has no effect. Once submitted it may be executed at any
 * time while it is valid: resubmitting risks nothing, while not resubmitting could hold the lock forever.
 */
function planSubmission(facts: Facts, lock: DisruptionLock): readonly Action[] {
  const { chain, now } = facts;
  const { transaction, submittedAt, version } = lock;
  if (!transaction || chain?.state !== "current" || chain.pending) return [];
  if (chain.epoch !== transaction.epoch && !hasOutlivedEpoch(facts, lock)) return [];
  // Without a quorum no transaction is executed, so it is repeated only when there is one.
  const again = chain.available >= chain.quorum && now - (submittedAt ?? now) >= resubmitAfterMs;
  if (submittedAt !== undefined && !again) return [];
  const reason = submittedAt === undefined ? "LockAcquired" : "NotYetExecuted";
  const message = `Asking the validators to agree on ${describeDisruption(lock)}.`;
  return [{ kind: "submit-governance", transaction, version, reason, message }];
}

/** Whether the lock's transaction was submitted and can still be granted, although another has ended its epoch. */
function hasOutlivedEpoch({ snapshot, now }: Facts, lock: DisruptionLock): boolean {
  const outcomes = freshReports(snapshot, now).flatMap((each) =>
    each.outcomes.kind === "verified" ? each.outcomes.value : [],
  );
  return isSubmitted(lock) && outcomes.some(({ id, outcome }) => id === lock.transaction?.id && outcome === "pending");
}

interface Progress {
  readonly done: boolean;
  readonly message: string;
}
const done = (message: string): Progress => ({ done: true, message });
const held = (message: string): Progress => ({ done: false, message });

/**
 * A lock that is still unused after so long is held for an action that is refused or held up. It makes way for a more
 * urgent claim, which then stays ahead of it.
 */
function checkUnused(facts: Facts, lock: DisruptionLock, granted: Claim, claims: readonly Claim[]): Progress {
  const isOverdue = facts.now - lock.acquiredAt >= recoveryTimeoutMs;
  const ahead = isOverdue ? claims.slice(0, claims.indexOf(granted)) : [];
  const urgent = ahead.find(({ claim }) => !findObstacle(facts, claim));
  return urgent
    ? done(
        `The operator could not begin ${describeDisruption(lock)}, so ${describeDisruption(urgent.claim)} goes first.`,
      )
    : held(granted.message);
}

/** Whether the disruption has completed or failed, based only on observations. */
function checkProgress(facts: Facts, lock: DisruptionLock): Progress {
  const { chain } = facts;
  if (!chain) return done("There is no chain, so no seat votes.");
  return lock.transaction
    ? checkTransactionProgress(facts, chain, lock, lock.transaction.epoch)
    : checkRestartProgress(facts, chain, lock);
}

function checkTransactionProgress(facts: Facts, chain: Chain, lock: DisruptionLock, epoch: number): Progress {
  if (lock.submittedAt === undefined && chain.epoch <= epoch) {
    // A newly elected operator has no reports yet: it would release its predecessor's lock and acquire it again.
    const lacksReports = facts.identities.some(
      ({ name, report }) => heightOf(report) < 0 && lock.identities.includes(name),
    );
    if ((!chain.trusted || lacksReports) && facts.now - lock.acquiredAt < maxReportAgeMs)
      return held(
        `The operator waits for validators' reports that show whether ${describeDisruption(lock)} is still needed.`,
      );
    return done(
      `The operator drops ${describeDisruption(lock)}: it was never submitted, and is no longer needed or possible.`,
    );
  }
  if (refusalOf(facts)) return done(`The chain refused ${describeDisruption(lock)}.`);
  if (chain.epoch <= epoch || !chain.trusted)
    return held(
      `The operator has submitted ${describeDisruption(lock)}, and waits until enough validators confirm it.`,
    );
  if (hasOutlivedEpoch(facts, lock))
    return held(`The operator has submitted ${describeDisruption(lock)}, which waits behind another party's change.`);
  // In a rollback the new holder is not waited for: it gives the seat back.
  const back = facts.memory.rollout !== undefined && isRollingBack(facts.memory.rollout);
  for (const id of back ? [] : lock.seats) {
    const seat = facts.seats.find((each) => each.id === id);
    if (!seat?.member || !seat.holder || !lock.identities.includes(seat.holder.name)) continue;
    const open = whyNotRecovered(facts, chain, lock, id);
    if (open) return held(open);
  }
  return done(`The chain has begun epoch ${chain.epoch}, which ends ${describeDisruption(lock)}.`);
}

function checkRestartProgress(facts: Facts, chain: Chain, lock: DisruptionLock): Progress {
  const [id = ""] = lock.seats;
  const [identity = ""] = lock.identities;
  const seat = facts.seats.find((each) => each.id === id);
  if (!seat?.member || seat.holder?.name !== identity) return done(`${identity} holds no seat any more.`);
  // A restart that fixes the pod must not wait for the lock of the restart that broke it.
  if (
    seat.holder.pod?.uid !== lock.podUid &&
    isOutdated(facts, seat.holder) &&
    isBroken(seat.holder, chain.liveMembers.has(id))
  )
    return done(`${identity} does not work, and the spec has changed since, so it is restarted again.`);
  const open = whyNotRecovered(facts, chain, lock, id) ?? whyNotWidelyHeard(facts, chain, lock, id, seat.holder);
  return open ? held(open) : done(`The restart of ${identity} is over: it votes again, or is known to be down.`);
}

/**
 * Says why the seat's power is not accounted for yet; undefined when it votes, or counts as down: it has had long
 * enough, or its holder is lost for good.
 */
function whyNotRecovered({ now, seats }: Facts, chain: Chain, lock: DisruptionLock, seat: string): string | undefined {
  const holder = seats.find(({ id }) => id === seat)?.holder;
  // Its replacement needs the lock.
  if (holder && isGivenUp(holder) && !awaitsNewPod(lock, holder)) return undefined;
  if (chain.voting.get(seat) === "yes" || now - lock.acquiredAt >= recoveryTimeoutMs) return undefined;
  return `${seat} does not vote again yet. If that lasts, see its pod's log.`;
}

/**
 * A restarted seat reaches its peers one by one. If the next restart took one of the first that hear it, its votes would
 * be in doubt again, and with them the quorum.
 */
function whyNotWidelyHeard({ now }: Facts, chain: Chain, lock: DisruptionLock, seat: string, holder: Identity) {
  const hasReturned = holder.pod?.uid !== lock.podUid && !isGivenUp(holder) && chain.voting.get(seat) === "yes";
  const [deaf] = hasReturned && now - lock.acquiredAt < recoveryTimeoutMs ? chain.missingWitnesses(seat) : [];
  return deaf && `${seat} votes again, but ${deaf} does not hear it yet. If that lasts, see the logs of both.`;
}

/** Whether a restart has yet to create its pod. Only that pod's silence halts a rollout (`haltedBy`). */
function awaitsNewPod({ purpose, podUid }: DisruptionLock, { pod, loss }: Identity): boolean {
  if (purpose !== "restart" || loss?.reason === "volume-gone") return false;
  return pod === undefined || pod.uid === podUid;
}

/** The verified refusal of the lock's transaction, if there is one. */
export function refusalOf({ snapshot, now }: Facts): RefusedTransaction | undefined {
  const { lock, swarm } = snapshot;
  if (!lock?.transaction) return undefined;
  const { id, epoch } = lock.transaction;
  for (const { outcomes } of freshReports(snapshot, now)) {
    const outcome = outcomes.kind === "verified" ? outcomes.value.find((each) => each.id === id) : undefined;
    if (outcome?.outcome === "refused")
      return { id, epoch, identities: lock.identities, reason: outcome.reason, at: now, generation: swarm.generation };
  }
  return undefined;
}

interface Obstacle {
  readonly reason: string;
  readonly message: string;
}
type Rule = (facts: Facts, chain: Chain, claim: Disruption) => Obstacle | undefined;

/** Rules in order; the first that objects names the reason. */
const rules: readonly Rule[] = [
  function aQuorumReports(facts, chain, claim) {
    if (chain.trusted || restartsBrokenPod(facts, chain, claim)) return undefined;
    if (chain.state === "forked")
      return {
        reason: "Forked",
        message:
          "Validators disagree on who the validators are, so the chain may have split in two. Follow SwarmForked in docs/operations/runbooks.md at once.",
      };
    if (chain.state === "outdated")
      return {
        reason: "ReportsOutdated",
        message: `The validators that answer are behind: they report epoch ${chain.epoch}, but a newer one was seen before. The operator waits for validators that are up to date.`,
      };
    return {
      reason: "TooFewReports",
      message: `${describeMissingReports(chain)} It disturbs no validator until more of them answer.`,
    };
  },
  function theChainAllowsARotation(_, { current }, { transaction }) {
    if (transaction?.body.kind !== "rotate-seat") return undefined;
    const required = Object.entries(current.requiredRegions);
    const [short] = required.find(([region, minPower]) => regionPower(current.members, region) < minPower) ?? [];
    if (short === undefined) return undefined;
    return {
      reason: "RegionWithoutPower",
      message: `The chain gives no seat new keys until region ${short} has the voting power back that a seat lost for signing conflicting votes. See ValidatorMisbehaves in docs/operations/runbooks.md.`,
    };
  },
  function theRestIsAQuorum(facts, chain, claim) {
    if (claim.transaction || isDown(facts, chain, claim)) return undefined;
    const left = confirmedPower(remainingMembers(chain, claim), chain);
    return left >= chain.quorum ? undefined : atRisk(left, chain.quorum, claim);
  },
  function theNextSetHasAQuorum({ desired }, chain, claim) {
    if (!claim.transaction) return undefined;
    if (chain.available < chain.quorum) return atRisk(chain.available, chain.quorum, claim);
    const next = nextMembers(chain, claim);
    const fault = Math.min(chain.fault, faultPower(next, desired.faultModel));
    const moved = movedPower(chain.current.members, next);
    // Power restored to a convicted seat is taken from no other member, and the chain does not count it as moved.
    const restored = powerOf(
      next.filter(({ id }) => convictedIn(chain).some((each) => each.id === id && each.power === 0)),
    );
    if (moved - restored > fault)
      return {
        reason: "PowerChangeTooLarge",
        message: `It moves ${moved} voting power at once, more than ${tolerableLoss(fault)}.`,
      };
    if (moved === 0) return undefined;
    // A new member counts as not voting until it is seen to vote.
    const left = confirmedPower(remainingMembers(chain, claim), chain);
    const quorum = powerOf(next) - faultPower(next, desired.faultModel);
    return left >= quorum ? undefined : atRisk(left, quorum, claim);
  },
  function regionsKeepTheirCoverage(facts, chain, claim) {
    const { desired } = facts;
    if (desired.allowSettlementPause || isDown(facts, chain, claim)) return undefined;
    const { requiredRegions, degradedRegions, members } = chain.current;
    const rest = remainingMembers(chain, claim);
    for (const [region, minPower] of Object.entries(requiredRegions)) {
      if (degradedRegions.includes(region)) continue;
      const of = (all: readonly SetMember[]) =>
        confirmedPower(
          all.filter((member) => member.region === region),
          chain,
        );
      if (of(members) >= minPower && of(rest) < minPower)
        return {
          reason: "CoverageAtRisk",
          message: `That waits: region ${region} would have ${of(rest)} voting power online, and settlement requires ${minPower} of it. Give the region another seat, or set disruption.allowSettlementPause.`,
        };
    }
    return undefined;
  },
  /** A zone that cannot spare the seat even when all others vote is no obstacle: the seat could never be restarted. */
  function zonesKeepTheirCoverage(facts, chain, claim) {
    const { desired } = facts;
    if (desired.allowSettlementPause || isDown(facts, chain, claim)) return undefined;
    const rest = remainingMembers(chain, claim);
    for (const [zone, members] of byZone(chain.current.members)) {
      const left = rest.filter(({ id }) => members.some((member) => member.id === id));
      const total = powerOf(members);
      const covers = (voting: number) => coversResidency(voting, total);
      if (covers(confirmedPower(members, chain)) && covers(powerOf(left)) && !covers(confirmedPower(left, chain)))
        return {
          reason: "CoverageAtRisk",
          message: `That waits until the other seats of zone ${zone} vote: only ${confirmedPower(left, chain)} of its ${total} voting power would be online, and its payments need more than two thirds.`,
        };
    }
    return undefined;
  },
  /** Comes last, so that an obstacle which will outlast the wait is named first. Repairs take no power, and no turn. */
  function itIsThisSitesTurn(facts, chain, claim) {
    const takesPower = claim.transaction
      ? confirmedPower(remainingMembers(chain, claim), chain) < chain.available ||
        powerOf(nextMembers(chain, claim)) > chain.total
      : !isDown(facts, chain, claim);
    return takesPower ? turnOf(facts)?.obstacle : undefined;
  },
];

const atRisk = (left: number, quorum: number, claim: Disruption): Obstacle => ({
  reason: "QuorumAtRisk",
  message: `That waits for more seats to vote: during ${describeDisruption(claim)}, only ${left} voting power would be sure to be online, and payments need ${quorum}.`,
});

function findObstacle(facts: Facts, claim: Disruption): Obstacle | undefined {
  const { chain } = facts;
  if (!chain) return { reason: "NoChain", message: "The chain has not started." };
  for (const rule of rules) {
    const obstacle = rule(facts, chain, claim);
    if (obstacle) return obstacle;
  }
  return undefined;
}

/** Power of the members that are seen voting. */
const confirmedPower = (members: readonly SetMember[], chain: Chain) =>
  members.reduce((sum, { id, power }) => (chain.voting.get(id) === "yes" ? sum + power : sum), 0);

/** Whether the claim restarts a pod that no evidence shows to work: it takes no power, however few members report. */
function restartsBrokenPod(
  { identities }: Facts,
  chain: Chain,
  { purpose, seats: [id = ""], identities: [name] }: Disruption,
) {
  const identity = identities.find((each) => each.name === name);
  return purpose === "restart" && identity !== undefined && isBroken(identity, chain.liveMembers.has(id));
}

const isDown = (facts: Facts, chain: Chain, claim: Disruption) =>
  restartsBrokenPod(facts, chain, claim) ||
  (claim.transaction === undefined && claim.seats.every((id) => chain.voting.get(id) === "no"));

/** Power that the member's key has in the current set. */
const currentPowerOf = (chain: Chain, member: SetMember) =>
  chain.current.members.find(({ blsKey }) => blsKey === member.blsKey)?.power ?? 0;

/** The members that stay while the claim is used, with the power that they have now and then. */
const remainingMembers = (chain: Chain, claim: Disruption): readonly SetMember[] =>
  claim.transaction
    ? nextMembers(chain, claim).map((member) => ({
        ...member,
        power: Math.min(member.power, currentPowerOf(chain, member)),
      }))
    : chain.current.members.filter(({ id }) => !claim.seats.includes(id));

/** The members after the claim's transaction. */
function nextMembers(chain: Chain, { transaction }: Disruption): readonly SetMember[] {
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
