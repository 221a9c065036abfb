import { readdir, utimes } from "node:fs/promises";
import { join } from "node:path";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { sharedFolder } from "../../lib/testing/temporary-folder.ts";
import {
  chunkKey,
  chunksOf,
  decodeManifest,
  encodeManifest,
  type Manifest,
  manifestKey,
  sha256Hex,
} from "../../protocol/checkpoint/manifest.ts";
import { decodeOutcome } from "../../protocol/checkpoint/pod-termination-message.ts";
import { openDirectoryStore } from "../stores/directory-store.ts";
import type { ObjectStore } from "../stores/object-store.ts";
import { type BucketOptions, startBucket } from "../stores/testing/fake-bucket.ts";
import { listCheckpoints, pruneCheckpoints, recordVerification } from "./retention.ts";
import { openManifest } from "./verify.ts";

const day = 86_400_000;
const chainId = "ab".repeat(32);
const root = sharedFolder();
let folders = 0;

const bytes = (text: string) => new TextEncoder().encode(text);
const chunk = (text: string) => ({ digest: sha256Hex(bytes(text)), size: bytes(text).length });

/** Makes a manifest that would fail every check, which is enough for pruning: it reads names only. */
function manifestAt(height: number, contents: readonly string[]): Omit<Manifest, "format" | "version"> {
  return {
    chainId,
    height,
    epoch: 0,
    stateRoot: sha256Hex(bytes(`root ${height}`)),
    time: height,
    header: "00".repeat(392),
    certificate: "00",
    body: chunk("body"),
    genesis: chunk("genesis"),
    handovers: [],
    state: contents.map(chunk),
    ids: [],
    replay: {
      to: height + 1,
      blocks: [{ header: "00".repeat(392), body: chunk("body"), batches: [] }],
      certificate: "00",
    },
  };
}

async function createDestination() {
  const folder = join(root, String(folders++));
  const store = openDirectoryStore(folder);
  return {
    store,
    /** Adds a checkpoint that is two days old. */
    async add(height: number, contents: readonly string[], verified: boolean): Promise<string> {
      const manifest = manifestAt(height, contents);
      for (const text of ["body", "genesis", ...contents]) {
        await store.put(chunkKey(chunk(text).digest), bytes(text));
        const old = (Date.now() - 2 * day) / 1_000;
        await utimes(join(folder, chunkKey(chunk(text).digest)), old, old);
      }
      const encoded = encodeManifest(manifest);
      const key = manifestKey(manifest);
      await store.put(key, encoded);
      const rehearsal = { kind: "rehearsed", replayedTo: height + 1, stateRoot: "cd".repeat(32), payments: 0 } as const;
      if (verified) await recordVerification(store, manifest, sha256Hex(encoded), rehearsal, 1);
      return key;
    },
  };
}

const keys = async (store: ObjectStore, prefix: string) =>
  (await Array.fromAsync(store.list(prefix))).map(({ key }) => key);
const options = (keep: number, drop: readonly string[] = []) => ({ chainId, keep, drop, now: Date.now() });

test("keeps the newest checkpoints, the last verified one and every referenced chunk", async () => {
  const chunks = fc.array(fc.constantFrom("a", "b", "c", "d"), { minLength: 1, maxLength: 3 });
  const checkpoints = fc.array(fc.record({ verified: fc.boolean(), contents: chunks }), { minLength: 1, maxLength: 5 });
  await fc.assert(
    fc.property(checkpoints, fc.integer({ min: 1, max: 4 }), async (made, keep) => {
      const { store, add } = await createDestination();
      const all: string[] = [];
      for (const [i, { contents, verified }] of made.entries()) all.push(await add(8 * (i + 1), contents, verified));
      const last = made.findLastIndex(({ verified }) => verified);
      const wanted = all.filter((_, i) => i >= made.length - keep || i === last);
      const pruned = await pruneCheckpoints(store, options(keep));
      expect(pruned).toMatchObject({ kind: "pruned", manifests: all.length - wanted.length, kept: wanted.length });
      expect(await keys(store, "manifests/")).toEqual(wanted);
      const named = new Set<string>();
      for await (const each of listCheckpoints(store, chainId))
        if (each.kind === "checkpoint") for (const { digest } of chunksOf(each.manifest)) named.add(chunkKey(digest));
      expect(await keys(store, "chunks/")).toEqual([...named].sort());
    }),
    { numRuns: 20 },
  );
});

test("removes a checkpoint that is dropped by key, unless it is the last verified one", async () => {
  const { store, add } = await createDestination();
  const [first, second] = [await add(8, ["a"], true), await add(16, ["b"], false)];
  expect(await pruneCheckpoints(store, options(10, [first, second]))).toMatchObject({ manifests: 1 });
  expect(await keys(store, "manifests/")).toEqual([first]);
});

test("keeps an on-demand checkpoint and does not count it towards the retention", async () => {
  const { store, add } = await createDestination();
  const asked = await add(8, ["a"], true);
  await add(16, ["b"], true);
  const newest = await add(24, ["c"], true);
  expect(await pruneCheckpoints(store, { ...options(1), onDemand: [asked] })).toMatchObject({ manifests: 1, kept: 2 });
  expect(await keys(store, "manifests/")).toEqual([asked, newest]);
});

test("keeps a recent unreferenced chunk, which may belong to a checkpoint being written", async () => {
  const { store, add } = await createDestination();
  await add(8, ["a"], true);
  await store.put(chunkKey(chunk("new").digest), bytes("new"));
  expect(await pruneCheckpoints(store, options(1))).toMatchObject({ chunks: 0 });
  expect(await store.get(chunkKey(chunk("new").digest), 10)).toEqual(bytes("new"));
});

test("removes nothing if a manifest is unreadable, since its references are unknown", async () => {
  const { store, add } = await createDestination();
  await add(8, ["a"], false);
  await add(16, ["b"], true);
  const damaged = await add(24, ["c"], false);
  await store.put(damaged, bytes("{}"));
  const before = await keys(store, "");
  const named = { reason: "Corrupted", message: expect.stringContaining(damaged) };
  expect(await pruneCheckpoints(store, options(1))).toMatchObject({ kind: "failed", ...named });
  expect(await keys(store, "")).toEqual(before);
});

test("each manifest is read once, because a lock may hold thousands", async () => {
  const { store, add } = await createDestination();
  for (const height of [8, 16, 24]) await add(height, ["a"], height === 16);
  const manifests = await keys(store, "manifests/");
  const read: string[] = [];
  const counting: ObjectStore = {
    ...store,
    get(key, maxBytes) {
      read.push(key);
      return store.get(key, maxBytes);
    },
  };
  expect(await pruneCheckpoints(counting, options(1))).toMatchObject({ manifests: 1, kept: 2 });
  expect(read.filter((key) => key.startsWith("manifests/"))).toEqual(manifests);
});

test("ignores unknown fields in a manifest or an outcome", () => {
  const manifest = { ...manifestAt(8, ["a"]), seconds: 4 };
  expect(decodeManifest(encodeManifest(manifest))).toMatchObject({ kind: "manifest", manifest: { height: 8 } });
  const archived = { trails: 1, files: 2, bytes: 3 };
  expect(decodeOutcome(JSON.stringify({ archived: { ...archived, seconds: 4 }, copies: 2 }))).toEqual({ archived });
});

test("counts and keeps locked objects", async () => {
  const { store, add } = await createDestination();
  await add(8, ["a"], false);
  await add(16, ["b"], true);
  const holding: ObjectStore = { ...store, remove: async () => ({ kind: "held", until: Date.now() + day }) };
  expect(await pruneCheckpoints(holding, options(1))).toMatchObject({ manifests: 0, chunks: 0, held: 1, kept: 2 });
  expect(await keys(store, "manifests/")).toHaveLength(2);
});

test("an object that cannot be written leaves nothing on the volume, which may be full", async () => {
  const folder = join(root, String(folders++));
  const store = openDirectoryStore(folder);
  await store.put("a/b", bytes("in the way"));
  await expect(store.put("a", bytes("no room"))).rejects.toThrow("the directory");
  expect(await readdir(folder)).toEqual(["a"]);
});

const hidden: BucketOptions = {
  intercept: ({ method, query }) =>
    method === "GET" && !["list-type", "versions", "versionId"].some((name) => query.has(name))
      ? { status: 404, error: "NoSuchKey" }
      : undefined,
};
test.each<[string, BucketOptions, readonly Uint8Array[]]>([
  ["hidden", hidden, []],
  ["overwritten", {}, [bytes("{}")]],
])("a manifest that was %s in the bucket is still found by its key", async (_, options, later) => {
  const bucket = await startBucket(options);
  const manifest = manifestAt(8, ["a"]);
  const encoded = encodeManifest(manifest);
  for (const each of [encoded, ...later]) bucket.write(each);
  const opened = await openManifest(bucket.open(), manifestKey(manifest), { chainId });
  expect(opened).toMatchObject({ kind: "opened", digest: sha256Hex(encoded) });
});

test("a checkpoint of manifest version 1 is refused, and pruning leaves it untouched", async () => {
  const store = openDirectoryStore(join(root, "version-1"));
  const manifest = manifestAt(8, ["a"]);
  const key = manifestKey(manifest);
  const old = Buffer.from(encodeManifest(manifest)).toString().replace('"version":2', '"version":1');
  await store.put(key, bytes(old));
  await store.put(chunkKey(chunk("a").digest), bytes("a"));
  const refusal = {
    kind: "failed",
    reason: "UnknownVersion",
    message: expect.stringContaining("of version 1; this release reads 2"),
  };
  expect(await openManifest(store, key, { chainId })).toMatchObject(refusal);
  expect(await pruneCheckpoints(store, { chainId, keep: 0, drop: [key], now: Number.MAX_SAFE_INTEGER })).toMatchObject(
    refusal,
  );
  expect(await store.get(key, old.length + 1)).toHaveLength(old.length);
  expect(await store.get(chunkKey(chunk("a").digest), 2)).toHaveLength(1);
});
