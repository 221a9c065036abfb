/** Resource types, by their names in paths and stored records. */
import { apiVersionOf } from "../../operator/kube/object-types-and-accessors.ts";
import type { ObjectRef } from "./responses.ts";
import type { ServedKind } from "./served-kinds.ts";

export interface Resource extends ServedKind {
  /** `group/version/plural`. */
  readonly id: string;
  readonly apiVersion: string;
}

export function resourceOf(served: ServedKind): Resource {
  const { group, version, plural } = served.kind;
  return { ...served, id: `${group}/${version}/${plural}`, apiVersion: apiVersionOf(served.kind) };
}

/** Identifies an object in error responses. */
export function objectRefOf({ kind }: Resource, name: string): ObjectRef {
  return { group: kind.group, plural: kind.plural, kind: kind.kind, name };
}
