/** Read-only views of a kind under another name: kubectl asks for core `Event`s, which are stored as events.k8s.io. */
import type { JsonObject } from "./json.ts";

export interface ResourceAlias {
  /** `group/version/plural` of the stored kind. */
  readonly of: string;
  readonly convert: (object: JsonObject) => JsonObject;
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
