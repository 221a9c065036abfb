/** The kubelet's writes to the API: statuses, node bindings and pod deletions. */
import type { ApiClient } from "../../operator/kube/api-client.ts";
import {
  type JsonRecord,
  type Kind,
  pathOf,
  readObject,
  type StoredObject,
} from "../../operator/kube/object-types-and-accessors.ts";
import { classifyFailure } from "../../operator/kube/writer.ts";

export const kubeletManager = "kubelet";

export type KubeletWriteResult =
  | { readonly kind: "written"; readonly object: StoredObject }
  /** The object was deleted or replaced. */
  | { readonly kind: "gone" }
  | { readonly kind: "refused"; readonly message: string }
  /** The write may succeed later. */
  | { readonly kind: "unavailable"; readonly message: string };

export interface KubeletWriter {
  /**
   * Merges into the status of exactly this object (by uid): lists are replaced whole, null removes. No version is
   * checked, because the kubelet is the only writer of these statuses.
   */
  readonly status: (kind: Kind, object: StoredObject, status: JsonRecord) => Promise<KubeletWriteResult>;
  /** Merges into the object. */
  readonly merge: (kind: Kind, object: StoredObject, patch: JsonRecord) => Promise<KubeletWriteResult>;
  readonly create: (kind: Kind, namespace: string | undefined, object: JsonRecord) => Promise<KubeletWriteResult>;
  /** Reports that nothing of the object is left, which deletes it as soon as its finalizers allow. */
  readonly remove: (kind: Kind, object: StoredObject, gracePeriodSeconds?: number) => Promise<KubeletWriteResult>;
}

/** Timeout, ms. The server is on this machine, so a longer wait means that it hangs, and other pods must not wait. */
const deadlineMs = 5_000;

/** `onRefused` gets a message for each write that can never succeed. */
export function createKubeletWriter(
  api: ApiClient,
  signal: AbortSignal,
  onRefused: (message: string) => void,
): KubeletWriter {
  async function patch(
    kind: Kind,
    object: StoredObject,
    value: JsonRecord,
    sub?: "status",
  ): Promise<KubeletWriteResult> {
    const { name, namespace, uid } = object.metadata;
    const metadata = { ...(value["metadata"] as JsonRecord | undefined), uid };
    return send(kind, {
      method: "PATCH",
      path: pathOf(kind, namespace, name, sub),
      body: { type: "application/merge-patch+json", value: { ...value, metadata } },
    });
  }

  async function send(
    kind: Kind,
    request: Pick<Parameters<ApiClient["request"]>[0], "method" | "path" | "body">,
  ): Promise<KubeletWriteResult> {
    const answer = await api.request({ ...request, query: { fieldManager: kubeletManager }, signal, deadlineMs });
    if (answer.kind === "failed") {
      const found = classifyFailure(answer.failure);
      const refused = (): KubeletWriteResult => {
        onRefused(`${request.method} ${request.path}: ${found.message}`);
        return { kind: "refused", message: found.message };
      };
      switch (found.kind) {
        case "gone":
          return { kind: "gone" };
        case "conflict":
          // The name belongs to an object that is being deleted: the watch will report when it is free.
          return found.conflict.kind === "fields" ? refused() : { kind: "gone" };
        case "invalid":
        case "forbidden":
          return refused();
        case "unavailable":
          return { kind: "unavailable", message: found.message };
      }
    }
    const object = readObject(kind, answer.body);
    // A deletion may be answered with a Status instead of the object.
    return object ? { kind: "written", object } : { kind: "gone" };
  }

  return {
    status: (kind, object, status) => patch(kind, object, { status }, "status"),
    merge: (kind, object, value) => patch(kind, object, value),
    create: (kind, namespace, object) =>
      send(kind, {
        method: "POST",
        path: pathOf(kind, namespace),
        body: { type: "application/json", value: object },
      }),
    remove: (kind, { metadata: { name, namespace, uid } }, gracePeriodSeconds) =>
      send(kind, {
        method: "DELETE",
        path: pathOf(kind, namespace, name),
        body: {
          type: "application/json",
          value: {
            apiVersion: "v1",
            kind: "DeleteOptions",
            preconditions: { uid },
            ...(gracePeriodSeconds === undefined ? {} : { gracePeriodSeconds }),
          },
        },
      }),
  };
}
