import { describe, expect, test } from "vitest";
import { ed25519Signer, verifyEd25519 } from "../../../lib/keys/ed25519.ts";
import { openFirstKey, trailPublicKey } from "../../../lib/keys/trail-key.ts";
import { createRandom } from "../../../lib/random.ts";
import { openTrialKey } from "../../../protocol/audit/testing/trails.ts";
import { type AuditRecord, parseAction } from "../../../protocol/audit/trail/record.ts";
import { verifyTrail } from "../../../protocol/audit/trail/verification.ts";
import { epoch, view, zeroDigest } from "../../../protocol/consensus/types.ts";
import { createSimDisk, type SimDisk } from "../../simulator/ports/sim-disk.ts";
import { openStore } from "../store.ts";
import { bytesFrom, unwrapStore } from "../testing.ts";
import type { Store } from "../types.ts";
import { listTrails } from "./files.ts";

const signer = ed25519Signer(new Uint8Array(32).fill(1));
let time = 1_700_000_000_000;

interface Opening {
  readonly bytes?: number;
  /** The auditor's public key. */
  readonly auditor?: Uint8Array | undefined;
}

async function open(
  disk: SimDisk,
  seed: number,
  { bytes = Number.MAX_SAFE_INTEGER, auditor }: Opening = {},
): Promise<Store> {
  const auditorKey = auditor && (await trailPublicKey(auditor));
  const trail = { origin: "validator-swarm/test/seat-0", signer, auditorKey, bytes, now: () => time++ };
  const random = bytesFrom(createRandom(seed));
  return unwrapStore(await openStore(disk, "/v", { segmentBytes: 64 << 10, minFreeBytes: 0, random, trail }));
}

const message = (n: number): AuditRecord => ({
  kind: "message",
  direction: "received",
  time: time++,
  party: "seat-1",
  content: Buffer.from(`message ${n}`),
});

/** Returns the numbers of the messages in all trails on the disk, in order, and checks each trail. */
async function readTrails(
  disk: SimDisk,
  keys: readonly Uint8Array[] = [],
): Promise<{ readonly numbers: readonly number[]; readonly acts: readonly string[] }> {
  const contents = new Map<string, Uint8Array>();
  for (const path of disk.files().keys()) {
    const file = await disk.open(path, { create: false });
    contents.set(path, await file.read(0, await file.size()));
  }
  const numbers: number[] = [];
  const acts: string[] = [];
  for (const [i, folder] of (await listTrails(disk, "/v/audit")).entries()) {
    const at = (path: string) => contents.get(`/v/audit/${folder}/${path}`);
    const key = keys[i];
    const verdict = verifyTrail({
      files: { read: at },
      firstKey: key ? await openFirstKey(key, at("first-key.sealed")!) : openTrialKey(at("first.key")),
      verifySignature: verifyEd25519,
      visit: (record) => {
        if (record.kind === "action") acts.push(parseAction(record)?.act ?? "");
        else numbers.push(Number(Buffer.from(record.content).toString().split(" ")[1]));
      },
    });
    expect(verdict.damage).toBeUndefined();
  }
  return { numbers, acts };
}

const ballot = (n: number) =>
  ({ kind: "ballot", ballot: { kind: "nullify", epoch: epoch(0), view: view(n), block: zeroDigest } }) as const;
const upTo = (count: number) => Array.from({ length: count }, (_, i) => i);

test("after any power cut, the trail has every record logged before a durable ballot", async () => {
  for (let seed = 1; seed <= 10; seed++) {
    const draw = createRandom(seed);
    const disk = createSimDisk(createRandom(seed));
    let logged = 0;
    for (let boot = 0; boot < 4; boot++) {
      disk.stopAt = disk.operations + Math.floor(draw() * 200);
      let relied = 0;
      try {
        const store = await open(disk, seed * 10 + boot);
        // The trail continues from what the log kept of the earlier process.
        for (;;) {
          for (let i = Math.floor(draw() * 60); i > 0; i--) store.trail!.logRecord(message(logged++));
          await store.persist([ballot(logged)]);
          relied = logged;
          if (draw() < 0.1) await store.trail!.publish();
          if (draw() < 0.1) store.trail!.publish().catch(() => {});
        }
      } catch {
        disk.crash(draw);
      }
      const store = await open(disk, seed * 10 + boot + 5);
      await store.close();
      const { numbers } = await readTrails(disk);
      expect(numbers.length, `seed ${seed}, boot ${boot}`).toBeGreaterThanOrEqual(relied);
      expect(numbers).toEqual(upTo(numbers.length));
      logged = numbers.length;
    }
  }
});

describe("a trail", () => {
  test("stays within its quota, and records what it dropped", async () => {
    const disk = createSimDisk(createRandom(1));
    const store = await open(disk, 1, { bytes: 100_000 });
    for (let i = 0; i < 5_000; i++) {
      store.trail!.logRecord(message(i));
      if (i % 100 === 0) {
        await store.persist([ballot(i)]);
        await store.trail!.publish();
      }
    }
    expect(store.trail!.status.bytes).toBeLessThan(150_000);
    await store.close();
    const { numbers, acts } = await readTrails(disk);
    expect(numbers.at(-1)).toBe(4_999);
    expect(numbers.length).toBeLessThan(3_000);
    expect(acts).toContain("trail-dropped");
  });

  test("misses nothing when the disk was full: no ballot relied on what it had not taken", async () => {
    const disk = createSimDisk(createRandom(1));
    const store = await open(disk, 1);
    let logged = 0;
    const logMessages = (count: number) => {
      for (let i = 0; i < count; i++) store.trail!.logRecord(message(logged++));
    };
    for (let round = 0; round < 5; round++) {
      logMessages(200);
      await store.persist([ballot(logged)]);
      disk.failing = "no-space";
      logMessages(200);
      await expect(store.persist([ballot(logged)])).rejects.toMatchObject({ fault: { kind: "no-space" } });
      await store.trail!.publish().catch(() => {});
      disk.failing = undefined;
      expect(await store.probe()).toBe(true);
      await store.persist([ballot(logged)]);
    }
    await store.close();
    expect((await readTrails(disk)).numbers).toEqual(upTo(logged));
  });

  test("that was damaged stays as it is, and another begins", async () => {
    const disk = createSimDisk(createRandom(1));
    const first = await open(disk, 1);
    first.trail!.logRecord(message(0));
    await first.close();
    disk.flip("/v/audit/000001/head", 50, 1);
    const second = await open(disk, 2);
    second.trail!.logRecord(message(1));
    await second.close();
    expect(await disk.list("/v/audit")).toEqual(["000001", "000002"]);
    disk.flip("/v/audit/000001/head", 50, 1);
    expect((await readTrails(disk)).numbers.at(-1)).toBe(1);
  });
});

test("a trail ends when the auditor's key is replaced; the next one begins there, and archives get both", async () => {
  const disk = createSimDisk(createRandom(1));
  const auditors = [undefined, ...upTo(2).map((n) => Buffer.alloc(32, n))];
  let logged = 0;
  for (const boot of upTo(6)) {
    const store = await open(disk, boot, { auditor: auditors[boot >> 1] });
    for (let i = 0; i < 300; i++) store.trail!.logRecord(message(logged++));
    await store.persist([ballot(logged)]);
    if (boot === 5) {
      const read = await Array.fromAsync(store.trail!.read({ trail: "000002", from: 1 }));
      const ends = read.filter(({ path }) => path === "checkpoint").map(({ trail, next }) => [trail, next]);
      expect(ends).toEqual([
        ["000002", 2],
        ["000003", 2],
      ]);
      expect(read.filter(({ path }) => path === "first-key.sealed")).toMatchObject([{ trail: "000003" }]);
    }
    await store.close();
  }
  const keys = auditors.flatMap((auditor) => auditor ?? []);
  const { numbers, acts } = await readTrails(disk, [undefined!, ...keys]);
  expect(numbers).toEqual(upTo(logged));
  expect(acts).toEqual(["trail-began", "trail-began", "trail-began"]);
});

test("an earlier trail is removed once later ones fill the quota", async () => {
  const disk = createSimDisk(createRandom(1));
  const bytes = 100_000;
  const first = await open(disk, 1, { bytes });
  for (let i = 0; i < 1_000; i++) first.trail!.logRecord(message(i));
  await first.close();
  const auditor = Buffer.alloc(32, 1);
  const second = await open(disk, 2, { bytes, auditor });
  for (let i = 1_000; (await listTrails(disk, "/v/audit")).length > 1; i++) {
    expect(second.trail!.status).toMatchObject({ dropped: 0 });
    second.trail!.logRecord(message(i));
    if (i % 100 > 0) continue;
    await second.persist([ballot(i)]);
    await second.trail!.publish();
  }
  expect(second.trail!.status.bytes).toBeGreaterThan(bytes);
  await second.close();
  expect((await readTrails(disk)).acts).toContain("trail-removed");
});

test("a trail reports its unarchived bytes", async () => {
  const disk = createSimDisk(createRandom(1));
  let store = await open(disk, 1);
  const grow = async () => {
    for (let i = 0; i < 2_560; i++) store.trail!.logRecord(message(i));
    await store.persist([ballot(0)]);
    await store.trail!.publish();
  };
  const archive = (from: number) => Array.fromAsync(store.trail!.read({ trail: "000001", from }));
  await grow();
  expect(store.trail!.status).toMatchObject({ unarchived: store.trail!.status.bytes, archiveSeen: false });
  await archive(0);
  expect(store.trail!.status).toMatchObject({ unarchived: 0, archiveSeen: true });
  await grow();
  const { bytes, unarchived } = store.trail!.status;
  expect(unarchived / bytes).toBeCloseTo(0.5);
  // The store kept nothing of the last trail.
  const again = store.trail!.read({ trail: "000001", from: 0 });
  for await (const _ of again) break;
  expect(store.trail!.status.unarchived).toBe(bytes);
  await archive(10);
  await store.close();
  store = await open(disk, 2);
  expect(store.trail!.status.unarchived).toBe(0);
  await grow();
  expect(store.trail!.status.unarchived).toBeGreaterThan(bytes / 3);
  await store.close();
});

test("records that an archiver has not confirmed are kept up to twice the quota", async () => {
  const store = await open(createSimDisk(createRandom(1)), 1, { bytes: 200_000 });
  const trail = store.trail!;
  await store.reportArchive({
    zone: "",
    zones: [],
    height: 1,
    time: 0,
    dropUpTo: 0,
    expiredBefore: {},
    erased: [],
    problem: "",
  });
  let logged = 0;
  async function logUntil(isDone: () => boolean): Promise<void> {
    while (!isDone()) {
      expect(logged).toBeLessThan(20_000);
      for (let i = 0; i < 100; i++) trail.logRecord(message(logged++));
      await store.persist([ballot(logged)]);
      await trail.publish();
    }
  }
  await logUntil(() => trail.status.bytes > 300_000);
  expect(trail.status.dropped).toBe(0);
  await Array.fromAsync(trail.read({ trail: "000001", from: 2 }));
  await logUntil(() => trail.status.bytes > 360_000);
  expect(trail.status.dropped).toBe(2 * 256);
  await logUntil(() => trail.status.dropped > 2 * 256);
  expect(trail.status.bytes).toBeLessThan(450_000);
});
