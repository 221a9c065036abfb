/** Handles write requests: parses query, headers and body, decides, and stores the result unless it is a dry run. */
import type { Clock } from "../../operator/kube/clock.ts";
import { exceedsDepth, isObject, type JsonObject, mergePatch, objectAt, stringAt, without } from "./json.ts";
import {
  type DeleteOptions,
  decideApply,
  decideCreate,
  decideDelete,
  decidePatch,
  decideReplace,
  type PatchKind,
  type Target,
  type WriteContext,
  type WriteDecision,
} from "./mutations.ts";
import type { ServerRequest } from "./request-types.ts";
import { objectRefOf } from "./resources.ts";
import {
  badRequest,
  internalError,
  methodNotAllowed,
  notFound,
  type Reply,
  statusError,
  success,
  tooLarge,
} from "./responses.ts";
import { scaleOf, scaleToPatch } from "./scale-subresource.ts";
import type { Entry, Store } from "./store.ts";

/** Deepest nesting allowed in a body. Pods have fewer than 20 levels, definitions of types a few more. */
const maxDepth = 128;

export interface WriteOptions {
  readonly store: Store;
  readonly clock: Clock;
  /** Maximum size of one object's JSON; etcd has the same limit. */
  readonly maxObjectBytes: number;
  /** Maximum total size of all objects' JSON. */
  readonly maxBytes: number;
}

/** Stores the outcome, if it changes anything, and returns the response. */
export function commitWrite(store: Store, outcome: WriteDecision, dryRun: boolean): Reply {
  switch (outcome.kind) {
    case "refused":
      return outcome.reply;
    case "same":
      return { status: 200, body: outcome.entry.object };
    case "remove": {
      const { resource, name, object } = outcome.draft;
      if (!dryRun) store.remove(outcome.draft);
      // A write that removed the last finalizer is answered as a write, not as a deletion.
      if (outcome.by === "write") return { status: 200, body: object };
      return success(objectRefOf(resource, name), stringAt(objectAt(object, "metadata"), "uid"));
    }
    case "put": {
      const body = dryRun ? outcome.draft.object : store.put(outcome.draft).object;
      return { status: outcome.created ? 201 : 200, body };
    }
  }
}

function checkSizeLimits(
  { store, maxObjectBytes, maxBytes }: WriteOptions,
  outcome: WriteDecision,
  bodyBytes: number,
  before: Entry | undefined,
): Reply | undefined {
  if (outcome.kind !== "put") return undefined;
  const estimate = bodyBytes + (before?.bytes ?? 0);
  const size = estimate * 2 > maxObjectBytes ? JSON.stringify(outcome.draft.object).length : estimate;
  if (size > maxObjectBytes) return tooLarge(`the object has ${size} bytes, and at most ${maxObjectBytes} are stored`);
  if (store.stats().bytes + bodyBytes > maxBytes)
    return internalError(`the objects have ${maxBytes} bytes together, and no more are stored`);
  return undefined;
}

export function handleWrite(options: WriteOptions, target: Target, subresource: string, request: ServerRequest): Reply {
  const { store, clock } = options;
  const { method, query, bodyBytes } = request;
  const { resource, namespace, name } = target;
  const type = request.contentType.split(";")[0]!.trim();
  const dryRun = query("dryRun");
  if (dryRun !== "" && dryRun !== "All") return badRequest(`dryRun: ${dryRun} is not supported: use All`);
  const validation = query("fieldValidation");
  if (!["", "Strict", "Warn", "Ignore"].includes(validation))
    return badRequest(`fieldValidation: ${validation} is not one of Strict, Warn, Ignore`);
  const context: WriteContext = {
    manager: (query("fieldManager") || request.agent.split("/")[0] || "unknown").slice(0, 128),
    subresource,
    strict: validation === "Strict",
    nowMs: clock.wall(),
  };
  const entry = name === "" ? undefined : store.get(resource, namespace, name);

  if (method === "DELETE") {
    if (subresource !== "") return methodNotAllowed();
    const deleteOptions = parseDeleteOptions(request);
    if (deleteOptions.kind === "refused") return deleteOptions.reply;
    const deletion = decideDelete(target, entry, { ...deleteOptions, nowMs: context.nowMs });
    return commitWrite(store, deletion, dryRun === "All" || deleteOptions.dryRun);
  }
  const { body } = request;
  // `kubectl patch --type json` sends lists of operations.
  if (type === "application/json-patch+json") return unknownFormat(type);
  if (!isObject(body)) return badRequest("the body is no JSON object");
  if (exceedsDepth(body, maxDepth)) return badRequest(`the body is nested more than ${maxDepth} levels deep`);
  const outcome = decideWrite(store, target, entry, body, type, context, request);
  const large = checkSizeLimits(options, outcome, bodyBytes, entry);
  if (large) return large;
  const reply = commitWrite(store, outcome, dryRun === "All");
  if (subresource !== "scale" || reply.status !== 200) return reply;
  return { status: 200, body: scaleOf({ ...entry!, object: reply.body }) };
}

function decideWrite(
  store: Store,
  target: Target,
  entry: Entry | undefined,
  body: JsonObject,
  type: string,
  context: WriteContext,
  { method, query }: ServerRequest,
): WriteDecision {
  const { resource, namespace, name } = target;
  const refused = (reply: Reply): WriteDecision => ({ kind: "refused", reply });
  if (context.subresource === "scale") {
    if (!entry) return refused(notFound(objectRefOf(resource, name)));
    const scale = method === "PUT" ? body : mergePatch(without(scaleOf(entry), "metadata"), body);
    const scalePatch = scaleToPatch(entry, scale);
    return scalePatch.kind === "patch" ? decidePatch(target, entry, scalePatch.patch, "merge", context) : scalePatch;
  }
  if (method === "POST")
    return name === ""
      ? decideCreate(target, body, context, (called) => store.get(resource, namespace, called))
      : refused(methodNotAllowed());
  if (method === "PUT") return decideReplace(target, entry, body, context);
  if (type.startsWith("application/apply-patch")) {
    if (query("fieldManager") === "") return refused(noManager);
    return decideApply(target, entry, body, { ...context, force: query("force") === "true" });
  }
  const kind = patchKinds[type];
  if (kind === undefined || (kind === "strategic" && resource.schema)) return refused(unknownFormat(type));
  return decidePatch(target, entry, body, kind, context);
}

const unknownFormat = (type: string) =>
  statusError(
    415,
    "UnsupportedMediaType",
    `the body of the request was in an unknown format (${type}) - accepted media types include: application/merge-patch+json, application/apply-patch+yaml`,
  );

const noManager = statusError(
  422,
  "Invalid",
  'PatchOptions.meta.k8s.io "" is invalid: fieldManager: Required value: is required for apply patch',
  {
    causes: [
      { reason: "FieldValueRequired", field: "fieldManager", message: "Required value: is required for apply patch" },
    ],
  },
);

const patchKinds: Readonly<Record<string, PatchKind>> = {
  "application/merge-patch+json": "merge",
  "application/strategic-merge-patch+json": "strategic",
};

type Deletion =
  | (Omit<DeleteOptions, "nowMs"> & { readonly kind: "options"; readonly dryRun: boolean })
  | { readonly kind: "refused"; readonly reply: Reply };

function parseDeleteOptions({ body, query }: ServerRequest): Deletion {
  const refused = (message: string): Deletion => ({ kind: "refused", reply: badRequest(message) });
  const options = isObject(body) ? body : {};
  const propagation = query("propagationPolicy") || stringAt(options, "propagationPolicy") || "Background";
  if (propagation !== "Background" && propagation !== "Foreground" && propagation !== "Orphan")
    return refused(`propagationPolicy: ${propagation} is not one of Background, Foreground, Orphan`);
  const given = query("gracePeriodSeconds") || options["gracePeriodSeconds"];
  const grace = given === undefined || given === null || given === "" ? undefined : Number(given);
  if (grace !== undefined && (!Number.isInteger(grace) || grace < 0))
    return refused("gracePeriodSeconds must be a whole number of seconds");
  const dryRun = Array.isArray(options["dryRun"]) && options["dryRun"].includes("All");
  return { kind: "options", preconditions: objectAt(options, "preconditions"), propagation, grace, dryRun };
}
