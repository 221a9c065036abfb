/** An object store under test, with inspection functions that bypass the code under test. */
import { randomBytes } from "node:crypto";
import {
  CreateBucketCommand,
  GetObjectRetentionCommand,
  ListObjectVersionsCommand,
  S3Client,
} from "@aws-sdk/client-s3";
import type { ObjectStoreServer } from "../../../testkit/servers/s3.ts";
import type { S3Options } from "../../../validator/checkpoint/s3/bucket.ts";

/** A store that the suite did not start may lack everything but an address and a key. */
export type Server = Pick<ObjectStoreServer, "endpoint" | "region" | "credentials"> & Partial<ObjectStoreServer>;
type Lock = NonNullable<S3Options["objectLock"]>;
export type StoreFixture = ReturnType<typeof openStoreFixture>;

/** `directory` is for the cases' files. */
export function openStoreFixture(server: Server, directory: string) {
  const { endpoint, region, credentials } = server;
  const client = new S3Client({ endpoint, region, credentials: { ...credentials }, forcePathStyle: true });
  return {
    ...server,
    directory,
    client,
    async createBucket(lockable = true): Promise<string> {
      const Bucket = `stores-${randomBytes(6).toString("hex")}`;
      await client.send(new CreateBucketCommand({ Bucket, ObjectLockEnabledForBucket: lockable }));
      return Bucket;
    },
    optionsFor: (bucket: string, objectLock?: Lock): S3Options => ({
      ...{ bucket, prefix: "", endpoint, region, credentials, objectLock, now: Date.now },
    }),
    /** Lists up to a thousand versions, newest first. */
    versionsOf: async (Bucket: string, Prefix: string) =>
      (await client.send(new ListObjectVersionsCommand({ Bucket, Prefix }))).Versions ?? [],
    async lockOf(Bucket: string, Key: string, VersionId?: string) {
      const { Retention } = await client.send(new GetObjectRetentionCommand({ Bucket, Key, VersionId }));
      return { mode: Retention?.Mode, until: Retention?.RetainUntilDate?.getTime() ?? 0 };
    },
    async close(): Promise<void> {
      client.destroy();
      await server.close?.();
    },
  };
}

export const locked = (mode: Lock["mode"] = "Governance", days = 1): Lock => ({ mode, days });
