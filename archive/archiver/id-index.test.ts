import { randomUUID } from "node:crypto";
import { expect, test } from "vitest";
import { openDirectoryStore } from "../stores/directory-store.ts";
import type { ObjectStore } from "../stores/object-store.ts";
import { createBlobReader } from "./blobs.ts";
import {
  checkIndex,
  extendIndex,
  type IndexRef,
  indexEntryBytes,
  indexHash,
  searchIndex,
  writeIndexHit,
} from "./id-index.ts";

test("after 600 runs every id is found with a few reads, and no replaced object is left", async () => {
  const objects = new Map<string, Uint8Array>();
  let reads = 0;
  const store: ObjectStore = {
    ...openDirectoryStore("unused"),
    put: async (key, bytes) => void objects.set(key, bytes),
    retain: async () => true,
    async get(key) {
      reads += 1;
      return objects.get(key);
    },
    getPart: async (key, offset, length) => (await store.get(key, 0))?.subarray(offset, offset + length),
  };
  const hashOf = (height: number, i: number) => indexHash("uetr", Buffer.from(`${height} ${i}`));
  const update = {
    blobs: createBlobReader(store),
    unlocked: store,
    newKey: () => randomUUID(),
    from: 1,
    splitBytes: 1,
  };
  const base = 2 ** 33;
  let root: IndexRef | undefined;
  for (let height = base; height < base + 600; height++) {
    const entries = Buffer.alloc(20 * indexEntryBytes);
    for (let sender = 0; sender < 20; sender++) {
      entries.set(hashOf(height, sender), sender * indexEntryBytes);
      writeIndexHit(entries, sender * indexEntryBytes, { height, sender, settled: true });
    }
    const { index, garbage } = await extendIndex(update, root, entries);
    root = index;
    for (const key of garbage) objects.delete(key);
  }
  for (let height = base; height < base + 600; height += 3) {
    reads = 0;
    const sender = height % 20;
    expect(await searchIndex(createBlobReader(store), root, hashOf(height, sender))).toEqual([
      { height, sender, settled: true },
    ]);
    expect(reads).toBeLessThanOrEqual(3 * 17);
  }
  reads = 0;
  expect(await checkIndex(createBlobReader(store), root, new Set(), () => undefined)).toBe(true);
  expect(reads).toBe(objects.size);
});
