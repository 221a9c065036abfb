/**
 * Releases deleted pods where no plan does: the swarm is gone, or its reconcile ends early. A namespace that is being
 * deleted waits for its pods before it deletes the swarm, so nothing else would ever end it.
 */
import type { Run } from "../kube/controller-runtime.ts";
import { pods } from "../kube/kinds.ts";
import { identityFinalizer } from "../objects/names.ts";
import { readPod } from "../objects/pod.ts";
import { awaitsRelease } from "../plan/shutdown.ts";

/** Returns false if a pod that has ended still has the operator's finalizer. */
export async function releaseEndedPods({ key, objects, writer }: Pick<Run, "key" | "objects" | "writer">) {
  let isComplete = true;
  for (const object of objects.childrenOf(pods, key)) {
    if (!awaitsRelease(readPod(object, new Set()))) continue;
    const { kind } = await writer.setFinalizer(pods, object, identityFinalizer, false);
    if (kind === "unavailable") return false;
    isComplete &&= kind === "applied" || kind === "unchanged" || kind === "gone";
  }
  return isComplete;
}
