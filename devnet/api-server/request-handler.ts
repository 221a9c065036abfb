/** Handles in-process and HTTPS requests: routes them, executes them, and responds once the result is durable. */

import { createAliasStore } from "./alias-store.ts";
import { namespaceNotFound, namespaceReply, namespacesFixed, serveDiscovery } from "./discovery.ts";
import { tableOf, wantsTable } from "./kubectl-table-response.ts";
import { listReply } from "./list-pagination.ts";
import type { Target, WriteDecision } from "./mutations.ts";
import type { KubeletHooks } from "./pod-subresources.ts";
import { evict, openLog } from "./pod-subresources.ts";
import { type PathTarget, parseRequestPath } from "./request-path.ts";
import type { HandlerResult, ServerRequest } from "./request-types.ts";
import { objectRefOf, type Resource } from "./resources.ts";
import { internalError, methodNotAllowed, notFound, ok, type Reply, statusError, unknownPath } from "./responses.ts";
import { scaleOf } from "./scale-subresource.ts";
import type { Store } from "./store.ts";
import { parseWatchRequest, watchLines } from "./watch.ts";
import { commitWrite, handleWrite, type WriteOptions } from "./write-handler.ts";

export interface Handler {
  readonly handle: (request: ServerRequest) => Promise<HandlerResult>;
  /** Commits an internal write without waiting for durability. */
  readonly commit: (outcome: WriteDecision) => void;
}

type ObjectsPath = Extract<PathTarget, { kind: "objects" }>;

export interface HandlerOptions extends WriteOptions {
  readonly resources: ReadonlyMap<string, Resource>;
  readonly namespaces: readonly string[];
  readonly hooks: KubeletHooks;
  readonly bookmarkMs: number;
  readonly maxWatches: number;
}

const reply = (given: Reply): HandlerResult => ({ kind: "reply", reply: given });

export function createHandler(options: HandlerOptions): Handler {
  const { store, resources, namespaces, clock, hooks, bookmarkMs, maxWatches } = options;
  const all = [...resources.values()];
  let watches = 0;

  function storeOf(resource: Resource): Store {
    const { view } = resource;
    const stored = view && resources.get(view.of);
    return stored ? createAliasStore(store, resource, stored, view) : store;
  }

  function handleGet(target: Target, subresource: string, request: ServerRequest): Reply {
    const { resource, namespace, name } = target;
    const entry = storeOf(resource).get(resource, namespace, name);
    if (!entry) return notFound(objectRefOf(resource, name));
    if (subresource === "scale") return ok(scaleOf(entry));
    if (!wantsTable(request.accept)) return ok(entry.object);
    const meta = { resourceVersion: String(entry.version) };
    return ok(tableOf(resource, [entry.object], meta, request.query("includeObject"), clock.wall()));
  }

  function handleWatch({ resource, namespace, name }: ObjectsPath, request: ServerRequest): HandlerResult {
    const parsed = parseWatchRequest(resource, namespace, name, request.query, store.published());
    if (parsed.kind === "refused") return reply(parsed.reply);
    if (watches >= maxWatches) {
      const message = `there are ${maxWatches} watches already`;
      return reply(statusError(429, "TooManyRequests", message, { retryAfterSeconds: 5 }));
    }
    const lines = watchLines({ store: storeOf(resource), clock, bookmarkMs }, parsed.watch, request.signal);
    watches++;
    return { kind: "lines", lines: withCleanup(lines, () => void watches--) };
  }

  async function handleResource(path: ObjectsPath, request: ServerRequest): Promise<HandlerResult> {
    const { resource, namespace, name, subresource } = path;
    const { method, query } = request;
    if (namespace !== undefined && !namespaces.includes(namespace))
      return reply(
        method === "GET" && name === "" ? emptyOrMissing(resource, namespace) : namespaceNotFound(namespace),
      );
    if (resource.kind.kind === "Pod" && (subresource === "log" || subresource === "eviction")) {
      const entry = store.get(resource, namespace ?? "", name);
      if (!entry) return reply(notFound(objectRefOf(resource, name)));
      if (subresource === "eviction")
        return reply(method === "POST" ? await evict(hooks, entry, request.body) : methodNotAllowed());
      return method === "GET" ? openLog(hooks, entry, query, request.signal) : reply(methodNotAllowed());
    }
    const allowed =
      subresource === "" ||
      (subresource === "status" && resource.status) ||
      (subresource === "scale" && resource.scale);
    if (!allowed) return reply(unknownPath());
    if (method === "GET" && (query("watch") === "true" || query("watch") === "1")) return handleWatch(path, request);
    if (method === "GET" && name === "")
      return reply(listReply({ store: storeOf(resource), clock }, resource, namespace, query, request.accept));
    const target: Target = { resource, namespace: namespace ?? "", name };
    if (method === "GET") return reply(handleGet(target, subresource, request));
    if (resource.view) return reply(methodNotAllowed());
    if (name === "" && (method !== "POST" || (namespace === undefined && resource.kind.namespaced)))
      return reply(methodNotAllowed());
    if (!["POST", "PUT", "PATCH", "DELETE"].includes(method)) return reply(methodNotAllowed());
    return reply(handleWrite(options, target, subresource, request));
  }

  async function route(request: ServerRequest): Promise<HandlerResult> {
    const target = parseRequestPath(resources, request.path);
    switch (target.kind) {
      case "unknown":
        return reply(unknownPath());
      case "namespaces":
        return reply(request.method === "GET" ? namespaceReply(namespaces, target.name) : namespacesFixed(namespaces));
      case "other": {
        if (request.method !== "GET") return reply(methodNotAllowed());
        const document = serveDiscovery(all, target.path);
        return document ? reply(document) : { kind: "text", text: "ok" };
      }
      case "objects":
        return handleResource(target, request);
    }
  }

  return {
    commit: (outcome) => void commitWrite(store, outcome, false),
    async handle(request) {
      const failure = store.failure();
      if (failure !== undefined) return { kind: "reply", reply: internalError(failure) };
      const served = await route(request);
      if (served.kind !== "reply") return served;
      // Everything in an answer must be durable, whether it was written or read.
      const durable = await store.whenDurable();
      return durable?.kind === "failed" ? { kind: "reply", reply: internalError(durable.message) } : served;
    },
  };
}

/** Answers for a missing namespace like a real server: with an empty list. */
function emptyOrMissing({ kind, apiVersion }: Resource, namespace: string): Reply {
  if (namespace === "") return unknownPath();
  return ok({ kind: `${kind.kind}List`, apiVersion, metadata: { resourceVersion: "1" }, items: [] });
}

/** Runs `cleanup` when the lines end or are closed, even if none was read. */
function withCleanup(lines: AsyncIterable<string>, cleanup: () => void): AsyncGenerator<string, void, void> {
  async function* forwardLines(): AsyncGenerator<string, void, void> {
    try {
      yield "";
      for await (const line of lines) yield line;
    } finally {
      cleanup();
    }
  }
  const forwarded = forwardLines();
  // `return()` skips the `finally` of a generator that has not started, so start it and drop the placeholder.
  void forwarded.next();
  return forwarded;
}
