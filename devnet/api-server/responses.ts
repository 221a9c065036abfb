/** Responses of the API server: a status code and a body. Errors use kube-apiserver's wording. */
import type { Json, JsonObject } from "./json.ts";

export interface Reply {
  readonly status: number;
  readonly body: JsonObject;
}

/** One validation error. `message` is as kube-apiserver writes it, e.g. `Invalid value: 3: too few.` */
export interface Cause {
  readonly reason: string;
  /** Path of the field, such as `spec.regions[0].name`. */
  readonly field: string;
  readonly message: string;
}

/** The object that an error refers to: resource and name as in the path. */
export interface ObjectRef {
  readonly group: string;
  readonly plural: string;
  readonly kind: string;
  readonly name: string;
}

export const ok = (body: JsonObject): Reply => ({ status: 200, body });

export const invalidValue = (field: string, value: Json, message: string): Cause => ({
  reason: "FieldValueInvalid",
  field,
  message: `Invalid value: ${JSON.stringify(value)}: ${message}`,
});

/** Returns an error response with a `Status` body. */
export function statusError(code: number, reason: string, message: string, details: JsonObject = {}): Reply {
  return {
    status: code,
    body: { kind: "Status", apiVersion: "v1", metadata: {}, status: "Failure", message, reason, details, code },
  };
}

const qualifiedResource = ({ group, plural }: ObjectRef) => (group === "" ? plural : `${plural}.${group}`);
const detailsOf = ({ name, group, plural }: ObjectRef): JsonObject => ({ name, group, kind: plural });

export const notFound = (ref: ObjectRef) =>
  statusError(404, "NotFound", `${qualifiedResource(ref)} "${ref.name}" not found`, detailsOf(ref));

/** Refuses a path that does not exist. */
export const unknownPath = () => statusError(404, "NotFound", "the server could not find the requested resource");

export const alreadyExists = (ref: ObjectRef) =>
  statusError(409, "AlreadyExists", `${qualifiedResource(ref)} "${ref.name}" already exists`, detailsOf(ref));

export const conflict = (ref: ObjectRef, why: string, causes: readonly JsonObject[] = []) =>
  statusError(409, "Conflict", `Operation cannot be fulfilled on ${qualifiedResource(ref)} "${ref.name}": ${why}`, {
    ...detailsOf(ref),
    ...(causes.length > 0 ? { causes } : {}),
  });

export const badRequest = (message: string) => statusError(400, "BadRequest", message);

export const methodNotAllowed = () =>
  statusError(405, "MethodNotAllowed", "the server does not allow this method on the requested resource");

export const tooLarge = (message: string) => statusError(413, "RequestEntityTooLarge", message);

export const expired = (message: string) => statusError(410, "Expired", message);

export const internalError = (message: string) =>
  statusError(500, "InternalError", `Internal error occurred: ${message}`);

/** Returns 422 with one cause for each validation error. */
export function invalid({ group, kind, name }: ObjectRef, causes: readonly Cause[]): Reply {
  const texts = causes.map(({ field, message }) => (field === "" ? message : `${field}: ${message}`));
  const all = texts.length === 1 ? texts[0] : `[${texts.join(", ")}]`;
  return statusError(422, "Invalid", `${group === "" ? kind : `${kind}.${group}`} "${name}" is invalid: ${all}`, {
    name,
    group,
    kind,
    causes: causes.map(({ reason, field, message }) => ({ reason, message, field })),
  });
}

export const success = (ref: ObjectRef, uid: string) =>
  ok({ kind: "Status", apiVersion: "v1", metadata: {}, status: "Success", details: { ...detailsOf(ref), uid } });
