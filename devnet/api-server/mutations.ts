/**
 * Decides a write: the next state of one object, or a refusal. Pure except for names, uids and the time. The caller
 * stores the result, or drops it in a dry run.
 */
import { randomBytes, randomUUID } from "node:crypto";
import { pruneUnknownFields } from "./admission.ts";
import { isObject, type JsonObject, mergePatch, objectAt, sameJson, stringAt, without } from "./json.ts";
import {
  conflictCause,
  type FieldManager,
  type FieldOwners,
  findConflicts,
  isOwnable,
  ownedBy,
  ownersAfterApply,
  ownersAfterUpdate,
} from "./managed-fields.ts";
import { finalizersOf, formatTimestamp, keepSystemFields, sameSpec, validateMetadata } from "./metadata.ts";
import { objectRefOf, type Resource } from "./resources.ts";
import {
  alreadyExists,
  badRequest,
  type Cause,
  conflict,
  invalid,
  invalidValue,
  notFound,
  type Reply,
} from "./responses.ts";
import type { Draft, Entry } from "./store.ts";
import {
  fieldsOf,
  findDuplicateEntry,
  formatPath,
  isBelow,
  mergeApplied,
  type Path,
  strategicPatch,
  withoutFields,
} from "./structured-merge.ts";

/** The decision on a write. */
export type WriteDecision =
  | { readonly kind: "put"; readonly draft: Draft; readonly created: boolean }
  | { readonly kind: "remove"; readonly by: "write" | "deletion"; readonly draft: Draft }
  /** The object stays the same; its owners may change. */
  | { readonly kind: "same"; readonly entry: Entry }
  | { readonly kind: "refused"; readonly reply: Reply };

export interface Target {
  readonly resource: Resource;
  readonly namespace: string;
  /** "" when the path has none. */
  readonly name: string;
}

export interface WriteContext {
  readonly manager: string;
  /** "" for the object itself. */
  readonly subresource: string;
  /** Unknown fields are refused instead of dropped. */
  readonly strict: boolean;
  readonly nowMs: number;
}

const refused = (reply: Reply): WriteDecision => ({ kind: "refused", reply });
const modifiedMessage = "the object has been modified; please apply your changes to the latest version and try again";

function fieldManagerOf(
  { resource }: Target,
  { manager, subresource, nowMs }: WriteContext,
  operation: FieldManager["operation"],
): FieldManager {
  return { manager, operation, subresource, apiVersion: resource.apiVersion, time: formatTimestamp(nowMs) };
}

/** Rejects a body whose kind, name or namespace does not match the path. */
function checkMatchesPath({ resource, namespace, name }: Target, body: JsonObject): Reply | undefined {
  const { apiVersion, kind } = body;
  if (
    (apiVersion !== undefined && apiVersion !== resource.apiVersion) ||
    (kind !== undefined && kind !== resource.kind.kind)
  )
    return badRequest(
      `the object provided is ${String(apiVersion)} ${String(kind)}, and the path is for ${resource.apiVersion} ${resource.kind.kind}`,
    );
  if (body["metadata"] !== undefined && !isObject(body["metadata"])) return badRequest("metadata is no object");
  const metadata = objectAt(body, "metadata");
  const [given, givenNamespace] = [stringAt(metadata, "name"), stringAt(metadata, "namespace")];
  if (name !== "" && given !== "" && given !== name)
    return badRequest(`the name of the object (${given}) does not match the name on the URL (${name})`);
  if (givenNamespace !== "" && givenNamespace !== namespace)
    return badRequest(
      `the namespace of the object (${givenNamespace}) does not match the namespace on the request (${namespace})`,
    );
  return undefined;
}

/** Checks `uid` and `resourceVersion` in the metadata of a write, which are preconditions. */
export function checkPreconditions(entry: Entry, expected: JsonObject): Reply | undefined {
  const ref = objectRefOf(entry.resource, entry.name);
  const [uid, version] = [stringAt(expected, "uid"), stringAt(expected, "resourceVersion")];
  if (uid !== "" && uid !== entry.uid)
    return conflict(ref, `Precondition failed: UID in precondition: ${uid}, UID in object meta: ${entry.uid}`);
  if (version !== "" && version !== String(entry.version)) return conflict(ref, modifiedMessage);
  return undefined;
}

/** Checks the preconditions of a patch. A different uid is refused as an attempt to change the field. */
function checkPatchPreconditions(entry: Entry, expected: JsonObject): Reply | undefined {
  const uid = stringAt(expected, "uid");
  if (uid === "" || uid === entry.uid) return checkPreconditions(entry, expected);
  return invalid(objectRefOf(entry.resource, entry.name), [invalidValue("metadata.uid", uid, "field is immutable")]);
}

/** Refuses or drops unknown fields. */
function checkUnknownFields({ resource }: Target, object: JsonObject, { strict }: WriteContext): AdmittedObject {
  if (!resource.schema) return { kind: "admitted", object };
  const { object: pruned, unknown } = pruneUnknownFields(resource.schema, object);
  if (unknown.length === 0 || !strict) return { kind: "admitted", object: pruned };
  const { kind, version } = resource.kind;
  const list = unknown.map((field) => `unknown field "${field}"`).join(", ");
  return {
    kind: "refused",
    reply: badRequest(`${kind} in version "${version}" cannot be handled as a ${kind}: strict decoding error: ${list}`),
  };
}

export function decideCreate(
  target: Target,
  body: JsonObject,
  context: WriteContext,
  existing: (name: string) => Entry | undefined,
  operation: FieldManager["operation"] = "Update",
): WriteDecision {
  const { resource, namespace } = target;
  const refusal = checkMatchesPath(target, body);
  if (refusal) return refused(refusal);
  const given = objectAt(body, "metadata");
  const prefix = stringAt(given, "generateName");
  const name =
    target.name || stringAt(given, "name") || (prefix === "" ? "" : `${prefix}${randomBytes(3).toString("hex")}`);
  const ref = objectRefOf(resource, name);
  if (existing(name)) return refused(alreadyExists(ref));
  if (stringAt(given, "resourceVersion") !== "")
    return refused(badRequest("resourceVersion should not be set on objects to be created"));

  const metadata = keepSystemFields(given, {
    name,
    ...(namespace === "" ? {} : { namespace }),
    ...(prefix === "" ? {} : { generateName: prefix }),
    uid: randomUUID(),
    ...(resource.generation ? { generation: 1 } : {}),
    creationTimestamp: formatTimestamp(context.nowMs),
  });
  const { status: _, ...bare } = body;
  const kept = resource.status && !resource.statusAtCreation ? bare : body;
  const first = resource.initialStatus ? { ...kept, status: resource.initialStatus } : kept;
  const complete = { ...first, apiVersion: resource.apiVersion, kind: resource.kind.kind, metadata };
  const object = checkUnknownFields(target, complete, context);
  if (object.kind === "refused") return object;
  const admitted = admitObject(resource, name, object.object);
  if (admitted.kind === "refused") return admitted;
  // Defaults and server-set fields have no owner.
  const paths = [...fieldsOf(kept, resource.mergeSchema).keys()].filter(isOwnable);
  const owners = ownersAfterApply([], fieldManagerOf(target, context, operation), paths, new Set());
  return { kind: "put", created: true, draft: { resource, namespace, name, object: admitted.object, owners } };
}

type AdmittedObject =
  { readonly kind: "admitted"; readonly object: JsonObject } | (WriteDecision & { readonly kind: "refused" });

function validateUniqueEntries({ mergeSchema }: Resource, object: JsonObject): readonly Cause[] {
  const duplicate = findDuplicateEntry(object, mergeSchema);
  if (duplicate === undefined) return [];
  return [{ reason: "FieldValueDuplicate", field: formatPath(duplicate).slice(1), message: "Duplicate value" }];
}

function admitObject(resource: Resource, name: string, object: JsonObject, old?: JsonObject): AdmittedObject {
  const causes = [...validateMetadata(resource, object, old), ...validateUniqueEntries(resource, object)];
  const admitted = resource.admission(object, old);
  if (admitted.kind === "invalid") causes.push(...admitted.causes);
  if (causes.length > 0) return { kind: "refused", reply: invalid(objectRefOf(resource, name), causes) };
  return { kind: "admitted", object: admitted.kind === "ok" ? admitted.object : object };
}

/** Replaces the whole state of an object (PUT). */
export function decideReplace(
  target: Target,
  entry: Entry | undefined,
  body: JsonObject,
  context: WriteContext,
): WriteDecision {
  const { resource, name } = target;
  const refusal = checkMatchesPath(target, body);
  if (refusal) return refused(refusal);
  const metadata = objectAt(body, "metadata");
  const hasVersion = stringAt(metadata, "resourceVersion") !== "";
  if (!entry && !hasVersion && resource.createsOnUpdate) return decideCreate(target, body, context, () => undefined);
  if (!entry) return refused(notFound(objectRefOf(resource, name)));
  if (resource.versionedUpdates && !hasVersion) {
    const cause = invalidValue("metadata.resourceVersion", 0, "must be specified for an update");
    return refused(invalid(objectRefOf(resource, name), [cause]));
  }
  const outdated = checkPreconditions(entry, metadata);
  return outdated ? refused(outdated) : decideUpdate(target, entry, body, context);
}

export type PatchKind = "merge" | "strategic";

export function decidePatch(
  target: Target,
  entry: Entry | undefined,
  body: JsonObject,
  kind: PatchKind,
  context: WriteContext,
): WriteDecision {
  const { resource, name } = target;
  if (!entry) return refused(notFound(objectRefOf(resource, name)));
  const refusal = checkMatchesPath(target, body) ?? checkPatchPreconditions(entry, objectAt(body, "metadata"));
  if (refusal) return refused(refusal);
  const next =
    kind === "merge" ? mergePatch(entry.object, body) : strategicPatch(entry.object, body, resource.mergeSchema);
  return isObject(next)
    ? decideUpdate(target, entry, next, context)
    : refused(badRequest("the patch leaves no object"));
}

/** Changes an object by any write other than apply. */
function decideUpdate(target: Target, entry: Entry, next: JsonObject, context: WriteContext): WriteDecision {
  const given = checkUnknownFields(target, next, context);
  if (given.kind === "refused") return given;
  const object = restrictToSubresource(entry, given.object, context);
  const { mergeSchema } = target.resource;
  const writer = fieldManagerOf(target, context, "Update");
  return decideChange(entry, object, (stored) =>
    ownersAfterUpdate(entry.owners, writer, fieldsOf(entry.object, mergeSchema), fieldsOf(stored, mergeSchema)),
  );
}

/** Keeps the part that the path does not address: the status, or everything else. */
function restrictToSubresource(
  { resource, object: old }: Entry,
  next: JsonObject,
  { subresource }: WriteContext,
): JsonObject {
  if (subresource === "status") {
    const { status } = next;
    return status === undefined ? without(old, "status") : { ...old, status };
  }
  if (!resource.status) return next;
  const { status } = old;
  return status === undefined ? without(next, "status") : { ...next, status };
}

/** Server-side apply. */
export function decideApply(
  target: Target,
  entry: Entry | undefined,
  body: JsonObject,
  context: WriteContext & { readonly force: boolean },
): WriteDecision {
  const { resource, name } = target;
  const { mergeSchema } = resource;
  const ref = objectRefOf(resource, name);
  const metadata = objectAt(body, "metadata");
  if (body["apiVersion"] === undefined || body["kind"] === undefined)
    return refused(badRequest("apiVersion and kind must be set in an applied object"));
  const refusal = checkMatchesPath(target, body);
  if (refusal) return refused(refusal);
  if (metadata["managedFields"] !== undefined && metadata["managedFields"] !== null)
    return refused(badRequest("metadata.managedFields must be nil"));
  const duplicates = validateUniqueEntries(resource, body);
  if (duplicates.length > 0) return refused(invalid(ref, duplicates));
  if (!entry) {
    const uid = stringAt(metadata, "uid");
    if (context.subresource !== "") return refused(notFound(ref));
    if (uid !== "")
      return refused(
        conflict(ref, `uid mismatch: the provided object specified uid ${uid}, and no existing object was found`),
      );
    if (stringAt(metadata, "resourceVersion") !== "") return refused(conflict(ref, modifiedMessage));
    return decideCreate(target, body, context, () => undefined, "Apply");
  }
  const outdated = checkPatchPreconditions(entry, metadata);
  if (outdated) return refused(outdated);

  const checked = checkUnknownFields(target, body, context);
  if (checked.kind === "refused") return checked;
  const given = checked.object;
  const isAddressed = (path: Path) =>
    isOwnable(path) && (!resource.status || isBelow(path, "status") === (context.subresource === "status"));
  const wanted = new Map([...fieldsOf(given, mergeSchema)].filter(([path]) => isAddressed(path)));
  const current = fieldsOf(entry.object, mergeSchema);
  const writer = fieldManagerOf(target, context, "Apply");
  const conflicts = context.force ? [] : findConflicts(wanted, current, entry.owners, writer);
  if (conflicts.length > 0) {
    const causes = conflicts.map(conflictCause);
    const plural = causes.length === 1 ? "conflict" : "conflicts";
    const texts = causes.map((cause) => `${stringAt(cause, "message")}: ${stringAt(cause, "field")}`);
    const reply = conflict(ref, `Apply failed with ${causes.length} ${plural}: ${texts.join("; ")}`, causes);
    return refused(reply);
  }
  const forced = new Set(
    context.force
      ? [...wanted].filter(([path, value]) => !sameJson(current.get(path), value)).map(([path]) => path)
      : [],
  );
  const before = ownedBy(entry.owners, writer);
  const owners = ownersAfterApply(entry.owners, writer, wanted.keys(), forced);

  const dropped = [...before].filter((path) => !wanted.has(path) && !owners.some(({ paths }) => paths.has(path)));
  const next = withoutFields(entry.object, new Set(dropped), mergeSchema);
  const merged = mergeApplied(next, restrictApplyToSubresource(given, context, resource), mergeSchema);
  return decideChange(entry, isObject(merged) ? merged : next, () =>
    sameOwners(owners, entry.owners) ? entry.owners : owners,
  );
}

/** Returns the part of an applied object that the path addresses. */
function restrictApplyToSubresource(given: JsonObject, { subresource }: WriteContext, resource: Resource): JsonObject {
  if (subresource === "status") return given["status"] === undefined ? {} : { status: given["status"] };
  return resource.status ? without(given, "status") : given;
}

function sameOwners(a: FieldOwners, b: FieldOwners): boolean {
  return a.length === b.length && a.every((owner) => b.includes(owner));
}

/** Decides whether a new state is a change, a no-op, or the deletion of an object that lost its last finalizer. */
function decideChange(entry: Entry, next: JsonObject, ownersOf: (stored: JsonObject) => FieldOwners): WriteDecision {
  const { resource, namespace, name, object: old } = entry;
  const metadata = keepSystemFields(objectAt(next, "metadata"), objectAt(old, "metadata"));
  const complete = { ...next, apiVersion: resource.apiVersion, kind: resource.kind.kind, metadata };
  const admitted = admitObject(resource, name, complete, old);
  if (admitted.kind === "refused") return admitted;
  let { object } = admitted;
  const owners = ownersOf(object);
  const draft = (): Draft => ({ resource, namespace, name, object, owners });
  if (isRemovable(object)) return { kind: "remove", by: "write", draft: draft() };
  if (sameJson(object, old))
    return owners === entry.owners ? { kind: "same", entry } : { kind: "put", created: false, draft: draft() };
  if (resource.generation && !sameSpec(object, old)) {
    const generation = Number(objectAt(old, "metadata")["generation"] ?? 0) + 1;
    object = { ...object, metadata: { ...objectAt(object, "metadata"), generation } };
  }
  return { kind: "put", created: false, draft: draft() };
}

/** True for a deleted object that neither a finalizer nor the kubelet's grace period holds any more. */
function isRemovable(object: JsonObject): boolean {
  const metadata = objectAt(object, "metadata");
  if (metadata["deletionTimestamp"] === undefined || finalizersOf(object).length > 0) return false;
  return Number(metadata["deletionGracePeriodSeconds"] ?? 0) === 0;
}

export interface DeleteOptions {
  readonly preconditions: JsonObject;
  readonly propagation: "Background" | "Foreground" | "Orphan";
  /** Grace period in seconds; undefined: as the object says. */
  readonly grace: number | undefined;
  readonly nowMs: number;
}

/** Finalizers that select the garbage collector's propagation policy. */
export const collectorFinalizers = { Foreground: "foregroundDeletion", Orphan: "orphan" } as const;

export function decideDelete(target: Target, entry: Entry | undefined, options: DeleteOptions): WriteDecision {
  const { resource, namespace, name } = target;
  if (!entry) return refused(notFound(objectRefOf(resource, name)));
  const outdated = checkPreconditions(entry, options.preconditions);
  if (outdated) return refused(outdated);
  const { object: old, owners } = entry;
  const metadata = objectAt(old, "metadata");
  const collector = options.propagation === "Background" ? [] : [collectorFinalizers[options.propagation]];
  const finalizers = [...new Set([...finalizersOf(old), ...collector])];
  const terminating = metadata["deletionTimestamp"] !== undefined;
  const grace = gracePeriodSecondsOf(resource, old, options.grace);
  const before = Number(metadata["deletionGracePeriodSeconds"] ?? grace);
  // A running grace period can only be shortened.
  const left = terminating ? Math.min(before, grace) : grace;
  if (left === 0 && finalizers.length === 0)
    return { kind: "remove", by: "deletion", draft: { resource, namespace, name, object: old, owners } };
  if (terminating && left === before && finalizers.length === finalizersOf(old).length) return { kind: "same", entry };
  const generation = metadata["generation"];
  const next = {
    ...metadata,
    ...(finalizers.length === 0 ? {} : { finalizers }),
    deletionTimestamp:
      terminating && left === before ? metadata["deletionTimestamp"]! : formatTimestamp(options.nowMs + left * 1_000),
    deletionGracePeriodSeconds: left,
    ...(typeof generation === "number" && !terminating ? { generation: generation + 1 } : {}),
  };
  const object = { ...old, metadata: next };
  return { kind: "put", created: false, draft: { resource, namespace, name, object, owners } };
}

/** Returns the grace period in seconds. Only pods with a node that have not ended need one. */
function gracePeriodSecondsOf({ graceful }: Resource, object: JsonObject, requested: number | undefined): number {
  if (!graceful) return 0;
  const spec = objectAt(object, "spec");
  const phase = stringAt(objectAt(object, "status"), "phase");
  if (stringAt(spec, "nodeName") === "" || phase === "Succeeded" || phase === "Failed") return 0;
  const own = spec["terminationGracePeriodSeconds"];
  return Math.max(0, requested ?? (typeof own === "number" ? own : 30));
}
