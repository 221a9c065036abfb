/** Creates and deletes objects on the devnet's API server. */
import type { Devnet } from "../../devnet/devnet.ts";
import type { ApiRequest } from "../../operator/kube/api-client.ts";
import { apiVersionOf, type Kind, pathOf } from "../../operator/kube/objects.ts";

const { signal } = new AbortController();
const deadlineMs = 10_000;

async function sendRequest(devnet: Devnet, request: Pick<ApiRequest, "method" | "path" | "body">): Promise<void> {
  const answer = await devnet.cluster.api("e2e").request({ ...request, signal, deadlineMs });
  if (answer.kind === "failed") throw new Error(answer.failure.message);
}

/** Creates an object in the devnet's namespace. */
export function createObject(devnet: Devnet, kind: Kind, name: string, rest: object): Promise<void> {
  const { namespace } = devnet.cluster;
  const value = { apiVersion: apiVersionOf(kind), kind: kind.kind, metadata: { name, namespace }, ...rest };
  return sendRequest(devnet, {
    method: "POST",
    path: pathOf(kind, namespace),
    body: { type: "application/json", value },
  });
}

export function deleteObject(devnet: Devnet, kind: Kind, name: string): Promise<void> {
  return sendRequest(devnet, { method: "DELETE", path: pathOf(kind, devnet.cluster.namespace, name) });
}
