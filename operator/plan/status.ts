/** Computes the status: every condition at every visit, each with a sentence to act on, and the planner's memory. */

import { goesBack } from "./blue-green/memory.ts";
import { windowSentence } from "./blue-green/plan.ts";
import { greenGenerations, nextRollout, type RolloutMemory } from "./blue-green/stages.ts";
import { describeRollout, type RolloutStatus } from "./blue-green/status.ts";
import { type CanaryStatus, describeCanary, nextTrial, outcomeReason, trialOf } from "./canary.ts";
import type { Chain } from "./chain.ts";
import { convictionSentence, seatConvicted } from "./convictions.ts";
import type { Decision, Topic } from "./decisions.ts";
import { evictionsOf } from "./evictions.ts";
import { type Facts, isConvicted, type Seat, unknownZones } from "./facts.ts";
import { refusalOf } from "./permit.ts";
import { faultPower, regionPowers } from "./placement.ts";
import { admissionNeeded } from "./repair.ts";
import type { Condition, ConditionType, Memory, SeatMemory } from "./snapshot.ts";
import { timeText } from "./time.ts";

export interface SeatStatus {
  readonly seat: string;
  readonly region: string;
  /** Power in the current set; 0 when the seat is not in it. */
  readonly power: number;
  /** The identity that holds the seat, or is to take it; "" when there is none. */
  readonly identity: string;
  /** Generation of that identity; 0 when there is none. */
  readonly generation: number;
  readonly role: "validator" | "learner" | "none";
  readonly voting: "yes" | "no" | "unknown";
  /** When the identity is given up unless it comes back, RFC 3339; undefined when no countdown runs. */
  readonly replacedAt: string | undefined;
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
  /** The purpose of the permit; "" when it is free. */
  readonly disruption: string;
  /** Undefined when the spec asks for no canary. */
  readonly canary: CanaryStatus | undefined;
  /** Undefined before genesis. */
  readonly rollout: RolloutStatus | undefined;
  readonly conditions: readonly Condition[];
  readonly memory: Memory;
}

export function describe(facts: Facts, decisions: readonly Decision[], now: number): SwarmStatus {
  const { chain, snapshot, seats } = facts;
  const members = chain?.current.members.filter(({ managed }) => managed) ?? [];
  const trial = nextTrial(facts);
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
    seats: [...here.map((seat) => seatStatus(facts, seat)), ...(chain ? seatsElsewhere(chain, here) : [])],
    disruption: snapshot.permit?.id ?? "",
    conditions: conditions(facts, decisions, rollouts, now),
    canary: describeCanary(facts, trial, decisions),
    rollout: describeRollout(facts, rollouts, decisions),
    memory: {
      ...remember(facts, decisions, greenGenerations(rollouts.rollout, facts.memory)),
      ...(trial ? { canary: trial } : {}),
      ...present(rollouts),
    },
  };
}

function seatStatus({ chain, desired }: Facts, { id, plan, member, holder, candidate }: Seat): SeatStatus {
  const identity = member ? holder : candidate;
  return {
    seat: id,
    region: member?.region ?? plan?.region ?? "",
    power: member?.power ?? 0,
    identity: identity?.name ?? "",
    generation: identity?.generation ?? 0,
    role: member ? "validator" : candidate ? "learner" : "none",
    voting: chain?.voting.get(id) ?? "no",
    replacedAt:
      identity?.loss && !identity.loss.due ? timeText(identity.loss.since + desired.identityTimeout) : undefined,
  };
}

/** The seats of other institutions. One that the spec asks for here too is listed once: no name may repeat. */
const seatsElsewhere = ({ current, voting }: Chain, here: readonly Seat[]): readonly SeatStatus[] =>
  current.members
    .filter(({ managed, id }) => !managed && here.every((seat) => seat.id !== id))
    .map(({ id, region, power }): SeatStatus => {
      const held = { identity: "", generation: 0, replacedAt: undefined };
      return { ...held, seat: id, region, power, role: "validator", voting: voting.get(id) ?? "unknown" };
    });

/** Leaves out absent values, so that equal memories are equal as JSON and in the API. */
const present = ({ revision, rollout, failedRollout }: RolloutMemory): RolloutMemory => ({
  ...(revision === undefined ? {} : { revision }),
  ...(rollout ? { rollout } : {}),
  ...(failedRollout ? { failedRollout } : {}),
});

/** The memory for the next plan. */
function remember(facts: Facts, decisions: readonly Decision[], greens: readonly SeatMemory[]): Memory {
  const { memory, chain, identities } = facts;
  const seats = new Map([...memory.seats, ...greens].map((seat): [string, SeatMemory] => [seat.seat, seat]));
  for (const decision of decisions) if (decision.kind === "remember") seats.set(decision.seat.seat, decision.seat);
  return {
    seats: [...seats.values()].toSorted((a, b) => (a.seat < b.seat ? -1 : 1)),
    lost: identities.flatMap(({ name, loss }) =>
      loss && loss.why !== "volume-gone" ? [{ identity: name, since: loss.since, why: loss.why }] : [],
    ),
    epoch: Math.max(memory.epoch, chain?.epoch ?? 0),
    refused: latestRefusal(facts),
  };
}

/**
 * The last refusal, with the time when it was first seen. The same refusal seen again is not a new one; one after a
 * later submission is.
 */
function latestRefusal(facts: Facts): Memory["refused"] {
  const { memory, snapshot } = facts;
  const seen = refusalOf(facts);
  const known = memory.refused;
  // Times in the status have whole seconds.
  const submittedAt = Math.floor((snapshot.permit?.submittedAt ?? 0) / 1_000) * 1_000;
  return seen && (known?.id !== seen.id || known.epoch !== seen.epoch || known.at < submittedAt) ? seen : known;
}

interface Finding {
  readonly status: Condition["status"];
  readonly reason: string;
  readonly message: string;
}
const yes = (reason: string, message: string): Finding => ({ status: "True", reason, message });
const no = (reason: string, message: string): Finding => ({ status: "False", reason, message });
const unknown = (reason: string, message: string): Finding => ({ status: "Unknown", reason, message });

function conditions(
  facts: Facts,
  decisions: readonly Decision[],
  rollouts: RolloutMemory,
  now: number,
): readonly Condition[] {
  const { snapshot } = facts;
  const findings: Readonly<Record<ConditionType, Finding>> = {
    Ready: ready(facts, decisions),
    Progressing: progressing(facts, decisions),
    GenesisMatches: genesis(facts),
    Degraded: degraded(facts),
    PlacementSatisfied: placement(facts),
    QuorumAvailable: quorum(facts, decisions),
    RolloutHealthy: rollout(facts, decisions, rollouts),
    EvictionAllowed: evictions(facts),
    GatewaysAvailable: gateways(facts),
    CheckpointFresh: unknown("NotScheduled", "The spec asks for no checkpoints outside the validators' volumes."),
  };
  return (Object.entries(findings) as [ConditionType, Finding][]).map(([type, finding]) => {
    const old = snapshot.conditions.find((each) => each.type === type);
    const time = timeText(now);
    return {
      type,
      ...finding,
      observedGeneration: snapshot.swarm.generation,
      lastTransitionTime: old?.status === finding.status ? old.lastTransitionTime : time,
    };
  });
}

const firstWait = (decisions: readonly Decision[], ...topics: readonly Topic[]) =>
  decisions.find((each) => each.kind === "wait" && topics.includes(each.topic)) as
    | Extract<Decision, { kind: "wait" }>
    | undefined;

function ready(facts: Facts, decisions: readonly Decision[]): Finding {
  const { chain, desired, layout, snapshot, seats } = facts;
  if (snapshot.swarm.deleting) return no("Deleting", "The swarm is being deleted.");
  if (desired.hibernate)
    return no("Hibernating", "The swarm hibernates. Set spec.hibernate to false to start it again.");
  if (layout.kind === "refused" && !chain) return no(layout.reason, layout.message);
  if (!chain)
    return no("Starting", firstWait(decisions, "Bootstrap")?.message ?? "Volumes and pods are being created.");
  const stopped = quorum(facts, decisions);
  if (stopped.status !== "True") return { ...stopped, status: "False" };
  const convicted = conviction(facts);
  if (convicted) return { ...convicted, status: "False" };
  const open = seats.filter(({ id, plan, member }) => plan && (!member || chain.voting.get(id) !== "yes"));
  if (open.length > 0) return no("SeatsMissing", `Not voting yet: ${open.map(({ id }) => id).join(", ")}.`);
  const served = gateways(facts);
  if (served.status !== "True") return served;
  return yes("AllSeatsVote", `${chain.available} of ${chain.total} power votes in epoch ${chain.epoch}.`);
}

function progressing(facts: Facts, decisions: readonly Decision[]): Finding {
  const { desired, snapshot } = facts;
  if (desired.paused && !snapshot.swarm.deleting)
    return no("Paused", "The operator changes nothing, because spec.paused is true.");
  const busy = decisions.find(({ kind }) => kind === "act" || kind === "claim" || kind === "remember");
  if (busy?.kind === "act") return yes(busy.action.reason, busy.action.message);
  if (busy?.kind === "claim") return yes(busy.reason, busy.message);
  const waiting = firstWait(
    decisions,
    "Permit",
    "Membership",
    "Repair",
    "Rollout",
    "BlueGreen",
    "Canary",
    "Bootstrap",
    "Deletion",
  );
  if (waiting) return yes(waiting.reason, waiting.message);
  const open = [ready(facts, decisions), placement(facts), genesis(facts)].find(({ status }) => status === "False");
  return open ? no(open.reason, open.message) : no("Settled", "The swarm matches the spec.");
}

function genesis({ snapshot, desired }: Facts): Finding {
  if (!snapshot.genesis) return unknown("NoChain", "The chain has not started.");
  const { differs = [] } = snapshot.genesis;
  if (differs.length === 0) return yes("AsSpecified", "The chain started from spec.genesis.");
  const more = differs.length > 5 ? ` and ${differs.length - 5} more` : "";
  return no(
    "GenesisDiffers",
    `Volumes of a former swarm ${desired.name} were kept, and its chain continues. It started from other values than spec.genesis has: ${differs.slice(0, 5).join(", ")}${more}. To continue it, set the spec to the values in ConfigMap ${desired.name}-genesis. To start a new chain, set storage.retainPolicy to Delete, delete the swarm and apply it again.`,
  );
}

/** Says that a seat here has lost its power; undefined when none has. */
function conviction({ seats }: Facts): Finding | undefined {
  const convicted = seats.filter(isConvicted);
  const [seat] = [...convicted.filter(({ orphaned }) => !orphaned), ...convicted];
  if (!seat) return undefined;
  const replaced = `The chain took the power of ${seat.id} for equivocation. It comes back with the seat's new identity.`;
  return yes(seatConvicted, seat.orphaned ? replaced : convictionSentence(seat));
}

function degraded(facts: Facts): Finding {
  const { chain, seats, desired } = facts;
  if (!chain || desired.hibernate) return no("NotRunning", "No seat is expected to vote.");
  const down = seats.filter(
    ({ member, holder }) =>
      member && (chain.voting.get(member.id) === "no" || (holder?.loss && holder.loss.why !== "replaced")),
  );
  if (down.length === 0) return conviction(facts) ?? no("AllSeatsHeard", "Every seat votes, or is about to.");
  const power = down.reduce((sum, { member }) => sum + (member?.power ?? 0), 0);
  return yes(
    "SeatsDown",
    `${down.map(({ id }) => id).join(", ")} with ${power} power are down; at most F = ${chain.fault} may fail. See status.seats.`,
  );
}

function placement(facts: Facts): Finding {
  const { layout, chain, desired, snapshot } = facts;
  if (layout.kind === "refused") return no(layout.reason, layout.message);
  const unknown = unknownZones(facts);
  if (unknown.length > 0)
    return no(
      "ZoneUnknown",
      `The chain has no residency zone ${unknown.join(" and no ")}, only those that it began with: ${snapshot.genesis?.zones?.join(", ") || "none"}. Correct spec.regions; until then the seats of its regions keep their present zones.`,
    );
  if (chain && desired.surviveRegionLoss) {
    const fault = faultPower(chain.current.members, desired.faultModel);
    const heavy = regionPowers(chain.current.members).find(([, held]) => held > fault);
    if (heavy)
      return no(
        "RegionTooHeavyNow",
        `Region ${heavy[0]} holds ${heavy[1]} > F = ${fault} until the validator set has changed.`,
      );
  }
  return yes("Placed", layout.message);
}

function quorum({ chain, desired, snapshot }: Facts, decisions: readonly Decision[]): Finding {
  if (desired.hibernate)
    return no("Hibernating", "The swarm hibernates. Set spec.hibernate to false to start it again.");
  if (!chain) return no("NoChain", "The chain has not started.");
  if (chain.available >= chain.quorum) return yes("QuorumVotes", quorumNumbers(chain));
  // Nobody here sees the chain any more, which goes on elsewhere.
  const cutOff = decisions.find((each) => each.kind === "wait" && each.reason === admissionNeeded);
  if (cutOff?.kind === "wait") return unknown(cutOff.reason, cutOff.message);
  const waiting = snapshot.reports.filter(({ role }) => role === "waiting").length;
  if (!chain.trusted && chain.reporting === 0 && waiting > 0)
    return unknown("GenesisWanted", `${waiting} validators are still receiving their genesis document.`);
  if (!chain.trusted)
    return unknown(
      "TooFewReports",
      `Fresh reports cover ${chain.reporting} of the ${chain.quorum} power that a quorum needs. Look at the pods that do not answer or are not ready; if more than F = ${chain.fault} is lost for good, start a new swarm with spec.restoreFrom.`,
    );
  return no(
    "QuorumLost",
    `${quorumNumbers(chain)} Bring seats back; if more than F = ${chain.fault} is lost for good, start a new swarm with spec.restoreFrom.`,
  );
}

/** Whether a drain could evict a seat now. */
function evictions(facts: Facts): Finding {
  const { chain, desired } = facts;
  if (!chain || desired.hibernate) return yes("NotRunning", "No seat is expected to vote.");
  const { now, held, obstacle } = evictionsOf(facts, chain);
  if (now === 0) return no("SeatsNeeded", obstacle);
  const stay = [...held.values()].join(" ");
  return yes("SeatsToSpare", `${now} ${now === 1 ? "seat" : "seats"} may be evicted now. ${stay}`.trimEnd());
}

/** Whether gateways take payments: banks have no other way in. */
function gateways({ snapshot, desired }: Facts): Finding {
  const { wanted = 0, ready = 0, message = "" } = snapshot.gateways ?? {};
  if (wanted === 0) return yes("NoneAsked", "The spec asks for no gateway.");
  if (ready > 0) return yes("GatewaysServe", `${ready} of ${wanted} gateways take payments.`);
  if (desired.hibernate)
    return no("Hibernating", "The swarm hibernates. Set spec.hibernate to false to start it again.");
  if (!snapshot.genesis) return no("Starting", "Gateways start after the chain.");
  return no("NoGatewayServes", `None of ${wanted} gateways takes payments. ${message}`.trimEnd());
}

const quorumNumbers = (chain: Chain) =>
  `${chain.available} of ${chain.total} power is seen voting; a quorum needs ${chain.quorum}.`;

function rollout(facts: Facts, decisions: readonly Decision[], next: RolloutMemory): Finding {
  const halted = decisions.find(
    (each) =>
      each.kind === "wait" && each.topic === "Rollout" && !["PermitTaken", "MaintenanceWindow"].includes(each.reason),
  );
  if (halted?.kind === "wait") return no(halted.reason, halted.message);
  const { rollout: green, failedRollout } = next;
  if (green?.failure && goesBack(green)) return no(green.failure.reason, green.failure.message);
  if (failedRollout)
    return no(
      failedRollout.reason,
      `${failedRollout.message} Every seat runs the former revision. It is not tried again until the spec changes.`,
    );
  if (green?.stage === "Promoted") return yes(green.stage, windowSentence(facts, green));
  if (green) return yes(green.stage, firstWait(decisions, "BlueGreen")?.message ?? "The green fleet is being started.");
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
