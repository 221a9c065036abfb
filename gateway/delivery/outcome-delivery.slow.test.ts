/** Lifecycle of submitted files: block quorum, deliveries, feeds and webhooks. */
import { setTimeout as delay } from "node:timers/promises";
import { clone } from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";
import { expect, test } from "vitest";
import { type SettledBlock, SettledBlockSchema } from "../../protocol/proto/validator/v1/validator_pb.js";
import { acceptAndDrop, failWith } from "../../testkit/virtual-time/lying-proxy.ts";
import { unfunded } from "../../testkit/virtual-time/stepped-swarm.ts";
import { harness, statusesIn, until } from "../testing/harness.ts";
import { type TestFile, uetrAt, writeFile } from "../testing/pacs008-fixtures.ts";
import { startPushing, startWebhookServer } from "../testing/webhook-server.ts";

const it = harness();

test("an outcome counts only when F + 1 validators report the same", async () => {
  let forged = 0;
  const forge = (block: SettledBlock) => {
    forged += block.messages.length;
    const copy = clone(SettledBlockSchema, block);
    for (const message of copy.messages) message.reasons = new Uint8Array([9]);
    return copy;
  };
  // The Byzantine validator reports alone, so that no honest report can overtake it.
  it.swarm.scripts.set("a", { report: forge });
  for (const seat of ["b", "c", "d"]) it.swarm.scripts.set(seat, { report: () => undefined });
  await it.submit(writeFile());
  await it.swarm.settle();
  await until(() => forged === 1);
  // The gateway asks for that block again, and a single honest report is not enough either.
  it.swarm.scripts.delete("d");
  it.swarm.disconnect();
  await until(() => forged > 1);
  expect([it.settledHeight(), it.served.quotas.outcomes.used]).toEqual([0, 1]);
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
  await it.submit(writeFile());
  // A gateway fetches nothing that it has sent itself.
  await it.restart();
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
    await it.submit(writeFile({ messageId: `FILE-${file}`, payments: [{ uetr: uetrAt(file) }] }));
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
  await it.restart();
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
  await it.start();
  await until(() => it.settledHeight() === 1);
  const waiting = it.feedOf("QSWDSESSXXX", `?from=${all[1]!.cursor}&wait=30`);
  it.swarm.scripts.clear();
  it.swarm.disconnect();
  expect(await waiting).toEqual(all.slice(2));
  expect(await it.feedOf("QSWDSESSXXX")).toEqual(all);
});

test("a long poll answers when something settles", async () => {
  await it.submit(writeFile());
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
  await startPushing(it.base);
  await it.submit(writeFile());
  await it.swarm.settle();
  await expect.poll(it.metrics, { timeout: 20_000 }).toContain('{result="delivered"} 1');
  await until(() => it.settledHeight() === 1);
  await it.restart({}, url);
  await it.submit(writeFile({ messageId: "FILE-2", payments: [{ uetr: uetrAt(2) }] }));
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
  await startPushing(it.base);
  await it.submit(writeFile());
  const bank = "QSWDSESSXXX";
  const payments = [{ uetr: uetrAt(2), debtorAgent: bank, creditorAgent: "QSWADEFFXXX" }];
  await it.submit(writeFile({ instructingAgent: bank, payments }), { "x-institution": bank });
  await it.swarm.settle();
  const { metrics } = it;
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

test("a file that expires unexecuted gets no report, and is still paid when it is resent", async () => {
  it.swarm.scriptAll(acceptAndDrop);
  expect((await it.submit(writeFile())).status).toBe(202);
  await it.restart();
  it.swarm.scripts.clear();
  await it.settle(Date.now() + 2 * 60 * 60 * 1000);
  expect((await it.get("/messages/FILE-1")).status).toBe(404);
  expect(await it.feedOf("QSWADEFFXXX", "", "reports")).toEqual([]);
  await it.restart({}, undefined, () => it.swarm.validator.services.horizon().time);
  expect(await statusesIn(await it.post(writeFile()))).toBe("ACSC");
});

test("a file that validators have no room for leaves no trace", async () => {
  it.swarm.scriptAll({ submit: failWith("full", Code.ResourceExhausted) });
  expect((await it.post(writeFile())).status).toBe(429);
  it.swarm.scripts.clear();
  await it.settle();
  expect((await it.get("/messages/FILE-1")).status).toBe(404);
  expect(await it.feedOf("QSWADEFFXXX", "", "reports")).toEqual([]);
  expect(await statusesIn(await it.post(writeFile()))).toBe("ACSC");
});

test("the resend of a settled payment gets its report, though validators take it for a new one", async () => {
  const file = writeFile({ creationTime: new Date().toISOString() });
  const report = await (await it.post(file)).text();
  await it.restart();
  it.swarm.scriptAll(acceptAndDrop);
  const resent = it.post(file);
  while (!(await Promise.race([resent, delay(50)]))) await it.settle();
  const again = await resent;
  expect([again.headers.get("x-repeated"), await again.text()]).toEqual(["true", report]);
});

test("a file whose block is pruned is no longer known and never rejected, and its paid payment is found", async () => {
  const file = writeFile({ payments: [{}, unfunded] });
  await it.submit(file);
  await it.stop();
  await it.swarm.settle();
  await it.swarm.prune();
  await it.start();
  const statuses = async () => [await it.get("/messages/FILE-1"), await it.post(file)].map(({ status }) => status);
  expect(await statuses()).toEqual([410, 410]);
  expect(await (await it.get(`/payments/${uetrAt(1)}`)).json()).toMatchObject({ status: "ACSC" });
  it.swarm.scriptAll({ findMessages: failWith("not now", Code.Unavailable) });
  expect(await statuses()).toEqual([503, 503]);
  expect(await it.feedOf("QSWADEFFXXX", "", "reports")).toEqual([]);
});

test("a file that validators have forgotten is no longer known, rather than absent", async () => {
  await it.post(writeFile());
  await it.stop();
  await it.swarm.forget();
  await it.start();
  expect((await it.get("/messages/FILE-1")).status).toBe(410);
  expect(await it.feedOf("QSWADEFFXXX", "", "reports")).toEqual([]);
});

test("a message whose private payload is lost blocks nothing else", async () => {
  it.swarm.forgePrivate = failWith("none of it here", Code.NotFound);
  await it.submit(writeFile());
  await it.restart();
  await it.settle();
  expect((await it.get("/messages/FILE-1")).status).toBe(410);
  expect(await (await it.get(`/payments/${uetrAt(1)}`)).json()).toMatchObject({ status: "ACSC" });
  expect(await it.feedOf("QSWDSESSXXX")).toMatchObject([{ kind: "erased", height: 1 }]);
  expect(await it.metrics()).toContain('gateway_deliveries_total{kind="erased"} 1');
});

test("a bank whose payments cannot be fetched keeps no other waiting, and gets them after a restart", async () => {
  let withheld = 0;
  it.swarm.forgePrivate = (content) => {
    if (!Buffer.from(content).includes("Invoice 7")) return content;
    withheld += 1;
    throw new ConnectError("not now", Code.Unavailable);
  };
  await it.submit(writeFile());
  await it.restart();
  await it.settle();
  const stalled = it.get("/institutions/QSWDSESSXXX/feed", "QSWDSESSXXX");
  for (let block = 2; block < 1_000; block++) await it.swarm.pass();
  const other = { uetr: uetrAt(2), debtorAgent: "QSWBUS33XXX", creditorAgent: "QSWCSGSGXXX", after: "" };
  const file = writeFile({ messageId: "FILE-2", instructingAgent: other.debtorAgent, payments: [other] });
  await it.submit(file, { "x-institution": other.debtorAgent });
  await it.swarm.settle();
  expect(await it.feedOf("QSWCSGSGXXX", "?wait=30")).toMatchObject([{ uetrs: [uetrAt(2)] }]);
  const reported = async (bic: string) => (await it.feedOf(bic, "", "reports")).map(({ height }) => height);
  expect(await reported(other.debtorAgent)).toEqual([1_000]);
  expect((await stalled).status).toBe(503);
  expect(withheld).toBeGreaterThan(0);
  await it.stop();
  it.swarm.forgePrivate = undefined;
  // The default: the harness's timeout is shorter than the time that a page of old blocks may take.
  await it.start({ submitTimeoutMs: 10_000 });
  await until(() => it.settledHeight() === 1_000);
  expect(await it.feedOf("QSWDSESSXXX")).toMatchObject([{ uetrs: [uetrAt(1)] }]);
  expect(await it.feedOf("QSWCSGSGXXX")).toMatchObject([{ uetrs: [uetrAt(2)] }]);
  expect(await reported("QSWADEFFXXX")).toEqual([1]);
});

test("old versions without UETR settle under a derived id, the same at every attempt", async () => {
  const file: TestFile = { version: 2 };
  expect((await it.submit(writeFile(file))).status).toBe(202);
  await it.settle();
  const [delivered] = await it.feedOf("QSWDSESSXXX");
  expect(delivered!.name).toBe("pacs.008.001.02");
  expect(delivered!.xml).not.toContain("UETR");
  const { uetrs, ids: [paymentId] = [] } = delivered!;
  expect([uetrs, paymentId]).toEqual([[], expect.stringMatching(/^[0-9a-f]{12}5[0-9a-f]{19}$/)]);
  expect(await it.statusOf()).toMatchObject({ payments: [{ paymentId }] });
  expect((await it.feedOf("QSWADEFFXXX", "", "reports"))[0]!.xml).not.toContain("UETR");
  expect(await (await it.get(`/payments/${paymentId}`)).json()).toMatchObject({ status: "ACSC" });
});
