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

test("parts that are read at once are each their own, and a file is not kept open after them", async () => {
  const store = openDirectoryStore(temporaryFolder());
  const readAll = () => Promise.all([0, 2, 4, 6].map((offset) => store.getPart("object", offset, 2)));
  const missing = [undefined, undefined, undefined, undefined];
  expect(await readAll()).toEqual(missing);
  await store.put("object", Uint8Array.of(1, 2, 3, 4, 5));
  expect((await readAll()).map((part) => [...part!])).toEqual([[1, 2], [3, 4], [5], []]);
  await store.remove("object");
  expect(await readAll()).toEqual(missing);
});
