/**
 * The object stores under test, with inspection functions that bypass the code under test. To test another one, set
 * STORE_ENDPOINT, STORE_KEY and STORE_SECRET, and STORE_PID if it may be stopped for a while.
 */
import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  CreateBucketCommand,
  GetObjectRetentionCommand,
  ListObjectVersionsCommand,
  S3Client,
} from "@aws-sdk/client-s3";
import type { S3Options } from "../../../archive/stores/s3/bucket.ts";
import { temporaryFolder } from "../../../lib/testing/temporary-folder.ts";
import { lazy, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { type ObjectStoreServer, startObjectStore } from "../../../testkit/servers/s3.ts";
import { reservePorts } from "../../../testkit/swarm/ports.ts";
import { startSeaweedfs } from "./seaweedfs.ts";

/** A store that the suite did not start may lack everything but an address and a key. */
type Server = Pick<ObjectStoreServer, "endpoint" | "region" | "credentials"> & Partial<ObjectStoreServer>;
type Lock = NonNullable<S3Options["objectLock"]>;
export type StoreFixture = ReturnType<typeof openStoreFixture>;

const { STORE_ENDPOINT, STORE_KEY = "", STORE_SECRET = "", STORE_PID } = process.env;

const starters: Readonly<Record<string, (directory: string, port: number) => Promise<Server>>> = STORE_ENDPOINT
  ? {
      [STORE_ENDPOINT]: async () => ({
        endpoint: STORE_ENDPOINT,
        region: "us-east-1",
        credentials: { accessKeyId: STORE_KEY, secretAccessKey: STORE_SECRET },
        ...(STORE_PID !== undefined && { signal: (name) => void process.kill(Number(STORE_PID), name) }),
      }),
    }
  : { versitygw: startObjectStore, SeaweedFS: startSeaweedfs };

export const storeNames = Object.keys(starters);

/** Shares a store among the tests of this scope. The first call of the result starts it. */
export function useStore(name = storeNames[0]!): () => Promise<StoreFixture> {
  const directory = useLogDirectory("store-");
  const defer = useCleanup();
  return lazy(async () => {
    const ports = await reservePorts();
    defer(ports.release);
    const fixture = openStoreFixture(await starters[name]!(directory, ports.base));
    defer(fixture.close);
    return fixture;
  });
}

function openStoreFixture(server: Server) {
  const { endpoint, region, credentials } = server;
  const client = new S3Client({ endpoint, region, credentials: { ...credentials }, forcePathStyle: true });
  return {
    ...server,
    client,
    async createBucket(lockable = true): Promise<string> {
      const Bucket = `stores-${randomBytes(6).toString("hex")}`;
      await client.send(new CreateBucketCommand({ Bucket, ObjectLockEnabledForBucket: lockable }));
      return Bucket;
    },
    optionsFor: (bucket: string, objectLock?: Lock): S3Options => ({
      ...{ bucket, prefix: "", endpoint, region, credentials, objectLock, now: Date.now },
    }),
    /** Returns a folder with the credentials, as programs read them. */
    saveCredentials(): string {
      const folder = temporaryFolder();
      for (const [name, text] of Object.entries(credentials)) writeFileSync(join(folder, name), text);
      return folder;
    },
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
