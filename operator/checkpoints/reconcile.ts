/**
 * Reconciles a swarm's checkpoints: observe, plan, update the statuses, act. A failure here does not block the rest of
 * the swarm's reconcile.
 */

import { trustAnchorFile } from "../../client/trusted-chain.ts";
import type { Progress } from "../api/progress.ts";
import type { ValidatorSwarmStatus } from "../api/status.ts";
import { sameJson } from "../apply/compare.ts";
import type { ApplyContext } from "../apply/context.ts";
import { combineResults, type EnsureResult, ensured } from "../apply/ensure-result.ts";
import { applyOwned } from "../apply/owned-objects.ts";
import { trackWrite } from "../apply/pending-write-expectations.ts";
import { removeObject } from "../apply/remove-object.ts";
import type { EventRecorder } from "../kube/event-recorder.ts";
import { configMaps, persistentVolumeClaims, pods, swarmCheckpoints } from "../kube/kinds.ts";
import { idOf, type Kind, type KubeObject, objectId, type StoredObject } from "../kube/object-types-and-accessors.ts";
import type { WriteResult, Writer } from "../kube/writer.ts";
import { isAbandoned, runName, runObjects } from "../objects/checkpoint-job-pod.ts";
import { anchorName, checkpointLabel, checkpointVolume, requestedSizeAnnotation } from "../objects/names.ts";
import { readAnchor } from "../objects/state-config-maps.ts";
import { scheduledCheckpoint } from "../objects/swarm-checkpoint.ts";
import { readClaim } from "../objects/volume.ts";
import type { Surroundings } from "../objects/workload-progress.ts";
import { type CheckpointAction, type CheckpointPlan, planCheckpoints } from "../plan/checkpoints/checkpoints.ts";
import { locate } from "../plan/checkpoints/destination.ts";
import type { IdentityLabels } from "../plan/observed-state-types.ts";
import { formatSize } from "../plan/storage/resize.ts";
import { type ObservedCheckpoints, observeCheckpoints, policyOf } from "./observe.ts";

interface CheckpointsInput extends Pick<ApplyContext, "swarm" | "spec" | "objects"> {
  /** "" before genesis. */
  readonly chainId: string;
  /** Newest proven height of the chain. */
  readonly height: number;
  /** Why no run may start now; "" when one may. */
  readonly held: string;
  /** The API server's refusal of a run's objects. */
  readonly refusal?: Progress | undefined;
  readonly warningOf?: Surroundings["warningOf"];
  /** The swarm's status before this reconcile. */
  readonly before: ValidatorSwarmStatus | undefined;
}

export interface PlannedCheckpoints {
  readonly observed: ObservedCheckpoints;
  readonly plan: CheckpointPlan;
  /** Newest complete checkpoint; the last one known when none is left. */
  readonly last: ValidatorSwarmStatus["lastCheckpoint"];
}

export function planSwarmCheckpoints(input: CheckpointsInput, now: number): PlannedCheckpoints {
  const { swarm, spec, objects, chainId, height, held, before, refusal, warningOf } = input;
  const observed = observeCheckpoints(swarm, spec, objects, { now, warningOf });
  const { name, generation = 0, creationTimestamp = "" } = swarm.metadata;
  const plan = planCheckpoints(
    {
      swarm: name,
      createdAt: Date.parse(creationTimestamp) || 0,
      generation,
      chainId,
      hadCheckpoint: spec.restoreFrom !== undefined || before?.lastCheckpoint !== undefined,
      height,
      held,
      refusal,
      checkpointInterval: spec.consensus.checkpointInterval,
      policy: policyOf(spec),
      checkpoints: observed.checkpoints.map(({ seen }) => seen),
      runs: observed.runs,
      conditions: before?.conditions ?? [],
    },
    now,
  );
  return { observed, plan, last: lastOf(plan) ?? before?.lastCheckpoint };
}

function lastOf({ last }: CheckpointPlan): ValidatorSwarmStatus["lastCheckpoint"] {
  if (!last) return undefined;
  const { height, epoch, stateRoot, completedAt } = last.status;
  if (height === undefined || epoch === undefined || stateRoot === undefined || completedAt === undefined)
    return undefined;
  return { name: last.name, height, epoch, stateRoot, completedAt, verified: last.verified };
}

export interface CheckpointsContext extends ApplyContext {
  readonly chainId: string;
  readonly planned: PlannedCheckpoints;
  readonly validators: readonly IdentityLabels[];
  readonly events: EventRecorder;
}

/** How long a run asks validators for a checkpoint, ms; after that the status shows the obstacle. */
const readTimeoutMs = 900_000;

export async function reconcileCheckpoints(context: CheckpointsContext): Promise<EnsureResult> {
  const { swarm, planned, objects, writer, writes, events } = context;
  const { checkpoints } = planned.observed;
  const objectOf = (name: string) => checkpoints.find(({ seen }) => seen.name === name);

  for (const [name, status] of planned.plan.statuses) {
    const found = objectOf(name);
    if (!found || sameJson(found.seen.status, status)) continue;
    const { apiVersion, kind, metadata } = found.object;
    const { namespace, uid, resourceVersion } = metadata;
    const target = { name, ...(namespace === undefined ? {} : { namespace }), uid, resourceVersion };
    const object = { apiVersion, kind, metadata: target, status };
    const result = handleWrite(swarmCheckpoints, await writer.applyStatus(swarmCheckpoints, object, { force: true }));
    // Actions wait until their statuses are written.
    if (result.kind !== "ensured") return result;
  }
  // These do not depend on each other: a run starts only once no other is seen.
  const results: EnsureResult[] = [];
  for (const action of planned.plan.actions) {
    const result = await act(action);
    results.push(result);
    if (result.kind !== "ensured") continue;
    const about = "checkpoint" in action ? objectOf(action.checkpoint)?.object : undefined;
    events.report(about ?? swarm, {
      type: "Normal",
      reason: `Checkpoint${action.kind[0]?.toUpperCase()}${action.kind.slice(1)}`,
      action: "ReconcileCheckpoints",
      note: action.message,
    });
  }
  return combineResults(results);

  async function act(action: CheckpointAction): Promise<EnsureResult> {
    switch (action.kind) {
      case "create":
        return create(swarmCheckpoints, scheduledCheckpoint(swarm, action));
      case "start":
        return start(action);
      case "end":
        return remove(pods, action.pod, action.podUid);
      case "delete":
        return remove(swarmCheckpoints, action.checkpoint, action.uid);
    }
  }

  async function start(action: StartAction): Promise<EnsureResult> {
    for (const { kind, object } of buildRunObjects(context, action)) {
      const known = objects.get(kind, idOf(object));
      if (known && kind === pods) continue;
      const result =
        kind === pods
          ? await create(kind, object)
          : handleWrite(kind, await applyRunObject(writer, kind, object, known));
      if (result.kind !== "ensured") return result;
    }
    return ensured;
  }

  async function create(kind: Kind, object: KubeObject): Promise<EnsureResult> {
    const result = await writer.create(kind, object);
    if (result.kind === "conflict" && result.conflict.kind === "exists") return ensured;
    return handleWrite(kind, result);
  }

  async function remove(kind: Kind, name: string, uid: string): Promise<EnsureResult> {
    const found = objects.get(kind, objectId(swarm.metadata.namespace, name));
    if (found?.metadata.uid !== uid) return ensured;
    const options = { propagation: "Background", ...(isAbandoned(found) && { gracePeriodSeconds: 0 }) } as const;
    return removeObject(context, kind, found, options);
  }

  function handleWrite(kind: Kind, result: WriteResult): EnsureResult {
    // The object changed or was deleted since it was read, so the next reconcile starts from fresh objects.
    if (result.kind === "conflict" || result.kind === "gone") return { kind: "failed", retryAfterMs: 0 };
    const tracked = trackWrite(writes, idOf(swarm), kind, result);
    return tracked.kind === "refused" ? { ...tracked, message: `${kind.kind}: ${tracked.message}` } : tracked;
  }
}

type StartAction = Extract<CheckpointAction, { kind: "start" }>;

/** Empty when the checkpoint is gone or has no destination. */
function buildRunObjects(context: CheckpointsContext, { checkpoint: name, command }: StartAction) {
  const { swarm, spec, chainId, planned } = context;
  const { checkpoints } = planned.observed;
  const found = checkpoints.find(({ seen }) => seen.name === name);
  const destination = found && locate(found.seen);
  if (!found || !destination) return [];
  const { object: owner, spec: requested, seen } = found;
  const { manifest, manifestDigest } = seen.status ?? {};
  const retention = spec.checkpoints?.retention ?? 0;
  const published = context.objects.get(
    configMaps,
    objectId(swarm.metadata.namespace, anchorName(swarm.metadata.name)),
  );
  const anchor = readAnchor(published);
  const run = {
    swarm,
    spec,
    name: runName("checkpoint", name),
    owner,
    labels: { [checkpointLabel]: owner.metadata.uid },
    destination,
    claim: checkpointVolume(swarm.metadata.name),
    command,
    settings: {
      chainId,
      ...(trustAnchorFile(anchor)?.chainId === chainId ? { anchor: JSON.parse(anchor) } : {}),
      height: requested.height ?? 0,
      notBelow: requested.height === undefined ? (planned.plan.last?.status.height ?? 0) : 0,
      verify: requested.verifyByRestore,
      timeout: readTimeoutMs,
      // A destination of its own keeps all of its checkpoints.
      retention: requested.destination === undefined ? retention + (seen.scheduled ? 0 : 1) : 0,
      // Retention applies only to scheduled checkpoints: manual ones are neither deleted nor counted. Only this run's
      // checkpoint has no manifest yet.
      onDemand: checkpoints.flatMap((each) => (!each.seen.scheduled && each.seen.status?.manifest) || []),
      ...(command === "verify" ? { manifest, manifestDigest, notBelow: 0 } : {}),
    },
    validators: context.validators,
  };
  return runObjects(run, context.platform);
}

/**
 * Writes a run's ConfigMap or volume. An existing volume can only grow: the server would reject a smaller size or
 * another StorageClass, which would block every run.
 */
async function applyRunObject(
  writer: Writer,
  kind: Kind,
  object: KubeObject,
  known?: StoredObject,
): Promise<WriteResult> {
  if (!known || kind !== persistentVolumeClaims) return applyOwned(writer, { kind, object }, known, { force: true });
  const { requested } = readClaim(object);
  if (readClaim(known).requested >= requested) return { kind: "unchanged", object: known };
  const storage = formatSize(requested);
  const grown = await writer.merge(kind, known, {
    metadata: { annotations: { [requestedSizeAnnotation]: storage } },
    spec: { resources: { requests: { storage } } },
  });
  // If the volume cannot grow, it is used until it is full.
  return grown.kind === "forbidden" || grown.kind === "invalid" ? { kind: "unchanged", object: known } : grown;
}

/** Adds what the checkpoints contribute to the swarm's status. */
export function withCheckpoints(
  status: ValidatorSwarmStatus,
  { plan: { fresh }, last }: Pick<PlannedCheckpoints, "plan" | "last">,
): ValidatorSwarmStatus {
  const { conditions } = status;
  return { ...status, conditions: fresh ? [...conditions, fresh] : conditions, ...(last && { lastCheckpoint: last }) };
}
