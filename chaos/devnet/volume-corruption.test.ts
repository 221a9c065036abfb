import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { corruptVolume } from "./volume-corruption.ts";

const original = Buffer.alloc(1_000, 1);
const spec = { volumePath: "/data", path: "/data/log/*.log", mistake: { filling: "zero", maxLength: 16 } };

function createVolume(): string {
  const directory = temporaryFolder();
  mkdirSync(join(directory, "log"));
  for (const name of ["log/1.log", "vault.key"]) writeFileSync(join(directory, name), original);
  return directory;
}

test("changes bytes in place, and only in the files that the path matches", async () => {
  const directory = createVolume();
  expect(await corruptVolume(directory, spec)).toBe(16);
  const damaged = readFileSync(join(directory, "log/1.log"));
  expect(damaged).toHaveLength(original.length);
  expect(damaged.filter((byte) => byte === 0)).toHaveLength(16);
  expect(readFileSync(join(directory, "vault.key"))).toEqual(original);
});

test("a fault that changes nothing is not injected", async () => {
  await expect(corruptVolume(createVolume(), { ...spec, path: "/data/gone/*" })).rejects.toThrow("no byte of");
});
