/** Handles writing requests: reads query, headers and body, decides, and stores the result unless it is a dry run. */
import { isDeeper, isObject, type JsonObject, mergePatch, objectAt, stringAt, without } from "./json.ts";
import { badRequest, internal, methodNotAllowed, notFound, type Reply, refuse, success, tooLarge } from "./reply.ts";
import type { HandlerOptions, ServerRequest } from "./requests.ts";
import { aboutOf } from "./resources.ts";
import { patchOf, scaleOf } from "./scale.ts";
import type { Entry, Store } from "./store.ts";
import {
  apply,
  create,
  type How,
  type PatchKind,
  patch,
  type RemoveHow,
  remove,
  replace,
  type Target,
  type WriteDecision,
} from "./writes.ts";

/** Deepest nesting allowed in a body. Pods have fewer than 20 levels, definitions of types a few more. */
const maxDepth = 128;

export type WriteOptions = Pick<HandlerOptions, "store" | "clock" | "maxObjectBytes" | "maxBytes">;

/** Stores the outcome, if it changes anything, and returns the answer. */
export function carryOut(store: Store, outcome: WriteDecision, dryRun: boolean): Reply {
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
      return success(aboutOf(resource, name), stringAt(objectAt(object, "metadata"), "uid"));
    }
    case "put": {
      const body = dryRun ? outcome.draft.object : store.put(outcome.draft).object;
      return { status: outcome.created ? 201 : 200, body };
    }
  }
}

function isTooLarge(
  { store, maxObjectBytes, maxBytes }: WriteOptions,
  outcome: WriteDecision,
  bodyBytes: number,
  before: Entry | undefined,
): Reply | undefined {
  if (outcome.kind !== "put") return undefined;
  const rough = bodyBytes + (before?.bytes ?? 0);
  const size = rough * 2 > maxObjectBytes ? JSON.stringify(outcome.draft.object).length : rough;
  if (size > maxObjectBytes) return tooLarge(`the object has ${size} bytes, and at most ${maxObjectBytes} are stored`);
  if (store.stats().bytes + bodyBytes > maxBytes)
    return internal(`the objects have ${maxBytes} bytes together, and no more are stored`);
  return undefined;
}

export function write(options: WriteOptions, target: Target, subresource: string, request: ServerRequest): Reply {
  const { store, clock } = options;
  const { method, query, bodyBytes } = request;
  const { resource, namespace, name } = target;
  const type = request.contentType.split(";")[0]!.trim();
  const dryRun = query("dryRun");
  if (dryRun !== "" && dryRun !== "All") return badRequest(`dryRun: ${dryRun} is not supported: use All`);
  const validation = query("fieldValidation");
  if (!["", "Strict", "Warn", "Ignore"].includes(validation))
    return badRequest(`fieldValidation: ${validation} is not one of Strict, Warn, Ignore`);
  const how: How = {
    manager: (query("fieldManager") || request.agent.split("/")[0] || "unknown").slice(0, 128),
    subresource,
    strict: validation === "Strict",
    nowMs: clock.wall(),
  };
  const entry = name === "" ? undefined : store.get(resource, namespace, name);

  if (method === "DELETE") {
    if (subresource !== "") return methodNotAllowed();
    const asked = deletion(request);
    if (asked.kind === "refused") return asked.reply;
    return carryOut(store, remove(target, entry, { ...asked, nowMs: how.nowMs }), dryRun === "All" || asked.dryRun);
  }
  const { body } = request;
  // `kubectl patch --type json` sends lists of operations.
  if (type === "application/json-patch+json") return unknownFormat(type);
  if (!isObject(body)) return badRequest("the body is no JSON object");
  if (isDeeper(body, maxDepth)) return badRequest(`the body is nested more than ${maxDepth} levels deep`);
  const outcome = decide(store, target, entry, body, type, how, request);
  const large = isTooLarge(options, outcome, bodyBytes, entry);
  if (large) return large;
  const reply = carryOut(store, outcome, dryRun === "All");
  if (subresource !== "scale" || reply.status !== 200) return reply;
  return { status: 200, body: scaleOf({ ...entry!, object: reply.body }) };
}

function decide(
  store: Store,
  target: Target,
  entry: Entry | undefined,
  body: JsonObject,
  type: string,
  how: How,
  { method, query }: ServerRequest,
): WriteDecision {
  const { resource, namespace, name } = target;
  const refused = (reply: Reply): WriteDecision => ({ kind: "refused", reply });
  if (how.subresource === "scale") {
    if (!entry) return refused(notFound(aboutOf(resource, name)));
    const asked = patchOf(entry, method === "PUT" ? body : mergePatch(without(scaleOf(entry), "metadata"), body));
    return asked.kind === "patch" ? patch(target, entry, asked.patch, "merge", how) : asked;
  }
  if (method === "POST")
    return name === ""
      ? create(target, body, how, (called) => store.get(resource, namespace, called))
      : refused(methodNotAllowed());
  if (method === "PUT") return replace(target, entry, body, how);
  if (type.startsWith("application/apply-patch")) {
    if (query("fieldManager") === "") return refused(noManager);
    return apply(target, entry, body, { ...how, force: query("force") === "true" });
  }
  const kind = patchKinds[type];
  if (kind === undefined || (kind === "strategic" && resource.schema)) return refused(unknownFormat(type));
  return patch(target, entry, body, kind, how);
}

const unknownFormat = (type: string) =>
  refuse(
    415,
    "UnsupportedMediaType",
    `the body of the request was in an unknown format (${type}) - accepted media types include: application/merge-patch+json, application/apply-patch+yaml`,
  );

const noManager = refuse(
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
  | (Omit<RemoveHow, "nowMs"> & { readonly kind: "options"; readonly dryRun: boolean })
  | { readonly kind: "refused"; readonly reply: Reply };

function deletion({ body, query }: ServerRequest): Deletion {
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
