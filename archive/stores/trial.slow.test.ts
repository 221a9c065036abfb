/** Trials of buckets on a real object store. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { ListObjectVersionsCommand, PutObjectLockConfigurationCommand, S3Client } from "@aws-sdk/client-s3";
import { expect, onTestFinished, test } from "vitest";
import { findFreePort } from "../../lib/testing/free-port.ts";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { startObjectStore } from "../../testkit/servers/s3.ts";
import { startBucket } from "./testing/fake-bucket.ts";
import { tryStore } from "./trial.ts";

const tenYears = { mode: "Compliance", days: 3_653 } as const;

function trialsAt(endpoint: string, keys: object) {
  const credentials = temporaryFolder();
  for (const [name, text] of Object.entries(keys)) writeFileSync(join(credentials, name), text);
  return (bucket: string, objectLock?: typeof tenYears, manifest?: string) => {
    const s3 = { bucket, prefix: "bank/", endpoint, region: "", credentials, objectLock };
    return tryStore({ destination: { s3 }, manifest }, new AbortController().signal);
  };
}

test("a trial finds what a bucket lacks, and leaves nothing in one that is locked for ten years", async () => {
  const store = await startObjectStore(temporaryFolder(), await findFreePort());
  onTestFinished(store.close);
  const { endpoint, region, credentials } = store;
  const client = new S3Client({ endpoint, region, credentials: { ...credentials }, forcePathStyle: true });
  onTestFinished(() => client.destroy());
  for (const name of ["locked", "plain", "retaining"]) await store.createBucket(name, name !== "plain");
  const Rule = { DefaultRetention: { Mode: "COMPLIANCE", Days: 1 } } as const;
  const ObjectLockConfiguration = { ObjectLockEnabled: "Enabled", Rule } as const;
  await client.send(new PutObjectLockConfigurationCommand({ Bucket: "retaining", ObjectLockConfiguration }));

  const trial = trialsAt(endpoint, credentials);
  await Promise.all([
    trial("locked", tenYears),
    trial("plain"),
    expect(trial("plain", tenYears)).rejects.toThrow("has no Object Lock"),
    expect(trial("retaining", tenYears)).rejects.toThrow("has a default retention, so nothing was written"),
    expect(trial("absent")).rejects.toThrow("there is no such bucket"),
    expect(trial("locked", undefined, "manifests/1.json")).rejects.toThrow("has no manifests/1.json"),
    expect(trialsAt(endpoint, { ...credentials, secretAccessKey: "wrong" })("plain")).rejects.toThrow("403"),
  ]);
  for (const Bucket of ["locked", "plain", "retaining"]) {
    const { Versions = [], DeleteMarkers = [] } = await client.send(new ListObjectVersionsCommand({ Bucket }));
    expect([...Versions, ...DeleteMarkers], Bucket).toEqual([]);
  }
});

test("a store that overwrites despite a condition fails its trial, and is left empty", async () => {
  const { endpoint, versions } = await startBucket();
  const trial = trialsAt(endpoint, { accessKeyId: "key", secretAccessKey: "secret" });
  await expect(trial("bucket")).rejects.toThrow("ignores conditional writes");
  expect(versions).toEqual([]);
});
