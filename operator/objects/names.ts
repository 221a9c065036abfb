/** Names and labels of a swarm's objects, and how to find an object's swarm, seat and generation from them. */
import { defaultGroup } from "../api/spec/gateway-groups.ts";
import {
  type KubeObject,
  type ObjectId,
  objectId,
  type StoredObject,
  textAt,
} from "../kube/object-types-and-accessors.ts";
import type { RolloutCommand } from "../plan/desired-state.ts";
import type { IdentityLabels } from "../plan/observed-state-types.ts";

/** Field manager, reporting controller and `managed-by` label. */
export const operatorName = "validatorswarm.io-operator";
/** Name of the operator's own objects, and their `app.kubernetes.io/name`. */
export const operatorApp = "validator-swarm-operator";

const qualified = (name: string) => `validatorswarm.io/${name}`;

/** Keeps a pod's object until the pod's end is confirmed. */
export const identityFinalizer = qualified("identity");
/** Keeps the swarm's object until its pods have ended. */
export const swarmFinalizer = qualified("swarm");

export const seatLabel = qualified("seat");
export const generationLabel = qualified("generation");
/** On pods: their name, by which a PodDisruptionBudget leaves out those that hold no seat. */
export const identityLabel = qualified("identity");
/** On pods: `validator` while they hold a seat, else `learner`. The swarm's Service selects the former. */
export const roleLabel = qualified("role");
/** On pods: their region, for selectors (`chaos/`). */
export const regionLabel = qualified("region");
/** On pods and on gateways' Deployments: `Desired.podRevision` of the spec that they were made from. */
export const revisionAnnotation = qualified("revision");
/** On pods: `Desired.placing` of its region. */
export const placingAnnotation = qualified("placing");
/** On pods: `Desired.resources` of their present resources, or the resources that they cannot get while they run. */
export const resourcesAnnotation = qualified("resources");
export const refusedResources = (resources: string) => `refused ${resources}`;
/**
 * On an identity's configuration: its region from the spec, as JSON, which is still needed after the spec removes the
 * region.
 */
export const regionAnnotation = qualified("region");
/** On the genesis: the image that the seats last ran. It stays with retained volumes, and the status does not. */
export const imageAnnotation = qualified("image");
/** On a claim: the size that the operator has last asked for. */
export const requestedSizeAnnotation = qualified("requested-size");
/** On a claim: the StorageClass that was asked for, unless the default. Admission may have put another in its spec. */
export const storageClassAnnotation = qualified("storage-class");
/** On a swarm: identities to replace, separated by commas. Names that no longer exist are ignored. */
export const replaceAnnotation = qualified("replace");
/**
 * On a swarm: time of the last requested restart, as kubectl writes it. On a pod: the value when the pod was made. Any
 * other text is a new request; times are never compared.
 */
export const restartAnnotation = "kubectl.kubernetes.io/restartedAt";
/** On a swarm: the date or time that a person has confirmed, ISO 8601. */
export const dateAnnotation = qualified("confirmed-date");
/** On a swarm: a governance transaction that people have signed, base64. */
export const governanceAnnotation = qualified("governance");
/** On swarms and checkpoints: the author of each user command, written at admission (`user-commands.ts`). */
export const orderedByAnnotation = qualified("ordered-by");
/** On a gateway's pod: digest of the configuration that it has to read. */
export const configAnnotation = qualified("config");

/** On the pods of a Deployment or StatefulSet: digest of the configuration that they read only at their start. */
export const startupAnnotation = qualified("startup");

/** On pods: names of the labels and annotations that the spec gave to them alone. */
export const givenNamesAnnotations = { labels: qualified("labels"), annotations: qualified("annotations") } as const;
/** On every object: names of those that it has from `spec.inheritedMetadata`. */
export const inheritedNamesAnnotations = {
  labels: qualified("inherited-labels"),
  annotations: qualified("inherited-annotations"),
} as const;
/** On objects that follow the spec: digest of all that was last applied (`../apply/owned-objects.ts`). */
export const appliedAnnotation = qualified("applied");
/** On Deployments and StatefulSets: which operator last applied the template, and from what (`../apply/running-template.ts`). */
export const templateOriginAnnotation = qualified("template-origin");
/** On pods: the container that `kubectl logs` and `kubectl exec` choose. */
export const defaultContainerAnnotation = "kubectl.kubernetes.io/default-container";

/** Keys that Kubernetes' own controllers and tools write. The operator would overwrite them for ever. */
const keysOfKubernetes =
  /^(pod-template-hash|controller-revision-hash|(apps|deployment|statefulset|kubectl|pv|volume|volume\.beta)\.kubernetes\.io\/.*)$/;

/** Whether a label or annotation is the operator's or Kubernetes' own, which no spec can set. */
export const isReservedKey = (key: string): boolean =>
  key.startsWith(qualified("")) || Object.hasOwn(swarmLabels("", "validator"), key) || keysOfKubernetes.test(key);

/** On a swarm: the last rollout command, `<verb> <revision> <time>`. */
export const rolloutAnnotation = qualified("rollout");
const rolloutVerbs = ["promote", "promote-now", "pause", "resume", "rollback", "retry"] as const;
/** Maximum length of a timestamp that the planner stores in the status. */
const maxTimestampLength = 40;

/** The last requested restart; undefined when there was none. */
export const restartOf = ({ metadata }: StoredObject): string | undefined =>
  metadata.annotations?.[restartAnnotation]?.slice(0, maxTimestampLength) || undefined;

export const replacedOf = ({ metadata }: StoredObject): readonly string[] =>
  (metadata.annotations?.[replaceAnnotation] ?? "").split(",").flatMap((identity) => identity.trim() || []);

/** The last rollout command; undefined when there is none or its verb is unknown. */
export function readRolloutCommand({ metadata }: StoredObject): RolloutCommand | undefined {
  const [first, revision, at = ""] = (metadata.annotations?.[rolloutAnnotation] ?? "").split(" ");
  const word = rolloutVerbs.find((each) => each === first);
  return word && revision ? { word, revision, at: at.slice(0, maxTimestampLength) } : undefined;
}

/** Formats a rollout command for the annotation. */
export const formatRolloutCommand = ({ word, revision, at }: RolloutCommand): string => `${word} ${revision} ${at}`;

/** On pods: uid of the SwarmCheckpoint that they work on. */
export const checkpointLabel = qualified("checkpoint");
/** On pods: `true` when they give a restored state to validators. */
export const restoreLabel = qualified("restore");
/** On SwarmCheckpoints: `true` when the operator created them, not a person. */
export const scheduledLabel = qualified("scheduled");
/** On volumes: the public keys created on them, lower-case hexadecimal. */
export const keyAnnotations = {
  blsKey: qualified("bls-key"),
  peerKey: qualified("peer-key"),
  proofOfPossession: qualified("proof-of-possession"),
  peerProof: qualified("peer-proof"),
} as const;

const instanceLabel = "app.kubernetes.io/instance";
export const componentLabel = "app.kubernetes.io/component";
const managedByLabel = "app.kubernetes.io/managed-by";

/**
 * On namespaces, which only administrators of the cluster can label: `true` when gateways in it may call validators in
 * others.
 */
export const gatewaysLabel = qualified("gateways");

/** Selects all objects of all swarms of this operator. */
export const managedSelector = `${managedByLabel}=${operatorName}`;

/**
 * The components of a swarm, each with the name of its pods' own container. A `green-gateway` belongs to a release that
 * is being proven, and no Service selects it. A `group-gateway` belongs to one of `spec.gateway.groups`.
 */
export const containerOfComponent = {
  validator: "validator",
  gateway: "gateway",
  "group-gateway": "gateway",
  "green-gateway": "gateway",
  "netting-writer": "gateway",
  checkpoint: "checkpoint",
  archiver: "archiver",
  exporter: "exporter",
  relayer: "exporter",
  "netting-agent": "netting",
} as const;
export type Component = keyof typeof containerOfComponent;

/** The gateways that take payments. */
export const servingComponents = ["gateway", "group-gateway"] as const;

/** Labels of every object of a swarm. */
export const swarmLabels = (swarm: string, component: Component): Readonly<Record<string, string>> => ({
  "app.kubernetes.io/name": "validator-swarm",
  [instanceLabel]: swarm,
  [managedByLabel]: operatorName,
  [componentLabel]: component,
});

/** Labels of an identity's objects. */
export const identityLabels = (
  swarm: string,
  { seat, generation }: Pick<IdentityLabels, "seat" | "generation">,
): Readonly<Record<string, string>> => ({
  ...swarmLabels(swarm, "validator"),
  [seatLabel]: seat,
  [generationLabel]: String(generation),
});

/** Name of the swarm that an object belongs to, from its labels; undefined when it is not the operator's. */
export function swarmOf({ metadata }: KubeObject): string | undefined {
  const { labels } = metadata;
  return labels?.[managedByLabel] === operatorName ? labels[instanceLabel] : undefined;
}

/** Id of the swarm that a checkpoint, an export or a netting agent names in its spec. */
export const namedSwarmOf = ({ metadata, spec }: StoredObject): ObjectId =>
  objectId(metadata.namespace, textAt(spec, "swarm"));

/** Component that an object belongs to, from its label. */
export const componentOf = ({ metadata }: KubeObject): string | undefined => metadata.labels?.[componentLabel];

/** Identity that an object belongs to; undefined when its labels do not name one. */
export function identityOf({ metadata }: StoredObject): IdentityLabels | undefined {
  const seat = metadata.labels?.[seatLabel];
  const generation = Number(metadata.labels?.[generationLabel]);
  if (seat === undefined || seat === "" || !Number.isSafeInteger(generation) || generation < 1) return undefined;
  return { name: metadata.name, seat, generation };
}

/** Suffixes that turn a swarm's name into that of one of its Services, or into the start of its objects' names. */
const suffixes = ["-peers", "-gateway", "-writer", "-checkpoint", "-archive", "-export", "-operator"];
/** Names of other swarms whose objects would have the same names as those of this one. */
export const collidingNames = (swarm: string): readonly string[] =>
  suffixes.flatMap((end) => [`${swarm}${end}`, ...(swarm.endsWith(end) ? [swarm.slice(0, -end.length)] : [])]);

export const genesisName = (swarm: string) => `${swarm}-genesis`;
/** ConfigMap with the chains that the Secret `<swarm>-institutions` has served. It outlives the swarm. */
export const servedChainsName = (swarm: string) => `${swarm}-served-chains`;
/** ConfigMap with a recent trust anchor of the chain. */
export const anchorName = (swarm: string) => `${swarm}-anchor`;
/** ConfigMap with the user commands that validators have recorded in their audit trails. */
export const auditedCommandsName = (swarm: string) => `${swarm}-commands`;
export const lockName = (swarm: string) => `${swarm}-disruption-lock`;
/** ConfigMap that records what pods of a revision are made from. */
export const revisionName = (swarm: string, revision: string) => `${swarm}-revision-${revision}`;
const ofGroup = (name: string, group: string) => (group === defaultGroup ? name : `${name}-${group}`);
/** The Deployment, Service, ConfigMap and disruption budget of a group of gateways. */
export const gatewayName = (swarm: string, group = defaultGroup) => ofGroup(`${swarm}-gateway`, group);
/** Secret with a group's certificate; same files as in `tlsSecretOf`. */
export const gatewayTlsSecret = (swarm: string, group: string) => `${gatewayName(swarm, group)}-tls`;
/** On the objects of one of `spec.gateway.groups`: its name. */
export const gatewayGroupLabel = qualified("gateway-group");
export const greenGatewayName = (swarm: string) => `${swarm}-gateway-green`;
/** The netting writer's StatefulSet and Service. */
export const writerName = (swarm: string) => `${swarm}-writer`;
export const peersService = (swarm: string) => `${swarm}-peers`;
/** Secret with the operator's ed25519 seed under `key`, hexadecimal. */
export const operatorKeySecret = (swarm: string) => `${swarm}-governance`;
/** Those who have a certificate of their own in every swarm. `reader` is that of people, and of their tools. */
export const holders = ["validator", "gateway", "checkpoint", "export", "relayer", "agent", "reader"] as const;
export type Holder = (typeof holders)[number];
/** Secret with a holder's certificate: `ca.crt`, `tls.crt`, `tls.key`. */
export const tlsSecretOf = (swarm: string, holder: Holder) => `${swarm}-${holder}-tls`;
/** Subject of that certificate, RFC 4514. Validators and archivers give each subject the rights of one role. */
export const tlsSubjectOf = (swarm: string, namespace: string, holder: Holder) =>
  `CN=${swarm}-${holder},O=${namespace}`;
/** Secret with the operator's client certificate for a swarm that has its own issuer. */
export const operatorTlsSecret = (swarm: string) => `${swarm}-operator-tls`;
/** Subject of the operator's certificate, RFC 4514. Validators accept a genesis and governance only from it. */
export const operatorSubject = "CN=validator-swarm-operator";
/** Volume that checkpoints are written to. */
export const checkpointVolume = (swarm: string) => `${swarm}-checkpoints`;
/** Secret with the key that wraps the keys on volumes, unless the spec names another. */
export const wrappingKeySecret = (swarm: string) => `${swarm}-wrapping-key`;
/** Secret with the ed25519 seeds that gateways sign with, each as `<BIC>.hex`. */
export const institutionKeys = (swarm: string) => `${swarm}-institutions`;

/** Files in that Secret with the trial client's self-signed certificate, which acts for a trial's banks at gateways. */
export const trialClientFiles = { cert: "client.crt", key: "client.key" } as const;
/** Name of the gateways' own key in that Secret, beside the institutions' BICs. */
export const delegateKey = "delegate";
/** The same for a group, which must not get a key that signs for the others' banks. */
export const delegateKeyOf = (group: string) => ofGroup(delegateKey, group);

/** The Lease of the webhooks, and the ServiceAccount that may use it (manifests/webhooks.yaml). */
export const webhooksName = (swarm: string, group = defaultGroup) => ofGroup(`${swarm}-webhooks`, group);
/** The archivers' headless Service, and the prefix of their other objects. */
export const archiveName = (swarm: string) => `${swarm}-archive`;
/** On archivers' pods: their host name. */
export const archiverLabel = qualified("archiver");
/**
 * Secret with an archiver's certificate; same files as in `tlsSecretOf`. `zone`: "" for the main archiver. `isSecond`:
 * for the one that writes the second destination.
 */
export const archiveTlsSecret = (swarm: string, zone = "", isSecond = false) =>
  `${swarm}-archive${zone ? `-${zone.toLowerCase()}-zone` : isSecond ? "-main" : ""}${isSecond ? "-2" : ""}-tls`;
export const archiveSubject = (swarm: string, namespace: string, zone = "", isSecond = false) =>
  `CN=${swarm}-archive${isSecond ? "-2" : ""}${zone && `,OU=zone-${zone}`},O=${namespace}`;

/** The subjects that a server lists for the role `archiver`. Those of the zones follow from them. */
export const archiverSubjects = (swarm: string, namespace: string) =>
  [false, true].map((isSecond) => archiveSubject(swarm, namespace, "", isSecond));

/** An export's Deployment and ConfigMap. */
export const exporterName = (swarm: string, name: string) => `${swarm}-export-${name}`;
/** On exporters' pods: the export's name. */
export const exportLabel = qualified("export");
/** On netting agents' objects: the group's name. */
export const nettingGroupLabel = qualified("netting-group");
/** The labels that name the pod of an extension. */
export const extensionLabels = [exportLabel, nettingGroupLabel];
export const extensionComponents: readonly Component[] = ["exporter", "netting-agent"];

/** The Deployment and ConfigMap of a shard's relayer. */
export const relayerName = (swarm: string) => `${swarm}-relayer`;

/** Secret with the key of the operator's authority. All operators of a namespace share it. */
export const authoritySecret = `${operatorName}-authority`;

/** Whether a Secret has one of the names under which a swarm keeps keys, with or without its spec saying so. */
export function isSecretOf(swarm: string, secret: string): boolean {
  const keys = [operatorKeySecret, institutionKeys, wrappingKeySecret, operatorTlsSecret].map((of) => of(swarm));
  const certificates = holders.map((holder) => tlsSecretOf(swarm, holder));
  const isOfArchiver = secret.startsWith(`${archiveName(swarm)}-`) && secret.endsWith("-tls");
  const isOfGroup = secret.startsWith(`${gatewayName(swarm)}-`) && secret.endsWith("-tls");
  return isOfArchiver || isOfGroup || [...keys, ...certificates].includes(secret);
}

/** Returns `eu-0` for the identity `eu-0-g2`. */
export const seatOfIdentity = (identity: string) => identity.replace(/-g\d+$/, "");
