import { expect, test } from "vitest";
import { createRandom } from "../../lib/random.ts";
import { sealBlock } from "../../protocol/codec/block.ts";
import { height, zeroDigest } from "../../protocol/consensus/types.ts";
import { createSimDisk, type SimDisk } from "../simulator/ports/sim-disk.ts";
import { openStore } from "./store.ts";
import { bytesFrom, finalEntry, testBlock, testCertificate, unwrapStore } from "./testing.ts";

const open = async (disk: SimDisk, seed: number) =>
  unwrapStore(await openStore(disk, "/v", { random: bytesFrom(createRandom(seed)) }));

test("final blocks that are not durable yet are not reported as missing", async () => {
  const disk = createSimDisk(createRandom(1));
  const store = await open(disk, 1);
  expect(store.lowestHeight).toBe(0);
  for (const block of [testBlock(1), testBlock(2)]) {
    store.keep({ kind: "block", block });
    store.keep(finalEntry(block));
  }
  expect(store.lowestHeight).toBe(1);
  await store.persist([]);
  expect(store.lowestHeight).toBe(1);
});

test("a peer's checkpoint on the disk counts, although the process died before the log called its block final", async () => {
  const disk = createSimDisk(createRandom(1));
  const [own, first, after] = [testBlock(1), testBlock(7), testBlock(8)];
  const last = sealBlock({ ...after.header, parent: first.hash }, after.body, undefined);
  const finalization = testCertificate("finalize", 8, last.hash);
  const store = await open(disk, 1);
  await store.persist([
    { kind: "block", block: own },
    { kind: "final", height: height(1), hash: own.hash, finalization: testCertificate("finalize", 1, own.hash) },
    { kind: "block", block: first },
    { kind: "block", block: last },
    { kind: "certificate", certificate: finalization },
  ]);
  disk.crash(createRandom(2));
  const before = await open(disk, 2);
  expect(before.recovered.finalized?.block).toEqual(own);
  await before.saveCheckpoint({ height: height(7), root: zeroDigest, proof: undefined, parts: [] });
  for (const seed of [3, 4]) {
    disk.crash(createRandom(seed));
    const { recovered, lowestHeight } = await open(disk, seed);
    expect(recovered).toMatchObject({ finalized: { block: first, finalization }, blocks: [last] });
    expect(lowestHeight).toBe(7);
  }
});

test("nothing that waits for a failing volume is dropped: when it is too much the process ends, and starts again", async () => {
  const disk = createSimDisk(createRandom(1));
  const store = await open(disk, 1);
  await store.persist([]);
  disk.failing = "no-space";
  await expect(store.persist([{ kind: "batch", digest: zeroDigest, bytes: new Uint8Array(8) }])).rejects.toThrow();
  const follow = () => {
    for (let at = 1; at < 100; at++) {
      const block = testBlock(at);
      store.keep({ kind: "block", block });
      store.keep(finalEntry(block));
      store.keep({ kind: "outcome", height: height(at), bytes: new Uint8Array(1 << 20) });
    }
  };
  expect(follow).toThrow("too much waits");
  disk.failing = undefined;
  expect(await store.probe()).toBe(true);
  disk.crash(createRandom(2));
  const again = await open(disk, 2);
  const newest = again.recovered.finalized!.block.header.height;
  expect(newest).toBeGreaterThan(60);
  for (let at = 1; at <= newest; at++) expect(await again.finalBlock(height(at))).toBeDefined();
});
