import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pino } from "pino";
import { afterEach, beforeEach, expect, test } from "vitest";
import type { Keyring } from "../../lib/keys/keyring.ts";
import { createKeyring } from "../../lib/keys/keyring.ts";
import { type Signed, seedSigner } from "../../lib/keys/signer.ts";
import { followKeys, type Keys } from "./signing.ts";

const seeds = [1, 2].map((fill) => Buffer.alloc(32, fill));
const publicKeys = seeds.map((seed) => seedSigner(seed).publicKey);
const times = { lookMs: 5, retryMs: 5 };

let folder: string;
let file: string;
let said: string[];
let keys: Keys | undefined;
const put = (text: string) => writeFileSync(file, text);
const held = () => keys?.all().map(({ signer }) => signer.publicKey);
const follow = async (keyring: Keyring) => {
  const log = pino({}, { write: (line: string) => void said.push(line) });
  const followed = await followKeys(file, keyring, log, times);
  if (followed.kind === "invalid") throw new Error(followed.message);
  keys = followed.keys;
};

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "signing-"));
  file = join(folder, "BANK.hex");
  said = [];
});
afterEach(() => {
  keys?.close();
  rmSync(folder, { recursive: true });
});

test("a key that takes another's place is used, and the one before is remembered; what is no key changes nothing", async () => {
  put(seeds[0]!.toString("hex"));
  await follow(createKeyring());
  put("half of a k");
  await expect.poll(() => said.length).toBe(1);
  expect(held()).toEqual([publicKeys[0]]);
  put(seeds[1]!.toString("hex"));
  await expect.poll(held).toEqual(publicKeys.toReversed());
  put(seeds[0]!.toString("hex"));
  await expect.poll(held).toEqual(publicKeys);
  expect(said.join("")).not.toContain(seeds[1]!.toString("hex"));
});

/** A keyring with one key in AWS KMS, which signs with the given function. */
const device = (sign: (bytes: Uint8Array) => Promise<Signed>): Keyring => ({
  open: async () => ({ kind: "opened", signer: { publicKey: publicKeys[0]!, sign } }),
  openTyped: () => Promise.reject(new Error("nobody types here")),
  close: () => {},
});
const arn = "arn:aws:kms:eu-central-1:111122223333:key/1234abcd";

test("a device that fails is told once and known at once; so is its return", async () => {
  put(arn);
  let away = true;
  const signer = seedSigner(seeds[0]!);
  await follow(device(async (bytes) => (away ? { kind: "failed", reason: "it is away" } : signer.sign(bytes))));
  expect([held(), keys?.usable()]).toEqual([[], false]);
  await expect.poll(() => said.length).toBe(1);
  away = false;
  await expect.poll(() => keys?.usable()).toBe(true);
  expect(held()).toEqual([publicKeys[0]]);
  away = true;
  await keys?.all()[0]?.signer.sign(new Uint8Array(32));
  expect(keys?.usable()).toBe(false);
  expect(said.filter((line) => line.includes("it is away"))).toHaveLength(2);
});

test("a device that signs the same bytes differently each time is refused: a file that is sent again would be another", async () => {
  put(arn);
  let time = 0;
  await follow(device(async () => ({ kind: "signed", signature: new Uint8Array(64).fill(time++) })));
  await expect.poll(() => said.join("")).toContain("RFC 8032");
  expect([held(), keys?.usable()]).toEqual([[], false]);
});

test("a check that ends after closing logs nothing", async () => {
  put(arn);
  const answer = Promise.withResolvers<Signed>();
  await follow(device(() => answer.promise));
  keys?.close();
  answer.resolve({ kind: "failed", reason: "it is away" });
  await new Promise(setImmediate);
  expect(said).toEqual([]);
});
