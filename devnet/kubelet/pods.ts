/**
 * Runs pods as processes. `reconcile` takes one pod a step closer to its spec and writes its status. It never waits for
 * a process: when a process ends, a probe changes or a timer fires, the pod's key is due again. Only one pod at a time
 * has a volume, from before its process starts until after it has ended.
 */
import type { Clock } from "../../operator/kube/clock.ts";
import { pods as podKind } from "../../operator/kube/kinds.ts";
import type { ObjectKey, StoredObject } from "../../operator/kube/objects.ts";
import type { RunResult } from "../../operator/kube/work-queue.ts";
import { type Backoff, defaultBackoff } from "../backoff.ts";
import type { ProcessRuntime } from "../process-runtime.ts";
import { createHolders } from "./holders.ts";
import type { ImageStore } from "./images.ts";
import { isSafeName } from "./labels.ts";
import type { KubeletLayout } from "./layout.ts";
import { type ClaimResult, clearPod } from "./mounts.ts";
import { deletionGraceMs, type PodPlan, readPod } from "./pod-spec.ts";
import { podStatus } from "./pod-status.ts";
import { createProcesses } from "./processes.ts";
import { adoptRun, type Run } from "./run.ts";
import { createStarting } from "./starting.ts";
import type { Writes } from "./writes.ts";

/** Current objects from the API. */
export interface CurrentObjects {
  readonly pod: (key: ObjectKey) => StoredObject | undefined;
  readonly configMap: (namespace: string, name: string) => StoredObject | undefined;
  readonly secret: (namespace: string, name: string) => StoredObject | undefined;
  readonly claim: (namespace: string, name: string) => ClaimResult;
  /** Finds a node for the pod unless it has one. */
  readonly place: (pod: StoredObject, plan: PodPlan) => Promise<Placement>;
}

export type Placement =
  | { readonly kind: "placed" }
  /** A node was just chosen; the API will report it soon. */
  | { readonly kind: "asked" }
  | { readonly kind: "unschedulable"; readonly message: string }
  /** The API did not accept the choice: try again. */
  | { readonly kind: "unavailable"; readonly message: string };

export interface PodsOptions {
  readonly current: CurrentObjects;
  readonly runtime: ProcessRuntime;
  readonly images: ImageStore;
  readonly layout: KubeletLayout;
  readonly writes: Writes;
  readonly clock: Clock;
  /** Called when the pod must be reconciled. */
  readonly onDue: (key: ObjectKey) => void;
  /** Called when no pod has this claim any more. */
  readonly onReleased: (claim: ObjectKey) => void;
  readonly backoff?: Backoff;
  readonly logBytes?: number;
}

export interface Pods {
  readonly reconcile: (key: ObjectKey) => Promise<RunResult>;
  readonly isHeld: (claim: ObjectKey) => boolean;
  /** Ends every process, and starts no more. */
  readonly close: (graceMs?: number) => Promise<void>;
}

/** Grace period of a pod whose object disappeared without a normal deletion: somebody forced it. */
const orphanGraceMs = 2_000;

export function createPods(options: PodsOptions): Pods {
  const { current, layout, writes, clock, backoff = defaultBackoff } = options;
  const holders = createHolders(options.onReleased);
  const processes = createProcesses({ ...options, backoff, holders });
  const { runs, end } = processes;
  let closing = false;
  const starting = createStarting({ ...options, backoff, holders, processes, isClosing: () => closing });

  /** Ends processes of other pods that had this key; true when none is left. */
  function endStrangers(key: ObjectKey, uid: string | undefined): boolean {
    const strangers = [...runs.values()].filter((run) => run.key === key && run.uid !== uid);
    for (const run of strangers) {
      end(run, run.ending?.graceMs ?? orphanGraceMs);
      if (run.ending?.over) runs.delete(run.uid);
    }
    return strangers.every((run) => run.ending?.over);
  }

  async function reconcile(key: ObjectKey): Promise<RunResult> {
    if (closing) return { kind: "done" };
    const pod = current.pod(key);
    const alone = endStrangers(key, pod?.metadata.uid);
    if (!pod) {
      const [namespace = "", name = ""] = key.split("/");
      if (alone && isSafeName(name)) clearPod(layout.podOf(namespace, name));
      return { kind: "done" };
    }
    const deleting = pod.metadata.deletionTimestamp !== undefined;
    const run = runs.get(pod.metadata.uid) ?? adoptRun(pod, layout.logOf(pod));
    runs.set(run.uid, run);

    const afterMs = deleting || starting.isFinal(run) ? 0 : await starting.advance(pod, run, alone);
    if (deleting) end(run, graceOf(pod));
    // A closing kubelet leaves the status at "running", so that the next one runs the pod again.
    if (closing) return { kind: "done" };
    const told = await tell(pod, run);
    if (told !== "told") return { kind: told === "gone" ? "done" : "retry" };
    if (deleting && run.ending?.over && !run.removed) return farewell(pod, run);
    return afterMs > 0 ? { kind: "again", afterMs } : { kind: "done" };
  }

  /** Finishes the deletion: the API knows how the pod ended, and now that nothing of it is left. */
  async function farewell(pod: StoredObject, run: Run): Promise<RunResult> {
    clearPod(layout.podOf(pod.metadata.namespace ?? "", pod.metadata.name));
    const removed = await writes.remove(podKind, pod, 0);
    if (removed.kind === "unavailable") return { kind: "retry" };
    run.removed = true;
    return { kind: "done" };
  }

  async function tell(pod: StoredObject, run: Run): Promise<"told" | "gone" | "later"> {
    const reading = readPod(pod);
    const { name, image } = reading.kind === "pod" ? reading.plan.container : { name: "", image: "" };
    const facts = {
      ...run,
      containerName: name,
      image,
      lastEnd: run.state.kind === "terminated" ? undefined : run.lastEnd,
    };
    const status = podStatus(facts, run.told ?? pod["status"], clock.wall());
    if (run.told && JSON.stringify(run.told) === JSON.stringify(status)) return "told";
    const written = await writes.status(podKind, pod, status);
    if (written.kind === "unavailable") return "later";
    if (written.kind === "written") run.told = status;
    return written.kind === "gone" ? "gone" : "told";
  }

  return {
    reconcile,
    isHeld: (claim) => holders.holder(claim) !== undefined,
    async close(graceMs) {
      closing = true;
      await processes.close(graceMs);
    },
  };
}

function graceOf(pod: StoredObject): number {
  const reading = readPod(pod);
  return reading.kind === "pod" ? deletionGraceMs(pod, reading.plan) : orphanGraceMs;
}
