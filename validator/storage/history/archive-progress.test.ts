import { expect, test } from "vitest";
import { createRandom } from "../../../lib/random.ts";
import { createSimDisk } from "../../simulator/ports/sim-disk.ts";
import { openArchiveProgress } from "./archive-progress.ts";

const report = { zone: "", zones: [], time: 0, height: 0, dropUpTo: 0, expiredBefore: {}, erased: [], problem: "" };
const hourMs = 3_600_000;

async function open() {
  const clock = { now: 0 };
  const disk = createSimDisk(createRandom(1));
  await disk.makeDirectory("/v");
  const reopen = () => openArchiveProgress(disk, "/v/archive.json", true, () => clock.now);
  return { clock, reopen, progress: await reopen() };
}

test("each zone counts with its faster archiver, and neither main archiver can leave a zone out", async () => {
  const { progress } = await open();
  await progress.record({ ...report, hasSecond: true, height: 90, time: 9, firstHeight: 1 });
  await progress.record({ ...report, isSecond: true, zones: ["EU"], height: 10, time: 1, problem: "last words" });
  expect(progress.height).toBe(0);
  await progress.record({ ...report, zone: "EU", isSecond: true, height: 80, time: 8, firstHeight: 5 });
  expect(progress).toMatchObject({ height: 80, time: 8, firstHeight: 5, heightOfAll: 0 });
  await progress.record({ ...report, zone: "EU", hasSecond: true, height: 20 });
  await progress.record({ ...report, hasSecond: true, height: 91, problem: "the second lags" });
  expect(progress).toMatchObject({ height: 80, heightOfAll: 10, highest: 10, problem: "the second lags" });
});

test("a zone that only a dead main archiver lists is no longer waited for after an hour", async () => {
  const { progress, clock, reopen } = await open();
  await progress.record({ ...report, hasSecond: true, zones: ["EU"], height: 100 });
  await progress.record({ ...report, zone: "EU", height: 100 });
  clock.now = hourMs - 1;
  await progress.record({ ...report, isSecond: true, height: 900 });
  expect(progress.height).toBe(100);
  clock.now = hourMs;
  await progress.record({ ...report, isSecond: true, height: 901 });
  expect([progress.height, (await reopen()).height]).toEqual([901, 901]);
});

test("a main archiver that cannot read its store does not keep a retired zone on its list", async () => {
  const { progress } = await open();
  await progress.record({ ...report, hasSecond: true, zones: ["EU"], height: 100 });
  await progress.record({ ...report, zone: "EU", height: 100 });
  await progress.record({ ...report, isSecond: true, height: 900 });
  expect(progress.height).toBe(100);
  await progress.record({ ...report, hasSecond: true, problem: "no store" });
  expect(progress).toMatchObject({ height: 900, heightOfAll: 100 });
});

test("the first archiver cannot deny a second one that reports", async () => {
  const { progress } = await open();
  expect(progress.mayHaveSecond).toBe(true);
  await progress.record({ ...report, height: 1 });
  expect(progress.mayHaveSecond).toBe(false);
  await progress.record({ ...report, isSecond: true, height: 1 });
  await progress.record({ ...report, hasSecond: false, height: 2 });
  expect(progress.mayHaveSecond).toBe(true);
});

test("a second archiver is forgotten only once the first has denied it for an hour in which it was silent", async () => {
  const { progress, clock } = await open();
  async function after(ms: number, changes: object) {
    clock.now += ms;
    await progress.record({ ...report, height: 90, ...changes });
    return progress.heightOfAll;
  }
  const second = { isSecond: true, height: 10 };
  await after(0, second);
  await after(0, { hasSecond: true });
  expect(await after(2 * hourMs, {})).toBe(10);
  await after(hourMs - 1, second);
  expect(await after(1, {})).toBe(10);
  expect(await after(hourMs, {})).toBe(90);
});
