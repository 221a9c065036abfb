/** What the operator needs to know about a kind of extension. */
import type { ExtensionApi, ExtensionSpec, ExtensionStatus } from "../api/extension.ts";
import { current, hibernatingReason, type Progress } from "../api/progress.ts";
import type { Metrics } from "../kube/metrics.ts";
import type { Kind, StoredObject } from "../kube/object-types-and-accessors.ts";
import type { Extension, WantedObject } from "../objects/extension.ts";
import type { Platform } from "../objects/platform-interface.ts";
import type { RunningSwarm } from "./swarm-view.ts";

/** `details`: the fields of the status that only this kind has. */
export interface Report<Status> {
  readonly progress: Progress;
  readonly details?: Omit<Status, keyof ExtensionStatus>;
}

export const hibernating = (swarm: string) => current(hibernatingReason, `Swarm ${swarm} hibernates, so no pod runs.`);

export interface ExtensionType<Spec extends ExtensionSpec, Status extends ExtensionStatus> {
  readonly kind: Kind;
  readonly api: ExtensionApi<Spec, Status>;
  /** A field of the spec whose value only one object of a swarm can have. */
  readonly exclusiveField?: keyof Spec & string;
  /** Returns its objects in the order of writing. The last is its Deployment. */
  readonly objects: (swarm: RunningSwarm, extension: Extension<Spec>, platform: Platform) => readonly WantedObject[];
  readonly metricName: Parameters<Metrics["clear"]>[0];
  /** Sets that metric for an object with a place, whose spec may be invalid. */
  readonly setMetric: (metrics: Metrics, swarm: StoredObject, object: StoredObject) => void;
  /** Says how it is doing, given the progress and the pods of its Deployment. */
  readonly report: (
    swarm: RunningSwarm,
    extension: Extension<Spec>,
    workload: Progress,
    pods: readonly StoredObject[],
  ) => Report<Status>;
}
