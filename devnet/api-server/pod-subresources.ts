/** Requests that only the kubelet can answer: a pod's log, and an eviction, which depends on disruption budgets. */

import { isObject, type Json, objectAt, stringAt } from "./json.ts";
import { checkPreconditions } from "./mutations.ts";
import type { HandlerResult } from "./request-types.ts";
import { objectRefOf } from "./resources.ts";
import { badRequest, internalError, notFound, type Reply, statusError } from "./responses.ts";
import type { Entry } from "./store.ts";

export interface LogRequest {
  /** "" selects the pod's only container. */
  readonly container: string;
  /** Number of last lines to return; undefined: all that are kept. */
  readonly tailLines: number | undefined;
  /** Continues with later output until the signal is aborted. */
  readonly follow: boolean;
  readonly signal: AbortSignal;
}

export type LogResult =
  | { readonly kind: "log"; readonly pieces: AsyncIterable<Uint8Array> }
  /** The container does not exist, or never ran. */
  | { readonly kind: "refused"; readonly message: string };

export type EvictionResult =
  | { readonly kind: "evicted" }
  /** The budget forbids the eviction now. */
  | { readonly kind: "refused"; readonly message: string }
  /** Several budgets select the pod. */
  | { readonly kind: "ambiguous"; readonly message: string }
  | { readonly kind: "gone" }
  | { readonly kind: "unavailable"; readonly message: string };

export interface KubeletHooks {
  readonly log?: (namespace: string, pod: string, request: LogRequest) => Promise<LogResult>;
  readonly evict?: (namespace: string, pod: string, gracePeriodSeconds?: number) => Promise<EvictionResult>;
}

export async function openLog(
  { log }: KubeletHooks,
  entry: Entry,
  query: (name: string) => string,
  signal: AbortSignal,
): Promise<HandlerResult> {
  const tail = query("tailLines");
  const reply = (given: Reply): HandlerResult => ({ kind: "reply", reply: given });
  if (!/^\d{0,9}$/.test(tail)) return reply(badRequest(`tailLines: Invalid value: ${JSON.stringify(tail)}`));
  if (query("previous") === "true")
    return reply(badRequest(`the runs of pod ${entry.name} have one log together: ask without previous`));
  if (!log) return reply(statusError(503, "ServiceUnavailable", "there is no kubelet"));
  const answer = await log(entry.namespace, entry.name, {
    container: query("container"),
    tailLines: tail === "" ? undefined : Number(tail),
    follow: query("follow") === "true",
    signal,
  });
  return answer.kind === "log" ? { kind: "pieces", pieces: answer.pieces } : reply(badRequest(answer.message));
}

export async function evict({ evict: evictHook }: KubeletHooks, entry: Entry, body: Json | undefined): Promise<Reply> {
  const about = objectRefOf(entry.resource, entry.name);
  const options = objectAt(body, "deleteOptions");
  const named = stringAt(objectAt(body, "metadata"), "name");
  if (!isObject(body) || (named !== "" && named !== entry.name))
    return badRequest(`the eviction is not of pod ${entry.name}`);
  const outdated = checkPreconditions(entry, objectAt(options, "preconditions"));
  if (outdated) return outdated;
  if (!evictHook) return statusError(503, "ServiceUnavailable", "there is no kubelet");
  const dryRun = options["dryRun"];
  if (Array.isArray(dryRun) && dryRun.length > 0) return badRequest("dry-run evictions are not supported");
  const grace = options["gracePeriodSeconds"];
  const answer = await evictHook(entry.namespace, entry.name, typeof grace === "number" ? grace : undefined);
  switch (answer.kind) {
    case "evicted":
      return { status: 201, body: { kind: "Status", apiVersion: "v1", metadata: {}, status: "Success", code: 201 } };
    case "refused":
      return statusError(429, "TooManyRequests", "Cannot evict pod as it would violate the pod's disruption budget.", {
        causes: [{ reason: "DisruptionBudget", message: answer.message }],
      });
    case "ambiguous":
      return internalError(answer.message);
    case "gone":
      return notFound(about);
    case "unavailable":
      return statusError(503, "ServiceUnavailable", answer.message);
  }
}
