/** Serves the stored objects of one resource under its alias. */
import type { ResourceAlias } from "./resource-alias.ts";
import type { Resource } from "./resources.ts";
import type { Change, Entry, Store } from "./store.ts";

/** Returns a store in which a resource has the objects of another, converted by the alias. */
export function createAliasStore(
  store: Store,
  resource: Resource,
  stored: Resource,
  { convert }: ResourceAlias,
): Store {
  const convertEntry = (entry: Entry): Entry => ({ ...entry, resource, object: convert(entry.object) });
  return {
    ...store,
    get(_, namespace, name) {
      const found = store.get(stored, namespace, name);
      return found && convertEntry(found);
    },
    listAt: (_, namespace, version) => store.listAt(stored, namespace, version)?.map(convertEntry),
    change(version): Change {
      const change = store.change(version);
      if (change.entry.resource !== stored) return change;
      const entry = convertEntry(change.entry);
      return {
        ...change,
        entry,
        previous: change.previous && convertEntry(change.previous),
        text: JSON.stringify(entry.object),
      };
    },
  };
}
