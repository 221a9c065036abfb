/**
 * Writes to a Kubernetes API server. Every failure that a healthy cluster can produce is a value with a `kind`. Writes
 * are never retried here: the work queue runs the reconciliation again, which reads the current state first.
 */
import type { V1DeleteOptions } from "@kubernetes/client-node";
import type { ApiClient, ApiFailure, ContentType } from "./api-client.ts";
import {
  type JsonRecord,
  type Kind,
  type KubeObject,
  pathOf,
  readObject,
  type StoredObject,
  type Subresource,
} from "./object-types-and-accessors.ts";
import type { Manifest } from "./typed-manifest-builder.ts";

/** A field that another field manager owns. */
export interface FieldConflict {
  /** Path of the field as the server writes it, e.g. `.spec.replicas`. */
  readonly field: string;
  readonly manager: string;
}

/** Reason for a conflict. */
export type Conflict =
  /** Other managers own these fields, with other values. */
  | { readonly kind: "fields"; readonly fields: readonly FieldConflict[] }
  /** The uid or resourceVersion of the object differs from the one in the request. */
  | { readonly kind: "precondition" }
  /** An object of this name exists already. */
  | { readonly kind: "exists" };

export type WriteResult =
  | { readonly kind: "applied"; readonly object: StoredObject; readonly created: boolean }
  /** The object had this content already, so nothing was written. */
  | { readonly kind: "unchanged"; readonly object: StoredObject }
  | { readonly kind: "conflict"; readonly conflict: Conflict; readonly message: string }
  /** Refused by a schema, an admission rule or a size limit: the same request would be refused again. */
  | {
      readonly kind: "invalid";
      readonly causes: readonly { readonly field: string; readonly message: string }[];
      readonly message: string;
    }
  /** Not permitted by RBAC, or the credentials were not accepted. */
  | { readonly kind: "forbidden"; readonly message: string }
  /** The object, its namespace or its resource type does not exist, or the namespace is being deleted. */
  | { readonly kind: "gone"; readonly message: string; readonly isNamespaceTerminating?: true }
  /**
   * The server did not answer, or could not handle the request: try again later. The write may have been carried out
   * all the same.
   */
  | { readonly kind: "unavailable"; readonly message: string; readonly retryAfterMs: number };

export type WriteFailure = Exclude<WriteResult, { readonly kind: "applied" | "unchanged" }>;

/** Result of a deletion. `applied`: the server accepted it, but finalizers may keep the object for a while. */
export type RemoveResult = { readonly kind: "applied" } | WriteFailure;

export interface Writer {
  /**
   * Applies an object server-side: it gets the given fields, and loses those that an earlier apply set and this one
   * omits. `uid` and `resourceVersion` in the metadata are preconditions; with a `uid`, no object is created. `known`
   * is the last seen resourceVersion, which distinguishes `unchanged` from `applied`. `force` takes over fields from
   * other managers.
   */
  readonly apply: (kind: Kind, object: KubeObject, options?: ApplyOptions) => Promise<WriteResult>;
  /** Applies the status subresource; only the object's `metadata` and `status` are sent. */
  readonly applyStatus: (kind: Kind, object: KubeObject, options?: ApplyOptions) => Promise<WriteResult>;
  /** Creates an object; a conflict of kind `exists` when the name is taken. */
  readonly create: (kind: Kind, object: KubeObject) => Promise<WriteResult>;
  /** Returns why `create` would fail, or undefined. Stores nothing. */
  readonly tryCreate: (kind: Kind, object: KubeObject) => Promise<WriteFailure | undefined>;
  /** Adds or removes a finalizer, provided that the object has not changed since it was read. Other finalizers stay. */
  readonly setFinalizer: (
    kind: Kind,
    object: StoredObject,
    finalizer: string,
    present: boolean,
  ) => Promise<WriteResult>;
  /**
   * Applies a JSON merge patch (RFC 7386) to the object with the same uid, whichever managers own its fields. A dry run
   * stores nothing, and returns what would be stored after the server's admission.
   */
  readonly merge: (kind: Kind, object: StoredObject, change: ObjectChange, how?: MergeOptions) => Promise<WriteResult>;
  /** Deletes the object with the given uid and, when given, the given resourceVersion. */
  readonly remove: (kind: Kind, target: Target, options?: RemoveOptions) => Promise<RemoveResult>;
}

export interface ObjectChange {
  readonly metadata?: JsonRecord;
  readonly spec?: JsonRecord;
}

export interface MergeOptions {
  readonly subresource?: Subresource;
  readonly dryRun?: "All";
}

export interface ApplyOptions {
  readonly known?: string;
  readonly force?: boolean;
}

export interface Target {
  readonly name: string;
  readonly namespace?: string;
  readonly uid: string;
  readonly resourceVersion?: string;
}

export interface RemoveOptions {
  /** Policy for the objects that the deleted one owns. */
  readonly propagation?: "Background" | "Foreground" | "Orphan";
  readonly gracePeriodSeconds?: number;
}

export interface WriterOptions {
  readonly api: ApiClient;
  /** Field manager of all writes of this program. */
  readonly fieldManager: string;
  readonly signal: AbortSignal;
  /** Checked before each write: when it returns false, nothing is sent and the result is `unavailable`. */
  readonly mayAct?: () => boolean;
  readonly deadlineMs?: number;
}

export function createWriter(options: WriterOptions): Writer {
  const { api, fieldManager, signal, mayAct = () => true, deadlineMs = 30_000 } = options;

  async function write(
    kind: Kind,
    method: "POST" | "PATCH",
    path: string,
    body: { readonly type: ContentType; readonly value: unknown },
    query: Readonly<Record<string, string | boolean | undefined>>,
    known?: string,
  ): Promise<WriteResult> {
    if (!mayAct() || signal.aborted) return notLeader;
    const answer = await api.request({ method, path, body, query: { fieldManager, ...query }, signal, deadlineMs });
    if (answer.kind === "failed") return classifyFailure(answer.failure);
    const object = readObject(kind, answer.body);
    if (!object) return { kind: "unavailable", message: "the response is not an object", retryAfterMs: 0 };
    if (known !== undefined && known === object.metadata.resourceVersion) return { kind: "unchanged", object };
    return { kind: "applied", object, created: answer.status === 201 };
  }

  function applyTo(kind: Kind, object: KubeObject, { known, force }: ApplyOptions, subresource?: "status") {
    const { name, namespace } = object.metadata;
    const body = { type: "application/apply-patch+yaml", value: object } as const;
    const query = { force: force === true ? true : undefined, fieldValidation: "Strict" };
    return write(kind, "PATCH", pathOf(kind, namespace, name, subresource), body, query, known);
  }

  return {
    async apply(kind, object, how = {}) {
      const result = await applyTo(kind, object, how);
      // To the server, a manager's creations and patches are those of another manager than its applies.
      const fields = result.kind === "conflict" && result.conflict.kind === "fields" ? result.conflict.fields : [];
      const isOwn = fields.length > 0 && fields.every(({ manager }) => manager === fieldManager);
      return isOwn ? applyTo(kind, object, { ...how, force: true }) : result;
    },
    applyStatus: (kind, { apiVersion, kind: type, metadata, ...rest }, how = {}) =>
      applyTo(kind, { apiVersion, kind: type, metadata, status: rest["status"] }, how, "status"),
    create(kind, object) {
      const path = pathOf(kind, object.metadata.namespace);
      return write(kind, "POST", path, { type: "application/json", value: object }, { fieldValidation: "Strict" });
    },

    tryCreate: (kind, object) => tryCreate(api, kind, object, { signal, deadlineMs }),

    async setFinalizer(kind, object, finalizer, present) {
      const { name, namespace, uid, resourceVersion, finalizers = [] } = object.metadata;
      if (finalizers.includes(finalizer) === present) return { kind: "unchanged", object };
      const next = present ? [...finalizers, finalizer] : finalizers.filter((other) => other !== finalizer);
      // A merge patch replaces the whole list, so the resourceVersion guards against overwriting a newer one.
      const value = { metadata: { uid, resourceVersion, finalizers: next } };
      return write(kind, "PATCH", pathOf(kind, namespace, name), { type: "application/merge-patch+json", value }, {});
    },

    merge(kind, { metadata: { name, namespace, uid } }, change, { subresource, dryRun } = {}) {
      const path = pathOf(kind, namespace, name, subresource);
      const value = { ...change, metadata: { ...change.metadata, uid } };
      return write(kind, "PATCH", path, { type: "application/merge-patch+json", value }, { dryRun });
    },

    async remove(kind, { name, namespace, uid, resourceVersion }, { propagation, gracePeriodSeconds } = {}) {
      if (!mayAct() || signal.aborted) return notLeader;
      const value = {
        apiVersion: "v1",
        kind: "DeleteOptions",
        preconditions: { uid, resourceVersion },
        propagationPolicy: propagation,
        gracePeriodSeconds,
      } satisfies Manifest<V1DeleteOptions>;
      const path = pathOf(kind, namespace, name);
      const body = { type: "application/json", value } as const;
      const answer = await api.request({ method: "DELETE", path, body, signal, deadlineMs });
      return answer.kind === "ok" ? { kind: "applied" } : classifyFailure(answer.failure);
    },
  };
}

/** The answer of a dry run has no resourceVersion, so it is no stored object. */
async function tryCreate(
  api: ApiClient,
  kind: Kind,
  object: KubeObject,
  limits: { readonly signal: AbortSignal; readonly deadlineMs: number },
): Promise<WriteFailure | undefined> {
  const path = pathOf(kind, object.metadata.namespace);
  const body = { type: "application/json", value: object } as const;
  const answer = await api.request({ method: "POST", path, body, query: { dryRun: "All" }, ...limits });
  return answer.kind === "failed" ? classifyFailure(answer.failure) : undefined;
}

const notLeader = {
  kind: "unavailable",
  message: "not the leader any more: nothing was sent",
  retryAfterMs: 0,
} as const;

/** Maps a failed request to the result of a write, by its status code and reason. */
export function classifyFailure(found: ApiFailure): WriteFailure {
  const { message, retryAfterMs, causes } = found;
  if (found.kind !== "refused") return { kind: "unavailable", message, retryAfterMs };
  switch (found.status) {
    case 400:
    case 405:
    case 406:
    case 413:
    case 415:
    case 422:
      // The server answers a patch with another object's uid by saying that the uid cannot change.
      if (causes.some((cause) => cause.field === "metadata.uid"))
        return { kind: "conflict", conflict: { kind: "precondition" }, message };
      return { kind: "invalid", causes: causes.map(({ field, message }) => ({ field, message })), message };
    case 401:
      return { kind: "forbidden", message };
    case 403:
      // Nothing can be created in a namespace that is being deleted.
      return causes.some((cause) => cause.reason === "NamespaceTerminating")
        ? { kind: "gone", message, isNamespaceTerminating: true }
        : { kind: "forbidden", message };
    case 404:
    case 410:
      return { kind: "gone", message };
    case 409:
      return { kind: "conflict", conflict: conflictOf(found), message };
    default:
      // The server answers 500 when a server-side apply has a field that a built-in type lacks; a retry would fail too.
      if (/^failed to create typed patch object/.test(message)) return { kind: "invalid", causes: [], message };
      return { kind: "unavailable", message, retryAfterMs };
  }
}

function conflictOf({ reason, causes }: ApiFailure): Conflict {
  if (reason === "AlreadyExists") return { kind: "exists" };
  const fields = causes
    .filter((cause) => cause.reason === "FieldManagerConflict")
    .map(({ field, message }) => ({ field, manager: managerIn(message) }));
  return fields.length > 0 ? { kind: "fields", fields } : { kind: "precondition" };
}

/**
 * Returns the field manager named in a message such as `conflict with "kubectl" using v1` or `… with subresource
 * "status" …`. The name may contain escapes.
 */
function managerIn(message: string): string {
  return /conflict with "((?:[^"\\]|\\.)*)"/.exec(message)?.[1] ?? message;
}
