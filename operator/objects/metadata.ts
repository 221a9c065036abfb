/**
 * Metadata of the objects that the operator creates for a swarm. In rising precedence: `spec.inheritedMetadata`, what
 * the spec gives to this object alone, and the operator's own.
 */

import { isRecord, type KubeObject, type ObjectMeta, type StoredObject } from "../kube/object-types-and-accessors.ts";
import { controllerReference } from "../kube/owner-reference.ts";
import { givenNamesAnnotations, inheritedNamesAnnotations, isReservedKey, storageClassAnnotation } from "./names.ts";

type Values = Readonly<Record<string, string>>;
const fields = ["labels", "annotations"] as const;
type Field = (typeof fields)[number];

/** Labels and annotations that a spec gives to some of its objects, such as those of a pod template. */
export type GivenMetadata = { readonly [Name in Field]?: Values };

/** Metadata of an object in the swarm's namespace that may outlive the swarm. */
export function unownedMetadata(swarm: StoredObject, name: string, labels: Values) {
  const { namespace } = swarm.metadata;
  const inherited = userMetadata(swarm);
  return {
    name,
    ...(namespace === undefined ? {} : { namespace }),
    labels: { ...inherited.labels, ...labels },
    ...(isEmpty(inherited.annotations) ? {} : { annotations: inherited.annotations }),
  };
}

/** Metadata of an object in the swarm's namespace that is deleted with its owner. */
export function ownedMetadata(swarm: StoredObject, name: string, labels: Values, owner = swarm) {
  return { ...unownedMetadata(swarm, name, labels), ownerReferences: [controllerReference(owner)] };
}

/** Adds annotations to the inherited ones. */
export const annotated = (metadata: ObjectMeta, annotations: Values): ObjectMeta => ({
  ...metadata,
  annotations: { ...metadata.annotations, ...annotations },
});

/** Annotations with the StorageClass that a claim requests. Admission writes the default one into its spec. */
export const askedClassRecord = (storageClass: string | undefined): Values =>
  storageClass === undefined ? {} : { [storageClassAnnotation]: storageClass };

/** Adds the annotations that the spec gives to this object alone. */
export const withGivenAnnotations = (metadata: ObjectMeta, given: Values): ObjectMeta =>
  annotated(metadata, unreserved(given));

/**
 * Returns all that users add to an object. Further annotations list the names, so that a later reconcile can tell what
 * the spec has dropped from what other programs have added.
 */
export function userMetadata(swarm: StoredObject, given: GivenMetadata = {}): Record<Field, Values> {
  const values = { labels: {}, annotations: {} };
  const lists: Record<string, string> = {};
  for (const field of fields) {
    const inherited = inheritedOf(swarm, field);
    const own = unreserved(given[field]);
    values[field] = { ...inherited, ...own };
    if (!isEmpty(inherited)) lists[inheritedNamesAnnotations[field]] = namesIn(inherited);
    if (given[field]) lists[givenNamesAnnotations[field]] = namesIn(own);
  }
  return { labels: values.labels, annotations: { ...values.annotations, ...lists } };
}

/**
 * Returns the merge patch of `metadata` that gives an existing object what users want it to have now; undefined when it
 * has that. Without `given`, the object keeps what the spec gave to it alone.
 */
export function userMetadataPatch(swarm: StoredObject, object: KubeObject, given = givenTo(object)) {
  const wanted = userMetadata(swarm, given);
  const patchOf = (field: Field, lists: readonly string[]) => {
    const present = object.metadata[field] ?? {};
    const earlier = [inheritedNamesAnnotations, givenNamesAnnotations].flatMap((list) => listed(object, list[field]));
    const dropped = [...earlier, ...lists].filter((name) => name in present && !(name in wanted[field]));
    const changed = Object.entries(wanted[field]).filter(([name, value]) => present[name] !== value);
    return Object.fromEntries([...dropped.map((name) => [name, null] as const), ...changed]);
  };
  const labels = patchOf("labels", []);
  const annotations = patchOf("annotations", Object.values(inheritedNamesAnnotations));
  return isEmpty(labels) && isEmpty(annotations) ? undefined : { labels, annotations };
}

/** Returns the merge patch of `metadata` that removes what `known` has inherited and `wanted` lacks; or undefined. */
export function droppedMetadataPatch(known: KubeObject, wanted: KubeObject) {
  const patchOf = (field: Field, lists: readonly string[]) => {
    const dropped = [...listed(known, inheritedNamesAnnotations[field]), ...lists].filter(
      (name) => known.metadata[field]?.[name] !== undefined && wanted.metadata[field]?.[name] === undefined,
    );
    return Object.fromEntries(dropped.map((name) => [name, null]));
  };
  const labels = patchOf("labels", []);
  const annotations = patchOf("annotations", Object.values(inheritedNamesAnnotations));
  return isEmpty(labels) && isEmpty(annotations) ? undefined : { labels, annotations };
}

function givenTo(object: KubeObject): GivenMetadata {
  const given = fields
    .filter((field) => object.metadata.annotations?.[givenNamesAnnotations[field]] !== undefined)
    .map((field) => {
      const names = listed(object, givenNamesAnnotations[field]);
      return [field, Object.fromEntries(names.map((name) => [name, object.metadata[field]?.[name] ?? ""]))];
    });
  return Object.fromEntries(given);
}

/** Whoever edits the list cannot make the operator remove a label of its own. */
const listed = ({ metadata }: KubeObject, list: string): readonly string[] =>
  (metadata.annotations?.[list] ?? "").split(" ").filter((name) => name !== "" && !isReservedKey(name));

/** Reads the stored swarm, so that objects of an earlier revision get the present values too. */
function inheritedOf({ spec }: StoredObject, field: Field): Values {
  const inherited = isRecord(spec) ? spec["inheritedMetadata"] : undefined;
  return unreserved(isRecord(inherited) ? inherited[field] : undefined);
}

function unreserved(values: unknown): Values {
  const entries = Object.entries(isRecord(values) ? values : {});
  return Object.fromEntries(
    entries.flatMap(([name, value]) => (typeof value === "string" && !isReservedKey(name) ? [[name, value]] : [])),
  );
}

const namesIn = (values: Values) => Object.keys(values).sort().join(" ");
const isEmpty = (values: object) => Object.keys(values).length === 0;
