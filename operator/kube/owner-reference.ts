/** Owner references, by which the garbage collector deletes dependants and a change finds the controller in charge. */
import type { KubeObject, OwnerReference, StoredObject } from "./object-types-and-accessors.ts";

/**
 * Builds the reference that makes `owner` the controller of a dependant. It does not block the owner's deletion; the
 * finalizer takes care of the order.
 */
export function controllerReference(owner: StoredObject): OwnerReference {
  const { apiVersion, kind, metadata } = owner;
  return { apiVersion, kind, name: metadata.name, uid: metadata.uid, controller: true, blockOwnerDeletion: false };
}

/** The reference to the owner that controls an object; undefined if none does. */
export const controllerOf = ({ metadata }: KubeObject): OwnerReference | undefined =>
  metadata.ownerReferences?.find(({ controller }) => controller);
