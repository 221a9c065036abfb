/** Objects in a bucket and their versions, one function for each request. */
import {
  type DeleteMarkerEntry,
  DeleteObjectCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  ListObjectVersionsCommand,
  type ObjectVersion,
  PutObjectCommand,
} from "@aws-sdk/client-s3";
import type { StoredObject } from "../object-store.ts";
import { type Bucket, ignoreNotFound, isPermanentError, readBody, type S3Options, statusOf } from "./bucket.ts";
import { type Locks, notLockedError } from "./object-lock.ts";

/** An object and its version; undefined where the store keeps no versions. */
export interface FetchedObject {
  readonly bytes: Uint8Array;
  readonly version: string | undefined;
  /** Time of writing, ms since the Unix epoch; 0 if the store does not say. */
  readonly modified: number;
  /** End of the lock, ms since the Unix epoch; 0 if the store reports none. */
  readonly lockedUntil: number;
}

export function createObjects({ prefix, signal }: S3Options, { at, call, now }: Bucket, { desiredLock }: Locks) {
  return {
    /** Writes a version with the configured lock and returns its id. With `IfNoneMatch` an existing key fails. */
    put: (key: string, bytes: Uint8Array, IfNoneMatch?: "*"): Promise<string | undefined> =>
      call("s3:PutObject", async (client, sendOptions) => {
        const lock = desiredLock();
        const content = { ...at(key), Body: bytes, ContentLength: bytes.length, ChecksumAlgorithm: "SHA256" as const };
        const locked = lock && { ObjectLockMode: lock.Mode, ObjectLockRetainUntilDate: lock.RetainUntilDate };
        try {
          return (await client.send(new PutObjectCommand({ ...content, ...locked, IfNoneMatch }), sendOptions))
            .VersionId;
        } catch (error) {
          // Stores without Object Lock, and AWS for a bucket without it, refuse the lock's headers in this way.
          const refused = statusOf(error) === 501 || (error as Error).name === "InvalidRequest";
          throw lock && refused ? notLockedError(at(key).Bucket, key, error) : error;
        }
      }),

    /** Reads up to `maxBytes` of a version, or of the newest. */
    read: (key: string, VersionId: string | undefined, maxBytes: number): Promise<FetchedObject | undefined> =>
      call("s3:GetObject", async (client, sendOptions) => {
        const found = await ignoreNotFound(client.send(new GetObjectCommand({ ...at(key), VersionId }), sendOptions));
        if (!found?.Body) return undefined;
        const modified = found.LastModified?.getTime() ?? 0;
        const lockedUntil = found.ObjectLockRetainUntilDate?.getTime() ?? 0;
        const bytes = await readBody(found.Body, maxBytes, signal);
        return { bytes, version: found.VersionId ?? VersionId, modified, lockedUntil };
      }),

    /** Lists the versions of exactly this key, newest first. */
    async versionsOf(key: string) {
      const { Bucket, Key } = at(key);
      const versions: ObjectVersion[] = [];
      const markers: DeleteMarkerEntry[] = [];
      let from: string | undefined;
      for (;;) {
        const range = { Bucket, Prefix: Key, KeyMarker: from && Key, VersionIdMarker: from };
        const page = await call("s3:ListBucketVersions", (client, sendOptions) =>
          client.send(new ListObjectVersionsCommand(range), sendOptions),
        );
        versions.push(...(page.Versions ?? []).filter((each) => each.Key === Key));
        markers.push(...(page.DeleteMarkers ?? []).filter((each) => each.Key === Key));
        // After the versions of this key come longer keys with the same beginning.
        if (page.NextKeyMarker !== Key || page.NextVersionIdMarker === from) return { versions, markers };
        from = page.NextVersionIdMarker;
      }
    },

    async *list(under: string): AsyncGenerator<StoredObject> {
      const { Bucket, Key: Prefix } = at(under);
      let token: string | undefined;
      do {
        const page = await call("s3:ListBucket", (client, sendOptions) =>
          client.send(new ListObjectsV2Command({ Bucket, Prefix, ContinuationToken: token }), sendOptions),
        );
        for (const { Key: found, Size = 0, LastModified } of page.Contents ?? [])
          if (found !== undefined)
            yield { key: found.slice(prefix.length), size: Size, modified: LastModified?.getTime() ?? now() };
        token = page.NextContinuationToken;
      } while (token !== undefined);
    },

    /** Deletes one version; false if it is locked. Without a version, a delete would hide even a locked object. */
    drop: (key: string, VersionId: string | undefined): Promise<boolean> =>
      call("s3:DeleteObjectVersion", async (client, sendOptions) => {
        try {
          await client.send(new DeleteObjectCommand({ ...at(key), VersionId }), sendOptions);
          return true;
        } catch (error) {
          // There is a legal hold, or a retention that the store does not report: AWS answers 403, MinIO 400.
          if (isPermanentError(error)) return false;
          throw error;
        }
      }),
  };
}

/** Implements `ObjectStore.getPart` by a ranged request. */
export const readObjectPart = ({ at, call }: Bucket, key: string, offset: number, length: number) =>
  call("s3:GetObject", async (client, sendOptions) => {
    const command = new GetObjectCommand({ ...at(key), Range: `bytes=${offset}-${offset + length - 1}` });
    try {
      const found = await ignoreNotFound(client.send(command, sendOptions));
      // Reading to the end keeps the connection for the next request.
      return found?.Body && (await readBody(found.Body, length + 1, sendOptions.abortSignal));
    } catch (error) {
      if (statusOf(error) === 416) return new Uint8Array(0);
      throw error;
    }
  });
