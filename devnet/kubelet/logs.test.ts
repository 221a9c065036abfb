import { appendFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { rotateWhenLarge } from "../log-rotation.ts";
import { readLog } from "./logs.ts";

let directory: string;
let file: string;
const stop = new AbortController();
beforeEach(() => {
  directory = temporaryFolder();
  file = join(directory, "pod.log");
});

async function read(tailLines?: number): Promise<string> {
  const options = { signal: stop.signal, ...(tailLines === undefined ? {} : { tailLines }) };
  return Buffer.concat(await Array.fromAsync(readLog(file, options))).toString();
}

test("a missing log is empty", async () => {
  expect(await read()).toBe("");
  expect(await read(3)).toBe("");
});

test("tail lines are counted across the rotated file and across chunks", async () => {
  const older = Array.from({ length: 3_000 }, (_, at) => `older ${at} ${"x".repeat(40)}`);
  writeFileSync(`${file}.1`, `${older.join("\n")}\n`);
  writeFileSync(file, "one\ntwo\nthr");
  expect(await read(0)).toBe("");
  expect(await read(1)).toBe("thr");
  expect(await read(2)).toBe("two\nthr");
  expect(await read(3)).toBe("one\ntwo\nthr");
  expect(await read(4)).toBe(`${older.at(-1)}\none\ntwo\nthr`);
  expect(await read(2_503)).toBe(`${older.slice(500).join("\n")}\none\ntwo\nthr`);
  expect(await read(99_999)).toBe(await read());
  expect((await read()).split("\n")).toHaveLength(3_003);
});

test("following continues through a rotation until it is stopped", async () => {
  writeFileSync(file, "one\n");
  const own = new AbortController();
  const items = readLog(file, { follow: true, tailLines: 1, signal: own.signal });
  const next = async () => (await items.next()).value?.toString();
  expect(await next()).toBe("one\n");
  const two = next();
  appendFileSync(file, "two\n");
  expect(await two).toBe("two\n");
  const three = next();
  await rotateWhenLarge(file, 1);
  appendFileSync(file, "3\n");
  expect(await three).toBe("3\n");
  const end = next();
  own.abort();
  expect(await end).toBeUndefined();
});
