/** Watches: events from a version on, one per line. A watch keeps only its position in the history. */
import type { Clock } from "../../operator/kube/clock.ts";
import type { JsonObject } from "./json.ts";
import type { Resource } from "./resources.ts";
import { badRequest, expired, type Reply, statusError } from "./responses.ts";
import { type Matches, parseSelectors } from "./selectors.ts";
import type { Change, Entry, Store } from "./store.ts";

export interface WatchRequest {
  readonly resource: Resource;
  readonly namespace: string | undefined;
  readonly matches: Matches;
  /** Version after which changes are sent; undefined: the current objects come first. */
  readonly from: number | undefined;
  readonly bookmarks: boolean;
  /** True when a bookmark must mark the end of the initial objects. */
  readonly markInitial: boolean;
  /** Time after which the watch ends. */
  readonly timeoutMs: number;
}

export interface WatchSource {
  readonly store: Store;
  readonly clock: Clock;
  readonly bookmarkMs: number;
}

const maxWatchSeconds = 3_600;

/** Reads a watch request. `only`: one object's name, "" for all; `published`: the newest published version. */
export function parseWatchRequest(
  resource: Resource,
  namespace: string | undefined,
  only: string,
  query: (name: string) => string,
  published: number,
): { readonly kind: "watch"; readonly watch: WatchRequest } | { readonly kind: "refused"; readonly reply: Reply } {
  const refused = (reply: Reply) => ({ kind: "refused", reply }) as const;
  const name = only === "" ? "" : `metadata.name=${only}`;
  const fields = [query("fieldSelector"), name].filter((each) => each !== "").join();
  const chosen = parseSelectors(resource, query("labelSelector"), fields);
  if (chosen.kind === "invalid") return refused(badRequest(chosen.message));
  const version = query("resourceVersion");
  if (!/^\d{0,15}$/.test(version))
    return refused(badRequest(`resourceVersion: Invalid value: ${JSON.stringify(version)}`));
  const from = version === "" || version === "0" ? undefined : Number(version);
  if (from !== undefined && from > published)
    return refused(
      statusError(504, "Timeout", `Too large resource version: ${from}, current: ${published}`, {
        causes: [{ reason: "ResourceVersionTooLarge", message: "Too large resource version" }],
        retryAfterSeconds: 1,
      }),
    );
  const markInitial = query("sendInitialEvents") === "true";
  const seconds = Number(query("timeoutSeconds") || maxWatchSeconds);
  const watch = {
    resource,
    namespace,
    matches: chosen.matches,
    from: markInitial ? undefined : from,
    bookmarks: query("allowWatchBookmarks") === "true",
    markInitial,
    timeoutMs: Math.min(Math.max(1, seconds || 1), maxWatchSeconds) * 1_000,
  };
  return { kind: "watch", watch };
}

const encodeEvent = (type: string, object: string) => `{"type":"${type}","object":${object}}`;

/** Yields JSON lines without their newlines. Ends at the timeout, when the signal is aborted, or after an ERROR. */
export async function* watchLines(
  { store, clock, bookmarkMs }: WatchSource,
  request: WatchRequest,
  signal: AbortSignal,
): AsyncGenerator<string, void, void> {
  const { resource, namespace, matches, bookmarks, markInitial, timeoutMs } = request;
  const { apiVersion, kind } = resource;
  const bookmark = (version: number, annotations?: JsonObject) => {
    const metadata = { resourceVersion: String(version), creationTimestamp: null, annotations };
    return encodeEvent("BOOKMARK", JSON.stringify({ apiVersion, kind: kind.kind, metadata }));
  };
  const tooOld = (at: number) =>
    encodeEvent("ERROR", JSON.stringify(expired(`too old resource version: ${at} (${store.oldest()})`).body));

  let { from: cursor } = request;
  if (cursor === undefined) {
    const at = store.published();
    const known = store.listAt(resource, namespace, at) ?? [];
    cursor = at;
    for (const { object } of known) if (matches(object)) yield encodeEvent("ADDED", JSON.stringify(object));
    if (markInitial) yield bookmark(at, { "k8s.io/initial-events-end": "true" });
  }

  let wake = () => {};
  let ended = signal.aborted;
  let due = false;
  const end = () => {
    ended = true;
    wake();
  };
  const cancelEnd = clock.after(timeoutMs, end);
  let cancelBookmark = () => {};
  const scheduleBookmark = () => {
    if (!bookmarks) return;
    cancelBookmark = clock.after(bookmarkMs, () => {
      due = true;
      wake();
    });
  };
  const stopListening = store.onPublished(() => wake());
  signal.addEventListener("abort", end, { once: true });
  scheduleBookmark();
  try {
    while (!ended) {
      if (cursor < store.oldest()) return yield tooOld(cursor);
      if (cursor < store.published()) {
        cursor++;
        const line = toWatchEvent(store.change(cursor), request);
        if (line !== undefined) yield line;
      } else if (due) {
        due = false;
        scheduleBookmark();
        yield bookmark(cursor);
      } else {
        const { promise, resolve } = Promise.withResolvers<void>();
        wake = resolve;
        await promise;
      }
    }
  } finally {
    stopListening();
    cancelEnd();
    cancelBookmark();
    signal.removeEventListener("abort", end);
  }
}

/** Converts a change into an event. Objects that start or stop matching the selector appear or disappear. */
function toWatchEvent({ type, entry, previous, text }: Change, { resource, namespace, matches }: WatchRequest) {
  if (entry.resource !== resource || (namespace !== undefined && entry.namespace !== namespace)) return undefined;
  const before = type !== "ADDED" && previous !== undefined && matches(previous.object);
  const now = type !== "DELETED" && matches(entry.object);
  if (now) return encodeEvent(before ? "MODIFIED" : "ADDED", text);
  if (!before) return undefined;
  return encodeEvent("DELETED", type === "DELETED" ? text : withVersion(previous, entry.version));
}

/** Returns the last matching state with the version of the change. */
function withVersion({ object }: Entry, version: number): string {
  const metadata = { ...(object["metadata"] as JsonObject), resourceVersion: String(version) };
  return JSON.stringify({ ...object, metadata });
}
