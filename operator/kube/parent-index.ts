/** Indexes a collection's objects by their parent object. */

import type { Change } from "./informer-cache.ts";
import type { ObjectKey, StoredObject } from "./object-types-and-accessors.ts";

export interface ParentIndex {
  /** Records a change; it must be called for every change of the collection, in order. */
  readonly update: (change: Change) => void;
  /** Returns an object's children in insertion order. */
  readonly of: (parent: ObjectKey) => readonly StoredObject[];
}

interface ParentIndexOptions {
  /** Returns the key of the object's parent. */
  readonly part?: (object: StoredObject) => ObjectKey | undefined;
}

export function createParentIndex({ part = () => undefined }: ParentIndexOptions): ParentIndex {
  const byParent = new Map<ObjectKey, Map<ObjectKey, StoredObject>>();
  /**
   * Key under which each object is indexed. The state in a deletion can lead to another key, so it cannot be used to
   * find the entry.
   */
  const parents = new Map<ObjectKey, ObjectKey>();

  function unindex(key: ObjectKey): void {
    const parent = parents.get(key);
    if (parent === undefined) return;
    parents.delete(key);
    const parts = byParent.get(parent);
    parts?.delete(key);
    if (parts?.size === 0) byParent.delete(parent);
  }

  return {
    update({ kind, key, object }) {
      const parent = kind === "deleted" ? undefined : part(object);
      if (parents.get(key) !== parent) unindex(key);
      if (parent === undefined) return;
      parents.set(key, parent);
      const parts = byParent.get(parent) ?? new Map<ObjectKey, StoredObject>();
      byParent.set(parent, parts.set(key, object));
    },
    of: (parent) => [...(byParent.get(parent)?.values() ?? [])],
  };
}
