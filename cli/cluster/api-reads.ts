/** API server reads, each with a timeout and a readable message for every failure. */
import { listPages } from "../../operator/kube/list-pages.ts";
import { type Kind, pathOf, readObject, type StoredObject } from "../../operator/kube/object-types-and-accessors.ts";
import { exitCodes } from "../output/exit-codes.ts";
import { type Failed, failed, failureOf } from "./api-error-messages.ts";
import type { ApiAccess } from "./select-api-server.ts";

/** Time limit of one request, ms. */
export const requestTimeoutMs = 15_000;
/** Never aborts: commands end with the process, so only the time limit stops a request. */
export const noSignal: AbortSignal = new AbortController().signal;

type ApiRequest = Parameters<ApiAccess["api"]["request"]>[0];
export type GetResult = { readonly kind: "got"; readonly object: StoredObject } | Failed;
export type ListResult = { readonly kind: "listed"; readonly objects: readonly StoredObject[] } | Failed;

/** Sends one request with the default time limit. */
export const sendRequest = ({ api }: ApiAccess, request: Omit<ApiRequest, "signal" | "deadlineMs">) =>
  api.request({ ...request, signal: noSignal, deadlineMs: requestTimeoutMs });

/** Gets one object by name; `what` names it in error messages, e.g. "swarm quickstart". */
export async function getObject(cluster: ApiAccess, kind: Kind, name: string, what: string): Promise<GetResult> {
  const answer = await sendRequest(cluster, { method: "GET", path: pathOf(kind, cluster.namespace, name) });
  if (answer.kind === "failed") return failureOf(cluster, answer.failure, what);
  const object = readObject(kind, answer.body);
  return object
    ? { kind: "got", object }
    : failed(exitCodes.failed, `The API server at ${cluster.name} sent no valid object for ${what}.`);
}

/** All objects of the namespace, or those with the given labels, by name. */
export async function listObjects(cluster: ApiAccess, kind: Kind, labelSelector?: string): Promise<ListResult> {
  const listed = await listPages({
    api: cluster.api,
    selection: { kind, namespace: cluster.namespace, ...(labelSelector === undefined ? {} : { labelSelector }) },
    pageSize: 500,
    deadlineMs: requestTimeoutMs,
    signal: noSignal,
  });
  if (listed.kind === "failed") return failureOf(cluster, listed.failure, kind.plural);
  return {
    kind: "listed",
    objects: listed.objects.toSorted((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1)),
  };
}
