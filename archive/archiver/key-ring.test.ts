import { cpSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { wrappingKeyId, wrappingKeyOfSeed } from "../../lib/keys/wrapping.ts";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { StoreError } from "../../protocol/checkpoint/errors.ts";
import { ArchiveDamageError } from "./blobs.ts";
import { openKeyDirectory } from "./destination.ts";
import { keyRingName, maxSeeds, rotateSeeds } from "./key-ring.ts";
import { createSecret, readSecret } from "./stored-secrets.ts";

const [old, next] = ["01".repeat(32), "02".repeat(32)];
const [monday, tuesday] = ["data-keys/2026-01-05/QSWADEFFXXX", "data-keys/2026-01-06/QSWADEFFXXX"];

/** A volume with one secret, made under the old key. */
async function setUp() {
  const folder = temporaryFolder();
  const keyFile = join(temporaryFolder(), "wrapping.key");
  function setKeys(current: string, previous?: string): void {
    writeFileSync(keyFile, current);
    if (previous) writeFileSync(`${keyFile}.previous`, previous);
    else rmSync(`${keyFile}.previous`, { force: true });
  }
  const open = (directory = folder) => openKeyDirectory(directory, keyFile);
  setKeys(old);
  const running = open();
  await createSecret(running, monday);
  return { folder, keyFile, setKeys, open, running, secret: await readSecret(running, monday) };
}

test("a wrong or missing key is no damage, changes nothing, and stops no running process", async () => {
  const { folder, keyFile, setKeys, open, running, secret } = await setUp();
  const before = readFileSync(join(folder, keyRingName));
  const started = open();
  setKeys(next);
  await expect(readSecret(started, monday)).rejects.toThrow(`needs the wrapping key ${wrappingKeyId(old)}`);
  expect(started.ring.wrappingKeyId).toBe(wrappingKeyId(old));
  for (const change of [() => {}, () => rmSync(keyFile)]) {
    change();
    await expect(createSecret(started, tuesday)).rejects.toThrow(StoreError);
    await running.ring.refresh();
    expect(await readSecret(running, monday)).toEqual(secret);
  }
  expect(readFileSync(join(folder, keyRingName))).toEqual(before);
  setKeys(old);
  expect(await readSecret(started, monday)).toEqual(secret);
});

test("after a rotation the new key alone opens all, and an earlier copy's ring opens nothing later", async () => {
  const { folder, setKeys, open, running, secret } = await setUp();
  const stolen = temporaryFolder();
  cpSync(folder, stolen, { recursive: true });
  setKeys(next, old);
  const other = open();
  await createSecret(other, tuesday);
  const later = await readSecret(running, tuesday);
  expect(running.ring.wrappingKeyId).toBe(wrappingKeyId(next));
  setKeys(next);
  expect([await readSecret(open(), monday), await readSecret(open(), tuesday)]).toEqual([secret, later]);

  setKeys(old);
  await expect(readSecret(open(), monday)).rejects.toThrow("is locked");
  cpSync(join(folder, tuesday), join(stolen, tuesday));
  expect(await readSecret(open(stolen), monday)).toEqual(secret);
  await expect(readSecret(open(stolen), tuesday)).rejects.toThrow(ArchiveDamageError);
});

test.each([
  ["lost", (path: string) => rmSync(path)],
  ["damaged", (path: string) => writeFileSync(path, readFileSync(path).subarray(1))],
])("a %s ring is never begun anew, but a running process writes it back", async (_, harm) => {
  const { folder, open, running, secret } = await setUp();
  harm(join(folder, keyRingName));
  await expect(createSecret(open(), tuesday)).rejects.toThrow("key-ring is missing or was changed");
  await running.ring.refresh();
  expect(await readSecret(open(), monday)).toEqual(secret);
});

test("a full ring stops growing, and keeps every seed", () => {
  const key = wrappingKeyOfSeed(Buffer.from(next, "hex"));
  const full = rotateSeeds(new Uint8Array(32 * (maxSeeds - 1)), key);
  expect(full).toHaveLength(32 * maxSeeds);
  expect(rotateSeeds(full, key)).toEqual(full);
});
