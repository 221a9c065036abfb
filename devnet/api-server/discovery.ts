/** Discovery: groups, versions, resources and health, which clients ask for first. */
import type { JsonObject } from "./json.ts";
import { serveOpenApi } from "./openapi.ts";
import type { Resource } from "./resources.ts";
import { notFound, ok, type Reply, statusError, unknownPath } from "./responses.ts";

const verbs = ["create", "delete", "get", "list", "patch", "update", "watch"];
const namespaceResource = {
  name: "namespaces",
  singularName: "namespace",
  namespaced: false,
  kind: "Namespace",
  verbs: ["get", "list"],
  shortNames: ["ns"],
};

/** Returns a discovery document; undefined for paths that are answered with the text `ok`. */
export function serveDiscovery(resources: readonly Resource[], path: string): Reply | undefined {
  const parts = path.split("/").filter((part) => part !== "");
  const groups = [...new Set(resources.map(({ kind }) => kind.group).filter((group) => group !== ""))];
  if (["/healthz", "/livez", "/readyz"].includes(path)) return undefined;
  const described = serveOpenApi(resources, path);
  if (described) return described;
  if (path === "/version") return ok({ major: "1", minor: "35", gitVersion: "v1.35.0-validator-swarm", platform: "" });
  if (path === "/api" || path === "/api/")
    return ok({ kind: "APIVersions", versions: ["v1"], serverAddressByClientCIDRs: [] });
  if (path === "/apis" || path === "/apis/")
    return ok({ kind: "APIGroupList", apiVersion: "v1", groups: groups.map((group) => groupOf(resources, group)) });
  if (parts[0] === "apis" && parts.length === 2 && groups.includes(parts[1]!))
    return ok({ kind: "APIGroup", apiVersion: "v1", ...groupOf(resources, parts[1]!) });
  const groupVersion = parts[0] === "api" ? parts[1] : parts.slice(1).join("/");
  const found = resources.filter(({ apiVersion }) => apiVersion === groupVersion);
  const isGroupVersionPath = parts[0] === "api" ? parts.length === 2 : parts[0] === "apis" && parts.length === 3;
  if (!isGroupVersionPath || found.length === 0) return unknownPath();
  const listed = [...(groupVersion === "v1" ? [namespaceResource] : []), ...found.flatMap(resourcesOf)];
  return ok({ kind: "APIResourceList", apiVersion: "v1", groupVersion: groupVersion ?? "", resources: listed });
}

function groupOf(resources: readonly Resource[], group: string): JsonObject {
  const versions = [...new Set(resources.filter(({ kind }) => kind.group === group).map(({ kind }) => kind.version))];
  const all = versions.map((version) => ({ groupVersion: `${group}/${version}`, version }));
  return { name: group, versions: all, preferredVersion: all[0]! };
}

function resourcesOf({ kind, singular, shortNames, categories, status, scale }: Resource): readonly JsonObject[] {
  const { plural: name, kind: type, namespaced } = kind;
  const subresourceEntry = (subresource: string, extra: JsonObject, allowed: readonly string[]): JsonObject => ({
    name: `${name}/${subresource}`,
    singularName: "",
    namespaced,
    kind: type,
    verbs: allowed,
    ...extra,
  });
  return [
    { name, singularName: singular, namespaced, kind: type, verbs, shortNames, categories },
    ...(status ? [subresourceEntry("status", {}, ["get", "patch", "update"])] : []),
    ...(scale
      ? [subresourceEntry("scale", { kind: "Scale", group: "autoscaling", version: "v1" }, ["get", "patch", "update"])]
      : []),
    ...(type === "Pod"
      ? [
          subresourceEntry("log", {}, ["get"]),
          subresourceEntry("eviction", { kind: "Eviction", group: "policy", version: "v1" }, ["create"]),
        ]
      : []),
  ];
}

/** Returns the namespaces, which cannot be changed. */
export function namespaceReply(namespaces: readonly string[], name: string): Reply {
  const object = (each: string): JsonObject => ({
    kind: "Namespace",
    apiVersion: "v1",
    metadata: { name: each, uid: `namespace-${each}`, resourceVersion: "1", creationTimestamp: null },
    status: { phase: "Active" },
  });
  const items = namespaces.map(object);
  if (name === "") return ok({ kind: "NamespaceList", apiVersion: "v1", metadata: { resourceVersion: "1" }, items });
  return namespaces.includes(name) ? ok(object(name)) : namespaceNotFound(name);
}

export const namespaceNotFound = (name: string) =>
  notFound({ group: "", plural: "namespaces", kind: "Namespace", name });

export const namespacesFixed = (namespaces: readonly string[]) =>
  statusError(405, "MethodNotAllowed", `the devnet's namespaces are fixed: use ${namespaces.join(" or ")}`);
