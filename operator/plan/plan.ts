/**
 * `plan(desired, snapshot, now)` is the operator's whole policy, as a pure and total function. One function per concern
 * decides; one place grants the permit.
 */
import type { Action } from "./actions.ts";
import { type GatewayRevisions, gatewayRevisions } from "./blue-green/gateways.ts";
import { planBlueGreen } from "./blue-green/plan.ts";
import { planGenesis, planIdentities, planKeys, planServices } from "./bootstrap.ts";
import { planCanary, type Watch, watchOf } from "./canary.ts";
import { planConvictions } from "./convictions.ts";
import { type Decision, wait } from "./decisions.ts";
import type { Desired } from "./desired.ts";
import { planBudgets } from "./evictions.ts";
import { type Facts, gather } from "./facts.ts";
import { planDeletion, planFinalizer, planHibernation } from "./lifecycle.ts";
import { planDismissals, planOthers, planParameters } from "./membership.ts";
import { type Claim, spend } from "./permit.ts";
import { planProtocol } from "./protocol.ts";
import { planPods, planReplacements, planRetirement } from "./repair.ts";
import { planRollout } from "./rollout.ts";
import { planScale } from "./scale.ts";
import type { Snapshot } from "./snapshot.ts";
import { describe, type SwarmStatus } from "./status.ts";

export interface Plan {
  /** Actions in order; the first that fails ends the round. */
  readonly actions: readonly Action[];
  /** Status to write before the actions, when it differs from the present one. */
  readonly status: SwarmStatus;
  /** ms after which to plan again, if nothing changes before. */
  readonly requeueAfter: number;
  /** Measurements to take until then; undefined for none. */
  readonly watch: Watch | undefined;
  /** Revisions that gateways are made from. */
  readonly gateways: GatewayRevisions;
  /** Every decision with its reason, for `explain`. */
  readonly decisions: readonly Decision[];
}

type Concern = (facts: Facts) => readonly Decision[];

/** Concerns in order of urgency, in which claims are granted. */
const running: readonly Concern[] = [
  planFinalizer,
  planPlacement,
  planServices,
  planBudgets,
  planKeys,
  planIdentities,
  planPods,
  planGenesis,
  planReplacements,
  planConvictions,
  planBlueGreen,
  planScale,
  planDismissals,
  planParameters,
  planProtocol,
  planOthers,
  planRollout,
  planCanary,
  planRetirement,
];

export function plan(desired: Desired, snapshot: Snapshot, now: number): Plan {
  const facts = gather(desired, snapshot, now);
  const decided = concernsOf(facts).flatMap((concern) => concern(facts));
  const asleep = desired.hibernate || snapshot.swarm.deleting || desired.paused;
  const claims = decided.filter((each): each is Claim => each.kind === "claim");
  const spending = asleep ? { actions: [], waits: [] } : spend(facts, claims);
  const decisions = [...decided, ...spending.waits];
  const free = decided.flatMap((each) => (each.kind === "act" ? [each.action] : []));
  return {
    actions: [...free, ...spending.actions],
    status: describe(facts, decisions, now),
    requeueAfter: requeue(facts, decisions),
    watch: watchOf(facts),
    gateways: gatewayRevisions(facts),
    decisions,
  };
}

function concernsOf({ desired, snapshot }: Facts): readonly Concern[] {
  if (snapshot.swarm.deleting) return [planDeletion];
  if (desired.paused) return [];
  if (desired.hibernate) return [planFinalizer, planHibernation];
  return running;
}

function planPlacement({ layout }: Facts): readonly Decision[] {
  return layout.kind === "refused" ? [wait("Placement", layout.reason, layout.message)] : [];
}

/** Plans again soon while something is under way, at the end of a countdown, and seldom otherwise. */
function requeue(facts: Facts, decisions: readonly Decision[]): number {
  const { identities, desired, now } = facts;
  const ends = identities.flatMap(({ loss }) =>
    loss && !loss.due ? [Math.max(1_000, loss.since + desired.identityTimeout - now)] : [],
  );
  const pace = decisions.some(({ kind }) => kind !== "wait") ? 1_000 : decisions.length > 0 ? 10_000 : 60_000;
  return Math.min(pace, watchOf(facts)?.every ?? pace, ...ends);
}
