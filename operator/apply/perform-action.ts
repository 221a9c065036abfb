/**
 * Performs the planner's actions: each becomes one or two writes with the preconditions it carries. This module decides
 * nothing, and returns refusals of the API server or a validator unchanged.
 */

import {
  configMaps,
  persistentVolumeClaims,
  podDisruptionBudgets,
  pods,
  services,
  swarmCheckpoints,
  validatorSwarms,
} from "../kube/kinds.ts";
import { idOf, isRecord, type Kind, type KubeObject, objectId } from "../kube/object-types-and-accessors.ts";
import { buildManifest } from "../kube/typed-manifest-builder.ts";
import type { RemoveOptions, WriteFailure, WriteResult } from "../kube/writer.ts";
import { budgetObject } from "../objects/disruption-budget.ts";
import { genesisName, identityFinalizer, swarmFinalizer } from "../objects/names.ts";
import { podObject } from "../objects/pod.ts";
import { serviceObject } from "../objects/service.ts";
import { genesisObject, lockObject } from "../objects/state-config-maps.ts";
import { scheduledCheckpoint } from "../objects/swarm-checkpoint.ts";
import { keyRecord, volumeObject } from "../objects/volume.ts";
import type { CallResult, Validators } from "../observe/validator-client-interface.ts";
import type { Action } from "../plan/actions.ts";
import type { Budget, IdentityLabels } from "../plan/observed-state-types.ts";
import { chooseGenesis, type GenesisContext } from "./genesis.ts";
import { applyOwned } from "./owned-objects.ts";
import { buildConfiguration } from "./validator-config.ts";

export interface PerformContext extends GenesisContext {
  /** The genesis document, once it is written. */
  readonly genesis: Uint8Array | undefined;
  readonly validators: Validators;
}

export type ActionResult =
  | { readonly kind: "done" }
  /** Something has changed since the plan was made; the next plan takes that into account. */
  | { readonly kind: "outdated"; readonly message: string }
  /** Refused until a user changes something; the message is for an Event. */
  | { readonly kind: "refused"; readonly message: string }
  /** The outcome is unknown; a later reconcile retries from fresh objects. */
  | { readonly kind: "failed"; readonly message: string; readonly retryAfterMs: number };

const done: ActionResult = { kind: "done" };

export async function performAction(action: Action, context: PerformContext): Promise<ActionResult> {
  const { swarm, spec, snapshot, objects, writer, writes, validators, platform } = context;
  const { name, namespace } = swarm.metadata;
  const id = idOf(swarm);

  async function write(kind: Kind, result: Promise<WriteResult>): Promise<ActionResult> {
    const written = await result;
    if (written.kind !== "applied" && written.kind !== "unchanged") return fromWriteFailure(written);
    writes.expectWrite(id, kind, written.object);
    return done;
  }

  const create = (kind: Kind, object: KubeObject) => write(kind, writer.create(kind, object));
  const apply = (kind: Kind, object: KubeObject) => write(kind, writer.apply(kind, object));

  /** Deletes an object, if the stores still show the one that the action names. */
  async function remove(kind: Kind, object: string, how: Removal): Promise<ActionResult> {
    const found = objects.get(kind, objectId(namespace, object));
    if (!found || (how.uid !== undefined && found.metadata.uid !== how.uid)) return done;
    const { uid } = found.metadata;
    const version = how.version === undefined ? {} : { resourceVersion: how.version };
    const target = { name: object, ...(namespace === undefined ? {} : { namespace }), uid, ...version };
    const removed = await writer.remove(kind, target, how.options);
    if (removed.kind === "gone") return done;
    if (removed.kind !== "applied") return fromWriteFailure(removed);
    writes.expectDeletion(id, kind, found);
    return done;
  }

  switch (action.kind) {
    case "add-finalizer":
      return write(validatorSwarms, writer.setFinalizer(validatorSwarms, swarm, swarmFinalizer, true));
    case "remove-finalizer":
      return write(validatorSwarms, writer.setFinalizer(validatorSwarms, swarm, swarmFinalizer, false));
    case "create-service":
      return write(services, applyCached(context, services, serviceObject(swarm, spec, action.service, action.role)));
    case "delete-service":
      return remove(services, action.service, {});

    case "create-volume":
      return create(persistentVolumeClaims, volumeObject(swarm, spec, labelsOf(action)));
    case "delete-volume": {
      // The configuration goes first, because nothing would lead to it once the volume is gone.
      const configured = await remove(configMaps, action.identity, {});
      if (configured.kind !== "done") return configured;
      return remove(persistentVolumeClaims, action.identity, { uid: action.uid });
    }
    case "record-keys": {
      // Sets only these annotations, on the claim with exactly this uid.
      const claim = { name: action.identity, ...(namespace === undefined ? {} : { namespace }), uid: action.uid };
      const metadata = { ...claim, annotations: keyRecord(action.keys) };
      return apply(persistentVolumeClaims, buildManifest("PersistentVolumeClaim", { metadata }));
    }

    case "create-pod": {
      const volume = objects.get(persistentVolumeClaims, objectId(namespace, action.identity));
      if (volume?.metadata.uid !== action.volumeUid)
        return { kind: "outdated", message: `the volume of ${action.identity} was replaced in the meantime` };
      const identity = labelsOf(action);
      const { revision, place, restart } = action;
      const config = buildConfiguration(context, identity, revision, place.region);
      if (config.kind === "refused") return config;
      const configured = await write(configMaps, applyCached(context, configMaps, config.object));
      if (configured.kind !== "done") return configured;
      const input = { swarm, spec: config.spec, identity, revision, place, restart, liveSettings: config.digest };
      return create(pods, podObject(input, platform));
    }
    case "delete-pod":
      return remove(pods, action.identity, { uid: action.uid, version: action.version });
    case "release-pod":
      return release(action.identity, action.uid);

    case "ensure-budget":
      return write(podDisruptionBudgets, applyBudget(context, action));
    case "delete-budget":
      return remove(podDisruptionBudgets, action.budget, { version: action.version });

    case "write-genesis": {
      const built = await chooseGenesis(context, action.members);
      if (built.kind !== "ok") return { kind: "refused", message: built.reason };
      return create(configMaps, genesisObject(swarm, built.bytes));
    }
    case "delete-genesis":
      return remove(configMaps, genesisName(name), {});
    case "provide-genesis": {
      const { genesis } = context;
      if (!genesis) return { kind: "outdated", message: "there is no genesis any more" };
      return fromCallResult(await validators.provideGenesis(id, action.identity, genesis));
    }

    case "request-checkpoint": {
      const verify = spec.checkpoints?.verifyByRestore ?? true;
      return create(swarmCheckpoints, scheduledCheckpoint(swarm, { name: action.checkpoint, verify }));
    }

    case "acquire-lock": {
      const held = { ...action.claim, acquiredAt: context.now(), submittedAt: undefined };
      // An apply can also update, so a free lock is created first, without its data, which later applies own.
      const { data: _, ...bare } = lockObject(swarm, "", undefined);
      const free = action.version === "" ? await writer.create(configMaps, bare) : undefined;
      if (free && free.kind !== "applied" && free.kind !== "unchanged") return fromWriteFailure(free);
      const version = free ? free.object.metadata.resourceVersion : action.version;
      return write(configMaps, applyLock(context, version, held));
    }
    case "release-lock":
      return write(configMaps, applyLock(context, action.version, undefined));
    case "submit-governance": {
      const { lock } = snapshot;
      if (context.operatorKey.kind === "missing") return { kind: "refused", message: context.operatorKey.reason };
      if (lock?.transaction?.id !== action.transaction.id)
        return { kind: "outdated", message: "another disruption is under way" };
      const { version: _, ...claim } = lock;
      const held = { ...claim, submittedAt: context.now() };
      const recordSubmission = () => write(configMaps, applyLock(context, action.version, held));
      const submit = async () => fromCallResult(await validators.submit(id, action.transaction));
      // The first time, `submittedAt` is written before the submission, so a lock without it was certainly never
      // submitted. Later the submission comes first, so it is repeated even if the operator crashes in between.
      const [first, second] = lock.submittedAt === undefined ? [recordSubmission, submit] : [submit, recordSubmission];
      const begun = await first();
      return begun.kind === "done" ? second() : begun;
    }
  }

  /**
   * Releases a pod that has certainly stopped: first removes the operator's finalizer; if the object still exists in
   * the next reconcile, deletes it without a grace period, because no kubelet is left to confirm termination.
   */
  async function release(identity: string, uid: string): Promise<ActionResult> {
    const pod = objects.get(pods, objectId(namespace, identity));
    if (pod?.metadata.uid !== uid) return done;
    return pod.metadata.finalizers?.includes(identityFinalizer)
      ? write(pods, writer.setFinalizer(pods, pod, identityFinalizer, false))
      : remove(pods, identity, { uid, options: { gracePeriodSeconds: 0 } });
  }
}

const applyCached = ({ objects, writer }: PerformContext, kind: Kind, object: KubeObject) =>
  applyOwned(writer, { kind, object }, objects.get(kind, idOf(object)));

/**
 * Applies a disruption budget. A `maxUnavailable` set by another manager is removed first: an apply keeps other
 * managers' fields, and the server rejects both together.
 */
async function applyBudget(context: PerformContext, budget: Budget): Promise<WriteResult> {
  const { swarm, objects, writer } = context;
  const apply = (version: string) =>
    applyCached(context, podDisruptionBudgets, budgetObject(swarm, { ...budget, version }));
  const known = objects.get(podDisruptionBudgets, idOf(budgetObject(swarm, budget)));
  const spec = known?.["spec"];
  if (!known || !isRecord(spec) || spec["maxUnavailable"] === undefined) return apply(budget.version);
  const freed = await writer.merge(podDisruptionBudgets, known, {
    metadata: { resourceVersion: budget.version },
    spec: { maxUnavailable: null, minAvailable: budget.minAvailable },
  });
  return freed.kind === "applied" ? apply(freed.object.metadata.resourceVersion) : freed;
}

/**
 * Force-applies the lock over the version that the planner saw. Otherwise other managers' fields would stay, and the
 * lock could never be released.
 */
const applyLock = ({ swarm, writer }: PerformContext, version: string, held: Parameters<typeof lockObject>[2]) =>
  writer.apply(configMaps, lockObject(swarm, version, held), { force: true });

interface Removal {
  readonly uid?: string;
  readonly version?: string | undefined;
  readonly options?: RemoveOptions;
}

function labelsOf(action: { identity: string; seat: string; generation: number }): IdentityLabels {
  return { name: action.identity, seat: action.seat, generation: action.generation };
}

function fromCallResult(result: CallResult): ActionResult {
  switch (result.kind) {
    case "done":
      return done;
    case "refused":
      return { kind: "refused", message: result.reason };
    case "failed":
      return { kind: "failed", message: result.reason, retryAfterMs: 0 };
  }
}

function fromWriteFailure(failure: WriteFailure): ActionResult {
  switch (failure.kind) {
    case "conflict":
      return failure.conflict.kind === "fields"
        ? { kind: "refused", message: failure.message }
        : { kind: "outdated", message: failure.message };
    case "gone":
      return { kind: "outdated", message: failure.message };
    case "invalid":
    case "forbidden":
      return { kind: "refused", message: failure.message };
    case "unavailable":
      return { kind: "failed", message: failure.message, retryAfterMs: failure.retryAfterMs };
  }
}
