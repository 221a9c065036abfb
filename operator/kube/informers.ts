/** All collections that a controller watches: one list and watch for each kind and namespace, read as one. */
import type { ApiClient } from "./api-client.ts";
import type { Clock } from "./clock.ts";
import type { Change } from "./informer-cache.ts";
import { type ListWatch, type ListWatchTuning, type Observation, startListWatch } from "./list-watch.ts";
import { collectionsOf, type Scope } from "./namespace-scope.ts";
import type { Kind, ObjectKey, StoredObject } from "./object-types-and-accessors.ts";
import { createParentIndex } from "./parent-index.ts";

/** Kind to watch, and the mapping from its objects to the keys to reconcile. */
export interface WatchedKind {
  readonly kind: Kind;
  readonly labelSelector?: string;
  /** Returns the keys to reconcile after a change, e.g. the object's own or its controller's. */
  readonly keys: (object: StoredObject) => readonly ObjectKey[];
  /** Returns the key of this object's parent, from the object alone. `ObjectCache.childrenOf` uses it as an index. */
  readonly part?: (object: StoredObject) => ObjectKey | undefined;
}

/** Read access to the watched objects, by kind, over all namespaces of the scope. */
export interface ObjectCache {
  readonly get: (kind: Kind, key: ObjectKey) => StoredObject | undefined;
  readonly list: (kind: Kind) => readonly StoredObject[];
  /** Returns the objects whose `part` is the key, by an index; none for a kind without `part`. */
  readonly childrenOf: (kind: Kind, key: ObjectKey) => readonly StoredObject[];
  /** Returns whether the store of the key's namespace shows this resourceVersion or a later one. */
  readonly hasReached: (kind: Kind, key: ObjectKey, version: string) => boolean;
}

export interface Informers {
  readonly objects: ObjectCache;
  /**
   * Lists everything again. `onFresh` gets each namespace (undefined: the whole cluster) once its stores are at least
   * as new as the call, and the keys to reconcile for the objects in them.
   */
  readonly refresh: (onFresh: (namespace: string | undefined, keys: ReadonlySet<ObjectKey>) => void) => void;
  /** Resolves when every store has been filled once. */
  readonly synced: Promise<SyncResult>;
  /** Resolves when every store of a namespace has been filled, whichever is the first. */
  readonly usable: Promise<SyncResult>;
  /** Returns whether every store has been filled once. */
  readonly isSynced: () => boolean;
  readonly done: Promise<void>;
}

export interface InformerOptions {
  readonly api: ApiClient;
  readonly clock: Clock;
  readonly random: () => number;
  readonly scope: Scope;
  readonly kinds: readonly WatchedKind[];
  readonly signal: AbortSignal;
  readonly onKey: (key: ObjectKey) => void;
  readonly onObservation: (kind: Kind, observation: Observation) => void;
  readonly tuning?: Partial<ListWatchTuning>;
}

export function startInformers(options: InformerOptions): Informers {
  const { api, clock, random, scope, kinds, signal, onKey, onObservation, tuning } = options;
  const watches = kinds.flatMap((watched) =>
    collectionsOf(watched.kind, scope).map((namespace) => {
      const parts = createParentIndex(watched);
      const listWatch = startListWatch({
        api,
        clock,
        random,
        signal,
        selection: {
          kind: watched.kind,
          namespace,
          ...(watched.labelSelector === undefined ? {} : { labelSelector: watched.labelSelector }),
        },
        onChange: (change) => {
          parts.update(change);
          for (const key of keysOf(watched, change)) onKey(key);
        },
        onObservation: (observation) => onObservation(watched.kind, observation),
        ...(tuning ? { tuning } : {}),
      });
      return { watched, namespace, parts, listWatch };
    }),
  );
  const of = (kind: Kind) =>
    watches.filter(({ watched }) => watched.kind.plural === kind.plural && watched.kind.group === kind.group);
  const spaces = groupByNamespace(scope, watches);
  const filled = spaces.map(({ all }) => all((listWatch) => listWatch.synced));
  let synced = false;
  const first = Promise.all(filled).then((ends): SyncResult => {
    synced = !ends.includes("stopped");
    return synced ? "synced" : "stopped";
  });

  return {
    objects: {
      get: (kind, key) => {
        for (const { listWatch } of of(kind)) {
          const found = listWatch.store.get(key);
          if (found) return found;
        }
        return undefined;
      },
      list: (kind) => of(kind).flatMap(({ listWatch }) => listWatch.store.list()),
      childrenOf: (kind, key) => of(kind).flatMap(({ parts }) => parts.of(key)),
      hasReached: (kind, key, version) =>
        of(kind)
          .filter(({ namespace }) => namespace === undefined || key.startsWith(`${namespace}/`))
          .every(({ listWatch }) => listWatch.hasReached(version)),
    },
    refresh(onFresh) {
      for (const { namespace, all, keys } of spaces)
        void all((listWatch) => listWatch.refresh()).then((end) => {
          if (end === "synced") onFresh(namespace, keys());
        });
    },
    synced: first,
    usable: Promise.race(filled),
    isSynced: () => synced,
    done: Promise.all(watches.map(({ listWatch }) => listWatch.done)).then(() => {}),
  };
}

type SyncResult = "synced" | "stopped";

interface Collection {
  readonly watched: WatchedKind;
  readonly namespace: string | undefined;
  readonly listWatch: ListWatch;
}

/**
 * Groups collections by namespace; undefined stands for the whole cluster. Deleting a namespace also removes the
 * permission to list it, and the other namespaces must not wait for it.
 */
function groupByNamespace(scope: Scope, collections: readonly Collection[]) {
  const namespaces: readonly (string | undefined)[] = scope.kind === "cluster" ? [undefined] : scope.namespaces;
  return namespaces.map((namespace) => {
    const inside = collections.filter((each) => each.namespace === undefined || each.namespace === namespace);
    return {
      namespace,
      async all(each: (listWatch: ListWatch) => Promise<SyncResult>): Promise<SyncResult> {
        const ends = await Promise.all(inside.map(({ listWatch }) => each(listWatch)));
        return ends.includes("stopped") ? "stopped" : "synced";
      },
      keys: () => new Set(inside.flatMap(({ watched, listWatch }) => listWatch.store.list().flatMap(watched.keys))),
    };
  });
}

/**
 * Returns the keys to reconcile after a change. An update can move an object from one controller to another, so both
 * keys are included.
 */
function keysOf(watched: WatchedKind, change: Change): ReadonlySet<ObjectKey> {
  const before = change.kind === "updated" ? watched.keys(change.previous) : [];
  return new Set([...before, ...watched.keys(change.object)]);
}
