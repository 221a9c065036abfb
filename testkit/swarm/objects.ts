/** The Kubernetes objects beside a swarm, as its administrator reads and writes them. */
import type { EmbeddedCluster } from "../../devnet/embedded-cluster.ts";
import { pods, secrets } from "../../operator/kube/kinds.ts";
import { type Kind, pathOf, type StoredObject, textAt } from "../../operator/kube/object-types-and-accessors.ts";
import { type Component, componentOf } from "../../operator/objects/names.ts";

export type Objects = ReturnType<typeof objectsOf>;

/** Every function rejects if the API server refuses it. */
export function objectsOf({ api, namespace }: Pick<EmbeddedCluster, "api" | "namespace">) {
  async function send(
    method: "GET" | "POST" | "PATCH" | "DELETE",
    kind: Kind,
    name?: string,
    value?: object,
    subresource = "",
  ) {
    const type = method === "PATCH" ? "application/merge-patch+json" : "application/json";
    const answer = await api("test").request({
      method,
      path: pathOf(kind, namespace, name) + subresource,
      ...(value && { body: { type, value } }),
      signal: new AbortController().signal,
      deadlineMs: 60_000,
    });
    if (answer.kind === "failed") throw new Error(answer.failure.message);
    return answer.body as StoredObject;
  }
  function create(kind: Kind, name: string, fields: object): Promise<StoredObject> {
    const apiVersion = kind.group ? `${kind.group}/${kind.version}` : kind.version;
    return send("POST", kind, undefined, { apiVersion, kind: kind.kind, metadata: { name }, ...fields });
  }
  return {
    create,
    get: (kind: Kind, name: string) => send("GET", kind, name),
    patch: (kind: Kind, name: string, mergePatch: object) => send("PATCH", kind, name, mergePatch),
    delete: (kind: Kind, name: string) => send("DELETE", kind, name),
    /** As a drain does, so disruption budgets may refuse it. */
    evict: (name: string) =>
      send("POST", pods, name, { apiVersion: "policy/v1", kind: "Eviction", metadata: { name } }, "/eviction"),
    async list(kind: Kind, component?: Component): Promise<StoredObject[]> {
      const items = (await send("GET", kind))["items"] as StoredObject[];
      return items.filter((object) => !component || componentOf(object) === component);
    },
    /** `stringData`: texts by key. */
    createSecret: (name: string, stringData: object) => create(secrets, name, { stringData }),
    /** Returns the text under one key of a Secret or ConfigMap. */
    async read(kind: Kind, name: string, key: string): Promise<string> {
      const text = textAt((await send("GET", kind, name))["data"], key);
      return kind === secrets ? Buffer.from(text, "base64").toString() : text;
    },
  };
}
