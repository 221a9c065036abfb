/** The netting writer: the only gateway with a volume. The others reach it through a Service of its own. */
import type { ValidatorSwarmSpec } from "../../api/validator-swarm.ts";
import type { KubeObject, StoredObject } from "../../kube/object-types-and-accessors.ts";
import { buildManifest } from "../../kube/typed-manifest-builder.ts";
import { ownedMetadata } from "../metadata.ts";
import { mountPath } from "../mounts.ts";
import { swarmLabels, writerName } from "../names.ts";
import type { Platform } from "../platform-interface.ts";
import { buildStatefulSet, type ControlledWorkload } from "../workload.ts";

export const writerAddress = ({ metadata }: StoredObject, platform: Platform) =>
  platform.writerAddress(writerName(metadata.name), metadata.namespace ?? "");

export function writerService(swarm: StoredObject, platform: Platform): KubeObject {
  const labels = swarmLabels(swarm.metadata.name, "netting-writer");
  return buildManifest("Service", {
    metadata: ownedMetadata(swarm, writerName(swarm.metadata.name), labels),
    spec: {
      selector: labels,
      // A writer that is not ready still answers, and says why.
      publishNotReadyAddresses: true,
      ports: [{ name: "writer", port: writerAddress(swarm, platform).port, targetPort: "writer" }],
    },
  });
}

/** Adds the volume to a gateway's workload. A StatefulSet starts a pod only when the last one has certainly ended. */
export function writerSet(
  workload: ControlledWorkload,
  { gateway, storage, hibernate }: ValidatorSwarmSpec,
  annotations: Readonly<Record<string, string>>,
): KubeObject {
  const { size, storageClassName = storage.storageClassName } = gateway.netting!.storage;
  const data = {
    accessModes: ["ReadWriteOncePod"],
    resources: { requests: { storage: size } },
    ...(storageClassName === undefined ? {} : { storageClassName }),
  };
  const mount = { volumes: [], volumeMounts: [{ name: "data", mountPath: mountPath("data") }] };
  return buildStatefulSet(
    { ...workload, mounts: [mount, ...workload.mounts] },
    {
      // An autoscaler may run gateways although the spec asks for none.
      replicas: hibernate ? 0 : 1,
      serviceName: workload.name,
      // Otherwise a writer that cannot start would never get a better template.
      podManagementPolicy: "Parallel",
      updateStrategy: { type: "RollingUpdate" },
      // The operator decides on the volume when the swarm is deleted.
      persistentVolumeClaimRetentionPolicy: { whenDeleted: "Retain", whenScaled: "Retain" },
    },
    { data },
    annotations,
  );
}
