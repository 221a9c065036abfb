import { randomBytes, randomUUID } from "node:crypto";
import { expect, test } from "vitest";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { openDirectoryStore } from "../stores/directory-store.ts";
import { createBlobReader } from "./blobs.ts";
import { locateChunks, readWhereabouts } from "./lists/objects.ts";
import { createPrivateWriter, type OwnedItem, openDataKeys, readPrivateChunk } from "./personal-data.ts";

const owners = ["2026-01-01/QSWADEFFXXX", "2026-01-01/QSWBUS33XXX"];

test("each owner's items come back in order, from chunks of at most 1 MiB unless one item is larger", async () => {
  const store = openDirectoryStore(temporaryFolder());
  const keys = openDataKeys(store, { origin: "ab".repeat(32) });
  const writer = createPrivateWriter(store, keys, randomUUID);
  const items = Array.from({ length: 120 }, (_, at): OwnedItem => {
    const content = randomBytes(at === 51 ? 1_100_000 : 500 * at);
    return {
      owner: owners[at % 2]!,
      height: 2 ** 33 + (at >> 3),
      position: at,
      counterparty: 0,
      salt: randomBytes(16),
      content,
    };
  });
  await writer.add(items.slice(0, 70));
  await writer.add(items.slice(70));

  const read: OwnedItem[] = [];
  for (const chunk of await writer.flush()) {
    const own = await readPrivateChunk(createBlobReader(store), (await keys.open(chunk.owner))!, chunk);
    const bytes = own.reduce((sum, { content }) => sum + 32 + content.length, 0);
    expect(own.length === 1 || bytes <= 1 << 20).toBe(true);
    expect([chunk.first, chunk.last]).toEqual([own[0]!.height, own.at(-1)!.height]);
    read.push(...own);
  }
  const textOf = ({ height, position, salt, content }: OwnedItem) =>
    `${height} ${position} ${Buffer.concat([salt, content]).toString("base64")}`;
  const of = (all: readonly OwnedItem[]) => owners.map((name) => all.filter(({ owner }) => owner === name).map(textOf));
  expect(of(read)).toEqual(of(items));
});

test("each counterparty reads its own run of a chunk, whether that is compressed or not", async () => {
  const store = openDirectoryStore(temporaryFolder());
  const keys = openDataKeys(store, { origin: "ab".repeat(32) });
  const writer = createPrivateWriter(store, keys, randomUUID);
  const items = Array.from({ length: 200 }, (_, position): OwnedItem => {
    const counterparty = position % 10 === 1 ? position : 0;
    const [salt, content] = [new Uint8Array(randomBytes(16)), new Uint8Array(500 + position).fill(position)];
    return { owner: owners[0]!, height: 1, position, counterparty, salt, content };
  });
  await writer.add(items);
  const chunks = await writer.flush();
  expect(chunks[0]!.ref.length).toBeLessThan(25_000);
  const whereaboutsOf = locateChunks(chunks, () => 999, false);
  for (const [bank, own] of Map.groupBy(items, ({ counterparty }) => counterparty)) {
    const [run] = readWhereabouts({ whereabouts: whereaboutsOf(bank) }).bySender.get(999)!;
    const vault = await keys.open(owners[0]!);
    expect(await readPrivateChunk(createBlobReader(store), vault!, { owner: owners[0]!, ...run! })).toEqual(own);
  }
});
