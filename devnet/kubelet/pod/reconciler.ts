/**
 * Runs pods as processes. `reconcile` moves one pod a step closer to its spec and writes its status. It never waits for
 * a process: an exit, a probe change or a timer requeues the pod's id. Only one pod at a time holds a volume, from
 * before its process starts until after it exits.
 */

import { pods as podKind } from "../../../operator/kube/kinds.ts";
import type { ObjectId, StoredObject } from "../../../operator/kube/object-types-and-accessors.ts";
import type { RunResult } from "../../../operator/kube/work-queue.ts";
import { defaultBackoff } from "../../restart-backoff.ts";
import { isSafeName } from "../labels.ts";
import { createVolumeLocks } from "../volume-locks.ts";
import { createPodLauncher } from "./launcher.ts";
import { clearPod } from "./mounts.ts";
import { createProcesses } from "./process-supervisor.ts";
import type { PodsOptions } from "./reconciler-dependencies.ts";
import { deletionGraceMs, readPod } from "./spec.ts";
import { adoptPod, type PodState } from "./state.ts";
import { buildPodStatus } from "./status.ts";

export interface Pods {
  readonly reconcile: (id: ObjectId) => Promise<RunResult>;
  readonly isHeld: (claim: ObjectId) => boolean;
  /** Ends every process, and starts no more. */
  readonly close: (graceMs?: number) => Promise<void>;
}

/** Grace period of a force-deleted pod, whose object disappeared without a graceful deletion. */
const orphanGraceMs = 2_000;

export function createPods(options: PodsOptions): Pods {
  const { current, layout, writes, clock, backoff = defaultBackoff } = options;
  const holders = createVolumeLocks(options.onReleased);
  const processes = createProcesses({ ...options, backoff, holders });
  const { runs, terminate } = processes;
  let closing = false;
  const launcher = createPodLauncher({ ...options, backoff, holders, processes, isClosing: () => closing });

  /** Terminates processes of earlier pods with this id; true when none is left. */
  function terminatePredecessors(id: ObjectId, uid: string | undefined): boolean {
    const predecessors = [...runs.values()].filter((run) => run.id === id && run.uid !== uid);
    for (const run of predecessors) {
      terminate(run, run.termination?.graceMs ?? orphanGraceMs);
      if (run.termination?.complete) runs.delete(run.uid);
    }
    return predecessors.every((run) => run.termination?.complete);
  }

  async function reconcile(id: ObjectId): Promise<RunResult> {
    if (closing) return { kind: "done" };
    const pod = current.pod(id);
    const alone = terminatePredecessors(id, pod?.metadata.uid);
    if (!pod) {
      const [namespace = "", name = ""] = id.split("/");
      if (alone && isSafeName(name)) clearPod(layout.podOf(namespace, name));
      return { kind: "done" };
    }
    const deleting = pod.metadata.deletionTimestamp !== undefined;
    const run = runs.get(pod.metadata.uid) ?? adoptPod(pod, layout.logOf(pod));
    runs.set(run.uid, run);

    const afterMs = deleting || launcher.isFinal(run) ? 0 : await launcher.advance(pod, run, alone);
    if (deleting) terminate(run, gracePeriodMsOf(pod));
    // A closing kubelet leaves the status at "running", so that the next one runs the pod again.
    if (closing) return { kind: "done" };
    const statusResult = await updateStatus(pod, run);
    if (statusResult !== "updated") return { kind: statusResult === "gone" ? "done" : "retry" };
    if (deleting && run.termination?.complete && !run.removed) return finishDeletion(pod, run);
    return afterMs > 0 ? { kind: "again", afterMs } : { kind: "done" };
  }

  /** Completes the deletion once the pod's exit is in its status: removes its files and its object. */
  async function finishDeletion(pod: StoredObject, run: PodState): Promise<RunResult> {
    clearPod(layout.podOf(pod.metadata.namespace ?? "", pod.metadata.name));
    const removed = await writes.remove(podKind, pod, 0);
    if (removed.kind === "unavailable") return { kind: "retry" };
    run.removed = true;
    return { kind: "done" };
  }

  async function updateStatus(pod: StoredObject, run: PodState): Promise<"updated" | "gone" | "later"> {
    const reading = readPod(pod);
    const { name, image } = reading.kind === "pod" ? reading.plan.container : { name: "", image: "" };
    const lastEnd = run.state.kind === "terminated" ? undefined : run.lastEnd;
    const facts = { ...run, containerName: name, image, lastEnd };
    const status = buildPodStatus(facts, run.lastStatus ?? pod["status"], clock.wall());
    if (run.lastStatus && JSON.stringify(run.lastStatus) === JSON.stringify(status)) return "updated";
    const written = await writes.status(podKind, pod, status);
    if (written.kind === "unavailable") return "later";
    if (written.kind === "written") run.lastStatus = status;
    return written.kind === "gone" ? "gone" : "updated";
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

function gracePeriodMsOf(pod: StoredObject): number {
  const reading = readPod(pod);
  return reading.kind === "pod" ? deletionGraceMs(pod, reading.plan) : orphanGraceMs;
}
