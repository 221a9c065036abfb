/** What the builders of an extension's objects take and return. */
import type { Kind, KubeObject, StoredObject } from "../kube/object-types-and-accessors.ts";

/** An extension, such as a SwarmExport, as its builder gets it. */
export interface Extension<Spec> {
  /** Owns the objects that are built. */
  readonly object: StoredObject;
  readonly spec: Spec;
  readonly image: string;
}

export interface WantedObject {
  readonly kind: Kind;
  readonly object: KubeObject;
}
