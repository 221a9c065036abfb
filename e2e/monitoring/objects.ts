/** Creates and deletes objects as a person does with kubectl. */
import type { Fleet } from "../../devnet/fleet.ts";
import type { ApiRequest } from "../../operator/kube/api-client.ts";
import { apiVersionOf, type Kind, pathOf } from "../../operator/kube/objects.ts";

const { signal } = new AbortController();
const deadlineMs = 10_000;

async function ask(fleet: Fleet, request: Pick<ApiRequest, "method" | "path" | "body">): Promise<void> {
  const answer = await fleet.world.api("e2e").request({ ...request, signal, deadlineMs });
  if (answer.kind === "failed") throw new Error(answer.failure.message);
}

/** Creates an object in the fleet's namespace. */
export function create(fleet: Fleet, kind: Kind, name: string, rest: object): Promise<void> {
  const { namespace } = fleet.world;
  const value = { apiVersion: apiVersionOf(kind), kind: kind.kind, metadata: { name, namespace }, ...rest };
  return ask(fleet, { method: "POST", path: pathOf(kind, namespace), body: { type: "application/json", value } });
}

export function remove(fleet: Fleet, kind: Kind, name: string): Promise<void> {
  return ask(fleet, { method: "DELETE", path: pathOf(kind, fleet.world.namespace, name) });
}
