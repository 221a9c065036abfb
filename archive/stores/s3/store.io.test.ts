import { expect, test } from "vitest";
import { sha256Hex } from "../../../protocol/checkpoint/manifest.ts";
import { type BucketOptions, startBucket } from "../testing/fake-bucket.ts";

const day = 86_400_000;
const key = "chunks/a";
const bytes = Buffer.from("chunk");
const foreign = Buffer.from("other");
const digest = sha256Hex(bytes);
const objectLock = { mode: "Governance", days: 30 } as const;

test.each([
  ["has ended", -day],
  ["soon ends", day / 24],
  ["ends before the configured time", 10 * day],
])("a reused object is locked immediately when its lock %s", async (_, left) => {
  const bucket = await startBucket();
  const object = bucket.write(bytes, { until: Date.now() + left, modified: Date.now() - 40 * day });
  expect(await bucket.open({ objectLock }).ensure(key, bytes)).toBe(false);
  expect(bucket.versions).toEqual([object]);
  expect(object.until).toBeGreaterThan(Date.now() + 29 * day);
});

test("finds the locked version under thousands of foreign ones, and extends its lock", async () => {
  const bucket = await startBucket();
  const good = bucket.write(bytes, { until: Date.now() + day });
  for (let i = 0; i < 2_500; i++) bucket.write(foreign);
  const store = bucket.open({ objectLock });
  expect(await store.retain(key, digest, bytes.length)).toBe(true);
  expect(good.until).toBeGreaterThan(Date.now() + 29 * day);
  for await (const each of store.versions(key, 10)) if (sha256Hex(each) === digest) return;
  expect.unreachable("no version has the digest");
});

test.each([
  ["a bucket without versions", { versioned: false }, {}],
  ["a bucket with versions", {}, {}],
  ["a bucket with Object Lock", {}, { objectLock }],
] as const)("in %s an object is written again when it has other bytes of the same size", async (_, made, opened) => {
  const bucket = await startBucket(made);
  bucket.write(foreign);
  const store = bucket.open(opened);
  expect(await store.ensure(key, bytes)).toBe(true);
  expect(await store.retain(key, digest, bytes.length)).toBe(true);
});

test("an old object survives concurrent reuse by two swarms", async () => {
  // Both have written before either sees which versions there are.
  const both = Promise.withResolvers<undefined>();
  let listing = 0;
  const bucket = await startBucket({
    intercept({ query }) {
      if (!query.has("versions")) return undefined;
      if (++listing === 2) both.resolve(undefined);
      return both.promise;
    },
  });
  bucket.write(bytes, { modified: Date.now() - 2 * day });
  const swarms = [bucket.open(), bucket.open()];
  await Promise.all(swarms.map((store) => store.ensure(key, bytes)));
  expect(bucket.versions).toHaveLength(1);
});

test.each([
  [400, "InvalidRequest"],
  [403, "AccessDenied"],
])("an object that the store refuses to delete with %i is held", async (status, error) => {
  const bucket = await startBucket({
    intercept: ({ method }) => (method === "DELETE" ? { status, error } : undefined),
  });
  bucket.write(bytes);
  expect(await bucket.open().remove(key)).toEqual({ kind: "held", until: undefined });
});

const notImplemented = { status: 501, error: "NotImplemented" };
test.each<[string, NonNullable<BucketOptions["intercept"]>]>([
  [
    "requests for locks",
    ({ query }) => (query.has("object-lock") || query.has("retention") ? notImplemented : undefined),
  ],
  [
    "headers for locks",
    ({ query, headers }) =>
      query.has("object-lock") || "x-amz-object-lock-mode" in headers ? notImplemented : undefined,
  ],
])("a store that does not implement %s is reported as not locking", async (_, intercept) => {
  const store = (await startBucket({ intercept })).open({ objectLock });
  const archived = store.ensure(key, bytes).then(() => store.retain(key, digest, bytes.length));
  await expect(archived).rejects.toMatchObject({ reason: "NotLocked" });
});

test("a clock that is set wrong during a run stops it before another lock gets a wrong end", async () => {
  const bucket = await startBucket();
  let off = 0;
  const store = bucket.open({ objectLock, now: () => Date.now() + off });
  await store.put(key, bytes);
  off = 3_650 * day;
  await expect(store.put(key, bytes)).rejects.toMatchObject({ reason: "ClockWrong" });
  expect(bucket.versions).toHaveLength(1);
  // A restoration only reads.
  expect(await store.get(key, bytes.length)).toEqual(Uint8Array.from(bytes));
  off = 0;
  await store.put(key, bytes);
  expect(bucket.versions[0]!.until).toBeLessThan(Date.now() + 31 * day);
});

test("sets no locks in a store that does not report its time", async () => {
  const bucket = await startBucket();
  bucket.server.prependListener("request", (_, response) => {
    response.sendDate = false;
  });
  await expect(bucket.open({ objectLock }).put(key, bytes)).rejects.toMatchObject({ reason: "ClockWrong" });
  expect(bucket.versions).toEqual([]);
  await bucket.open().put(key, bytes);
});

test("the error for a key that cannot list the bucket names the missing permission", async () => {
  const denied = { status: 403, error: "AccessDenied" };
  const bucket = await startBucket({ intercept: ({ query }) => (query.has("list-type") ? denied : undefined) });
  await expect(bucket.open().get(key, 10)).rejects.toMatchObject({
    reason: "StoreUnavailable",
    message: expect.stringContaining("s3:ListBucket"),
  });
});
