import { expect, test } from "vitest";
import { createRandom } from "../../lib/random.ts";
import { createSimDisk } from "../simulator/ports/sim-disk.ts";
import { checkVolumeFormat } from "./volume-format.ts";

const earlier = { oldest: 1, reads: 1, writes: 1 };
/** A release that reads the next format and writes the current one. */
const between = { oldest: 1, reads: 2, writes: 1 };
const later = { oldest: 1, reads: 2, writes: 2 };

test("adjacent releases take each other's volumes, both ways; one further back leaves the volume as it is", async () => {
  const disk = createSimDisk(createRandom(1));
  const opens = (formats: typeof later) => checkVolumeFormat(disk, "/v", formats);
  for (const formats of [earlier, between, earlier, between, later, between]) {
    expect(await opens(formats)).toBe("");
    disk.crash(createRandom(2));
  }
  const before = disk.operations;
  expect(await opens(earlier)).toMatch(/^the volume has format 2, this release reads up to 1: start the release/);
  expect(disk.operations).toBe(before);
  expect(await opens(later)).toBe("");
});

test("a volume of format 1 is refused and left untouched", async () => {
  const disk = createSimDisk(createRandom(4));
  await checkVolumeFormat(disk, "/v", earlier);
  const before = disk.operations;
  expect(await checkVolumeFormat(disk, "/v")).toMatch(
    /^the volume has format 1, this release reads 4 and converts nothing/,
  );
  expect(disk.operations).toBe(before);
});

test("a volume with a log and no format file is refused", async () => {
  const disk = createSimDisk(createRandom(5));
  await disk.open("/v/log/segment", { create: true });
  expect(await checkVolumeFormat(disk, "/v")).toBe("the volume has data, but /v/format is missing");
  expect(await disk.exists("/v/format")).toBe(false);
});

test("a format file without a valid number is refused", async () => {
  const disk = createSimDisk(createRandom(3));
  const file = await disk.open("/v/format", { create: true });
  await file.append([Buffer.from("two\n")]);
  await file.close();
  expect(await checkVolumeFormat(disk, "/v")).toBe("/v/format names no format");
});
