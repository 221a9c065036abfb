/** Metrics of a swarm's rollout: its stage, what it waits for, and how far each fleet has come. */
import { rollout as rolloutSchema } from "./api/spec/rollout.ts";
import type { ValidatorSwarmStatus } from "./api/status.ts";
import type { Metrics } from "./kube/metrics.ts";
import { idOf, isRecord, type StoredObject } from "./kube/object-types-and-accessors.ts";
import { minShadowEvidence } from "./plan/blue-green/evidence.ts";
import type { Report } from "./plan/observed-state-types.ts";

export const rolloutMetricNames = [
  "operator_rollout_stage",
  "operator_rollout_releases",
  "operator_rollout_waiting",
  "operator_rollout_updated_power",
  "operator_rollout_seats",
  "operator_rollout_identity_power",
  "operator_rollout_shadow_blocks",
  "operator_rollout_shadow_payments",
] as const;

type Rollout = NonNullable<ValidatorSwarmStatus["rollout"]>;

export function updateRolloutMetrics(
  metrics: Metrics,
  object: StoredObject,
  { rollout, seats, release }: ValidatorSwarmStatus,
  reports: readonly Report[],
): void {
  if (!rollout) return;
  const swarm = idOf(object);
  metrics.set("operator_rollout_stage", { swarm, stage: rollout.stage }, 1);
  const { fromRelease: from = release, toRelease: to = release } = rollout;
  if (from && to) metrics.set("operator_rollout_releases", { swarm, from, to }, 1);
  metrics.set("operator_rollout_updated_power", { swarm }, rollout.updatedPower);
  const reason = rollout.paused ? "Paused" : rollout.waitingReason;
  if (reason) metrics.set("operator_rollout_waiting", { swarm, reason }, 1);
  // A recovery in place names one identity as both.
  const pairs = rollout.seats.filter(({ blue, green }) => blue !== green);
  const total = rollout.stage === "Restarting" ? seats.filter(isHeldHere).length : pairs.length;
  if (total === 0) return;
  metrics.set("operator_rollout_seats", { swarm, state: "total" }, total);
  metrics.set("operator_rollout_seats", { swarm, state: "updated" }, rollout.updatedSeats);
  if (pairs.length === 0) return;
  if (rollout.startedSeats !== undefined)
    metrics.set("operator_rollout_seats", { swarm, state: "started" }, rollout.startedSeats);
  for (const pair of pairs) {
    const power = seats.find(({ name }) => name === pair.seat)?.power ?? 0;
    for (const fleet of ["blue", "green"] as const) {
      const held = pair.holder === fleet ? power : 0;
      metrics.set("operator_rollout_identity_power", { swarm, identity: pair[fleet], fleet }, held);
    }
  }
  const shadows = { matched: matchedShadow(rollout, reports), required: requiredShadow(object) };
  for (const [state, shadow] of Object.entries(shadows)) {
    const { blocks, payments } = shadow ?? {};
    if (blocks !== undefined) metrics.set("operator_rollout_shadow_blocks", { swarm, state }, blocks);
    if (payments !== undefined) metrics.set("operator_rollout_shadow_payments", { swarm, state }, payments);
  }
}

const isHeldHere = ({ role, identity }: ValidatorSwarmStatus["seats"][number]) =>
  role === "validator" && identity !== "";

/** The status is up to ten seconds behind the greens' reports, until the evidence is complete. */
function matchedShadow(
  { stage, shadowedBlocks: blocks, shadowedPayments: payments, seats }: Rollout,
  reports: readonly Report[],
) {
  if (stage !== "Shadowing" && blocks !== undefined && payments !== undefined) return { blocks, payments };
  return minShadowEvidence(seats.map(({ green }) => ({ report: reports.find(({ identity }) => identity === green) })));
}

/** Undefined if the spec is invalid. */
function requiredShadow({ spec }: StoredObject) {
  const rollout = isRecord(spec) && isRecord(spec["rollout"]) ? spec["rollout"] : {};
  const { data } = rolloutSchema.safeParse({ shadow: rollout["shadow"] });
  const { minBlocks: blocks, minPayments: payments } = data?.shadow ?? {};
  return data && { blocks, payments };
}
