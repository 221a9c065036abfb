/** Reconciles one extension: decides whether it may run, applies its objects, and writes its status. */

import { checkExtension, type ExtensionSpec, type ExtensionStatus } from "../api/extension.ts";
import {
  failed,
  hasReadyCondition,
  inProgress,
  type Progress,
  patienceMs,
  progressAsConditions,
} from "../api/progress.ts";
import { sameJson } from "../apply/compare.ts";
import type { Expectations } from "../apply/pending-write-expectations.ts";
import { withRunningTemplate } from "../apply/running-template.ts";
import type { Run } from "../kube/controller-runtime.ts";
import { deployments, persistentVolumeClaims, pods } from "../kube/kinds.ts";
import {
  arrayAt,
  idOf,
  type JsonRecord,
  type Kind,
  numberAt,
  type StoredObject,
  textAt,
} from "../kube/object-types-and-accessors.ts";
import { mainContainer } from "../objects/containers.ts";
import { namedSwarmOf } from "../objects/names.ts";
import type { Platform } from "../objects/platform-interface.ts";
import { historyOf } from "../objects/pod.ts";
import { isReplaced, type Surroundings, workloadProgress } from "../objects/workload-progress.ts";
import { formatTime, parseTime } from "../plan/time.ts";
import { refuseReferences, type Seating } from "./admission.ts";
import type { ExtensionType, Report } from "./extension-type.ts";
import type { SwarmView } from "./swarm-view.ts";
import { applyWorkload, removeWorkload } from "./workload.ts";

export interface ExtensionContext {
  readonly run: Run;
  readonly writes: Expectations;
  readonly platform: Platform;
  readonly warningOf: Surroundings["warningOf"];
  readonly swarm: SwarmView;
  /** ms since the Unix epoch. */
  readonly now: number;
}

/** `image`: one to record. */
type Outcome<Status> = Report<Status> & { readonly image?: string };

/** Returns undefined if the API server did not answer, so that nothing new is known. */
export async function reconcileExtension<Spec extends ExtensionSpec, Status extends ExtensionStatus>(
  context: ExtensionContext,
  type: ExtensionType<Spec, Status>,
  { object, refusal }: Seating,
): Promise<Outcome<Status> | undefined> {
  const { run, writes, platform, swarm, now, warningOf } = context;
  const workload = { run, writes, owner: object };
  const stop = (progress: Progress) => removeWorkload(workload).then(() => ({ progress }));
  if (swarm.kind === "absent") return stop(swarmMissing(object, now));
  if (refusal) return stop(refusal);
  const checked = checkExtension(type.api, object, true);
  if (checked.kind === "invalid") {
    const problems = checked.problems.map(({ field, message }) => `${field}: ${message}`);
    return { progress: failed("SpecInvalid", problems.join(" ")) };
  }
  const { spec } = checked;
  const forbidden = refuseReferences(run.objects, object.metadata.namespace, object);
  if (forbidden) return stop(forbidden);
  if (swarm.kind === "unusable") return { progress: swarm.progress };

  const image = spec.image ?? (textAt(object["status"], "image") || platform.extensionsImage);
  const extension = { object, spec, image };
  const origin = { operator: platform.image, owner: object };
  const wanted = type.objects(swarm, extension, platform).map(({ kind, object: built }) => ({
    kind,
    object: withRunningTemplate(run.objects.get(kind, idOf(built)), built, origin),
  }));
  const applied = await applyWorkload(workload, swarm, wanted);
  if (applied.kind === "unknown") return undefined;

  const id = namedSwarmOf(object);
  const deployment = run.objects.get(deployments, idOf(wanted.at(-1)!.object));
  const around = {
    pods: run.objects.childrenOf(pods, id),
    claims: run.objects.childrenOf(persistentVolumeClaims, id),
    now,
    warningOf,
  };
  const running = deployment
    ? workloadProgress(deployment, around)
    : inProgress("Updating", "Its Deployment is not there yet.");
  const report = type.report(swarm, extension, applied.obstacle ?? running, around.pods);
  // As for a swarm, an image that never started stays out of `status.image`, so a corrected default takes effect.
  return hasStarted(image, deployment, around.pods) ? { ...report, image } : report;
}

function hasStarted(image: string, deployment: StoredObject | undefined, pods: readonly StoredObject[]): boolean {
  const hasImage = (pod: JsonRecord) => textAt(mainContainer(pod), "image") === image;
  const isAvailable = deployment && isReplaced(deployment) && numberAt(deployment["status"], "availableReplicas");
  if (isAvailable && hasImage(Object(deployment["spec"]).template)) return true;
  // An exporter runs without being ready while its sink is away.
  return pods.some((pod) => hasImage(pod) && historyOf(pod).started);
}

/** Helm and kubectl may create the swarm a moment after the objects that name it. */
function swarmMissing({ metadata, spec }: StoredObject, now: number): Progress {
  const isNew = now - parseTime(metadata.creationTimestamp ?? "") < patienceMs.refusal;
  const message = `ValidatorSwarm ${textAt(spec, "swarm")} does not exist in this namespace, or is being deleted.`;
  return (isNew ? inProgress : failed)("SwarmMissing", message);
}

const maxMessageLength = 2_048;

/** Returns whether the status had to be written. One that the server refuses is left to the next reconcile. */
export async function writeStatus<Status>(
  { run, writes, now }: ExtensionContext,
  kind: Kind,
  object: StoredObject,
  { progress: { state, reason, message: whole }, details, image }: Outcome<Status>,
): Promise<boolean> {
  const { name, namespace = "", uid, resourceVersion, generation: observedGeneration = 0 } = object.metadata;
  const before = object["status"];
  const message = whole.slice(0, maxMessageLength);
  const ready = hasReadyCondition({ reason })
    ? [{ type: "Ready", status: state === "Current" ? "True" : "False", reason, message }]
    : [];
  const conditions = [...ready, ...progressAsConditions({ state, reason, message })].map((condition) => {
    const same = arrayAt(before, "conditions").find(
      (each) => textAt(each, "type") === condition.type && textAt(each, "status") === condition.status,
    );
    // The default status has no real time.
    const since = parseTime(textAt(same, "lastTransitionTime")) || now;
    return { ...condition, observedGeneration, lastTransitionTime: formatTime(since) };
  });
  const status = { ...details, observedGeneration, conditions, image: image ?? (textAt(before, "image") || undefined) };
  if (sameJson(status, before)) return false;
  const update = {
    apiVersion: object.apiVersion,
    kind: object.kind,
    metadata: { name, namespace, uid, resourceVersion },
    status,
  };
  const result = await run.writer.applyStatus(kind, update, { force: true });
  if ("message" in result) return true;
  writes.expectWrite(namedSwarmOf(object), kind, result.object);
  if (state === "Failed") run.events.report(object, { type: "Warning", reason, action: "Reconcile", note: message });
  return true;
}
