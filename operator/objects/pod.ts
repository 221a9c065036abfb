/** Builds the pod of an identity, and reads it for the planner. */

import { keyExchangeVariable } from "../../lib/net/key-exchange.ts";
import { defaultRequests } from "../api/capacity.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import {
  arrayAt,
  isRecord,
  type KubeObject,
  numberAt,
  type StoredObject,
  textAt,
} from "../kube/object-types-and-accessors.ts";
import type { PodLocation } from "../plan/actions.ts";
import type { IdentityLabels, Pod } from "../plan/observed-state-types.ts";
import { placingsOf, resourcesOf } from "../plan/rollout/revision.ts";
import { mainContainer, mainContainerStatus } from "./containers.ts";
import { livenessProbe } from "./liveness-probe.ts";
import { claimMount, configMount, mountPath, secretMount, wrappingKeyMount } from "./mounts.ts";
import {
  configAnnotation,
  identityFinalizer,
  identityLabel,
  identityLabels,
  identityOf,
  peersService,
  placingAnnotation,
  refusedResources,
  regionLabel,
  resourcesAnnotation,
  restartAnnotation,
  restartOf,
  revisionAnnotation,
  wrappingKeySecret,
} from "./names.ts";
import type { Placement } from "./placement.ts";
import type { Platform } from "./platform-interface.ts";
import { buildPod, type Workload } from "./workload.ts";

/** Variables that bound the freed memory that a process keeps (docs/operations/running-a-validator.md). */
export const mallocEnv = [
  { name: "MALLOC_ARENA_MAX", value: "2" },
  { name: "MALLOC_MMAP_THRESHOLD_", value: "1048576" },
  { name: "MALLOC_TRIM_THRESHOLD_", value: "16777216" },
];
export const allocatorEnv = [...mallocEnv, { name: "NODE_OPTIONS", value: "--max-semi-space-size=8" }];
export const keyExchangeEnv = ({ tls }: ValidatorSwarmSpec) =>
  tls.keyExchange === undefined ? [] : [{ name: keyExchangeVariable, value: tls.keyExchange }];
/** Label that identifies a region's nodes when the spec names no other. */
const nodeRegionLabel = "topology.kubernetes.io/region";

export interface PodInput {
  readonly swarm: StoredObject;
  readonly spec: ValidatorSwarmSpec;
  readonly identity: IdentityLabels;
  readonly revision: string;
  readonly place: PodLocation;
  /** The last requested restart at the time of its creation. */
  readonly restart?: string | undefined;
  /** `liveSettingsDigest` of its configuration. */
  readonly liveSettings?: string;
}

/**
 * Builds the pod: restricted, without a service-account token, with one validator container, its volume and its
 * configuration file.
 */
export function podObject(
  { swarm, spec, identity, revision, place, restart, liveSettings }: PodInput,
  platform: Platform,
): KubeObject {
  const { name } = swarm.metadata;
  const ports = platform.portsOf(identity.name, spec.exposure.port);
  const workload: Workload = {
    swarm,
    component: "validator",
    name: identity.name,
    labels: { ...identityLabels(name, identity), [identityLabel]: identity.name, [regionLabel]: place.region },
    annotations: {
      ...(restart === undefined ? {} : { [restartAnnotation]: restart }),
      ...(liveSettings !== undefined && { [configAnnotation]: liveSettings }),
      [revisionAnnotation]: revision,
      [placingAnnotation]: placingsOf(spec)[place.region] ?? "",
      [resourcesAnnotation]: resourcesOf(spec),
    },
    template: spec.podTemplate,
    access: spec,
    container: {
      image: spec.image ?? platform.image,
      args: ["--config", `${mountPath("config")}/config.json`],
      env: dedupeEnv([...allocatorEnv, ...keyExchangeEnv(spec), ...tracingEnv(spec), ...spec.podTemplate.env]),
      ports: [
        { name: "p2p", containerPort: ports.p2p },
        { name: "rpc", containerPort: ports.rpc },
        { name: "metrics", containerPort: ports.metrics },
      ],
      readinessProbe: {
        httpGet: { path: "/readyz", port: "metrics" },
        periodSeconds: 1,
        timeoutSeconds: 2,
        failureThreshold: 2,
      },
      livenessProbe: livenessProbe("metrics"),
    },
    requests: defaultRequests(spec).validator,
    mounts: [
      claimMount("data", identity.name),
      configMount(identity.name),
      secretMount("tls", platform.tlsSecret(name)),
      wrappingKeyMount(spec.storage.wrappingKeySecretName ?? wrappingKeySecret(name)),
    ],
    outgoing: { settings: spec.outgoing, kmsRoleArn: spec.outgoing?.kms?.validatorRoleArn },
    placements: placementsOf(spec, place),
    pod: { hostname: identity.name, subdomain: peersService(name), restartPolicy: "Always" },
  };
  return buildPod(workload, { finalizers: [identityFinalizer] });
}

/** Keeps the last variable of each name, because a server refuses duplicates; those of the spec come last. */
function dedupeEnv<Variable extends { readonly name: string }>(variables: readonly Variable[]): readonly Variable[] {
  return [...new Map(variables.map((variable) => [variable.name, variable])).values()];
}

/** Variables of the OpenTelemetry specification; empty without an endpoint. */
export function tracingEnv({ monitoring: { tracing: to } }: ValidatorSwarmSpec) {
  return to.endpoint === undefined
    ? []
    : [
        { name: "OTEL_EXPORTER_OTLP_ENDPOINT", value: to.endpoint },
        ...(to.headersSecretName === undefined ? [] : [headersFrom(to.headersSecretName)]),
        { name: "OTEL_TRACES_SAMPLER_ARG", value: String(to.samplePercent / 100) },
      ];
}

/** Reads only the key `headers`, so that a spec cannot expose other Secrets. */
const headersFrom = (name: string) => ({
  name: "OTEL_EXPORTER_OTLP_HEADERS",
  valueFrom: { secretKeyRef: { name, key: "headers" } },
});

/** The region and zone are required, the node is preferred. */
function placementsOf(spec: ValidatorSwarmSpec, { region, zone, node }: PodLocation): readonly Placement[] {
  const preference = { matchFields: [{ key: "metadata.name", operator: "In", values: [node] }] };
  const nodeAffinity = { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference }] };
  return [
    { ...spec.regions.find(({ name }) => name === region), nodeSelector: nodeSelectorOf(spec, region) },
    zone ? { nodeSelector: { [spec.placement.topologyKey]: zone } } : {},
    node === undefined ? {} : { affinity: { nodeAffinity } },
  ];
}

/** Labels that a region's nodes must have. */
export function nodeSelectorOf(spec: ValidatorSwarmSpec, region: string): Readonly<Record<string, string>> {
  const selector = spec.regions.find((each) => each.name === region)?.nodeSelector;
  // The region is unknown, so only the volume determines the node.
  if (!selector) return {};
  return Object.keys(selector).length > 0 ? selector : { [nodeRegionLabel]: region };
}

/**
 * Reads a pod for the planner; undefined when its labels name no identity. `outOfService` has the names of nodes
 * declared so.
 */
export function readPod(object: StoredObject, outOfService: ReadonlySet<string>): Pod | undefined {
  const identity = identityOf(object);
  if (!identity) return undefined;
  const { metadata } = object;
  const node = textAt(object["spec"], "nodeName") || undefined;
  const deleting = metadata.deletionTimestamp !== undefined;
  const isConfirmed = allTerminated(object, deleting) || isRejected(object) || endedUninitialized(object);
  const ended = isConfirmed || (node !== undefined && outOfService.has(node));
  return {
    ...identity,
    uid: metadata.uid,
    version: metadata.resourceVersion,
    revision: metadata.annotations?.[revisionAnnotation] ?? "",
    placing: metadata.annotations?.[placingAnnotation] ?? "",
    refused: refusedOf(object),
    restart: restartOf(object),
    node,
    state: node === undefined ? "unscheduled" : ended ? "ended" : "running",
    ready: isReady(object),
    nodeLost: isOnLostNode(object),
    deleting,
    ...historyOf(object),
  };
}

/** The resources that the API server has refused to a running pod, or that its node cannot provide. */
function refusedOf({ metadata, status }: StoredObject): string | undefined {
  const has = metadata.annotations?.[resourcesAnnotation] ?? "";
  const pending = arrayAt(status, "conditions").find((each) => textAt(each, "type") === "PodResizePending");
  if (textAt(pending, "reason") === "Infeasible") return has;
  return has.startsWith(refusedResources("")) ? has.slice(refusedResources("").length) : undefined;
}

/** Whether the kubelet reports the pod as ready. */
export const isReady = ({ status }: StoredObject): boolean =>
  arrayAt(status, "conditions").some((each) => textAt(each, "type") === "Ready" && textAt(each, "status") === "True");

/** Whether its own container ever started, how often it restarted, and how it last ended. */
export function historyOf(object: StoredObject): Pick<Pod, "started" | "restarts" | "lastEnd"> {
  const status = mainContainerStatus(object);
  const at = (value: unknown, key: string) => (isRecord(value) ? value[key] : undefined);
  const end = at(at(status, "state"), "terminated") ?? at(at(status, "lastState"), "terminated");
  const exitCode = numberAt(end, "exitCode");
  const lastEnd = exitCode === undefined ? {} : { lastEnd: { exitCode, reason: textAt(end, "reason") } };
  const restarts = numberAt(status, "restartCount") ?? 0;
  const runs = at(at(status, "state"), "running") !== undefined;
  return { started: runs || exitCode !== undefined || restarts > 0, restarts, ...lastEnd };
}

/**
 * Whether the kubelet has confirmed the end of every container and will start none again. The phase alone proves
 * nothing: the garbage collector of pods sets it without asking the node.
 */
function allTerminated(object: StoredObject, deleting: boolean): boolean {
  const phase = textAt(object["status"], "phase");
  const over = deleting || phase === "Failed" || phase === "Succeeded";
  const wanted = arrayAt(object["spec"], "containers").map((container) => textAt(container, "name"));
  const statuses = arrayAt(object["status"], "containerStatuses");
  const terminated = (name: string) =>
    statuses.some((status) => textAt(status, "name") === name && isRecord(status) && isTerminated(status["state"]));
  return over && wanted.length > 0 && wanted.every(terminated);
}

/**
 * Whether the kubelet rejected the pod, for example because its node restarted with other labels or less capacity. Only
 * the kubelet gives a failed pod a reason. If only the kubelet restarted, it stops the pod's remaining containers
 * within seconds, and no other pod can mount the volume before that.
 */
const isRejected = ({ status }: StoredObject): boolean =>
  textAt(status, "phase") === "Failed" &&
  textAt(status, "reason") !== "" &&
  arrayAt(status, "containerStatuses").length === 0;

/**
 * Whether the kubelet ended the pod before its init containers had run. Its containers then stay waiting. The garbage
 * collector of pods also fails a pod, without asking the node, but says so in a condition.
 */
function endedUninitialized({ status }: StoredObject): boolean {
  const conditions = arrayAt(status, "conditions");
  const initialized = conditions.find((each) => textAt(each, "type") === "Initialized");
  const isCollected = conditions.some((each) => textAt(each, "reason") === "DeletionByPodGC");
  return textAt(status, "phase") === "Failed" && textAt(initialized, "status") === "False" && !isCollected;
}

const isTerminated = (state: unknown) => isRecord(state) && isRecord(state["terminated"]);

/**
 * Whether the pod's own conditions say that its node does not answer. The cluster then calls the pod unready without a
 * reason, which a kubelet would give, and later deletes it for the taint of its node.
 */
export function isOnLostNode({ status }: StoredObject): boolean {
  const find = (type: string) => arrayAt(status, "conditions").find((each) => textAt(each, "type") === type);
  const ready = find("Ready");
  const isCalledUnready = textAt(ready, "status") === "False" && textAt(ready, "reason") === "";
  return (
    (isCalledUnready && textAt(find("ContainersReady"), "status") === "True") ||
    textAt(find("DisruptionTarget"), "reason") === "DeletionByTaintManager"
  );
}

/** Address of a pod's named port, `host:port`; undefined while the pod has no IP address. */
export function portAddress(
  object: StoredObject,
  port: "p2p" | "rpc" | "metrics" | "health" | "clients" | "grpc",
): string | undefined {
  const ip = textAt(object["status"], "podIP");
  const container = mainContainer(object);
  const found = arrayAt(container, "ports").find((each) => textAt(each, "name") === port);
  const number = isRecord(found) ? found["containerPort"] : undefined;
  if (ip === "" || typeof number !== "number") return undefined;
  return ip.includes(":") ? `[${ip}]:${number}` : `${ip}:${number}`;
}
