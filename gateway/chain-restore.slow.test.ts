/** What banks see after a disaster, when the chain was restored from a checkpoint and reuses the heights above it. */
import { join } from "node:path";
import { expect, test } from "vitest";
import { SteppedSwarm } from "../testkit/virtual-time/stepped-swarm.ts";
import type { Backup } from "../testkit/virtual-time/stepped-validator.ts";
import { harness, until } from "./testing/harness.ts";
import { uetrAt, writeFile } from "./testing/pacs008-fixtures.ts";
import { startPushing, startWebhookServer } from "./testing/webhook-server.ts";

const it = harness();
const receiver = "QSWDSESSXXX";

const fileOf = (n: number) => writeFile({ messageId: `FILE-${n}`, payments: [{ uetr: uetrAt(n) }] });

/** The state after block 1. */
let backup: Backup;

/** Settles a file of one payment in a block of its own. */
async function pay(n: number, height: number): Promise<void> {
  expect((await it.submit(fileOf(n))).status).toBe(202);
  await it.settle();
  expect(it.settledHeight()).toBe(height);
  if (height === 1) backup = await it.swarm.validator.backup();
}

/** Restores the chain from block 1, which has the first file, and starts the gateway as its process does. */
async function restore(more: Record<string, unknown> = {}, webhook?: string): Promise<void> {
  await it.swarm.restore(backup);
  await it.restart(more, webhook);
}

const uetrsOf = (entries: readonly { readonly uetrs: readonly string[] }[]) => entries.flatMap(({ uetrs }) => uetrs);

async function problemOf(query: string, feed = "feed") {
  const answer = await it.get(`/institutions/${receiver}/${feed}${query}`, receiver);
  const body: { readonly detail: string; readonly from: string } = JSON.parse(await answer.text());
  return { status: answer.status, ...body };
}

test("a payment that the restored ledger never had is made when its file comes again", async () => {
  await pay(1, 1);
  await pay(2, 2);
  await pay(3, 3);
  await restore();
  expect((await it.get("/messages/FILE-2")).status).toBe(404);
  await pay(2, 2);
  expect(await it.statusOf("FILE-2")).toMatchObject({ status: "ACSC" });
});

test("a payment that the restored ledger has is not made again, under its message id or under another", async () => {
  await pay(1, 1);
  await pay(2, 2);
  await restore();
  expect((await it.post(fileOf(1))).status).toBe(410);
  await it.post(writeFile({ messageId: "OTHER", payments: [{ uetr: uetrAt(1) }] }));
  await it.settle();
  expect(await it.statusOf("OTHER")).toMatchObject({ payments: [{ status: "RJCT", reason: { code: "DU03" } }] });
});

test("a cursor from before the restore skips no payment, and the response says where to resume", async () => {
  await pay(1, 1);
  await pay(2, 2);
  await pay(3, 3);
  const old = await it.feedOf(receiver);
  await restore();
  await pay(4, 2);
  const [first, second, third] = old.map(({ cursor }) => cursor);
  const { status, from, detail } = await problemOf(`?from=${third}`);
  expect([status, detail]).toEqual([410, expect.stringContaining("restored as of block 1")]);
  const next = await it.feedOf(receiver, `?from=${from}`);
  expect(uetrsOf(next)).toEqual([uetrAt(4)]);
  expect(await it.feedOf(receiver, `?from=${next[0]!.cursor}`)).toEqual([]);
  expect(await problemOf(`?from=${second}`)).toMatchObject({ status: 410, from, restoredHeight: 1 });
  expect(await problemOf(`?from=${first}`)).toMatchObject({ status: 410, restoredHeight: 1 });
});

test("a lagging reader gets what settled before the checkpoint from the archive, or learns that it is missing", async () => {
  await it.submit(fileOf(0));
  await pay(1, 1);
  const { settings } = await it.swarm.startArchive();
  await pay(2, 3);
  const [first] = await it.feedOf(receiver);
  await restore();
  await pay(3, 2);
  const { from } = await problemOf(`?from=${first!.cursor}`);
  const gap = await problemOf(`?from=${from}`);
  expect(gap).toMatchObject({ status: 410, detail: expect.stringContaining("not in this feed") });
  expect(uetrsOf(await it.feedOf(receiver, `?from=${gap.from}`))).toEqual([uetrAt(3)]);
  await it.restart(settings);
  expect(uetrsOf(await it.feedOf(receiver, `?from=${from}`))).toEqual([uetrAt(1), uetrAt(3)]);
});

test("a restore on the chain's first day leaves that day's report, without the undone payments", async () => {
  const folder = join(it.folder, "archive");
  await pay(1, 1);
  await it.swarm.startArchive(folder);
  await pay(2, 3);
  await restore();
  await pay(3, 2);
  await it.restart((await it.swarm.startArchive(folder)).settings);
  const answer = await it.get("/accounts/EUR/report", receiver);
  const text = await answer.text();
  expect([answer.status, text.match(/(?<=<UETR>)[^<]+/g)], text).toEqual([200, [uetrAt(1), uetrAt(3)]]);
});

test("a webhook gets what had settled before the checkpoint, nothing that was lost, and the new payments", async () => {
  const cursors: (string | undefined)[] = [];
  let isOpen = false;
  const { url, close } = await startWebhookServer(({ data }) => {
    if (isOpen) cursors.push(data.cursor);
    return isOpen ? 204 : 500;
  });
  await it.restart({}, url);
  await startPushing(it.base);
  await pay(1, 1);
  const { settings } = await it.swarm.startArchive();
  await pay(2, 3);
  await restore(settings, url);
  await pay(3, 2);
  isOpen = true;
  await until(() => cursors.length === 2);
  expect(cursors).toEqual((await it.feedOf(receiver)).map(({ cursor }) => cursor));
  close();
});

test("a gateway that was running during the restore stops serving the old chain", async () => {
  await pay(1, 1);
  await it.swarm.restore(backup);
  await it.gateway.outdated;
  expect((await it.post(fileOf(2))).status).toBe(503);
  expect((await it.get("/readyz")).status).toBe(503);
  await it.restart();
  await pay(2, 2);
});

test("a reader is notified of pruned blocks before it gets later entries", async () => {
  await pay(1, 1);
  await pay(2, 2);
  const all = await it.feedOf(receiver);
  await it.swarm.prune();
  await it.restart();
  await pay(3, 4);
  const { status, detail, from } = await problemOf(`?from=${all[0]!.cursor}`);
  expect([status, detail]).toEqual([410, expect.stringContaining("blocks 1 to 2")]);
  expect(uetrsOf(await it.feedOf(receiver, `?from=${from}`))).toEqual([uetrAt(3)]);
  expect(uetrsOf(await it.feedOf(receiver))).toEqual([uetrAt(3)]);
});

test("a cursor from before the swarm was recreated skips no payment", async () => {
  await pay(1, 1);
  const old = `?from=${(await it.feedOf(receiver))[0]?.cursor}`;
  const other = await SteppedSwarm.start();
  await it.restart({ validators: other.validators });
  expect(await problemOf(old)).toMatchObject({ status: 410, from: "0" });
  await other.close();
});

test("a chain that the validators come back to has its outcomes again", async () => {
  await pay(1, 1);
  await pay(2, 2);
  const other = await SteppedSwarm.start();
  await other.restore(backup);
  await it.restart({ validators: other.validators });
  expect((await it.get("/messages/FILE-2")).status).toBe(404);
  await it.restart({}, undefined, () => Date.now() + 2 * 86_400_000);
  expect(await it.statusOf("FILE-2")).toMatchObject({ status: "ACSC" });
  await other.close();
});
