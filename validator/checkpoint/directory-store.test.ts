import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { watchSyncs } from "../../lib/testing/fsync-spy.ts";
import { openDirectoryStore } from "./directory-store.ts";

test("a stored object and its new parent folders survive a power loss", async () => {
  const root = await mkdtemp(join(tmpdir(), "store-"));
  onTestFinished(() => rm(root, { recursive: true }));
  const unsynced = await watchSyncs(root);
  expect(await openDirectoryStore(root).ensure("chain/chunks/ab/cd", Buffer.from("bytes"))).toBe(true);
  expect(unsynced()).toEqual([]);
});
