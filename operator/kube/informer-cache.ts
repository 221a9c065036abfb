/** Store of a collection's objects by key, which returns the changes of each update. */
import { keyOf, type ObjectKey, type StoredObject } from "./object-types-and-accessors.ts";

/**
 * Change of one object. An `updated` object keeps its uid; one that was replaced under the same name is `deleted`, then
 * `added`.
 */
export type Change = { readonly key: ObjectKey; readonly object: StoredObject } & (
  | { readonly kind: "added" }
  | { readonly kind: "updated"; readonly previous: StoredObject }
  /** `object` is the last known state. */
  | { readonly kind: "deleted" }
);

/** Read access to a store. The objects are shared and must not be changed. */
export interface Store {
  readonly get: (key: ObjectKey) => StoredObject | undefined;
  readonly list: () => readonly StoredObject[];
  readonly size: () => number;
}

export interface MutableStore extends Store {
  /** Replaces the whole content by a list. */
  readonly replace: (objects: readonly StoredObject[]) => readonly Change[];
  /** Adds or updates an object. */
  readonly put: (object: StoredObject) => readonly Change[];
  readonly remove: (object: StoredObject) => readonly Change[];
}

export function createStore(): MutableStore {
  const objects = new Map<ObjectKey, StoredObject>();

  function put(object: StoredObject): readonly Change[] {
    const key = keyOf(object);
    const changes = diffStates(key, objects.get(key), object);
    // Without a change the store keeps the old object, so equal states stay the same JavaScript object.
    if (changes.length > 0) objects.set(key, object);
    return changes;
  }

  return {
    get: (key) => objects.get(key),
    list: () => [...objects.values()],
    size: () => objects.size,
    put,
    remove(object) {
      const key = keyOf(object);
      const previous = objects.get(key);
      if (!previous) return [];
      objects.delete(key);
      return [{ kind: "deleted", key, object: { ...previous, ...object } }];
    },
    replace(list) {
      const next = new Map(list.map((object) => [keyOf(object), object]));
      const changes = [...objects]
        .filter(([key]) => !next.has(key))
        .map(([key, object]): Change => ({ kind: "deleted", key, object }));
      for (const { key } of changes) objects.delete(key);
      for (const object of next.values()) changes.push(...put(object));
      return changes;
    },
  };
}

/**
 * Returns the changes from one state to the next; none when the resourceVersion is the same, because servers repeat
 * events.
 */
function diffStates(key: ObjectKey, previous: StoredObject | undefined, object: StoredObject): readonly Change[] {
  if (!previous) return [{ kind: "added", key, object }];
  if (previous.metadata.uid !== object.metadata.uid)
    return [
      { kind: "deleted", key, object: previous },
      { kind: "added", key, object },
    ];
  if (previous.metadata.resourceVersion === object.metadata.resourceVersion) return [];
  return [{ kind: "updated", key, object, previous }];
}
