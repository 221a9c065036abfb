/**
 * Computes the status: every condition in every reconcile, each with an actionable message, and the planner's state.
 */

import { listNames } from "../../lib/list-names.ts";
import { coversResidency } from "../../protocol/consensus/voting-power.ts";
import { hasReadyCondition, hibernatingReason, progressAsConditions, worstOf } from "../api/progress.ts";
import { countOf, describePower, tolerableLoss } from "../api/wording.ts";
import { describeRollbackWindow } from "./blue-green/plan.ts";
import { greenGenerations, nextRollout, type RolloutState } from "./blue-green/stages.ts";
import { describeRollout, type RolloutStatus } from "./blue-green/status.ts";
import { type Chain, provesKey } from "./chain-state.ts";
import { conditionOf } from "./checkpoints/status.ts";
import { gatewaysObstacle, validatorsObstacle } from "./component-progress.ts";
import {
  type Facts,
  type Identity,
  isConvicted,
  isKept,
  type Seat,
  servesUntilReplaced,
  unknownZones,
} from "./derived-facts.ts";
import { identityName } from "./desired-state.ts";
import { evictionsOf } from "./disruption/budgets.ts";
import { refusalOf } from "./disruption/lock.ts";
import { type Turn, turnOf } from "./disruption/turns.ts";
import { adviceWithoutQuorum, describeMissingReports, isBeyondRepair } from "./lost-quorum.ts";
import { describeConviction, seatConvicted } from "./membership/equivocator-key-replacement.ts";
import { describeKeyApproval } from "./membership/key-approval.ts";
import { waitForOtherSites } from "./membership/repair.ts";
import { describeStorageMove, type StorageMove } from "./membership/storage-move.ts";
import type { Condition, PlannerState, SeatMemory } from "./observed-state-types.ts";
import { byZone, faultPower, powerOf, regionPowers } from "./placement.ts";
import { epochBeginning, isAwayAsPlanned } from "./planned-absence.ts";
import { trialOf } from "./revision-for-pod.ts";
import { describeRoles } from "./roles.ts";
import { type CanaryStatus, describeCanary, nextTrial, outcomeReason } from "./rollout/canary.ts";
import { findRollingHalt } from "./rollout/rolling-status.ts";
import { isDeferred, isRollingBack } from "./rollout-state.ts";
import { describeSites, describeStanding, type SiteStatus } from "./sites.ts";
import type { ApiStatus, Planned } from "./status-form.ts";
import type { Decision, Topic } from "./sub-planner-decision-types.ts";
import { beforeQuorum, type Findings, seatsChanging, swarmProgress } from "./swarm-progress.ts";
import { formatTime } from "./time.ts";

/** `identity` holds the seat, or is to take it. */
export interface SeatStatus extends Omit<Planned<ApiStatus["seats"][number]>, "name"> {
  readonly seat: string;
}

export interface SwarmStatus {
  readonly observedGeneration: number;
  /** Seats in the current set that are run here. */
  readonly replicas: number;
  readonly epoch: number;
  readonly power: {
    readonly total: number;
    readonly available: number;
    /** F. */
    readonly fault: number;
    /** Power that may still fail or be taken without stopping the swarm. */
    readonly budgetLeft: number;
  };
  readonly seats: readonly SeatStatus[];
  readonly sites: readonly SiteStatus[];
  readonly keyApproval: ReturnType<typeof describeKeyApproval>;
  readonly storageMove: StorageMove | undefined;
  readonly requiredRegions: readonly { readonly name: string; readonly power: number }[];
  readonly roles: ReturnType<typeof describeRoles>;
  /** What the disruption lock is held for; "" when it is free. */
  readonly disruption: string;
  /** Undefined with a single site. */
  readonly turn: Turn | undefined;
  /** Undefined when the spec asks for no canary. */
  readonly canary: CanaryStatus | undefined;
  /** Undefined before genesis. */
  readonly rollout: RolloutStatus | undefined;
  readonly conditions: readonly Condition[];
  readonly memory: PlannerState;
}

export function computeStatus(facts: Facts, decisions: readonly Decision[], now: number): SwarmStatus {
  const { chain, snapshot, seats } = facts;
  const members = chain?.current.members.filter(({ managed }) => managed) ?? [];
  const trial = nextTrial(facts);
  const turn = turnOf(facts);
  const rollouts = nextRollout(facts);
  const here = seats.filter(({ plan, member }) => plan ?? member);
  return {
    observedGeneration: snapshot.swarm.generation,
    replicas: members.length,
    epoch: chain?.epoch ?? 0,
    power: {
      total: chain?.total ?? 0,
      available: chain?.available ?? 0,
      fault: chain?.fault ?? 0,
      budgetLeft: chain ? Math.max(0, chain.available - chain.quorum) : 0,
    },
    seats: [...here.map((seat) => seatStatus(facts, seat)), ...(chain ? externalSeats(chain, here) : [])],
    sites: describeSites(facts.desired, chain),
    keyApproval: describeKeyApproval(facts),
    storageMove: describeStorageMove(facts),
    requiredRegions: Object.entries(chain?.current.requiredRegions ?? {}).map(([name, power]) => ({ name, power })),
    roles: describeRoles(facts.desired, chain),
    disruption: snapshot.lock?.id ?? "",
    turn,
    conditions: computeConditions(facts, decisions, rollouts, now),
    canary: describeCanary(facts, trial, decisions),
    rollout: describeRollout(facts, rollouts, decisions),
    memory: {
      ...nextPlannerState(facts, decisions, greenGenerations(rollouts.rollout, facts.memory)),
      ...(trial ? { canary: trial } : {}),
      ...omitAbsent(rollouts),
      ...(turn && { turnAt: turn.nextAt }),
    },
  };
}

function seatStatus({ chain, desired }: Facts, { id, plan, member, holder, candidate, memory }: Seat): SeatStatus {
  const identity = member ? holder : candidate;
  const newest = memory?.volumeSeen ? identityName(id, memory.generation) : undefined;
  return {
    seat: id,
    region: member?.region ?? plan?.region ?? "",
    power: member?.power ?? 0,
    identity: identity?.name ?? "",
    ...(newest !== undefined && newest !== identity?.name && { successor: newest }),
    generation: identity?.generation ?? 0,
    role: member ? "validator" : candidate ? "learner" : "none",
    voting: chain?.voting.get(id) ?? "no",
    ...(member?.demotion && { demotion: member.demotion }),
    replacedAt:
      identity?.loss && !identity.loss.due ? formatTime(identity.loss.since + desired.identityTimeout) : undefined,
  };
}

/** The seats of other institutions. One that the spec asks for here too is listed once: no name may repeat. */
const externalSeats = ({ current, voting }: Chain, here: readonly Seat[]): readonly SeatStatus[] =>
  current.members
    .filter(({ managed, id }) => !managed && here.every((seat) => seat.id !== id))
    .map(({ id, region, power, demotion, site = "" }): SeatStatus => {
      const held = {
        identity: "",
        generation: 0,
        replacedAt: undefined,
        runBy: site,
        ...(demotion && { demotion }),
      };
      return { ...held, seat: id, region, power, role: "validator", voting: voting.get(id) ?? "unknown" };
    });

/** Omits absent values, so that equal states are equal as JSON and in the API. */
const omitAbsent = ({ revision, rollout, failedRollout }: RolloutState): RolloutState => ({
  ...(revision === undefined ? {} : { revision }),
  ...(rollout ? { rollout } : {}),
  ...(failedRollout ? { failedRollout } : {}),
});

/** The planner's state for the next plan. */
function nextPlannerState(facts: Facts, decisions: readonly Decision[], greens: readonly SeatMemory[]): PlannerState {
  const { memory, chain, identities } = facts;
  const seats = new Map([...memory.seats, ...greens].map((seat): [string, SeatMemory] => [seat.seat, seat]));
  for (const decision of decisions) if (decision.kind === "remember") seats.set(decision.seat.seat, decision.seat);
  for (const { id, holder, memory: before } of facts.seats) {
    const seat = seats.get(id);
    const seatedGeneration = Math.max(holder?.generation ?? 0, before?.seatedGeneration ?? 0);
    if (seat && seatedGeneration > 0) seats.set(id, { ...seat, seatedGeneration });
  }
  return {
    seats: [...seats.values()].toSorted((a, b) => (a.seat < b.seat ? -1 : 1)),
    lost: identities.flatMap(({ name, loss }) =>
      loss && loss.reason !== "volume-gone" ? [{ identity: name, since: loss.since, reason: loss.reason }] : [],
    ),
    epoch: Math.max(memory.epoch, chain?.epoch ?? 0),
    epochAt: epochBeginning(facts),
    refused: latestRefusal(facts),
  };
}

/**
 * The last refusal, with the time when it was first seen. The same refusal seen again is not a new one; one after a
 * later submission is.
 */
function latestRefusal(facts: Facts): PlannerState["refused"] {
  const { memory, snapshot } = facts;
  const seen = refusalOf(facts);
  const known = memory.refused;
  // Times in the status have whole seconds.
  const submittedAt = Math.floor((snapshot.lock?.submittedAt ?? 0) / 1_000) * 1_000;
  return seen && (known?.id !== seen.id || known.epoch !== seen.epoch || known.at < submittedAt) ? seen : known;
}

type ConditionValue = Pick<Condition, "status" | "reason" | "message">;
const yes = (reason: string, message: string): ConditionValue => ({ status: "True", reason, message });
const no = (reason: string, message: string): ConditionValue => ({ status: "False", reason, message });
const unknown = (reason: string, message: string): ConditionValue => ({ status: "Unknown", reason, message });
const hibernating = no(hibernatingReason, "The swarm hibernates. Set spec.hibernate to false to start it again.");

function computeConditions(
  facts: Facts,
  decisions: readonly Decision[],
  rollouts: RolloutState,
  now: number,
): readonly Condition[] {
  const { snapshot } = facts;
  const findings: Findings = {
    Ready: readyCondition(facts, decisions),
    GenesisMatches: genesisCondition(facts),
    ValidatorsRunning: validatorsCondition(facts),
    PlacementSatisfied: placementCondition(facts),
    QuorumAvailable: quorumCondition(facts),
    RolloutHealthy: rolloutCondition(facts, decisions, rollouts),
    EvictionAllowed: evictionCondition(facts),
    ZonesAvailable: zonesCondition(facts),
    GatewaysAvailable: gatewaysCondition(facts),
    ArchiversRunning: archiversCondition(facts),
    WrappingKeyAvailable: facts.wrappingKey?.reason === "KeyPresent" ? undefined : facts.wrappingKey,
  };
  const progress = swarmProgress(facts, decisions, rollouts, findings);
  const shown = hasReadyCondition(progress) ? findings : { ...findings, Ready: undefined };
  const others = Object.entries(shown).flatMap(([type, finding]) => (finding ? [{ type, ...finding }] : []));
  return [...progressAsConditions(progress), ...others].map((each) =>
    conditionOf(snapshot.conditions, each, snapshot.swarm.generation, now),
  );
}

const firstWait = (decisions: readonly Decision[], ...topics: readonly Topic[]) =>
  decisions.filter((each) => each.kind === "wait").find(({ topic }) => topics.includes(topic));

function readyCondition(facts: Facts, decisions: readonly Decision[]): ConditionValue {
  const { chain, desired, layout, snapshot, seats } = facts;
  if (snapshot.swarm.deleting) return no("Deleting", "The swarm is being deleted.");
  if (desired.hibernate) return hibernating;
  if (layout.kind === "refused" && !chain) return no(layout.reason, layout.message);
  if (!chain)
    return no("Starting", firstWait(decisions, "Bootstrap")?.message ?? "Volumes and pods are being created.");
  const stopped = quorumCondition(facts);
  if (stopped.status !== "True") return { ...stopped, status: "False" };
  const convicted = convictionCondition(facts);
  if (convicted) return { ...convicted, status: "False" };
  const open = seats.filter(({ id, plan, member }) => plan && (!member || chain.voting.get(id) !== "yes"));
  const names = open.map(({ id }) => id).join(", ");
  if (!open.every((seat) => isAwayAsPlanned(facts, seat))) return no("SeatsMissing", `Not voting yet: ${names}.`);
  const served = gatewaysCondition(facts);
  if (served?.status === "False") return served;
  if (open.length > 0)
    return yes(seatsChanging, `Payments settle. After a planned restart or handover, not seen voting yet: ${names}.`);
  return yes(
    "AllSeatsVoting",
    `Every seat here votes, and ${chain.available} of ${chain.total} voting power is online.`,
  );
}

function genesisCondition({ snapshot, desired }: Facts): ConditionValue | undefined {
  const { differs = [] } = snapshot.genesis ?? {};
  if (desired.site || differs.length === 0) return undefined;
  return no(
    "GenesisMismatch",
    `Volumes of a former swarm ${desired.name} were kept, and its chain continues. It started from other values than spec.genesis has: ${listNames(differs)}. To continue it, set the spec to the values in ConfigMap ${desired.name}-genesis. To start a new chain, set storage.retainPolicy to Delete, delete the swarm and apply it again.`,
  );
}

/** Says that a seat here is convicted; undefined when none is. */
function convictionCondition({ seats }: Facts): ConditionValue | undefined {
  const convicted = seats.filter(isConvicted);
  const [seat] = [...convicted.filter(({ orphaned }) => !orphaned), ...convicted];
  if (!seat) return undefined;
  const replaced = `${seat.id} is held responsible for conflicting votes. The operator is replacing its validator with one that has new keys.`;
  return yes(seatConvicted, seat.orphaned ? replaced : describeConviction(seat));
}

function validatorsCondition(facts: Facts): ConditionValue {
  const { chain, seats, desired } = facts;
  if (desired.hibernate) return hibernating;
  const obstacle = validatorsObstacle(facts);
  const down = seats.filter(
    ({ member, holder }) =>
      member && (chain?.voting.get(member.id) === "no" || (holder?.loss && !servesUntilReplaced(holder.loss))),
  );
  if (chain && down.length > 0) {
    const power = down.reduce((sum, { member }) => sum + (member?.power ?? 0), 0);
    const message = `${down.map(({ id }) => id).join(", ")} ${down.length === 1 ? "is" : "are"} down, with ${power} voting power. Payments stop if more than ${chain.fault} is lost.`;
    return no("SeatsDown", `${message} ${obstacle?.message ?? "See SwarmSeatMissing in docs/operations/runbooks.md."}`);
  }
  const convicted = convictionCondition(facts);
  if (convicted) return { ...convicted, status: "False" };
  if (obstacle) return no(obstacle.reason, obstacle.message);
  const isToRun = (identity: Identity) => isKept(facts, identity) && !isDeferred(facts.memory, identity);
  const podless = facts.identities.find((identity) => !identity.pod && isToRun(identity));
  if (podless) return no("PodMissing", `${podless.name} has no pod.`);
  if (!chain) return no("Starting", "The chain has not started.");
  return chain.trusted
    ? yes("Running", "Every validator runs, and no seat is down.")
    : unknown("TooFewReports", "Too few validators report whether the seats vote.");
}

function archiversCondition({ snapshot: { archivers }, desired }: Facts): ConditionValue | undefined {
  if (!archivers) return undefined;
  if (desired.hibernate) return hibernating;
  return (archivers.state === "Current" ? yes : no)(archivers.reason, archivers.message);
}

function placementCondition(facts: Facts): ConditionValue {
  const { layout, chain, desired, snapshot } = facts;
  if (layout.kind === "refused") return no(layout.reason, layout.message);
  const unknown = unknownZones(facts);
  if (unknown.length > 0)
    return no(
      "ZoneUnknown",
      `The chain has no residency zone ${unknown.join(" and no ")}, only those that it began with: ${snapshot.genesis?.zones?.join(", ") || "none"}. Correct spec.regions; until then the seats of its regions keep their present zones.`,
    );
  if (chain && facts.spec.surviveRegionLoss) {
    const fault = faultPower(chain.current.members, desired.faultModel);
    const heavy = regionPowers(chain.current.members).find(([, held]) => held > fault);
    if (heavy)
      return no(
        "RegionTooHeavyNow",
        `Region ${heavy[0]} holds ${heavy[1]} voting power, more than ${tolerableLoss(fault)}, until the operator has rebalanced the seats.`,
      );
  }
  return yes("Placed", layout.message);
}

/** Names the other sites whose seats do not vote, with a leading space; "" if there are none. */
function describeAbsent(desired: Facts["desired"], chain: Chain): string {
  const absent = describeSites(desired, chain).filter(
    ({ own, seats, voting }) => !own && seats > 0 && (voting === "no" || voting === "partly"),
  );
  return absent.length === 0 ? "" : ` Sites with absent seats: ${absent.map(({ name }) => name).join(", ")}.`;
}

/**
 * Names the date if most validators here have a problem with it, or if those that have are what the quorum lacks. They
 * are not ready but may well vote, and the advice for a lost quorum would restore a chain that still runs.
 */
function dateCondition(
  chain: Chain,
  { desired, snapshot }: Pick<Facts, "desired" | "snapshot">,
): ConditionValue | undefined {
  const validators = snapshot.reports.filter(({ role }) => role === "validator");
  const affected = validators.filter(({ dateProblem }) => dateProblem !== undefined);
  const uncounted = chain.current.members.filter(
    ({ id, blsKey }) => chain.voting.get(id) !== "yes" && affected.some((report) => provesKey(report, blsKey)),
  );
  const lacking = chain.quorum - chain.available;
  const explainsLack = lacking > 0 && powerOf(uncounted) >= lacking;
  if (!explainsLack && affected.length <= validators.length / 2) return undefined;
  const problems = affected.map(({ dateProblem }) => dateProblem);
  if (problems.every((problem) => problem === "ahead"))
    return unknown(
      "ChainAheadOfClocks",
      "Block time is ahead of the validators' clocks, so payments may expire early. Check the nodes' clocks, and see ChainAheadOfClocks in docs/operations/runbooks.md.",
    );
  const advice = problems.includes("unconfirmed")
    ? `Correct the nodes' clocks or, if they are right, run: swarm chain confirm-date ${desired.name} YYYY-MM-DD`
    : "The date is confirmed here. Payments go on once enough validators of all sites run, and have it confirmed by their operators.";
  return no(
    "DateUnconfirmed",
    `By the validators' clocks, the newest block is older than consensus.maxTimeGap. ${advice}`,
  );
}

function quorumCondition(facts: Facts): ConditionValue {
  const { chain, desired, snapshot, standing } = facts;
  if (desired.hibernate) return hibernating;
  if (!chain) return no("NoChain", "The chain has not started.");
  const outside = describeStanding(standing, desired, snapshot);
  if (outside) return unknown(outside.reason, outside.message);
  const date = dateCondition(chain, { desired, snapshot });
  if (date) return date;
  if (chain.available >= chain.quorum)
    return yes("QuorumVoting", quorumNumbers(chain) + describeAbsent(desired, chain));
  const starting = snapshot.reports.filter(({ role }) => ["waiting", "restoring", "starting"].includes(role)).length;
  if (!chain.trusted && chain.reporting === 0 && starting > 0)
    return unknown("ValidatorsStarting", `Waiting for ${countOf(starting, "validator")} to finish starting.`);
  const cutOff = waitForOtherSites(chain, snapshot);
  if (cutOff?.kind === "wait") return unknown(cutOff.reason, cutOff.message);
  const seen = chain.trusted
    ? no("QuorumLost", quorumNumbers(chain))
    : unknown("TooFewReports", describeMissingReports(chain));
  // A chain that has had no quorum since it started or woke has lost none.
  const before = snapshot.conditions.find(({ type }) => type === "QuorumAvailable");
  if (beforeQuorum.includes(before?.reason ?? "") && !isBeyondRepair(facts, chain))
    return { ...seen, reason: "ValidatorsStarting" };
  return { ...seen, message: `${seen.message} ${adviceWithoutQuorum(facts, chain)}` };
}

/** Whether each residency zone can certify its payments. Seats of other institutions count too. */
function zonesCondition({ chain, desired }: Facts): ConditionValue | undefined {
  const zones = [...byZone(chain?.current.members ?? [])];
  if (!chain || zones.length === 0) return undefined;
  if (desired.hibernate) return unknown("NotRunning", "No seat is expected to vote.");
  const haltedWithout = (isMissing: (voting: SeatStatus["voting"] | undefined) => boolean) =>
    zones.flatMap(([zone, inside]) => {
      const missing = inside.filter(({ id }) => isMissing(chain.voting.get(id)));
      const left = powerOf(inside) - powerOf(missing);
      const total = powerOf(inside);
      return coversResidency(left, total) ? [] : [`${zone} (${left} of ${total} voting power online)`];
    });
  const down = haltedWithout((voting) => voting === "no");
  if (down.length > 0)
    return no(
      "ZoneCannotSign",
      `Payments private to ${down.join(" and ")} wait until more than two thirds of the zone vote; they delay no others. See ResidencyZoneUnavailable in docs/operations/runbooks.md.`,
    );
  const unseen = haltedWithout((voting) => voting !== "yes");
  return unseen.length > 0
    ? unknown("TooFewReports", `Too little of ${unseen.join(" and ")} is seen voting. See status.seats.`)
    : yes(
        "ZonesVoting",
        "Each residency zone has the voting power online that its payments need: more than two thirds.",
      );
}

/** Whether a drain could evict a seat now. */
function evictionCondition(facts: Facts): ConditionValue {
  const { chain, desired } = facts;
  if (!chain || desired.hibernate) return yes("NotRunning", "No seat is expected to vote.");
  const { now, held, obstacle, reason } = evictionsOf(facts, chain);
  if (now === 0) return no(reason, obstacle);
  // A sentence for each seat of a large swarm would exceed the length of a condition's message.
  const reasons = [...held.values()].slice(0, 8);
  const more = held.size > reasons.length ? [`In all, ${held.size} seats may not be evicted.`] : [];
  const stay = [...reasons, ...more].join(" ");
  return yes("SufficientSeats", `${countOf(now, "seat")} may be evicted now. ${stay}`.trimEnd());
}

/** Whether gateways take payments: banks have no other way in. */
function gatewaysCondition(facts: Facts): ConditionValue | undefined {
  const { snapshot, desired } = facts;
  const { wanted = 0, ready = 0, message = "", unservedZones = [] } = snapshot.gateways ?? {};
  if (wanted === 0) return undefined;
  const obstacle = gatewaysObstacle(facts);
  if (ready > 0 && obstacle)
    return yes(obstacle.reason, `${ready} of ${wanted} gateways take payments. ${obstacle.message}`);
  // Not a fault: banks may come through the nodes' ports, or run in the cluster.
  if (ready > 0 && snapshot.gateways?.awaitsAddress)
    return yes(
      "AddressPending",
      `${ready} of ${wanted} gateways take payments, but their load balancer has no address.`,
    );
  // Nor is this: those banks may run gateways of their own.
  if (ready > 0 && unservedZones.length > 0)
    return yes(
      "ZonesNotServed",
      `${ready} of ${wanted} gateways take payments, but run outside ${unservedZones.join(", ")}. Banks there need a gateway inside their residency zone.`,
    );
  if (ready > 0) return yes("GatewaysServing", `${ready} of ${wanted} gateways take payments.`);
  if (desired.hibernate) return hibernating;
  if (!snapshot.genesis) return no("Starting", "Gateways start after the chain.");
  return no("NoGatewayAvailable", `None of ${wanted} gateways takes payments. ${message}`.trimEnd());
}

const quorumNumbers = (chain: Chain) => `${describePower(chain)}.`;

function rolloutCondition(facts: Facts, decisions: readonly Decision[], next: RolloutState): ConditionValue {
  const halted = findRollingHalt(facts, decisions);
  if (halted) return no(halted.reason, halted.message);
  const { rollout: green, failedRollout } = next;
  if (green?.failure && isRollingBack(green)) return no(green.failure.reason, green.failure.message);
  if (failedRollout)
    return no(
      failedRollout.reason,
      `${failedRollout.message} Every seat runs the former revision. It is not tried again until the spec changes.`,
    );
  if (green?.stage === "Promoted") return yes(green.stage, describeRollbackWindow(facts, green));
  const obstacle = green && worstOf([validatorsObstacle(facts), gatewaysObstacle(facts)]);
  if (obstacle?.state === "Failed") return no(obstacle.reason, obstacle.message);
  if (green)
    return yes(
      green.stage,
      firstWait(decisions, "BlueGreen")?.message ?? `The rollout is in the stage ${green.stage}.`,
    );
  const outcome = trialOf(facts)?.outcome;
  if (outcome && outcome.kind !== "Promote")
    return no(outcomeReason[outcome.kind], `${outcome.message} It is not tried again until the spec changes.`);
  const going = decisions.find(({ topic }) => topic === "Rollout");
  if (going?.kind === "wait" && going.reason === "MaintenanceWindow") return yes(going.reason, going.message);
  if (going) return yes("RollingOut", "Pods are replaced one at a time.");
  const watched = decisions.find(({ topic }) => topic === "Canary");
  if (watched?.kind === "wait") return yes(watched.reason, watched.message);
  return outcome
    ? yes("CanaryPromoted", `${outcome.message} Every pod now runs with the overrides. Write them into the spec.`)
    : yes("UpToDate", "Every pod runs the spec's revision.");
}
