/** Writes a pod's status in the form of the Kubernetes API. Pure. */
import { arrayAt, isRecord, type JsonRecord, textAt } from "../../../operator/kube/object-types-and-accessors.ts";
import { formatTimestamp, type Terminated } from "../terminated-state.ts";

/** State of a container. Times are in milliseconds since 1970. */
export type ContainerState =
  /** Not started yet. `reason` is as in Kubernetes (ContainerCreating, CrashLoopBackOff, ImagePullBackOff, …). */
  | { readonly kind: "waiting"; readonly reason: string; readonly message: string }
  | { readonly kind: "running"; readonly pid: number; readonly since: number }
  /** The process has ended; `final` says whether for good. */
  | { readonly kind: "terminated"; readonly end: Terminated };

export interface PodFacts {
  readonly containerName: string;
  readonly image: string;
  readonly imageId: string;
  readonly state: ContainerState;
  /** True when this pod never starts another process, so that its phase is final. */
  readonly final: boolean;
  /** How the process ended last time, if it did. */
  readonly lastEnd: Terminated | undefined;
  readonly restarts: number;
  readonly ready: boolean;
  /** The last probe's answer while the pod is not ready. */
  readonly unreadyWhy: string;
  /** Why the pod has no node; "" when it has one. */
  readonly unscheduled: string;
}

/** Returns the complete `status`. Conditions that are unchanged from `previous` keep their time. */
export function buildPodStatus(facts: PodFacts, previous: unknown, nowMs: number): JsonRecord {
  const now = formatTimestamp(nowMs);
  const { state } = facts;
  const ready = facts.ready && state.kind === "running";
  const ran = state.kind !== "waiting" || facts.lastEnd !== undefined;
  const activePhase = ran ? "Running" : "Pending";
  const finalPhase = state.kind === "terminated" && state.end.exitCode === 0 ? "Succeeded" : "Failed";
  const phase = state.kind === "terminated" && facts.final ? finalPhase : activePhase;
  const names = `[${facts.containerName}]`;
  const unready = {
    status: "False",
    reason: state.kind === "terminated" ? "PodCompleted" : "ContainersNotReady",
    message: `containers with unready status: ${names}${facts.unreadyWhy === "" ? "" : ` (${facts.unreadyWhy})`}`,
  };
  const scheduled =
    facts.unscheduled === ""
      ? { status: "True" }
      : { status: "False", reason: "Unschedulable", message: facts.unscheduled };
  const conditions = [
    { type: "PodScheduled", ...scheduled },
    { type: "Initialized", status: facts.unscheduled === "" ? "True" : "False" },
    { type: "ContainersReady", ...(ready ? { status: "True" } : unready) },
    { type: "Ready", ...(ready ? { status: "True" } : unready) },
  ].map((condition) => ({ ...condition, lastTransitionTime: lastTransitionTimeOf(condition, previous) ?? now }));
  const address = facts.unscheduled === "" ? "127.0.0.1" : null;
  const container = {
    name: facts.containerName,
    image: facts.image,
    imageID: facts.imageId,
    ready,
    started: state.kind === "running",
    restartCount: facts.restarts,
    state: stateOf(state),
    ...(facts.lastEnd ? { lastState: { terminated: facts.lastEnd } } : {}),
    ...(state.kind === "running" ? { containerID: `process://${state.pid}` } : {}),
  };
  return {
    phase,
    conditions,
    hostIP: address,
    podIP: address,
    podIPs: address === null ? null : [{ ip: address }],
    startTime: facts.unscheduled === "" ? textAt(previous, "startTime") || now : null,
    // A pod that ended without ever having a node also reports that its container does not run.
    containerStatuses: facts.unscheduled === "" || facts.final ? [container] : null,
  };
}

function stateOf(state: ContainerState): JsonRecord {
  switch (state.kind) {
    case "waiting":
      return { waiting: { reason: state.reason, message: state.message } };
    case "running":
      return { running: { startedAt: formatTimestamp(state.since) } };
    case "terminated":
      return { terminated: state.end };
  }
}

/** Returns since when the condition has this status; undefined when `previous` has another one. */
function lastTransitionTimeOf(
  condition: { readonly type: string; readonly status: string },
  previous: unknown,
): string | undefined {
  const before = arrayAt(previous, "conditions").find((one) => textAt(one, "type") === condition.type);
  return isRecord(before) && before["status"] === condition.status
    ? textAt(before, "lastTransitionTime") || undefined
    : undefined;
}

/** True when the pod's `Ready` condition is true. */
export function isReady(status: unknown): boolean {
  return arrayAt(status, "conditions").some(
    (condition) => textAt(condition, "type") === "Ready" && textAt(condition, "status") === "True",
  );
}

/** True when the pod is in a terminal phase. */
export function isTerminal(status: unknown): boolean {
  return ["Succeeded", "Failed"].includes(textAt(status, "phase"));
}
