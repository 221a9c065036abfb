import { expect, test } from "vitest";
import { runToCompletion } from "../../../lib/async/cooperative-scheduler.ts";
import { createRandom } from "../../../lib/random.ts";
import { unwrap } from "../../../protocol/codec/testing/unwrap.ts";
import { openLedger } from "../../../protocol/ledger/block-execution.ts";
import { decodeSnapshot } from "../../../protocol/ledger/snapshot-codec.ts";
import { dateAt } from "../../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { batchOf, message, type TestChain, testChain } from "../../../protocol/ledger/testing/chain.ts";
import { createSimDisk } from "../../simulator/ports/sim-disk.ts";
import type { Disk, DiskFile } from "../disk-interface.ts";
import { bytesFrom } from "../testing.ts";
import { suspectMarker } from "./file-tracker.ts";
import { type DurableRememberedIds, openRememberedIds } from "./remembered-ids.ts";

const options = { random: bytesFrom(createRandom(1)), idsInMemory: 64 };

function idOf(n: number): Uint8Array {
  const id = new Uint8Array(24);
  new DataView(id.buffer).setUint32(5, n);
  return id;
}

const detailOf = (n: number) => (n * 839) % 2 ** 22;

function add(ids: DurableRememberedIds, n: number, at: number): boolean {
  return ids.add(1, n % 7, idOf(n), 3, at, n % 1000, detailOf(n));
}

function find(ids: DurableRememberedIds, n: number) {
  return ids.find(1, n % 7, idOf(n), 3);
}

test("every id is executed once, whatever capacity, flushes, merges, forgetting and restarts do in between", async () => {
  for (let seed = 1; seed <= 12; seed++) {
    const draw = createRandom(seed);
    const disk = createSimDisk(draw);
    // Each start declares another capacity, from a fraction of the ids to far more.
    const sized = () => ({ ...options, idsInMemory: 2 ** (seed % 7), paymentsPerDay: Math.floor(30_000 ** draw()) });
    let ids = await openRememberedIds(disk, "/k", sized());
    let model = new Map<number, number>();
    let saved: { readonly manifest: Uint8Array; readonly model: typeof model; readonly at: number } | undefined;
    let forgotten = 0;
    let forgottenThen = 0;
    // Heights pass 2^31, 2^32 and 3 · 2^31 on the way.
    let at = Math.max(1, (seed % 4) * 2 ** 31 - 7 * seed);
    for (let block = 0; block < 120; block++, at++) {
      for (let i = Math.floor(draw() * 150); i > 0; i--) {
        const n = Math.floor(draw() * 20_000);
        const isKnown = (model.get(n) ?? 0) > forgotten;
        expect(add(ids, n, at), `seed ${seed}, id ${n}`).toBe(!isKnown);
        if (!isKnown) model.set(n, at);
      }
      if (ids.needsFlush) await ids.flush().then(ids.merge);
      if (block % 17 === 16) {
        // Execution may already be ahead of the checkpoint's height, as in the driver.
        const height = at - Math.floor(draw() * 2);
        const manifest = await ids.checkpoint(height);
        if (saved) await ids.release(saved.at);
        saved = { manifest, model: new Map([...model].filter(([, h]) => h <= height)), at: height };
        forgottenThen = forgotten;
      }
      if (block % 29 === 28) {
        forgotten = Math.max(0, at - 40);
        ids.forget(forgotten);
      }
      if (block % 43 === 42 && saved) {
        disk.crash(draw);
        ids = await openRememberedIds(disk, "/k", sized());
        await ids.restore(saved.manifest);
        await ids.sweep();
        model = new Map(saved.model);
        at = saved.at;
        forgotten = forgottenThen;
        ids.forget(forgotten);
      }
    }
    for (const [n, height] of model) {
      expect(find(ids, n)).toEqual(
        height > forgotten ? { height, position: n % 1000, detail: detailOf(n) } : undefined,
      );
    }
    for (let n = 20_000; n < 21_000; n++) expect(find(ids, n)).toBeUndefined();
  }
});

/** Returns a message that the bank names "salaries" each time. It expires one minute after the block at this height. */
function salaries(chain: TestChain, id: number, height: number) {
  const expiry = chain.genesis.time + (height + 1) * 60_000;
  return batchOf(message(chain, "salaries", [{ id, valueDate: dateAt(expiry) }], { expiry }));
}

test("a message id can be used again once the window has passed, even before its file is deleted", async () => {
  const ids = await openRememberedIds(createSimDisk(createRandom(2)), "/k", options);
  const chain = testChain({}, { ids });
  const pay = (id: number) => {
    const { messages } = chain.execute([salaries(chain, id, chain.ledger.executed.height + 1)]);
    return messages.map((message) => message.settled);
  };
  const first = pay(1);
  while (chain.ledger.forgotten === 0) chain.execute([]);
  const second = pay(2);
  await ids.checkpoint(chain.ledger.executed.height);
  expect([first, second, pay(3)]).toEqual([[1], [1], []]);
});

test("a member that has restarted executes messages from before the window like the others", async () => {
  const disk = createSimDisk(createRandom(2));
  const ids = await openRememberedIds(disk, "/k", options);
  const chain = testChain({}, { ids });
  const old = salaries(chain, 1, 1);
  chain.execute([old]);
  while (chain.ledger.executed.height < 4_090) chain.execute([]);
  await ids.checkpoint(4_090);
  while (chain.ledger.forgotten === 0) chain.execute([]);
  const { height } = chain.ledger.executed;
  const manifest = await ids.checkpoint(height);

  const copy = await openRememberedIds(disk, "/k", options);
  await copy.restore(manifest);
  const content = unwrap(decodeSnapshot(chain.ledger.snapshot()));
  const crypto = {
    verifyEd25519: () => true,
    verifySignature: () => true,
    verifyBls: () => true,
    provesPossession: () => true,
  };
  const restarted = openLedger({ genesis: chain.genesis, chainId: chain.chainId, ids: copy, crypto }, content);
  // A Byzantine leader orders the old message again, then its bank reuses the message id.
  for (const [batch, settled] of [
    [old, 0],
    [salaries(chain, 2, height + 2), 1],
  ] as const) {
    const { root } = chain.execute([batch]);
    restarted.begin(chain.blocks.at(-1)!);
    runToCompletion(restarted.apply(batch, () => true));
    expect(restarted.end()).toMatchObject({ root, messages: [{ settled }] });
  }
});

/** Stages a checkpoint's ids as certified, and adopts them twice, as after a fault. */
async function transfer(from: DurableRememberedIds, { staged }: DurableRememberedIds, above: number, height: number) {
  await staged.begin({ above, height, forgotten: above, window: 0 });
  await staged.add((await from.export(height)!.read({ above, skip: 0 }, height))!, height);
  await staged.adopt();
  await staged.adopt();
  await staged.end();
}

test("a peer's ids replace those of the same name that it has forgotten", async () => {
  const here = await openRememberedIds(createSimDisk(createRandom(4)), "/k", options);
  const there = await openRememberedIds(createSimDisk(createRandom(5)), "/k", options);
  for (const ids of [here, there]) add(ids, 1, 1);
  here.forget(2);
  add(here, 1, 3);
  await here.checkpoint(3);
  await transfer(here, there, 2, 3);
  there.forget(2);
  expect([find(there, 1), there.size]).toEqual([{ height: 3, position: 1, detail: detailOf(1) }, 2]);
});

test("ids that come while the table is written are kept, however many they are", async () => {
  for (const during of [1, 40, 300]) {
    const disk = createSimDisk(createRandom(during));
    let meanwhile = () => {};
    const open: Disk["open"] = (...given) => {
      meanwhile();
      return disk.open(...given);
    };
    const ids = await openRememberedIds({ ...disk, open }, "/k", options);
    const all = Array.from({ length: 50 + during }, (_, n) => n);
    for (const n of all.slice(0, 50)) add(ids, n, 1);
    meanwhile = () => {
      for (const n of all.slice(50)) add(ids, n, 2);
    };
    await ids.checkpoint(1);
    expect(all.map((n) => find(ids, n)?.height)).toEqual(all.map((n) => (n < 50 ? 1 : 2)));
    expect(ids.size).toBe(all.length);
  }
});

test("the ids of a column are added and found like single ones, wherever they are and in any order", async () => {
  const draw = createRandom(2);
  const disk = createSimDisk(draw);
  const ids = await openRememberedIds(disk, "/k", options);
  const model = new Map<number, number>();
  for (let at = 1; at <= 60; at++) {
    const numbers = Array.from({ length: 1 + Math.floor(draw() * 600) }, () => Math.floor(draw() * 20_000));
    const source = new Uint8Array(40 * numbers.length);
    for (const [i, n] of numbers.entries()) source.set(idOf(n).subarray(3, 19), 8 + 40 * i);
    const institutions = Uint32Array.from(numbers, (n) => n % 7);
    const column = ids.column?.({ kind: 1, institutions, source, offset: 8, stride: 40 });
    for (let i = numbers.length - 1; i >= 0; i--) {
      const n = numbers[i]!;
      expect(column?.find(i)?.height).toBe(model.get(n));
      if (draw() < 0.5) continue;
      if (draw() < 0.5) expect(add(ids, n, at)).toBe(!model.has(n));
      else if (!model.has(n)) column?.insert(i, at, n % 1000, detailOf(n));
      if (!model.has(n)) model.set(n, at);
    }
    if (ids.needsFlush) await ids.flush().then(ids.merge);
  }
  for (const [n, height] of model) expect(find(ids, n)).toEqual({ height, position: n % 1000, detail: detailOf(n) });
});

test("a column may name institutions that no id can have, as long as nothing is added for them", async () => {
  const ids = await openRememberedIds(createSimDisk(createRandom(8)), "/k", options);
  expect(ids.add(0x81, 5, idOf(1), 3, 1, 0)).toBe(true);
  // Without a check, the lowest bit of the kind would come from the institution.
  const institutions = Uint32Array.of(0x1000005);
  const column = ids.column?.({ kind: 0x80, institutions, source: idOf(1), offset: 3, stride: 24 });
  expect(column?.find(0)).toBeUndefined();
  expect(() => column?.insert(0, 1, 0, 0)).toThrow(RangeError);
});

test("unreferenced files are removed, and pruning bounds the disk", async () => {
  const disk = createSimDisk(createRandom(3));
  const ids = await openRememberedIds(disk, "/k", options);
  let peakBytes = 0;
  for (let at = 1; at <= 400; at++) {
    for (let i = 0; i < 64; i++) expect(add(ids, at * 64 + i, at)).toBe(true);
    await ids.flush().then(ids.merge);
    if (at % 20 === 0) {
      await ids.checkpoint(at);
      await ids.release(at - 20);
      ids.forget(at - 50);
    }
    peakBytes = Math.max(peakBytes, disk.used);
  }
  expect(ids.size).toBeLessThan(64 * 120);
  expect(peakBytes).toBeLessThan(200 * 2 * 4096);
});

test("however many ids come and go, looking up a new one seldom reads a file", async () => {
  const disk = createSimDisk(createRandom(11));
  let reads = 0;
  const counting: Disk = {
    ...disk,
    open: async (path, how) => {
      const file = await disk.open(path, how);
      const readSync: DiskFile["readSync"] = (offset, into) => {
        reads += 1;
        return file.readSync(offset, into);
      };
      return { ...file, readSync };
    },
  };
  const ids = await openRememberedIds(counting, "/k", options);
  // The table is written with each checkpoint before it is full, as on a quiet chain.
  for (let at = 1; at <= 300; at++) {
    for (let i = 0; i < 60; i++) add(ids, 60 * at + i, at);
    ids.forget(at - 14);
    await ids.checkpoint(at);
    await ids.release(at - 1);
  }
  reads = 0;
  for (let n = 100_000; n < 101_000; n++) expect(find(ids, n)).toBeUndefined();
  expect(reads).toBeLessThan(20);
});

test("one table of at most 2.6 bytes per id holds the declared capacity, window after window", async () => {
  const sized = { ...options, idsInMemory: 1 << 11, paymentsPerDay: 8_000 };
  const ids = await openRememberedIds(createSimDisk(createRandom(1)), "/k", sized);
  const [blocks, perBlock] = [200, ids.capacity / 200];
  const sizes = new Set<number>();
  for (let at = 1; at <= 3 * blocks; at++) {
    ids.forget(at - blocks);
    for (let i = 0; i < perBlock; i++) add(ids, at * perBlock + i, at);
    await ids.checkpoint(at);
    await ids.release(at - 1);
    sizes.add(ids.tableBytes);
  }
  expect(sizes.size).toBe(1);
  expect(ids.tableBytes).toBeLessThan(2.6 * ids.capacity);
  for (let n = perBlock; n < 3 * ids.capacity; n += 101)
    expect(find(ids, n) !== undefined).toBe(n >= (2 * blocks + 1) * perBlock);
});

test("a quiet chain has few files, though each checkpoint writes one", async () => {
  const disk = createSimDisk(createRandom(12));
  const ids = await openRememberedIds(disk, "/k", options);
  for (let at = 1; at <= 200; at++) {
    add(ids, at, at);
    await ids.checkpoint(at);
    await ids.release(at - 1);
  }
  expect(disk.files().size).toBeLessThan(50);
  for (let at = 1; at <= 200; at++) expect(find(ids, at)?.height).toBe(at);
});

test("a checkpoint's ids travel to a peer in parts, without those of later blocks", async () => {
  const here = await openRememberedIds(createSimDisk(createRandom(4)), "/k", options);
  for (let n = 0; n < 5_000; n++) {
    add(here, n, 1 + Math.floor(n / 1000));
    if (here.needsFlush) await here.flush().then(here.merge);
  }
  await here.checkpoint(3);
  const there = await openRememberedIds(createSimDisk(createRandom(5)), "/k", options);
  await transfer(here, there, 0, 3);
  for (let n = 0; n < 5_000; n++) expect(find(there, n) !== undefined).toBe(n < 3_000);
  expect(await here.export(3)?.read({ above: 0, skip: 0 }, 4)).toBeUndefined();
  expect(here.export(2)).toBeUndefined();
});

test("a lookup reports the damaged page that it reads", async () => {
  const disk = createSimDisk(createRandom(6));
  const ids = await openRememberedIds(disk, "/k", options);
  for (let n = 0; n < 64; n++) add(ids, n, 1);
  await ids.flush().then(ids.merge);
  const [path] = disk.files().keys();
  disk.flip(path!, 100, 4);
  expect(() => find(ids, 1)).toThrow(
    expect.objectContaining({ fault: { kind: "corrupt", path, offset: 0, message: expect.any(String) } }),
  );
});

test("damage among old ids that ended the process is named by the next start", async () => {
  const disk = createSimDisk(createRandom(6));
  const open = () => openRememberedIds(disk, "/k", { ...options, idsInMemory: 1 });
  const ids = await open();
  for (let n = 0; n < 64; n++) add(ids, n, 1);
  const manifest = await ids.checkpoint(1);
  const [path] = disk.files().keys();
  disk.flip(path!, 100, 4);
  const restarted = await open();
  const marker = await restarted.restore(manifest).then(() => Promise.try(find, restarted, 1).catch(suspectMarker));
  await disk.open(String(marker), { create: true });
  await expect((await open()).restore(manifest)).rejects.toMatchObject({ fault: { kind: "corrupt", path } });
});

test("a damaged file that cannot be merged does not keep new ids from the disk", async () => {
  const disk = createSimDisk(createRandom(10));
  const ids = await openRememberedIds(disk, "/k", { ...options, paymentsPerDay: 1_000 });
  for (let n = 0; n < 960; n++) {
    add(ids, n, 1);
    // The last flush closes a run, whose files are merged.
    if (n === 959) disk.flip(disk.files().keys().next().value!, 100, 4);
    if (ids.needsFlush) await ids.flush().then(ids.merge);
  }
  expect(ids.needsFlush).toBe(false);
});

test("a full disk keeps the ids in memory until it has room", async () => {
  const disk = createSimDisk(createRandom(7));
  const ids = await openRememberedIds(disk, "/k", options);
  for (let n = 0; n < 100; n++) add(ids, n, 1);
  disk.failing = "no-space";
  await expect(ids.flush()).rejects.toMatchObject({ fault: { kind: "no-space" } });
  for (let n = 100; n < 150; n++) expect(add(ids, n, 2)).toBe(true);
  for (let n = 0; n < 150; n++) expect(add(ids, n, 3)).toBe(false);
  disk.failing = undefined;
  await ids.flush().then(ids.merge);
  await ids.checkpoint(2);
  for (let n = 0; n < 150; n++) expect(find(ids, n)?.height).toBe(n < 100 ? 1 : 2);
});

test("ids whose sync failed are written again before a checkpoint names them", async () => {
  const disk = createSimDisk(createRandom(4));
  const ids = await openRememberedIds(disk, "/k", options);
  for (let n = 0; n < 500; n++) {
    add(ids, n, 1);
    if (ids.needsFlush) await ids.flush().then(ids.merge);
  }
  disk.failsSync = () => true;
  await expect(ids.checkpoint(1)).rejects.toThrow("simulated input-output");
  const manifest = await ids.checkpoint(1);
  disk.crash(() => 0);
  const again = await openRememberedIds(disk, "/k", options);
  await again.restore(manifest);
  expect(again.size).toBe(500);
  for (let n = 0; n < 500; n++) expect(find(again, n)).toEqual({ height: 1, position: n, detail: detailOf(n) });
});
