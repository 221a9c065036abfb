/**
 * Deployments and StatefulSets: a number of pods from one template, replaced one at a time. Pods of both have ordinals,
 * each held by one pod at a time, because replicas share an IP address and their ports depend on the ordinal. Pods of a
 * StatefulSet also have their own volumes, which outlive the pod.
 */

import { createHash } from "node:crypto";
import { z } from "zod";
import {
  type JsonRecord,
  numberAt,
  type StoredObject,
  textAt,
} from "../../operator/kube/object-types-and-accessors.ts";
import { mainContainer, mainContainerName } from "../../operator/objects/containers.ts";
import { isReady, isTerminal } from "./pod/status.ts";

const hashLabel = "pod-template-hash";

const port = z.looseObject({ name: z.string().optional(), containerPort: z.int().min(1).max(65_535) });
const container = z.looseObject({
  name: z.string().optional(),
  image: z.string().optional(),
  ports: z.array(port).default([]),
});
const claim = z.object({
  metadata: z.object({ name: z.string(), labels: z.record(z.string(), z.string()).default({}) }),
  spec: z.looseObject({}),
});
const schema = z.object({
  replicas: z.int().min(0).max(64).default(1),
  selector: z.unknown(),
  volumeClaimTemplates: z.array(claim).default([]),
  template: z.object({
    metadata: z
      .object({
        labels: z.record(z.string(), z.string()).default({}),
        annotations: z.record(z.string(), z.string()).default({}),
      })
      .prefault({}),
    spec: z.looseObject({ containers: z.array(container).min(1), volumes: z.array(z.unknown()).default([]) }),
  }),
});

export type DeploymentStep =
  | { readonly kind: "claim"; readonly claim: JsonRecord }
  | { readonly kind: "create"; readonly pod: JsonRecord }
  | { readonly kind: "delete"; readonly pod: StoredObject };

export interface DeploymentPlan {
  readonly steps: readonly DeploymentStep[];
  readonly status: JsonRecord;
}

export interface DeploymentContext {
  /** Returns a port for any replica but the first, which has the ports of the template. */
  readonly portFor: (pod: string, port: string) => number;
  /** Returns why a container of this name cannot run the image; undefined when it can. */
  readonly imageError: (image: string, container: string) => string | undefined;
  readonly hasClaim: (name: string) => boolean;
}

type Parsed = z.infer<typeof schema>;

/** Returns the next steps and the status; `owned` are the pods of the Deployment or StatefulSet. Pure. */
export function planDeployment(
  deployment: StoredObject,
  owned: readonly StoredObject[],
  { portFor, imageError, hasClaim }: DeploymentContext,
): DeploymentPlan {
  const parsed = schema.safeParse(deployment["spec"]);
  if (!parsed.success) {
    const [issue] = parsed.error.issues;
    const message = `spec.${issue?.path.join(".")}: ${issue?.message}`;
    return { steps: [], status: buildStatus(deployment, owned, "", 0, { reason: "InvalidSpec", message }) };
  }
  const { replicas, template } = parsed.data;
  const hash = createHash("sha256").update(JSON.stringify(template)).digest("hex").slice(0, 10);
  const podName = (ordinal: number) => `${deployment.metadata.name}-${ordinal}`;
  const count = deployment.metadata.deletionTimestamp === undefined ? replicas : 0;
  const wanted = Array.from({ length: count }, (_, at) => at);
  const byName = new Map(owned.map((pod) => [pod.metadata.name, pod]));
  const isTerminating = (pod: StoredObject) => pod.metadata.deletionTimestamp !== undefined;

  const surplus = owned.filter((pod) => !isTerminating(pod) && !wanted.some((at) => podName(at) === pod.metadata.name));
  const ended = owned.filter((pod) => !isTerminating(pod) && isTerminal(pod["status"]));
  const missing = wanted.filter((at) => !byName.has(podName(at)));
  const current = wanted.flatMap((at) => byName.get(podName(at)) ?? []);
  const outdated = current.filter((pod) => !isTerminating(pod) && pod.metadata.labels?.[hashLabel] !== hash);
  // A pod is replaced only when all others are ready; one that is not ready itself, at once.
  const broken = outdated.find((pod) => !isReady(pod["status"]));
  const allReady = current.every((pod) => isReady(pod["status"]) && !isTerminating(pod));
  // A cluster starts the new pod first, so a missing image ends no pod. Here both would need the same ports, so the
  // image is checked first.
  const noImage = imageError(textAt(mainContainer(template), "image"), mainContainerName(template));
  const next = allReady && missing.length === 0 && noImage === undefined ? outdated[0] : undefined;
  const replaced = broken ?? next;

  const gone = new Set([...surplus, ...ended, ...(replaced ? [replaced] : [])]);
  const create = missing.flatMap((ordinal): readonly DeploymentStep[] => {
    const pod = podName(ordinal);
    const claims = buildClaims(deployment, parsed.data, pod).filter(({ metadata }) => !hasClaim(metadata.name));
    const port = (name: string, requested: number) => (ordinal === 0 ? requested : portFor(pod, name));
    return [
      ...claims.map((claim): DeploymentStep => ({ kind: "claim", claim })),
      { kind: "create", pod: buildPod(deployment, parsed.data, pod, hash, port) },
    ];
  });
  const isStuck = outdated.length > 0 && noImage !== undefined;
  const stuck = isStuck ? ({ reason: "ImagePullBackOff", message: noImage } as const) : undefined;
  return {
    steps: [...[...gone].map((pod): DeploymentStep => ({ kind: "delete", pod })), ...create],
    status: buildStatus(deployment, owned, hash, replicas, stuck),
  };
}

const ownerOf = ({ apiVersion, kind, metadata: { name, uid } }: StoredObject) => [
  { apiVersion, kind, name, uid, controller: true, blockOwnerDeletion: true },
];

const claimName = (template: string, pod: string) => `${template}-${pod}`;

/** The volumes of a StatefulSet's pod. They stay when the pod or the set goes, and its next one gets them again. */
function buildClaims(set: StoredObject, { volumeClaimTemplates }: Parsed, pod: string) {
  const { namespace = "" } = set.metadata;
  return volumeClaimTemplates.map(({ metadata: { name, labels }, spec }) => ({
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { name: claimName(name, pod), namespace, labels },
    spec,
  }));
}

function buildPod(
  deployment: StoredObject,
  { template: { metadata, spec }, volumeClaimTemplates }: Parsed,
  name: string,
  hash: string,
  portOf: (port: string, requested: number) => number,
): JsonRecord {
  const containers = spec.containers.map((container) => ({
    ...container,
    ports: container.ports.map((one) => ({
      ...one,
      containerPort: portOf(one.name ?? String(one.containerPort), one.containerPort),
    })),
  }));
  const claimed = volumeClaimTemplates.map(({ metadata: volume }) => ({
    name: volume.name,
    persistentVolumeClaim: { claimName: claimName(volume.name, name) },
  }));
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      name,
      namespace: deployment.metadata.namespace ?? "",
      annotations: metadata.annotations,
      labels: { ...metadata.labels, [hashLabel]: hash },
      ownerReferences: ownerOf(deployment),
    },
    spec: { ...spec, containers, volumes: [...spec.volumes, ...claimed] },
  };
}

function buildStatus(
  deployment: StoredObject,
  owned: readonly StoredObject[],
  hash: string,
  replicas: number,
  stuck: { readonly reason: "InvalidSpec" | "ImagePullBackOff"; readonly message: string } | undefined,
): JsonRecord {
  const live = owned.filter((pod) => pod.metadata.deletionTimestamp === undefined);
  const ready = live.filter((pod) => isReady(pod["status"])).length;
  const updated = live.filter((pod) => pod.metadata.labels?.[hashLabel] === hash).length;
  // One pod may be missing, unless it is the only one.
  const available = stuck?.reason !== "InvalidSpec" && ready >= Math.max(Math.min(1, replicas), replicas - 1);
  const done = ready === replicas && updated === replicas && owned.length === replicas;
  const condition = (type: string, holds: boolean, reason: string, message: string) => ({
    type,
    status: holds ? "True" : "False",
    reason,
    message,
  });
  return {
    observedGeneration: numberAt(deployment.metadata, "generation") ?? 0,
    replicas: live.length,
    updatedReplicas: updated,
    readyReplicas: ready,
    availableReplicas: ready,
    unavailableReplicas: Math.max(0, replicas - ready),
    // `kubectl rollout status` compares them for a StatefulSet.
    updateRevision: hash,
    currentRevision: done ? hash : textAt(deployment["status"], "currentRevision"),
    conditions: [
      condition(
        "Available",
        available,
        available ? "MinimumReplicasAvailable" : "MinimumReplicasUnavailable",
        `${ready} of ${replicas} replicas serve`,
      ),
      condition(
        "Progressing",
        stuck === undefined,
        stuck?.reason ?? (done ? "NewReplicaSetAvailable" : "ReplicaSetUpdated"),
        stuck?.message ?? `${updated} of ${replicas} replicas are of the current template`,
      ),
    ],
  };
}
