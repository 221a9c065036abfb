/** Read-only views of a kind under another name: kubectl asks for core `Event`s, which are stored as events.k8s.io. */
import type { JsonObject } from "./json.ts";
import type { Resource } from "./resources.ts";
import type { Change, Entry, Store } from "./store.ts";

export interface ResourceAlias {
  /** `group/version/plural` of the stored kind. */
  readonly of: string;
  readonly convert: (object: JsonObject) => JsonObject;
}

/** Returns a store in which a resource has the objects of another, converted by the view. */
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

/** Both groups have the same Events, with different names for some fields. */
export const coreEvent: ResourceAlias = {
  of: "events.k8s.io/v1/events",
  convert({ apiVersion: _, regarding = {}, note = "", reportingController = "", ...event }) {
    return {
      apiVersion: "v1",
      involvedObject: regarding,
      message: note,
      reportingComponent: reportingController,
      source: {},
      firstTimestamp: null,
      lastTimestamp: null,
      ...event,
    };
  },
};
