/** Metadata of the objects that the operator creates for a swarm. */

import type { StoredObject } from "../kube/object-types-and-accessors.ts";
import { controllerReference } from "../kube/owner-reference.ts";

type Labels = Readonly<Record<string, string>>;

/** Metadata of an object in the swarm's namespace that may outlive the swarm. */
export function unownedMetadata({ metadata: { namespace } }: StoredObject, name: string, labels: Labels) {
  return { name, ...(namespace === undefined ? {} : { namespace }), labels };
}

/** Metadata of an object in the swarm's namespace that is deleted with its owner. */
export function ownedMetadata(swarm: StoredObject, name: string, labels: Labels, owner = swarm) {
  return { ...unownedMetadata(swarm, name, labels), ownerReferences: [controllerReference(owner)] };
}
