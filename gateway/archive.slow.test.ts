/** A new gateway answers for payments that only the archive still has. */
import { join } from "node:path";
import { Code } from "@connectrpc/connect";
import { expect, test } from "vitest";
import { utcDayOf } from "../lib/utc-day.ts";
import { Excerpt_Payload } from "../protocol/proto/validator/v1/validator_pb.js";
import { failWith } from "../testkit/virtual-time/lying-proxy.ts";
import { unfunded } from "../testkit/virtual-time/stepped-swarm.ts";
import { asSender, harness, statusesIn } from "./testing/harness.ts";
import { uetrAt, writeFile } from "./testing/pacs008-fixtures.ts";

const it = harness();
const [sender, receiver] = ["QSWADEFFXXX", "QSWDSESSXXX"];
const HOUR = 3_600_000;
const file = writeFile({ payments: [{}, unfunded] });
const queries = [
  ["/messages/FILE-1", sender],
  [`/payments/${uetrAt(1)}`, sender],
  [`/payments/${uetrAt(2)}`, sender],
  [`/payments/${uetrAt(1)}`, receiver],
] as const;

const readAll = async () => ({
  statuses: await Promise.all(
    queries.map(async ([path, bic]) => ({ ...(await (await it.get(path, bic)).json()), time: 0, timeline: undefined })),
  ),
  feeds: [await it.feedOf(receiver), await it.feedOf(sender, "", "reports")],
});

/** Settles a file of which the ledger rejects a part, and one of which the gateway refuses a part. */
async function pay(): Promise<void> {
  await it.submit(
    writeFile({
      messageId: "PART",
      payments: [
        { uetr: uetrAt(3), creditorAgent: "QSWCSGSGXXX" },
        { uetr: uetrAt(4), currency: "SEK" },
      ],
    }),
  );
  await it.submit(file);
  await it.settle();
}

/** Archives the chain, has validators drop it, and starts a new gateway so many hours later. */
async function age(hours: number, more = {}) {
  const archived = it.swarm.validator.services.horizon();
  const archive = await it.swarm.startArchive();
  it.swarm.validator.keptFrom = archived.height + 1;
  if (hours > 120) it.swarm.validator.forgetUpTo(archived);
  const now = Date.now() + hours * HOUR;
  await it.swarm.pass(now);
  await it.restart({ ...archive.settings, ...more }, undefined, () => now);
  return archive;
}

test.each([26, 30 * 24])(
  "after %i hours, statuses, feeds and the answer to a resend are the first ones",
  async (hours) => {
    await pay();
    const first = await readAll();
    await age(hours);
    expect(await readAll()).toEqual(first);
    expect(await it.statusOf("PART")).toMatchObject({ status: "PART" });
    expect((await it.get(`/payments/${uetrAt(9)}`)).status).toBe(404);
    expect(await statusesIn(await it.post(file))).toBe("ACSC AM04");
    expect(await readAll()).toEqual(first);
    expect(it.swarm.submissions).toHaveLength(2);
  },
);

test.each([false, true])(
  "a cancelled payment for day 9 gets its first outcome on day 6 (bundled: %s)",
  async (bundled) => {
    const signer = bundled ? { delegateKeyFile: join(it.folder, "delegate") } : {};
    if (bundled) await it.restart(signer);
    const scheduled = writeFile({ payments: [{ date: utcDayOf(Date.now() + 9 * 24 * HOUR) }] });
    await it.post(scheduled);
    await it.settle();
    await it.swarm.decide(it.swarm.pending()[0]!, "cancel");
    await it.settle();
    await age(6 * 24, signer);
    expect(await statusesIn(await it.post(scheduled, asSender, "?wait=1"))).toBe("DS02");
    for (const [path, bic] of queries.slice(0, 2))
      expect(await statusesIn(await it.get(path, bic, { accept: "application/xml" })), path).toBe("DS02");
    await it.settle(Date.now() + 222 * HOUR);
    expect([it.swarm.pending(), await it.feedOf(receiver)]).toEqual([[], []]);
  },
);

test("statements, old feed pages and searches need neither whole blocks nor whole messages", async () => {
  const toSeveral = [{ creditorAgent: "QSWCSGSGXXX" }, {}, unfunded, {}];
  await it.submit(writeFile({ payments: toSeveral }));
  await it.settle();
  const today = utcDayOf(Date.now());
  const search = async (bic: string) => (await (await it.get(`/payments?date=${today}`, bic)).json()).payments;
  const readOwn = async () => ({
    feeds: [await it.feedOf(receiver), await it.feedOf("QSWCSGSGXXX"), await it.feedOf(sender, "", "reports")],
    found: [await search(sender), await search(receiver)],
  });
  const first = await readOwn();
  expect(first.found.map(({ length }) => length)).toEqual([4, 2]);
  const archive = await age(1);
  const ofAllBanks = failWith("that reads other banks' payments", Code.Internal);
  archive.script = { getBlockRange: ofAllBanks, getPrivate: ofAllBanks };
  expect(await readOwn()).toEqual(first);
  const report = await (await it.get("/accounts/EUR/report", receiver)).text();
  expect(report.match(/<EndToEndId>/g)).toHaveLength(2);
});

test("entries and statements are numbered without gaps, alike in all three documents", async () => {
  const began = Date.now();
  const dayAfter = (days: number) => began + days * 24 * HOUR;
  await it.submit(writeFile({ payments: [{}, unfunded, {}] }));
  await it.settle();
  const creationTime = new Date(dayAfter(1)).toISOString();
  const later = {
    messageId: "LATER",
    creationTime,
    payments: [{ uetr: uetrAt(7), transactionId: "TX-7", date: utcDayOf(dayAfter(1)) }],
  };
  await it.swarm.pass(dayAfter(1));
  await it.restart({}, undefined, () => dayAfter(1));
  await it.submit(writeFile(later));
  await it.settle(dayAfter(1));
  async function numbersIn(path: string) {
    const xml = await (await it.get(`/accounts/EUR/${path}`, receiver)).text();
    return Array.from(xml.matchAll(/<(ElctrncSeqNb|NtryRef)>(\d+)/g), ([, name, number]) => `${name} ${number}`);
  }
  await it.restart((await it.swarm.startArchive()).settings, undefined, () => dayAfter(1));
  expect(await numbersIn("report")).toEqual(["ElctrncSeqNb 2", "NtryRef 3"]);
  expect(await numbersIn("notifications")).toEqual(["NtryRef 3"]);

  // Days without a block have no statement, and take no number.
  for (const days of [4, 5]) await it.swarm.pass(dayAfter(days));
  await it.restart((await it.swarm.startArchive()).settings, undefined, () => dayAfter(5));
  const statements = [];
  for (const days of [0, 1, 4]) statements.push(await numbersIn(`statement?date=${utcDayOf(dayAfter(days))}`));
  expect(statements).toEqual([
    ["ElctrncSeqNb 1", "NtryRef 1", "NtryRef 2"],
    ["ElctrncSeqNb 2", "NtryRef 3"],
    ["ElctrncSeqNb 3"],
  ]);
});

test("after the duplicate window, the same ids in a new document are a new payment", async () => {
  await pay();
  await age(30 * 24);
  const now = Date.now() + 30 * 24 * HOUR;
  const date = new Date(now).toISOString().slice(0, 10);
  await it.submit(writeFile({ creationTime: new Date(now).toISOString(), payments: [{ date }, { date }] }));
  await it.settle(now);
  expect(await it.statusOf()).toMatchObject({ status: "ACSC", heights: [5] });
});

test.each([Code.Unavailable, Code.DataLoss])("an archive that fails with code %i denies nothing", async (code) => {
  await pay();
  const archive = await age(30 * 24, { submitTimeoutMs: 500 });
  const feed = [`/institutions/${receiver}/feed`, receiver] as const;
  for (const [method, ask] of [
    ["findMessages", () => it.get(...queries[0])],
    ["getPayment", () => it.get(...queries[1])],
    ["getReceivedPayment", () => it.get(...queries[3])],
    ["findMessages", () => it.post(file)],
    ["findPayments", () => it.post(file.replace("FILE-1", "COPY"))],
    ["report", () => it.get(...feed)],
    ["readBankList", () => it.get("/accounts/EUR/report")],
  ] as const) {
    archive.script = { [method]: failWith("not now", code) };
    expect((await ask()).status, method).toBe(503);
    archive.script = {};
  }
  archive.script = { readExcerpts: failWith("not now", code), getPrivate: failWith("not now", code) };
  expect((await it.get(...feed)).status).toBe(503);
  archive.script = {};
  expect(await it.feedOf(receiver, "?wait=30")).toHaveLength(1);
});

test("after an erasure a payment is still settled, its entry is a notice, and no partly refused file reads as settled", async () => {
  await pay();
  const [entry] = await it.feedOf(receiver);
  (await age(30 * 24)).script = {
    getPrivate: failWith("erased", Code.FailedPrecondition),
    readExcerpts: ({ messages }) => ({ excerpts: messages.map(() => ({ payload: Excerpt_Payload.ERASED })) }),
  };
  expect(await it.feedOf(receiver)).toMatchObject([{ kind: "erased", cursor: entry?.cursor, xml: "" }]);
  expect(await (await it.get(...queries[1])).json()).toMatchObject({ status: "ACSC" });
  expect((await it.get("/messages/PART")).status).toBe(410);
});

test("a file that was executed after its gateway had stopped, six days ago, gets its outcome from the archive", async () => {
  await it.submit(writeFile({ payments: [{}, {}] }));
  await it.stop();
  await it.swarm.settle();
  await age(150);
  expect(await it.statusOf()).toMatchObject({ status: "ACSC" });
});

test("a recent payment has its status while the archive is down", async () => {
  await pay();
  const archive = await it.swarm.startArchive();
  await it.swarm.forget();
  const down = failWith("down", Code.Unavailable);
  archive.script = { getPayment: down, findPayments: down };
  await it.restart(archive.settings);
  await it.post(
    writeFile({ messageId: "NEW", creationTime: new Date().toISOString(), payments: [{ uetr: uetrAt(9) }] }),
  );
  await it.settle();
  expect(await (await it.get(`/payments/${uetrAt(9)}`, receiver)).json()).toMatchObject({ status: "ACSC" });
});

test("an archive that a restore left behind reports and delivers no undone payment", async () => {
  await it.settle();
  const backup = await it.swarm.validator.backup();
  await pay();
  const { url } = await it.swarm.startArchive();
  await it.stop();
  await it.swarm.restore(backup);
  await it.swarm.pass();
  await it.restart({ archives: [{ url }] });
  expect((await it.get(...queries[1])).status).toBe(404);
  // The feed begins before the backup, where only an archive of this chain may answer.
  expect((await it.get(`/institutions/${receiver}/feed`, receiver)).status).toBe(503);
});
