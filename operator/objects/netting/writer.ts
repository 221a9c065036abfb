/** Makes the first gateway pod the netting writer, and lets the others reach it. */
import type { ValidatorSwarmSpec } from "../../api/validator-swarm.ts";
import type { KubeObject, StoredObject } from "../../kube/object-types-and-accessors.ts";
import { buildManifest } from "../../kube/typed-manifest-builder.ts";
import { ownedMetadata } from "../metadata.ts";
import { gatewayName, swarmLabels } from "../names.ts";
import type { Platform } from "../platform-interface.ts";

export const writerServiceName = (swarm: string) => `${swarm}-writer`;

/** Replicas share their configuration, which names the writer's pod. */
export const podNameEnv = { name: "POD_NAME", valueFrom: { fieldRef: { fieldPath: "metadata.name" } } };

/** Returns `netting` of the gateways' configuration. */
export function writerConfig({ metadata }: StoredObject, { gateway }: ValidatorSwarmSpec, platform: Platform) {
  const { port, url } = platform.writerAddress(writerServiceName(metadata.name), metadata.namespace ?? "");
  return { ...gateway.netting, port, writerUrl: url, writerPod: `${gatewayName(metadata.name)}-0` };
}

export function writerService(swarm: StoredObject, spec: ValidatorSwarmSpec, platform: Platform): KubeObject {
  const { port, writerPod } = writerConfig(swarm, spec, platform);
  const labels = swarmLabels(swarm.metadata.name, "gateway");
  return buildManifest("Service", {
    metadata: ownedMetadata(swarm, writerServiceName(swarm.metadata.name), labels),
    spec: {
      selector: { ...labels, "statefulset.kubernetes.io/pod-name": writerPod },
      // A writer that is draining still answers.
      publishNotReadyAddresses: true,
      ports: [{ name: "writer", port, targetPort: port }],
    },
  });
}
