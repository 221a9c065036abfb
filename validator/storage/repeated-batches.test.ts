/**
 * Messages and batches that are ordered repeatedly neither hold disk space forever nor displace data of their first
 * block.
 */
import { expect, test } from "vitest";
import { createRandom } from "../../lib/random.ts";
import { height } from "../../protocol/consensus/types.ts";
import { createSimDisk } from "../simulator/ports/sim-disk.ts";
import { openStore } from "./store.ts";
import { bytesFrom, digestOf, finalize, prune, unwrapStore } from "./testing.ts";
import type { Entry } from "./types.ts";

const message = digestOf("a message");
const content = bytesFrom(createRandom(1))(3_000);
const batch = (name: string): Entry => ({ kind: "batch", digest: digestOf(name), bytes: Buffer.from(name) });

async function openVolume(batchGrace = 10) {
  const disk = createSimDisk(createRandom(1));
  const sizes = { segmentBytes: 16_384, minFreeBytes: 0, batchGrace, idsInMemory: 64, historyBytes: 1 << 20 };
  return { disk, store: unwrapStore(await openStore(disk, "/v", { ...sizes, random: bytesFrom(createRandom(1)) })) };
}

const sizeOf = ({ disk }: Awaited<ReturnType<typeof openVolume>>, folder: string) =>
  [...disk.files()].reduce((sum, [path, size]) => sum + (path.startsWith(`/v/${folder}/`) ? size : 0), 0);

test("a private payload stays with the block that decided its message, whichever batches have that, too", async () => {
  const { store } = await openVolume();
  for (const name of ["first", "second"]) await store.persist([{ kind: "private", message, content }, batch(name)]);
  await finalize(store, 1, [digestOf("first")], [message]);
  await finalize(store, 2, [digestOf("second")]);
  for (let at = 3; at <= 60; at++) {
    await store.persist([{ kind: "batch", digest: digestOf(`${at}`), bytes: new Uint8Array(2_000) }]);
    await finalize(store, at, [digestOf(`${at}`)]);
    if (at % 10 === 0) await prune(store, at);
  }
  expect(store.hasPrivate(message)).toBe(false);
  expect(await store.privatePayload(message, height(1))).toEqual(Buffer.from(content));
});

test("the private payload of a message is written once, however many batches have it", async () => {
  const volume = await openVolume(1_000);
  const { store } = volume;
  for (let at = 1; at <= 100; at++) {
    await store.persist([{ kind: "private", message, content }, batch(`${at}`)]);
    await finalize(store, at, [digestOf(`${at}`)], at === 1 ? [message] : []);
  }
  expect(sizeOf(volume, "log")).toBeLessThan(200_000);
  await prune(store, 100);
  expect(sizeOf(volume, "history")).toBeLessThan(200_000);
  expect(await store.privatePayload(message, height(1))).toEqual(Buffer.from(content));
});

test("batches that blocks order again and again hold up no pruning of what came after them", async () => {
  const volume = await openVolume();
  const { store } = volume;
  const early = { kind: "batch", digest: digestOf("early"), bytes: new Uint8Array(12_000) } as const;
  await store.persist([early]);
  for (let at = 1; at <= 200; at++) {
    const others = { kind: "batch", digest: digestOf(`${at}`), bytes: new Uint8Array(1_000) } as const;
    await store.persist([others, ...(at % 10 === 0 ? [early] : [])]);
    await finalize(store, at, [others.digest, ...(at % 10 === 0 ? [early.digest] : [])]);
    if (at % 10 === 0) await prune(store, at);
  }
  expect(store.hasBatch(early.digest)).toBe(true);
  expect(sizeOf(volume, "log")).toBeLessThan(100_000);
});
