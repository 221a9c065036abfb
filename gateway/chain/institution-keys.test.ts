import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { pino } from "pino";
import { afterEach, beforeEach, expect, test } from "vitest";
import { createKeyring, type Keyring } from "../../lib/keys/keyring.ts";
import { type SignResult, seedSigner } from "../../lib/keys/signer.ts";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { type Keys, watchKeyFile, watchOptionalKeyFile } from "./institution-keys.ts";

const seeds = [1, 2].map((fill) => Buffer.alloc(32, fill));
const publicKeys = seeds.map((seed) => seedSigner(seed).publicKey);
const times = { checkMs: 5, retryMs: 5 };

let folder: string;
let file: string;
let logged: string[];
let keys: Keys | undefined;
const put = (text: string) => writeFileSync(file, text);
const loadedKeys = () => keys?.all().map(({ signer }) => signer.publicKey);
const watch = async (keyring: Keyring) => {
  const log = pino({}, { write: (line: string) => void logged.push(line) });
  const watched = await watchKeyFile(file, keyring, log, times);
  if (watched.kind === "invalid") throw new Error(watched.message);
  keys = watched.keys;
};

beforeEach(() => {
  folder = temporaryFolder();
  file = join(folder, "BANK.hex");
  logged = [];
});
afterEach(() => {
  keys?.close();
});

test("a rotated key is used and the previous one is retained; an invalid key file changes nothing", async () => {
  put(seeds[0]!.toString("hex"));
  await watch(createKeyring());
  put("half of a k");
  await expect.poll(() => logged.length).toBe(1);
  expect(loadedKeys()).toEqual([publicKeys[0]]);
  put(seeds[1]!.toString("hex"));
  await expect.poll(loadedKeys).toEqual(publicKeys.toReversed());
  put(seeds[0]!.toString("hex"));
  await expect.poll(loadedKeys).toEqual(publicKeys);
  expect(logged.join("")).not.toContain(seeds[1]!.toString("hex"));
});

test("a restarted gateway has the previous key from a file beside the current one", async () => {
  put(seeds[1]!.toString("hex"));
  writeFileSync(`${file}.previous`, seeds[0]!.toString("hex"));
  await watch(createKeyring());
  expect(loadedKeys()).toEqual(publicKeys.toReversed());
});

test("an optional key file is used once it appears, and only an invalid one is logged", async () => {
  const log = pino({}, { write: (line: string) => void logged.push(line) });
  keys = await watchOptionalKeyFile(file, createKeyring(), log, times);
  expect([loadedKeys(), logged]).toEqual([[], []]);
  put("half of a k");
  await expect.poll(() => logged.length).toBe(1);
  put(seeds[0]!.toString("hex"));
  await expect.poll(loadedKeys).toEqual([publicKeys[0]]);
});

/** A keyring with one key in AWS KMS, which signs with the given function. */
const device = (sign: (bytes: Uint8Array) => Promise<SignResult>): Keyring => ({
  open: async () => ({ kind: "opened", signer: { publicKey: publicKeys[0]!, sign } }),
  openArgument: () => Promise.reject(new Error("no terminal in tests")),
  close: () => {},
});
const arn = "arn:aws:kms:eu-central-1:111122223333:key/1234abcd";

test("a device's failure and recovery are each detected at once and logged once", async () => {
  put(arn);
  let isDown = true;
  const signer = seedSigner(seeds[0]!);
  await watch(
    device(async (bytes) => (isDown ? { kind: "failed", reason: "device unreachable" } : signer.sign(bytes))),
  );
  expect([loadedKeys(), keys?.usable()]).toEqual([[], false]);
  await expect.poll(() => logged.length).toBe(1);
  isDown = false;
  await expect.poll(() => keys?.usable()).toBe(true);
  expect(loadedKeys()).toEqual([publicKeys[0]]);
  isDown = true;
  await keys?.all()[0]?.signer.sign(new Uint8Array(32));
  expect(keys?.usable()).toBe(false);
  expect(logged.filter((line) => line.includes("device unreachable"))).toHaveLength(2);
});

test("a device with non-deterministic signatures is refused, because a retried file would differ", async () => {
  put(arn);
  let time = 0;
  await watch(device(async () => ({ kind: "signed", signature: new Uint8Array(64).fill(time++) })));
  await expect.poll(() => logged.join("")).toContain("RFC 8032");
  expect([loadedKeys(), keys?.usable()]).toEqual([[], false]);
});

test("a check that ends after closing logs nothing", async () => {
  put(arn);
  const answer = Promise.withResolvers<SignResult>();
  await watch(device(() => answer.promise));
  keys?.close();
  answer.resolve({ kind: "failed", reason: "device unreachable" });
  await new Promise(setImmediate);
  expect(logged).toEqual([]);
});
