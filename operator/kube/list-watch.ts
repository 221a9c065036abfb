/**
 * Keeps a store equal to a collection of the API server. It lists the collection, watches it from there, resumes the
 * watch after interruptions, and lists again when the server no longer has the changes in between. It runs until its
 * signal is aborted, whatever the server does, and limits its rate of requests.
 */
import { anySignal } from "../../lib/async/any-signal.ts";
import { type ApiClient, type ApiFailure, createFailure } from "./api-client.ts";
import { type Backoff, backoffDelay, defaultBackoff } from "./backoff.ts";
import { type Clock, sleep } from "./clock.ts";
import { type Change, createStore, type Store } from "./informer-cache.ts";
import { listPages, type Selection } from "./list-pages.ts";
import { isExpired, type WatchEvent, watchOnce } from "./watch-stream.ts";

/** Event for metrics and the log; nothing depends on it. */
export type Observation =
  | { readonly kind: "listed"; readonly objects: number; readonly pages: number }
  | { readonly kind: "watching"; readonly resourceVersion: string }
  | { readonly kind: "watch-ended" }
  | { readonly kind: "expired"; readonly failure: ApiFailure }
  | {
      readonly kind: "failed";
      readonly during: "list" | "watch";
      readonly failure: ApiFailure;
      /** Number of consecutive failures, and the wait that follows this one. */
      readonly failures: number;
      readonly waitMs: number;
    };

export interface ListWatchTuning {
  readonly backoff: Backoff;
  readonly pageSize: number;
  /** Time limit of one page of a list, and of the headers of a watch. */
  readonly deadlineMs: number;
  /**
   * Shortest duration of a watch. Each watch asks for between one and two times as long, so that they do not all end
   * together.
   */
  readonly watchSeconds: number;
  /** Time without any data after which a watch counts as dead; servers send a bookmark about every minute. */
  readonly idleMs: number;
  /** Duration after which a watch counts as healthy, even without any event. */
  readonly healthyMs: number;
  /**
   * Number of consecutive failures after which the watch is given up for a new list, because its resourceVersion may be
   * the cause.
   */
  readonly failuresBeforeList: number;
}

export const defaultTuning: ListWatchTuning = {
  backoff: defaultBackoff,
  pageSize: 500,
  deadlineMs: 60_000,
  watchSeconds: 300,
  idleMs: 150_000,
  healthyMs: 5_000,
  failuresBeforeList: 8,
};

export interface ListWatchOptions {
  readonly api: ApiClient;
  readonly selection: Selection;
  readonly clock: Clock;
  /** Returns a number in [0, 1). */
  readonly random: () => number;
  readonly signal: AbortSignal;
  /**
   * Called once for every change, in order, after the store has been updated. An exception is a bug and makes `done`
   * reject.
   */
  readonly onChange: (change: Change) => void;
  readonly onObservation?: (observation: Observation) => void;
  readonly tuning?: Partial<ListWatchTuning>;
}

export interface ListWatch {
  readonly store: Store;
  /**
   * Resolves after the first list, once all its changes were passed on; `stopped` when the signal was aborted first.
   */
  readonly synced: Promise<"synced" | "stopped">;
  /** Returns whether the store shows the state of this resourceVersion or a later one. */
  readonly hasReached: (version: string) => boolean;
  /** Lists again at once. When it resolves with `synced`, the store is at least as new as the call. */
  readonly refresh: () => Promise<"synced" | "stopped">;
  /** Resolves when the loop has ended. */
  readonly done: Promise<void>;
}

export function startListWatch(options: ListWatchOptions): ListWatch {
  const { api, selection, clock, random, signal, onChange, onObservation = () => {} } = options;
  const tuning = { ...defaultTuning, ...options.tuning };
  const store = createStore();
  const first = Promise.withResolvers<"synced" | "stopped">();
  let waiting: PromiseWithResolvers<"synced" | "stopped">[] = [first];
  /** Ends the current watch or wait because a new list was requested. */
  let interrupt = new AbortController();
  /** Version from which the watch continues; undefined when a new list is needed. */
  let position: string | undefined;
  let failures = 0;
  let watchFailures = 0;
  /** Whether the next list is unpaginated, because the last one expired between two pages. */
  let unpaginated = false;
  /** Page size, halved whenever a page is too large for the client. */
  let pageSize = tuning.pageSize;

  const emit = (changes: readonly Change[]) => changes.forEach(onChange);

  async function fail(during: "list" | "watch", failure: ApiFailure): Promise<void> {
    failures++;
    const waitMs = backoffDelay(tuning.backoff, failures, random, failure.retryAfterMs);
    onObservation({ kind: "failed", during, failure, failures, waitMs });
    await sleep(clock, waitMs, eitherSignal());
  }

  const eitherSignal = () => anySignal(signal, interrupt.signal);

  async function list(): Promise<void> {
    // A refresh requested from here on needs a new list, because this one may already be too old for it.
    const refreshes = waiting;
    waiting = [];
    interrupt = new AbortController();
    const { deadlineMs } = tuning;
    const listed = await listPages({ api, selection, pageSize: unpaginated ? 0 : pageSize, deadlineMs, signal });
    if (listed.kind === "failed") {
      waiting = [...refreshes, ...waiting];
      if (signal.aborted) return;
      if (listed.failure.kind === "too-large" && !unpaginated) pageSize = Math.max(1, Math.floor(pageSize / 2));
      // Only one attempt is made without pages, since the whole list may be too large for one answer.
      unpaginated = isExpired(listed.failure);
      // Pending refreshes do not shorten this wait: they too need the server to recover.
      interrupt = new AbortController();
      return fail("list", listed.failure);
    }
    unpaginated = false;
    watchFailures = 0;
    position = waiting.length > 0 ? undefined : listed.resourceVersion;
    emit(store.replace(listed.objects));
    onObservation({ kind: "listed", objects: store.size(), pages: listed.pages });
    for (const one of refreshes) one.resolve("synced");
  }

  async function watch(from: string): Promise<void> {
    const startedAt = clock.monotonic();
    onObservation({ kind: "watching", resourceVersion: from });
    const end = await watchOnce({
      api,
      selection,
      resourceVersion: from,
      timeoutSeconds: Math.round(tuning.watchSeconds * (1 + random())),
      idleMs: tuning.idleMs,
      deadlineMs: tuning.deadlineMs,
      signal: eitherSignal(),
      onEvent: apply,
    });
    if (signal.aborted || interrupt.signal.aborted) return;
    const healthy = position !== from || clock.monotonic() - startedAt >= tuning.healthyMs;
    if (healthy) {
      failures = 0;
      watchFailures = 0;
    }
    switch (end.kind) {
      case "ended":
        onObservation({ kind: "watch-ended" });
        // A server that ends every watch at once must not be asked in a busy loop.
        if (!healthy) await failWatch(createFailure("malformed", "the watch ended at once"));
        return;
      case "expired":
        position = undefined;
        onObservation({ kind: "expired", failure: end.failure });
        // After the first expiry the relist is immediate; repeated expiries back off.
        failures++;
        if (failures > 1) await sleep(clock, backoffDelay(tuning.backoff, failures - 1, random), eitherSignal());
        return;
      case "failed":
        return failWatch(end.failure);
    }
  }

  async function failWatch(failure: ApiFailure): Promise<void> {
    watchFailures++;
    if (watchFailures >= tuning.failuresBeforeList) position = undefined;
    await fail("watch", failure);
  }

  function apply(event: WatchEvent): void {
    // An aborted request can still deliver events that had already arrived.
    if (signal.aborted || position === undefined) return;
    const version = event.kind === "bookmark" ? event.resourceVersion : event.object.metadata.resourceVersion;
    // Servers can repeat events after a reconnect; events older than the watch's position are skipped.
    if (version === position || isOlder(version, position)) return;
    position = version;
    if (event.kind === "bookmark") return;
    emit(event.kind === "gone" ? store.remove(event.object) : store.put(event.object));
  }

  async function run(): Promise<void> {
    while (!signal.aborted) await (position === undefined ? list() : watch(position));
  }

  const done = run().finally(() => {
    for (const one of waiting) one.resolve("stopped");
    waiting = [];
  });

  return {
    store,
    synced: first.promise,
    done,
    hasReached: (version) => position !== undefined && !isOlder(position, version),
    refresh() {
      if (signal.aborted) return Promise.resolve("stopped");
      const asked = Promise.withResolvers<"synced" | "stopped">();
      waiting.push(asked);
      position = undefined;
      interrupt.abort();
      return asked.promise;
    },
  };
}

/**
 * Returns whether a resourceVersion is older than another one of the same collection. With etcd these are growing
 * decimal numbers, which the API guarantees since Kubernetes 1.35; for other formats the result is false.
 */
export function isOlder(version: string, than: string): boolean {
  const decimal = /^[1-9][0-9]{0,38}$/;
  if (!decimal.test(version) || !decimal.test(than)) return false;
  return version.length === than.length ? version < than : version.length < than.length;
}
