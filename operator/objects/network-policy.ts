/**
 * Decides who in the cluster can reach validators. Certificates and keys decide what a caller may do; this policy stops
 * others from calling at all.
 */

import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import type { KubeObject, StoredObject } from "../kube/object-types-and-accessors.ts";
import { buildManifest } from "../kube/typed-manifest-builder.ts";
import { ownedMetadata } from "./metadata.ts";
import { archiveName, extensionComponents, gatewaysLabel, operatorApp, swarmLabels } from "./names.ts";

const namespaceWith = (matchLabels: Readonly<Record<string, string>>) => ({ namespaceSelector: { matchLabels } });
const podsOf = (matchLabels: Readonly<Record<string, string>>) => ({ podSelector: { matchLabels } });
const operatorIn = (namespace: string) => ({
  ...namespaceWith({ "kubernetes.io/metadata.name": namespace }),
  ...podsOf({ "app.kubernetes.io/name": operatorApp }),
});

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

  // Other sites may call from any address, which a load balancer may also replace by a node's.
  const isOpen = spec.exposure.announce.length > 0 || spec.exposure.type !== "ClusterIP";
  const callers = [
    ...gatewaysOf(name, spec),
    // A hub admits every relayer of its namespace, as it does every gateway.
    podsOf(
      spec.links
        ? swarmLabels(name, "relayer")
        : { "app.kubernetes.io/name": "validator-swarm", "app.kubernetes.io/component": "relayer" },
    ),
    podsOf(swarmLabels(name, "archiver")),
    ...extensionComponents.map((component) => podsOf(swarmLabels(name, component))),
    podsOf(swarmLabels(name, "checkpoint")),
    operatorIn(operatorNamespace),
  ];
  return buildManifest("NetworkPolicy", {
    metadata: ownedMetadata(swarm, `${name}-validators`, validators),
    spec: {
      ...podsOf(validators),
      policyTypes: ["Ingress"],
      ingress: spec.security.networkPolicy
        ? [
            { ports: [{ port: "p2p", protocol: "TCP" }], ...(isOpen ? {} : { from: [podsOf(validators)] }) },
            { ports: [{ port: "rpc", protocol: "TCP" }], ...(isOpen ? {} : { from: callers }) },
            // Health, metrics and final blocks are public.
            { ports: [{ port: "metrics", protocol: "TCP" }] },
          ]
        : [{}],
    },
  });
}

/** Includes the gateways that banks run themselves. */
function gatewaysOf(swarm: string, { links, gateway }: ValidatorSwarmSpec) {
  const hub = links?.[0]?.hub.swarm ?? swarm;
  const gateways = podsOf({ "app.kubernetes.io/name": "validator-swarm", "app.kubernetes.io/component": "gateway" });
  return [
    gateways,
    { ...namespaceWith({ [gatewaysLabel]: "true" }), ...gateways },
    podsOf(swarmLabels(hub, "green-gateway")),
    podsOf(swarmLabels(hub, "netting-writer")),
    // A shard's spec does not say whether its hub has groups.
    ...(links || gateway.groups ? [podsOf(swarmLabels(hub, "group-gateway"))] : []),
  ];
}

/** Builds the NetworkPolicy of a swarm's archivers, which admits gateways, exporters and each other, and the operator to their status. */
export function archiverNetworkPolicy(
  swarm: StoredObject,
  spec: ValidatorSwarmSpec,
  operatorNamespace: string,
): KubeObject {
  const { name } = swarm.metadata;
  const archivers = swarmLabels(name, "archiver");
  const ingress = spec.security.networkPolicy
    ? [
        {
          ports: [{ port: "rpc", protocol: "TCP" }],
          from: [...gatewaysOf(name, spec), podsOf(swarmLabels(name, "exporter")), podsOf(archivers)],
        },
        { ports: [{ port: "health", protocol: "TCP" }], from: [operatorIn(operatorNamespace)] },
      ]
    : [{}];
  return buildManifest("NetworkPolicy", {
    metadata: ownedMetadata(swarm, archiveName(name), archivers),
    spec: { ...podsOf(archivers), policyTypes: ["Ingress"], ingress },
  });
}
