/** Read-only views of a kind under another name: kubectl asks for core `Event`s, which are stored as events.k8s.io. */
import type { JsonObject } from "./json.ts";
import type { Resource } from "./resources.ts";
import type { Change, Entry, Store } from "./store.ts";

export interface View {
  /** `group/version/plural` of the stored kind. */
  readonly of: string;
  readonly show: (object: JsonObject) => JsonObject;
}

/** Returns a store in which a resource has the objects of another, converted by the view. */
export function viewed(store: Store, resource: Resource, stored: Resource, { show }: View): Store {
  const shown = (entry: Entry): Entry => ({ ...entry, resource, object: show(entry.object) });
  return {
    ...store,
    get(_, namespace, name) {
      const found = store.get(stored, namespace, name);
      return found && shown(found);
    },
    listAt: (_, namespace, version) => store.listAt(stored, namespace, version)?.map(shown),
    change(version): Change {
      const change = store.change(version);
      if (change.entry.resource !== stored) return change;
      const entry = shown(change.entry);
      return {
        ...change,
        entry,
        previous: change.previous && shown(change.previous),
        text: JSON.stringify(entry.object),
      };
    },
  };
}

/** Both groups have the same Events, with different names for some fields. */
export const coreEvent: View = {
  of: "events.k8s.io/v1/events",
  show({ apiVersion: _, regarding = {}, note = "", reportingController = "", ...event }) {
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
