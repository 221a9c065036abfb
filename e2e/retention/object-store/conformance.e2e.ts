/** Requirements on every object store: one regression case for each way a checkpoint was once lost. */

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { DeleteObjectCommand, PutObjectCommand, PutObjectLegalHoldCommand } from "@aws-sdk/client-s3";
import { describe, expect } from "vitest";
import { pruneCheckpoints } from "../../../archive/checkpoint/retention.ts";
import { pruneGraceMs } from "../../../archive/stores/object-store.ts";
import { openS3Store } from "../../../archive/stores/s3/store.ts";
import { runProcess } from "../../../lib/testing/run-process.ts";
import { StoreError } from "../../../protocol/checkpoint/errors.ts";
import { chunkKey, sha256Hex } from "../../../protocol/checkpoint/manifest.ts";
import { recordBound } from "../../../testkit/bounds.ts";
import { scenario } from "../../../testkit/scenario.ts";
import { isLong } from "../../../testkit/size.ts";
import { locked, type StoreFixture, storeNames, useStore } from "./store-fixture.ts";

const root = join(import.meta.dirname, "../../..");
const dayMs = 86_400_000;

const cases: Readonly<Record<string, (fixture: StoreFixture) => Promise<string>>> = {
  "a lock and a legal hold": testLockAndLegalHold,
  "conditional writes and ranged reads": testConditionalAndRangedRequests,
  "a clock that is days off": testClockSkew,
  "foreign bytes over a chunk": testOverwrittenChunk,
  "a later upgrade of the lock mode": testLockModeUpgrade,
  "a store that drops locks": testDroppedLocks,
  "pruning beside another swarm": testConcurrentPruning,
  "a missing bucket or permission": testMissingBucketOrPermission,
  // It waits for minutes.
  ...(isLong && { "a store that stops responding": testUnresponsiveStore }),
};

describe.each(storeNames)("%s", (store) => {
  const fixture = useStore(store);
  for (const [name, run] of Object.entries(cases)) scenario(name, async () => run(await fixture()));
});

async function testConditionalAndRangedRequests({ createBucket, optionsFor }: StoreFixture): Promise<string> {
  const store = openS3Store(optionsFor(await createBucket(), locked()));
  expect([await store.create("a", Buffer.from("first")), await store.create("a", Buffer.from("other"))]).toEqual([
    true,
    false,
  ]);
  const parts = await Promise.all([1, 3, 5].map((offset) => store.getPart("a", offset, 3)));
  expect(parts.map((part) => part && Buffer.from(part).toString())).toEqual(["irs", "st", ""]);
  expect(await store.getPart("b", 0, 1)).toBeUndefined();
  return "a second write is refused, and parts end with their object";
}

async function testLockAndLegalHold({ client, createBucket, optionsFor, versionsOf }: StoreFixture): Promise<string> {
  const Bucket = await createBucket();
  const store = openS3Store(optionsFor(Bucket, locked("Compliance")));
  await store.put("locked", Buffer.from("a"));
  const [{ VersionId } = {}] = await versionsOf(Bucket, "locked");
  const forced = new DeleteObjectCommand({ Bucket, Key: "locked", VersionId, BypassGovernanceRetention: true });
  await expect(client.send(forced), "a locked version was deleted").rejects.toThrow();
  const { kind, until = 0 } = (await store.remove("locked")) as { readonly kind: string; readonly until?: number };
  assert(kind === "held" && until > Date.now(), `pruning says ${kind} until ${until}`);

  await client.send(new PutObjectCommand({ Bucket, Key: "hold", Body: "a" }));
  await client.send(new PutObjectLegalHoldCommand({ Bucket, Key: "hold", LegalHold: { Status: "ON" } }));
  assert((await store.remove("hold")).kind === "held", "pruning says that an object under legal hold is gone");
  assert((await versionsOf(Bucket, "hold")).length === 1, "an object under legal hold was deleted");
  return "locked objects cannot be deleted, and pruning continues";
}

async function testClockSkew({ createBucket, optionsFor, versionsOf, lockOf }: StoreFixture): Promise<string> {
  const bucket = await createBucket();
  const errors: string[] = [];
  for (const skewMs of [-34 * dayMs, 10 * 365 * dayMs]) {
    const store = openS3Store({ ...optionsFor(bucket, locked()), now: () => Date.now() + skewMs });
    errors.push(await expectStoreError(store.put("a", Buffer.from("a")), "ClockWrong"));
  }
  assert((await versionsOf(bucket, "a")).length === 0, "something was written");
  // A clock that is two minutes wrong is tolerated; the lock's date still follows the store's clock.
  const store = openS3Store({ ...optionsFor(bucket, locked()), now: () => Date.now() - 120_000 });
  await store.put("a", Buffer.from("a"));
  const { until } = await lockOf(bucket, "a");
  assert(Math.abs(until - Date.now() - dayMs) < 30_000, `locked until ${new Date(until).toISOString()}`);
  return errors[0] ?? "";
}

async function testOverwrittenChunk(fixture: StoreFixture): Promise<string> {
  const { client, createBucket, optionsFor, versionsOf, lockOf } = fixture;
  const bucket = await createBucket();
  const [good, foreign] = [Buffer.from("the good one"), Buffer.from("another one.")];
  await openS3Store(optionsFor(bucket, locked("Governance", 1))).put("chunk", good);
  const [{ VersionId: first } = {}] = await versionsOf(bucket, "chunk");
  // Stores list a thousand versions at once. In turn, because SeaweedFS 4.18 makes a key's second writer wait a second.
  for (let i = 0; i < 1_010; i++)
    await client.send(new PutObjectCommand({ Bucket: bucket, Key: "chunk", Body: foreign }));
  const store = openS3Store(optionsFor(bucket, locked("Governance", 3)));
  assert(await store.retain("chunk", sha256Hex(good), good.length), "the good version was not found");
  const { until } = await lockOf(bucket, "chunk", first);
  assert(until > Date.now() + 2 * dayMs, `the good version is held until ${new Date(until).toISOString()} only`);
  assert(await store.ensure("chunk", good), "the foreign bytes were taken for the good ones");
  assert(sha256Hex((await store.get("chunk", 100)) ?? Buffer.of()) === sha256Hex(good), "it was not written again");
  return "the version whose digest was read is held longer, and the next run writes the chunk again";
}

async function testLockModeUpgrade({ createBucket, optionsFor, versionsOf, lockOf }: StoreFixture): Promise<string> {
  const bucket = await createBucket();
  const bytes = Buffer.from("chunk");
  await openS3Store(optionsFor(bucket, locked("Governance", 1))).put("chunk", bytes);
  const store = openS3Store(optionsFor(bucket, locked("Compliance", 1)));
  assert(await store.retain("chunk", sha256Hex(bytes), bytes.length), "it was not found");
  const modes = await Promise.all(
    (await versionsOf(bucket, "chunk")).map(async ({ VersionId }) => (await lockOf(bucket, "chunk", VersionId)).mode),
  );
  assert(modes.includes("COMPLIANCE"), `held in ${modes.join(", ")}`);
  return `from Governance to ${modes.join(" and ")}`;
}

/** A proxy that accepts requests for a lock and drops them, as some stores do. */
async function testDroppedLocks({ endpoint, createBucket, optionsFor }: StoreFixture): Promise<string> {
  const bucket = await createBucket();
  const proxy = createServer((incoming, outgoing) => {
    const { method, url = "", headers } = incoming;
    if (/[?&]retention/.test(url)) {
      incoming.resume();
      outgoing.writeHead(method === "GET" ? 404 : 200).end();
      return;
    }
    const upstream = request(new URL(url, endpoint), { method, headers }, (answer) => {
      outgoing.writeHead(answer.statusCode ?? 500, answer.headers);
      answer.pipe(outgoing);
    });
    incoming.pipe(upstream);
  });
  await new Promise<void>((resolve) => proxy.listen(0, "127.0.0.1", resolve));
  const proxyUrl = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  const store = openS3Store({ ...optionsFor(bucket, locked()), endpoint: proxyUrl });
  try {
    const bytes = Buffer.from("a");
    await store.put("a", bytes);
    return await expectStoreError(store.retain("a", sha256Hex(bytes), 1), "NotLocked");
  } finally {
    store.close();
    proxy.close();
  }
}

/** The shipped program has to exit with the reason, and to work again when the store does. */
async function testUnresponsiveStore(fixture: StoreFixture): Promise<string> {
  const { endpoint, region, createBucket, saveCredentials, signal } = fixture;
  if (!signal) return "skipped: this external store cannot be suspended";
  const bucket = await createBucket();
  const directory = saveCredentials();
  const config = join(directory, "config.json");
  const s3 = { bucket, endpoint, region, credentials: directory };
  writeFileSync(config, JSON.stringify({ chainId: "ab".repeat(32), destination: { s3 }, scratch: directory }));
  const list = () =>
    runProcess(process.execPath, [join(root, "archive/checkpoint/main.ts"), "list", "--config", config], {});
  signal("SIGSTOP");
  const began = performance.now();
  const stalled = await list().finally(() => signal("SIGCONT"));
  const took = Math.round(performance.now() - began);
  recordBound("retention/silent-store", took);
  assert(stalled.code === 1 && /does not answer/.test(stalled.stderr), `ended with ${stalled.code}: ${stalled.stderr}`);
  assert((await list()).code === 0, "it did not go on");
  return `ended after ${took} ms, and went on`;
}

async function testConcurrentPruning({ createBucket, optionsFor }: StoreFixture): Promise<string> {
  const bucket = await createBucket(false);
  const store = openS3Store(optionsFor(bucket));
  const bytes = randomBytes(32);
  const key = chunkKey(sha256Hex(bytes));
  await store.put(key, bytes);
  // A pruning run has listed the chunk as old; before it deletes the chunk, another swarm uses it again.
  const listed = (await Array.fromAsync(store.list("chunks/")))[0]?.modified ?? 0;
  await new Promise((resolve) => setTimeout(resolve, 1_100));
  await store.put(key, bytes);
  assert((await store.remove(key, listed)).kind === "held", "it was deleted");
  const pruned = await pruneCheckpoints(store, {
    chainId: "ab".repeat(32),
    keep: 1,
    drop: [],
    now: Date.now() + pruneGraceMs / 2,
  });
  assert(pruned.kind === "pruned" && pruned.chunks === 0, "a chunk of today was pruned");
  assert((await store.get(key, 64)) !== undefined, "it is gone");
  return "a chunk reused by another swarm is kept";
}

async function testMissingBucketOrPermission(fixture: StoreFixture): Promise<string> {
  const { createBucket, optionsFor, credentials, withoutList } = fixture;
  const plain = await createBucket(false);
  const errors = [
    await expectStoreError(openS3Store(optionsFor(plain, locked())).put("a", Buffer.from("a")), "NotLocked"),
    await expectStoreError(openS3Store(optionsFor(`no-${plain}`)).put("a", Buffer.from("a")), "StoreUnavailable"),
    await expectStoreError(
      openS3Store({ ...optionsFor(plain), credentials: { ...credentials, secretAccessKey: "wrong" } }).get("a", 1),
      "StoreUnavailable",
    ),
  ];
  if (withoutList) {
    const blind = openS3Store({ ...optionsFor(plain), credentials: withoutList });
    errors.push(await expectStoreError(blind.get("a", 1), "StoreUnavailable"));
    assert(/s3:ListBucket/.test(errors.at(-1) ?? ""), errors.at(-1) ?? "");
  }
  assert(!errors.some((text) => text.includes("Unknown")), errors.join("\n"));
  return `\n    ${errors.join("\n    ")}`;
}

async function expectStoreError(work: Promise<unknown>, reason: StoreError["reason"]): Promise<string> {
  const error = await work.then(
    () => undefined,
    (caught: unknown) => caught,
  );
  assert(error instanceof StoreError && error.reason === reason, `instead of ${reason}: ${error}`);
  return (error as StoreError).message;
}
