/** A residency zone that fails between certifying a payment and its delivery delays no other sender's entries. */
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { Code, ConnectError } from "@connectrpc/connect";
import { expect, onTestFinished, test } from "vitest";
import { BANKS } from "../testing/directory-fixture.ts";
import { harness, until } from "../testing/harness.ts";
import { uetrAt, writeFile } from "../testing/pacs008-fixtures.ts";
import { startPushing, startWebhookServer } from "../testing/webhook-server.ts";

const it = harness();
const payee = "QSWDSESSXXX";

async function payFrom(bic: string, n: number, more = {}): Promise<void> {
  const payments = [{ uetr: uetrAt(n), debtorAgent: bic, ...more }];
  const file = writeFile({ messageId: `FILE-${n}`, instructingAgent: bic, payments });
  expect((await it.submit(file, { "x-institution": bic })).status).toBe(202);
  await it.settle();
}

const uetrsOf = (entries: readonly { readonly uetrs: readonly string[] }[]) => entries.flatMap(({ uetrs }) => uetrs);

async function delayedSendersAfter(entries: readonly { readonly cursor: string }[]) {
  const response = await it.get(`/institutions/${payee}/feed?from=${entries.at(-1)!.cursor}`, payee);
  const page = await response.json();
  expect(page.entries).toEqual([]);
  return page.delayedSenders;
}

test("feeds and webhooks go on past a sender whose zone is down, and have its payments once the zone is back", async () => {
  const pushed = new Set<unknown>();
  const { url, close } = await startWebhookServer(({ headers }) => {
    pushed.add(headers["x-message-id"]);
    return 204;
  });
  onTestFinished(() => void close());
  const other = { dataDir: join(it.folder, "other") };
  await it.restart(other, url);
  await startPushing(it.base);
  await it.restart();
  await payFrom(BANKS[0], 1);
  await payFrom(BANKS[1], 2, { after: "" });
  await payFrom(BANKS[0], 3, { after: "" });
  const [first, second, third] = (await it.feedOf(payee)).map(({ messageId }) => messageId);

  // Another gateway comes to these blocks when seat d, the zone's only member, is down.
  it.swarm.forgePrivate = (content, seat) => {
    if (seat === "d") throw new ConnectError("down", Code.Unavailable);
    if (Buffer.from(content).includes("Invoice 7")) throw new ConnectError("not here", Code.NotFound);
    return content;
  };
  await it.restart(other, url);
  await expect.poll(() => it.settledHeight(), { timeout: 15_000 }).toBe(3);
  const passed = await it.feedOf(payee, "?wait=5");
  expect(uetrsOf(passed)).toEqual([uetrAt(2)]);
  const rest = () => it.feedOf(payee, `?from=${passed[0]!.cursor}`);
  expect(await rest()).toEqual([]);
  expect(await delayedSendersAfter(passed)).toBe(1);
  // Nothing in a cursor tells the sender that a report is missing, so an empty page would mislead it.
  expect((await it.get(`/institutions/${BANKS[0]}/reports`)).status).toBe(503);
  expect([...pushed]).toEqual([second]);

  await it.restart(other, url);
  it.swarm.forgePrivate = undefined;
  await expect.poll(async () => uetrsOf(await rest()), { timeout: 15_000 }).toEqual([1, 3].map(uetrAt));
  expect(await delayedSendersAfter(await rest())).toBeUndefined();
  await until(() => pushed.size === 3);
  expect([...pushed]).toEqual([second, first, third]);
});

test("a fetch that takes longer than each poll still ends, while another sender keeps the polls short", async () => {
  await payFrom(BANKS[0], 1);
  await it.restart();
  it.swarm.forgePrivate = (content) => (Buffer.from(content).includes("Invoice 7") ? delay(1_500, content) : content);
  const read: string[] = [];
  for (let [n, from] = [2, "0"]; !read.includes(uetrAt(1)); n++) {
    await payFrom(BANKS[1], n, { after: "" });
    const page = await it.feedOf(payee, `?from=${from}&wait=5`);
    read.push(...uetrsOf(page));
    from = page.at(-1)!.cursor;
  }
  expect(read[0]).toBe(uetrAt(2));
  expect(new Set(read).size).toBe(read.length);
});

test("a cursor between two payments of a message continues with the second, under another MsgId", async () => {
  await it.submit(writeFile({ payments: [1, 2, 3].map((n) => ({ uetr: uetrAt(n) })) }));
  await it.settle();
  for (const [bic, feed] of [
    [payee, "feed"],
    [BANKS[0], "reports"],
  ] as const) {
    const [whole] = await it.feedOf(bic, "", feed);
    const from = whole!.cursor.replace(/\d+$/, (last) => `${BigInt(last) - 2n}`);
    const [rest] = await it.feedOf(bic, `?from=${from}`, feed);
    expect(rest).toMatchObject({ cursor: whole!.cursor, position: 2, uetrs: [2, 3].map(uetrAt) });
    expect([1, 2, 3].map((n) => rest!.xml.includes(uetrAt(n)))).toEqual([false, true, true]);
    expect(rest!.messageId).not.toBe(whole!.messageId);
  }
});
