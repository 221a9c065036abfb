/** Begins to follow a running swarm with the user's rights, on a devnet or in a cluster. */
import { checkValidatorSwarm } from "../../operator/api/validator-swarm.ts";
import { configMaps, pods, secrets, validatorSwarms } from "../../operator/kube/kinds.ts";
import type { StoredObject } from "../../operator/kube/object-types-and-accessors.ts";
import { type Holder, tlsSecretOf } from "../../operator/objects/names.ts";
import { type Failed, failed } from "../cluster/api-error-messages.ts";
import { listObjects } from "../cluster/api-reads.ts";
import { openPodDialer } from "../cluster/pod-dialer.ts";
import { instanceLabel, podsOf } from "../cluster/pods.ts";
import { findMissingRights, type Right } from "../cluster/rights.ts";
import type { ClusterAccess } from "../cluster/select-api-server.ts";
import { rpcEndpointOf } from "../cluster/validator-client.ts";
import { exitCodes } from "../output/exit-codes.ts";
import { type LiveObserver, observeSwarm } from "./observer.ts";

/** Forwarding is left to the dialer's probe, because the verbs that it needs depend on Kubernetes' version. */
const rightsToFollow = (swarm: string, holder: Holder): readonly Right[] => [
  ...[validatorSwarms, pods, configMaps].map((kind) => ({ verbs: ["list", "watch"], kind })),
  { verbs: ["get"], kind: pods, subresource: "portforward" },
  { verbs: ["get"], kind: secrets, name: tlsSecretOf(swarm, holder) },
];

/** `further` are the caller's own rights, so that the user learns of all missing ones at once. The caller closes it. */
export async function attachToSwarm(
  cluster: ClusterAccess,
  { status: _, ...object }: StoredObject,
  holder: Holder,
  further: readonly Right[] = [],
): Promise<{ readonly kind: "attached"; readonly observer: LiveObserver } | Failed> {
  const { name } = object.metadata;
  const checked = checkValidatorSwarm(object);
  if (checked.kind === "invalid")
    return failed(
      exitCodes.failed,
      `This release cannot read swarm ${name}. Use the plugin of the operator's release.`,
    );
  const missing = await findMissingRights(cluster, [...rightsToFollow(name, holder), ...further]);
  if (missing) return missing;
  const owned = await listObjects(cluster, pods, `${instanceLabel}=${name}`);
  if (owned.kind === "failed") return owned;
  const validators = podsOf(name, owned.objects, "validator");
  const dialer = await openPodDialer(cluster, { swarm: name, pods: validators, port: "rpc", holder });
  if (dialer.kind === "failed") return dialer;
  const dial = (pod: StoredObject) => {
    const endpoint = dialer.dial(pod, "rpc");
    return endpoint && rpcEndpointOf(endpoint);
  };
  const observer = observeSwarm({ api: cluster.api, namespace: cluster.namespace, swarm: checked.swarm, dial });
  await observer.synced;
  return { kind: "attached", observer };
}
