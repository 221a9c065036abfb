/**
 * The operator's RBAC permissions: the minimum that its requests need, each with its reason. The manifests are
 * generated from them.
 */
import {
  certificates,
  configMaps,
  deployments,
  events,
  extensionKinds,
  leases,
  networkPolicies,
  nodes,
  persistentVolumeClaims,
  podDisruptionBudgets,
  pods,
  priorityClasses,
  secrets,
  serviceAccounts,
  services,
  statefulSets,
  storageClasses,
  swarmCheckpoints,
  validatorSwarms,
} from "../kube/kinds.ts";
import type { Kind } from "../kube/object-types-and-accessors.ts";

export type Verb = "get" | "list" | "watch" | "create" | "update" | "patch" | "delete";

export interface Permission {
  readonly kind: Kind;
  readonly subresource?: string;
  readonly verbs: readonly Verb[];
  readonly why: string;
}

/** Converts permissions to the rules of a Role. */
export const toPolicyRules = (permissions: readonly Permission[]) =>
  permissions.map(({ kind, subresource, verbs }) => ({
    apiGroups: [kind.group],
    resources: [subresource === undefined ? kind.plural : `${kind.plural}/${subresource}`],
    verbs,
  }));

const watched = ["list", "watch"] as const;
/**
 * Server-side apply needs `patch`, and also `create` for objects that do not exist yet. OpenShift admits an object that
 * names its owner only from an account that may also delete it.
 */
const owned = ["create", "patch", "delete"] as const;
const applied = [...watched, ...owned] as const;

/** Permissions where swarms run: cluster-wide or in each given namespace. */
export const swarmPermissions: readonly Permission[] = [
  { kind: validatorSwarms, verbs: [...watched, "patch"], why: "To read swarms, and to set their finalizer." },
  { kind: validatorSwarms, subresource: "status", verbs: ["patch"], why: "To report the state of swarms." },
  {
    kind: swarmCheckpoints,
    verbs: [...watched, "create", "patch", "delete"],
    why: "To make the checkpoints that people and `spec.checkpoints` ask for, label its own, and delete those beyond its retention.",
  },
  { kind: swarmCheckpoints, subresource: "status", verbs: ["patch"], why: "To report the state of checkpoints." },
  ...extensionKinds.flatMap((kind): Permission[] => [
    { kind, verbs: watched, why: `To run the program that each ${kind.kind} asks for.` },
    { kind, subresource: "status", verbs: ["patch"], why: "To report its state, and record its image." },
  ]),
  { kind: pods, verbs: applied, why: "To run validators, one pod for each identity." },
  { kind: pods, subresource: "resize", verbs: ["patch"], why: "To resize running validators." },
  {
    kind: persistentVolumeClaims,
    verbs: applied,
    why: "To keep validators' volumes, on which their public keys are recorded, to let the netting writer's volume grow, and to delete both with their swarm if the spec says so.",
  },
  {
    kind: podDisruptionBudgets,
    verbs: applied,
    why: "To limit how many validators and gateways may be evicted at once.",
  },
  {
    kind: configMaps,
    verbs: ["get", ...applied],
    why: "To store configurations, the genesis document, the chains that the banks' keys have served, the operator's state, the disruption lock and previous revisions of the spec, and to check those that a spec names.",
  },
  { kind: serviceAccounts, verbs: ["get"], why: "To check that those exist which a spec names." },
  { kind: services, verbs: applied, why: "To let members and clients find validators." },
  {
    kind: deployments,
    verbs: applied,
    why: "To run gateways, archivers and extensions.",
  },
  { kind: statefulSets, verbs: applied, why: "To run the netting writer with its volume." },
  {
    kind: leases,
    verbs: ["get", "create", "update"],
    why: "To copy a webhook's cursors when its bank moves to another group of gateways.",
  },
  { kind: networkPolicies, verbs: applied, why: "To limit who can connect to validators." },
  {
    kind: secrets,
    verbs: ["get", ...owned],
    why: "To read a swarm's operator key, check the Secrets that its spec names, generate its wrapping key and trial keys, and write its pods' certificate, each by name. The operator never lists Secrets.",
  },
  {
    kind: certificates,
    verbs: ["get", ...owned],
    why: "To request certificates from cert-manager, for swarms whose `tls.issuerRef` names an issuer.",
  },
  {
    kind: events,
    verbs: ["list", "create", "patch"],
    why: "To report what the operator does, and to quote why a pod is not created or its volumes are not mounted.",
  },
];

/** Permissions on cluster-scoped objects; a namespace-scoped operator works without them. */
export const clusterPermissions: readonly Permission[] = [
  { kind: nodes, verbs: watched, why: "To see which nodes are gone, cordoned or out of service, and their zones." },
  { kind: storageClasses, verbs: ["get"], why: "To check that those exist which a spec names." },
  { kind: priorityClasses, verbs: ["get"], why: "To check that those exist which a spec names." },
];

/** Permissions in the operator's own namespace. */
export const ownNamespacePermissions: readonly Permission[] = [
  { kind: leases, verbs: ["get", "create", "update"], why: "For leader election." },
  { kind: secrets, verbs: ["get", "create"], why: "To keep the key of the authority that issues certificates." },
];
