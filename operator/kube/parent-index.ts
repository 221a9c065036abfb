/** Indexes a collection's objects by their parent object. */

import type { Change } from "./informer-cache.ts";
import type { ObjectId, StoredObject } from "./object-types-and-accessors.ts";

export interface ParentIndex {
  /** Records a change; it must be called for every change of the collection, in order. */
  readonly update: (change: Change) => void;
  /** Returns an object's children in insertion order. */
  readonly of: (parent: ObjectId) => readonly StoredObject[];
}

interface ParentIndexOptions {
  /** Returns the id of the object's parent. */
  readonly part?: (object: StoredObject) => ObjectId | undefined;
}

export function createParentIndex({ part = () => undefined }: ParentIndexOptions): ParentIndex {
  const byParent = new Map<ObjectId, Map<ObjectId, StoredObject>>();
  /**
   * Id under which each object is indexed. The state in a deletion can lead to another id, so it cannot be used to
   * find the entry.
   */
  const parents = new Map<ObjectId, ObjectId>();

  function unindex(id: ObjectId): void {
    const parent = parents.get(id);
    if (parent === undefined) return;
    parents.delete(id);
    const parts = byParent.get(parent);
    parts?.delete(id);
    if (parts?.size === 0) byParent.delete(parent);
  }

  return {
    update({ kind, id, object }) {
      const parent = kind === "deleted" ? undefined : part(object);
      if (parents.get(id) !== parent) unindex(id);
      if (parent === undefined) return;
      parents.set(id, parent);
      const parts = byParent.get(parent) ?? new Map<ObjectId, StoredObject>();
      byParent.set(parent, parts.set(id, object));
    },
    of: (parent) => [...(byParent.get(parent)?.values() ?? [])],
  };
}
