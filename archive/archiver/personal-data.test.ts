import { randomBytes, randomUUID } from "node:crypto";
import { expect, test } from "vitest";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { commitmentLength, recordLength, recordOffset } from "../../protocol/codec/payment-message.ts";
import { privateLeaf } from "../../protocol/codec/private-payload.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import { openDirectoryStore } from "../stores/directory-store.ts";
import { ArchiveDamageError, createBlobReader } from "./blobs.ts";
import { locateChunks, readWhereabouts } from "./lists/objects.ts";
import { createPrivateWriter, type OwnedItem, openDataKeys, readPrivateChunk } from "./personal-data.ts";
import { readItems } from "./private-items.ts";
import type { ArchiveSnapshot } from "./snapshot.ts";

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

test("whoever can change a run's ciphertext cannot change what its reader gets", async () => {
  const store = openDirectoryStore(temporaryFolder());
  const keys = openDataKeys(store, { origin: "ab".repeat(32) });
  const writer = createPrivateWriter(store, keys, randomUUID);
  const [salt, content] = [new Uint8Array(16).fill(5), new Uint8Array(32)];
  const item = { owner: owners[0]!, height: 1, position: 0, counterparty: 0, salt, content };
  await writer.add([item]);
  const whereabouts = locateChunks(await writer.flush(), () => 999, false)(0);
  const runs = readWhereabouts({ whereabouts }).bySender.get(999)!;
  const record = new Uint8Array(recordLength);
  record.set(privateLeaf(item, sha256).subarray(0, commitmentLength), recordOffset.commitment);

  /** Flips these bits of the run, which has 7 bytes of its own, 12 of position, the salt, a length and the content. */
  function readFlipped(bits: Uint8Array) {
    const getPart: typeof store.getPart = async (...part) =>
      (await store.getPart(...part))!.map((byte, at) => byte ^ (bits[at] ?? 0));
    const snapshot = { blobs: createBlobReader({ ...store, getPart }) } as ArchiveSnapshot;
    return readItems(snapshot, keys.open, runs, { ...item, wanted: [{ position: 0, record }] });
  }
  expect(await readFlipped(new Uint8Array(0))).toEqual([item]);
  for (let at = 0; at < runs[0]!.ref.length; at++) {
    const read = await readFlipped(new Uint8Array(at + 1).fill(1, at)).catch((error: unknown) => error);
    if (read !== "absent" && !(read instanceof ArchiveDamageError)) expect(read).toMatchObject([{ salt, content }]);
  }
  // This leaves a salt of zeros and no content, as a withheld item has.
  expect(await readFlipped(Uint8Array.of(...new Uint8Array(19), ...salt, content.length))).toBe("absent");
});
