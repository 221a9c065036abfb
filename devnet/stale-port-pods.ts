/** Cleans up validator pods whose ports were reassigned, as after a start with another `--port-base`. */
import type { ApiClient } from "../operator/kube/api-client.ts";
import { pods } from "../operator/kube/kinds.ts";
import { listPages } from "../operator/kube/list-pages.ts";
import { pathOf, type StoredObject } from "../operator/kube/object-types-and-accessors.ts";
import { createAddresses } from "./addresses.ts";
import { portOf, readPod } from "./kubelet/pod/spec.ts";
import type { PortAllocator } from "./port-allocator.ts";

const deadlineMs = 10_000;

/**
 * If any validator pod's port differs from its allocation, deletes all of them so that the operator recreates them:
 * each also has the others' ports in its configuration. Call it only while none runs.
 */
export async function deleteStalePortPods(api: ApiClient, namespace: string, ports: PortAllocator): Promise<void> {
  const { signal } = new AbortController();
  const listed = await listPages({ api, selection: { kind: pods, namespace }, pageSize: 0, deadlineMs, signal });
  const validators = listed.kind === "listed" ? listed.objects.filter((pod) => peerPort(pod) !== undefined) : [];
  const addresses = createAddresses(ports);
  if (validators.every((pod) => peerPort(pod) === addresses.pod(pod.metadata.name).p2p)) return;
  for (const { metadata } of validators)
    await api.request({ method: "DELETE", path: pathOf(pods, namespace, metadata.name), signal, deadlineMs });
}

/** Only validators have such a port. */
function peerPort(pod: StoredObject): number | undefined {
  const reading = readPod(pod);
  return reading.kind === "pod" ? portOf(reading.plan.container, "p2p") : undefined;
}
