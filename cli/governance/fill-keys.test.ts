import { copyFileSync, globSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { readSample } from "../../operator/api/testing/samples.ts";
import { readSeed } from "../../operator/apply/read-key-secrets.ts";
import { checkGenesisKeys } from "../../operator/needs/check.ts";
import { cardInputOf } from "../../operator/sites/testing/cards.ts";
import { exitCodes } from "../output/exit-codes.ts";
import type { Output } from "../output/output.ts";
import { fillKeys } from "./fill-keys.ts";

const silent: Output = { json: false, line() {}, redraw() {}, error() {}, fail: (code) => code };

function openFolder() {
  const folder = temporaryFolder();
  const at = (file: string) => join(folder, file);
  const read = (file: string) => readFileSync(at(file), "utf8");
  const reset = () => writeFileSync(at("production.yaml"), readSample("production"));
  const contents = () => Object.fromEntries(globSync("**/*.*", { cwd: folder }).map((file) => [file, read(file)]));
  reset();
  return { at, read, reset, contents, fill: () => fillKeys(at("production.yaml"), silent) };
}

test("every placeholder gets a key whose file only its owner reads, and the comments stay", async () => {
  const { at, read, contents, fill } = openFolder();
  expect(await fill()).toBe(exitCodes.ok);
  const { spec } = cardInputOf(read("production.yaml"));
  expect(checkGenesisKeys(spec, "production", Date.now())).toMatchObject([{ result: "ok" }]);
  for (const { bic, key } of spec.genesis.institutions)
    expect(readSeed(read(`institutions/${bic}.hex`))?.publicKey).toBe(key);
  expect(Object.keys(contents()).filter((file) => file.endsWith(".hex"))).toHaveLength(9);
  expect(read(".gitignore")).toBe("*.hex\n");
  expect(statSync(at("operator.hex")).mode & 0o777).toBe(0o600);
  const comments = (text: string) => text.match(/# .*/g);
  expect(comments(read("production.yaml"))).toEqual(comments(readSample("production")));
});

test("the governors' proofs found no other chain, and none after two weeks", async () => {
  const { read, fill } = openFolder();
  await fill();
  const { spec } = cardInputOf(read("production.yaml"));
  const missing = (text: string) => [{ result: "missing", message: expect.stringContaining(text) }];
  expect(checkGenesisKeys(spec, "staging", Date.now())).toMatchObject(missing("a proof for another chain"));
  expect(checkGenesisKeys(spec, "production", Date.now() + 14 * 86_400_000)).toMatchObject(missing("an expired proof"));
});

test("no later run replaces a key, not even with a fresh copy of the sample or beside another run", async () => {
  const { reset, contents, fill } = openFolder();
  // Proofs that are made at the same time are equal.
  vi.useFakeTimers({ toFake: ["Date"] });
  onTestFinished(() => void vi.useRealTimers());
  await Promise.all([fill(), fill()]);
  const first = contents();
  await fill();
  expect(contents()).toEqual(first);
  reset();
  await fill();
  expect(contents()).toEqual(first);
});

test("the keys join the rules of a .gitignore that exists, once", async () => {
  const { at, fill } = openFolder();
  writeFileSync(at(".gitignore"), "node_modules");
  expect([await fill(), await fill()]).toEqual([exitCodes.ok, exitCodes.ok]);
  expect(readFileSync(at(".gitignore"), "utf8")).toBe("node_modules\n*.hex\n");
});

test("a second manifest in the folder does not get the first one's keys", async () => {
  const { at, contents, fill } = openFolder();
  writeFileSync(at("staging.yaml"), readSample("production"));
  expect(await fillKeys(at("staging.yaml"), silent)).toBe(exitCodes.ok);
  const before = contents();
  expect(await fill()).toBe(exitCodes.refused);
  expect(contents()).toEqual(before);
});

test("a key that its holder keeps is not made again, and a file with another key is refused", async () => {
  const { at, contents, fill } = openFolder();
  await fill();
  rmSync(at("governance/1.hex"));
  const before = contents();
  expect(await fill()).toBe(exitCodes.ok);
  expect(contents()).toEqual(before);
  copyFileSync(at("operator.hex"), at("governance/1.hex"));
  expect(await fill()).toBe(exitCodes.refused);
  expect(contents()).toEqual({ ...before, "governance/1.hex": before["operator.hex"] });
});
