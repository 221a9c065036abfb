import { expect, test, vi } from "vitest";
import { createRandom } from "../../../lib/random.ts";
import { height } from "../../../protocol/consensus/types.ts";
import { createSimDisk, type SimDisk } from "../../simulator/ports/sim-disk.ts";
import { openStore } from "../store.ts";
import { bytesFrom, digestOf, finalize, prune, testBlock, testOutcome, unwrapStore } from "../testing.ts";
import type { Store } from "../types.ts";
import { openHistory } from "./block-store.ts";

const contentOf = (at: number) => Buffer.from(`batch ${at} `.repeat(30));
const digestAt = (at: number) => digestOf(contentOf(at));
const small = { segmentBytes: 4096, minFreeBytes: 0, batchGrace: 2, idsInMemory: 64 };

async function openAt(disk: SimDisk, seed: number, historyBytes = 1 << 20): Promise<Store> {
  const random = bytesFrom(createRandom(seed));
  return unwrapStore(await openStore(disk, "/v", { ...small, random, historyBytes }));
}

async function settle(store: Store, at: number): Promise<void> {
  await store.persist([
    { kind: "private", message: digestOf(`message ${at}`), content: Buffer.from(`name ${at}`) },
    { kind: "batch", digest: digestAt(at), bytes: contentOf(at) },
  ]);
  await finalize(store, at, [digestAt(at)], [digestOf(`message ${at}`)]);
}

async function settleAndPrune(store: Store, blocks: number): Promise<void> {
  for (let at = 1; at <= blocks; at++) {
    await settle(store, at);
    if (at % 10 === 0) await prune(store, at);
  }
}

/** Checks every stored part of the block. Returns its height, or undefined if any part is missing. */
async function readBlock(store: Store, at: number) {
  const final = await store.finalBlock(height(at));
  const outcome = await store.outcome(height(at));
  const bytes = await store.batch(digestAt(at), height(at));
  const name = await store.privatePayload(digestOf(`message ${at}`), height(at));
  if (!final || !outcome || !bytes || !name) return undefined;
  expect(final.block).toEqual(testBlock(at, [digestAt(at)]));
  expect(final.finalization.block).toBe(final.block.hash);
  expect(Buffer.from(outcome)).toEqual(Buffer.from(testOutcome(at, [digestOf(`message ${at}`)])));
  expect([bytes, name].map((each) => Buffer.from(each).toString())).toEqual([contentOf(at).toString(), `name ${at}`]);
  return final.block.header.height;
}

test("blocks pruned from the log are still served, after restarts too", async () => {
  const disk = createSimDisk(createRandom(1));
  let store = await openAt(disk, 1);
  for (let at = 1; at <= 60; at++) {
    await settle(store, at);
    if (at % 10 === 0) await prune(store, at);
    if (at % 25 === 0) {
      disk.crash(createRandom(at));
      store = await openAt(disk, at);
    }
  }
  expect(store.lowestHeight).toBeGreaterThan(40);
  expect(store.hasBatch(digestAt(1))).toBe(false);
  expect(store.history.missingBelow(store.lowestHeight)).toBe(0);
  for (let at = 1; at <= 60; at++) expect(await readBlock(store, at)).toBe(at);
  expect(await store.batch(digestAt(1), height(2))).toBeUndefined();
});

test("a record that its reader has no room for is not read, and does not count as damaged", async () => {
  const store = await openAt(createSimDisk(createRandom(1)), 1);
  await settleAndPrune(store, 60);
  expect([store.hasBatch(digestAt(1)), store.hasBatch(digestAt(60))]).toEqual([false, true]);
  const noRoom = () => false;
  expect(await store.finalBlock(height(1), noRoom)).toBeUndefined();
  for (const at of [1, 60]) {
    expect(await store.outcome(height(at), noRoom)).toBeUndefined();
    expect(await readBlock(store, at)).toBe(at);
    // The history has the block's head in memory now, so it is the part that is refused.
    expect(await store.batch(digestAt(at), height(at), noRoom)).toBeUndefined();
    expect(await store.privatePayload(digestOf(`message ${at}`), height(at), noRoom)).toBeUndefined();
  }
  expect(store.history.missingBelow(store.lowestHeight)).toBe(0);
});

test("empty blocks leave the log, and its index, long before they have filled a segment", async () => {
  const options = { random: bytesFrom(createRandom(1)), minFreeBytes: 0 };
  const store = unwrapStore(await openStore(createSimDisk(createRandom(1)), "/v", options));
  for (let at = 1; at <= 2_400; at++) {
    await finalize(store, at, []);
    if (at % 300 === 0) await prune(store, at);
  }
  expect(store.lowestHeight).toBeGreaterThan(2_000);
  expect(store.history.missingBelow(store.lowestHeight)).toBe(0);
});

test("a power cut within pruning loses no settled block", async () => {
  const before = createSimDisk(createRandom(2));
  const first = await openAt(before, 2);
  for (let at = 1; at <= 30; at++) {
    await settle(first, at);
    if (at === 15) await prune(first, at);
  }
  const whole = before.copy();
  const started = whole.operations;
  await prune(await openAt(whole, 3), 30);
  const operations = whole.operations - started;
  expect(operations).toBeGreaterThan(20);
  for (let cut = 1; cut <= operations; cut += 2) {
    const disk = before.copy();
    const opening = await openStore(disk, "/v", small);
    disk.stopAt = disk.operations + cut;
    if (opening.kind === "ok") await prune(opening.store, 30).catch(() => {});
    disk.crash(createRandom(cut));
    const again = await openAt(disk, cut);
    await prune(again, 30);
    for (let at = 1; at <= 30; at++) expect(await readBlock(again, at), `cut ${cut}`).toBe(at);
  }
});

test("a damaged block is missing, not wrong; nothing else is, and the volume opens", async () => {
  const clean = createSimDisk(createRandom(4));
  const store = await openAt(clean, 4);
  for (let at = 1; at <= 30; at++) await settle(store, at);
  await prune(store, 30);
  const draw = createRandom(5);
  for (const [path, size] of clean.files()) {
    if (!path.includes("/history/")) continue;
    for (let offset = 0; offset < size; offset += 1 + Math.floor(draw() * 900)) {
      const disk = clean.copy();
      disk.flip(path, offset, 1 << Math.floor(draw() * 8));
      const damaged = await openAt(disk, 6);
      const lowest = damaged.lowestHeight;
      const answers = await Promise.all(Array.from({ length: lowest - 1 }, (_, i) => readBlock(damaged, i + 1)));
      const missing = answers.flatMap((found, i) => (found === undefined ? [i + 1] : []));
      // Damage near the end of an index looks like a torn write, so the blocks after it are missing too.
      if (path.endsWith(".blocks")) expect(missing.length, `${path} at ${offset}`).toBeLessThanOrEqual(1);
      expect(damaged.history.missingBelow(lowest), `${path} at ${offset}`).toBe(missing.at(-1) ?? 0);
    }
  }
});

test("its bytes are bounded, and the oldest blocks go first", async () => {
  const disk = createSimDisk(createRandom(7));
  const store = await openAt(disk, 7, 32_768);
  for (let at = 1; at <= 200; at++) {
    await settle(store, at);
    if (at % 10 === 0) await prune(store, at);
    expect(store.history.bytes).toBeLessThan(40_000);
  }
  const missing = store.history.missingBelow(store.lowestHeight);
  expect(missing).toBeGreaterThan(100);
  expect(missing).toBeLessThan(185);
  for (let at = 1; at <= 200; at++) expect(await readBlock(store, at)).toBe(at > missing ? at : undefined);
});

test("a disk that fills costs the oldest blocks, never a commit", async () => {
  const disk = createSimDisk(createRandom(8));
  disk.capacity = 90_000;
  const random = bytesFrom(createRandom(8));
  const sizes = { segmentBytes: 4096, minFreeBytes: 20_000, historyBytes: 80_000 };
  const store = unwrapStore(await openStore(disk, "/v", { ...sizes, batchGrace: 2, random }));
  await settleAndPrune(store, 200);
  expect(store.history.missingBelow(store.lowestHeight)).toBeGreaterThan(50);
  expect(await readBlock(store, 200)).toBe(200);
});

test("without a bound of its own the history takes no more than it leaves, whatever else fills the disk", async () => {
  const disk = createSimDisk(createRandom(11));
  disk.capacity = 100_000;
  const store = unwrapStore(await openStore(disk, "/v", { ...small, random: bytesFrom(createRandom(11)) }));
  const other = await disk.open("/other", { create: true });
  await other.append([new Uint8Array(30_000)]);
  await settleAndPrune(store, 200);
  expect(store.history.bytes).toBeGreaterThan(10_000);
  expect(store.history.bytes).toBeLessThan(36_000);
  expect(await readBlock(store, 190)).toBe(190);
});

test("older blocks are added below, in any order of the two ends, and go on after a restart", async () => {
  const disk = createSimDisk(createRandom(9));
  const options = { bytes: 1 << 20 };
  const none = new Uint8Array(0);
  const block = (at: number) => ({ height: at, block: none, finalization: none, outcome: Buffer.from(`${at}`) });
  async function* parts() {
    yield { name: digestOf("a part"), bytes: Uint8Array.of(1) };
  }
  let history = await openHistory(disk, "/h", options);
  for (let at = 0; at < 20; at++) {
    await history.add(block(50 + at), parts(), 1);
    await history.add(block(49 - at), parts(), -1);
  }
  await Promise.all([history.flush(1), history.flush(-1)]);
  await history.saveLeaves(64, Uint8Array.of(7));
  disk.crash(createRandom(10));
  history = await openHistory(disk, "/h", options);
  expect(history.missingBelow(70)).toBe(29);
  await history.add(block(29), parts(), -1);
  await history.flush(-1);
  expect(history.missingBelow(70)).toBe(28);
  for (let at = 29; at < 70; at++) {
    expect(Buffer.from((await history.block(at))!.outcome).toString()).toBe(`${at}`);
    expect(await history.part(at, digestOf("a part"))).toEqual(Uint8Array.of(1));
  }
  expect(await history.leaves(64)).toEqual(Uint8Array.of(7));
});

test("small blocks share their writes", async () => {
  const disk = createSimDisk(createRandom(1));
  const history = await openHistory(disk, "/h", { bytes: 1 << 20 });
  const bytes = Uint8Array.of(1);
  async function countOperations(heights: readonly number[]): Promise<number> {
    const before = disk.operations;
    for (const at of heights)
      await history.add(
        { height: at, block: bytes, finalization: bytes, outcome: bytes },
        (async function* () {})(),
        1,
      );
    await history.flush(1);
    return disk.operations - before;
  }
  await countOperations([1]);
  const forOne = await countOperations([2]);
  expect(await countOperations(Array.from({ length: 64 }, (_, at) => 3 + at))).toBe(forOne);
  expect(await history.block(66)).toMatchObject({ height: 66 });
});

test("leaves outlive their blocks up to an eighth of the bound, and yield when the log needs the space", async () => {
  const disk = createSimDisk(createRandom(11));
  disk.capacity = 8 << 20;
  const history = await openHistory(disk, "/h", { bytes: 2 << 20 });
  const ends = [1, 2, 3];
  expect(history.hasRoomForLeaves).toBe(true);
  for (const end of ends) await history.saveLeaves(end, Uint8Array.of(end));
  const none = new Uint8Array(0);
  async function* parts() {
    yield { name: digestOf("a part"), bytes: new Uint8Array(1 << 18) };
  }
  for (let at = 1; at <= 14; at++)
    await history.add({ height: at, block: none, finalization: none, outcome: none }, parts(), 1);
  await history.flush(1);
  expect(ends.filter(history.has)).toEqual([]);
  expect([ends.filter(history.hasLeaves), history.hasRoomForLeaves]).toEqual([[2, 3], false]);
  await history.reclaimSpace(disk.capacity);
  expect(ends.filter(history.hasLeaves)).toEqual([]);
});

async function openArchived(disk: SimDisk, historyBytes: number, blocks = 0): Promise<Store> {
  const options = { ...small, random: bytesFrom(createRandom(blocks)), historyBytes, isArchived: true };
  const store = unwrapStore(await openStore(disk, "/v", options));
  await settleAndPrune(store, blocks);
  return store;
}

const report = { zone: "", zones: ["EU"], time: 0, height: 0, dropUpTo: 0, expiredBefore: {}, erased: [], problem: "" };

const [first, second] = [
  { ...report, zones: [], hasSecond: true },
  { ...report, zones: [], isSecond: true },
];

test.each([first, second])("either of two archivers frees the blocks beyond the bound", async (alive) => {
  const store = await openArchived(createSimDisk(createRandom(1)), 16_384, 60);
  for (const each of [first, second]) await store.reportArchive({ ...each, height: 1 });
  expect(await readBlock(store, 2)).toBe(2);
  await store.reportArchive({ ...alive, height: 60 });
  await store.reportArchive({ ...(alive === first ? second : first), problem: "no store" });
  expect([store.history.has(2), store.history.unarchivedBytes]).toEqual([false, 0]);
});

test("one of two archivers cannot have blocks deleted early that the other lacks", async () => {
  const store = await openArchived(createSimDisk(createRandom(1)), 1 << 30, 30);
  await store.reportArchive({ ...second, height: 2 });
  await store.reportArchive({ ...first, hasSecond: false, height: 1e9, dropUpTo: 1e9 });
  expect(await readBlock(store, 3)).toBe(3);
  await store.reportArchive({ ...second, height: 30 });
  expect(store.history.bytes).toBe(0);
});

test("blocks that an archiver lacks stay beyond the bound, even on a full volume", async () => {
  const disk = createSimDisk(createRandom(1));
  const store = await openArchived(disk, 16_384, 60);
  await store.reportArchive({ ...report, height: 60 });
  expect(await readBlock(store, 1)).toBe(1);
  await store.reportArchive({ ...report, zone: "EU", height: 20 });
  expect([await readBlock(store, 19), await readBlock(store, 21)]).toEqual([undefined, 21]);
  expect(store.history.unarchivedBytes).toBeGreaterThan(16_384);
  const full = store.history.bytes;
  vi.spyOn(disk, "free").mockImplementation(async () => full - store.history.bytes);
  expect([await store.history.reclaimSpace(2_000), store.space.left, await readBlock(store, 21)]).toEqual([0, 0, 21]);
  await store.reportArchive({ ...report, zone: "EU", height: 29 });
  expect(await store.history.reclaimSpace(2_000)).toBeGreaterThanOrEqual(2_000);
  expect([await readBlock(store, 21), await readBlock(store, 30)]).toEqual([undefined, 30]);
});

test("an erasure deletes archived history, and outlasts a restart and a failing archiver", async () => {
  const disk = createSimDisk(createRandom(1));
  const store = await openArchived(disk, 1 << 30, 30);
  await store.reportArchive({ ...report, height: 30, dropUpTo: 5, erased: ["1970-01-01/QSWADEFFXXX"] });
  expect(await readBlock(store, 5)).toBe(5);
  await store.reportArchive({ ...report, zone: "EU", height: 30 });
  expect(store.history.bytes).toBe(0);
  await store.reportArchive({ ...report, problem: "no store" });
  disk.crash(createRandom(2));
  const { archive } = await openArchived(disk, 1 << 30);
  expect([archive.isErased("QSWADEFFXXX", 0), archive.isErased("QSWADEFFXXX", 86_400_000)]).toEqual([true, false]);
});

test("the highest archived block is remembered after an archive has lost its newest heads", async () => {
  const disk = createSimDisk(createRandom(1));
  const store = await openArchived(disk, 1 << 30);
  for (const height of [30, 20]) await store.reportArchive({ ...report, zones: [], height });
  disk.crash(createRandom(2));
  expect((await openArchived(disk, 1 << 30)).archive).toMatchObject({ height: 20, highest: 30 });
});

test("an erasure deletes the blocks that a new validator has backfilled", async () => {
  const store = await openArchived(createSimDisk(createRandom(1)), 1 << 30);
  const bytes = Uint8Array.of(1);
  await store.history.add(
    { height: 3, block: bytes, finalization: bytes, outcome: bytes },
    (async function* () {})(),
    -1,
  );
  await store.history.flush(-1);
  expect(store.history.has(3)).toBe(true);
  await store.reportArchive({ ...report, zones: [], height: 30, dropUpTo: 5 });
  expect(store.history.bytes).toBe(0);
});

test.each([1, -1] as const)("after an erasure, a flush loses no unsynced block of direction %i", async (step) => {
  const disk = createSimDisk(createRandom(1));
  const { history, reportArchive } = await openArchived(disk, 1 << 30);
  await reportArchive({ ...report, zones: [], height: 1, dropUpTo: 5 });
  const bytes = Uint8Array.of(1);
  await history.add({ height: 3, block: bytes, finalization: bytes, outcome: bytes }, (async function* () {})(), step);
  await history.flush(step === 1 ? -1 : 1);
  await history.flush(step);
  expect(history.has(3)).toBe(true);
  await reportArchive({ ...report, zones: [], height: 30, dropUpTo: 5 });
  expect([...disk.files().keys()].filter((path) => path.endsWith(".blocks"))).toEqual([]);
});

test("erased payloads leave a log whose segment never fills within three checkpoints", async () => {
  const store = unwrapStore(await openStore(createSimDisk(createRandom(1)), "/v", { ...small, segmentBytes: 1 << 26 }));
  for (let at = 1; at <= 40; at++) {
    await settle(store, at);
    if (at % 10 !== 0) continue;
    await prune(store, at);
    await store.reportArchive({ ...report, zones: [], height: at, dropUpTo: 10 });
  }
  expect(await store.privatePayload(digestOf("message 10"), height(10))).toBeUndefined();
  expect(await readBlock(store, 40)).toBe(40);
});
