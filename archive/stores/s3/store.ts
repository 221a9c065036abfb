/** A store in an S3 bucket, or in one of a compatible service, with versions and Object Lock where available. */

import { sha256Hex } from "../../../protocol/checkpoint/manifest.ts";
import { type Lock, strongestLock } from "../../../protocol/ledger/state/institutions/locks.ts";
import { type ObjectStore, pruneGraceMs, type Removal } from "../object-store.ts";
import { openBucket, type S3Options, statusOf } from "./bucket.ts";
import { createLocks, notLockedError } from "./object-lock.ts";
import { createObjects, type FetchedObject, readObjectPart } from "./objects.ts";

export function openS3Store(options: S3Options): ObjectStore & { readonly close: () => void } {
  const { bucket: name, objectLock } = options;
  const bucket = openBucket(options);
  const locks = createLocks(options, bucket);
  const { put, read, versionsOf, list, drop } = createObjects(options, bucket, locks);

  /** Reads the newest version, then from the oldest on, because versions that hide the right one are newer. */
  async function* readAllVersions(key: string, maxBytes: number): AsyncGenerator<FetchedObject> {
    const newest = await read(key, undefined, maxBytes);
    if (newest) yield newest;
    for (const { VersionId } of (await versionsOf(key)).versions.toReversed()) {
      const found = VersionId === newest?.version ? undefined : await read(key, VersionId, maxBytes);
      if (found) yield found;
    }
  }

  async function lock(key: string, { bytes, version }: FetchedObject): Promise<void> {
    // A key that may not replace a weaker lock stores the same bytes again under the right one.
    const isLocked = (await locks.lock(key, version)) || (await locks.lock(key, await put(key, bytes)));
    if (!isLocked) throw notLockedError(name, key);
  }

  async function ensure(key: string, bytes: Uint8Array): Promise<boolean> {
    const found = await read(key, undefined, bytes.length + 1);
    const isThere = found !== undefined && Buffer.compare(found.bytes, bytes) === 0;
    if (isThere && objectLock) await lock(key, found);
    if (isThere && (objectLock || isSafeFromPruning(found, bucket.now()))) return false;
    const version = await put(key, bytes);
    if (isThere) await deleteOlderVersions(key, version);
    return true;
  }

  /** Deletes older versions than this one, which replaces them. A newer one may be of another swarm that does the same. */
  async function deleteOlderVersions(key: string, version: string | undefined): Promise<void> {
    if (version === undefined || version === "null") return;
    const { versions } = await versionsOf(key);
    const own = versions.findIndex(({ VersionId }) => VersionId === version);
    if (own >= 0) for (const { VersionId } of versions.slice(own + 1)) await drop(key, VersionId);
  }

  async function remove(key: string, before = Number.POSITIVE_INFINITY): Promise<Removal> {
    const { versions, markers } = await versionsOf(key);
    if (versions.some(({ LastModified }) => (LastModified?.getTime() ?? 0) > before))
      return { kind: "held", until: undefined };
    for (const { VersionId } of [...versions, ...markers]) {
      const until = (await locks.retentionOf(key, VersionId))?.RetainUntilDate?.getTime();
      if (until !== undefined && until > bucket.now()) return { kind: "held", until };
      if (!(await drop(key, VersionId))) return { kind: "held", until: undefined };
    }
    return { kind: "removed" };
  }

  /** By mode and days. Only governance makes another one necessary. */
  const stricter = new Map<string, ReturnType<typeof openS3Store>>();
  function lockedAtLeast(least: NonNullable<Lock>): ObjectStore {
    const { mode, days } = strongestLock([objectLock, least])!;
    if (mode === objectLock?.mode && days === objectLock.days) return store;
    const key = `${mode} ${days}`;
    if (!stricter.has(key)) stricter.set(key, openS3Store({ ...options, objectLock: { mode, days } }));
    return stricter.get(key)!;
  }

  const store: ReturnType<typeof openS3Store> = {
    name: `bucket ${name}`,
    put: async (key, bytes) => void (await put(key, bytes)),
    get: async (key, maxBytes) => (await read(key, undefined, maxBytes))?.bytes,
    getPart: (...part) => readObjectPart(bucket, ...part),
    create: (key, bytes) => put(key, bytes, "*").then(() => true, falseIfExists),
    async *versions(key, maxBytes) {
      for await (const { bytes } of readAllVersions(key, maxBytes)) yield bytes;
    },
    ensure,
    async retain(key, digest, size) {
      for await (const found of readAllVersions(key, size + 1)) {
        if (sha256Hex(found.bytes) !== digest) continue;
        await lock(key, found);
        return true;
      }
      return false;
    },
    list,
    locksByDefault: locks.hasDefaultRetention,
    lockedAtLeast,
    remove,
    close() {
      for (const each of [bucket, ...stricter.values()]) each.close();
    },
  };
  return store;
}

/** True when pruning skips the object for at least half of `pruneGraceMs`, because it is recent or locked. */
const isSafeFromPruning = ({ modified, lockedUntil }: FetchedObject, now: number): boolean =>
  modified > now - pruneGraceMs / 2 || lockedUntil > now + pruneGraceMs / 2;

/** A conditional write fails with 412 if the key exists, and with 409 while another one is under way. */
function falseIfExists(error: Error): false {
  if ([409, 412].includes(statusOf(error.cause) ?? 0)) return false;
  throw error;
}
