/** Lifecycle of accepted files: block quorum, deliveries, feeds and webhooks. */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { clone } from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";
import { expect, test, vi } from "vitest";
import {
  type SettledBlock,
  SettledBlockSchema,
  GetMessageResponse_State as State,
} from "../../protocol/proto/validator/v1/validator_pb.js";
import { acceptAndDrop, failWith } from "../../testkit/virtual-time/lying-proxy.ts";
import { unfunded } from "../../testkit/virtual-time/stepped-swarm.ts";
import { harness, until } from "../testing/harness.ts";
import { type TestFile, uetrAt, writeFile } from "../testing/pacs008-fixtures.ts";
import { startWebhookServer } from "../testing/webhook-server.ts";

const it = harness();

test("an outcome counts only when F + 1 validators report the same", async () => {
  let forged = 0;
  const forge = (block: SettledBlock) => {
    forged += block.messages.length;
    const copy = clone(SettledBlockSchema, block);
    for (const message of copy.messages) message.reasons = new Uint8Array([9]);
    return copy;
  };
  // One validator is Byzantine and two are silent: a single honest report is not enough.
  it.swarm.scripts.set("a", { report: forge });
  it.swarm.scripts.set("b", { report: () => undefined });
  it.swarm.scripts.set("c", { report: () => undefined });
  await it.post(writeFile());
  await it.swarm.settle();
  await until(() => forged > 0);
  expect(await it.statusOf()).toMatchObject({ status: "ACSP" });
  expect(it.settledHeight()).toBe(0);
  // The silent ones return: two honest reports agree, and the forged one never counted.
  it.swarm.scripts.delete("b");
  it.swarm.scripts.delete("c");
  it.swarm.disconnect();
  await until(() => it.settledHeight() === 1);
  expect(await it.statusOf()).toMatchObject({ status: "ACSC" });
});

test("a forged private payload is not delivered; the true one is once it is served", async () => {
  let forged = 0;
  it.swarm.forgePrivate = (content) => {
    forged += 1;
    const copy = Uint8Array.from(content);
    copy[copy.length - 3]! ^= 1;
    return copy;
  };
  await it.post(writeFile());
  await it.swarm.settle();
  await until(() => it.settledHeight() === 1);
  expect((await it.get("/institutions/QSWDSESSXXX/feed", "QSWDSESSXXX")).status).toBe(503);
  expect(forged).toBeGreaterThanOrEqual(4);
  it.swarm.forgePrivate = undefined;
  await until(() => it.settledHeight() === 1);
  expect((await it.feedOf("QSWDSESSXXX"))[0]!.xml).toContain("Erika Mustermann");
});

async function settleThreeFiles() {
  for (let file = 1; file <= 3; file++) {
    await it.post(writeFile({ messageId: `FILE-${file}`, payments: [{ uetr: uetrAt(file) }] }));
    await it.swarm.settle();
  }
  await until(() => it.settledHeight() === 3);
  return it.feedOf("QSWDSESSXXX");
}

test("a feed is resumed by its cursor and survives restarts without repeating", async () => {
  const all = await settleThreeFiles();
  expect(all.map(({ uetrs }) => uetrs[0])).toEqual([uetrAt(1), uetrAt(2), uetrAt(3)]);
  expect(await it.feedOf("QSWDSESSXXX", `?from=${all[0]!.cursor}`)).toEqual(all.slice(1));
  expect(await it.feedOf("QSWDSESSXXX", "?limit=2")).toEqual(all.slice(0, 2));
  expect((await it.get("/institutions/QSWDSESSXXX/feed?from=x", "QSWDSESSXXX")).status).toBe(400);
  expect((await it.get("/institutions/QSWDSESSXXX/feed", "QSWADEFFXXX")).status).toBe(403);
  await it.stop();
  await rm(join(it.folder, "data"), { recursive: true });
  await it.start();
  await until(() => it.settledHeight() === 3);
  expect(await it.feedOf("QSWDSESSXXX")).toEqual(all);
});

test("a cursor of one gateway is valid at any other, also at one that is behind", async () => {
  const all = await settleThreeFiles();
  await it.stop();
  // The other gateway learns of the second block only when a reader waits there for the next entry.
  it.swarm.scriptAll({
    report: (block) => (block.height > 1n ? undefined : block),
    findPayments: () => ({ settledHeight: 1n }),
  });
  await it.start({ dataDir: join(it.folder, "other") });
  await until(() => it.settledHeight() === 1);
  const waiting = it.feedOf("QSWDSESSXXX", `?from=${all[1]!.cursor}&wait=30`);
  it.swarm.scripts.clear();
  it.swarm.disconnect();
  expect(await waiting).toEqual(all.slice(2));
  expect(await it.feedOf("QSWDSESSXXX")).toEqual(all);
});

test("a long poll answers when something settles", async () => {
  await it.post(writeFile());
  const poll = it.feedOf("QSWDSESSXXX", "?wait=30");
  await it.swarm.settle();
  expect(await poll).toHaveLength(1);
});

test("a webhook gets each delivery until it acknowledges it, also across a restart", async () => {
  const delivered: string[] = [];
  let failures = 2;
  const { url, close } = await startWebhookServer(({ headers }) => {
    if (failures-- > 0) return 500;
    delivered.push(String(headers["x-message-name"]));
    return 204;
  });
  await it.restart({}, url);
  await it.post(writeFile());
  await it.swarm.settle();
  await expect
    .poll(async () => (await it.get("/metrics")).text(), { timeout: 20_000 })
    .toContain('{result="delivered"} 1');
  await until(() => it.settledHeight() === 1);
  await it.restart({}, url);
  await it.post(writeFile({ messageId: "FILE-2", payments: [{ uetr: uetrAt(2) }] }));
  await it.swarm.settle();
  await until(() => delivered.length === 2);
  expect(delivered).toEqual(["pacs.008.001.08", "pacs.008.001.08"]);
  close();
});

test("unacknowledged entries count as webhook lag, even if the other feed is up to date", async () => {
  const { url, close } = await startWebhookServer(({ headers }) =>
    headers["x-message-name"] === "pacs.002.001.10" ? 204 : 500,
  );
  await it.restart({}, url);
  await it.post(writeFile());
  const bank = "QSWDSESSXXX";
  const payments = [{ uetr: uetrAt(2), debtorAgent: bank, creditorAgent: "QSWADEFFXXX" }];
  await it.post(writeFile({ instructingAgent: bank, payments }), { "x-institution": bank });
  await it.swarm.settle();
  const metrics = async () => (await it.get("/metrics")).text();
  await expect.poll(metrics).toMatch(/^gateway_webhooks_total\{result="delivered"\} 1$/m);
  await expect.poll(metrics).toContain('gateway_webhook_lag_blocks{bic="QSWDSESSXXX",feed="feed",shard=""} 1');
  close();
});

test("a report on one payment of a file is a message of its own, not a repetition of the report on another", async () => {
  await it.post(writeFile({ payments: [{}, {}] }));
  const paths = ["/messages/FILE-1", `/payments/${uetrAt(1)}`, `/payments/${uetrAt(2)}`];
  const ids = paths.map(async (path) => {
    const report = await it.get(path, "QSWADEFFXXX", { accept: "application/xml" });
    return /<MsgId>(\w+)</.exec(await report.text())?.[1];
  });
  expect(new Set(await Promise.all(ids)).size).toBe(3);
});

test("a message that no block includes in time is reported as expired", async () => {
  // Validators accept the message and never order it.
  it.swarm.scriptAll(acceptAndDrop);
  expect((await it.post(writeFile())).status).toBe(202);
  it.swarm.scripts.clear();
  await it.post(writeFile({ messageId: "FILE-2", payments: [{ uetr: uetrAt(2) }] }));
  await it.settle();
  expect(await it.statusOf()).toMatchObject({ status: "ACTC" });
  // A block without messages carries a time, too.
  await it.expire(Date.now() + 2 * 60 * 60 * 1000);
  expect(await it.statusOf()).toMatchObject({ status: "RJCT", payments: [{ reason: { code: "AB03" } }] });
  const reports = await it.feedOf("QSWADEFFXXX", "", "reports");
  expect(reports.map(({ xml }) => /<GrpSts>(\w+)</.exec(xml)?.[1])).toEqual(["ACSC", "RJCT"]);
});

test("an unaccepted payment delays no other when it expires, and is rejected only once its sender asks", async () => {
  const submit = failWith("full", Code.ResourceExhausted);
  const message = vi.fn(() => ({ state: State.UNKNOWN }));
  it.swarm.scriptAll({ submit, getMessage: message });
  expect((await it.post(writeFile())).status).toBe(429);
  await it.swarm.pass(Date.now() + 2 * 60 * 60 * 1000);
  await until(() => it.settledHeight() === 1);
  expect([message.mock.calls.length, await it.feedOf("QSWADEFFXXX", "", "reports")]).toEqual([0, []]);
  it.swarm.scripts.clear();
  expect((await it.get("/messages/FILE-1")).status).toBe(503);
  await it.expire(0);
  expect(await (await it.post(writeFile())).text()).toContain("<Cd>AB03</Cd>");
});

test("a payment that is accepted while it expires is reported", async () => {
  const held = Promise.withResolvers<undefined>();
  it.swarm.scriptAll({ submit: (_, truth) => truth().finally(() => held.promise) });
  const answer = it.post(writeFile());
  await until(() => it.swarm.validator.services.status().queuedPayments === 1);
  await it.expire(Date.now() + 2 * 60 * 60 * 1000);
  held.resolve(undefined);
  expect((await answer).status).toBe(202);
  const [report] = await it.feedOf("QSWADEFFXXX", "", "reports");
  expect(report?.xml).toContain("<Cd>AB03</Cd>");
});

test("a payment that another gateway has settled is never reported as expired, whatever validators hide", async () => {
  const file = writeFile({ creationTime: new Date().toISOString() });
  await it.post(file);
  await it.swarm.settle();
  await it.restart({ dataDir: join(it.folder, "other") });
  await until(() => it.settledHeight() === 1);
  it.swarm.scriptAll(acceptAndDrop);
  expect((await it.post(file)).status).toBe(202);
  it.swarm.scripts.clear();
  await it.post(writeFile({ messageId: "FILE-2", payments: [{ uetr: uetrAt(2) }] }));
  await it.settle(Date.now() + 2 * 60 * 60 * 1000);
  expect(await it.statusOf()).toMatchObject({ status: "ACSC" });
});

test("a payment that settled while the gateway was down never expires, even if validators pruned the block or do not reply", async () => {
  await it.post(writeFile({ payments: [{}, unfunded] }));
  await it.post(writeFile({ messageId: "FILE-2", payments: [{ uetr: uetrAt(3) }] }));
  await it.stop();
  await it.swarm.settle();
  await it.swarm.pass(Date.now() + 2 * 60 * 60 * 1000);
  it.swarm.validator.keptFrom = 2;
  let silent = 20;
  const message = () => {
    if (silent-- > 0) throw new ConnectError("not now", Code.Unavailable);
    return { state: State.SETTLED, height: 1n };
  };
  it.swarm.scriptAll({ getMessage: message });
  await it.start();
  await until(() => it.settledHeight() === 2);
  expect(await it.statusOf()).toMatchObject({
    payments: [{ status: "ACSC" }, { status: "RJCT", reason: { code: "NARR" } }],
  });
  expect(await it.statusOf("FILE-2")).toMatchObject({ status: "ACSC" });
  expect(await it.feedOf("QSWADEFFXXX", "", "reports")).toEqual([]);
});

test("a pruned message is never reported as expired: it may have settled while the gateway was down", async () => {
  await it.post(writeFile());
  await it.stop();
  await it.swarm.settle();
  await it.swarm.pass(Date.now() + 6 * 24 * 60 * 60 * 1000);
  it.swarm.validator.keptFrom = 2;
  it.swarm.scriptAll({ getMessage: () => ({ state: State.UNKNOWN }) });
  await it.start();
  await until(() => it.settledHeight() === 2);
  const unknown = { status: "ACTC", payments: [{ reason: { message: expect.stringContaining("audit trail") } }] };
  expect(await it.statusOf()).toMatchObject(unknown);
  const xml = await (await it.get("/messages/FILE-1", "QSWADEFFXXX", { accept: "application/xml" })).text();
  expect(xml).toContain("<TxSts>ACTC</TxSts><StsRsnInf>");
  await it.restart();
  expect(await it.statusOf()).toMatchObject(unknown);
  expect(await it.feedOf("QSWADEFFXXX", "", "reports")).toEqual([]);
});

test("a message whose private payload is lost blocks nothing else", async () => {
  it.swarm.forgePrivate = failWith("none of it here", Code.NotFound);
  await it.post(writeFile());
  await it.settle();
  expect(await it.statusOf()).toMatchObject({ status: "ACSC" });
  expect(await it.feedOf("QSWDSESSXXX")).toMatchObject([{ kind: "erased", height: 1 }]);
  expect(await (await it.get("/metrics")).text()).toContain('gateway_deliveries_total{kind="erased"} 1');
});

test("a bank whose payments cannot be fetched keeps no other waiting, and gets them after a restart", async () => {
  let withheld = 0;
  it.swarm.forgePrivate = (content) => {
    if (!Buffer.from(content).includes("Invoice 7")) return content;
    withheld += 1;
    throw new ConnectError("not now", Code.Unavailable);
  };
  await it.post(writeFile());
  await it.settle();
  const stalled = it.get("/institutions/QSWDSESSXXX/feed", "QSWDSESSXXX");
  for (let block = 2; block < 1_000; block++) await it.swarm.pass();
  const other = { uetr: uetrAt(2), creditorAgent: "QSWCSGSGXXX", after: "" };
  await it.post(writeFile({ messageId: "FILE-2", payments: [other] }));
  await it.swarm.settle();
  expect(await it.feedOf("QSWCSGSGXXX", "?wait=30")).toMatchObject([{ uetrs: [uetrAt(2)] }]);
  const reported = async () => (await it.feedOf("QSWADEFFXXX", "", "reports")).map(({ height }) => height);
  await expect.poll(reported).toEqual([1, 1_000]);
  expect((await stalled).status).toBe(503);
  expect(withheld).toBeGreaterThan(0);
  await it.stop();
  it.swarm.forgePrivate = undefined;
  // The default: the harness's timeout is shorter than the time that a page of old blocks may take.
  await it.start({ submitTimeoutMs: 10_000 });
  await until(() => it.settledHeight() === 1_000);
  expect(await it.feedOf("QSWDSESSXXX")).toMatchObject([{ uetrs: [uetrAt(1)] }]);
  expect(await it.feedOf("QSWCSGSGXXX")).toMatchObject([{ uetrs: [uetrAt(2)] }]);
  expect(await reported()).toEqual([1, 1_000]);
});

test("old versions without UETR settle under a derived one, the same at every attempt", async () => {
  const file: TestFile = { version: 2 };
  expect((await it.post(writeFile(file))).status).toBe(202);
  await it.settle();
  const [delivered] = await it.feedOf("QSWDSESSXXX");
  expect(delivered!.name).toBe("pacs.008.001.02");
  expect(delivered!.xml).not.toContain("UETR");
  expect(delivered!.uetrs[0]).toMatch(/^[0-9a-f]{8}-[0-9a-f]{4}-5/);
  expect(await it.statusOf()).toMatchObject({ payments: [{ uetr: delivered!.uetrs[0] }] });
  expect((await it.feedOf("QSWADEFFXXX", "", "reports"))[0]!.xml).not.toContain("UETR");
  expect(await (await it.get(`/payments/${delivered!.uetrs[0]}`)).json()).toMatchObject({ status: "ACSC" });
});
