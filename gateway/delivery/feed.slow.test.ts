/** A bank that is added to an existing gateway, or returns to it, misses no payment. */
import { Code } from "@connectrpc/connect";
import { expect, test, vi } from "vitest";
import { decodePrivatePayload, encodePrivatePayload } from "../../protocol/codec/private-payload.ts";
import { failWith } from "../../testkit/virtual-time/lying-proxy.ts";
import { BANKS } from "../testing/directory-fixture.ts";
import { harness, until } from "../testing/harness.ts";
import { uetrAt, writeFile } from "../testing/pacs008-fixtures.ts";
import { cursorOf, formatCursor, heightAfter, parseCursor } from "./feed-cursor.ts";

const it = harness();
const newcomer = "QSWDSESSXXX";
const others = BANKS.filter((bic) => bic !== newcomer);

const unavailable = failWith("not now", Code.Unavailable);

const heights = async (bic: string, feed?: "reports") => (await it.feedOf(bic, "", feed)).map(({ height }) => height);

/** Pays the new bank in a block of its own, which is processed at once. */
async function pay(height: number): Promise<void> {
  const file = writeFile({ messageId: `FILE-${height}`, payments: [{ uetr: uetrAt(height) }] });
  expect((await it.submit(file)).status).toBe(202);
  await it.swarm.settle();
  await until(() => it.settledHeight() === height);
}

test("a new bank gets earlier payments once and in order, and the others get no duplicates", async () => {
  await it.serve(others);
  await pay(1);
  await it.serve(BANKS);
  await pay(2);
  await it.serve(others);
  await pay(3);
  await it.serve(BANKS);
  await pay(4);
  await expect.poll(() => heights(newcomer)).toEqual([1, 2, 3, 4]);
  expect(await heights("QSWADEFFXXX", "reports")).toEqual([1, 2, 3, 4]);
});

test("a stalled feed blocks no other bank, and later delivers its payments", async () => {
  await it.serve(others);
  await pay(1);
  it.swarm.forgePrivate = (content) => (Buffer.from(content).includes("FILE-1") ? unavailable() : content);
  await it.serve(BANKS);
  await pay(2);
  const [other, payments] = [BANKS[1], [{ debtorAgent: BANKS[1], creditorAgent: BANKS[2] }]];
  await it.post(writeFile({ messageId: "OTHER", instructingAgent: other, payments }), { "x-institution": other });
  expect([await heights(other, "reports"), await heights(BANKS[2])]).toEqual([[3], [3]]);
  it.swarm.forgePrivate = undefined;
  await it.restart();
  await pay(4);
  await expect.poll(() => heights(newcomer)).toEqual([1, 2, 4]);
  await pay(5);
  await expect.poll(() => heights(newcomer)).toEqual([1, 2, 4, 5]);
});

test("a returning bank is notified of a gap if no validator has all the blocks since", async () => {
  await it.serve(BANKS);
  await pay(1);
  const [last] = await it.feedOf(newcomer);
  await it.serve(others);
  await pay(2);
  await pay(3);
  it.swarm.validator.keptFrom = 3;
  await it.serve(BANKS);
  const readOn = () => it.get(`/institutions/${newcomer}/feed?from=${last!.cursor}`, newcomer);
  await expect.poll(async () => (await readOn()).status).toBe(410);
  // The feed knows it after a restart, too.
  await it.serve(BANKS);
  const problem: { readonly detail: string; readonly from: string } = JSON.parse(await (await readOn()).text());
  expect(problem.detail).toContain("to 2 are no longer kept");
  expect(await it.feedOf(newcomer, `?from=${problem.from}`)).toMatchObject([{ height: 3 }]);
});

test("a returning bank gets reports for files that were executed meanwhile", async () => {
  const payments = [{ debtorAgent: newcomer, creditorAgent: "QSWCSGSGXXX" }];
  await it.submit(writeFile({ instructingAgent: newcomer, payments }), { "x-institution": newcomer });
  await it.serve(others);
  await it.settle();
  await it.serve(BANKS);
  expect(await heights(newcomer, "reports")).toEqual([1]);
});

test("entries of one block keep their own cursors at any height", () => {
  const chain = it.gateway.directory()!;
  const cursor = cursorOf({ height: 2 ** 40, position: 1 });
  expect(parseCursor(chain, formatCursor(chain, { cursor }))).toEqual({ kind: "ok", cursor: 2n ** 63n + 1n });
  expect(heightAfter(cursor)).toBe(2 ** 40);
});

test("a bank that polls with an old cursor has the blocks after it read once", async () => {
  await pay(1);
  for (let block = 0; block < 50; block++) await it.swarm.pass();
  await it.serve(BANKS);
  const [last] = await it.feedOf(newcomer);
  const streams = it.gateway.validators.map(({ client }) => vi.spyOn(client.undecoded, "watchSettlements"));
  expect(await it.feedOf(newcomer, `?from=${last?.cursor}`)).toEqual([]);
  // The gateway's own stream of new blocks may open only now.
  expect(streams.flatMap(({ mock }) => mock.calls).filter(([{ bics }]) => !bics?.length)).toEqual([]);
});

test("a reader that disconnects frees its place", async () => {
  await it.restart({ limits: { maxWaiting: 1 } });
  const read = (query = "") => it.get(`/institutions/${newcomer}/feed${query}`, newcomer);
  const stream = await read("?follow=true");
  expect((await read()).status).toBe(429);
  await stream.body?.cancel();
  await expect.poll(async () => (await read()).status).toBe(200);
});

test("readers that do not read hold a bounded part of a feed", async () => {
  it.swarm.scriptAll({
    report: (block) => ({ ...block, messages: block.messages.map((one) => ({ ...one, settled: 8_192 })) }),
  });
  await pay(1);
  await it.restart();
  const fetches = vi.spyOn(it.gateway.validators[0]!.client, "getPrivate");
  const readers = [1, 2, 3, 4].map(() => it.gateway.readFeed(3, "feed", { cursor: 0n }, new AbortController().signal));
  const entries = readers.map((reader) => reader.next());
  await Promise.all(entries.slice(0, 3));
  expect(fetches).toHaveBeenCalledTimes(3);
  await readers[0]?.return(undefined);
  expect(await entries[3]).toMatchObject({ value: { kind: "entries" } });
});

test("messages that exceed their reservation are fetched one at a time, as the reader takes them", async () => {
  const after = `<RmtInf>${`<Ustrd>${"x".repeat(140)}</Ustrd>`.repeat(400)}</RmtInf>`;
  for (const n of [1, 2, 3])
    await it.submit(writeFile({ messageId: `M-${n}`, payments: [{ uetr: uetrAt(n), after }] }));
  await it.restart();
  await it.settle();
  const fetches = vi.spyOn(it.gateway.validators[0]!.client, "getPrivate");
  await it.feedOf(newcomer, "?limit=1");
  expect(fetches.mock.calls.map(([{ messages }]) => messages?.length)).toEqual([3, 1]);
  expect((await it.feedOf(newcomer)).flatMap(({ uetrs }) => uetrs)).toEqual([1, 2, 3].map(uetrAt));
});

test("a payment to an account that the gateway does not know yet is not skipped", async () => {
  await pay(1);
  await it.restart();
  const accounts = it.gateway.directory()!.accounts as Map<number, unknown>;
  const all = [...accounts];
  accounts.clear();
  let fetches = 0;
  it.swarm.forgePrivate = (content) => {
    if (++fetches === 2) for (const [index, account] of all) accounts.set(index, account);
    return content;
  };
  expect(await heights(newcomer)).toEqual([1]);
});

test("a delivery needs no other bank's items, and a validator cannot withhold the bank's own", async () => {
  await it.submit(writeFile({ payments: [{}, { creditorAgent: "QSWCSGSGXXX" }] }));
  await it.restart();
  await it.settle();
  const whole = await it.feedOf(newcomer);
  const empty = { salt: new Uint8Array(16), content: new Uint8Array(0) };
  it.swarm.forgePrivate = (content, seat) => {
    const items = decodePrivatePayload(content);
    return encodePrivatePayload([seat === "d" && items.kind === "ok" ? items.value[0]! : empty, empty]);
  };
  expect(await it.feedOf(newcomer)).toEqual(whole);
});
