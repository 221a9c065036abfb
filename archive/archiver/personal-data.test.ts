import { randomBytes, randomUUID } from "node:crypto";
import { expect, test } from "vitest";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { openDirectoryStore } from "../stores/directory-store.ts";
import { createBlobReader, joinAdjacent } from "./blobs.ts";
import { createPrivateWriter, type OwnedItem, openDataKeys, readPrivateChunks } from "./personal-data.ts";

const owners = ["2026-01-01/QSWADEFFXXX", "2026-01-01/QSWBUS33XXX"];

test("each owner's items come back in order, from chunks of at most 256 KiB unless one item is larger", async () => {
  const store = openDirectoryStore(temporaryFolder());
  const keys = openDataKeys(store, { origin: "ab".repeat(32) });
  const writer = createPrivateWriter(store, keys, randomUUID);
  const items = Array.from({ length: 120 }, (_, at): OwnedItem => {
    const content = randomBytes(at === 51 ? 300_000 : 170 * at);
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
    const [vault, [run]] = [await keys.open(chunk.owner), joinAdjacent([chunk.ref])];
    const own = await readPrivateChunks(createBlobReader(store), vault!, chunk.owner, run!);
    const bytes = own.reduce((sum, { content }) => sum + 34 + content.length, 0);
    expect(own.length === 1 || bytes <= 256 << 10).toBe(true);
    expect([chunk.first, chunk.last]).toEqual([own[0]!.height, own.at(-1)!.height]);
    read.push(...own);
  }
  const textOf = ({ height, position, salt, content }: OwnedItem) =>
    `${height} ${position} ${Buffer.concat([salt, content]).toString("base64")}`;
  const of = (all: readonly OwnedItem[]) => owners.map((name) => all.filter(({ owner }) => owner === name).map(textOf));
  expect(of(read)).toEqual(of(items));
});

test("a bank with few of a sender's items shares at most 4 KiB with others", async () => {
  const store = openDirectoryStore(temporaryFolder());
  const keys = openDataKeys(store, { origin: "ab".repeat(32) });
  const writer = createPrivateWriter(store, keys, randomUUID);
  const items = Array.from({ length: 1_000 }, (_, position): OwnedItem => {
    const counterparty = position % 50 === 1 ? position : position % 2;
    return { owner: owners[0]!, height: 1, position, counterparty, salt: randomBytes(16), content: randomBytes(990) };
  });
  await writer.add(items);
  const chunks = await writer.flush();
  const shared = chunks.filter(({ counterparties }) => counterparties.some((each) => each > 1));
  expect(shared.map(({ counterparties }) => counterparties.length)).toEqual([4, 4, 4, 4, 3]);
  expect(shared.flatMap(({ counterparties }) => counterparties).every((each) => each > 1)).toBe(true);
});
