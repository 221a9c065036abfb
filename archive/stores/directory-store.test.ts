import { expect, test } from "vitest";
import { watchSyncs } from "../../lib/testing/fsync-spy.ts";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { openDirectoryStore } from "./directory-store.ts";

test("a stored object and its new parent folders survive a power loss", async () => {
  const root = temporaryFolder();
  const unsynced = await watchSyncs(root);
  expect(await openDirectoryStore(root).ensure("chain/chunks/ab/cd", Buffer.from("bytes"))).toBe(true);
  expect(unsynced()).toEqual([]);
});
