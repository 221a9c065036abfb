/** Types and readers for Kubernetes objects: the metadata is typed, everything else stays unknown. */

export type JsonRecord = Readonly<Record<string, unknown>>;

/**
 * Kubernetes resource type, e.g. `{ group: "coordination.k8s.io", version: "v1", plural: "leases", kind: "Lease",
 * namespaced: true }`.
 */
export interface Kind {
  /** API group; "" for the core group. */
  readonly group: string;
  readonly version: string;
  /** Plural name, as in the URL path. */
  readonly plural: string;
  readonly kind: string;
  readonly namespaced: boolean;
  /** Whether `readObject` keeps the objects' managed fields, except those of the status. */
  readonly keepsManagers?: boolean;
}

export interface OwnerReference {
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
  readonly uid: string;
  readonly controller?: boolean;
  readonly blockOwnerDeletion?: boolean;
}

export interface ObjectMeta {
  readonly name: string;
  /** Undefined for cluster-scoped objects. */
  readonly namespace?: string;
  readonly uid?: string;
  /** Opaque version, compared only for equality, except by `isOlder` in `list-watch.ts`. */
  readonly resourceVersion?: string;
  readonly generation?: number;
  readonly creationTimestamp?: string;
  /** Set when the object was deleted but finalizers still keep it. */
  readonly deletionTimestamp?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly finalizers?: readonly string[];
  readonly ownerReferences?: readonly OwnerReference[];
  /** Only of kinds that keep it; as the server wrote it. */
  readonly managedFields?: readonly unknown[];
}

export interface KubeObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: ObjectMeta;
  /** Further fields such as `spec`, `status` and `data`; the caller's schema checks them. */
  readonly [field: string]: unknown;
}

/** Object as stored by a server, with a uid and a resourceVersion. */
export interface StoredObject extends KubeObject {
  readonly metadata: ObjectMeta & { readonly uid: string; readonly resourceVersion: string };
}

/** `namespace/name`, or `name` for cluster-scoped objects; it identifies an object in stores and queues. */
export type ObjectId = string;

export const objectId = (namespace: string | undefined, name: string): ObjectId =>
  namespace === undefined ? name : `${namespace}/${name}`;

export function idOf({ metadata }: { readonly metadata: Pick<ObjectMeta, "name" | "namespace"> }): ObjectId {
  return objectId(metadata.namespace, metadata.name);
}

export function apiVersionOf({ group, version }: Kind): string {
  return group === "" ? version : `${group}/${version}`;
}

/** Subresource in the URL path below an object. */
export type Subresource = "status" | "scale" | "log" | "resize" | "portforward" | "exec";

/** Returns the URL path of a collection, of an object when `name` is given, or of its subresource. */
export function pathOf(kind: Kind, namespace?: string, name?: string, subresource?: Subresource): string {
  const parts = [
    kind.group === "" ? `/api/${kind.version}` : `/apis/${kind.group}/${kind.version}`,
    ...(namespace === undefined ? [] : ["namespaces", encodeURIComponent(namespace)]),
    kind.plural,
    ...(name === undefined ? [] : [encodeURIComponent(name)]),
    ...(subresource === undefined ? [] : [subresource]),
  ];
  return parts.join("/");
}

export function isRecord(value: unknown): value is JsonRecord {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** Returns the string in a field, or "" when there is none. */
export function textAt(value: unknown, field: string): string {
  const text = isRecord(value) ? value[field] : undefined;
  return typeof text === "string" ? text : "";
}

/** Returns the number in a field, or undefined when there is none. */
export function numberAt(value: unknown, field: string): number | undefined {
  const number = isRecord(value) ? value[field] : undefined;
  return typeof number === "number" ? number : undefined;
}

/** Returns the array in a field, or an empty one. */
export function arrayAt(value: unknown, field: string): readonly unknown[] {
  const array = isRecord(value) ? value[field] : undefined;
  return Array.isArray(array) ? array : [];
}

/**
 * Reads a stored object from a server's JSON; undefined when its name, uid or resourceVersion is missing, or other
 * metadata is malformed. The type comes from `kind`, because items of lists do not carry theirs. Most kinds lose their
 * `managedFields`, which are often half of an object.
 */
export function readObject(kind: Kind, value: unknown): StoredObject | undefined {
  if (!isRecord(value) || !isRecord(value["metadata"])) return undefined;
  const { managedFields, ...rest } = value["metadata"];
  const managers = kind.keepsManagers && Array.isArray(managedFields) ? managedFields : [];
  const kept = managers.filter((entry) => textAt(entry, "subresource") !== "status");
  const metadata = kept.length > 0 ? { ...rest, managedFields: kept } : rest;
  if (!isStoredMeta(metadata)) return undefined;
  return { ...value, apiVersion: apiVersionOf(kind), kind: kind.kind, metadata };
}

function isStoredMeta(metadata: JsonRecord): metadata is JsonRecord & StoredObject["metadata"] {
  const filled = (field: string) => textAt(metadata, field) !== "";
  const optional = (field: string, type: string) => metadata[field] === undefined || typeof metadata[field] === type;
  const texts = (field: string) => arrayAt(metadata, field).every((entry) => typeof entry === "string");
  const records = (field: string) => arrayAt(metadata, field).every(isRecord);
  const map = (field: string) =>
    metadata[field] === undefined ||
    (isRecord(metadata[field]) && Object.values(metadata[field]).every((entry) => typeof entry === "string"));
  return (
    ["name", "uid", "resourceVersion"].every(filled) &&
    ["namespace", "deletionTimestamp", "creationTimestamp"].every((field) => optional(field, "string")) &&
    optional("generation", "number") &&
    ["labels", "annotations"].every(map) &&
    texts("finalizers") &&
    records("ownerReferences")
  );
}
