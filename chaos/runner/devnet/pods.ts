/** Faults of pods: deletion, as Chaos Mesh requests it too, and signals to processes. */
import { holdDown } from "../../../devnet/hold-down.ts";
import { kubeletLayout } from "../../../devnet/kubelet/layout.ts";
import { identityFile, readIdentity } from "../../../devnet/leftovers.ts";
import { isAlive, type ProcessIdentity } from "../../../devnet/process-identity.ts";
import { pods as podKind } from "../../../operator/kube/kinds.ts";
import { numberAt, pathOf, type StoredObject, textAt } from "../../../operator/kube/objects.ts";
import { besides, type Inject, type Machine, namesOf, type Refuse } from "./fault.ts";

const known = ["action", "mode", "value", "selector", "duration", "gracePeriod", "containerNames"];
const { signal } = new AbortController();
const deadlineMs = 10_000;
const nothing = async () => {};

export const refusePods: Refuse = ({ spec }) => besides(spec, known);

export function podFaults(machine: Machine): Inject {
  const { api, namespace, directory } = machine;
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
        return { what: `deleted ${namesOf(pods)}`, end: nothing };
      case "container-kill":
        for (const pod of pods) process.kill(processOf(machine, pod).pid, "SIGKILL");
        return { what: `SIGKILL to ${namesOf(pods)}`, end: nothing };
      default: {
        const files = pods.map(({ metadata }) => fileOf(machine, metadata.name));
        const revive = holdDown(run, files);
        return { what: `killed and kept down ${namesOf(pods)}`, end: async () => revive() };
      }
    }
  };
}

const fileOf = ({ directory, namespace }: Machine, pod: string) =>
  identityFile(kubeletLayout(directory).run, `${namespace}.${pod}`);

/** Returns a pod's process. Throws when it has none. */
export function processOf(machine: Machine, { metadata: { name } }: StoredObject): ProcessIdentity {
  const identity = readIdentity(fileOf(machine, name));
  if (!identity || !isAlive(identity)) throw new Error(`${name} has no process`);
  return identity;
}
