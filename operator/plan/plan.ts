/**
 * `plan(desired, snapshot, now)` is the operator's whole policy, as a pure and total function. Each concern has one
 * sub-planner; only `planLock` grants the disruption lock.
 */
import type { Action } from "./actions.ts";
import { type GatewayRevisions, gatewayRevisions } from "./blue-green/gateways.ts";
import { planBlueGreen } from "./blue-green/plan.ts";
import { planGenesis, planIdentities, planKeys, planServices, seatsOfCard } from "./bootstrap.ts";
import { deriveFacts, type Facts } from "./derived-facts.ts";
import type { Desired } from "./desired-state.ts";
import { planBudgets } from "./disruption/budgets.ts";
import { type Claim, planLock } from "./disruption/lock.ts";
import { turnOf } from "./disruption/turns.ts";
import type { MemberChange } from "./governance-transaction-types.ts";
import { planConvictions } from "./membership/equivocator-key-replacement.ts";
import { planDismissals, planParameters } from "./membership/governed-changes.ts";
import { holdUnapproved } from "./membership/key-approval.ts";
import { planPods, planReplacements, planRetirement } from "./membership/repair.ts";
import { planScale } from "./membership/scale.ts";
import { planStorageMove } from "./membership/storage-move.ts";
import type { Snapshot } from "./observed-state-types.ts";
import { releaseInForce, wantedRelease } from "./revision-for-pod.ts";
import { runsRelease } from "./revision-name.ts";
import { planCanary, type SamplingRequest, samplingRequestOf } from "./rollout/canary.ts";
import { planProtocol } from "./rollout/protocol-upgrade.ts";
import { planRollout } from "./rollout/rolling-update.ts";
import { planDeletion, planFinalizer, planHibernation, planReleases } from "./shutdown.ts";
import { planProfile, planStanding, planUngranted } from "./site-profile.ts";
import { computeStatus, type SwarmStatus } from "./status.ts";
import { type Decision, wait } from "./sub-planner-decision-types.ts";
import { keyObstacle } from "./wrapping-key.ts";

export interface Plan {
  /** Actions in order; one that fails holds up those that depend on it (`dependence.ts`). */
  readonly actions: readonly Action[];
  /** Status to write before the actions, when it differs from the present one. */
  readonly status: SwarmStatus;
  /** ms after which to plan again, if nothing changes before. */
  readonly requeueAfterMs: number;
  /** Measurements to take until then; undefined for none. */
  readonly watch: SamplingRequest | undefined;
  /** Revisions that gateways are made from. */
  readonly gateways: GatewayRevisions;
  /** Release that every seat runs; undefined while they differ. */
  readonly running: string | undefined;
  /** Seats of the card to publish; undefined for none. */
  readonly card: readonly MemberChange[] | undefined;
  /** Every decision with its reason, for `explainPlan`. */
  readonly decisions: readonly Decision[];
}

type SubPlanner = (facts: Facts) => readonly Decision[];

/** Sub-planners in order of urgency, which is the order in which claims are granted. */
const activePlanners: readonly SubPlanner[] = [
  planFinalizer,
  planStanding,
  planPlacement,
  planServices,
  planBudgets,
  planKeys,
  planIdentities,
  planPods,
  planGenesis,
  planReplacements,
  planConvictions,
  planProfile,
  planBlueGreen,
  planScale,
  planDismissals,
  planParameters,
  planProtocol,
  planRollout,
  planCanary,
  planRetirement,
  planStorageMove,
  planUngranted,
];

export function plan(desired: Desired, snapshot: Snapshot, now: number): Plan {
  const facts = deriveFacts(desired, snapshot, now);
  const proposed = selectPlanners(facts)
    .flatMap((concern) => concern(facts))
    .map((decision) => holdUnapproved(facts, decision))
    .filter(({ kind }) => kind !== "claim" || facts.standing === "member");
  const decided = [...proposed, ...planReleases(facts, proposed)];
  const inactive = desired.hibernate || snapshot.swarm.deleting || desired.paused || facts.standing === "expelled";
  const claims = decided.filter((each): each is Claim => each.kind === "claim");
  const lockPlan = inactive ? { actions: [], waits: [] } : planLock(facts, claims);
  const decisions = [...decided, ...lockPlan.waits];
  const free = decided.flatMap((each) => (each.kind === "act" ? [each.action] : []));
  return {
    actions: [...free, ...lockPlan.actions],
    status: computeStatus(facts, decisions, now),
    requeueAfterMs: requeueDelayMs(facts, decisions),
    watch: samplingRequestOf(facts),
    gateways: gatewayRevisions(facts),
    running: runningRelease(facts),
    card: desired.joins ? seatsOfCard(facts) : undefined,
    decisions,
  };
}

function selectPlanners(facts: Facts): readonly SubPlanner[] {
  const { desired, snapshot, standing } = facts;
  if (snapshot.swarm.deleting) return [planDeletion];
  // Other sites rely on this one's budget to close.
  if (desired.paused) return turnOf(facts) ? [planBudgets] : [];
  if (desired.hibernate) return [planFinalizer, planHibernation];
  return standing === "expelled" ? [planFinalizer, planStanding, planBudgets, planPods] : activePlanners;
}

function planPlacement({ layout }: Facts): readonly Decision[] {
  return layout.kind === "refused" ? [wait("Placement", layout.reason, layout.message)] : [];
}

/** Plans again soon while something is under way, at the end of a countdown, and seldom otherwise. */
function requeueDelayMs(facts: Facts, decisions: readonly Decision[]): number {
  const { identities, desired, now } = facts;
  const ends = identities.flatMap(({ loss }) =>
    loss && !loss.due ? [Math.max(1_000, loss.since + desired.identityTimeout - now)] : [],
  );
  // No event says that the wrapping key is back.
  const isWaiting = decisions.length > 0 || keyObstacle(facts) !== undefined;
  const pace = decisions.some(({ kind }) => kind !== "wait") ? 1_000 : isWaiting ? 10_000 : 60_000;
  return Math.min(pace, samplingRequestOf(facts)?.every ?? pace, turnOf(facts)?.recheckMs ?? pace, ...ends);
}

/**
 * The release that every seat has started with; undefined while they differ. That of a promoted canary does not count
 * until it is written into the spec. A swarm keeps this release until a rollout changes it, so the image of a spec that
 * names none is the swarm's own, not that of whichever operator runs now.
 */
function runningRelease(facts: Facts): string | undefined {
  const { seats, memory } = facts;
  const pods = seats.filter(({ plan }) => plan).map(({ holder, candidate }) => (holder ?? candidate)?.pod);
  const isRunning = (release = "") => pods.every((pod) => pod?.started && runsRelease(pod, release));
  return pods.length === 0
    ? undefined
    : [wantedRelease(facts), releaseInForce(facts), memory.rollout?.to].find(isRunning);
}
