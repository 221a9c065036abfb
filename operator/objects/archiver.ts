/** Builds the archivers' objects: a Deployment for each destination of the swarm, and of each residency zone. */

import { defaultRequests } from "../api/capacity.ts";
import { type Bucket, bucketNamed } from "../api/spec/object-stores.ts";
import { checkpointDestination, type Destination, resolveDestination } from "../api/spec/storage.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { configMaps, deployments, networkPolicies, persistentVolumeClaims, services } from "../kube/kinds.ts";
import type { Kind, KubeObject, StoredObject } from "../kube/object-types-and-accessors.ts";
import { buildManifest } from "../kube/typed-manifest-builder.ts";
import { auditPlacements } from "./audit-placement.ts";
import { buildStoreVolume, destinationConfig } from "./checkpoint-job-pod.ts";
import { probesAfterStart } from "./liveness-probe.ts";
import { ownedMetadata } from "./metadata.ts";
import {
  claimMount,
  configMount,
  mountPath,
  secretMount,
  tlsFilesOf,
  wrappingKeyFile,
  wrappingKeyMount,
} from "./mounts.ts";
import {
  archiveName,
  archiverLabel,
  archiverSubjects,
  archiveSubject,
  archiveTlsSecret,
  operatorSubject,
  swarmLabels,
  wrappingKeySecret,
} from "./names.ts";
import { archiverNetworkPolicy } from "./network-policy.ts";
import type { OutgoingUse } from "./outgoing.ts";
import { affinityToAnyOf, type Placement } from "./placement.ts";
import type { Platform } from "./platform-interface.ts";
import { allocatorEnv, keyExchangeEnv, nodeSelectorOf } from "./pod.ts";
import { remoteSeats, type SiteDirectory, trustBySite } from "./seat-endpoints.ts";
import { clientSubjects } from "./validator-list.ts";
import { buildDeployment, type ControlledWorkload, type Workload } from "./workload.ts";

type ArchiveSpec = NonNullable<ValidatorSwarmSpec["archive"]>;

/** An archiver with the buckets that its settings name. */
interface Instance {
  /** Its residency zone; "" for the main one. */
  readonly name: string;
  readonly destination: Destination;
  readonly keys: Bucket | undefined;
  /** Replaces that of the template. */
  readonly serviceAccountName: string | undefined;
  readonly second: { readonly s3: Bucket; readonly keys: Bucket } | undefined;
  /** The destinations that it writes. It only reads the other. */
  readonly writes: "both" | "first" | "second";
}

/** What archivers and exporters need to follow the chain. */
export interface FollowerInput {
  readonly swarm: StoredObject;
  readonly spec: ValidatorSwarmSpec;
  /** Texts of the genesis document and of the published anchor. */
  readonly genesis: string;
  readonly anchor: string;
  /** Names of all identities. Former members are included, because their audit trails are filed before they go. */
  readonly identities: readonly string[];
}

interface ArchiverInput extends FollowerInput {
  readonly archive: ArchiveSpec;
  readonly directory?: SiteDirectory | undefined;
}

/** Returns the zones that need an archiver: the listed ones, and those of institutions. */
function zonesToArchive({ archive, genesis, gateway, links, regions }: ValidatorSwarmSpec): string[] {
  const ofBanks = [...genesis.institutions, ...gateway.institutions].flatMap(({ zone }) => zone ?? []);
  // A shard's spec names no banks, and one of any zone may move there.
  const ofSeats = links ? regions.flatMap(({ zones }) => zones) : [];
  return archive ? [...new Set([...archive.zones.map(({ name }) => name), ...ofBanks, ...ofSeats])].sort() : [];
}

/**
 * Returns the spec from which archivers are made. `served`: the entries that gateways run with. While the chain does
 * not permit an edit, gateways go on sealing payments for a zone that the spec has lost, so its archiver must stay.
 */
export const withServedZones = (
  spec: ValidatorSwarmSpec,
  served: ValidatorSwarmSpec["gateway"]["institutions"] = [],
): ValidatorSwarmSpec =>
  served.length === 0
    ? spec
    : { ...spec, gateway: { ...spec.gateway, institutions: [...served, ...spec.gateway.institutions] } };

const regionsOf = ({ regions }: ValidatorSwarmSpec, zone: string) =>
  regions.filter(({ zones }) => zones.includes(zone));

function instancesOf(spec: ValidatorSwarmSpec): readonly Instance[] {
  if (!spec.archive) return [];
  const { destination, keyStore, second, zones } = spec.archive;
  const inZones = zonesToArchive(spec)
    .filter((name) => regionsOf(spec, name).length > 0)
    .flatMap((name) => zones.find((zone) => zone.name === name) ?? (destination.pvc ? { name, destination } : []));
  const firsts = [{ name: "", destination, keyStore, second }, ...inZones].map((each) => resolveInstance(spec, each));
  const seconds = firsts.flatMap((each): Instance[] =>
    each.writes === "first" ? [{ ...each, writes: "second" }] : [],
  );
  return [...firsts, ...seconds];
}

function resolveInstance(spec: ValidatorSwarmSpec, settings: ArchiveSpec["zones"][number]): Instance {
  const { name, destination, keyStore, second, serviceAccountName } = settings;
  return {
    name,
    serviceAccountName,
    destination: resolveDestination(spec, destination),
    keys: keyStore === undefined ? undefined : bucketNamed(spec, keyStore),
    second: second && { s3: bucketNamed(spec, second.objectStore), keys: bucketNamed(spec, second.keyStore) },
    // A second pod could not read a volume, and so could not fill its own destination after an outage.
    writes: second && !destination.pvc ? "first" : "both",
  };
}

const isSecond = ({ writes }: Instance) => writes === "second";

/** Returns the archiver that writes this one's other destination; undefined if there is none. */
const partnerOf = (instance: Instance): Instance | undefined =>
  instance.writes === "both" ? undefined : { ...instance, writes: isSecond(instance) ? "first" : "second" };

/** Returns the zones of this swarm's regions that lack a store. Validators keep all blocks until they have one. */
export const zonesWithoutStore = (spec: ValidatorSwarmSpec): readonly string[] =>
  zonesToArchive(spec).filter(
    (zone) => regionsOf(spec, zone).length > 0 && instancesOf(spec).every(({ name }) => name !== zone),
  );

const hostnameOf = (instance: Instance) =>
  `${instance.name === "" ? "main" : `${instance.name.toLowerCase()}-zone`}${isSecond(instance) ? "-2" : ""}`;
const nameOf = (swarm: StoredObject, instance: Instance) =>
  `${archiveName(swarm.metadata.name)}-${hostnameOf(instance)}`;

/** Only such an archiver gets the wrapping key. */
const hasKeysOnVolume = ({ keys }: Instance) => keys === undefined;

/** Returns the archivers' volumes that the wrapping key opens. */
export const wrappedArchives = (swarm: StoredObject, spec: ValidatorSwarmSpec) =>
  instancesOf(spec)
    .filter(hasKeysOnVolume)
    .map((instance) => ({ name: nameOf(swarm, instance), zone: instance.name }));

function addressOf({ metadata: { name, namespace = "" } }: StoredObject, instance: Instance, platform: Platform) {
  return platform.archiverAddress({ identity: hostnameOf(instance), swarm: name, namespace });
}

/** Returns the host names of all archivers. */
export const archiverHosts = (spec: ValidatorSwarmSpec): readonly string[] => instancesOf(spec).map(hostnameOf);

/** Returns the host names of the archivers that need a bucket, or a role at KMS. */
export const archiversReachingOut = (spec: ValidatorSwarmSpec): readonly string[] =>
  instancesOf(spec).flatMap((instance) => {
    const { buckets = [], kmsRoleArn } = outgoingUseOf(spec, instance);
    return buckets.some(Boolean) || kmsRoleArn !== undefined ? hostnameOf(instance) : [];
  });

/** Returns a certificate for each archiver, which is valid only for its own zone and host name. */
export const archiverCertificates = (swarm: string, namespace: string, spec: ValidatorSwarmSpec) =>
  instancesOf(spec).map((instance) => ({
    secret: archiveTlsSecret(swarm, instance.name, isSecond(instance)),
    subject: archiveSubject(swarm, namespace, instance.name, isSecond(instance)),
    names: [`${hostnameOf(instance)}.${archiveName(swarm)}.${namespace}.svc`],
  }));

/** Returns the Secret with the certificate of the archiver that runs as this Deployment. */
export const certificateOfArchiver = (deployment: string) => `${deployment}-tls`;

/** Returns `archives` of a gateway's configuration. */
export const archiveEndpoints = (swarm: StoredObject, spec: ValidatorSwarmSpec, platform: Platform) =>
  instancesOf(spec)
    .filter((instance) => !isSecond(instance))
    .map((instance) => {
      const partner = partnerOf(instance);
      return {
        url: addressOf(swarm, instance, platform).url,
        ...(partner && { secondUrl: addressOf(swarm, partner, platform).url }),
        ...(instance.name !== "" && { zone: instance.name }),
      };
    });

/** Builds every object of the archivers, in the order of writing. */
export function archiverObjects(
  input: ArchiverInput,
  platform: Platform,
): readonly { kind: Kind; object: KubeObject }[] {
  const { swarm, spec } = input;
  const labels = swarmLabels(swarm.metadata.name, "archiver");
  const service = buildManifest("Service", {
    metadata: ownedMetadata(swarm, archiveName(swarm.metadata.name), labels),
    spec: { clusterIP: "None", selector: labels, ports: [{ name: "rpc", port: 7101, targetPort: "rpc" }] },
  });
  return [
    ...(platform.operatorNamespace === undefined
      ? []
      : [{ kind: networkPolicies, object: archiverNetworkPolicy(swarm, spec, platform.operatorNamespace) }]),
    { kind: services, object: service },
    ...instancesOf(spec).flatMap((instance) => {
      const name = nameOf(swarm, instance);
      const config = configOf(input, instance, platform);
      const data = { "config.json": `${JSON.stringify(config, undefined, 2)}\n` };
      const { pvc } = instance.destination;
      return [
        ...(pvc ? [{ kind: persistentVolumeClaims, object: buildStoreVolume(swarm, name, "archiver", pvc) }] : []),
        {
          kind: configMaps,
          object: buildManifest("ConfigMap", { metadata: ownedMetadata(swarm, name, labels), data }),
        },
        { kind: deployments, object: archiverDeployment(input, instance, config, platform) },
      ];
    }),
  ];
}

/** Auditors read the trails beside the checkpoints, so the first copy goes to that bucket if there is one. */
const trailBucketOf = (spec: ValidatorSwarmSpec, instance: Instance) =>
  instance.name === "" && !isSecond(instance) ? checkpointDestination(spec)?.s3 : undefined;

/** Says where an archiver listens, whom it admits, and where it stores what. */
function instanceConfig({ swarm, spec }: ArchiverInput, instance: Instance, platform: Platform) {
  const { name, namespace = "" } = swarm.metadata;
  const destination = destinationConfig(instance.destination, "data");
  const trails = trailBucketOf(spec, instance);
  const second = instance.second && destinationConfig(instance.second, "data", "second-store-keys");
  const { gateways, readers } = clientSubjects(name, namespace, spec);
  const roles = { operators: [operatorSubject], gateways, readers, archivers: archiverSubjects(name, namespace) };
  return {
    zone: instance.name,
    listen: { host: platform.bindAddress, port: addressOf(swarm, instance, platform).port },
    healthPort: addressOf(swarm, instance, platform).healthPort,
    ...(platform.tlsSecret(name) !== undefined && { tls: { ...tlsFilesOf("tls"), ...roles } }),
    destination,
    keys: destinationConfig({ s3: instance.keys }, "data", "key-store-keys"),
    ...(hasKeysOnVolume(instance) && { wrappingKeyFile }),
    ...(instance.second && {
      writes: instance.writes,
      second: {
        destination: second,
        ...(instance.name === "" && { trails: second }),
        keys: destinationConfig({ s3: instance.second.keys }, "data", "second-key-store-keys"),
      },
    }),
    ...(instance.name === "" &&
      !isSecond(instance) && {
        trails: trails ? destinationConfig({ s3: trails }, "data", "trail-store-keys") : destination,
      }),
  };
}

function otherSitesOf({ swarm: { metadata }, directory }: ArchiverInput) {
  const remote = remoteSeats(metadata.name, directory);
  if (remote.length === 0) return undefined;
  return {
    institutions: directory?.sites.find(({ name }) => name === metadata.name)?.institutions ?? [],
    validators: remote.map(({ seat, rpc, site }) => ({
      seat,
      url: rpc,
      site: site.name,
      zones: site.regions.flatMap(({ zones }) => zones),
    })),
    sites: trustBySite(remote),
  };
}

function configOf(input: ArchiverInput, instance: Instance, platform: Platform) {
  const { swarm, spec, genesis, anchor, identities } = input;
  const { name, namespace = "" } = swarm.metadata;
  const { intervalSeconds, auditGigabytes } = input.archive;
  return {
    ...instanceConfig(input, instance, platform),
    zones: zonesToArchive(spec).filter((zone) => regionsOf(spec, zone).length > 0),
    validators: identities.map((identity) => ({
      identity,
      url: platform.rpcUrl({ identity, swarm: name, namespace }),
    })),
    ...(instance.name !== "" && {
      mainArchivers: instancesOf(spec).flatMap((each) =>
        each.name === "" ? addressOf(swarm, each, platform).url : [],
      ),
    }),
    otherSites: otherSitesOf(input),
    // A verifier accepts only those gaps that the validator has recorded for its own volume.
    ...(auditGigabytes && { trailBytes: 1e9 * Math.max(auditGigabytes, (spec.audit?.gigabytes ?? 2) + 1) }),
    log: { level: spec.monitoring.logLevel },
    intervalSeconds,
    genesis,
    anchor,
  };
}

/** Keeps two archivers apart. It is no requirement, or a cluster with one node left would run only one of them. */
function awayFromPartner({ swarm }: ArchiverInput, instance: Instance): readonly Placement[] {
  const partner = partnerOf(instance);
  if (!partner) return [];
  const matchLabels = { ...swarmLabels(swarm.metadata.name, "archiver"), [archiverLabel]: hostnameOf(partner) };
  const terms = ["topology.kubernetes.io/region", "topology.kubernetes.io/zone", "kubernetes.io/hostname"].map(
    (topologyKey) => ({ weight: 100, podAffinityTerm: { labelSelector: { matchLabels }, topologyKey } }),
  );
  return [{ affinity: { podAntiAffinity: { preferredDuringSchedulingIgnoredDuringExecution: terms } } }];
}

/**
 * A zone's archiver may run in any of the zone's regions, and nowhere else. The template selects the main one's nodes.
 * Each runs in the audit region if it may, except a second one, which must outlast that region.
 */
function placedTemplate(input: ArchiverInput, instance: Instance): Pick<Workload, "template" | "placements"> {
  const { spec, archive } = input;
  const { name: zone, serviceAccountName = archive.podTemplate.serviceAccountName } = instance;
  const inAudit = isSecond(instance) ? [] : auditPlacements(spec, zone || undefined);
  const placements = [...inAudit, ...awayFromPartner(input, instance)];
  if (zone === "") return { template: archive.podTemplate, placements };
  const regions = regionsOf(spec, zone);
  const affinity = affinityToAnyOf(regions.map(({ name }) => nodeSelectorOf(spec, name)));
  return {
    template: { ...archive.podTemplate, nodeSelector: {}, affinity, serviceAccountName },
    placements: [...regions.map(({ tolerations }) => ({ tolerations })), ...placements],
  };
}

function mountsOf({ swarm, spec }: ArchiverInput, instance: Instance, tlsSecret: string | undefined) {
  const { destination, keys, second } = instance;
  const own = nameOf(swarm, instance);
  const wrappingSecret = spec.storage.wrappingKeySecretName ?? wrappingKeySecret(swarm.metadata.name);
  return [
    configMount(own),
    ...(destination.pvc ? [claimMount("data", own)] : []),
    ...(hasKeysOnVolume(instance) ? [wrappingKeyMount(wrappingSecret)] : []),
    secretMount("tls", tlsSecret),
    secretMount("store-keys", destination.s3?.credentialsSecret),
    secretMount("key-store-keys", keys?.credentialsSecret),
    secretMount("second-store-keys", second?.s3.credentialsSecret),
    secretMount("second-key-store-keys", second?.keys.credentialsSecret),
    secretMount("trail-store-keys", trailBucketOf(spec, instance)?.credentialsSecret),
  ];
}

function outgoingUseOf(spec: ValidatorSwarmSpec, instance: Instance): OutgoingUse {
  const { destination, keys, second } = instance;
  return {
    settings: spec.outgoing,
    buckets: [destination.s3, keys, second?.s3, second?.keys, trailBucketOf(spec, instance)],
    kmsRoleArn: hasKeysOnVolume(instance) ? spec.outgoing?.kms?.archiverRoleArn : undefined,
  };
}

function archiverDeployment(
  input: ArchiverInput,
  instance: Instance,
  config: ReturnType<typeof configOf>,
  platform: Platform,
): KubeObject {
  const { swarm, spec } = input;
  const { name } = swarm.metadata;
  const workload: ControlledWorkload = {
    swarm,
    component: "archiver",
    name: nameOf(swarm, instance),
    labels: { [archiverLabel]: hostnameOf(instance) },
    config,
    ...placedTemplate(input, instance),
    access: spec,
    container: {
      image: spec.image ?? platform.image,
      args: ["--config", `${mountPath("config")}/config.json`],
      ports: [
        { name: "rpc", containerPort: config.listen.port },
        { name: "health", containerPort: config.healthPort },
      ],
      env: [...allocatorEnv, ...keyExchangeEnv(spec)],
      readinessProbe: {
        httpGet: { path: "/readyz", port: "health" },
        periodSeconds: 5,
        timeoutSeconds: 5,
        failureThreshold: 6,
      },
      ...probesAfterStart("health"),
    },
    requests: defaultRequests(spec).archiver,
    mounts: mountsOf(input, instance, config.tls && archiveTlsSecret(name, instance.name, isSecond(instance))),
    outgoing: outgoingUseOf(spec, instance),
    pod: { hostname: hostnameOf(instance), subdomain: archiveName(name) },
  };
  // A volume cannot be attached to two nodes.
  return buildDeployment(workload, { replicas: spec.hibernate ? 0 : 1, strategy: { type: "Recreate" } });
}
