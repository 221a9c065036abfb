/** Builds the snapshot of one swarm from its cached objects and its validators' reports, without evaluating them. */

import { current, inProgress, type Progress, worstOf } from "../api/progress.ts";
import type { ValidatorSwarmSpec } from "../api/spec/spec.ts";
import { readStatus, type ValidatorSwarmStatus } from "../api/status.ts";
import type { Problem } from "../api/validation-errors.ts";
import { checkValidatorSwarm, type ParseResult, type ValidatorSwarm } from "../api/validator-swarm.ts";
import { diffGenesis } from "../genesis-document.ts";
import type { ObjectCache } from "../kube/informers.ts";
import {
  configMaps,
  deployments,
  nodes,
  persistentVolumeClaims,
  podDisruptionBudgets,
  pods,
  services,
  statefulSets,
  validatorSwarms,
} from "../kube/kinds.ts";
import { idOf, type Kind, numberAt, objectId, type StoredObject, textAt } from "../kube/object-types-and-accessors.ts";
import { archiverHosts, archiversReachingOut } from "../objects/archiver.ts";
import { readBudget } from "../objects/disruption-budget.ts";
import { readGateways } from "../objects/gateway-status.ts";
import { repositoryOf } from "../objects/image-release.ts";
import {
  archiverLabel,
  collidingNames,
  componentOf,
  genesisName,
  identityOf,
  lockName,
  peersService,
  readRolloutCommand,
  replacedOf,
  restartOf,
  servingComponents,
  swarmFinalizer,
} from "../objects/names.ts";
import { outOfServiceAmong, readNode } from "../objects/node.ts";
import { portAddress, readPod } from "../objects/pod.ts";
import { readLock, readRevision, retainedImage, swarmFormat } from "../objects/state-config-maps.ts";
import { readState, type StateRecord, stateName } from "../objects/state-record.ts";
import { readVolume } from "../objects/volume.ts";
import { endsLocked, podProgress, type Surroundings, workloadProgress } from "../objects/workload-progress.ts";
import { desiredOf, memoryOf } from "../plan/api-conversion.ts";
import type { Desired } from "../plan/desired-state.ts";
import type { PlannerState, Pod, Report, Samples, Snapshot } from "../plan/observed-state-types.ts";
import { joinRevision, releaseIdOf, settingsIdOf } from "../plan/revision-name.ts";
import { imagesOfReleases, revisionAliases } from "../plan/rollout/revision.ts";
import type { Directory } from "../sites/directory.ts";
import { readDirectory } from "../sites/records.ts";
import { readGenesis } from "../sites/stored-genesis.ts";

/** The inputs of one reconcile. */ import { type ReachInput, reachObstacle } from "./reach.ts";
import type { ValidatorTarget } from "./validator-client-interface.ts";

export interface Observed {
  /** Its spec always names an image: the user's, or else the one that the swarm has. */
  readonly swarm: ValidatorSwarm;
  readonly desired: Desired;
  readonly snapshot: Snapshot;
  /** Current status from the API; undefined before the first reconcile. */
  readonly status: ValidatorSwarmStatus | undefined;
  /** The operator's notes that the status names; undefined before the first plan. */
  readonly record: StateRecord | undefined;
  /** The genesis document; undefined before it is written. */
  readonly genesis: Uint8Array | undefined;
  /** The last proven sites; undefined before genesis. */
  readonly directory: Directory | undefined;
  readonly targets: readonly ValidatorTarget[];
  /** Images by recorded release. */
  readonly images: ReadonlyMap<string, string>;
  /** PersistentVolumeClaims behind `snapshot.volumes`. */
  readonly claims: readonly StoredObject[];
}

export type Observation =
  | ({ readonly kind: "ok" } & Observed)
  /** The spec breaks a rule that admission cannot check. */
  | { readonly kind: "invalid"; readonly problems: readonly Problem[] }
  /** A record of the operator cannot be read, and a person has to repair it before anything else is done. */
  | { readonly kind: "damaged"; readonly message: string };

export interface ObserveOptions extends Pick<Surroundings, "now" | "warningOf">, Pick<ReachInput, "reachOf"> {
  readonly object: StoredObject;
  readonly objects: ObjectCache;
  /** Whether nodes may be listed; false for an operator of some namespaces. */
  readonly seesNodes: boolean;
  readonly reports: readonly Report[];
  readonly samples: Samples;
  /** Image of a new swarm whose spec names none. */
  readonly defaultImage: string;
  /** Records of the operator's state that this process has kept. */
  readonly stateCopies?: readonly string[] | undefined;
}

export function observeSwarm(options: ObserveOptions): Observation {
  const { object, objects, seesNodes, reports, samples, defaultImage } = options;
  const { status: written, ...document } = object;
  const deleting = object.metadata.deletionTimestamp !== undefined;
  const checked = checkValidatorSwarm(document, true);
  const parsed = deleting ? ignoreRuleViolations(checked) : checked;
  if (parsed.kind === "invalid") return parsed;
  const read = readStatus(written);
  // No record is needed to delete a swarm, and one that is damaged must not keep its namespace for ever.
  if (read.kind === "damaged" && !deleting) {
    const message = `${read.field} was not written by the operator. Restore the status, or remove all of it.`;
    return { kind: "damaged", message };
  }
  const status = read.kind === "damaged" ? undefined : read.status;
  const { name, namespace, generation = 0, finalizers = [] } = object.metadata;
  const collision = !status?.chainId && !deleting ? findNameCollision(object, objects) : undefined;
  if (collision !== undefined) {
    const message = `Swarm ${collision} already has objects with the names that this swarm needs. Create this swarm with another name.`;
    return { kind: "invalid", problems: [{ field: "metadata.name", message }] };
  }

  const own = (kind: Kind) => objects.childrenOf(kind, idOf(object));
  const named = (kind: Kind, wanted: string) => objects.get(kind, objectId(namespace, wanted));
  const genesisMap = named(configMaps, genesisName(name));
  const genesis = genesisOf(object, genesisMap, status);
  if (genesis.kind === "damaged" && !deleting) return genesis;
  const lockMap = named(configMaps, lockName(name));
  const lock = readLock(lockMap);
  if (lock.kind === "damaged" && !deleting) return lock;
  const state = readState(name, status?.stateVersion, named(configMaps, stateName(name)), options.stateCopies);
  if (state.kind === "damaged" && !deleting) return state;
  const notes = state.kind === "found" ? state.value : undefined;

  const nodeObjects = seesNodes ? objects.list(nodes) : [];
  const outOfService = outOfServiceAmong(nodeObjects);
  const podObjects = own(pods);
  const claims = own(persistentVolumeClaims);
  const around = { pods: podObjects, claims, now: options.now, warningOf: options.warningOf, reachOf: options.reachOf };
  const revisions = own(configMaps).flatMap((each) => readRevision(each) ?? []);
  const validatorPods = podObjects.flatMap((each) => readValidatorPod(each, outOfService, around) ?? []);
  const images = imagesOfReleases(revisions);
  const ownImage = status?.image ?? startedImage(validatorPods, images) ?? retainedRelease(genesisMap, defaultImage);
  const swarm = withImage(parsed.swarm, ownImage ?? defaultImage);
  const nameOf = revisionAliases(swarm.spec, revisions);
  const memory = notes && withPresentSettings(memoryOf(notes.value.planner, status), nameOf);
  const volumes = claims.flatMap((each) => readVolume(each) ?? []);
  const stored = genesis.kind === "found" ? genesis.value : undefined;
  const record = stored && { ...stored.record, differs: diffGenesis(stored.document, swarm.spec) };
  const directory = readDirectory(object, objects);
  const desired = desiredOf(name, swarm.spec, {
    replaced: replacedOf(object),
    restart: restartOf(object),
    order: readRolloutCommand(object),
  });
  const snapshot: Snapshot = {
    swarm: { generation, deleting, finalizer: finalizers.includes(swarmFinalizer) },
    memory,
    conditions: status?.conditions ?? [],
    pods: validatorPods.map((pod) => ({ ...pod, revision: nameOf(pod.revision) })),
    volumes,
    services: own(services).map(({ metadata }) => metadata.name),
    budgets: own(podDisruptionBudgets)
      .filter((each) => componentOf(each) === "validator")
      .map(readBudget),
    nodes: seesNodes ? nodeObjects.map((each) => readNode(each, swarm.spec)) : undefined,
    genesis: record,
    lock: lock.kind === "found" ? lock.value : undefined,
    lockVersion: lockMap?.metadata.resourceVersion ?? "",
    reports,
    analysis: samples,
    gateways: readGateways(name, swarm.spec, [...own(statefulSets), ...own(deployments)], around, own(services)),
    gatewayKeys: gatewayKeysObstacle(swarm.spec, own(deployments), around),
    archivers: swarm.spec.archive && archiversProgress(swarm.spec, own(deployments), around),
  };
  const targets = podObjects.flatMap((pod) => targetOf(object, pod) ?? []);
  const found = { claims, swarm, desired, snapshot, status, directory, targets, images };
  return { kind: "ok", ...found, record: notes, genesis: stored?.document };
}

/** Gives a rollout's settings the name that this operator has for them. */
function withPresentSettings(memory: PlannerState, nameOf: (revision: string) => string): PlannerState {
  const { rollout } = memory;
  if (rollout?.settings === undefined) return memory;
  const settings = settingsIdOf(nameOf(joinRevision(rollout.from, rollout.settings)));
  return { ...memory, rollout: { ...rollout, settings } };
}

/** Gives a spec that names no image this one. */
const withImage = (swarm: ValidatorSwarm, image: string): ValidatorSwarm => ({
  ...swarm,
  spec: { ...swarm.spec, image: swarm.spec.image ?? image },
});

/** The image of the oldest identity that has started. It counts while the status names none, or was lost. */
function startedImage(pods: readonly Pod[], images: Observed["images"]): string | undefined {
  const [oldest] = pods.filter(({ started }) => started).toSorted((a, b) => a.generation - b.generation);
  return oldest && images.get(releaseIdOf(oldest.revision));
}

/**
 * The image that last ran on retained volumes, if it is from the operator's repository. Write access to a ConfigMap must
 * not suffice to run a foreign image with the validators' keys.
 */
function retainedRelease(genesis: StoredObject | undefined, defaultImage: string): string | undefined {
  const image = retainedImage(genesis);
  return image !== undefined && repositoryOf(image) === repositoryOf(defaultImage) ? image : undefined;
}

function readValidatorPod(
  object: StoredObject,
  outOfService: ReadonlySet<string>,
  around: Surroundings,
): Pod | undefined {
  const pod = readPod(object, outOfService);
  return pod && { ...pod, endsLocked: endsLocked(object, around.now), progress: podProgress(object, around) };
}

function gatewayKeysObstacle(
  { outgoing, gateway }: ValidatorSwarmSpec,
  workloads: readonly StoredObject[],
  around: Surroundings & ReachInput,
): Progress | undefined {
  const serving = workloads.filter((each) => servingComponents.some((component) => component === componentOf(each)));
  // The spec does not say which keys are in KMS, but an identity is given for nothing else.
  const hasIdentity = (outgoing?.kms?.gatewayRoleArn ?? gateway.podTemplate.serviceAccountName) !== undefined;
  const running = serving.filter((each) => numberAt(each["spec"], "replicas") !== 0);
  return worstOf(running.map((each) => reachObstacle("Gateway", each, hasIdentity, around)));
}

function archiversProgress(
  spec: ValidatorSwarmSpec,
  workloads: readonly StoredObject[],
  around: Surroundings & ReachInput,
): Progress {
  const wanted = archiverHosts(spec).length;
  const archivers = workloads.filter((each) => componentOf(each) === "archiver");
  if (archivers.length === 0) return inProgress("Starting", "Archivers start after the chain.");
  const missing = inProgress("ArchiverMissing", `Only ${archivers.length} of ${wanted} archivers have a Deployment.`);
  const reachingOut = archiversReachingOut(spec);
  const parts = archivers.map((each) => {
    const progress = workloadProgress(each, around);
    const mustAnswer = reachingOut.includes(each.metadata.labels?.[archiverLabel] ?? "");
    return progress.state === "Current" && !spec.hibernate
      ? reachObstacle("Archiver", each, mustAnswer, around)
      : progress;
  });
  return (
    worstOf([...parts, archivers.length < wanted ? missing : undefined]) ?? current("Running", "Every archiver runs.")
  );
}

function targetOf({ metadata: swarm }: StoredObject, pod: StoredObject): ValidatorTarget | undefined {
  const address = portAddress(pod, "rpc");
  // Archivers have a port of that name too.
  const seat = identityOf(pod)?.seat;
  if (address === undefined || seat === undefined) return undefined;
  const identity = pod.metadata.name;
  const servername = `${identity}.${peersService(swarm.name)}.${swarm.namespace ?? "default"}.svc`;
  return { identity, seat, podUid: pod.metadata.uid, address, servername, metrics: portAddress(pod, "metrics") };
}

/**
 * Reads the genesis record. Where that of a running chain is gone, the planner must not take the chain for one that has
 * not started: it would begin another, and delete volumes of validators that vote.
 */
function genesisOf({ metadata }: StoredObject, found: StoredObject | undefined, status: Observed["status"]) {
  const genesis = readGenesis(found, metadata.name);
  if (metadata.deletionTimestamp !== undefined) return genesis;
  if (found && textAt(found["data"], "format") !== swarmFormat) {
    const message = `ConfigMap ${genesisName(metadata.name)} does not have format ${swarmFormat}, so this operator leaves the swarm untouched. Run the operator that created it, or start a new chain.`;
    return { kind: "damaged", message } as const;
  }
  if (genesis.kind !== "none" || !status?.chainId) return genesis;
  const message = `ConfigMap ${genesisName(metadata.name)}, which has the chain's genesis document, is gone. Restore it from a backup.`;
  return { kind: "damaged", message } as const;
}

/** An older swarm whose objects would have the names of this one's. */
function findNameCollision({ metadata }: StoredObject, objects: ObjectCache): string | undefined {
  const { name, namespace, creationTimestamp: made = "" } = metadata;
  return collidingNames(name).find((other) => {
    const found = objects.get(validatorSwarms, objectId(namespace, other));
    return found !== undefined && `${found.metadata.creationTimestamp} ${other}` < `${made} ${name}`;
  });
}

/** A swarm that is being deleted may break rules. */
const ignoreRuleViolations = (parsed: ParseResult): ParseResult =>
  parsed.swarm ? { kind: "ok", swarm: parsed.swarm } : parsed;
