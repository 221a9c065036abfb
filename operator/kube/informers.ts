/** All collections that a controller watches: one list and watch for each kind and namespace, read as one. */
import type { ApiClient } from "./api-client.ts";
import type { Clock } from "./clock.ts";
import type { Change } from "./informer-cache.ts";
import { type ListWatch, type ListWatchTuning, type Observation, startListWatch } from "./list-watch.ts";
import { collectionsOf, type Scope } from "./namespace-scope.ts";
import type { Kind, ObjectId, StoredObject } from "./object-types-and-accessors.ts";
import { createParentIndex } from "./parent-index.ts";

/** Kind to watch, and the mapping from its objects to the ids to reconcile. */
export interface WatchedKind {
  readonly kind: Kind;
  readonly labelSelector?: string;
  /** Returns the ids to reconcile after a change, e.g. the object's own or its controller's. */
  readonly ids: (object: StoredObject) => readonly ObjectId[];
  /** Returns the id of this object's parent, from the object alone. `ObjectCache.childrenOf` uses it as an index. */
  readonly part?: (object: StoredObject) => ObjectId | undefined;
}

/** Read access to the watched objects, by kind, over all namespaces of the scope. */
export interface ObjectCache {
  readonly get: (kind: Kind, id: ObjectId) => StoredObject | undefined;
  readonly list: (kind: Kind) => readonly StoredObject[];
  /** Returns the objects whose `part` is the id, by an index; none for a kind without `part`. */
  readonly childrenOf: (kind: Kind, id: ObjectId) => readonly StoredObject[];
  /** Returns whether the store of the id's namespace shows this resourceVersion or a later one. */
  readonly hasReached: (kind: Kind, id: ObjectId, version: string) => boolean;
}

export interface Informers {
  readonly objects: ObjectCache;
  /**
   * Lists everything again. `onFresh` gets each namespace (undefined: the whole cluster) once its stores are at least
   * as new as the call, and the ids to reconcile for the objects in them.
   */
  readonly refresh: (onFresh: (namespace: string | undefined, ids: ReadonlySet<ObjectId>) => void) => void;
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
  readonly onId: (id: ObjectId) => void;
  readonly onObservation: (kind: Kind, observation: Observation) => void;
  readonly tuning?: Partial<ListWatchTuning>;
}

export function startInformers(options: InformerOptions): Informers {
  const { api, clock, random, scope, kinds, signal, onId, onObservation, tuning } = options;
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
          for (const id of idsOf(watched, change)) onId(id);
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
      get: (kind, id) => {
        for (const { listWatch } of of(kind)) {
          const found = listWatch.store.get(id);
          if (found) return found;
        }
        return undefined;
      },
      list: (kind) => of(kind).flatMap(({ listWatch }) => listWatch.store.list()),
      childrenOf: (kind, id) => of(kind).flatMap(({ parts }) => parts.of(id)),
      hasReached: (kind, id, version) =>
        of(kind)
          .filter(({ namespace }) => namespace === undefined || id.startsWith(`${namespace}/`))
          .every(({ listWatch }) => listWatch.hasReached(version)),
    },
    refresh(onFresh) {
      for (const { namespace, all, ids } of spaces)
        void all((listWatch) => listWatch.refresh()).then((end) => {
          if (end === "synced") onFresh(namespace, ids());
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
      ids: () => new Set(inside.flatMap(({ watched, listWatch }) => listWatch.store.list().flatMap(watched.ids))),
    };
  });
}

/**
 * Returns the ids to reconcile after a change. An update can move an object from one controller to another, so both
 * ids are included.
 */
function idsOf(watched: WatchedKind, change: Change): ReadonlySet<ObjectId> {
  const before = change.kind === "updated" ? watched.ids(change.previous) : [];
  return new Set([...before, ...watched.ids(change.object)]);
}
