import { once } from "node:events";
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { serveFeed } from "../http/feed-handler.ts";
import type { Journal } from "../store/journal.ts";
import { startWebhookServer } from "../testing/webhook-server.ts";
import { openDelayableFeed } from "./delayed-messages.ts";
import { type Feed, lastCursorOfBlock } from "./feed.ts";
import { resolveCursor } from "./feed-cursor.ts";
import { runWebhook } from "./webhook.ts";

const head = { kind: "pacs.008", name: "pacs.008.001.08", messageId: "D", from: "QSWADEFFXXX", settled: "" } as const;

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "feed-"));
});
afterEach(() => rmSync(folder, { recursive: true }));

async function append(feed: Feed, height: number, xml: string): Promise<void> {
  await feed.add({ ...head, height, position: 0, uetrs: [], xml: [xml] });
  await feed.flush();
}

const webhookDefaults = { cursorText: String, onResult() {}, onStuck() {}, onLost() {} };

test("a long feed opens without a full scan, appends after its last entry, and finds every entry", async () => {
  const add = (feed: Feed, height: number) =>
    feed.add({ ...head, height, position: 0, uetrs: [], xml: ["x".repeat(2 ** 14)] });
  const first = await openDelayableFeed(folder, 2 ** 20);
  for (let height = 1; height <= 60; height++) {
    await add(first, height);
    await first.flush();
  }
  await first.close();
  // Each segment has sixteen entries: this one those from 33 to 48, and the newest the others.
  const path = join(folder, readdirSync(folder).sort().at(-2)!);
  const bytes = readFileSync(path);
  // Only a read of this entry can detect it.
  writeFileSync(path, bytes.fill("X", bytes.length - 100, bytes.length - 50));
  const feed = await openDelayableFeed(folder, 2 ** 20);
  expect(await add(feed, 60)).toBe(false);
  expect(await add(feed, 61)).toBe(true);
  await feed.flush();
  const found = async (height: number) => {
    const [next] = (await feed.read(await feed.offsetAfter(lastCursorOfBlock(height - 1)), 1)) ?? [];
    return next?.cursor;
  };
  for (const height of [2, 17, 20, 32, 50, 60, 61])
    expect(await found(height)).toBe(lastCursorOfBlock(height - 1) + 1n);
  await feed.close();
});

test("entries of one block keep their own cursors at any height", async () => {
  const feed = await openDelayableFeed(folder, 2 ** 20);
  for (const position of [0, 1, 2])
    expect(await feed.add({ ...head, height: 2 ** 40, position, uetrs: [], xml: ["x"] })).toBe(true);
  await feed.flush();
  const cursor = 2n ** 60n + 1n;
  expect(await resolveCursor(`${cursor}`, { feed, chain: undefined }, async () => undefined)).toMatchObject({ cursor });
  expect(await feed.read(await feed.offsetAfter(cursor), 1)).toMatchObject([{ cursor: cursor + 1n }]);
  await feed.close();
});

test("a reader that is far behind needs few disk reads, also after a restart", async () => {
  const first = await openDelayableFeed(folder, 2 ** 20);
  for (let height = 1; height <= 800; height++) {
    await first.add({ ...head, height, position: 0, uetrs: [], xml: ["x".repeat(900)] });
    if (height % 20 === 0) await first.flush();
  }
  await first.close();
  const feed = await openDelayableFeed(folder, 2 ** 20);
  const read = vi.spyOn((feed as unknown as { journal: Journal }).journal, "read");
  // The last entries of the first segment, which has 256 KiB.
  const offset = await feed.offsetAfter(lastCursorOfBlock(200));
  expect(read.mock.calls.length).toBeLessThan(8);
  expect((await feed.read(offset, 1))?.[0]?.cursor).toBe(lastCursorOfBlock(200) + 1n);
  await feed.close();
});

test("a feed exceeds its retention size by at most a quarter, however small that is", async () => {
  const [kept, entry] = [2 ** 20, 2 ** 16];
  const feed = await openDelayableFeed(folder, kept);
  for (let height = 1; height <= (4 * kept) / entry; height++) await append(feed, height, "x".repeat(entry));
  await feed.close();
  const bytes = readdirSync(folder).reduce((sum, name) => sum + statSync(join(folder, name)).size, 0);
  expect(bytes).toBeGreaterThanOrEqual(kept);
  expect(bytes).toBeLessThan(1.25 * kept + 2 * entry);
});

test("a client that disconnects before its feed is opened leaks no stream", async () => {
  const feed = await openDelayableFeed(folder, 2 ** 20);
  const served = Promise.withResolvers<void>();
  const server = createServer(async (_, response) => {
    await once(response, "close");
    const parameters = { from: "0", limit: 1000, wait: 0, follow: "true" } as const;
    const { signal } = new AbortController();
    served.resolve(serveFeed({ feed, chain: undefined }, async () => undefined, parameters, response, signal));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const reader = request({ port: (server.address() as AddressInfo).port }).end();
  reader.on("error", () => {});
  await once(server, "request");
  reader.destroy();
  await expect(served.promise).resolves.toBeUndefined();
  server.close();
  await feed.close();
});

test("a webhook that times out on an entry gets a longer timeout, and then the next entry", async () => {
  const feed = await openDelayableFeed(join(folder, "feed"), 2 ** 20);
  for (const height of [1, 2]) await append(feed, height, "<a/>");
  const server = createServer((entry, response) => {
    entry.resume();
    setTimeout(() => response.end(), 20);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const lags: number[] = [];
  await runWebhook({
    ...webhookDefaults,
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    feed,
    last: lastCursorOfBlock(2),
    offsetFile: join(folder, "offset"),
    signal: new AbortController().signal,
    retry: { first: 1, last: 60_000 },
    timeout: 1,
    onResult: (result, lag) => void (result === "delivered" && lags.push(lag)),
  });
  expect(lags).toEqual([expect.any(Number), 0]);
  server.close();
  server.closeAllConnections();
  await feed.close();
});

test("entries deleted before the webhook acknowledged them are reported", async () => {
  const feed = await openDelayableFeed(join(folder, "feed"), 2 ** 20);
  for (let height = 1; feed.start === 0; height++) await append(feed, height, "x".repeat(2 ** 16));
  writeFileSync(join(folder, "offset"), "1");
  const lost: number[] = [];
  const stop = new AbortController();
  await runWebhook({
    ...webhookDefaults,
    url: "",
    feed,
    offsetFile: join(folder, "offset"),
    signal: stop.signal,
    retry: { first: 1, last: 1 },
    timeout: 1,
    onLost(bytes) {
      lost.push(bytes);
      stop.abort();
    },
  });
  expect(lost).toEqual([feed.start - 1]);
  await feed.close();
});

/** Pushes an entry to a webhook at this address; returns the reason if delivery fails. */
async function push(url: string): Promise<unknown> {
  const feed = await openDelayableFeed(join(folder, "feed"), 2 ** 20);
  await append(feed, 1, "<a/>");
  const stop = new AbortController();
  let reason: unknown;
  await runWebhook({
    ...webhookDefaults,
    url,
    feed,
    last: lastCursorOfBlock(1),
    offsetFile: join(folder, "offset"),
    signal: stop.signal,
    retry: { first: 1, last: 2 },
    timeout: 10_000,
    onStuck(error) {
      reason = error;
      stop.abort();
    },
  });
  await feed.close();
  return reason;
}

test("the reason for a failed webhook delivery is reported", async () => {
  const { url, close } = await startWebhookServer(() => 404);
  expect(await push(url)).toEqual(new Error("the answer is 404"));
  close();
});

test("a webhook gets the credentials from its URL", async () => {
  const seen: unknown[] = [];
  const { url, close } = await startWebhookServer(({ headers }) => {
    seen.push(headers.authorization);
    return 204;
  });
  expect(await push(url.replace("//", "//bank:s%40fe@"))).toBeUndefined();
  expect(seen).toEqual([`Basic ${btoa("bank:s@fe")}`]);
  close();
});
