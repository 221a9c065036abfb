import { Code } from "@connectrpc/connect";
import { expect, onTestFinished, test } from "vitest";
import { recordBound } from "../../testkit/bounds.ts";
import { failWith } from "../../testkit/virtual-time/lying-proxy.ts";
import { formatCursor, lastCursorOfBlock } from "../delivery/feed-cursor.ts";
import { harness } from "../testing/harness.ts";
import { uetrAt, writeFile } from "../testing/pacs008-fixtures.ts";
import { FEED_LIMITS } from "./schemas.ts";

const it = harness();
const payee = "QSWDSESSXXX";
const feed = `/institutions/${payee}/feed`;

const ask = async (path: string) => (await it.get(path, payee)).json();
const send = (n: number) => it.submit(writeFile({ messageId: `FILE-${n}`, payments: [{ uetr: uetrAt(n) }] }));
const cursorAfter = (height: number) => formatCursor(it.gateway.directory()!, { cursor: lastCursorOfBlock(height) });

function changeLimits(limits: Partial<typeof FEED_LIMITS>): void {
  const defaults = { ...FEED_LIMITS };
  Object.assign(FEED_LIMITS, limits);
  onTestFinished(() => void Object.assign(FEED_LIMITS, defaults));
}

test.each([
  ["count", "&limit=2", {}, [[1, 2], [3], []]],
  ["length", "", { pageLength: 1 }, [[1], [2], [3], []]],
])("a page that is full by its %s continues within the block", async (_, query, limits, pages) => {
  changeLimits(limits);
  for (const n of [1, 2, 3]) await send(n);
  await it.settle();
  let from = "0";
  for (const numbers of pages) {
    const { entries, next } = await ask(`${feed}?from=${from}${query}`);
    expect(entries).toMatchObject(numbers.map((n) => ({ uetrs: [uetrAt(n)] })));
    from = next;
  }
});

test("an empty page advances the cursor, so a quiet bank meets no gap", async () => {
  await it.settle();
  const page = await ask(feed);
  expect(page).toEqual({ entries: [], next: cursorAfter(it.swarm.height) });
  await it.swarm.prune();
  await it.restart();
  await send(1);
  await it.settle();
  expect(await ask(`${feed}?from=${page.next}`)).toMatchObject({ entries: [{ uetrs: [uetrAt(1)] }] });
});

test("every kind of cursor is refused beyond the chain", async () => {
  await it.restart((await it.swarm.startArchive()).settings);
  const height = it.swarm.height + 1;
  const from = `from=${cursorAfter(height)}`;
  const paths = [
    ...["feed", "reports", "requests", "netting"].map((name) => `/institutions/${payee}/${name}?${from}`),
    `${feed}?follow=true&${from}`,
    `/accounts/EUR/notifications?${from}`,
    `/pending?after=${height}.0`,
    `/payments?after=${height}`,
  ];
  const refusal = { status: 400, detail: expect.stringContaining(`beyond the chain, which has no block ${height}`) };
  expect(await Promise.all(paths.map(ask))).toEqual(paths.map(() => refusal));
});

test("a gateway that is behind the cursor answers 503, until it has caught up", async () => {
  it.swarm.scriptAll({ report: () => undefined });
  const { height } = await it.swarm.settle();
  const path = `${feed}?from=${cursorAfter(height)}`;
  const { status, headers } = await it.get(path, payee);
  expect([status, headers.get("retry-after")]).toEqual([503, "1"]);
  it.swarm.scripts.clear();
  it.swarm.disconnect();
  await it.caughtUp();
  expect(await ask(path)).toEqual({ entries: [], next: cursorAfter(height) });
});

test.each([
  [["a"], 400],
  [["a", "b"], 503],
])("without the validators %j, an unknown cursor gets %i", async (seats, status) => {
  for (const seat of seats) it.swarm.scripts.set(seat, { getAccounts: failWith("down", Code.Unavailable) });
  expect(await ask(`${feed}?from=${cursorAfter(1_000)}`)).toMatchObject({ status });
});

test("neither a poll nor a stream stays silent, and a stream asks proxies not to buffer it", async () => {
  changeLimits({ waitSeconds: 0.01, heartbeatSeconds: 0.01 });
  const began = performance.now();
  expect(await ask(`${feed}?wait=60`)).toMatchObject({ entries: [] });
  recordBound("components/shortened-poll", performance.now() - began);
  const { headers, body } = await it.get(`${feed}?follow=true`, payee);
  expect(headers.get("x-accel-buffering")).toBe("no");
  const reader = body!.pipeThrough(new TextDecoderStream()).getReader();
  expect((await reader.read()).value).toMatch(/^\n+$/);
  await reader.cancel();
});
