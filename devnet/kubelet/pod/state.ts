/** The kubelet's state of one pod, from first sight to deletion. */

import {
  idOf,
  isRecord,
  type JsonRecord,
  numberAt,
  type ObjectId,
  type StoredObject,
} from "../../../operator/kube/object-types-and-accessors.ts";
import { mainContainerStatus } from "../../../operator/objects/containers.ts";
import { readTerminated, type Terminated, unknownTerminatedState } from "../terminated-state.ts";
import type { Probe } from "./http-probe.ts";
import { type ContainerState, isTerminal } from "./status.ts";

export interface PodState {
  readonly uid: string;
  readonly id: ObjectId;
  /** Name in the process runtime. Pods of the same name share it, since they never run at the same time. */
  readonly process: string;
  readonly log: string;
  state: ContainerState;
  /** When the process ended by itself, ms since 1970; undefined after a restart. */
  crashedAt: number | undefined;
  lastEnd: Terminated | undefined;
  /** File of the process's termination message. */
  messageFile: string | undefined;
  restarts: number;
  /** Number of failures in a row, each after a short run. */
  failures: number;
  imageId: string;
  ready: boolean;
  unreadyWhy: string;
  unscheduled: string;
  probes: readonly Probe[];
  termination: Termination | undefined;
  /** True when no further process is started for this pod. */
  final: boolean;
  /** True once the final delete was sent to the API. */
  removed: boolean;
  /** The status last written. */
  lastStatus: JsonRecord | undefined;
}

export interface Termination {
  readonly graceMs: number;
  /** True when no process of the pod is left. */
  readonly complete: boolean;
}

/** Starts tracking a pod. A process of an earlier kubelet ended with that kubelet, so the next start is a restart. */
export function adoptPod(pod: StoredObject, log: string): PodState {
  const { uid, namespace, name } = pod.metadata;
  const container = mainContainerStatus(pod);
  const state = isRecord(container) ? container["state"] : undefined;
  const lastState = isRecord(container) ? container["lastState"] : undefined;
  const ran = isRecord(state) && isRecord(state["running"]);
  const final = isRecord(state) ? readTerminated(state["terminated"]) : undefined;
  const lastEnd = ran
    ? unknownTerminatedState("it ended with the machine or the operator")
    : (final ?? (isRecord(lastState) ? readTerminated(lastState["terminated"]) : undefined));
  return {
    uid,
    id: idOf(pod),
    process: `${namespace ?? ""}.${name}`,
    log,
    state: isTerminal(pod["status"])
      ? { kind: "terminated", end: final ?? unknownTerminatedState("it never ran") }
      : { kind: "waiting", reason: "ContainerCreating", message: "" },
    // The back-off counts from 1970, so the pod need not wait.
    crashedAt: lastEnd ? 0 : undefined,
    lastEnd,
    messageFile: undefined,
    restarts: numberAt(container, "restartCount") ?? 0,
    failures: 0,
    imageId: "",
    ready: false,
    unreadyWhy: "",
    unscheduled: "",
    probes: [],
    termination: undefined,
    final: isTerminal(pod["status"]),
    removed: false,
    lastStatus: undefined,
  };
}
