/**
 * Decides who in the cluster can reach validators. Certificates and keys decide what a caller may do; this policy stops
 * others from calling at all.
 */
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import type { KubeObject, StoredObject } from "../kube/object-types-and-accessors.ts";
import { buildManifest } from "../kube/typed-manifest-builder.ts";
import { ownedMetadata } from "./metadata.ts";
import { gatewaysLabel, operatorApp, swarmLabels } from "./names.ts";

const namespaceWith = (matchLabels: Readonly<Record<string, string>>) => ({ namespaceSelector: { matchLabels } });
const podsOf = (matchLabels: Readonly<Record<string, string>>) => ({ podSelector: { matchLabels } });

/**
 * Builds the NetworkPolicy of a swarm's validators; without `security.networkPolicy` it admits everyone. Anyone who
 * runs pods chooses their labels, so pods of other namespaces are selected by the namespace's label or name as well,
 * which only administrators set.
 */
export function networkPolicyObject(
  swarm: StoredObject,
  spec: ValidatorSwarmSpec,
  operatorNamespace: string,
): KubeObject {
  const { name } = swarm.metadata;
  const validators = swarmLabels(name, "validator");
  const gateways = { "app.kubernetes.io/name": "validator-swarm", "app.kubernetes.io/component": "gateway" };
  // Members that other institutions run may call from any address.
  const isOpen = spec.members.length > 0 || spec.exposure.type !== "ClusterIP";
  const callers = [
    // Includes the gateways that banks run themselves.
    podsOf(gateways),
    { ...namespaceWith({ [gatewaysLabel]: "true" }), ...podsOf(gateways) },
    podsOf(swarmLabels(name, "green-gateway")),
    podsOf(swarmLabels(name, "checkpoint")),
    {
      ...namespaceWith({ "kubernetes.io/metadata.name": operatorNamespace }),
      ...podsOf({ "app.kubernetes.io/name": operatorApp }),
    },
  ];
  return buildManifest("NetworkPolicy", {
    metadata: ownedMetadata(swarm, `${name}-validators`, validators),
    spec: {
      ...podsOf(validators),
      policyTypes: ["Ingress"],
      ingress: spec.security.networkPolicy
        ? [
            { ports: [{ port: "p2p", protocol: "TCP" }], ...(isOpen ? {} : { from: [podsOf(validators)] }) },
            { ports: [{ port: "rpc", protocol: "TCP" }], from: callers },
            // Health, metrics and final blocks are public.
            { ports: [{ port: "metrics", protocol: "TCP" }] },
          ]
        : [{}],
    },
  });
}
