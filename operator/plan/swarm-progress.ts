/**
 * Says whether what the spec asks for runs: in progress until it does, and failed where it will not without a person.
 * A wait that the spec itself asks for, such as one for `swarm rollout promote`, is no failure.
 */
import {
  type ConditionValue,
  current,
  failed,
  hibernatingReason,
  inProgress,
  type Progress,
  patienceMs,
  worstOf,
} from "../api/progress.ts";
import type { RolloutState } from "./blue-green/stages.ts";
import { gatewaysObstacle, isRequested, validatorsObstacle } from "./component-progress.ts";
import type { Facts } from "./derived-facts.ts";
import { isBeyondRepair } from "./lost-quorum.ts";
import type { ConditionType } from "./observed-state-types.ts";
import { trialOf, wantedRelease } from "./revision-for-pod.ts";
import { isRollingBack } from "./rollout-state.ts";
import type { Decision, Topic } from "./sub-planner-decision-types.ts";
import { parseTime } from "./time.ts";

/** The swarm's other conditions; undefined where one does not apply. */
export type Findings = { readonly [Type in ConditionType]?: Omit<ConditionValue, "type"> | undefined };

/** Reason of a `Ready` that is true while a seat is away as planned. */
export const seatsChanging = "SeatsChanging";

export function swarmProgress(
  facts: Facts,
  decisions: readonly Decision[],
  rollouts: RolloutState,
  findings: Findings,
): Progress {
  const { desired, snapshot } = facts;
  const work = workUnderWay(facts, decisions, rollouts);
  if (snapshot.swarm.deleting) return work ?? inProgress("Deleting", "The swarm is being deleted.");
  if (desired.paused) return pausedProgress(facts, findings);
  const { Ready, PlacementSatisfied } = findings;
  if (desired.hibernate)
    return work ?? (snapshot.pods.length > 0 ? inProgress : current)(hibernatingReason, Ready?.message ?? "");
  const unmet = [Ready, PlacementSatisfied].find((each) => each?.status === "False" || each?.reason === seatsChanging);
  const worst = worstOf([
    failedRelease(facts, rollouts, findings),
    work,
    unmet && inProgress(unmet.reason, unmet.message),
    validatorsObstacle(facts),
    gatewaysObstacle(facts),
    snapshot.gatewayKeys,
    snapshot.archivers,
    failedCondition(facts, findings),
  ]);
  return worst ?? current("Reconciled", "The swarm matches the spec.");
}

/** A pause is what the spec asks for, but what else it asks for does not happen. */
function pausedProgress(facts: Facts, { Ready }: Findings): Progress {
  const message = "The operator changes nothing, because spec.paused is true.";
  const isBehind = facts.seats.some(
    ({ plan, member, holder }) => !plan !== !member || (holder?.pod && !isRequested(facts, holder.pod.revision)),
  );
  if (isBehind) return failed("Paused", `${message} The seats differ from the spec.`);
  return Ready?.status === "True" && Ready.reason !== seatsChanging
    ? current("Paused", message)
    : inProgress("Paused", `${message} ${Ready?.message}`);
}

/** A release that the spec still asks for has been rejected. Going back to what the spec asks for is progress. */
function failedRelease(facts: Facts, { rollout, failedRollout }: RolloutState, findings: Findings) {
  const goesBack = rollout !== undefined && isRollingBack(rollout) && rollout.to === wantedRelease(facts);
  const outcome = trialOf(facts)?.outcome;
  const isRejected = goesBack || failedRollout !== undefined || (outcome !== undefined && outcome.kind !== "Promote");
  const { RolloutHealthy: health } = findings;
  return isRejected && health?.status === "False" ? failed(health.reason, health.message) : undefined;
}

/** Reasons of waits that only a person ends, and that nobody has planned for. */
const deadEnds: ReadonlySet<string> = new Set([
  "CheckpointFailed",
  "Expelled",
  "PowerChangeTooLarge",
  "RehearsalsDiffer",
  "StepTooSmall",
]);

const waitingTopics: readonly Topic[] = [
  "DisruptionLock",
  "Membership",
  "Repair",
  "Rollout",
  "BlueGreen",
  "Canary",
  "Bootstrap",
  "Deletion",
];

/** What the operator does or waits for; undefined when it is at rest. */
function workUnderWay(facts: Facts, decisions: readonly Decision[], { rollout }: RolloutState): Progress | undefined {
  // A site's budget opens and closes with every turn, also at rest.
  const isRoutine = (topic: Topic) => topic === "Eviction" && facts.memory.turnAt !== undefined;
  const waits = decisions.filter((each) => each.kind === "wait");
  const busy = decisions.find(({ kind, topic }) => kind !== "wait" && !isRoutine(topic));
  if (busy?.kind === "act") return inProgress(busy.action.reason, busy.action.message);
  if (busy?.kind === "claim") {
    // The disruption lock refuses a claim with its message, followed by the obstacle.
    const refusal = waits.find(({ message }) => message.startsWith(busy.message));
    return inProgress(busy.reason, refusal?.message ?? busy.message);
  }
  const waiting = waits.find(({ topic }) => waitingTopics.includes(topic));
  if (waiting) return (deadEnds.has(waiting.reason) ? failed : inProgress)(waiting.reason, waiting.message);
  // A stage is recorded before anything is decided for it. `kubectl wait` must not take that moment for the end.
  if (rollout && (rollout.stage !== "Promoted" || rollout.stage !== facts.memory.rollout?.stage))
    return inProgress("RolloutAdvancing", `The rollout is in the stage ${rollout.stage}.`);
  return undefined;
}

/** How long a running chain may be without a visible quorum. A new operator first has to collect reports, ms. */
const quorumPatienceMs = 60_000;

/** Reasons of `QuorumAvailable` for a chain that is not expected to settle yet. */
export const beforeQuorum: readonly string[] = [
  "NoChain",
  hibernatingReason,
  "ValidatorsStarting",
  "AwaitingAdmission",
];

/** The first condition that is unmet for good, or for longer than it takes to mend itself. */
function failedCondition(facts: Facts, findings: Findings): Progress | undefined {
  const { chain, snapshot, now } = facts;
  const after = (type: ConditionType, patience: number) => {
    const finding = findings[type];
    if (!finding || finding.status === "True") return undefined;
    const before = snapshot.conditions.find((each) => each.type === type && each.status === finding.status);
    const lasted = before ? now - parseTime(before.lastTransitionTime) : 0;
    return lasted >= patience ? failed(finding.reason, finding.message) : undefined;
  };
  const placement = findings.PlacementSatisfied?.reason;
  const placementPatience = placement === "RegionWithoutNodes" ? patienceMs.infrastructure : patienceMs.refusal;
  const quorum = findings.QuorumAvailable?.reason ?? "";
  // The other sites of a new chain start when their people get to it.
  const quorumPatience = quorum === "ChainNotSeen" ? patienceMs.infrastructure : quorumPatienceMs;
  return worstOf([
    after("GenesisMatches", 0),
    placement === "RegionTooHeavyNow" ? undefined : after("PlacementSatisfied", placementPatience),
    chain && isBeyondRepair(facts, chain) ? after("QuorumAvailable", 0) : undefined,
    beforeQuorum.includes(quorum) ? undefined : after("QuorumAvailable", quorumPatience),
  ]);
}
