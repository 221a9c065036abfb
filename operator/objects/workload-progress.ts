/** Says whether pods run, are starting or cannot run, in the words of the kubelet, the scheduler or the API server. */
import { current, failed, inProgress, notFailed, type Progress, patienceMs, worstOf } from "../api/progress.ts";
import { arrayAt, isRecord, numberAt, type StoredObject, textAt } from "../kube/object-types-and-accessors.ts";
import { lockedExitCode, lockedMessage, lockedReason } from "../plan/locked-volumes.ts";
import { mainContainerStatus } from "./containers.ts";
import { componentOf } from "./names.ts";
import { isOnLostNode, isReady } from "./pod.ts";

/** The newest Warning Event about an object. */
export interface Warning {
  readonly reason: string;
  readonly message: string;
  /** When it first occurred, ms since the Unix epoch. */
  readonly since: number;
}

export interface Surroundings {
  /** May include those of other workloads, as `claims` may. */
  readonly pods: readonly StoredObject[];
  readonly claims: readonly StoredObject[];
  /** ms since the Unix epoch. Time alone turns InProgress into Failed, so ask again after `recheckMs`. */
  readonly now: number;
  /** Only Events say why a StatefulSet has no pod, or a volume is not mounted. Asked only about objects that wait. */
  readonly warningOf?: ((object: StoredObject) => Warning | undefined) | undefined;
}

export const recheckMs = 10_000;

/** A program may end once or twice while what it needs is starting. */
const crashLoopRestarts = 3;
/** A container that has run for this long after a restart has left its crash loop, ms. */
const recoveredMs = 30_000;
/** A crash after a longer run is an accident, ms. */
const maxLoopRunMs = 300_000;
const maxMessageLength = 1_000;

/** Progress of a Deployment or StatefulSet: current when all its pods are ready and of its template. */
export function workloadProgress(workload: StoredObject, around: Surroundings): Progress {
  const { kind, metadata, spec, status } = workload;
  const title = `${kind} ${metadata.name}`;
  if ((numberAt(status, "observedGeneration") ?? 0) < (metadata.generation ?? 0))
    return inProgress("Updating", `${title} has changed, and its controller has not seen that yet.`);
  const wanted = numberAt(spec, "replicas") ?? 1;
  // A server omits zeros.
  const count = (field: string) => numberAt(status, field) ?? 0;
  const pods = podsOfWorkload(workload, around.pods);
  // The failure of a pod of a former template is what the change may mend. Those of the present one are the newest.
  const former = pods.toSorted(newestFirst).slice(count("updatedReplicas"));
  const isUpdating = count("updatedReplicas") < count("replicas");
  const ofPods = worstOf(
    pods.map((pod) => {
      const progress = podProgress(pod, around);
      return isUpdating && former.includes(pod) ? notFailed(progress) : progress;
    }),
  );
  const obstacle = worstOf([controllerObstacle(workload, around.now), ofPods]);
  if (obstacle) return obstacle;
  if (count("replicas") < wanted) {
    const missing = `${title} has ${count("replicas")} of ${wanted} pods`;
    const warning = around.warningOf?.(workload);
    if (!warning) return inProgress("PodsMissing", `${missing}.`);
    return quote(missing, warning, around.now - warning.since >= patienceMs.refusal);
  }
  if (isUpdating)
    return inProgress("Updating", `${title} has updated ${count("updatedReplicas")} of ${count("replicas")} pods.`);
  const ready = `${title} has ${count("availableReplicas")} of ${wanted} pods ready.`;
  return count("availableReplicas") < wanted ? inProgress("PodNotReady", ready) : current("Running", ready);
}

/** Leaves out evicted pods, which stay beside their successors. */
export const podsOfWorkload = (workload: StoredObject, pods: readonly StoredObject[]) =>
  pods.filter((pod) => isSelected(workload, pod) && !hasEnded(pod));

/** Whether the controller has seen the template and no pod of another one is left. A server omits zeros. */
export const isReplaced = ({ metadata, status }: StoredObject): boolean =>
  (numberAt(status, "observedGeneration") ?? 0) >= (metadata.generation ?? 0) &&
  (numberAt(status, "updatedReplicas") ?? 0) === (numberAt(status, "replicas") ?? 0);

/** What a Deployment's conditions say against it. A StatefulSet has none. */
function controllerObstacle(workload: StoredObject, now: number): Progress | undefined {
  const title = `${workload.kind} ${workload.metadata.name}`;
  const refusal = conditionOf(workload, "ReplicaFailure", "True");
  if (refusal) return quote(title, wordsOf(refusal), ageOf(refusal, "lastTransitionTime", now) >= patienceMs.refusal);
  const stuck = conditionOf(workload, "Progressing", "False");
  // The deadline names no cause, and passes for a pod that is merely slow. The pods say more.
  const hasCause = stuck !== undefined && textAt(stuck, "reason") !== "ProgressDeadlineExceeded";
  return hasCause ? quote(title, wordsOf(stuck), true) : undefined;
}

/** Progress of one pod: current when it is ready. One that runs without being ready is slow, and never fails. */
export function podProgress(pod: StoredObject, around: Omit<Surroundings, "pods">): Progress {
  const { metadata, status } = pod;
  const title = `Pod ${metadata.name}`;
  const { now } = around;
  if (isOnLostNode(pod)) {
    const isLong = ageOf(conditionOf(pod, "Ready", "False"), "lastTransitionTime", now) >= patienceMs.infrastructure;
    const message = `The node of ${metadata.name} does not answer. Bring it back or, if its machine is certainly off, taint it with node.kubernetes.io/out-of-service.`;
    return (isLong ? failed : inProgress)("NodeLost", message);
  }
  if (metadata.deletionTimestamp !== undefined) return inProgress("Terminating", `${title} is ending.`);
  if (isReady(pod)) return current("Running", `${title} is ready.`);
  if (hasEnded(pod)) return quote(`${title} has ended`, wordsOf(status, "PodEnded"), false);
  const containers = [...arrayAt(status, "initContainerStatuses"), ...arrayAt(status, "containerStatuses")];
  const ofContainers = worstOf(containers.map((container) => containerObstacle(pod, container, now)));
  if (ofContainers) return ofContainers;
  const hasStarted = containers.some((container) => !stateOf(container, "state", "waiting"));
  return hasStarted ? inProgress("PodNotReady", `${title} runs, but is not ready.`) : pendingProgress(pod, around);
}

/** Why no container of a pod has started: its volumes, the scheduler, or what the kubelet tells only in Events. */
function pendingProgress(pod: StoredObject, { claims, now, warningOf }: Omit<Surroundings, "pods">): Progress {
  const title = `Pod ${pod.metadata.name}`;
  const isLong = ageOf(pod.metadata, "creationTimestamp", now) >= patienceMs.infrastructure;
  const mounted = arrayAt(pod["spec"], "volumes").map((each) =>
    textAt(fieldOf(each, "persistentVolumeClaim"), "claimName"),
  );
  for (const claim of claims.filter(({ metadata }) => mounted.includes(metadata.name))) {
    const name = `PersistentVolumeClaim ${claim.metadata.name}`;
    const phase = textAt(claim["status"], "phase");
    if (phase === "Lost") return failed("VolumeLost", `${name} has lost its volume.`);
    const warning = phase === "Bound" ? undefined : warningOf?.(claim);
    if (warning) return quote(name, warning, isLong);
  }
  const unscheduled = conditionOf(pod, "PodScheduled", "False");
  if (unscheduled) return quote(title, wordsOf(unscheduled, "Unschedulable"), isLong);
  const warning = warningOf?.(pod);
  // The scheduler's complaints are over once the pod has a node.
  if (warning && warning.reason !== "FailedScheduling") return quote(title, warning, isLong);
  return inProgress("PodStarting", `${title} is starting.`);
}

/** The kubelet's reasons for a container that waits although nothing is wrong with it. */
const harmlessWaits: ReadonlySet<string> = new Set(["", "ContainerCreating", "PodInitializing"]);

function containerObstacle(pod: StoredObject, container: unknown, now: number): Progress | undefined {
  if (fieldOf(container, "ready") === true) return undefined;
  const title = `Container ${textAt(container, "name")} of pod ${pod.metadata.name}`;
  const waiting = stateOf(container, "state", "waiting");
  const reason = textAt(waiting, "reason");
  if (!harmlessWaits.has(reason) && reason !== "CrashLoopBackOff") {
    // The kubelet sets this condition, so its age leaves out the wait for a node.
    const since = conditionOf(pod, "ContainersReady", "False");
    const age = since ? ageOf(since, "lastTransitionTime", now) : ageOf(pod.metadata, "creationTimestamp", now);
    const subject = `${title}, image ${textAt(container, "image")}`;
    return quote(subject, wordsOf(waiting), age >= patienceMs.refusal);
  }
  if (reason !== "CrashLoopBackOff" && textAt(waiting, "message") !== "") return quote(title, wordsOf(waiting), false);
  const end = recentEnd(container, now);
  if (!end) return undefined;
  const message = `${textAt(end, "reason")}, exit code ${numberAt(end, "exitCode")}. ${textAt(end, "message")}`;
  // The kubelet counts restarts over the pod's whole life.
  const ranMs = ageOf(end, "startedAt", now) - ageOf(end, "finishedAt", now);
  const isLoop = (numberAt(container, "restartCount") ?? 0) >= crashLoopRestarts && ranMs < maxLoopRunMs;
  if (endsLocked(pod, now)) return (isLoop ? failed : inProgress)(lockedReason, lockedMessage([pod.metadata.name]));
  return quote(`${title} ended`, { reason: isLoop ? "CrashLoopBackOff" : "ContainerEnded", message }, isLoop);
}

/** A crash loop goes through all three states, and must look the same in each. */
function recentEnd(container: unknown, now: number): unknown {
  const running = stateOf(container, "state", "running");
  if (running && ageOf(running, "startedAt", now) >= recoveredMs) return undefined;
  return stateOf(container, "state", "terminated") ?? stateOf(container, "lastState", "terminated");
}

/** Whether a validator's process has ended for want of its wrapping key, and has not recovered since. */
export const endsLocked = (pod: StoredObject, now: number): boolean =>
  componentOf(pod) === "validator" &&
  !isReady(pod) &&
  numberAt(recentEnd(mainContainerStatus(pod), now), "exitCode") === lockedExitCode;

type Words = Pick<Warning, "reason" | "message">;

/** Other programs choose these words, and the API server refuses a whole status for one malformed reason. */
function quote(subject: string, { reason, message }: Words, hasFailed: boolean): Progress {
  const word = /^[A-Za-z][A-Za-z0-9]{0,63}$/.test(reason) ? reason : "CannotRun";
  const sentence = `${subject}: ${message.trim() || word}`.slice(0, maxMessageLength);
  return (hasFailed ? failed : inProgress)(word, sentence.endsWith(".") ? sentence : `${sentence}.`);
}

const wordsOf = (source: unknown, reason = ""): Words => ({
  reason: textAt(source, "reason") || reason,
  message: textAt(source, "message"),
});

const fieldOf = (value: unknown, field: string): unknown => (isRecord(value) ? value[field] : undefined);

const stateOf = (container: unknown, when: "state" | "lastState", state: "waiting" | "running" | "terminated") =>
  fieldOf(fieldOf(container, when), state);

const conditionOf = ({ status }: StoredObject, type: string, holds: "True" | "False") =>
  arrayAt(status, "conditions").find((each) => textAt(each, "type") === type && textAt(each, "status") === holds);

/** ms since the time in a field; 0 if there is none, so that an unknown age fails nothing. */
const ageOf = (source: unknown, field: string, now: number) => now - Date.parse(textAt(source, field)) || 0;

const newestFirst = (a: StoredObject, b: StoredObject) =>
  textAt(b.metadata, "creationTimestamp").localeCompare(textAt(a.metadata, "creationTimestamp"));

export const hasEnded = ({ status }: StoredObject) => ["Failed", "Succeeded"].includes(textAt(status, "phase"));

function isSelected({ spec }: StoredObject, { metadata }: StoredObject): boolean {
  const labels = fieldOf(fieldOf(spec, "selector"), "matchLabels");
  return isRecord(labels) && Object.entries(labels).every(([label, value]) => metadata.labels?.[label] === value);
}
