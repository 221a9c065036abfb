import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { bundlePath, tilePath } from "../../protocol/audit/trail/tiled-merkle-tree.ts";
import { openDirectoryStore } from "../stores/directory-store.ts";
import { trimTrails } from "./trail-retention.ts";

test("a trail loses its oldest bundles and their partial tiles, and nothing that verifies the rest", async () => {
  const folder = temporaryFolder();
  const store = openDirectoryStore(folder);
  const bundle = (index: number) => [bundlePath(index), tilePath(0, index)];
  const inTrail = (paths: readonly string[]) => paths.map((path) => `seat/000002/${path}`);
  const gone = inTrail([...bundle(998), bundlePath(998, 7), tilePath(1, 2, 7)]);
  const kept = [
    `seat/000001/${bundlePath(0)}`,
    ...inTrail([...bundle(999), ...bundle(1_000), tilePath(1, 2), tilePath(1, 3, 233), tilePath(2, 0, 3), "verifier"]),
  ];
  for (const key of [...gone, ...kept]) await store.put(key, new Uint8Array(10));
  await trimTrails(store, "seat", 25);
  expect(await Array.fromAsync(store.list(""), ({ key }) => key)).toEqual(kept.sort());
  expect(existsSync(join(folder, "seat/000002/tile/entries/998.p"))).toBe(false);
});
