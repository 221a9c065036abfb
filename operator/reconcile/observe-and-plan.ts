/** Observes and plans. Nothing is written yet, except the Secret with the wrapping key. */

import type { Problem } from "../api/validation-errors.ts";
import { refusalProgress } from "../apply/rejected-request-tracker.ts";
import type { Finding } from "../apply/status-writer.ts";
import { type PlannedCheckpoints, planSwarmCheckpoints } from "../checkpoints/reconcile.ts";
import { type RestoreInput, restoreTargets } from "../checkpoints/restore.ts";
import { refuseReferences } from "../extensions/admission.ts";
import { withServedZones, wrappedArchives } from "../objects/archiver.ts";
import { type Observed, observeSwarm } from "../observe/build-swarm-snapshot.ts";
import type { Desired } from "../plan/desired-state.ts";
import type { Snapshot } from "../plan/observed-state-types.ts";
import { type Plan, plan } from "../plan/plan.ts";
import { joinRecord } from "../sites/records.ts";
import type { ReconcileContext } from "./context.ts";
import { type PermittedGateways, permitGateways } from "./permitted-gateways.ts";
import { connectivityOf } from "./site.ts";

export interface ObservedState extends Observed {
  readonly kind: "seen";
  /** "" before genesis. */
  readonly chainId: string;
  readonly planned: Plan;
  /** Image that all seats run, or last ran; undefined until they have started. */
  readonly image: string | undefined;
  readonly checkpoints: PlannedCheckpoints;
  readonly restoreInput: RestoreInput;
  readonly permitted: PermittedGateways;
}

export async function observeAndPlan(
  context: ReconcileContext,
  isNamespaceTerminating: boolean,
): Promise<ObservedState | { readonly kind: "unclear"; readonly finding: Finding }> {
  const { options, run, object, now } = context;
  const { objects, id } = run;
  const { validators, seesNodes, warningOf, reachOf } = options;
  const reports = validators.reports(id);
  const samples = validators.samples(id);
  const defaultImage = options.platform.image;
  const known = { reports, samples, stateCopies: context.stateCopies.get(id) };
  const observed = observeSwarm({ object, objects, seesNodes, ...known, defaultImage, now, warningOf, reachOf });
  if (observed.kind === "invalid") return { kind: "unclear", finding: invalidSpecFinding(observed.problems) };
  if (observed.kind === "damaged")
    return { kind: "unclear", finding: { reason: "RecordsCorrupted", message: observed.message } };
  const { namespace, deletionTimestamp } = object.metadata;
  const forbidden = deletionTimestamp === undefined ? refuseReferences(objects, namespace, object) : undefined;
  if (forbidden) return { kind: "unclear", finding: { reason: forbidden.reason, message: forbidden.message } };
  const { desired, swarm, genesis, status: before } = observed;
  const { spec } = swarm;
  const chainId = observed.directory ? before?.chainId || observed.directory.chainId : "";
  const height = Math.max(0, ...reports.flatMap(({ height }) => (height.kind === "verified" ? [height.value] : [])));
  const held = whyHeld(desired, observed.snapshot, genesis !== undefined);
  const refused = context.refusals.of(id).find(({ reason }) => reason === "CheckpointsRefused");
  const refusal = refused && refusalProgress([refused], context.refusals.ageOf(id));
  const checkpoints = planSwarmCheckpoints(
    { swarm: object, spec, objects, chainId, height, held, before, refusal, warningOf },
    now,
  );
  const cached = {
    ...observed.snapshot,
    isNamespaceTerminating,
    checkpoints: spec.checkpoints && checkpoints.plan.standing,
    recordedSites: observed.directory?.sites,
    remote: validators.remote?.(id),
    connectivity: connectivityOf(context, observed),
    isJoinRequested: joinRecord.read(object, objects) !== undefined,
  };
  // Comes last, so that the snapshot's objects are read without a pause between them.
  const wrappingKey = cached.swarm.deleting
    ? undefined
    : await options.wrappingKeys?.ensure(object, spec, cached, run.writer);
  const noted = observed.record?.value;
  const running = noted && before?.chainId ? (noted.served ?? []) : undefined;
  const permitted = permitGateways(spec, running, validators.policies?.(id));
  const archived = withServedZones(spec, permitted.institutions);
  const snapshot = { ...cached, wrappingKey, wrappedArchives: wrappedArchives(object, archived) };
  const waiting = restoreTargets(snapshot.reports, snapshot.pods);
  const restoreInput = { swarm: object, spec, objects, genesis, waiting, now };
  const planned = plan(desired, snapshot, now);
  const image = observed.images.get(planned.running ?? "") ?? before?.image;
  return { ...observed, kind: "seen", snapshot, chainId, planned, image, checkpoints, restoreInput, permitted };
}

function invalidSpecFinding(problems: readonly Problem[]): Finding {
  const details = problems.map(({ field, message }) => (field === "" ? message : `${field}: ${message}`)).join(" ");
  return { reason: "SpecInvalid", message: details.slice(0, 32_768) };
}

/** Why no checkpoint run may start; "" when one may. */
function whyHeld({ paused, hibernate }: Desired, { swarm }: Snapshot, started: boolean): string {
  if (swarm.deleting) return "the swarm is being deleted";
  if (!started) return "the chain has not started";
  if (paused) return "the swarm is paused";
  return hibernate ? "the swarm hibernates" : "";
}
