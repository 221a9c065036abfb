import { randomUUID } from "node:crypto";
import { cpSync } from "node:fs";
import { mkdtemp, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import fc from "fast-check";
import { afterEach, beforeEach, expect, test } from "vitest";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { messageIdHash } from "../../protocol/codec/payment-message.ts";
import { type FileRecord, type FileState, partOf } from "./file-record.ts";
import { Store } from "./idempotency-store.ts";
import { type MessageState, nextMessageState } from "./message-state.ts";
import { RecordCache } from "./record-cache.ts";
import { openTables, RETENTION_MS } from "./tables.ts";

const MIB = 2 ** 20;
let folder: string;
let store: Store;

async function open(directory = folder, head = 0): Promise<void> {
  store = new Store();
  await store.open(await openTables(directory, "chain", MIB), head);
}
const restart = (head = 0) => store.close().then(() => open(folder, head));

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "store-"));
  await open();
});
afterEach(async () => {
  await store.close();
  await rm(folder, { recursive: true });
});

/** A file of so many payments, each in a message of its own. */
const fileOf = (i: number, count = 1): FileRecord => ({
  institution: 0,
  messageId: `M-${i}`,
  digest: "",
  version: "pacs.008.001.08",
  received: 0,
  expiry: 1,
  original: {} as FileRecord["original"],
  payments: Array.from({ length: count }, () => ({ transactionId: `TX-${i}`, uetr: randomUUID() })),
  messages: Array.from({ length: count }, (_, at) => ({
    idHash: toHex(messageIdHash(`M-${i}`, at + 1)),
    hash: "",
    count: 1,
  })),
});
const outcome = (...reasons: number[]): MessageState => ({
  kind: "settled",
  height: 1,
  time: 0,
  reasons: Uint8Array.from(reasons),
});
const rowsOf = async (table: string) => (await store.tables.run([`SELECT 1 FROM ${table}`])).length;

async function finish(i: number, state = outcome()): Promise<void> {
  const file = (await store.find(0, `M-${i}`))!;
  for (const at of file.parts.keys()) store.apply(partOf(file, at), state);
  await store.recordResponse(file);
}

test("files that arrive together share one record, and are the same after a restart", async () => {
  const files = [...Array.from({ length: 100 }, (_, i) => fileOf(i)), fileOf(100, 256), fileOf(101, 257)];
  await Promise.all(files.map((file) => store.add(file)));
  expect(await rowsOf("records")).toBeLessThan(10);
  await restart();
  for (const file of files) expect(await store.find(0, file.messageId)).toMatchObject(file);
  expect(await store.find(1, "M-0")).toBeUndefined();
});

test("at its bound the store drops the oldest finished files, and never an open one", async () => {
  await store.add(fileOf(0));
  for (let i = 1; i <= 60; i++) await store.add(fileOf(i, 200)).then(() => finish(i));
  await restart();
  expect((await stat(join(folder, "chain.sqlite"))).size).toBeLessThanOrEqual(MIB);
  const kept = await Promise.all([0, 1, 50, 60].map((i) => store.find(0, `M-${i}`)));
  expect(kept.map(Boolean)).toEqual([true, false, true, true]);
});

test("a store that is full of open files refuses another, also after a restart, until they have outcomes", async () => {
  let count = 0;
  const fill = async () => {
    for (; count < 1_000; count++) await store.add(fileOf(count, 200));
  };
  await expect(fill()).rejects.toThrow("the store is full");
  await restart();
  await expect(fill()).rejects.toThrow("the store is full");
  expect(await store.find(0, `M-${count}`)).toBeUndefined();
  await Promise.all(Array.from({ length: count }, (_, i) => finish(i)));
  await store.add(fileOf(count, 200));
  expect(store.failure).toBeUndefined();
});

test("unpaid payments are found by reference, newest first, and everything is deleted after a week", async () => {
  for (const i of [1, 2]) {
    await store.add({ ...fileOf(i), payments: [{ endToEndId: 'E"1' }] });
    await finish(i, outcome(9));
  }
  await restart();
  expect((await store.search(0, { endToEndId: 'E"1' })).map(({ file }) => file.messageId)).toEqual(["M-2", "M-1"]);
  expect([await store.search(1, { endToEndId: 'E"1' }), await store.search(0, { transactionId: 'E"1' })]).toEqual([
    [],
    [],
  ]);
  store.completeBlock(RETENTION_MS + 2);
  expect(await store.find(0, "M-1")).toBeUndefined();
  for (const table of ["records", "states"]) expect(await rowsOf(table)).toBe(0);
});

test("only a store with open files resumes below the chain's height", async () => {
  await restart(7);
  await store.add(fileOf(1));
  await restart(100);
  expect(store.height).toBe(7);
  await finish(1);
  await restart(100);
  expect(store.height).toBe(100);
});

test("a file's references do not keep its document in the heap", async () => {
  setFlagsFromString("--expose-gc");
  const heap = () => runInNewContext("gc")() ?? process.memoryUsage().heapUsed;
  const before = heap();
  for (let i = 0; i < 50; i++)
    await store.add({ ...fileOf(i), payments: [{ endToEndId: `${i}${"名".repeat(MIB / 2)}`.slice(0, 35) }] });
  expect(heap() - before).toBeLessThan(10 * MIB);
});

test("memory holds a bounded number of finished files, and one bank's open files leave room for another's", () => {
  const cache = new RecordCache();
  const payments = new Array(10_000);
  const add = (id: number, state: MessageState) => {
    const record = { id, files: [{ ...fileOf(id), payments, answered: true, parts: [state] } satisfies FileState] };
    cache.pin(record);
    cache.release(record);
  };
  for (let id = 0; id < 60; id++) add(id, outcome());
  expect([cache.records.size, cache.partsOf(0).size, cache.hasRoomFor(0)]).toEqual([5, 5, true]);
  for (let id = 60; id < 120; id++) add(id, { kind: "pending" });
  expect([cache.hasRoomFor(0), cache.hasRoomFor(1)]).toEqual([false, true]);
});

test("whatever was acknowledged survives a crash", async () => {
  const events = fc.constantFrom<MessageState | "crash">(
    outcome(),
    outcome(9),
    { kind: "expired", height: 1, time: 0 },
    { kind: "refused", code: "AG01", message: "" },
    "crash",
  );
  const model = new Map<number, MessageState>();
  const plain = (state: unknown) =>
    JSON.stringify(state, (name, value) => (name === "reasons" ? Object.values(value.data ?? value) : value));
  for (const [i, event] of fc.sample(fc.tuple(fc.nat(11), events), { numRuns: 50, seed: 1 })) {
    if (!model.has(i)) await store.add(fileOf(i)).then(() => model.set(i, { kind: "pending" }));
    if (event === "crash") {
      const [before, copy] = [folder, await mkdtemp(join(tmpdir(), "store-"))];
      cpSync(before, copy, { recursive: true });
      folder = copy;
      await restart();
      await rm(before, { recursive: true });
    } else await finish(i, event).then(() => model.set(i, nextMessageState(model.get(i)!, event)));
    for (const [id, state] of model) expect(plain((await store.find(0, `M-${id}`))?.parts)).toBe(plain([state]));
  }
});
