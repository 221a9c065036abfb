import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { temporaryFolder } from "../testing/temporary-folder.ts";
import { publicWrappingKeys, unwrapSecret, wrappedUnder, wrappingKeyOfSeed, wrapSecret } from "./wrapping.ts";
import { createWrappingKeyReader } from "./wrapping-key-file.ts";

const first = wrappingKeyOfSeed(Buffer.alloc(32, 1));
const second = wrappingKeyOfSeed(Buffer.alloc(32, 2));
const secret = Uint8Array.from({ length: 32 }, (_, at) => at);
const wrapped = wrapSecret(first, "bls.key", secret);

test("a wrapped secret names its key, and opens only with that key and for its purpose", () => {
  expect(wrappedUnder(wrapped)).toBe(first.id);
  expect(unwrapSecret([second, first], "bls.key", wrapped)).toEqual(secret);
  expect(unwrapSecret([second, ...publicWrappingKeys], "bls.key", wrapped)).toBeUndefined();
  expect(unwrapSecret([first], "vault.key", wrapped)).toBeUndefined();
});

test("the format stays, because every volume depends on it", () => {
  expect(Buffer.from(wrapped).toString("hex")).toBe(
    "3acab5e453be2874cb2265933181f845f0a74aa1cff2672400c71cfa011197a947245059fc6d06e3d492fea980d9d5ce",
  );
});

test("a changed or shortened secret does not open", () => {
  for (let at = first.id.length / 2; at < wrapped.length; at++) {
    const changed = Uint8Array.from(wrapped).with(at, wrapped[at]! ^ 1);
    expect(unwrapSecret([first], "bls.key", changed)).toBeUndefined();
    expect(unwrapSecret([first], "bls.key", wrapped.subarray(0, at))).toBeUndefined();
  }
});

test("the key file is read anew each time, with the previous key; no failure quotes it", async () => {
  const file = join(temporaryFolder(), "wrapping.key");
  const read = createWrappingKeyReader(file);
  writeFileSync(`${file}.previous`, `${"01".repeat(32)}\n`);
  expect(await read()).toEqual({ kind: "failed", reason: `${file} cannot be read` });
  writeFileSync(file, "02".repeat(31));
  expect(await read()).toEqual({ kind: "ok", keys: [first], problem: expect.stringContaining(file) });
  expect(JSON.stringify(await read())).not.toContain("0202");
  writeFileSync(file, "02".repeat(32));
  expect(await read()).toEqual({ kind: "ok", keys: [second, first], problem: "" });
  writeFileSync(`${file}.previous`, "no key");
  expect(await read()).toEqual({ kind: "ok", keys: [second], problem: expect.stringContaining(".previous") });
});
