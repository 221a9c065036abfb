/** A swarm's gateways appear as one to banks: each knows the files that another has had executed. */
import { join } from "node:path";
import { Code } from "@connectrpc/connect";
import { expect, test, vi } from "vitest";
import { SubmitResponse_Outcome as Outcome } from "../protocol/proto/validator/v1/validator_pb.js";
import { acceptAndDrop, failWith } from "../testkit/virtual-time/lying-proxy.ts";
import { unfunded } from "../testkit/virtual-time/stepped-swarm.ts";
import { BANKS } from "./testing/directory-fixture.ts";
import { harness, statusesIn, until } from "./testing/harness.ts";
import { uetrAt, writeFile } from "./testing/pacs008-fixtures.ts";

const it = harness();
/** A gateway does not look up a file that was created after its start, unless it saw the id in a block. */
const createdLater = { creationTime: new Date(Date.now() + 3_600_000).toISOString() };

test("a file whose response was lost is paid once when another gateway signs it again", async () => {
  await it.submit(writeFile());
  await it.restart();
  expect((await it.submit(writeFile())).status).toBe(202);
  await it.settle();
  expect(await statusesIn(await it.post(writeFile()))).toBe("ACSC");
  expect(await it.feedOf("QSWDSESSXXX")).toHaveLength(1);
  expect(await it.feedOf("QSWADEFFXXX", "", "reports")).toHaveLength(1);
});

test.each([{}, createdLater])("a file that another gateway has settled gets the same answer (%j)", async (created) => {
  const file = writeFile({ ...created, payments: [{}, unfunded] });
  const first = await (await it.post(file)).text();
  await it.swarm.pass();
  await it.restart();
  const again = await it.post(file);
  expect([again.status, again.headers.get("x-repeated"), await again.text()]).toEqual([200, "true", first]);
  const payments = [{ status: "ACSC" }, { status: "RJCT", reason: { code: "AM04" } }];
  expect(await it.statusOf()).toMatchObject({ status: "PART", payments });
});

test("payments that were rejected through another gateway are not made when their file comes here, also if its block is gone", async () => {
  const file = writeFile({ payments: [{}, {}] });
  await it.submit(file);
  await it.swarm.settleUnfunded();
  await it.restart();
  const again = await it.post(file);
  expect([again.status, await statusesIn(again)]).toEqual([422, "AM04 AM04"]);
  await it.stop();
  await it.swarm.prune();
  await it.start();
  expect((await it.post(file)).status).toBe(410);
  expect([(await it.swarm.settle()).messages, it.swarm.submissions.length]).toEqual([[], 1]);
});

test("a settled payment is settled at every gateway, whatever the outcome of other files that contain it", async () => {
  const status = async () => (await it.get(`/payments/${uetrAt(1)}`)).json();
  const settle = async (messageId: string, addBlock = it.settle) => {
    expect((await it.submit(writeFile({ messageId }))).status).toBe(202);
    await addBlock();
  };
  await settle("REJECTED", it.settleUnfunded);
  expect(await status()).toMatchObject({ status: "RJCT", payments: [{ reason: { code: "AM04" } }] });
  await it.restart();
  await settle("MADE");
  await settle("DUPLICATE");
  expect(await it.statusOf("DUPLICATE")).toMatchObject({ payments: [{ status: "RJCT", reason: { code: "DU03" } }] });
  const made = { messageId: "MADE", status: "ACSC", payments: [{ status: "ACSC" }] };
  expect(await status()).toMatchObject(made);
  await it.restart();
  expect(await status()).toMatchObject(made);
});

/** Asks for the status of the first file. */
const statusRequest = `<Document xmlns="urn:iso:std:iso:20022:tech:xsd:pacs.028.001.03"><FIToFIPmtStsReq><GrpHdr><MsgId>ASK-1</MsgId><CreDtTm>2026-11-23T09:00:00Z</CreDtTm></GrpHdr><OrgnlGrpInf><OrgnlMsgId>FILE-1</OrgnlMsgId><OrgnlMsgNmId>pacs.008.001.08</OrgnlMsgNmId></OrgnlGrpInf></FIToFIPmtStsReq></Document>`;

test("every gateway reports the same status for a file, whichever submitted it", async () => {
  const payments = [{}, unfunded, { uetr: undefined }];
  await it.submit(writeFile({ payments }));
  await it.submit(writeFile({ messageId: "FILE-2", version: 4, payments: [{ transactionId: "TX-9" }] }));
  await it.settle();
  const paths = ["/messages/FILE-1", "/messages/FILE-2", `/payments/${uetrAt(2)}`];
  const readStatuses = async () => ({
    statuses: await Promise.all(paths.map(async (path) => (await it.get(path)).json())),
    asked: await (await it.post(statusRequest)).text(),
    reports: await it.feedOf("QSWADEFFXXX", "", "reports"),
    feed: await it.feedOf("QSWDSESSXXX"),
  });
  const first = await readStatuses();
  expect(first.reports).toHaveLength(2);
  await it.restart();
  expect(await readStatuses()).toEqual(first);

  await it.submit(writeFile({ messageId: "FILE-3", payments: [{ uetr: uetrAt(7) }] }));
  await it.restart();
  for (const id of ["FILE-3", "FILE-4"]) expect((await it.get(`/messages/${id}`)).status).toBe(404);
});

test("a request for several payments gets their file's report, and is refused if it names no file", async () => {
  await it.post(writeFile({ payments: [{}, {}] }));
  const payments = [1, 2].map((at) => `<TxInf><OrgnlUETR>${uetrAt(at)}</OrgnlUETR></TxInf>`).join("");
  const request = statusRequest.replace("</FIToFIPmtStsReq>", `${payments}</FIToFIPmtStsReq>`);
  const report = await (await it.post(request)).text();
  expect([1, 2].map((at) => report.includes(uetrAt(at)))).toEqual([true, true]);
  for (const id of ["", "A".repeat(36)]) {
    const refused = await it.post(request.replace(/<OrgnlGrpInf>.*<\/OrgnlGrpInf>/, "").replace("ASK-1", id));
    // The schema admits neither id.
    expect([refused.status, await refused.text()]).toEqual([400, expect.stringContaining("<Ref>NOTPROVIDED</Ref>")]);
  }
});

test("another gateway's file is not reported as unknown while too few validators reply", async () => {
  await it.post(writeFile());
  await it.restart();
  const message = failWith("not now", Code.Unavailable);
  for (const { seat } of it.swarm.validators.slice(1)) it.swarm.scripts.set(seat, { findMessages: message });
  expect((await it.get("/messages/FILE-1")).status).toBe(503);
  const asked = await it.post(statusRequest);
  expect([asked.status, await asked.text()]).toEqual([503, expect.not.stringContaining("NOTFOUND")]);
  it.swarm.scripts.clear();
  expect(await it.statusOf()).toMatchObject({ status: "ACSC" });
  expect((await it.get("/messages/FILE-2")).status).toBe(404);
});

test.each([
  ["the same payment", writeFile(createdLater), [200, "ACSC"]],
  ["another payment", writeFile({ payments: [{ uetr: uetrAt(3) }] }), [422, "DU01"]],
  ["a corrected account", writeFile().replace(/<IBAN>SE\d+<\/IBAN>/, "<Othr><Id>1001</Id></Othr>"), [422, "DU01"]],
])(
  "of two files that two gateways submit under one message id, one is paid, and the other has %s",
  async (_, other, expected) => {
    await it.submit(writeFile());
    await it.restart({ submitTimeoutMs: 20_000 });
    // A validator takes only one message under an id; the copies that other validators take leave no outcome.
    it.swarm.scriptAll(acceptAndDrop);
    const answer = it.post(other);
    await until(() => it.swarm.submissions.length === 2);
    await it.settle();
    for (const response of [await answer, await it.post(other)])
      expect([response.status, await statusesIn(response)]).toEqual(expected);
    expect(await it.statusOf()).toMatchObject({ payments: [{ uetr: uetrAt(1), status: "ACSC" }] });
    expect(await it.feedOf("QSWADEFFXXX", "", "reports")).toMatchObject([{ uetrs: [uetrAt(1)] }]);
  },
);

test("a payment that another gateway sent in time is not called late while it may still settle", async () => {
  await it.submit(writeFile());
  await it.stop();
  const days = 3 * 24 * 60 * 60 * 1000;
  await it.start({}, undefined, () => Date.now() + days);
  expect((await it.post(writeFile())).status).toBe(503);
  await it.settle();
  expect((await it.post(writeFile())).status).toBe(200);
  expect(await it.statusOf()).toMatchObject({ status: "ACSC" });
});

test.each([429, 202])(
  "a file that got %i and has expired is paid when it is resent, and reported once",
  async (first) => {
    it.swarm.scriptAll(first === 429 ? { submit: failWith("full", Code.ResourceExhausted) } : acceptAndDrop);
    expect((await it.submit(writeFile())).status).toBe(first);
    await it.stop();
    it.swarm.scripts.clear();
    const later = Date.now() + 2 * 60 * 60 * 1000;
    await it.swarm.pass(later);
    await it.start({}, undefined, () => later);
    expect((await it.post(writeFile())).status).toBe(200);
    await it.restart();
    const reports = await it.feedOf("QSWADEFFXXX", "", "reports");
    expect(reports.map(({ xml }) => /<GrpSts>(\w+)</.exec(xml)?.[1])).toEqual(["ACSC"]);
  },
);

test("a file that another gateway has settled gets that outcome, however late it is retried", async () => {
  const file = { payments: [{}, unfunded] };
  await it.post(writeFile(file));
  await it.restart();
  await until(() => it.settledHeight() === 1);
  // Validators know the message id with other bytes, because this gateway counts the expiry from now.
  const known = { outcome: Outcome.REFUSED, reasonCode: "DU01", reason: "another message has this message id" };
  it.swarm.scriptAll({ submit: () => known });
  // It also describes the same account differently.
  const again = writeFile(file).replaceAll("</CdtrAcct>", "<Ccy>EUR</Ccy></CdtrAcct>");
  expect((await it.post(again)).status).toBe(200);
  const reason = { code: "AM04" };
  expect(await it.statusOf()).toMatchObject({ payments: [{ status: "ACSC" }, { status: "RJCT", reason }] });

  await it.stop();
  const days = 3 * 24 * 60 * 60 * 1000;
  await it.swarm.pass(Date.now() + days);
  await it.start({}, undefined, () => Date.now() + days);
  await until(() => it.settledHeight() === 2);
  expect((await it.post(writeFile(file))).status).toBe(200);
  expect(await it.statusOf()).toMatchObject({ payments: [{ status: "ACSC" }, { status: "RJCT", reason }] });
  it.swarm.scripts.clear();
  // The first payment was made, the second was not.
  const late = await (await it.post(writeFile({ ...file, messageId: "FILE-2" }))).text();
  expect([...late.matchAll(/<Cd>(\w+)</g)].map(([, code]) => code)).toEqual(["DU03", "DT05"]);

  const other = await it.post(writeFile({ payments: [{}, { amount: "7.00" }], messageId: "FILE-1" }));
  expect([other.status, await other.text()]).toEqual([422, expect.stringContaining("<Cd>DU01<")]);
});

test.each([0, 3])("validator %i, which accepts a settled file as new, does not hide its outcome", async (byzantine) => {
  await it.post(writeFile());
  await it.post(writeFile({ messageId: "FILE-2", payments: [{ uetr: uetrAt(2) }] }));
  await it.swarm.pass();
  await it.restart({ submitTimeoutMs: 20_000 });
  it.swarm.scripts.set(it.swarm.validators[byzantine]!.seat, acceptAndDrop);
  const reused = writeFile({ ...createdLater, messageId: "FILE-2", payments: [{ uetr: uetrAt(3) }] });
  const blocks = setInterval(() => void it.swarm.pass(), 200);
  const ask = async (file: string) => statusesIn(await it.post(file));
  const answers = await Promise.all([writeFile(createdLater), reused].map(ask)).finally(() => clearInterval(blocks));
  expect(answers).toEqual(["ACSC", "DU01"]);
  expect(it.swarm.submissions.map(({ seat }) => seat)).toContain(it.swarm.validators[byzantine]!.seat);
});

test("a new gateway needs no block that validators have pruned", async () => {
  await it.post(writeFile());
  await it.swarm.settle();
  await it.stop();
  await it.swarm.prune();
  await it.start();
  await it.post(writeFile({ messageId: "FILE-2", payments: [{ uetr: uetrAt(2) }] }));
  await it.settle();
  expect(await it.statusOf("FILE-2")).toMatchObject({ status: "ACSC" });
});

test("a payment in a pruned block is settled for its two parties, and hidden from all others", async () => {
  await it.post(writeFile());
  await it.settle();
  await it.stop();
  await it.swarm.prune();
  await it.start();
  const getPayment = (bic?: string) => it.get(`/payments/${uetrAt(1)}`, bic);
  expect(await (await getPayment()).json()).toMatchObject({ uetr: uetrAt(1), status: "ACSC", heights: [1] });
  expect(await (await getPayment("QSWDSESSXXX")).json()).toMatchObject({ status: "ACSC", from: "QSWADEFFXXX" });
  expect((await getPayment("QSWCSGSGXXX")).status).toBe(404);
  // The same payment under another message id is still known to have been made.
  const copy = writeFile({ messageId: "FILE-2", payments: [{ amount: "1.00" }] });
  const again = await it.post(copy, undefined, "?dry-run");
  expect(await again.text()).toContain("<Cd>DU03</Cd>");
});

test("a new gateway starts at the newest block, and fetches nothing for banks that do not use it", async () => {
  await it.post(writeFile({ messageId: "FILE-0", payments: [{ uetr: uetrAt(0) }] }));
  await it.submit(writeFile({ payments: Array.from({ length: 1_200 }, () => ({})) }));
  await it.stop();
  await it.swarm.pass();
  const [fetched, report] = [vi.fn((content) => content), vi.fn((block) => block)];
  it.swarm.forgePrivate = fetched;
  it.swarm.scriptAll({ report });
  await it.start();
  await it.settle();
  expect(new Set(report.mock.calls.map(([{ height }]) => height))).toEqual(new Set([2n, 3n]));
  expect(fetched).not.toHaveBeenCalled();
  expect((await it.feedOf("QSWDSESSXXX")).flatMap(({ uetrs }) => uetrs)).toHaveLength(1_201);
});

test("a gateway outside a residency zone gets its private data only for a bank that is paid", async () => {
  const inZone = ["QSWADEFFXXX", "QSWDSESSXXX"];
  await it.serve(inZone, { zone: "EU" });
  await it.submit(writeFile());
  await it.submit(writeFile({ messageId: "ABROAD", payments: [{ uetr: uetrAt(2), creditorAgent: "QSWCSGSGXXX" }] }));
  const fetched = vi.fn((content) => content);
  it.swarm.forgePrivate = fetched;
  const webhook = { url: "http://127.0.0.1:1/", secretFile: join(it.folder, "secret") };
  const institutions = BANKS.map((bic) => ({
    bic,
    keyFile: join(it.folder, bic),
    ...(inZone.includes(bic) && { zone: "EU", webhook }),
  }));
  await it.restart({ institutions });
  await it.settle();
  for (const answer of [
    await it.post(writeFile({ messageId: "FILE-3", payments: [{ uetr: uetrAt(3) }] })),
    await it.get("/messages/FILE-1"),
    await it.get("/institutions/QSWDSESSXXX/feed", "QSWDSESSXXX"),
  ])
    expect([answer.status, await answer.text()]).toEqual([
      403,
      expect.stringContaining("outside the residency zone EU"),
    ]);
  expect(await it.feedOf("QSWCSGSGXXX")).toMatchObject([{ uetrs: [uetrAt(2)] }]);
  expect(fetched).toHaveBeenCalledTimes(1);
});
