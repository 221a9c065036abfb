/** Scope of a controller: the whole cluster, or some namespaces, in which case it needs permissions only there. */
import type { Kind } from "./object-types-and-accessors.ts";

export type Scope =
  { readonly kind: "cluster" } | { readonly kind: "namespaces"; readonly namespaces: readonly string[] };

/**
 * Parses a comma-separated list of namespaces from an environment variable; an empty one means the whole cluster.
 * Duplicates are dropped. Names must be RFC 1123 labels, because they become parts of URL paths.
 */
export function parseScope(text: string): Scope | { readonly kind: "invalid"; readonly message: string } {
  const namespaces = [...new Set(text.split(",").map((name) => name.trim()))].filter((name) => name !== "");
  const wrong = namespaces.find((name) => !/^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/.test(name));
  if (wrong !== undefined)
    return {
      kind: "invalid",
      message: `"${wrong.slice(0, 80)}" is no namespace: use lower-case letters, digits and "-"`,
    };
  return namespaces.length === 0 ? { kind: "cluster" } : { kind: "namespaces", namespaces };
}

/**
 * Returns the collections to watch for a kind: one per namespace, or a single one for the whole cluster, written as
 * undefined. Cluster-scoped kinds always have a single one.
 */
export function collectionsOf(kind: Kind, scope: Scope): readonly (string | undefined)[] {
  return scope.kind === "cluster" || !kind.namespaced ? [undefined] : scope.namespaces;
}
