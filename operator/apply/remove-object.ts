/** Deletes objects that are no longer needed. */

import type { Kind, ObjectKey, StoredObject } from "../kube/objects.ts";
import type { RemoveOptions, Writer } from "../kube/writer.ts";
import type { EnsureResult } from "./ensure-result.ts";
import type { Expectations } from "./expectations.ts";

export interface RemovalContext {
  readonly writer: Writer;
  readonly writes: Expectations;
  /** Key of the swarm, whose next reconciles wait until the caches show the deletion. */
  readonly key: ObjectKey;
}

/** Deletes an object as the stores show it; one that is gone already counts as removed. */
export async function removeObject(
  { writer, writes, key }: RemovalContext,
  kind: Kind,
  object: StoredObject,
  options?: RemoveOptions,
): Promise<EnsureResult> {
  const { name, namespace, uid } = object.metadata;
  const result = await writer.remove(kind, { name, uid, ...(namespace === undefined ? {} : { namespace }) }, options);
  switch (result.kind) {
    case "applied":
    case "gone":
      writes.expectDeletion(key, kind, object);
      return { kind: "ensured" };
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
