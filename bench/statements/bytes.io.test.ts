import { expect, onTestFinished, test } from "vitest";
import { startArchiver } from "../../archive/archiver/archiver.ts";
import { createBlobReader } from "../../archive/archiver/blobs.ts";
import { openKeyDirectory } from "../../archive/archiver/destination.ts";
import { loadHead } from "../../archive/archiver/head.ts";
import { createExcerptReader, readBookPage } from "../../archive/archiver/lists/reader.ts";
import { openDataKeys } from "../../archive/archiver/personal-data.ts";
import { openSnapshot } from "../../archive/archiver/snapshot.ts";
import { settingsFor } from "../../archive/archiver/testing/archive-fixture.ts";
import { openDirectoryStore } from "../../archive/stores/directory-store.ts";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { readListPart } from "../../protocol/ledger/bank-list.ts";
import { workingTree } from "../checkout.ts";
import { loadBuild } from "./build.ts";
import { executeDay } from "./day.ts";
import { serveDay } from "./run.ts";

test("a bank with 1 % of a day's payments reads no block, and at most 5 % of the blocks' and payloads' bytes", async () => {
  const build = await loadBuild(workingTree);
  const day = executeDay(build, { payments: 10_000, banks: 10, rounds: 2 });
  const folder = temporaryFolder();
  using validator = await serveDay(build, day);
  const settings = { ...settingsFor(day.chain.genesis, [validator.url], folder), intervalSeconds: 0.001 };
  onTestFinished((await startArchiver(settings)).stop);
  validator.begin();
  await validator.archived;

  const store = openDirectoryStore(folder);
  const kindOf = (key: string) => key.split("/")[3]!;
  const read = new Map<string, number>();
  const getPart: typeof store.getPart = (key, offset, length) => {
    read.set(kindOf(key), (read.get(kindOf(key)) ?? 0) + length);
    return store.getPart(key, offset, length);
  };
  const head = (await loadHead(store, day.chain.chainId))!;
  expect(head.replayableFrom, "the benchmark ends at an unproven range").toBeUndefined();
  const snapshot = (await openSnapshot(createBlobReader({ ...store, getPart }), head))!;
  read.clear();
  const { open: openKey } = openDataKeys(openKeyDirectory(folder), head);
  const find = createExcerptReader({ snapshot, openKey, isErased: () => false }, 0);
  const { parts, last } = await readBookPage(snapshot, 0, 1);
  let items = 0;
  for (const { height, messages } of parts.flatMap(({ content }) => readListPart(content).blocks))
    for (const { name } of messages) {
      const found = (await find(name, height))?.items;
      if (typeof found === "object") items += found.length;
    }
  expect([last, items, [...read.keys()]]).toEqual([head.height, day.entries, ["lists", "private"]]);

  let stored = 0;
  for await (const { key } of store.list("archive/"))
    if (["blocks", "private"].includes(kindOf(key))) stored += (await store.get(key, 1 << 26))!.length;
  expect((read.get("lists")! + read.get("private")!) / stored).toBeLessThan(0.05);
});
