/**
 * Builds the objects of the gateway program: for each group a Deployment without volumes behind its banks' Service,
 * another of one gateway while a release is being proven, and the netting writer's StatefulSet. Gateways hold no voting
 * power, so the planner decides only on their revision.
 */

import { createHash } from "node:crypto";
import { maxWebhooks } from "../../client/shard-room.ts";
import { defaultRequests } from "../api/capacity.ts";
import { defaultGroup } from "../api/spec/gateway-groups.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { configMaps, deployments, podDisruptionBudgets, services, statefulSets } from "../kube/kinds.ts";
import { type Kind, type KubeObject, type StoredObject, textAt } from "../kube/object-types-and-accessors.ts";
import { buildManifest } from "../kube/typed-manifest-builder.ts";
import { archiveEndpoints } from "./archiver.ts";
import { groupLabels, groupsByBank, groupsOf, hasGroups, isIdle, keysMount, specOfGroup } from "./gateway-groups.ts";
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
  delegateKeyOf,
  gatewayName,
  gatewayTlsSecret,
  greenGatewayName,
  revisionAnnotation,
  servingComponents,
  swarmLabels,
  webhooksName,
  writerName,
} from "./names.ts";
import { writerAddress, writerService, writerSet } from "./netting/writer.ts";
import type { Platform } from "./platform-interface.ts";
import { keyExchangeEnv, mallocEnv, tracingEnv } from "./pod.ts";
import { reachabilityOf } from "./service.ts";
import { type ClientInput, validatorsOf } from "./validator-list.ts";
import { buildDeployment, type ControlledWorkload, type Mounts, type Workload } from "./workload.ts";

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
export const gatewayComponents = ["gateway", "group-gateway", "green-gateway", "netting-writer"] as const;

/** The differences between gateways that take payments, the one that is being proven, and the netting writer. */
interface Role {
  readonly component: (typeof gatewayComponents)[number];
  /** Name of its StatefulSet or Deployment. */
  readonly name: string;
  /** The group whose banks, keys and certificate it has. Undefined: all banks, and the default group's certificate. */
  readonly group: string | undefined;
  /** Name of its configuration file. Those of roles that take no payments are in the default group's ConfigMap. */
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

const takesPayments = (component: Role["component"]) => servingComponents.some((each) => each === component);

/** Returns the spec with only the banks of a role. */
const specOfRole = (spec: ValidatorSwarmSpec, { group }: Pick<Role, "group">) =>
  group === undefined ? spec : specOfGroup(spec, group);

function servingRole(input: GatewayInput, group: string, platform: Platform): Role {
  const name = gatewayName(input.swarm.metadata.name, group);
  const ports = platform.gatewayPorts(name, specOfGroup(input.spec, group).gateway);
  const component = group === defaultGroup ? "gateway" : "group-gateway";
  return { component, name, group, file: "config.json", ports, netting: writerLink(input, platform) };
}

/**
 * The green gateway gets a default port: no client calls it, and on the devnet the spec's port is in use. It proves the
 * release for all groups, with the banks of the first one that runs gateways. The keys of other banks may be elsewhere.
 */
function greenRole(input: GatewayInput, platform: Platform): Role {
  const name = greenGatewayName(input.swarm.metadata.name);
  const ports = platform.gatewayPorts(name, {});
  const used = groupsOf(input.spec).filter((each) => !isIdle(input.spec, each));
  const group = used.find((each) => specOfGroup(input.spec, each).gateway.replicas > 0) ?? used[0];
  return { component: "green-gateway", name, group, file: "green.json", ports, netting: writerLink(input, platform) };
}

/**
 * No Service leads banks to the writer. It still listens for them, as every gateway does, so it keeps their settings:
 * otherwise a bank that dials the pod could pay without screening. It writes for the banks of all groups.
 */
function writerRole({ swarm, spec }: GatewayInput, platform: Platform): Role {
  const name = writerName(swarm.metadata.name);
  const { clients, metrics } = platform.gatewayPorts(name, {});
  const { port } = writerAddress(swarm, platform);
  const netting = { port, reconciledUntil: spec.gateway.netting?.reconciledUntil };
  const ports = { clients, metrics, writer: port };
  return { component: "netting-writer", name, group: undefined, file: "writer.json", ports, netting };
}

/** Builds every object of the gateways, in the order of writing. */
export function gatewayObjects(input: GatewayInput, platform: Platform): readonly { kind: Kind; object: KubeObject }[] {
  const { swarm, spec, green } = input;
  return [
    ...groupsOf(spec).flatMap((group) => [
      { kind: configMaps, object: buildConfigMap(input, group, platform) },
      { kind: services, object: buildService(input, group, platform) },
      { kind: podDisruptionBudgets, object: buildDisruptionBudget(input, group) },
      ...(isIdle(spec, group) ? [] : [{ kind: deployments, object: buildServingDeployment(input, group, platform) }]),
    ]),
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
  const swarm = input.swarm.metadata.name;
  const others = [swarmLabels(swarm, "green-gateway"), swarmLabels(swarm, "netting-writer")];
  return groupsOf(input.spec).flatMap((group) => {
    const config = digestOf(buildConfigMap(input, group, platform)["data"]);
    const own = [groupLabels(swarm, group), ...(group === defaultGroup ? others : [])].map(Object.entries);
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
  });
}

const digestOf = (value: unknown) => createHash("sha256").update(JSON.stringify(value)).digest("hex").slice(0, 16);

const gatewayMetadata = (swarm: StoredObject, group: string) =>
  ownedMetadata(swarm, gatewayName(swarm.metadata.name, group), groupLabels(swarm.metadata.name, group));

function buildConfigMap(input: GatewayInput, group: string, platform: Platform): KubeObject {
  const { swarm } = input;
  const others = [
    ...(input.green ? [greenRole(input, platform)] : []),
    ...(input.spec.gateway.netting ? [writerRole(input, platform)] : []),
  ];
  const roles = [servingRole(input, group, platform), ...(group === defaultGroup ? others : [])];
  const text = (role: Role) => `${JSON.stringify(configOf(input, role, platform), undefined, 2)}\n`;
  return buildManifest("ConfigMap", {
    metadata: gatewayMetadata(swarm, group),
    data: Object.fromEntries(roles.map((role) => [role.file, text(role)])),
  });
}

function configOf(input: GatewayInput, role: Role, platform: Platform) {
  const { ports, component, netting, group = defaultGroup } = role;
  const { swarm } = input;
  const spec = specOfRole(input.spec, role);
  const { name, namespace = "" } = swarm.metadata;
  const secured = platform.tlsSecret(name) !== undefined;
  const leftOut = ungranted({ ...input, spec });
  const institutions = servedInstitutions(spec).filter(({ bic }) => !leftOut.includes(bic));
  const hasShards = (input.shards ?? []).length > 0;
  const sends = sendsWebhooks(spec, component);
  const withoutUrl = unpushedOfGroup({ ...input, spec });
  // The installation's list also names the banks of other tenants.
  const isOfServed = (entry: string) => entry === "*" || institutions.some(({ bic }) => entry.startsWith(`${bic}:`));
  const bankEndpoints = platform.bankEndpoints?.filter(isOfServed) ?? [];
  return {
    listen: {
      host: platform.bindAddress,
      port: ports.clients,
      grpcPort: ports.grpc,
      ...(secured ? { tls: clientTls(spec) } : {}),
    },
    ...validatorsOf(input, platform),
    // A payment that a bank receives is kept in its sender's zone, whichever group the sender is in.
    archives: archiveEndpoints(swarm, input.spec, platform),
    ...(hasShards && { shards: input.shards }),
    ...(hasShards && component === "green-gateway" && { readyWithAllChains: true }),
    ...(secured ? { validatorTls: tlsFilesOf("tls") } : {}),
    institutions: institutions.map(({ bic, webhook, screening, group: _, ...settings }) => ({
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
    ...(takesPayments(component) && hasGroups(spec) && { elsewhere: servicesOfOthers(input, group) }),
    ...(bankEndpoints.length > 0 && { bankEndpoints }),
    ...(spec.gateway.schemeReleases && { schemeReleases: spec.gateway.schemeReleases }),
    // The file may appear later. Its key signs only for institutions that have named it on the chain.
    delegateKeyFile: `${relativePath("keys")}/${delegateKeyOf(group)}.hex`,
    ...(component === "netting-writer" && { dataDir: relativePath("data") }),
    netting,
    metrics: { host: platform.bindAddress, port: ports.metrics },
    log: { level: spec.monitoring.logLevel },
    allowInsecureInstitutionHeader: platform.trustsCallers,
    zones: gatewayZones(specOfRole(input.serving.spec, role)),
    ...(sends && { webhookLease: { namespace, name: webhooksName(name, group), kubeconfig: platform.kubeconfig } }),
  };
}

/** Returns the Service of each bank that another group serves, by BIC. */
const servicesOfOthers = ({ swarm, spec }: GatewayInput, group: string) =>
  Object.fromEntries(
    [...groupsByBank(spec)].flatMap(([bic, its]) =>
      its === group ? [] : [[bic, gatewayName(swarm.metadata.name, its)]],
    ),
  );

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

/** Returns the BICs of each group's last webhooks, for which its Lease has no room. No gateway would start with them. */
export const unpushed = ({ spec, shards }: Pick<GatewayInput, "spec" | "shards">): readonly string[] =>
  groupsOf(spec).flatMap((group) => unpushedOfGroup({ spec: specOfGroup(spec, group), shards }));

function unpushedOfGroup({ spec, shards = [] }: Pick<GatewayInput, "spec" | "shards">): readonly string[] {
  const pushed = spec.gateway.institutions.flatMap(({ bic, webhook }) => (webhook?.url ? bic : []));
  return pushed.slice(maxWebhooks(shards.map((entry) => textAt(entry, "name"))));
}

/** Only the gateways behind the Service call banks, so that only they need the Lease and a token for it. */
const sendsWebhooks = ({ gateway }: ValidatorSwarmSpec, component: Role["component"]) =>
  takesPayments(component) && gateway.institutions.some(({ webhook }) => webhook);

/** The certificate that gateways show to banks: their own, unless the spec names another. */
function clientTls({ gateway: { tls } }: ValidatorSwarmSpec) {
  const { cert, key } = tlsFilesOf(tls ? "server-tls" : "tls");
  return { cert, key };
}

function buildService(input: GatewayInput, group: string, platform: Platform): KubeObject {
  const { swarm } = input;
  const spec = specOfGroup(input.spec, group);
  const { name } = swarm.metadata;
  const ports = platform.gatewayPorts(gatewayName(name, group), spec.gateway);
  return buildManifest("Service", {
    metadata: withGivenAnnotations(gatewayMetadata(swarm, group), spec.gateway.service.annotations),
    spec: {
      ...reachabilityOf(spec.gateway.service),
      selector: groupLabels(name, group),
      ports: [
        { name: "clients", port: ports.clients, targetPort: "clients" },
        // The gateway terminates TLS itself: a mesh must not infer plaintext gRPC from the name.
        { name: "grpc", port: ports.grpc, targetPort: "grpc", appProtocol: "tcp" },
      ],
    },
  });
}

/** Lets a drain evict one gateway at a time, even if it is the only one: otherwise the drain would never end. */
function buildDisruptionBudget({ swarm }: GatewayInput, group: string): KubeObject {
  const { name } = swarm.metadata;
  return buildManifest("PodDisruptionBudget", {
    metadata: gatewayMetadata(swarm, group),
    spec: { maxUnavailable: 1, selector: { matchLabels: groupLabels(name, group) } },
  });
}

/** Spreads gateways over zones and nodes, so that the loss of one does not take all of them. */
function spreadOf(
  { gateway, placement }: ValidatorSwarmSpec,
  component: Role["component"],
  labels: Workload["labels"],
) {
  const evenly = { maxSkew: 1, whenUnsatisfiable: "ScheduleAnyway" } as const;
  const keys = new Set([placement.topologyKey, "kubernetes.io/hostname"]);
  const constraints =
    gateway.podTemplate.topologySpreadConstraints ?? [...keys].map((topologyKey) => ({ topologyKey, ...evenly }));
  // A new pod starts beside those that it replaces. If they counted, the new ones could end up in one zone.
  const peers = { ...(labels && { labelSelector: { matchLabels: labels } }), matchLabelKeys: ["pod-template-hash"] };
  return constraints.map((each) =>
    takesPayments(component) && !("labelSelector" in each) ? { ...each, ...peers } : each,
  );
}

/** The gateways that take payments. An update ends a pod only once its successor is ready, and so keeps the capacity. */
function buildServingDeployment(input: GatewayInput, group: string, platform: Platform): KubeObject {
  const { serving } = input;
  return buildDeployment(
    workloadOf(input, serving, servingRole(input, group, platform), platform),
    {
      replicas: input.spec.hibernate ? 0 : specOfGroup(serving.spec, group).gateway.replicas,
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

function workloadOf(input: GatewayInput, release: GatewayRelease, role: Role, platform: Platform): ControlledWorkload {
  const { swarm } = input;
  const { component, name, file, ports, group = defaultGroup } = role;
  const spec = specOfRole(release.spec, role);
  const swarmName = swarm.metadata.name;
  const traced = tracingEnv(spec);
  const labels = component === "group-gateway" ? groupLabels(swarmName, group) : undefined;
  return {
    swarm,
    component,
    name,
    ...(labels && { labels }),
    config: inFixedOrder(configOf(input, role, platform)),
    template: {
      ...spec.gateway.podTemplate,
      topologySpreadConstraints: spreadOf(spec, component, labels),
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
      ...(takesPayments(component) && { lifecycle: { preStop: { sleep: { seconds: 5 } } } }),
    },
    requests: defaultRequests(spec).gateway,
    mounts: [
      configMount(takesPayments(component) ? name : gatewayName(swarmName)),
      keysMount(swarmName, release.spec, role.group),
      ...certificateMounts(spec, platform.tlsSecret(swarmName) && gatewayTlsSecret(swarmName, group)),
    ],
    outgoing: { settings: spec.outgoing, kmsRoleArn: spec.outgoing?.kms?.gatewayRoleArn },
    placements: [zonePlacement(spec)],
    // The name is fixed: an editor of the spec must not get the token of an account of their choice.
    tokenAccount: sendsWebhooks(spec, component) ? webhooksName(swarmName, group) : undefined,
  };
}

/** The order of banks and zones means nothing to a gateway, so another one must not restart it. */
export const inFixedOrder = (config: ReturnType<typeof configOf>) => ({
  ...config,
  institutions: config.institutions.toSorted((a, b) => (a.bic < b.bic ? -1 : 1)),
  zones: config.zones.toSorted(),
});
