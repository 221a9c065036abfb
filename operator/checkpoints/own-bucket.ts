/** Limits the bucket that a SwarmCheckpoint names itself. Its creator need have no right on the swarm. */
import { type Bucket, bucketNamed } from "../api/spec/object-stores.ts";
import { checkpointDestination } from "../api/spec/storage.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";

/** Returns why a run may not write there, as sentences; undefined if it may. */
export function refuseOwnBucket(s3: Bucket, spec: ValidatorSwarmSpec): string | undefined {
  const archives = archiveBuckets(spec);
  // A checkpoint has every balance, so only the swarm's editor decides where one may go.
  const offered = spec.objectStores.filter(
    (store) =>
      store.bucket === s3.bucket &&
      store.endpoint === s3.endpoint &&
      s3.prefix.startsWith(store.prefix) &&
      !archives.some((archive) => isSamePlace(archive, store)),
  );
  if (offered.length === 0)
    return "spec.destination.s3 must lie inside one of the swarm's objectStores that holds no archive and no keys. Ask the swarm's editor to list the bucket there, or remove spec.destination.";
  // No prefix leads into the folders of a store, so different prefixes share no object.
  if ([...archives, checkpointDestination(spec)?.s3].some((own) => own && isSamePlace(own, s3)))
    return "spec.destination.s3 is where the swarm keeps its own records. Choose another prefix, or remove spec.destination.";
  if (!offered.some((store) => isLockWithin(s3.objectLock, store.objectLock)))
    return `spec.destination.s3.objectLock is longer or stricter than that of the swarm's store ${offered[0]?.name}. Shorten or remove it.`;
  return undefined;
}

function archiveBuckets(spec: ValidatorSwarmSpec): readonly Bucket[] {
  return (spec.archive ? [spec.archive, ...spec.archive.zones] : [])
    .flatMap(({ destination, keyStore, second }) => [
      destination.objectStore,
      keyStore,
      second?.objectStore,
      second?.keyStore,
    ])
    .flatMap((name) => (name === undefined ? [] : bucketNamed(spec, name)));
}

/** Endpoints are not compared, because one store can have several. */
const isSamePlace = (a: Bucket, b: Bucket) => a.bucket === b.bucket && a.prefix === b.prefix;

function isLockWithin(asked: Bucket["objectLock"], allowed: Bucket["objectLock"]): boolean {
  if (!asked || !allowed) return !asked;
  return asked.days <= allowed.days && (asked.mode === "Governance" || allowed.mode === "Compliance");
}
