/** The volume of an identity. Its keys are created on it, and their public halves recorded in its annotations. */

import { memberSchema } from "../../protocol/ledger/state/genesis.ts";
import { validatorVolumeSize } from "../api/capacity.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import type { KubeObject, StoredObject } from "../kube/object-types-and-accessors.ts";
import { arrayAt, isRecord, textAt } from "../kube/object-types-and-accessors.ts";
import { buildManifest } from "../kube/typed-manifest-builder.ts";
import type { BoundVolume } from "../plan/capacity-status.ts";
import type { PublicKeys } from "../plan/governance-transaction-types.ts";
import type { IdentityLabels, Volume } from "../plan/observed-state-types.ts";
import { type ObservedClaim, parseSize } from "../plan/storage/resize.ts";
import { annotated, askedClassRecord, unownedMetadata } from "./metadata.ts";
import {
  identityLabels,
  identityOf,
  keyAnnotations,
  requestedSizeAnnotation,
  storageClassAnnotation,
} from "./names.ts";

/**
 * Builds the claim. It has no owner, so that deleting a swarm does not delete its volumes; the planner deletes them
 * where the spec says so.
 */
export function volumeObject(swarm: StoredObject, spec: ValidatorSwarmSpec, identity: IdentityLabels): KubeObject {
  const { name } = swarm.metadata;
  const { storage } = spec;
  const metadata = unownedMetadata(swarm, identity.name, identityLabels(name, identity));
  const size = validatorVolumeSize(spec);
  return buildManifest("PersistentVolumeClaim", {
    metadata: annotated(metadata, { [requestedSizeAnnotation]: size, ...askedClassRecord(storage.storageClassName) }),
    spec: {
      accessModes: ["ReadWriteOncePod"],
      resources: { requests: { storage: size } },
      ...(storage.storageClassName === undefined ? {} : { storageClassName: storage.storageClassName }),
    },
  });
}

/** Annotations that record an identity's public keys. */
export const keyRecord = (keys: PublicKeys): Readonly<Record<string, string>> => ({
  [keyAnnotations.blsKey]: keys.blsKey,
  [keyAnnotations.peerKey]: keys.peerKey,
  [keyAnnotations.proofOfPossession]: keys.proofOfPossession,
  [keyAnnotations.peerProof]: keys.peerProof,
});

/** Reads a claim for the planner; undefined when its labels name no identity. */
export function readVolume(object: StoredObject): Volume | undefined {
  const identity = identityOf(object);
  if (!identity) return undefined;
  const { metadata } = object;
  const { storageClass, askedClass, requested, capacity } = readClaim(object);
  // Admission may have changed size and class, and would do so again for every successor.
  const askedSize = parseSize(metadata.annotations?.[requestedSizeAnnotation] ?? "") ?? requested;
  return {
    ...identity,
    uid: metadata.uid,
    keys: recordedKeys(metadata.annotations ?? {}),
    state: textAt(object["status"], "phase") === "Lost" ? "lost" : "present",
    deleting: metadata.deletionTimestamp !== undefined,
    storageClass: askedClass ?? storageClass,
    askedClass,
    unboundSize: capacity === undefined ? askedSize : undefined,
  };
}

/** Reads the class and the sizes of any claim. */
export function readClaim({ metadata, spec, status }: KubeObject): ObservedClaim {
  const at = (value: unknown, key: string) => (isRecord(value) ? value[key] : undefined);
  const requested = parseSize(textAt(at(at(spec, "resources"), "requests"), "storage")) ?? 0;
  const capacity = parseSize(textAt(at(status, "capacity"), "storage")) ?? requested;
  const error = arrayAt(status, "conditions").find((each) => textAt(each, "type").endsWith("ResizeError"));
  const state = textAt(at(status, "allocatedResourceStatuses"), "storage");
  const resizeError = textAt(error, "message").slice(0, 512) || (state.endsWith("Infeasible") ? state : "");
  return {
    name: metadata.name,
    storageClass: textAt(spec, "storageClassName"),
    askedClass: metadata.annotations?.[storageClassAnnotation],
    requested,
    capacity: textAt(status, "phase") === "Bound" ? capacity : undefined,
    isOwnRequest: parseSize(metadata.annotations?.[requestedSizeAnnotation] ?? "") === requested,
    resizeError: resizeError && `${resizeError.replace(/\.$/, "")}.`,
  };
}

/** The volumes of seats that are in use. */
export function volumesInUse(claims: readonly StoredObject[]): readonly BoundVolume[] {
  return claims.flatMap((claim) => {
    const { name, capacity } = readClaim(claim);
    const isInUse = capacity !== undefined && claim.metadata.deletionTimestamp === undefined;
    return isInUse && identityOf(claim) ? [{ name, capacity }] : [];
  });
}

/** The recorded keys; undefined unless all parts are valid. */
function recordedKeys(annotations: Readonly<Record<string, string>>): PublicKeys | undefined {
  const read = (name: string, bytes: number) => {
    const text = annotations[name] ?? "";
    return text.length === 2 * bytes && /^[0-9a-f]+$/.test(text) ? text : undefined;
  };
  const blsKey = read(keyAnnotations.blsKey, 48);
  const peerKey = read(keyAnnotations.peerKey, 32);
  const proofOfPossession = memberSchema.shape.proofOfPossession.safeParse(
    annotations[keyAnnotations.proofOfPossession],
  ).data;
  const peerProof = read(keyAnnotations.peerProof, 64);
  return blsKey && peerKey && proofOfPossession && peerProof
    ? { blsKey, peerKey, proofOfPossession, peerProof }
    : undefined;
}
