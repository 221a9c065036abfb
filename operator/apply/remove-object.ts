/** Deletes objects that are no longer needed. */

import { idOf, type Kind, type StoredObject } from "../kube/object-types-and-accessors.ts";
import type { RemoveOptions } from "../kube/writer.ts";
import type { ApplyContext } from "./context.ts";
import { type EnsureResult, ensured } from "./ensure-result.ts";

/** Deletes an object as the stores show it; one that is gone already counts as removed. */
export async function removeObject(
  { swarm, writer, writes }: Pick<ApplyContext, "swarm" | "writer" | "writes">,
  kind: Kind,
  object: StoredObject,
  options?: RemoveOptions,
): Promise<EnsureResult> {
  const { name, namespace, uid } = object.metadata;
  const result = await writer.remove(kind, { name, uid, ...(namespace === undefined ? {} : { namespace }) }, options);
  switch (result.kind) {
    case "applied":
    case "gone":
      writes.expectDeletion(idOf(swarm), kind, object);
      return ensured;
    case "unavailable":
      return { kind: "failed", retryAfterMs: result.retryAfterMs };
    case "conflict":
      // Another object has the name by now, so the next reconcile starts from fresh objects.
      return { kind: "failed", retryAfterMs: 0 };
    case "forbidden":
    case "invalid":
      return { kind: "refused", message: `${kind.kind} ${name}: ${result.message}` };
  }
}
