/**
 * Builds the objects of the gateway program: a Deployment without volumes behind the banks' Service, another of one
 * gateway while a release is being proven, and the netting writer's StatefulSet. Gateways hold no voting power, so the
 * planner decides only on their revision.
 */

import { createHash } from "node:crypto";
import { maxWebhooks } from "../../client/shard-room.ts";
import { defaultRequests } from "../api/capacity.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { configMaps, deployments, podDisruptionBudgets, services, statefulSets } from "../kube/kinds.ts";
import { type Kind, type KubeObject, type StoredObject, textAt } from "../kube/object-types-and-accessors.ts";
import { buildManifest } from "../kube/typed-manifest-builder.ts";
import { archiveEndpoints } from "./archiver.ts";
import { gatewayZones, servedInstitutions, zonePlacement } from "./gateway-placement.ts";
import { probesAfterStart } from "./liveness-probe.ts";
import { ownedMetadata, withGivenAnnotations } from "./metadata.ts";
import {
  configMount,
  mountPath,
  relativePath,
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
  tlsSecretOf,
  webhooksName,
  writerName,
} from "./names.ts";
import { writerAddress, writerService, writerSet } from "./netting/writer.ts";
import type { Platform } from "./platform-interface.ts";
import { keyExchangeEnv, mallocEnv, tracingEnv } from "./pod.ts";
import { reachabilityOf } from "./service.ts";
import { type ClientInput, validatorsOf } from "./validator-list.ts";
import { buildDeployment, type Mounts, type Workload } from "./workload.ts";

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

/** The components that run the gateway program. */
export const gatewayComponents = ["gateway", "green-gateway", "netting-writer"] as const;

/** The differences between gateways that take payments, the one that is being proven, and the netting writer. */
interface Role {
  readonly component: (typeof gatewayComponents)[number];
  /** Name of its StatefulSet or Deployment. */
  readonly name: string;
  /** Name of its configuration file in the ConfigMap that all share. */
  readonly file: string;
  /** By their names in the pod. */
  readonly ports: {
    readonly clients: number;
    readonly metrics: number;
    readonly grpc?: number;
    readonly writer?: number;
  };
  /** `netting` of its configuration. */
  readonly netting: object | undefined;
}

const writerLink = ({ swarm, spec }: GatewayInput, platform: Platform) =>
  spec.gateway.netting && { writerUrl: writerAddress(swarm, platform).url };

function servingRole(input: GatewayInput, platform: Platform): Role {
  const name = gatewayName(input.swarm.metadata.name);
  const ports = platform.gatewayPorts(name, input.spec.gateway);
  return { component: "gateway", name, file: "config.json", ports, netting: writerLink(input, platform) };
}

/** The green gateway gets a default port: no client calls it, and on the devnet the spec's port is in use. */
function greenRole(input: GatewayInput, platform: Platform): Role {
  const name = greenGatewayName(input.swarm.metadata.name);
  const ports = platform.gatewayPorts(name, {});
  return { component: "green-gateway", name, file: "green.json", ports, netting: writerLink(input, platform) };
}

/**
 * No Service leads banks to the writer. It still listens for them, as every gateway does, so it keeps their settings:
 * otherwise a bank that dials the pod could pay without screening.
 */
function writerRole({ swarm, spec }: GatewayInput, platform: Platform): Role {
  const name = writerName(swarm.metadata.name);
  const { clients, metrics } = platform.gatewayPorts(name, {});
  const { port } = writerAddress(swarm, platform);
  const netting = { port, reconciledUntil: spec.gateway.netting?.reconciledUntil };
  return { component: "netting-writer", name, file: "writer.json", ports: { clients, metrics, writer: port }, netting };
}

/** Builds every object of the gateways, in the order of writing. */
export function gatewayObjects(input: GatewayInput, platform: Platform): readonly { kind: Kind; object: KubeObject }[] {
  const { swarm, spec, green } = input;
  return [
    { kind: configMaps, object: buildConfigMap(input, platform) },
    { kind: services, object: buildService(input, platform) },
    { kind: podDisruptionBudgets, object: buildDisruptionBudget(input) },
    { kind: deployments, object: buildServingDeployment(input, platform) },
    ...(green ? [{ kind: deployments, object: buildGreenDeployment(input, green, platform) }] : []),
    ...(spec.gateway.netting
      ? [
          { kind: services, object: writerService(swarm, platform) },
          { kind: statefulSets, object: buildWriterSet(input, platform) },
        ]
      : []),
  ];
}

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
  const own = gatewayComponents.map((component) => Object.entries(swarmLabels(input.swarm.metadata.name, component)));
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
  const roles = [
    servingRole(input, platform),
    ...(input.green ? [greenRole(input, platform)] : []),
    ...(input.spec.gateway.netting ? [writerRole(input, platform)] : []),
  ];
  const text = (role: Role) => `${JSON.stringify(configOf(input, role, platform), undefined, 2)}\n`;
  return buildManifest("ConfigMap", {
    metadata: gatewayMetadata(swarm),
    data: Object.fromEntries(roles.map((role) => [role.file, text(role)])),
  });
}

function configOf(input: GatewayInput, { ports, component, netting }: Role, platform: Platform) {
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
    ...(component === "netting-writer" && { dataDir: relativePath("data") }),
    netting,
    metrics: { host: platform.bindAddress, port: ports.metrics },
    log: { level: spec.monitoring.logLevel },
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

/** Only the gateways behind the Service call banks, so that only they need the Lease and a token for it. */
const sendsWebhooks = ({ gateway }: ValidatorSwarmSpec, component: Role["component"]) =>
  component === "gateway" && gateway.institutions.some(({ webhook }) => webhook);

/** The certificate that gateways show to banks: their own, unless the spec names another. */
function clientTls({ gateway: { tls } }: ValidatorSwarmSpec) {
  const { cert, key } = tlsFilesOf(tls ? "server-tls" : "tls");
  return { cert, key };
}

function buildService(input: GatewayInput, platform: Platform): KubeObject {
  const { swarm, spec } = input;
  const { name } = swarm.metadata;
  const ports = platform.gatewayPorts(gatewayName(name), spec.gateway);
  return buildManifest("Service", {
    metadata: withGivenAnnotations(gatewayMetadata(swarm), spec.gateway.service.annotations),
    spec: {
      ...reachabilityOf(spec.gateway.service),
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
function spreadOf({ gateway, placement }: ValidatorSwarmSpec, component: Role["component"]) {
  const evenly = { maxSkew: 1, whenUnsatisfiable: "ScheduleAnyway" } as const;
  const keys = new Set([placement.topologyKey, "kubernetes.io/hostname"]);
  const constraints =
    gateway.podTemplate.topologySpreadConstraints ?? [...keys].map((topologyKey) => ({ topologyKey, ...evenly }));
  // A new pod starts beside those that it replaces. If they counted, the new ones could end up in one zone.
  return constraints.map((each) =>
    component === "gateway" && !("labelSelector" in each) ? { ...each, matchLabelKeys: ["pod-template-hash"] } : each,
  );
}

/** The gateways that take payments. An update ends a pod only once its successor is ready, and so keeps the capacity. */
function buildServingDeployment(input: GatewayInput, platform: Platform): KubeObject {
  const { serving } = input;
  return buildDeployment(
    workloadOf(input, serving, servingRole(input, platform), platform),
    {
      replicas: input.spec.hibernate ? 0 : serving.spec.gateway.replicas,
      strategy: { type: "RollingUpdate", rollingUpdate: { maxUnavailable: 0, maxSurge: 1 } },
    },
    { [revisionAnnotation]: serving.revision },
  );
}

function buildWriterSet(input: GatewayInput, platform: Platform): KubeObject {
  const { serving, spec } = input;
  const workload = workloadOf(input, serving, writerRole(input, platform), platform);
  return writerSet(workload, spec, { [revisionAnnotation]: serving.revision });
}

function buildGreenDeployment(input: GatewayInput, green: GatewayRelease, platform: Platform): KubeObject {
  const workload = workloadOf(input, green, greenRole(input, platform), platform);
  return buildDeployment(
    workload,
    { replicas: input.spec.hibernate ? 0 : 1 },
    { [revisionAnnotation]: green.revision },
  );
}

/** `secret`: that of the gateways' own certificate, if they have one. */
function certificateMounts({ gateway }: ValidatorSwarmSpec, secret: string | undefined): readonly Mounts[] {
  const own = secret === undefined ? undefined : gateway.tls;
  return [
    secretMount("tls", secret),
    secretMount("server-tls", own?.secretName),
    ...gateway.institutions.flatMap(({ bic, screening }) =>
      screening?.secretName ? screeningMount(bic, screening.secretName) : [],
    ),
  ];
}

/**
 * A sidecar would get the webhooks' token, and could answer in place of a screening service on the loopback address.
 * Admission refuses both, but it sees only the spec's institutions, and not those that the operator has kept.
 */
const forbidsSidecars = ({ gateway }: ValidatorSwarmSpec) =>
  gateway.institutions.some(({ webhook, screening }) => webhook || screening?.url.startsWith("http:"));

const podNameEnv = { name: "POD_NAME", valueFrom: { fieldRef: { fieldPath: "metadata.name" } } };

function workloadOf(
  { swarm, directory }: GatewayInput,
  { spec }: GatewayRelease,
  { component, name, file, ports, netting }: Role,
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
    annotations: restartAnnotations(spec, ungranted({ swarm, spec, directory }), { component, netting }),
    template: {
      ...spec.gateway.podTemplate,
      topologySpreadConstraints: spreadOf(spec, component),
      ...(forbidsSidecars(spec) && { sidecars: undefined }),
    },
    access: spec,
    container: {
      image: spec.image ?? platform.image,
      args: ["--config", `${mountPath("config")}/${file}`],
      // Gateways decide which traces are sampled; validators follow.
      env: [...mallocEnv, ...(traced.length > 0 ? [podNameEnv] : []), ...keyExchangeEnv(spec), ...traced],
      ports: Object.entries(ports).map(([name, containerPort]) => ({ name, containerPort })),
      // With the default timeout of 1 s, overload would take all gateways out of the Service at once.
      readinessProbe: { httpGet: { path: "/readyz", port: "metrics" }, periodSeconds: 1, timeoutSeconds: 5 },
      ...probesAfterStart("metrics"),
      // Gives load balancers time to stop sending clients here before the process ends.
      ...(component === "gateway" && { lifecycle: { preStop: { sleep: { seconds: 5 } } } }),
    },
    requests: defaultRequests(spec).gateway,
    mounts: [
      configMount(gatewayName(swarmName)),
      keys,
      ...certificateMounts(spec, platform.tlsSecret(swarmName) && tlsSecretOf(swarmName, "gateway")),
    ],
    outgoing: { settings: spec.outgoing, kmsRoleArn: spec.outgoing?.kms?.gatewayRoleArn },
    placements: [zonePlacement(spec)],
    // The name is fixed: an editor of the spec must not get the token of an account of their choice.
    tokenAccount: sendsWebhooks(spec, component) ? webhooksName(swarmName) : undefined,
  };
}

/** Gateways read these settings only at their start, so a change has to change the pod template. */
function restartAnnotations(
  spec: ValidatorSwarmSpec,
  leftOut: readonly string[],
  { component, netting }: Pick<Role, "component" | "netting">,
) {
  const isWriter = component === "netting-writer";
  const settings = spec.gateway.institutions.map((each) =>
    JSON.stringify(isWriter ? { ...each, webhook: undefined } : each),
  );
  settings.push(...leftOut);
  if (netting) settings.push(JSON.stringify(netting));
  return settings.length === 0 ? {} : { [institutionsAnnotation]: digestOf(settings.sort()) };
}
