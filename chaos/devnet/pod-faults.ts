/** Faults of pods: deletion, as Chaos Mesh requests it too, and signals to processes. */
import { killAndHold } from "../../devnet/kill-and-hold.ts";
import { kubeletLayout } from "../../devnet/kubelet/directory-layout.ts";
import { pidFilePath, readPidFile } from "../../devnet/pid-files.ts";
import { isAlive, type ProcessIdentity } from "../../devnet/process-identity.ts";
import { pods as podKind } from "../../operator/kube/kinds.ts";
import { numberAt, pathOf, type StoredObject, textAt } from "../../operator/kube/object-types-and-accessors.ts";
import {
  commonFields,
  type Devnet,
  findUnsupportedFields,
  type Inject,
  namesOf,
  type ValidateFault,
} from "./fault-types.ts";

const supportedFields = ["action", "gracePeriod", "containerNames", ...commonFields];
const { signal } = new AbortController();
const deadlineMs = 10_000;
const noop = async () => {};

export const validatePodFault: ValidateFault = ({ spec }) => findUnsupportedFields(spec, supportedFields);

export function createPodInjector(devnet: Devnet): Inject {
  const { api, namespace, directory } = devnet;
  const { run } = kubeletLayout(directory);

  async function remove({ metadata: { name, uid } }: StoredObject, gracePeriodSeconds: number): Promise<void> {
    const value = { apiVersion: "v1", kind: "DeleteOptions", gracePeriodSeconds, preconditions: { uid } };
    const path = pathOf(podKind, namespace, name);
    const body = { type: "application/json", value } as const;
    const answer = await api.request({ method: "DELETE", path, body, signal, deadlineMs });
    if (answer.kind === "failed") throw new Error(`${name} is not deleted: ${answer.failure.message}`);
  }

  return async ({ spec }, { pods }) => {
    switch (textAt(spec, "action")) {
      case "pod-kill":
        await Promise.all(pods.map((pod) => remove(pod, numberAt(spec, "gracePeriod") ?? 0)));
        return { description: `deleted ${namesOf(pods)}`, end: noop };
      case "container-kill":
        for (const pod of pods) process.kill(processOf(devnet, pod).pid, "SIGKILL");
        return { description: `SIGKILL to ${namesOf(pods)}`, end: noop };
      default: {
        const files = pods.map(({ metadata }) => fileOf(devnet, metadata.name));
        const revive = killAndHold(run, files);
        return { description: `killed and kept down ${namesOf(pods)}`, end: async () => revive() };
      }
    }
  };
}

const fileOf = ({ directory, namespace }: Devnet, pod: string) =>
  pidFilePath(kubeletLayout(directory).run, `${namespace}.${pod}`);

/** Returns a pod's process. Throws when it has none. */
export function processOf(devnet: Devnet, { metadata: { name } }: StoredObject): ProcessIdentity {
  const identity = readPidFile(fileOf(devnet, name));
  if (!identity || !isAlive(identity)) throw new Error(`${name} has no process`);
  return identity;
}
