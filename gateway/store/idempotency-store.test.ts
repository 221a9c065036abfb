import { cp, mkdir, mkdtemp, readdir, readFile, readlink, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import fc from "fast-check";
import { afterEach, beforeEach, expect, test } from "vitest";
import { runToCompletion } from "../../lib/async/cooperative-scheduler.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { messageKey } from "../../protocol/codec/payment-message.ts";
import { stateOf } from "./file-states.ts";
import type { SettledMessage, Store } from "./idempotency-store.ts";
import { JournalError } from "./journal.ts";
import type { FileRecord } from "./journal-record-types.ts";
import { openStore } from "./journal-store.ts";
import { type PaymentQuery, RecentPayments } from "./recent-payments.ts";

const HOUR = 3_600_000;
const nothing = { creationTime: undefined, numberOfTransactions: undefined, controlSum: undefined };

let folder: string;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "store-"));
});

afterEach(() => rm(folder, { recursive: true, force: true }));

/** A file of so many payments, each in a message of its own. */
const fileOf = (i: number, count: number, received = 0): FileRecord => ({
  institution: 0,
  messageId: `M-${i}`,
  digest: "",
  version: 8,
  received,
  expiry: received + HOUR,
  original: nothing,
  payments: Array.from({ length: count }, (_, at) => ({
    transactionId: `TX-${i}`,
    uetr: `U-${i}-${at}`,
  })),
  messages: Array.from({ length: count }, (_, at) => ({
    key: toHex(messageKey(`M-${i}`, at + 1)),
    hash: `${i}-${at}-${received}`,
    count: 1,
  })),
});

/** Returns a file's messages as settled; with a reason, no payment was made. */
const settled = ({ institution, messages }: FileRecord, ...reason: readonly number[]): readonly SettledMessage[] =>
  messages.map(({ key, hash }) => ({ outcome: [institution, key, Uint8Array.from(reason)], hash }));

test("a journal of only foreign payments retains the newest, and the height", async () => {
  // Retains sixteen payments, in segments of about two.
  const store = await openStore(folder, 16, 256);
  await store.applyBlock(7, 1, [])?.commit();
  for (let i = 0; i < 500; i++) await store.addForeignMessages([fileOf(i, 1)]);
  await store.close();
  expect((await readdir(folder)).length).toBeLessThan(50);

  const again = await openStore(folder, 16, 256);
  const found = async (transactionId: string) => (await again.search("submitted", 0, { transactionId }, 1))[0]?.uetr;
  expect([again.height, await found("TX-499"), await found("TX-484")]).toEqual([7, "U-499-0", "U-484-0"]);
  expect(await found("TX-0")).toBeUndefined();
  await again.close();
});

test("recent payments are searched per institution, newest first, and the oldest make room", () => {
  const recent = new RecentPayments(3);
  for (const [at, institution] of [1, 1, 11, 1].entries())
    runToCompletion(recent.add({ ...fileOf(at, 1), institution, payments: [{ endToEndId: 'E"1', uetr: `U-${at}` }] }));
  const found = (query: PaymentQuery) => runToCompletion(recent.search(1, query, 9)).map(({ uetr }) => uetr);
  expect(found({ endToEndId: 'E"1' })).toEqual(["U-3", "U-1"]);
  expect(found({ transactionId: 'E"1' })).toEqual([]);
});

test("a message id is free again after a week, also if another gateway had it", async () => {
  const store = await openStore(folder, 4);
  const paid = "the same";
  const sent = (received: number): FileRecord => {
    const file = fileOf(0, 1, received);
    return { ...file, messages: file.messages.map((message) => ({ ...message, paid })) };
  };
  const [before, again] = [sent(1e12), sent(1e12 + 8 * 24 * HOUR)];
  const { key } = before.messages[0]!;
  await store.applyBlock(1, before.received, settled(before, 9))?.commit();
  const outcome = { key, paid, height: 1, time: before.received, reasons: Buffer.from([9]).toString("base64") };
  await store.addForeignMessages([{ ...before, outcome }]);
  expect(store.isSettledElsewhere(0, key)).toBe(true);
  await store.add(again);
  expect(store.isSettledElsewhere(0, key)).toBe(false);
  expect((await store.find(0, again.messageId))?.parts).toEqual([{ kind: "pending" }]);
  await store.close();
});

test("a file with many payments and messages is the same after a restart", async () => {
  const store = await openStore(folder, 1);
  const files = [1, 256, 257, 1_000].map((count, i) => fileOf(i, count));
  for (const one of files) await store.add(one);
  await store.close();

  const again = await openStore(folder, 1);
  for (const one of files) {
    const found = await again.find(0, one.messageId);
    expect(found && (await again.loadRecord(found))).toEqual({ kind: "file", ...one });
  }
  await again.close();
});

/** Settles sixty single-payment files, of which the store caches four. */
async function settleSixty(): Promise<void> {
  const store = await openStore(folder, 4, 1_000);
  for (let i = 0; i < 60; i++) {
    await store.add(fileOf(i, 1));
    await store.applyBlock(i + 1, i, settled(fileOf(i, 1)))?.commit();
  }
  await store.close();
}

test("startup reads only the newest records; older files are reloaded on demand", async () => {
  await settleSixty();
  const oldest = join(folder, `${"0".repeat(16)}.journal`);
  await writeFile(oldest, Buffer.alloc((await readFile(oldest)).length, "\n"));

  const again = await openStore(folder, 4, 1_000);
  expect(again.height).toBe(60);
  for (const i of [20, 59]) expect((await again.find(0, `M-${i}`))?.parts).toMatchObject([{ height: i + 1 }]);
  await expect(again.find(0, "M-0")).rejects.toThrow(JournalError);
  expect(await again.find(0, "M-60")).toBeUndefined();
  await again.close();
});

test("a deleted journal's stale index hides no file of the next journal", async () => {
  await settleSixty();
  for (const name of await readdir(folder)) if (name.endsWith(".journal")) await rm(join(folder, name));
  for (const _ of ["first", "again"]) {
    const store = await openStore(folder, 4, 1_000);
    if ((await store.find(0, "M-0")) === undefined) await store.add(fileOf(0, 1));
    expect(store.findExpired(Number.POSITIVE_INFINITY)).toMatchObject([{ messageId: "M-0" }]);
    await store.close();
  }
});

test("a damaged index is rebuilt, whichever byte changed", async () => {
  await settleSixty();
  const [name = ""] = (await readdir(join(folder, "index"))).filter((one) => one.endsWith(".journal"));
  const path = join(folder, "index", name);
  const intact = await readFile(path);
  for (const at of [0, intact.indexOf("\n"), Math.floor(intact.length / 2), intact.length - 1]) {
    await writeFile(path, intact.with(at, intact[at]! ^ 1));
    const store = await openStore(folder, 4, 1_000);
    for (const i of [0, 20, 59]) expect((await store.find(0, `M-${i}`))?.parts).toMatchObject([{ height: i + 1 }]);
    await store.close();
  }
});

test("a journal that is damaged where it begins prevents the start, also when it has no index", async () => {
  await settleSixty();
  await rm(join(folder, "index"), { recursive: true });
  const [name = ""] = (await readdir(folder)).filter((one) => one.endsWith(".journal")).sort();
  const intact = await readFile(join(folder, name));
  await writeFile(join(folder, name), intact.with(0, intact[0]! ^ 1));
  await expect(openStore(folder, 4, 1_000)).rejects.toThrow(JournalError);
  const open = await Promise.all((await readdir("/dev/fd")).map((fd) => readlink(`/dev/fd/${fd}`).catch(() => "")));
  expect(open.filter((path) => path.startsWith(folder))).toEqual([]);
});

test("without disk space for the index, files are accepted and the next block forces a restart", async () => {
  await mkdir(join(folder, "index"));
  await symlink("/dev/full", join(folder, "index", `${"0".repeat(16)}.journal`));
  const store = await openStore(folder, 4, 1_000);
  const settleAll = async (): Promise<void> => {
    for (let i = 0; i < 60; i++) {
      await expect(store.add(fileOf(i, 1))).resolves.toBeUndefined();
      await store.applyBlock(i + 1, i, settled(fileOf(i, 1)))?.commit();
    }
  };
  await expect(settleAll()).rejects.toMatchObject({ code: "ENOSPC" });
  await store.close();
});

test("after a failed file write, the next block stops the gateway even if nothing settles", async () => {
  await symlink("/dev/full", join(folder, `${"0".repeat(16)}.journal`));
  const store = await openStore(folder, 4);
  await store.applyBlock(1, 1, [])?.commit();
  await expect(store.add(fileOf(0, 1))).rejects.toMatchObject({ code: "ENOSPC" });
  await expect(store.applyBlock(2, 2, [])?.commit()).rejects.toMatchObject({ code: "ENOSPC" });
  await store.close();
});

interface Block {
  readonly height: number;
  readonly time: number;
  readonly messages: readonly SettledMessage[];
}

/** Applies a block as the gateway does, then updates messages whose files were evicted from memory. */
async function processBlock(store: Store, { height, time, messages }: Block): Promise<void> {
  const applied = store.applyBlock(height, time, messages);
  for (const { outcome, hash } of messages)
    if ((await store.part(outcome[0], outcome[1]))?.hash === hash) await store.adoptOutcome(height, time, outcome);
  await applied?.commit();
}

/** Returns everything that the store reports about a file. */
async function describeFile(store: Store, { messageId, messages }: FileRecord): Promise<unknown> {
  const file = await store.find(0, messageId);
  const record = file && { kind: "file", ...(await store.loadRecord(file)) };
  const parts = await Promise.all(messages.map(({ key }) => store.part(0, key)));
  return [file?.answered, file?.parts, record, parts.map((part) => part && [part.hash, stateOf(part)])];
}

/** What happens to a gateway; most of it to one of eight files. */
const steps = fc.array(
  fc.tuple(
    fc.constantFrom("send", "send", "answer", "refuse", "pay", "reject", "days", "stop", "kill", "cut", "old", "new"),
    fc.nat(7),
  ),
  { minLength: 10, maxLength: 30 },
);

test("a store with a small cache behaves like one that keeps everything in memory", async () => {
  let run = 0;
  const compare = async (
    maxPayments: number,
    segmentBytes: number,
    happened: readonly (readonly [string, number])[],
  ) => {
    const base = join(folder, String(run++));
    const reference = await openStore(join(base, "reference"), 1_000_000);
    let starts = 0;
    let store = await openStore(join(base, "0"), maxPayments, segmentBytes);
    let now = 1e12;
    const blocks: Block[] = [];
    const files = Array.from({ length: 8 }, (_, i) => fileOf(i, 1 + (i % 3)));

    const settle = async (messages: readonly SettledMessage[], ms = 1_000): Promise<void> => {
      now += ms;
      const block = { height: blocks.length + 1, time: now, messages };
      blocks.push(block);
      await processBlock(reference, block);
    };
    /** Restarts from disk, optionally with another index, and applies the blocks that are not recorded. */
    const restart = async (how: string): Promise<void> => {
      const [before, next] = [join(base, String(starts)), join(base, String(++starts))];
      if (how === "stop") await store.close();
      await cp(before, next, { recursive: true });
      if (how !== "stop") await store.close();
      if (how === "old" || how === "new") await rm(join(next, "index"), { recursive: true });
      // The journal has grown, and the index is as it was.
      if (how === "old" && starts > 1)
        await cp(join(base, String(starts - 2), "index"), join(next, "index"), { recursive: true });
      store = await openStore(next, maxPayments, segmentBytes);
      for (const block of blocks) if (block.height > store.height) await processBlock(store, block);
    };

    for (const [what, i] of happened) {
      const known = await reference.find(0, files[i]!.messageId);
      if (what === "send" && known === undefined) {
        const file = fileOf(i, 1 + (i % 3), now);
        files[i] = file;
        for (const each of [reference, store]) await each.add(file);
      } else if ((what === "answer" || what === "refuse") && known?.answered === false) {
        const refusals = what === "answer" ? [] : [{ part: known.parts.length - 1, code: "AG01", message: "" }];
        for (const each of [reference, store]) await each.recordResponse(0, known.messageId, refusals);
      } else if (what === "pay" || what === "cut") await settle(settled(files[i]!));
      else if (what === "reject") await settle(settled(files[i]!, 9).slice(0, 1));
      else if (what === "days") await settle([], 72 * HOUR);
      if (what === "cut") store.applyBlock(blocks.length, now, blocks.at(-1)!.messages);
      if (["stop", "kill", "cut", "old", "new"].includes(what)) await restart(what);
      for (const block of blocks) if (block.height > store.appliedHeight) await processBlock(store, block);
      expect(await describeFile(store, files[i]!)).toEqual(await describeFile(reference, files[i]!));
    }
    for (const file of files) expect(await describeFile(store, file)).toEqual(await describeFile(reference, file));
    const open = (one: Store) => one.findExpired(Number.POSITIVE_INFINITY).map(({ hash }) => hash);
    expect(open(store)).toEqual(open(reference));
    for (const each of [reference, store]) await each.close();
  };
  await fc.assert(fc.asyncProperty(fc.constantFrom(1, 4), fc.constantFrom(600, 2 ** 20), steps, compare), {
    numRuns: 25,
  });
});
