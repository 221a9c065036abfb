import { expect, test } from "vitest";
import { ed25519Signer } from "../../../lib/keys/ed25519.ts";
import { createRandom } from "../../../lib/random.ts";
import { createSimDisk } from "../../simulator/ports/sim-disk.ts";
import { openStore } from "../store.ts";
import { unwrapStore } from "../testing.ts";
import { type Archiver, absentArchiverMs } from "./readers.ts";

const hour = 3_600_000;
const start = 1_700_000_000_000;
/** When the validator left the set. */
const left = start + 2 * hour;

/** Opens a store whose archivers have both read its trail after an hour. It is then three hours old. */
async function open() {
  const clock = { time: start };
  const signer = ed25519Signer(new Uint8Array(32).fill(1));
  const trail = {
    origin: "validator-swarm/test/seat-0",
    signer,
    auditorKey: undefined,
    bytes: 1e9,
    now: () => clock.time,
  };
  const options = { segmentBytes: 64 << 10, minFreeBytes: 0, trail };
  const store = unwrapStore(await openStore(createSimDisk(createRandom(1)), "/v", options));
  await store.persist([]);
  const read = (...by: readonly Archiver[]) => Array.fromAsync(store.trail!.read({ trail: "", from: 0 }, by));
  const usual = { zone: "", zones: [], height: 1, time: 0, dropUpTo: 0, expiredBefore: {}, erased: [], problem: "" };
  const report = (fields: object) => store.reportArchive({ ...usual, ...fields });
  clock.time += hour;
  await read("first", "second");
  clock.time += 2 * hour;
  return { clock, read, report, isAwaited: (time = left) => store.trail!.readers.isAwaited(time, store.archive) };
}

test.each<readonly [Archiver, Archiver]>([
  ["first", "second"],
  ["second", "first"],
])("a trail that the %s archiver has read still waits for the %s", async (alive, absent) => {
  const { read, report, isAwaited } = await open();
  await read(alive);
  expect(isAwaited()).toBe(true);
  await report(alive === "first" ? { hasSecond: true } : { isSecond: true });
  // A zone's archiver reads no trails, so it has no say.
  await report({ zone: "EU" });
  expect(isAwaited()).toBe(true);
  await read(absent);
  expect(isAwaited()).toBe(false);
});

test("an only archiver is enough, and a checkpoint's run does not stand in for it", async () => {
  const { read, report, isAwaited } = await open();
  await report({ hasSecond: false });
  await read();
  expect(isAwaited()).toBe(true);
  await read("first");
  expect(isAwaited()).toBe(false);
});

test("one of two is given up a day after its last read, whatever seats change meanwhile, but never both", async () => {
  const { clock, read, isAwaited } = await open();
  clock.time = start + hour + absentArchiverMs - 1;
  await read("first");
  const later = left + 20 * hour;
  expect([isAwaited(), isAwaited(later)]).toEqual([true, true]);
  clock.time += 1;
  expect([isAwaited(), isAwaited(later)]).toEqual([false, false]);
  const last = clock.time;
  clock.time += 9 * absentArchiverMs;
  expect(isAwaited(last)).toBe(true);
});
