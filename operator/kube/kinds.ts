/** Resource types that the operator, its tools and the devnet read and write. */
import type { Kind } from "./object-types-and-accessors.ts";

function grouped(group: string, version: string, plural: string, kind: string, namespaced = true): Kind {
  return { group, version, plural, kind, namespaced };
}
const core = (plural: string, kind: string, namespaced = true) => grouped("", "v1", plural, kind, namespaced);

export const pods: Kind = core("pods", "Pod");
export const persistentVolumeClaims: Kind = core("persistentvolumeclaims", "PersistentVolumeClaim");
export const services: Kind = core("services", "Service");
export const configMaps: Kind = core("configmaps", "ConfigMap");
export const secrets: Kind = core("secrets", "Secret");
export const serviceAccounts: Kind = core("serviceaccounts", "ServiceAccount");
export const storageClasses: Kind = grouped("storage.k8s.io", "v1", "storageclasses", "StorageClass", false);
export const priorityClasses: Kind = grouped("scheduling.k8s.io", "v1", "priorityclasses", "PriorityClass", false);
export const issuers: Kind = grouped("cert-manager.io", "v1", "issuers", "Issuer");
export const clusterIssuers: Kind = grouped("cert-manager.io", "v1", "clusterissuers", "ClusterIssuer", false);
export const nodes: Kind = core("nodes", "Node", false);
export const podDisruptionBudgets: Kind = grouped("policy", "v1", "poddisruptionbudgets", "PodDisruptionBudget");
export const networkPolicies: Kind = grouped("networking.k8s.io", "v1", "networkpolicies", "NetworkPolicy");
export const deployments: Kind = grouped("apps", "v1", "deployments", "Deployment");
export const statefulSets: Kind = grouped("apps", "v1", "statefulsets", "StatefulSet");
export const certificates: Kind = grouped("cert-manager.io", "v1", "certificates", "Certificate");
export const leases: Kind = grouped("coordination.k8s.io", "v1", "leases", "Lease");
export const events: Kind = grouped("events.k8s.io", "v1", "events", "Event");
/** Users request changes through these objects; their field managers identify the client programs. */
const customResource = (plural: string, kind: string): Kind => ({
  ...grouped("validatorswarm.io", "v1alpha1", plural, kind),
  keepsManagers: true,
});
export const validatorSwarms: Kind = customResource("validatorswarms", "ValidatorSwarm");
export const swarmCheckpoints: Kind = customResource("swarmcheckpoints", "SwarmCheckpoint");

/** The kinds of a swarm's objects that the operator watches. */
export const childKinds: readonly Kind[] = [
  pods,
  persistentVolumeClaims,
  services,
  configMaps,
  podDisruptionBudgets,
  deployments,
  statefulSets,
  networkPolicies,
];
export const swarmExports: Kind = customResource("swarmexports", "SwarmExport");
export const nettingAgents: Kind = customResource("nettingagents", "NettingAgent");
/** Each of these runs one program beside the swarm that its `spec.swarm` names. */
export const extensionKinds: readonly Kind[] = [swarmExports, nettingAgents];
