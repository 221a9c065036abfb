/** Changes bytes under a running store: no read may be wrong, the scrubber must find them, and nothing else. */
import { expect, test } from "vitest";
import { createRandom } from "../../lib/random.ts";
import { epoch, height, view, zeroDigest } from "../../protocol/consensus/types.ts";
import { createSimDisk, type SimDisk } from "../simulator/ports/sim-disk.ts";
import { type Disk, DiskError } from "./disk-interface.ts";
import { readAt } from "./file-helpers.ts";
import { sliceBytes } from "./scrubber.ts";
import { corruptionOf, type StorageFault } from "./storage-errors.ts";
import { openStore, type StoreOptions } from "./store.ts";
import { bytesFrom, digestOf, finalEntry, testBlock, testCertificate, testOutcome, unwrapStore } from "./testing.ts";
import type { Entry, Store } from "./types.ts";

const blocks = 6;
const idsPerBlock = 40;
const noPause = async () => {};
const small = () => ({ segmentBytes: 4096, minFreeBytes: 0, idsInMemory: 64, random: bytesFrom(createRandom(1)) });

async function start(options: StoreOptions = {}, wrap = (disk: Disk) => disk) {
  const disk = createSimDisk(createRandom(1));
  const found: StorageFault[] = [];
  const onCorrupt = (fault: StorageFault) => void found.push(fault);
  const store = unwrapStore(await openStore(wrap(disk), "/v", { ...small(), onCorrupt, ...options }));
  return { disk, store, found };
}

const ballot = (at: number): Entry => ({
  kind: "ballot",
  ballot: { kind: "notarize", epoch: epoch(0), view: view(at), block: digestOf("block") },
});
const idOf = (at: number, n: number) => new Uint8Array(Uint32Array.of(at, n, 0, 0).buffer);

/** Stores and executes a block as a validator does, with a proven checkpoint at every second one. */
async function addBlock(store: Store, at: number, batchBytes = 301): Promise<void> {
  const digest = digestOf(`batch ${at}`);
  const block = testBlock(at, [digest]);
  const finalization = testCertificate("finalize", at, block.hash);
  await store.persist([
    { kind: "batch", digest, bytes: new Uint8Array(batchBytes).fill(at) },
    { kind: "private", message: digest, content: new Uint8Array(50).fill(at) },
    { kind: "block", block },
    ballot(at),
  ]);
  await store.persist([
    finalEntry(block),
    { kind: "outcome", height: height(at), bytes: testOutcome(at, [digest]) },
    { kind: "settled", height: height(at), finalization },
  ]);
  for (let n = 0; n < idsPerBlock; n++) store.ids.add(1, 2, idOf(at, n), 0, at, n);
  if (at % 2 === 1) return;
  const parts = [new Uint8Array(200).fill(at), new Uint8Array(200).fill(at + 100)];
  await store.saveCheckpoint({ height: height(at), root: zeroDigest, proof: { block, finalization }, parts });
}

async function startFilled() {
  const started = await start();
  for (let at = 1; at <= blocks; at++) await addBlock(started.store, at);
  return started;
}

/** Returns every way to read the store. */
function readsOf(store: Store): (() => unknown)[] {
  const heights = Array.from({ length: blocks }, (_, i) => height(i + 1));
  const exportCheckpoint = async (at: number) => {
    const held = (await store.holdCheckpoint(height(at)))!;
    held.release();
    return [
      held.checkpoint,
      await held.state.part(0),
      await held.state.part(1),
      await Array.fromAsync(held.ids.parts()),
    ];
  };
  return [
    ...heights.flatMap((at) => [
      () => store.batch(digestOf(`batch ${at}`)),
      () => store.privatePayload(digestOf(`batch ${at}`)),
      () => store.finalBlock(at),
      () => store.outcome(at),
      () => store.ids.find(1, 2, idOf(at, 0), 0),
      // True would execute a payment again.
      () => store.ids.add(1, 2, idOf(at, idsPerBlock - 1), 0, blocks + 1, 0),
    ]),
    () => exportCheckpoint(blocks - 2),
    () => exportCheckpoint(blocks),
  ];
}

const refused = "refused";
async function readEverything(store: Store): Promise<string[]> {
  const answers: string[] = [];
  const hex = (_: string, value: unknown) => (value instanceof Uint8Array ? Buffer.from(value).toString("hex") : value);
  for (const read of readsOf(store))
    answers.push(
      await Promise.try(read).then(
        (answer) => JSON.stringify([answer], hex),
        (error: unknown) => (corruptionOf(error) ? refused : Promise.reject(error)),
      ),
    );
  return answers;
}

const filesIn = (disk: SimDisk, folder: string) =>
  [...disk.files()].filter(([path]) => path.startsWith(`/v/${folder}/`));

/** Writes the bytes at the offset, and returns the function that undoes it. */
async function overwrite(disk: SimDisk, path: string, offset: number, bytes: Uint8Array) {
  const before = await readAt(disk, path, offset, bytes.length);
  const toggle = () => before.forEach((byte, i) => void disk.flip(path, offset + i, byte ^ bytes[i]!));
  toggle();
  return toggle;
}

/** Returns a function that checks a store with one damaged file, and resolves to whether any read was refused. */
async function createCheck({ store, found }: Awaited<ReturnType<typeof start>>) {
  const expected = await readEverything(store);
  expect(expected).not.toContain(refused);
  return async (path: string, offset: number): Promise<boolean> => {
    const where = `${path} at ${offset}`;
    found.length = 0;
    const answers = await readEverything(store);
    const wrong = answers.filter((answer, i) => answer !== refused && answer !== expected[i]);
    expect(wrong, where).toEqual([]);
    expect(found.length > 0, `reads report what they refuse: ${where}`).toBe(answers.includes(refused));
    found.length = 0;
    await store.scrub(noPause);
    expect(found, where).toMatchObject([{ kind: "corrupt", path }]);
    expect(found[0]!.offset, where).toBeLessThanOrEqual(offset);
    return answers.includes(refused);
  };
}

const folders = ["log", "checkpoints", "ids"];

test.each(folders)("a flipped bit anywhere in %s gives no wrong answer, and is found", async (folder) => {
  const running = await startFilled();
  const check = await createCheck(running);
  const draw = createRandom(2);
  const results: boolean[] = [];
  for (const [path, size] of filesIn(running.disk, folder))
    for (let offset = 0; offset < size; offset += 1 + Math.floor((draw() * size) / 60)) {
      const mask = 1 << Math.floor(draw() * 8);
      running.disk.flip(path, offset, mask);
      results.push(await check(path, offset));
      running.disk.flip(path, offset, mask);
    }
  expect(results.length).toBeGreaterThan(200);
  expect(results).toContain(true);
});

test.each(folders)("so are zeros, and the valid bytes of another file in %s", async (folder) => {
  const running = await startFilled();
  const { disk } = running;
  const check = await createCheck(running);
  const files = filesIn(disk, folder);
  const pieceBytes = folder === "ids" ? 4096 : 512;
  for (const [i, [path, size]] of files.entries())
    for (let offset = 0; offset < size; offset += pieceBytes) {
      const own = await readAt(disk, path, offset, pieceBytes);
      const other = await readAt(disk, files.at(i - 1)![0], offset, own.length);
      for (const bytes of [new Uint8Array(own.length), other]) {
        if (Buffer.compare(bytes, own.subarray(0, bytes.length)) === 0) continue;
        const undo = await overwrite(disk, path, offset, bytes);
        await check(path, offset + bytes.length);
        undo();
      }
    }
});

test("a valid record or part is not served from the place of another", async () => {
  const running = await startFilled();
  const check = await createCheck(running);
  const cases = [
    // Each begins with its length, which its checksum follows.
    { path: filesIn(running.disk, "log")[0]![0], length: 8 + 32 + 301, header: 16 },
    { path: filesIn(running.disk, "checkpoints")[0]![0], length: 200, header: 8 },
  ];
  for (const { path, length, header } of cases) {
    const bytes = Buffer.from(await readAt(running.disk, path, 0));
    const start = new Uint8Array(Uint32Array.of(length).buffer);
    const [from, to] = [bytes.indexOf(start), bytes.lastIndexOf(start)];
    expect(from).toBeLessThan(to);
    const undo = await overwrite(running.disk, path, to, bytes.subarray(from, from + header + length));
    expect(await check(path, to)).toBe(true);
    undo();
  }
});

test.each(folders)("a file of %s that is cut or removed is found", async (folder) => {
  const { disk, store, found } = await startFilled();
  const [path, size] = filesIn(disk, folder)[0]!;
  await (await disk.open(path, { create: false })).truncate(size - 1);
  await store.scrub(noPause);
  await disk.remove(path);
  await store.scrub(noPause);
  expect(found).toMatchObject([
    { kind: "corrupt", path },
    { kind: "missing", path },
  ]);
});

test("a signed ballot that turns into zeros is not taken for a torn write, once that was found", async () => {
  const { disk, store } = await start();
  await store.persist([ballot(1)]);
  const [path, size] = filesIn(disk, "log")[0]!;
  await overwrite(disk, path, 64, new Uint8Array(size - 64));
  expect(unwrapStore(await openStore(disk.copy(), "/v", small())).recovered.ballots).toEqual([]);
  await store.scrub(noPause);
  disk.crash(() => 0);
  expect(await openStore(disk, "/v", small())).toMatchObject({ fault: { kind: "corrupt", path } });
});

test("a damaged log takes ballots, although it cannot be pruned", async () => {
  const { disk, store, found } = await startFilled();
  const [path] = filesIn(disk, "log")[0]!;
  disk.flip(path, 200, 1);
  await store.prune(height(blocks));
  expect(found).toMatchObject([{ path }]);
  await store.persist([ballot(blocks + 1)]);
});

test("files that are written, replaced, merged and pruned meanwhile never seem damaged", async () => {
  const draw = createRandom(3);
  /** Waits for a random number of turns, so that the scrubber meets each step of the other work. */
  const dawdle = async () => {
    for (let turns = Math.floor(draw() ** 8 * 3_000); turns > 0; turns--) await null;
  };
  let vanished = 0;
  const slowToOpen = (disk: Disk): Disk => ({
    ...disk,
    open: async (path, options) => {
      await dawdle();
      if (!options.create && !(await disk.exists(path))) vanished++;
      return disk.open(path, options);
    },
  });
  const { disk, store, found } = await start({ paymentsPerDay: 1_000, batchGrace: 2 }, slowToOpen);
  let isWorking = true;
  async function work(): Promise<void> {
    for (let at = 1; at <= 300; at++) {
      // Only in a segment that has groups: the log writes the group again, and leaves junk behind.
      if (at % 7 === 0) disk.failsSync = (path) => path.endsWith(".log") && disk.files().get(path)! > 64;
      await addBlock(store, at);
      store.ids.forget(at - 80);
      if (at > 4) await store.prune(height(at - 4));
    }
  }
  const working = work().finally(() => {
    isWorking = false;
  });
  while (isWorking) expect(await store.scrub(dawdle)).toEqual([]);
  await working;
  expect(found).toEqual([]);
  expect(vanished).toBeGreaterThan(0);
});

test("a round reads a bounded amount, the next goes on, and a large log does not keep checkpoints waiting", async () => {
  let read = 0;
  const counting = (disk: Disk): Disk => ({
    ...disk,
    open: async (path, options) => {
      const file = await disk.open(path, options);
      const count = (bytes: Uint8Array) => {
        read += bytes.length;
        return bytes;
      };
      return { ...file, read: (offset, length) => file.read(offset, length).then(count) };
    },
  });
  const { disk, store, found } = await start({ segmentBytes: 4 << 20 }, counting);
  for (let at = 1; at <= 20; at++) await addBlock(store, at, 4 * sliceBytes);
  const [oldest, checkpoint] = [filesIn(disk, "log")[0]!, filesIn(disk, "checkpoints")[0]!];
  for (const [path, size] of [oldest, checkpoint]) disk.flip(path, size - 20, 1);
  read = 0;
  await store.scrub(noPause);
  expect(read).toBeLessThan(5 * sliceBytes);
  expect(found).toMatchObject([{ path: checkpoint[0] }]);
  // Each of the log's 20 groups has four slices, and one more is read to learn its length.
  for (let round = 0; round < 110; round++) await store.scrub(noPause);
  expect(found.map(({ path }) => path)).toContain(oldest[0]);
});

test("damage is found in a slice that was good in an earlier pass", async () => {
  const { disk, store, found } = await start({ segmentBytes: 4 << 20 });
  for (let at = 1; at <= 6; at++) await addBlock(store, at, sliceBytes / 2);
  const scrubAll = async () => {
    for (let round = 0; round < 5; round++) await store.scrub(noPause);
  };
  await scrubAll();
  expect(found).toEqual([]);
  const [path] = filesIn(disk, "log")[0]!;
  disk.flip(path, sliceBytes, 1);
  await scrubAll();
  expect(found[0]).toMatchObject({ path });
});

test("a disk that fails to read is not corrupt, and not healthy either", async () => {
  let fails = false;
  const failing = (disk: Disk): Disk => ({
    ...disk,
    open: (path, options) =>
      fails ? Promise.reject(new DiskError("input-output", path, "EIO")) : disk.open(path, options),
  });
  const { store, found } = await start({}, failing);
  fails = true;
  expect(await store.scrub(noPause)).toMatchObject([{ kind: "input-output" }]);
  expect(found).toEqual([]);
});
