/** Store of a collection's objects by id, which returns the changes of each update. */
import { idOf, type ObjectId, type StoredObject } from "./object-types-and-accessors.ts";

/**
 * Change of one object. An `updated` object keeps its uid; one that was replaced under the same name is `deleted`, then
 * `added`.
 */
export type Change = { readonly id: ObjectId; readonly object: StoredObject } & (
  | { readonly kind: "added" }
  | { readonly kind: "updated"; readonly previous: StoredObject }
  /** `object` is the last known state. */
  | { readonly kind: "deleted" }
);

/** Read access to a store. The objects are shared and must not be changed. */
export interface Store {
  readonly get: (id: ObjectId) => StoredObject | undefined;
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
  const objects = new Map<ObjectId, StoredObject>();

  function put(object: StoredObject): readonly Change[] {
    const id = idOf(object);
    const changes = diffStates(id, objects.get(id), object);
    // Without a change the store keeps the old object, so equal states stay the same JavaScript object.
    if (changes.length > 0) objects.set(id, object);
    return changes;
  }

  return {
    get: (id) => objects.get(id),
    list: () => [...objects.values()],
    size: () => objects.size,
    put,
    remove(object) {
      const id = idOf(object);
      const previous = objects.get(id);
      if (!previous) return [];
      objects.delete(id);
      return [{ kind: "deleted", id, object: { ...previous, ...object } }];
    },
    replace(list) {
      const next = new Map(list.map((object) => [idOf(object), object]));
      const changes = [...objects]
        .filter(([id]) => !next.has(id))
        .map(([id, object]): Change => ({ kind: "deleted", id, object }));
      for (const { id } of changes) objects.delete(id);
      for (const object of next.values()) changes.push(...put(object));
      return changes;
    },
  };
}

/**
 * Returns the changes from one state to the next; none when the resourceVersion is the same, because servers repeat
 * events.
 */
function diffStates(id: ObjectId, previous: StoredObject | undefined, object: StoredObject): readonly Change[] {
  if (!previous) return [{ kind: "added", id, object }];
  if (previous.metadata.uid !== object.metadata.uid)
    return [
      { kind: "deleted", id, object: previous },
      { kind: "added", id, object },
    ];
  if (previous.metadata.resourceVersion === object.metadata.resourceVersion) return [];
  return [{ kind: "updated", id, object, previous }];
}
