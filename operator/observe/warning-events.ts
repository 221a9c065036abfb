/** Looks up the Warning Events of objects that wait. A watch would receive those of the whole cluster. */
import { LRUCache } from "lru-cache";
import type { ApiClient } from "../kube/api-client.ts";
import { events } from "../kube/kinds.ts";
import { listPages } from "../kube/list-pages.ts";
import { type StoredObject, textAt } from "../kube/object-types-and-accessors.ts";
import { recheckMs, type Warning } from "../objects/workload-progress.ts";

export type WarningLookup = (object: StoredObject) => Warning | undefined;

/** Younger objects are expected to wait, and a large swarm starts hundreds at once, ms. */
const minAgeMs = 10_000;

/** Each call returns the last answer and requests a new one, so that no reconcile waits for it. */
export function createWarningLookup(api: ApiClient, now: () => number): WarningLookup {
  const answers = new LRUCache<string, { readonly warning: Warning | undefined }, StoredObject>({
    max: 1_024,
    ttl: 3 * recheckMs,
    allowStale: true,
    noDeleteOnFetchRejection: true,
    fetchMethod: async (_key, _stale, { context, signal }) => ({ warning: await fetchWarning(api, context, signal) }),
  });
  return (object) => {
    const { uid, resourceVersion, creationTimestamp = "" } = object.metadata;
    if (now() - Date.parse(creationTimestamp) < minAgeMs) return undefined;
    // What was said about a former version may be over.
    const key = `${uid} ${resourceVersion}`;
    // A failure leaves the cause unnamed until the next try.
    answers.fetch(key, { context: object }).catch(() => {});
    return answers.peek(key)?.warning;
  };
}

/** The newest Warning about the object. Throws if Events cannot be listed. */
export async function fetchWarning(
  api: ApiClient,
  { metadata: { uid, namespace } }: StoredObject,
  signal: AbortSignal,
): Promise<Warning | undefined> {
  const selection = { kind: events, namespace, fieldSelector: `regarding.uid=${uid},type=Warning` };
  const listed = await listPages({ api, selection, pageSize: 0, deadlineMs: recheckMs, signal });
  if (listed.kind === "failed") throw new Error(listed.failure.message);
  const newest = listed.objects.toSorted((a, b) => lastTimeOf(a) - lastTimeOf(b)).at(-1);
  return newest && { reason: textAt(newest, "reason"), message: textAt(newest, "note"), since: firstTimeOf(newest) };
}

const firstTimeOf = ({ metadata }: StoredObject) => Date.parse(metadata.creationTimestamp ?? "") || 0;

/** The kubelet and the controllers still write Events in the former form. */
const lastTimeOf = (event: StoredObject) =>
  Date.parse(textAt(event["series"], "lastObservedTime") || textAt(event, "deprecatedLastTimestamp")) ||
  firstTimeOf(event);
