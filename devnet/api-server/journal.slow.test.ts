/** Tests recovery from torn writes, and that other corruption is not mistaken for one. */
import { appendFileSync, copyFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { sharedFolder } from "../../lib/testing/temporary-folder.ts";
import { openJournal } from "./journal.ts";

const root = sharedFolder();
let directories = 0;
const createDirectory = () => {
  const directory = join(root, String(directories++));
  mkdirSync(directory);
  return directory;
};
const fileOf = (directory: string) => join(directory, "journal.ndjson");

/** Opens a journal whose state is the list of all appended records, and one record after it is rewritten. */
async function open(directory: string, compactBytes?: number) {
  const state: string[] = [];
  const failures: string[] = [];
  const opened = await openJournal({
    directory,
    onRecord: (record) => {
      const { all, one } = JSON.parse(record) as { all?: string[]; one?: string };
      if (all) state.splice(0, state.length, ...all);
      // Records that were appended during a rewrite may be in the file twice.
      else if (one !== undefined && !state.includes(one)) state.push(one);
      return undefined;
    },
    snapshot: () => [JSON.stringify({ all: [...state] })],
    onFailure: (message) => void failures.push(message),
    compactBytes,
  });
  const append = (one: string) => {
    state.push(one);
    return opened.kind === "open" ? opened.journal.append(JSON.stringify({ one })) : undefined;
  };
  return { opened, state, failures, append };
}

async function writeJournal(words: readonly string[]): Promise<{ readonly bytes: Buffer; readonly head: number }> {
  const directory = createDirectory();
  const { opened, append } = await open(directory);
  if (opened.kind === "failed") throw new Error(opened.message);
  const head = readFileSync(fileOf(directory)).length;
  for (const word of words) expect(await append(word)).toEqual({ kind: "durable" });
  await opened.journal.close();
  return { bytes: readFileSync(fileOf(directory)), head };
}

async function reopenJournal(bytes: Buffer) {
  const directory = createDirectory();
  writeFileSync(fileOf(directory), bytes);
  const found = await open(directory);
  if (found.opened.kind === "open") await found.opened.journal.close();
  rmSync(directory, { recursive: true });
  return found;
}

const words = ["one", "two", "dreißig", "four\nlines", "", "six"];

describe("a crash", () => {
  test("at any byte keeps the earlier records in order and reports the torn bytes", async () => {
    const { bytes, head } = await writeJournal(words);
    for (let length = head; length <= bytes.length; length++) {
      const { opened, state } = await reopenJournal(bytes.subarray(0, length));
      const lines = bytes.subarray(head, length).toString("latin1").split("\n").length - 1;
      expect(state).toEqual(words.slice(0, lines));
      expect(opened).toMatchObject({
        kind: "open",
        tornBytes: length - (bytes.subarray(0, length).lastIndexOf(0x0a) + 1),
      });
    }
  });

  test("leaves zeros at the end where data never arrived", async () => {
    const { bytes } = await writeJournal(words);
    const { opened, state } = await reopenJournal(Buffer.concat([bytes, Buffer.alloc(4_096)]));
    expect(state).toEqual(words);
    expect(opened).toMatchObject({ kind: "open", tornBytes: 4_096 });
  });

  test("during compaction keeps the old file", async () => {
    const { bytes } = await writeJournal(words);
    const directory = createDirectory();
    writeFileSync(fileOf(directory), bytes);
    writeFileSync(`${fileOf(directory)}.new`, bytes.subarray(0, 20));
    const { opened, state } = await open(directory);
    expect(state).toEqual(words);
    if (opened.kind === "open") await opened.journal.close();
  });
});

test("a changed byte in any complete record fails startup and reports the position", async () => {
  const { bytes } = await writeJournal(words);
  await fc.assert(
    fc.property(fc.nat({ max: bytes.length - 2 }), fc.integer({ min: 1, max: 255 }), async (at, change) => {
      const damaged = Buffer.from(bytes);
      damaged[at] = damaged[at]! ^ change;
      const { opened } = await reopenJournal(damaged);
      expect(opened).toMatchObject({ kind: "failed", message: expect.stringMatching(/: line \d+, byte \d+: /) });
    }),
    { numRuns: 200 },
  );
});

test("records appended during compaction are not lost", async () => {
  const directory = createDirectory();
  const { opened, append, state } = await open(directory, 256);
  if (opened.kind === "failed") throw new Error(opened.message);
  const all = Array.from({ length: 400 }, (_, i) => `${i} ${"x".repeat(i % 40)}`);
  for (let at = 0; at < all.length; at += 4) await Promise.all(all.slice(at, at + 4).map(append));
  await opened.journal.close();
  expect(state).toEqual(all);
  const again = await open(directory, 256);
  expect(again.state).toEqual(all);
  if (again.opened.kind === "open") await again.opened.journal.close();
});

test("records of one event-loop turn are synced together, and nothing is durable after a failure", async () => {
  const directory = createDirectory();
  const { opened, append } = await open(directory);
  if (opened.kind === "failed") throw new Error(opened.message);
  const [a, b] = [append("a"), append("b")];
  expect(a).toBe(b);
  await a;
  await opened.journal.close();
  expect(await append("c")).toMatchObject({ kind: "failed" });
});

test("closes after a failed compaction", async () => {
  const directory = createDirectory();
  const { opened, append, failures } = await open(directory, 1);
  if (opened.kind === "failed") throw new Error(opened.message);
  // The new file cannot take the place of a folder.
  rmSync(fileOf(directory));
  mkdirSync(fileOf(directory));
  await append("x".repeat(100));
  await opened.journal.close();
  expect(failures).toHaveLength(1);
});

test("a foreign file is not overwritten", async () => {
  const directory = createDirectory();
  const path = fileOf(directory);
  writeFileSync(path, "hello\n");
  appendFileSync(path, "world\n");
  copyFileSync(path, `${path}.before`);
  expect((await open(directory)).opened.kind).toBe("failed");
  expect(readFileSync(path)).toEqual(readFileSync(`${path}.before`));
});
