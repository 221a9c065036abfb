import { expect, test } from "vitest";
import { createRandom } from "../../lib/random.ts";
import { sealBlock } from "../../protocol/codec/block.ts";
import { type Block, type Digest, epoch, height, view, zeroDigest } from "../../protocol/consensus/types.ts";
import { createSimDisk, type SimDisk } from "../simulator/ports/sim-disk.ts";
import { StorageFaultError } from "./storage-errors.ts";
import { openStore } from "./store.ts";
import { bytesFrom, digestOf, finalEntry, testBlock, testCertificate, unwrapStore } from "./testing.ts";
import type { Entry, Store } from "./types.ts";

const smallOptions = (seed: number) => ({
  segmentBytes: 4096,
  minFreeBytes: 0,
  batchGrace: 2,
  idsInMemory: 64,
  random: bytesFrom(createRandom(seed)),
});

function ballot(at: number): Entry {
  return { kind: "ballot", ballot: { kind: "notarize", epoch: epoch(0), view: view(at), block: digestOf(`b${at}`) } };
}

function batch(name: string, length: number): Extract<Entry, { kind: "batch" }> {
  const bytes = bytesFrom(createRandom(length + name.length))(length);
  return { kind: "batch", digest: digestOf(name), bytes };
}

async function reopen(disk: SimDisk, seed: number): Promise<Store> {
  return unwrapStore(await openStore(disk, "/v", smallOptions(seed)));
}

async function openFresh(seed: number) {
  const disk = createSimDisk(createRandom(seed));
  return { disk, store: await reopen(disk, seed) };
}

const saveUnproven = (store: Store, at: number) =>
  store.saveCheckpoint({ height: height(at), root: zeroDigest, proof: undefined, parts: [new Uint8Array(100)] });

test("what was persisted is there after a power cut", async () => {
  const { disk, store } = await openFresh(1);
  const carried = batch("one", 700);
  const block = testBlock(1, [carried.digest]);
  const next = testBlock(2);
  await store.persist([carried, { kind: "private", message: digestOf("m"), content: Buffer.from("a name") }]);
  store.keep({ kind: "certificate", certificate: testCertificate("notarize", 1, block.hash) });
  await store.persist([
    { kind: "block", block },
    ballot(1),
    { kind: "proposal", proposal: { block, finalization: undefined } },
  ]);
  const finalization = testCertificate("finalize", 1, block.hash);
  await store.persist([
    { kind: "final", height: height(1), hash: block.hash, finalization },
    { kind: "block", block: next },
    ballot(2),
    { kind: "outcome", height: height(1), bytes: Uint8Array.of(1, 2) },
    { kind: "settled", height: height(1), finalization },
  ]);
  disk.crash(createRandom(2));

  const again = await reopen(disk, 2);
  expect(again.recovered).toMatchObject({
    ballots: [{ view: 1 }, { view: 2 }],
    proposals: [{ block }],
    certificates: [{ kind: "notarize", view: 1 }],
    blocks: [next],
    finalized: { block, finalization },
    settled: { height: 1, finalization },
    batches: [],
    checkpoint: undefined,
  });
  expect(await again.batch(carried.digest)).toEqual(Buffer.from(carried.bytes));
  expect(Buffer.from((await again.privatePayload(digestOf("m")))!).toString()).toBe("a name");
  expect(await again.finalBlock(height(1))).toEqual({ block, finalization });
  expect(await again.outcome(height(1))).toEqual(Buffer.of(1, 2));
  expect(again.lowestHeight).toBe(1);
});

test("long and short batches of one commit are there as they came", async () => {
  const disk = createSimDisk(createRandom(1));
  const batches = [9_001, 10, 4_096, 4_095].map((length) => batch(`${length} bytes`, length));
  await (await reopen(disk, 1)).persist(batches);
  disk.crash(createRandom(2));
  const again = await reopen(disk, 2);
  for (const { digest, bytes } of batches) expect(await again.batch(digest)).toEqual(Buffer.from(bytes));
});

test("concurrent persists share a sync", async () => {
  const { disk, store } = await openFresh(3);
  await store.persist([ballot(1)]);
  const before = disk.operations;
  await Promise.all([ballot(2), ballot(3), ballot(4)].map((entry) => store.persist([entry])));
  expect(disk.operations - before).toBe(2);
});

test("a checkpoint that a power cut kept from being removed is gone, for its ids are", async () => {
  const { disk, store } = await openFresh(14);
  const kept = async (at: Store) => {
    const held = await Promise.all([1, 2, 3].map((each) => at.holdCheckpoint(height(each))));
    return Promise.all(held.map(async (each) => each && (await Array.fromAsync(each.ids.parts()))[0]!.length / 28));
  };
  const id = new Uint8Array(16);
  for (const at of [1, 2, 3]) {
    const proof = { block: testBlock(at), finalization: testCertificate("finalize", at, testBlock(at).hash) };
    store.ids.add(1, 1, id.fill(at), 0, at, 0);
    // The first checkpoint stays because it is still being read. After a crash it would stay as well.
    await store.saveCheckpoint({ height: height(at), root: zeroDigest, proof, parts: [id.slice()] });
    if (at === 1) await store.holdCheckpoint(height(1));
  }
  expect(await kept(store)).toEqual([1, 2, 3]);
  disk.crash(createRandom(15));
  expect(await kept(await reopen(disk, 15))).toEqual([undefined, 2, 3]);
});

test("a vote waits for at most one large write", async () => {
  const store = await reopen(createSimDisk(createRandom(3)), 3);
  const done: string[] = [];
  const persist = (name: string, entry: Entry) => store.persist([entry]).then(() => done.push(name));
  const files = ["one", "two", "three"].map((name) => persist(name, batch(name, 1_100_000)));
  await Promise.all([...files, persist("a vote", ballot(1))]);
  expect(done).toEqual(["one", "a vote", "two", "three"]);
});

test("private payloads are sealed at rest", async () => {
  const { disk, store } = await openFresh(4);
  await store.persist([{ kind: "private", message: digestOf("m"), content: Buffer.from("Erika Mustermann") }]);
  for (const [path, size] of disk.files()) {
    const file = await disk.open(path, { create: false });
    expect(Buffer.from(await file.read(0, size)).includes("Mustermann")).toBe(false);
  }
});

test.each(["no-space", "input-output"] as const)(
  "%s rejects by name, and the store goes on once the disk does",
  async (kind) => {
    const { disk, store } = await openFresh(5);
    await store.persist([ballot(1)]);
    disk.failing = kind;
    const failed = await store.persist([batch("lost", 900)]).catch((error: unknown) => error);
    expect(failed).toBeInstanceOf(StorageFaultError);
    expect(failed).toMatchObject({ fault: { kind } });
    store.keep(ballot(2));
    expect(store.hasBatch(digestOf("lost"))).toBe(false);
    expect(await store.probe()).toBe(false);
    disk.failing = undefined;
    expect(await store.probe()).toBe(true);
    await store.persist([ballot(3)]);
    disk.crash(createRandom(6));
    expect((await reopen(disk, 6)).recovered.ballots.map((b) => b.view)).toEqual([1, 2, 3]);
  },
);

test("probes cut off nothing that is being written", async () => {
  const { disk, store } = await openFresh(15);
  const views = Array.from({ length: 40 }, (_, i) => i + 1);
  // A probe and a write take different numbers of steps, so that they meet at every point.
  const probing = (async () => {
    for (const _ of views) await store.probe();
  })();
  for (const at of views) await store.persist([ballot(at)]);
  await probing;
  disk.crash(createRandom(16));
  expect((await reopen(disk, 16)).recovered.ballots.map((b) => b.view)).toEqual(views);
});

test("after a failed sync the group goes to a new segment, since its pages cannot be trusted", async () => {
  const { disk, store } = await openFresh(7);
  await store.persist([ballot(1)]);
  disk.failsSync = () => true;
  await store.persist([ballot(2)]);
  await store.persist([ballot(3)]);
  expect([...disk.files().keys()].filter((name) => name.endsWith(".log"))).toHaveLength(2);
  disk.crash(createRandom(8));
  expect((await reopen(disk, 8)).recovered.ballots.map((b) => b.view)).toEqual([1, 2, 3]);
});

test("a removed or stale log is reported", async () => {
  const { disk, store } = await openFresh(9);
  await store.persist([ballot(1)]);
  const old = disk.copy();
  await store.persist([batch("big", 4000)]);
  await store.persist([ballot(2)]);
  expect(store.checkVolume()).toBeUndefined();

  const expectFault = async (damaged: SimDisk, fault: object) =>
    expect(await openStore(damaged, "/v", smallOptions(1))).toMatchObject({ kind: "fault", fault });

  const gone = disk.copy();
  for (const name of [...gone.files().keys()]) if (name.startsWith("/v/log/")) await gone.remove(name);
  await expectFault(gone, { kind: "missing" });

  const cut = disk.copy();
  await cut.remove("/v/log/0000000003.log");
  await expectFault(cut, { kind: "older-than-boot-marker" });

  const middle = disk.copy();
  await middle.remove("/v/log/0000000002.log");
  await expectFault(middle, { kind: "missing", path: "/v/log/0000000002.log" });

  // An old copy of the log is opened with today's boot marker.
  const marker = await disk.open("/v/boot", { create: false });
  const stale = await old.open("/v/boot", { create: false });
  await stale.truncate(0);
  await stale.append([await marker.read(0, 100)]);
  await expectFault(old, { kind: "older-than-boot-marker" });

  await disk.remove("/v/log/0000000003.log");
  expect(store.checkVolume()).toMatchObject({ kind: "missing" });
  await expect(store.persist([ballot(9)])).rejects.toMatchObject({ fault: { kind: "missing" } });
});

/** Returns everything that a reader can learn from a store, for comparison. */
async function dumpStore(store: Store, batches: readonly Digest[], heights: number): Promise<unknown> {
  const finals = [];
  for (let at = 1; at <= heights; at++)
    finals.push(await store.finalBlock(height(at)), await store.outcome(height(at)));
  const contents = [];
  for (const at of batches) contents.push(await store.batch(at));
  const ids = [];
  const id = new Uint8Array(16);
  for (let n = 0; n < 200; n++) {
    id[0] = n;
    ids.push(store.ids.find(1, 2, id, 0));
  }
  return { recovered: store.recovered, lowest: store.lowestHeight, finals, contents, ids };
}

test("a flipped byte anywhere is reported, or changes nothing", async () => {
  const { disk, store } = await openFresh(10);
  const batches: Digest[] = [];
  for (let at = 1; at <= 6; at++) {
    const carried = batch(`batch ${at}`, 100 * at * at);
    batches.push(carried.digest);
    const block = testBlock(at, [carried.digest]);
    await store.persist([carried, { kind: "block", block }, ballot(at)]);
    const finalization = testCertificate("finalize", at, block.hash);
    await store.persist([finalEntry(block), { kind: "outcome", height: height(at), bytes: new Uint8Array(600) }]);
    const id = new Uint8Array(16);
    for (let n = 0; n < 30; n++) {
      id[0] = at * 30 + n;
      store.ids.add(1, 2, id, 0, at, n);
    }
    if (at !== 4) continue;
    const parts = [Uint8Array.of(1), new Uint8Array(900)];
    await store.saveCheckpoint({ height: height(4), root: zeroDigest, proof: { block, finalization }, parts });
  }
  const clean = disk.copy();
  const expected = await dumpStore(unwrapStore(await openStore(clean, "/v", smallOptions(11))), batches, 6);
  let faults = 0;
  let tries = 0;
  const draw = createRandom(12);
  for (const [path, size] of disk.files()) {
    for (let offset = 0; offset < size; offset += size > 600 ? 1 + Math.floor(draw() * 24) : 1) {
      const damaged = disk.copy();
      damaged.flip(path, offset, tries % 2 === 0 ? 1 << Math.floor(draw() * 8) : 1 + Math.floor(draw() * 255));
      tries++;
      const opening = await openStore(damaged, "/v", smallOptions(13));
      if (opening.kind === "fault") {
        faults++;
        expect(opening.fault.kind, `${path} at ${offset}`).toBe("corrupt");
        continue;
      }
      const found = await dumpStore(opening.store, batches, 6);
      expect(found, `${path} at ${offset}`).toEqual(expected);
    }
  }
  expect(tries).toBeGreaterThan(700);
  expect(faults / tries).toBeGreaterThan(0.5);
});

test("random work, cut at any operation: all that persist promised is there, in order, and nothing else", async () => {
  for (let seed = 1; seed <= 300; seed++) {
    const draw = createRandom(seed);
    const disk = createSimDisk(draw);
    const promised: number[] = [];
    const attempted = new Set<number>();
    const stored = new Map<Digest, Uint8Array>();
    const expectRecovered = ({ recovered }: Store) => {
      const views = recovered.ballots.map((b) => b.view as number);
      const durable = views.filter((n) => promised.includes(n));
      const neverWritten = views.filter((n) => !attempted.has(n));
      expect({ durable, neverWritten }, `seed ${seed}`).toEqual({ durable: promised, neverWritten: [] });
    };
    let at = 0;
    for (let life = 0; life < 3; life++) {
      // The power cut sometimes comes during the opening itself.
      disk.stopAt = disk.operations + 1 + Math.floor(draw() * (draw() < 0.3 ? 8 : 60));
      const opening = await openStore(disk, "/v", smallOptions(seed * 7 + life));
      if (opening.kind === "ok") {
        expectRecovered(opening.store);
        for (const [digest, bytes] of stored)
          expect(Buffer.from((await opening.store.batch(digest).catch(() => bytes))!).equals(bytes)).toBe(true);
        const calls: Promise<unknown>[] = [];
        for (let i = 0; i < 12; i++) {
          const n = ++at;
          attempted.add(n);
          const carried = batch(`s${seed}n${n}`, Math.floor(draw() * 1500));
          const done = opening.store.persist(draw() < 0.5 ? [ballot(n), carried] : [ballot(n)]).then(
            () => {
              promised.push(n);
              if (opening.store.hasBatch(carried.digest)) stored.set(carried.digest, carried.bytes);
            },
            () => {},
          );
          calls.push(done);
          if (draw() < 0.5) await done;
        }
        await Promise.all(calls);
      } else {
        // Only the power cut may make an opening fail.
        expect(disk.operations, `seed ${seed}: ${JSON.stringify(opening.fault)}`).toBeGreaterThanOrEqual(disk.stopAt);
      }
      disk.crash(draw);
    }
    expectRecovered(await reopen(disk, seed));
  }
});

test("pruning bounds the disk, keeps what is needed, and survives a restart", async () => {
  const disk = createSimDisk(createRandom(20));
  let store = await reopen(disk, 20);
  const early = batch("waits for long", 300);
  await store.persist([
    early,
    { kind: "settled", height: height(0), finalization: testCertificate("finalize", 1, zeroDigest) },
  ]);
  const id = new Uint8Array(16);
  let highest = 0;
  for (let at = 1; at <= 200; at++) {
    const carried = batch(`batch ${at}`, 500);
    const block = testBlock(at, [carried.digest]);
    await store.persist([
      carried,
      { kind: "block", block },
      ballot(at),
      { kind: "private", message: digestOf(`p${at}`), content: carried.bytes },
    ]);
    await store.persist([finalEntry(block)]);
    new DataView(id.buffer).setUint32(0, at);
    store.ids.add(1, 1, id, 0, at, 0);
    if (at % 10 === 0) {
      await saveUnproven(store, at);
      store.ids.forget(at - 50);
      await store.ids.flush();
      await store.ids.merge();
      await store.prune(height(at - 10));
      highest = Math.max(highest, disk.used);
    }
    if (at % 60 === 0) {
      disk.crash(createRandom(at));
      store = await reopen(disk, at);
    }
  }
  expect(highest).toBeLessThan(120_000);
  expect(store.hasBatch(early.digest)).toBe(false);
  expect(store.lowestHeight).toBeLessThanOrEqual(190);
  expect(store.lowestHeight).toBeGreaterThan(150);
  disk.crash(createRandom(21));
  const again = await reopen(disk, 21);
  expect(again.lowestHeight).toBe(store.lowestHeight);
  expect(again.recovered.settled?.height).toBe(0);
  for (let at = 190; at <= 200; at++) {
    expect((await again.finalBlock(height(at)))?.block.header.height).toBe(at);
    expect(again.hasBatch(digestOf(`batch ${at}`))).toBe(true);
    expect(await again.privatePayload(digestOf(`p${at}`))).toBeDefined();
  }
});

test("the empty blocks behind an epoch's last one stay while it may be asked for: their finalization is its own", async () => {
  const store = await reopen(createSimDisk(createRandom(22)), 22);
  const closingBlock = (at: number, parent: Digest) => {
    const { header, body } = testBlock(at);
    return sealBlock({ ...header, height: height(2), parent, closing: true }, body, undefined);
  };
  const first = testBlock(1);
  const closing = closingBlock(2, first.hash);
  const carrier = closingBlock(3, closing.hash);
  const finalOf = (block: Block, by = block): Entry[] => [{ kind: "block", block }, finalEntry(block, by)];
  const fill = async () => {
    for (let i = 0; i < 10; i++)
      await store.persist([{ kind: "outcome", height: height(1), bytes: new Uint8Array(1_000) }]);
  };
  await fill();
  await store.persist([...finalOf(first), { kind: "block", block: carrier }, ...finalOf(closing, carrier)]);
  await saveUnproven(store, 2);
  await fill();
  await store.prune(height(2));
  expect(await store.block(first.hash)).toBeUndefined();
  expect(await store.block(carrier.hash)).toEqual(carrier);
  await store.persist([...finalOf(testBlock(3)), ...finalOf(testBlock(4))]);
  await saveUnproven(store, 4);
  await fill();
  await store.prune(height(4));
  expect(await store.block(carrier.hash)).toBeUndefined();
});
