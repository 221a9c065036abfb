/** Observes and plans; nothing is written yet. */
import type { Problem } from "../api/problems.ts";
import type { Finding } from "../apply/status-writes.ts";
import { type CheckpointsOrder, type PlannedCheckpoints, planSwarmCheckpoints } from "../checkpoints/keep.ts";
import type { RestoreOrder } from "../checkpoints/restore.ts";
import { chainIdOf } from "../genesis-document.ts";
import { type Observed, observe } from "../observe/observe.ts";
import type { Desired } from "../plan/desired.ts";
import { type Plan, plan } from "../plan/plan.ts";
import type { Snapshot } from "../plan/snapshot.ts";
import type { Visit } from "./visit.ts";

export interface Scene extends Observed {
  readonly kind: "seen";
  /** "" before genesis. */
  readonly chainId: string;
  readonly planned: Plan;
  readonly checkpointOrder: CheckpointsOrder;
  readonly checkpoints: PlannedCheckpoints;
  readonly restoreOrder: RestoreOrder;
}

export function look(visit: Visit): Scene | { readonly kind: "unclear"; readonly finding: Finding } {
  const { options, run, object, now } = visit;
  const { objects, key } = run;
  const { validators, seesNodes } = options;
  const reports = validators.reports(key);
  const observed = observe({ object, objects, seesNodes, reports, samples: validators.samples(key) });
  if (observed.kind === "invalid") return { kind: "unclear", finding: unacceptable(observed.problems) };
  if (observed.kind === "damaged")
    return { kind: "unclear", finding: { reason: "RecordsDamaged", message: observed.message } };
  const { desired, swarm, genesis, status: before } = observed;
  const { spec } = swarm;
  const chainId = genesis ? before?.chainId || chainIdOf(genesis) : "";
  const checkpointOrder = {
    swarm: object,
    spec,
    objects,
    chainId,
    height: Math.max(0, ...reports.flatMap(({ height }) => (height.kind === "verified" ? [height.value] : []))),
    held: whyHeld(desired, observed.snapshot, genesis !== undefined),
    before,
  };
  const checkpoints = planSwarmCheckpoints(checkpointOrder, now);
  const snapshot = { ...observed.snapshot, checkpoints: spec.checkpoints && checkpoints.plan.standing };
  const waiting = snapshot.reports.flatMap(({ identity, role }) =>
    role === "waiting" ? snapshot.pods.filter(({ name }) => name === identity) : [],
  );
  const restoreOrder = { swarm: object, spec, objects, genesis, waiting, now };
  const planned = plan(desired, snapshot, now);
  return { ...observed, kind: "seen", snapshot, chainId, planned, checkpointOrder, checkpoints, restoreOrder };
}

function unacceptable(problems: readonly Problem[]): Finding {
  const words = problems.map(({ field, message }) => (field === "" ? message : `${field}: ${message}`)).join(" ");
  return { reason: "SpecInvalid", message: words.slice(0, 32_768) };
}

/** Why no checkpoint run may start; "" when one may. */
function whyHeld({ paused, hibernate }: Desired, { swarm }: Snapshot, started: boolean): string {
  if (swarm.deleting) return "the swarm is being deleted";
  if (!started) return "the chain has not started";
  if (paused) return "the swarm is paused";
  return hibernate ? "the swarm hibernates" : "";
}
