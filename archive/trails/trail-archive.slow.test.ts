import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { Code, ConnectError } from "@connectrpc/connect";
import { expect, test } from "vitest";
import { ed25519Signer, verifyEd25519 } from "../../lib/keys/ed25519.ts";
import { trailPublicKey } from "../../lib/keys/trail-key.ts";
import { createRandom } from "../../lib/random.ts";
import { sharedFolder } from "../../lib/testing/temporary-folder.ts";
import { type TrailVerdict, verifyTrail } from "../../protocol/audit/trail/verification.ts";
import { type Failure, StoreError } from "../../protocol/checkpoint/errors.ts";
import { createSimDisk } from "../../validator/simulator/ports/sim-disk.ts";
import type { Disk } from "../../validator/storage/disk-interface.ts";
import { createNodeDisk } from "../../validator/storage/file-system-disk.ts";
import { openStore } from "../../validator/storage/store.ts";
import type { Store } from "../../validator/storage/types.ts";
import { openDirectoryStore } from "../stores/directory-store.ts";
import { type ObjectStore, writeAndVerify } from "../stores/object-store.ts";
import { dayKey } from "./auditor-signed-days.ts";
import { archiveTrails } from "./trail-archive.ts";
import type { TrailSource } from "./trail-source.ts";

const chainId = "ab".repeat(32);
const root = sharedFolder();

const auditorKey = await trailPublicKey(Buffer.alloc(32, 1));

async function open(volume: string): Promise<Store> {
  const folder = join(root, volume);
  await mkdir(folder, { recursive: true });
  return openOn(createNodeDisk(folder), folder, 1e9);
}

async function openOn(disk: Disk, folder: string, bytes: number): Promise<Store> {
  const signer = ed25519Signer(new Uint8Array(32).fill(1));
  const trail = { origin: "validator-swarm/test/seat-0", signer, auditorKey, bytes, now: Date.now };
  const opening = await openStore(disk, folder, { minFreeBytes: 0, trail });
  if (opening.kind === "fault") throw new Error(opening.fault.message);
  return opening.store;
}

async function grow(store: Store, count: number): Promise<void> {
  const content = Buffer.from("a message");
  for (let i = 0; i < count; i++)
    store.trail!.logRecord({ kind: "message", direction: "sent", time: Date.now(), party: "", content });
  await store.persist([]);
}

const problems: Failure[] = [];
/** The `signedUntil` values sent to validators. */
const signedUntils: number[] = [];
const runArchival = (store: ObjectStore, source: TrailSource) =>
  archiveTrails({
    store,
    chainId,
    trailSources: [source],
    onProblem: (failure) => problems.push(failure),
    signal: new AbortController().signal,
  });
const trailSourceOf = (store: Store): TrailSource => ({
  name: "seat-0",
  async *readTrail(known) {
    signedUntils.push(known.signedUntil);
    for await (const { bytes: content, ...each } of store.trail!.read(known)) yield { ...each, content };
  },
});

/** Returns the number of entries in the stored trail, which must be undamaged. */
const countArchived = async (store: ObjectStore) => (await verdictOf(store)).size;

async function verdictOf(store: ObjectStore): Promise<TrailVerdict> {
  const files = new Map<string, Uint8Array>();
  const folder = `audit/${chainId}/seat-0/000001/`;
  for await (const { key, size } of store.list(folder))
    files.set(key.slice(folder.length), (await store.get(key, size))!);
  const verdict = verifyTrail({
    files: { read: (path) => files.get(path) },
    firstKey: undefined,
    verifySignature: verifyEd25519,
  });
  expect(verdict.damage).toBeUndefined();
  expect(verdict.signed).toBe(verdict.size);
  return verdict;
}

test("archives incrementally across restarts, and the archive is complete", async () => {
  const archive = openDirectoryStore(join(root, "archive"));
  let volume = await open("volume");
  await grow(volume, 1_000);
  expect(await runArchival(archive, trailSourceOf(volume))).toMatchObject({ trails: 1 });
  expect(await countArchived(archive)).toBe(1_004);
  await grow(volume, 300);
  await volume.close();
  volume = await open("volume");
  await grow(volume, 300);
  const { files } = await runArchival(archive, trailSourceOf(volume));
  // The new files are three bundles with their hashes, the open ones and the checkpoint.
  expect(files).toBeLessThan(12);
  expect(await countArchived(archive)).toBe(1_607);
  await volume.close();
});

test("archiving that fails at any file is completed by the next run", async () => {
  const archive = openDirectoryStore(join(root, "failing"));
  const volume = await open("other");
  await grow(volume, 1_000);
  for (let after = 0, left = 0; ; after++) {
    left = after;
    const failing: ObjectStore = {
      ...archive,
      async ensure(key, bytes) {
        if (left-- === 0) throw new StoreError("away");
        return archive.ensure(key, bytes);
      },
    };
    const done = await runArchival(failing, trailSourceOf(volume)).catch((error: unknown) => error);
    if (!(done instanceof StoreError)) break;
    await grow(volume, 50);
  }
  expect(await countArchived(archive)).toBeGreaterThan(1_400);
  await volume.close();
});

test("records that a volume deleted before they were stored are a gap, and all others can be verified", async () => {
  const volume = await openOn(createSimDisk(createRandom(1)), "/v", 200_000);
  const [early, late] = ["early", "late"].map((name) => openDirectoryStore(join(root, name)));
  await grow(volume, 1_000);
  await runArchival(early!, trailSourceOf(volume));
  // More than 256 bundles, whose hashes are a file of their own.
  for (let i = 0; i < 75; i++) {
    await grow(volume, 1_000);
    await volume.trail!.publish();
  }
  for (const [store, entry] of [
    [early!, 3 * 256],
    [late!, 0],
  ] as const) {
    await runArchival(store, trailSourceOf(volume));
    const { gaps } = await verdictOf(store);
    expect(gaps).toMatchObject([{ entry, recorded: true }]);
    expect(gaps[0]!.last).toBeGreaterThan(256 * 256);
  }
  await volume.close();
});

test("an interrupted transfer of a long trail resumes instead of restarting", async () => {
  const archive = openDirectoryStore(join(root, "long"));
  const begun: number[] = [];
  const trailSource: TrailSource = {
    name: "seat-0",
    async *readTrail({ from }) {
      begun.push(from);
      const above = ["tile/1/000", "tile/1/001", "tile/1/002", "tile/1/003"];
      for (const path of [...above, "tile/entries/x001/023", "tile/0/x001/023", "tile/entries/x001/024"])
        yield { trail: "000001", path, content: new Uint8Array(1), next: 0 };
      throw new ConnectError("gone", Code.Unavailable);
    },
  };
  for (let run = 0; run < 2; run++)
    expect(await runArchival(archive, trailSource)).toMatchObject({ trails: 0, files: 6 });
  expect(begun).toEqual([0, 1_024]);
});

test("a file that a validator rewrote is reported and overwrites nothing", async () => {
  const archive = openDirectoryStore(join(root, "rewritten"));
  const volume = await open("rewriting");
  await grow(volume, 1_000);
  await runArchival(archive, trailSourceOf(volume));
  const stored = async () => {
    const files = new Map<string, string>();
    for await (const { key, size } of archive.list("audit/"))
      files.set(key, Buffer.from((await archive.get(key, size))!).toString("latin1"));
    return files;
  };
  const before = await stored();
  await grow(volume, 300);
  const honest = trailSourceOf(volume);
  const forging: TrailSource = {
    ...honest,
    async *readTrail(known, signal) {
      for await (const each of honest.readTrail({ ...known, from: 0 }, signal))
        yield each.path === "tile/entries/000"
          ? { ...each, content: each.content.with(500, each.content[500]! ^ 1) }
          : each;
    },
  };
  for (let run = 0; run < 2; run++)
    await expect(runArchival(archive, forging)).rejects.toMatchObject({
      reason: "TrailRefused",
      message: expect.stringMatching(/^seat-0 .*tile\/entries\/000/),
    });
  const after = await stored();
  for (const [key, bytes] of before) expect(after.get(key) === bytes, key).toBe(true);
  // The honest volume goes on where it was.
  await runArchival(archive, honest);
  expect(await countArchived(archive)).toBe(1_306);
  await volume.close();
});

test("rejects a validator that sends files with foreign paths", async () => {
  const archive = openDirectoryStore(join(root, "hostile"));
  for (const path of ["../../../etc/passwd", "tile/../../x", "head"]) {
    problems.length = 0;
    const content = new Uint8Array(1);
    const trailSource: TrailSource = {
      name: "seat-0",
      async *readTrail() {
        yield { trail: "000001", path, content, next: 0 };
      },
    };
    expect(await runArchival(archive, trailSource)).toEqual({ trails: 0, files: 0, bytes: 0 });
    expect(problems).toHaveLength(1);
  }
  expect(await Array.fromAsync(archive.list("audit/"))).toEqual([]);
});

test("validators learn up to when an auditor has signed the stored days", async () => {
  const archive = openDirectoryStore(join(root, "days"));
  const volume = await open("days-volume");
  await grow(volume, 1);
  await runArchival(archive, trailSourceOf(volume));
  expect(signedUntils.at(-1)).toBe(0);
  for (const day of ["2026-12-20", "2026-12-19"])
    await writeAndVerify(archive, dayKey({ chainId, day, height: 7, hasEnded: true }), Buffer.from(day));
  await runArchival(archive, trailSourceOf(volume));
  expect(new Date(signedUntils.at(-1)!).toISOString()).toBe("2026-12-21T00:00:00.000Z");
  await volume.close();
});
