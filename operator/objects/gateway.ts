/**
 * Builds the gateways' objects: a StatefulSet with its configuration and Service, and a Deployment of one gateway while
 * a release is being proven. Gateways hold no voting power, so the planner decides only on their revision.
 */

import { createHash } from "node:crypto";
import { maxWebhooks } from "../../client/shard-room.ts";
import { defaultRequests, volumeSizes } from "../api/capacity.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { configMaps, deployments, podDisruptionBudgets, services, statefulSets } from "../kube/kinds.ts";
import { type Kind, type KubeObject, type StoredObject, textAt } from "../kube/object-types-and-accessors.ts";
import { buildManifest } from "../kube/typed-manifest-builder.ts";
import { archiveEndpoints } from "./archiver.ts";
import { gatewayZones, servedInstitutions, zonePlacement } from "./gateway-placement.ts";
import { annotated, ownedMetadata, withAnnotationNames } from "./metadata.ts";
import {
  configMount,
  mountPath,
  relativePath,
  scratchMount,
  screeningMount,
  screeningMountOf,
  secretMount,
  tlsFilesOf,
} from "./mounts.ts";
import {
  configAnnotation,
  delegateKey,
  gatewayName,
  greenGatewayName,
  institutionKeys,
  institutionsAnnotation,
  revisionAnnotation,
  swarmLabels,
  webhooksName,
} from "./names.ts";
import { podNameEnv, writerConfig, writerService, writerServiceName } from "./netting/writer.ts";
import type { Platform } from "./platform-interface.ts";
import { keyExchangeEnv, mallocEnv, tracingEnv } from "./pod.ts";
import { type ClientInput, validatorsOf } from "./validator-list.ts";
import { buildDeployment, buildStatefulSet, type Mounts, type Workload } from "./workload.ts";

/** The present spec decides which institutions the gateways serve, and how clients reach them. */
export interface GatewayInput extends ClientInput {
  /** Release of the gateways that take payments. */
  readonly serving: GatewayRelease;
  /** Release of the gateway that is being proven; undefined when there is none. */
  readonly green: GatewayRelease | undefined;
  /** At a hub: the entries of `shards` in the configuration. */
  readonly shards?: readonly unknown[] | undefined;
}

export interface GatewayRelease {
  readonly revision: string;
  readonly spec: ValidatorSwarmSpec;
}

/** The differences between gateways that take payments and the one that is being proven. */
interface Role {
  readonly component: "gateway" | "green-gateway";
  /** Name of its StatefulSet or Deployment. */
  readonly name: string;
  /** Name of its configuration file in the ConfigMap that both share. */
  readonly file: string;
  readonly ports: ReturnType<Platform["gatewayPorts"]>;
}

function servingRole({ swarm, spec }: GatewayInput, platform: Platform): Role {
  const name = gatewayName(swarm.metadata.name);
  return { component: "gateway", name, file: "config.json", ports: platform.gatewayPorts(name, spec.gateway) };
}

/** The green gateway gets a default port: no client calls it, and on the devnet the spec's port is in use. */
function greenRole({ swarm }: GatewayInput, platform: Platform): Role {
  const name = greenGatewayName(swarm.metadata.name);
  return { component: "green-gateway", name, file: "green.json", ports: platform.gatewayPorts(name, {}) };
}

/** Builds every object of the gateways, in the order of writing. */
export function gatewayObjects(input: GatewayInput, platform: Platform): readonly { kind: Kind; object: KubeObject }[] {
  const { green } = input;
  return [
    { kind: configMaps, object: buildConfigMap(input, platform) },
    { kind: services, object: buildService(input, platform) },
    ...(input.spec.gateway.netting
      ? [{ kind: services, object: writerService(input.swarm, input.spec, platform) }]
      : []),
    { kind: podDisruptionBudgets, object: buildDisruptionBudget(input) },
    { kind: statefulSets, object: buildServingSet(input, platform) },
    ...(green ? [{ kind: deployments, object: buildGreenDeployment(input, green, platform) }] : []),
  ];
}

/** Returns the names of the Services that an earlier spec may have had, and that this one lacks. */
export const unwantedServices = ({ swarm, spec }: GatewayInput): readonly string[] =>
  spec.gateway.netting ? [] : [writerServiceName(swarm.metadata.name)];

/**
 * Annotates the gateways' pods with the digest of their configuration. A kubelet updates a changed ConfigMap in a pod
 * up to two minutes late, but at once when the pod itself changes; seats change hands faster than two minutes.
 */
export function gatewayPods(
  input: GatewayInput,
  platform: Platform,
  found: readonly StoredObject[],
): readonly KubeObject[] {
  const { data } = buildConfigMap(input, platform);
  const config = digestOf(data);
  const own = (["gateway", "green-gateway"] as const).map((component) =>
    Object.entries(swarmLabels(input.swarm.metadata.name, component)),
  );
  return found
    .filter(
      ({ metadata: { labels, deletionTimestamp } }) =>
        deletionTimestamp === undefined &&
        own.some((wanted) => wanted.every(([label, value]) => labels?.[label] === value)),
    )
    .map(({ metadata: { name, namespace, uid } }) => {
      const target = { name, ...(namespace === undefined ? {} : { namespace }), uid };
      return buildManifest("Pod", { metadata: { ...target, annotations: { [configAnnotation]: config } } });
    });
}

const digestOf = (value: unknown) => createHash("sha256").update(JSON.stringify(value)).digest("hex").slice(0, 16);

const gatewayMetadata = (swarm: StoredObject) =>
  ownedMetadata(swarm, gatewayName(swarm.metadata.name), swarmLabels(swarm.metadata.name, "gateway"));

function buildConfigMap(input: GatewayInput, platform: Platform): KubeObject {
  const { swarm } = input;
  const roles = [servingRole(input, platform), ...(input.green ? [greenRole(input, platform)] : [])];
  const text = (role: Role) => `${JSON.stringify(configOf(input, role, platform), undefined, 2)}\n`;
  return buildManifest("ConfigMap", {
    metadata: gatewayMetadata(swarm),
    data: Object.fromEntries(roles.map((role) => [role.file, text(role)])),
  });
}

function configOf(input: GatewayInput, { ports, component }: Role, platform: Platform) {
  const { swarm, spec } = input;
  const { name, namespace = "" } = swarm.metadata;
  const secured = platform.tlsSecret(name) !== undefined;
  const institutions = servedInstitutions(spec).filter(({ bic }) => !ungranted(input).includes(bic));
  const sends = sendsWebhooks(spec, component);
  const withoutUrl = unpushed(input);
  return {
    listen: {
      host: platform.bindAddress,
      port: ports.clients,
      grpcPort: ports.grpc,
      ...(secured ? { tls: clientTls(spec) } : {}),
    },
    ...validatorsOf(input, platform),
    archives: archiveEndpoints(swarm, spec, platform),
    ...(input.shards?.length ? { shards: input.shards, readyWithAllChains: component === "green-gateway" } : {}),
    ...(secured ? { validatorTls: tlsFilesOf("tls") } : {}),
    institutions: institutions.map(({ bic, webhook, screening, ...settings }) => ({
      bic,
      keyFile: `${relativePath("keys")}/${bic}.hex`,
      ...settings,
      ...(screening && {
        screening: {
          ...screening,
          secretName: undefined,
          secretFolder: screening.secretName && relativePath(screeningMountOf(bic)),
        },
      }),
      ...(sends &&
        webhook && {
          webhook: {
            ...webhook,
            ...(withoutUrl.includes(bic) && { url: undefined }),
            secretFile: `${relativePath("keys")}/${bic}.webhook`,
          },
        }),
    })),
    ...(spec.gateway.schemeReleases && { schemeReleases: spec.gateway.schemeReleases }),
    // The file may appear later. Its key signs only for institutions that have named it on the chain.
    delegateKeyFile: `${relativePath("keys")}/${delegateKey}.hex`,
    dataDir: relativePath("data"),
    ...(spec.gateway.netting && { netting: writerConfig(swarm, spec, platform) }),
    metrics: { host: platform.bindAddress, port: ports.metrics },
    allowInsecureInstitutionHeader: platform.trustsCallers,
    zones: gatewayZones(input.serving.spec),
    ...(sends && { webhookLease: { namespace, name: webhooksName(name), kubeconfig: platform.kubeconfig } }),
  };
}

/**
 * Returns the BICs in the spec that the chain has not given to this site. Gateways leave them out, because other sites
 * would refuse the stream of settlements that all the gateway's institutions share.
 */
export function ungranted({
  swarm,
  spec,
  directory,
}: Pick<GatewayInput, "swarm" | "spec" | "directory">): readonly string[] {
  const { sites = [] } = directory ?? {};
  const own = sites.find(({ name }) => name === swarm.metadata.name);
  if (!own || sites.length === 1) return [];
  return servedInstitutions(spec).flatMap(({ bic }) => (own.institutions.includes(bic) ? [] : bic));
}

/** Returns the BICs of the last webhooks in the spec, for which there is no room. No gateway would start with them. */
export function unpushed({ spec, shards = [] }: Pick<GatewayInput, "spec" | "shards">): readonly string[] {
  const pushed = spec.gateway.institutions.flatMap(({ bic, webhook }) => (webhook?.url ? bic : []));
  return pushed.slice(maxWebhooks(shards.map((entry) => textAt(entry, "name"))));
}

/** The gateway of a release that is being proven sends nothing to banks. */
const sendsWebhooks = ({ gateway }: ValidatorSwarmSpec, component: Role["component"]) =>
  component === "gateway" && gateway.institutions.some(({ webhook }) => webhook);

/** Certificate and client authority of the gateways: the swarm's own, unless the spec names others. */
function clientTls({ gateway: { tls } }: ValidatorSwarmSpec) {
  if (!tls) return tlsFilesOf("tls");
  const { cert, key } = tlsFilesOf("server-tls");
  const asked = tls.clientCaSecretName !== undefined;
  return { ca: tlsFilesOf(asked ? "client-ca" : "tls").ca, cert, key, requireClientCertificate: asked };
}

function buildService(input: GatewayInput, platform: Platform): KubeObject {
  const { swarm, spec } = input;
  const { name } = swarm.metadata;
  const { ports } = servingRole(input, platform);
  return buildManifest("Service", {
    metadata: annotated(gatewayMetadata(swarm), withAnnotationNames(spec.gateway.service.annotations)),
    spec: {
      type: spec.gateway.service.type,
      selector: swarmLabels(name, "gateway"),
      ports: [
        { name: "clients", port: ports.clients, targetPort: "clients" },
        // The gateway terminates TLS itself: a mesh must not infer plaintext gRPC from the name.
        { name: "grpc", port: ports.grpc, targetPort: "grpc", appProtocol: "tcp" },
      ],
    },
  });
}

/** Lets a drain evict one gateway at a time, even if it is the only one: otherwise the drain would never end. */
function buildDisruptionBudget({ swarm }: GatewayInput): KubeObject {
  const { name } = swarm.metadata;
  return buildManifest("PodDisruptionBudget", {
    metadata: gatewayMetadata(swarm),
    spec: { maxUnavailable: 1, selector: { matchLabels: swarmLabels(name, "gateway") } },
  });
}

/** Spreads gateways over zones and nodes, so that the loss of one does not take all of them. */
function spreadOf({ gateway, placement }: ValidatorSwarmSpec) {
  const evenly = { maxSkew: 1, whenUnsatisfiable: "ScheduleAnyway" } as const;
  const keys = new Set([placement.topologyKey, "kubernetes.io/hostname"]);
  return gateway.podTemplate.topologySpreadConstraints ?? [...keys].map((topologyKey) => ({ topologyKey, ...evenly }));
}

/**
 * The gateways that take payments. Each keeps its records on a volume of its own, which the next pod of its name gets
 * again.
 */
function buildServingSet(input: GatewayInput, platform: Platform): KubeObject {
  const { serving } = input;
  const role = servingRole(input, platform);
  const { gateway, storage } = serving.spec;
  const { storageClassName = storage.storageClassName } = gateway.storage;
  const data = {
    accessModes: ["ReadWriteOncePod"],
    resources: { requests: { storage: volumeSizes(serving.spec).gateway } },
    ...(storageClassName === undefined ? {} : { storageClassName }),
  };
  return buildStatefulSet(
    workloadOf(input, serving, role, platform),
    {
      replicas: input.spec.hibernate ? 0 : gateway.replicas,
      serviceName: role.name,
      // Otherwise a gateway that cannot start would keep the others from starting, and itself from a better template.
      podManagementPolicy: "Parallel",
      updateStrategy: { type: "RollingUpdate" },
      // The operator decides on the volumes when the swarm is deleted.
      persistentVolumeClaimRetentionPolicy: { whenDeleted: "Retain", whenScaled: "Retain" },
    },
    { data },
    { [revisionAnnotation]: serving.revision },
  );
}

function buildGreenDeployment(input: GatewayInput, green: GatewayRelease, platform: Platform): KubeObject {
  const workload = workloadOf(input, green, greenRole(input, platform), platform);
  return buildDeployment(
    workload,
    { replicas: input.spec.hibernate ? 0 : 1 },
    { [revisionAnnotation]: green.revision },
  );
}

/** `secret`: that of the swarm's own certificate, if it has one. */
function certificateMounts({ gateway }: ValidatorSwarmSpec, secret: string | undefined): readonly Mounts[] {
  const own = secret === undefined ? undefined : gateway.tls;
  return [
    secretMount("tls", secret),
    secretMount("server-tls", own?.secretName),
    secretMount("client-ca", own?.clientCaSecretName),
    ...gateway.institutions.flatMap(({ bic, screening }) =>
      screening?.secretName ? screeningMount(bic, screening.secretName) : [],
    ),
  ];
}

function workloadOf(
  { swarm, directory }: GatewayInput,
  { spec }: GatewayRelease,
  { component, name, file, ports }: Role,
  platform: Platform,
): Workload {
  const swarmName = swarm.metadata.name;
  const traced = tracingEnv(spec);
  const keys = {
    volumes: [{ name: "keys", secret: { secretName: institutionKeys(swarmName) } }],
    volumeMounts: [{ name: "keys", mountPath: mountPath("keys"), readOnly: true }],
  };
  return {
    swarm,
    component,
    name,
    annotations: restartAnnotations(spec, ungranted({ swarm, spec, directory })),
    template: { ...spec.gateway.podTemplate, topologySpreadConstraints: spreadOf(spec) },
    access: spec,
    container: {
      image: spec.image ?? platform.image,
      args: ["--config", `${mountPath("config")}/${file}`],
      // Gateways decide which traces are sampled; validators follow.
      env: [
        ...mallocEnv,
        ...(spec.gateway.netting || traced.length > 0 ? [podNameEnv] : []),
        ...keyExchangeEnv(spec),
        ...traced,
      ],
      ports: [
        { name: "clients", containerPort: ports.clients },
        { name: "metrics", containerPort: ports.metrics },
        { name: "grpc", containerPort: ports.grpc },
      ],
      // With the default timeout of 1 s, overload would take all gateways out of the Service at once.
      readinessProbe: { httpGet: { path: "/readyz", port: "metrics" }, periodSeconds: 1, timeoutSeconds: 5 },
      // Gives load balancers time to stop sending clients here before the process ends.
      lifecycle: { preStop: { sleep: { seconds: 5 } } },
    },
    requests: defaultRequests(spec).gateway,
    mounts: [
      // The StatefulSet adds the volume. The green gateway takes no payments, so it has nothing to keep.
      component === "gateway" ? { ...scratchMount, volumes: [] } : scratchMount,
      configMount(gatewayName(swarmName)),
      keys,
      ...certificateMounts(spec, platform.tlsSecret(swarmName)),
    ],
    placements: [zonePlacement(spec)],
    // The name is fixed: an editor of the spec must not get the token of an account of their choice.
    tokenAccount: sendsWebhooks(spec, component) ? webhooksName(swarmName) : undefined,
  };
}

/** Gateways read these settings only at their start, so a change has to change the pod template. */
function restartAnnotations(spec: ValidatorSwarmSpec, leftOut: readonly string[]) {
  const settings = spec.gateway.institutions.map((each) => JSON.stringify(each));
  settings.push(...leftOut);
  if (spec.gateway.netting) settings.push(JSON.stringify(spec.gateway.netting));
  return settings.length === 0 ? {} : { [institutionsAnnotation]: digestOf(settings.sort()) };
}
