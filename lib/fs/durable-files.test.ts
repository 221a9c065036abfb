import { mkdir, readFile, stat } from "node:fs/promises";
import { join, relative } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { watchSyncs } from "../testing/fsync-spy.ts";
import { temporaryFolder } from "../testing/temporary-folder.ts";
import { makeFolder, replaceFile } from "./durable-files.ts";

let root: string;

beforeEach(() => {
  root = temporaryFolder();
});

test("every new folder of a path is synced into its parent, also of a relative path", async () => {
  const unsynced = await watchSyncs(root);
  await mkdir(join(root, "plain"));
  expect(unsynced()).toEqual(["plain"]);
  await makeFolder(`${relative(".", root)}/a/b/c/`);
  expect(unsynced()).toEqual([]);
});

test("a replaced file keeps its name through a power cut, and only its owner reads it", async () => {
  const unsynced = await watchSyncs(root);
  const file = join(root, "a", "b", "offset");
  for (const content of ["1", "2"]) {
    await replaceFile(file, content);
    expect(unsynced()).toEqual([]);
    expect(await readFile(file, "utf8")).toBe(content);
  }
  expect((await stat(file)).mode & 0o777).toBe(0o600);
});
