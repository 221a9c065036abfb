/** The scale subresource (`autoscaling/v1`): wanted and observed replicas, and the selector of their pods. */
import { isObject, type Json, type JsonObject, objectAt, stringAt } from "./json.ts";
import { objectRefOf } from "./resources.ts";
import { invalid, invalidValue, type Reply } from "./responses.ts";
import type { Entry } from "./store.ts";

export function scaleOf({ object, resource }: Entry): JsonObject {
  const [spec, status] = [objectAt(object, "spec"), objectAt(object, "status")];
  const metadata = objectAt(object, "metadata");
  const { name = "", namespace = "", uid = "", resourceVersion = "", creationTimestamp = null } = metadata;
  // Kinds of Kubernetes have a selector object in the spec; swarms report theirs as text.
  const selector =
    resource.kind.group === "apps" ? formatSelector(objectAt(spec, "selector")) : stringAt(status, "selector");
  return {
    kind: "Scale",
    apiVersion: "autoscaling/v1",
    metadata: { name, namespace, uid, resourceVersion, creationTimestamp },
    spec: { replicas: spec["replicas"] ?? 0 },
    status: { replicas: status["replicas"] ?? 0, ...(selector === "" ? {} : { selector }) },
  };
}

function formatSelector(selector: JsonObject): string {
  return Object.entries(objectAt(selector, "matchLabels"))
    .map(([name, value]) => `${name}=${String(value)}`)
    .join();
}

export type ScalePatch =
  { readonly kind: "patch"; readonly patch: JsonObject } | { readonly kind: "refused"; readonly reply: Reply };

/** Converts a Scale into a merge patch of its object, or says why that is impossible. */
export function scaleToPatch(entry: Entry, scale: Json): ScalePatch {
  const about = objectRefOf(entry.resource, entry.name);
  const replicas = objectAt(scale, "spec")["replicas"] ?? 0;
  if (typeof replicas !== "number" || !Number.isInteger(replicas) || replicas < 0) {
    const cause = invalidValue("spec.replicas", replicas, "should be a non-negative integer");
    return { kind: "refused", reply: invalid(about, [cause]) };
  }
  const metadata = objectAt(scale, "metadata");
  const preconditions = Object.fromEntries(
    ["uid", "resourceVersion"].flatMap((field) =>
      isObject(metadata) && metadata[field] !== undefined ? [[field, metadata[field]]] : [],
    ),
  );
  return { kind: "patch", patch: { metadata: preconditions, spec: { replicas } } };
}
