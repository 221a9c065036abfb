/** Runs one watch: reads events from a resourceVersion on until the stream ends. */

import { tryParseJson } from "../../lib/json.ts";
import { type ApiClient, type ApiFailure, createFailure, failureFromStatus, type StreamItem } from "./api-client.ts";
import type { Selection } from "./list-pages.ts";
import { isRecord, type Kind, pathOf, readObject, type StoredObject, textAt } from "./object-types-and-accessors.ts";

export type WatchEvent =
  | { readonly kind: "changed" | "gone"; readonly object: StoredObject }
  /** No further changes up to this resourceVersion. */
  | { readonly kind: "bookmark"; readonly resourceVersion: string };

export interface WatchOptions {
  readonly api: ApiClient;
  readonly selection: Selection;
  readonly resourceVersion: string;
  /** Time after which the server ends the stream. */
  readonly timeoutSeconds: number;
  readonly idleMs: number;
  /** Time limit of the answer's headers in ms. */
  readonly deadlineMs: number;
  readonly signal: AbortSignal;
  readonly onEvent: (event: WatchEvent) => void;
}

/**
 * Reason for the end of a watch. `expired`: the server no longer has the changes since the resourceVersion, so a new
 * list is needed.
 */
export type WatchEnd =
  { readonly kind: "ended" } | { readonly kind: "expired" | "failed"; readonly failure: ApiFailure };

/** Runs a watch and returns how it ended. It throws only what `onEvent` throws. */
export async function watchOnce(options: WatchOptions): Promise<WatchEnd> {
  const { api, selection, resourceVersion, timeoutSeconds, idleMs, deadlineMs, signal, onEvent } = options;
  const { kind, namespace, labelSelector, fieldSelector } = selection;
  const answer = await api.stream({
    method: "GET",
    path: pathOf(kind, namespace),
    query: { watch: true, allowWatchBookmarks: true, resourceVersion, timeoutSeconds, labelSelector, fieldSelector },
    signal,
    deadlineMs,
    idleMs,
  });
  if (answer.kind === "failed") return endOf(answer.failure);
  for await (const item of answer.items) {
    const read = readItem(kind, item);
    if (read.kind === "end") return read.end;
    onEvent(read.event);
  }
  // Every stream yields `end` or `failed` before it ends, so this is just a safeguard.
  return endOf(createFailure("malformed", "a stream without an end"));
}

type Read = { readonly kind: "event"; readonly event: WatchEvent } | { readonly kind: "end"; readonly end: WatchEnd };

function readItem(kind: Kind, item: StreamItem): Read {
  if (item.kind === "end") return { kind: "end", end: { kind: "ended" } };
  if (item.kind === "failed") return { kind: "end", end: endOf(item.failure) };
  const line = tryParseJson(item.text);
  const type = textAt(line, "type");
  const value = isRecord(line) ? line["object"] : undefined;
  // Skipping an unreadable line could lose an event, so the watch ends and restarts from the last known version.
  const unreadable: Read = { kind: "end", end: endOf(createFailure("malformed", "a line is not a watch event")) };
  switch (type) {
    case "ADDED":
    case "MODIFIED":
    case "DELETED": {
      const object = readObject(kind, value);
      return object ? { kind: "event", event: { kind: type === "DELETED" ? "gone" : "changed", object } } : unreadable;
    }
    case "BOOKMARK": {
      const version = textAt(isRecord(value) ? value["metadata"] : undefined, "resourceVersion");
      return version === "" ? unreadable : { kind: "event", event: { kind: "bookmark", resourceVersion: version } };
    }
    case "ERROR":
      return { kind: "end", end: endOf(failureFromStatus(value, 500)) };
    default:
      return unreadable;
  }
}

const endOf = (failure: ApiFailure): WatchEnd => ({ kind: isExpired(failure) ? "expired" : "failed", failure });

/**
 * Returns whether a watch or list must start anew because the server does not know the resourceVersion. After a restore
 * of etcd, a version can also be newer than the server's.
 */
export function isExpired({ status, reason, message, causes }: ApiFailure): boolean {
  const fromTheFuture =
    causes.some((cause) => cause.reason === "ResourceVersionTooLarge") ||
    message.includes("Too large resource version");
  return status === 410 || reason === "Expired" || reason === "Gone" || fromTheFuture;
}
