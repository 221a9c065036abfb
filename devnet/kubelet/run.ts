/** The kubelet's state of one pod, from first sight to deletion. */
import {
  arrayAt,
  isRecord,
  type JsonRecord,
  keyOf,
  numberAt,
  type ObjectKey,
  type StoredObject,
} from "../../operator/kube/objects.ts";
import { readTerminated, type Terminated, unknownEnd } from "./exit.ts";
import { type ContainerState, isOver } from "./pod-status.ts";
import type { Probe } from "./probes.ts";

export interface Run {
  readonly uid: string;
  readonly key: ObjectKey;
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
  ending: Ending | undefined;
  /** True when no further process is started for this pod. */
  final: boolean;
  /** True once the API was told that nothing of the pod is left. */
  removed: boolean;
  /** The status last written. */
  told: JsonRecord | undefined;
}

export interface Ending {
  readonly graceMs: number;
  /** True when no process of the pod is left. */
  readonly over: boolean;
}

/** Starts tracking a pod. A process of an earlier kubelet ended with that kubelet, so the next start is a restart. */
export function adoptRun(pod: StoredObject, log: string): Run {
  const { uid, namespace, name } = pod.metadata;
  const [container] = arrayAt(pod["status"], "containerStatuses");
  const state = isRecord(container) ? container["state"] : undefined;
  const lastState = isRecord(container) ? container["lastState"] : undefined;
  const ran = isRecord(state) && isRecord(state["running"]);
  const final = isRecord(state) ? readTerminated(state["terminated"]) : undefined;
  const lastEnd = ran
    ? unknownEnd("it ended with the machine or the operator")
    : (final ?? (isRecord(lastState) ? readTerminated(lastState["terminated"]) : undefined));
  return {
    uid,
    key: keyOf(pod),
    process: `${namespace ?? ""}.${name}`,
    log,
    state: isOver(pod["status"])
      ? { kind: "terminated", end: final ?? unknownEnd("it never ran") }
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
    ending: undefined,
    final: isOver(pod["status"]),
    removed: false,
    told: undefined,
  };
}
