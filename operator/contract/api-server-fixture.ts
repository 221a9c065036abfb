/** An API server that the contract runs over, with a namespace in it. */
import { randomBytes } from "node:crypto";
import type { ApiClient, ApiFailure, ApiRequest, ApiResponse, ContentType } from "../kube/api-client.ts";
import {
  apiVersionOf,
  isRecord,
  type JsonRecord,
  type Kind,
  pathOf,
  textAt,
} from "../kube/object-types-and-accessors.ts";

export interface ContractServer {
  readonly api: ApiClient;
  /** Namespace that exists and is used by this run alone. */
  readonly namespace: string;
  /** Makes the server forget everything before the newest version; undefined when the test cannot do that. */
  readonly compact: (() => Promise<void>) | undefined;
  readonly close: () => Promise<void>;
}

type Method = ApiRequest["method"];

/** Requests in the form that the tests use. */
export interface Session {
  readonly server: ContractServer;
  /** Returns a name with this prefix that no other test uses. */
  readonly uniqueName: (prefix: string) => string;
  readonly send: (method: Method, kind: Kind, name: string | undefined, options?: SendOptions) => Promise<ApiResponse>;
  readonly create: (kind: Kind, name: string, fields: JsonRecord) => Promise<JsonRecord>;
  readonly get: (kind: Kind, name: string) => Promise<JsonRecord | undefined>;
  readonly apply: (kind: Kind, name: string, fields: JsonRecord, options?: ApplyOptions) => Promise<ApiResponse>;
  readonly merge: (kind: Kind, name: string, patch: JsonRecord, options?: SendOptions) => Promise<ApiResponse>;
  readonly remove: (kind: Kind, name: string, options?: JsonRecord) => Promise<ApiResponse>;
  /**
   * Waits for the first state that fits, starting with the present one; undefined stands for a missing object. Throws
   * after 20 s.
   */
  readonly until: (
    kind: Kind,
    name: string,
    fits: (object: JsonRecord | undefined) => boolean,
  ) => Promise<JsonRecord | undefined>;
}

export interface SendOptions {
  readonly body?: unknown;
  readonly type?: ContentType;
  readonly query?: ApiRequest["query"];
  readonly subresource?: string;
}

export interface ApplyOptions {
  readonly manager?: string;
  readonly force?: boolean;
  readonly subresource?: string;
  /** Metadata in addition to the name. */
  readonly metadata?: JsonRecord;
  readonly query?: ApiRequest["query"];
}

const deadlineMs = 20_000;
export const manager = "contract";

export function createSession(server: ContractServer): Session {
  const { api, namespace } = server;
  const path = (kind: Kind, name: string | undefined, subresource?: string) =>
    `${pathOf(kind, kind.namespaced ? namespace : undefined, name)}${subresource === undefined ? "" : `/${subresource}`}`;
  const typed = (kind: Kind) => ({ apiVersion: apiVersionOf(kind), kind: kind.kind });

  const send: Session["send"] = (method, kind, name, { body, type = "application/json", query, subresource } = {}) =>
    api.request({
      method,
      path: path(kind, name, subresource),
      query: method === "GET" || method === "DELETE" ? (query ?? {}) : { fieldManager: manager, ...query },
      ...(body === undefined ? {} : { body: { type, value: body } }),
      signal: new AbortController().signal,
      deadlineMs,
    });

  return {
    server,
    send,
    uniqueName: (prefix) => `${prefix}-${randomBytes(3).toString("hex")}`,
    async create(kind, name, { metadata, ...fields }) {
      const object = { ...typed(kind), metadata: { ...(isRecord(metadata) ? metadata : {}), name }, ...fields };
      return bodyOf(await send("POST", kind, undefined, { body: object }));
    },
    async get(kind, name) {
      const answer = await send("GET", kind, name);
      if (answer.kind === "failed" && answer.failure.status === 404) return undefined;
      return bodyOf(answer);
    },
    apply(kind, name, fields, { manager: fieldManager = manager, force, subresource, metadata, query } = {}) {
      const value = { ...typed(kind), ...fields, metadata: { ...metadata, name } };
      return send("PATCH", kind, name, {
        body: value,
        type: "application/apply-patch+yaml",
        query: { fieldManager, force, fieldValidation: "Strict", ...query },
        ...(subresource === undefined ? {} : { subresource }),
      });
    },
    merge: (kind, name, patch, options = {}) =>
      send("PATCH", kind, name, { ...options, body: patch, type: "application/merge-patch+json" }),
    remove: (kind, name, options = {}) =>
      send("DELETE", kind, name, { body: { apiVersion: "v1", kind: "DeleteOptions", ...options } }),
    async until(kind, name, fits) {
      const signal = AbortSignal.timeout(deadlineMs);
      const query = { fieldSelector: `metadata.name=${name}` };
      const list = bodyOf(await send("GET", kind, undefined, { query }));
      const found = (Array.isArray(list["items"]) ? list["items"] : [])[0] as JsonRecord | undefined;
      if (fits(found)) return found;
      const resourceVersion = textAt(list["metadata"], "resourceVersion");
      for await (const { type, object } of watchEvents(server, kind, { ...query, resourceVersion }, signal)) {
        if (type === "REFUSED") throw new Error(JSON.stringify(object));
        const now = type === "DELETED" ? undefined : object;
        if (fits(now)) return now;
      }
      throw new Error(`${kind.kind} ${name} did not get there within ${deadlineMs} ms`);
    },
  };
}

export interface WatchedEvent {
  readonly type: string;
  readonly object: JsonRecord;
}

/**
 * Yields events of a collection until the signal is aborted or the server ends the watch. A refusal is the last event.
 */
export async function* watchEvents(
  { api, namespace }: ContractServer,
  kind: Kind,
  query: NonNullable<ApiRequest["query"]>,
  signal: AbortSignal,
): AsyncGenerator<WatchedEvent, void, void> {
  const answer = await api.stream({
    method: "GET",
    path: pathOf(kind, kind.namespaced ? namespace : undefined),
    query: { watch: true, ...query },
    signal,
    deadlineMs,
    idleMs: 120_000,
  });
  if (answer.kind === "failed") return yield { type: "REFUSED", object: { ...answer.failure } };
  for await (const item of answer.items) {
    if (item.kind !== "line") return;
    yield JSON.parse(item.text) as WatchedEvent;
  }
}

export function bodyOf(answer: ApiResponse): JsonRecord {
  if (answer.kind === "ok") return answer.body;
  const { kind, status, reason, message } = answer.failure;
  throw new Error(`${kind} ${status} ${reason}: ${message}`);
}

/** The failure of a request that must be refused. */
export function failureOf(answer: ApiResponse): ApiFailure {
  if (answer.kind === "failed") return answer.failure;
  throw new Error(`it was not refused: ${JSON.stringify(answer.body).slice(0, 500)}`);
}

export function recordAt(object: unknown, ...names: readonly string[]): JsonRecord {
  let value: unknown = object;
  for (const name of names) value = isRecord(value) ? value[name] : undefined;
  return isRecord(value) ? value : {};
}

export const versionOf = (object: unknown) => textAt(recordAt(object, "metadata"), "resourceVersion");
export const uidOf = (object: unknown) => textAt(recordAt(object, "metadata"), "uid");
