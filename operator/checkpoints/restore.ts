/**
 * Restores a chain for `spec.restoreFrom`: once the genesis exists, a separate run gives the state to every validator
 * that waits for it.
 */
import { parseGenesis, type RestorePoint } from "../../protocol/ledger/state/genesis.ts";
import { failed, inProgress, type Progress, patienceMs, progressIn, worstOf } from "../api/progress.ts";
import { bucketNamed } from "../api/spec/object-stores.ts";
import { checkpointDestination, type Destination } from "../api/spec/storage.ts";
import type { ValidatorSwarmStatus } from "../api/status.ts";
import { checkSwarmCheckpoint, readCheckpointStatus } from "../api/swarm-checkpoint.ts";
import { checkValidatorSwarm, type ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import type { ApplyContext } from "../apply/context.ts";
import { type EnsureResult, ensured } from "../apply/ensure-result.ts";
import { removeObject } from "../apply/remove-object.ts";
import { replaceProgress } from "../apply/replace-progress.ts";
import type { ObjectCache } from "../kube/informers.ts";
import { configMaps, persistentVolumeClaims, pods, swarmCheckpoints, validatorSwarms } from "../kube/kinds.ts";
import { idOf, objectId, type StoredObject, textAt } from "../kube/object-types-and-accessors.ts";
import { isAbandoned, type RunInput, readTermination, runName, runObjects } from "../objects/checkpoint-job-pod.ts";
import { checkpointVolume, restoreLabel } from "../objects/names.ts";
import { historyOf } from "../objects/pod.ts";
import { podProgress, type Surroundings } from "../objects/workload-progress.ts";
import { locate } from "../plan/checkpoints/destination.ts";
import type { IdentityLabels, Report } from "../plan/observed-state-types.ts";
import { parseTime } from "../plan/time.ts";
import { joinRecord } from "../sites/records.ts";
import { parseRunResult } from "./observe.ts";

export interface RestoreInput extends Pick<ApplyContext, "swarm" | "spec" | "objects"> {
  /** The genesis document; undefined before it is written. */
  readonly genesis: Uint8Array | undefined;
  /** Identities that may need the state, from `restoreTargets`. */
  readonly waiting: readonly IdentityLabels[];
  /** ms since the Unix epoch. */
  readonly now: number;
}

/** Delay between a failed run and the next. */
export const retryMs = 15_000;
/** Age at which a pod that has not started is made again, ms: the spec may have been corrected since. */
const startTimeoutMs = 600_000;

/**
 * Returns the pods that a restore run must serve. One that is still starting may ask for the state next, but is no
 * reason for a run: every restart and every new seat looks the same, long after the checkpoint has expired.
 */
export function restoreTargets<Pod extends { readonly name: string }>(
  reports: readonly Pick<Report, "identity" | "role">[],
  pods: readonly Pod[],
): Pod[] {
  const podsIn = (...roles: Report["role"][]) => {
    const names = new Set(reports.filter(({ role }) => roles.includes(role)).map(({ identity }) => identity));
    return pods.filter(({ name }) => names.has(name));
  };
  return podsIn("restoring").length > 0 ? podsIn("waiting", "starting", "restoring") : [];
}

/** Quotes why the restore's run has failed or does not start, in `Ready` and in the swarm's progress. */
export function withRestoreObstacle(
  status: ValidatorSwarmStatus,
  before: ValidatorSwarmStatus | undefined,
  input: RestoreInput,
  warningOf: Surroundings["warningOf"],
): ValidatorSwarmStatus {
  const unready = status.conditions.find((each) => each.type === "Ready" && each.status === "False");
  const obstacle = unready && obstacleOf(input, parseTime(unready.lastTransitionTime), warningOf);
  if (!obstacle) return status;
  const { reason, message } = obstacle;
  const conditions = status.conditions.map((each) => (each === unready ? { ...each, reason, message } : each));
  const progress = worstOf([obstacle, progressIn(conditions)]) ?? obstacle;
  return replaceProgress({ ...status, conditions }, progress, before, input.now);
}

/** `unreadySince`: ms since the Unix epoch. The first runs may fail while validators are still starting. */
function obstacleOf(
  { swarm, objects, waiting, now }: RestoreInput,
  unreadySince: number,
  warningOf: Surroundings["warningOf"],
): Progress | undefined {
  const run = runOf(swarm, objects);
  if (!run || waiting.length === 0) return undefined;
  const end = readTermination(run);
  const claims = objects.childrenOf(persistentVolumeClaims, idOf(swarm));
  if (!end) return historyOf(run).started ? undefined : podProgress(run, { claims, now, warningOf });
  const { failure } = parseRunResult(end.message);
  const hasLasted = now - unreadySince >= patienceMs.infrastructure;
  return failure && (hasLasted ? failed : inProgress)(failure.reason, failure.message);
}

export async function reconcileRestore(context: ApplyContext & RestoreInput): Promise<EnsureResult> {
  const { swarm, spec, objects, genesis, waiting, now } = context;
  const run = runOf(swarm, objects);
  if (run) {
    const end = readTermination(run);
    // Let a running restore finish: an operator that has just started does not yet know which validators are waiting.
    return removeRunIf(context, run, end !== undefined && (waiting.length === 0 || now >= end.at + retryMs));
  }
  if (!spec.restoreFrom || waiting.length === 0) return ensured;
  const point = genesis && restoredOf(genesis);
  if (!point) return ensured;
  const recovery = joinRecord.read(swarm, objects)?.recovery ?? "";
  const source = findRestoreSource(context, spec.restoreFrom);
  if (typeof source === "string") return { kind: "refused", message: source };
  const { chainId, height, stateRoot } = point;
  return startRun(context, source, {
    name: runName("restore", swarm.metadata.name),
    labels: { [restoreLabel]: "true" },
    command: "restore",
    settings: { chainId, restore: { height, stateRoot, recovery } },
    validators: waiting,
  });
}

/** Removes a run that is over, and in any case one that is stuck or whose node is lost. */
export async function removeRunIf(
  context: ApplyContext & RestoreInput,
  run: StoredObject,
  isOver: boolean,
): Promise<EnsureResult> {
  if (isAbandoned(run)) return removeObject(context, pods, run, { gracePeriodSeconds: 0 });
  if (!(isOver || isStuck(run, context.now)) || run.metadata.deletionTimestamp !== undefined) return ensured;
  return removeObject(context, pods, run);
}

/** Creates a run of the swarm that reads the checkpoint at `source`. */
export async function startRun(
  { swarm, spec, platform, writer, writes }: ApplyContext,
  { manifest, manifestDigest, destination, claim }: RestoreSource,
  run: Pick<RunInput, "name" | "labels" | "command" | "settings" | "validators">,
): Promise<EnsureResult> {
  const settings = { ...run.settings, manifest, ...(manifestDigest && { manifestDigest }) };
  const input = { ...run, swarm, spec, owner: swarm, destination, claim, settings };
  for (const { kind, object } of runObjects(input, platform)) {
    const written =
      kind === configMaps ? await writer.apply(kind, object, { force: true }) : await writer.create(kind, object);
    if (written.kind === "applied" || written.kind === "unchanged")
      writes.expectWrite(idOf(swarm), kind, written.object);
    else if (written.kind === "unavailable") return { kind: "failed", retryAfterMs: written.retryAfterMs };
    else if (written.kind !== "conflict") return { kind: "refused", message: written.message };
  }
  return ensured;
}

const isStuck = ({ metadata, status }: StoredObject, now: number) =>
  textAt(status, "phase") === "Pending" && now >= Date.parse(metadata.creationTimestamp ?? "") + startTimeoutMs;

/** Returns the run whose label begins like this; by default the one that gives validators their state. */
export function runOf(swarm: StoredObject, objects: ObjectCache, label = "true"): StoredObject | undefined {
  return objects
    .childrenOf(pods, idOf(swarm))
    .find(({ metadata }) => metadata.labels?.[restoreLabel]?.startsWith(label));
}

/** The checkpoint that the genesis document restores; undefined when it restores none. */
function restoredOf(document: Uint8Array): RestorePoint | undefined {
  const parsed = parseGenesis(JSON.parse(Buffer.from(document).toString("utf8")));
  return parsed.kind === "ok" ? parsed.genesis.restored : undefined;
}

interface RestoreSource {
  readonly manifest: string;
  readonly manifestDigest: string | undefined;
  readonly destination: Destination;
  /** PersistentVolumeClaim of the destination, if that is a volume. */
  readonly claim: string;
}

/** Finds the checkpoint's location, or says in a sentence what is missing. */
export function findRestoreSource(
  { swarm, spec, objects }: Pick<RestoreInput, "swarm" | "spec" | "objects">,
  { checkpoint: name, objectStore, manifest }: NonNullable<ValidatorSwarmSpec["restoreFrom"]>,
): RestoreSource | string {
  if (objectStore !== undefined && manifest !== undefined) {
    // A restore only reads, so it needs no lock even if the swarm's own checkpoints go to the same store.
    const { objectLock: _, ...bucket } = bucketNamed(spec, objectStore);
    return { manifest, manifestDigest: undefined, destination: { s3: bucket }, claim: "" };
  }
  const { namespace } = swarm.metadata;
  const idFor = (of: string) => objectId(namespace, of);
  const object = objects.get(swarmCheckpoints, idFor(name ?? ""));
  const parsed = object && checkSwarmCheckpoint(object, true);
  if (parsed?.kind !== "ok") return `spec.restoreFrom.checkpoint: there is no SwarmCheckpoint ${name}.`;
  const status = readCheckpointStatus(object?.["status"]);
  if (status?.manifest === undefined) return `spec.restoreFrom.checkpoint: ${name} was never written.`;
  const { swarm: of, destination: own } = parsed.checkpoint.spec;
  const author = of === swarm.metadata.name ? spec : specOf(objects.get(validatorSwarms, idFor(of)));
  const destination = locate({ destination: own ?? (author && checkpointDestination(author)), status });
  if (!destination) return `spec.restoreFrom.checkpoint: neither ${name} nor a swarm ${of} says where it was written.`;
  return { manifest: status.manifest, manifestDigest: status.manifestDigest, destination, claim: checkpointVolume(of) };
}

function specOf(object: StoredObject | undefined): ValidatorSwarmSpec | undefined {
  if (!object) return undefined;
  const { status: _, ...document } = object;
  const parsed = checkValidatorSwarm(document, true);
  return parsed.kind === "ok" ? parsed.swarm.spec : undefined;
}
