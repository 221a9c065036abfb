/**
 * Builds Services: a headless one by which members find each other, one for any ready validator, used by gateways and
 * tools, and one per exposed seat for other sites.
 */

import type { ServiceSettings } from "../api/spec/service.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import type { KubeObject, StoredObject } from "../kube/object-types-and-accessors.ts";
import { buildManifest } from "../kube/typed-manifest-builder.ts";
import type { IdentityLabels } from "../plan/observed-state-types.ts";
import { ownedMetadata, withGivenAnnotations } from "./metadata.ts";
import { identityLabels, roleLabel, seatLabel, swarmLabels } from "./names.ts";

/** Returns the fields of a Service's spec that say how clients outside the cluster reach it. */
export function reachabilityOf(settings: ServiceSettings) {
  const { type, loadBalancerClass, loadBalancerSourceRanges, externalTrafficPolicy } = settings;
  return { type, loadBalancerClass, loadBalancerSourceRanges, externalTrafficPolicy };
}

export function serviceObject(
  swarm: StoredObject,
  { exposure }: ValidatorSwarmSpec,
  service: string,
  role: "peers" | "clients",
): KubeObject {
  const { name } = swarm.metadata;
  const port = (port: "p2p" | "rpc" | "metrics", number: number) => ({ name: port, port: number, targetPort: port });
  return buildManifest("Service", {
    metadata: ownedMetadata(swarm, service, swarmLabels(name, "validator")),
    spec: {
      // Learners are ready too, but take no payments.
      selector: { ...swarmLabels(name, "validator"), ...(role === "clients" && { [roleLabel]: "validator" }) },
      // Members have to find each other before they can become ready.
      ...(role === "peers" ? { clusterIP: "None", publishNotReadyAddresses: true } : {}),
      ports:
        role === "peers" ? [port("p2p", exposure.port), port("rpc", 7101)] : [port("rpc", 7101), port("metrics", 7102)],
    },
  });
}

/**
 * Builds the Service of a seat, as `spec.exposure` asks. It selects one identity, because the seat's other identities
 * have other keys.
 */
export function seatServiceObject(
  swarm: StoredObject,
  { exposure }: ValidatorSwarmSpec,
  { seat, generation }: Pick<IdentityLabels, "seat" | "generation">,
): KubeObject {
  const { name } = swarm.metadata;
  return buildManifest("Service", {
    metadata: withGivenAnnotations(
      ownedMetadata(swarm, seat, { ...swarmLabels(name, "validator"), [seatLabel]: seat }),
      exposure.annotations,
    ),
    spec: {
      ...reachabilityOf(exposure),
      selector: identityLabels(name, { seat, generation }),
      // Members have to find each other before they can become ready.
      publishNotReadyAddresses: true,
      ports: [
        { name: "p2p", port: exposure.port, targetPort: "p2p" },
        { name: "rpc", port: 7101, targetPort: "rpc" },
      ],
    },
  });
}
