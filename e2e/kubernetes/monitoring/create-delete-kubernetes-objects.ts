/** Creates and deletes objects on the devnet's API server. */
import type { Devnet } from "../../../devnet/devnet.ts";
import type { ApiRequest } from "../../../operator/kube/api-client.ts";
import { apiVersionOf, type Kind, pathOf } from "../../../operator/kube/object-types-and-accessors.ts";

type Cluster = Devnet["cluster"];

const { signal } = new AbortController();
const deadlineMs = 10_000;

async function sendRequest(cluster: Cluster, request: Pick<ApiRequest, "method" | "path" | "body">): Promise<void> {
  const answer = await cluster.api("e2e").request({ ...request, signal, deadlineMs });
  if (answer.kind === "failed") throw new Error(answer.failure.message);
}

/** Creates an object in the devnet's namespace. */
export function createObject(cluster: Cluster, kind: Kind, name: string, rest: object): Promise<void> {
  const { namespace } = cluster;
  const value = { apiVersion: apiVersionOf(kind), kind: kind.kind, metadata: { name, namespace }, ...rest };
  return sendRequest(cluster, {
    method: "POST",
    path: pathOf(kind, namespace),
    body: { type: "application/json", value },
  });
}

export function deleteObject(cluster: Cluster, kind: Kind, name: string): Promise<void> {
  return sendRequest(cluster, { method: "DELETE", path: pathOf(kind, cluster.namespace, name) });
}
