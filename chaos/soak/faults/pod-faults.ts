/** Faults of one pod. Each resolves once its symptom has been seen, and otherwise rejects and leaves nothing behind. */
import type { Fault } from "../../../cli/chaos/experiment/steps.ts";
import { parseSymptom } from "../../../cli/chaos/experiment/symptom.ts";
import type { InjectedFault } from "../../../cli/chaos/injector-interface.ts";
import { watchSymptom } from "../../../cli/chaos/symptoms/watch.ts";
import { componentLabel, instanceLabel } from "../../../cli/cluster/pods.ts";
import { numberAt, type StoredObject } from "../../../operator/kube/object-types-and-accessors.ts";
import { mainContainerName, mainContainerStatus } from "../../../operator/objects/containers.ts";
import { choose, holdsWithin, inject, type Scene, validatorVolume } from "./scene.ts";

export type PodFault = (scene: Scene, pod: StoredObject) => Promise<InjectedFault>;

const symptomMs = 45_000;
const noSpace = 28;

export const restartsOf = (pod: StoredObject): number => numberAt(mainContainerStatus(pod), "restartCount") ?? 0;

/** `events`: what the pod itself must log, such as `a or b`. */
async function injectUntilLogged(
  scene: Scene,
  pod: StoredObject,
  events: string,
  kind: Fault["kind"],
  spec: Fault["spec"],
) {
  await using watch = await watchSymptom({ ...scene.target, pods: () => [pod] }, parseSymptom(events));
  const fault = await inject(scene, pod, kind, spec);
  try {
    const isLogged = async () => (await watch.endPeriod()).values().some(({ amount }) => amount > 0);
    if (await holdsWithin(scene, symptomMs, isLogged)) return fault;
    throw new Error(`${fault.description}, but it has not logged ${events}`);
  } catch (error) {
    await fault.end();
    throw error;
  }
}

export const kill: PodFault = async (scene, pod) => {
  const container = { action: "container-kill", containerNames: [mainContainerName(pod)] };
  const fault = await inject(
    scene,
    pod,
    "PodChaos",
    choose(scene, [container, { action: "pod-kill", gracePeriod: 0 }]),
  );
  const isSame = (now: StoredObject) => now.metadata.uid === pod.metadata.uid && restartsOf(now) === restartsOf(pod);
  const hasEnded = await holdsWithin(scene, symptomMs, () => !scene.target.pods().some(isSame)).finally(fault.end);
  if (!hasEnded) throw new Error(`${fault.description}, but it runs on`);
  return { description: fault.description, end: async () => {} };
};

/** In the order in which they can be added to each other: a validator that is cut off may have nothing to write. */
export const validatorFaults = {
  "full-disk": (scene, pod) =>
    injectUntilLogged(scene, pod, "disk-fault", "IOChaos", {
      ...validatorVolume,
      action: "fault",
      errno: noSpace,
      percent: 100,
    }),
  "clock-jump": (scene, pod) =>
    injectUntilLogged(scene, pod, "clock-step", "TimeChaos", {
      timeOffset: choose(scene, ["30s", "10m", "24h", "-30s", "-10m", "-24h"]),
      clockIds: ["CLOCK_REALTIME"],
      containerNames: ["validator"],
    }),
  partition(scene, pod) {
    const labelSelectors = { [instanceLabel]: scene.target.swarm, [componentLabel]: "validator" };
    const spec = {
      action: "partition",
      direction: choose(scene, ["both", "from"]),
      target: { mode: "all", selector: { labelSelectors } },
    };
    return injectUntilLogged(scene, pod, "peer-unreachable or peer-disconnected", "NetworkChaos", spec);
  },
  "kill-validator": kill,
} satisfies Record<string, PodFault>;
