import { expect, test } from "vitest";
import { publicWrappingKeys, type WrappingKeys, wrappingKeyOfSeed } from "../../lib/keys/wrapping.ts";
import { createRandom } from "../../lib/random.ts";
import { createSimDisk } from "../simulator/ports/sim-disk.ts";
import { type Disk, DiskError } from "./disk-interface.ts";
import { readAt, replaceFile } from "./file-helpers.ts";
import { openIdentity } from "./identity-key-store.ts";
import { keyFiles, loadSecret, rewrapKeyFiles } from "./key-files.ts";
import { openStore } from "./store.ts";
import { bytesFrom, unwrapStore } from "./testing.ts";

const random = bytesFrom(createRandom(1));
const options = { segmentBytes: 4096, minFreeBytes: 0, idsInMemory: 1 << 12, random };
const old = wrappingKeyOfSeed(random(32));
const next = wrappingKeyOfSeed(random(32));
const paths = Object.values(keyFiles).map((name) => `/v/${name}`);
const locked = { kind: "fault", fault: { kind: "locked" } };

async function createVolume() {
  const disk = createSimDisk(createRandom(1));
  await openIdentity(disk, "/v", random, [old]);
  await unwrapStore(await openStore(disk, "/v", { ...options, wrapping: [old] })).close();
  return disk;
}

const contentsOf = (disk: Disk) => Promise.all(paths.map((path) => readAt(disk, path, 0)));

async function secretsOf(disk: Disk, keys: WrappingKeys): Promise<Uint8Array[]> {
  const found = await Promise.all(paths.map((path) => loadSecret(disk, path, keys)));
  return found.flatMap((each) => (each.kind === "ok" ? [each.secret] : []));
}

test("no file holds a key in the clear", async () => {
  const disk = await createVolume();
  const secrets = await secretsOf(disk, [old]);
  expect(secrets).toHaveLength(4);
  for (const path of disk.files().keys()) {
    const content = Buffer.from(await readAt(disk, path, 0));
    for (const secret of secrets) expect(content.includes(Buffer.from(secret)), path).toBe(false);
  }
});

test("under another key a volume is locked, not damaged, and stays as it is", async () => {
  const disk = await createVolume();
  const before = await contentsOf(disk);
  for (const wrapping of [[next] as const, publicWrappingKeys]) {
    expect(await rewrapKeyFiles(disk, "/v", wrapping)).toMatchObject(locked);
    expect(await openIdentity(disk, "/v", random, wrapping)).toMatchObject(locked);
    expect(await openStore(disk, "/v", { ...options, wrapping })).toMatchObject(locked);
  }
  expect(await contentsOf(disk)).toEqual(before);
});

test("one key file does not open as another", async () => {
  const disk = await createVolume();
  await replaceFile(disk, `/v/${keyFiles.bls}`, [await readAt(disk, `/v/${keyFiles.peer}`, 0)]);
  expect(await openIdentity(disk, "/v", random, [old])).toMatchObject(locked);
});

test("a rotation survives a power cut at any step, and then needs the old key no more", async () => {
  const volume = await createVolume();
  const secrets = await secretsOf(volume, [old]);
  const rewrappedAtCuts = new Set<number>();
  for (let cut = 0, isCut = true; isCut; cut++) {
    const disk = volume.copy();
    let steps = 0;
    const failing =
      <Args extends unknown[], Result>(work: (...args: Args) => Promise<Result>) =>
      (...args: Args) =>
        steps++ < cut ? work(...args) : Promise.reject(new DiskError("input-output", "/v", "no power"));
    const { open, rename, syncDirectory } = disk;
    const dying = { ...disk, open: failing(open), rename: failing(rename), syncDirectory: failing(syncDirectory) };
    isCut = (await rewrapKeyFiles(dying, "/v", [next, old])).kind === "fault";
    disk.crash(createRandom(cut));
    rewrappedAtCuts.add((await secretsOf(disk, [next])).length);

    if (isCut) expect(await rewrapKeyFiles(disk, "/v", [next, old])).toEqual({ kind: "ok" });
    expect(await secretsOf(disk, [next])).toEqual(secrets);
    expect(await secretsOf(disk, [old])).toEqual([]);
  }
  expect([...rewrappedAtCuts].sort()).toEqual([0, 1, 2, 3, 4]);
});
