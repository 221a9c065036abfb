/** A swarm's gateways appear as one to banks: each knows the files that another accepted. */
import { join } from "node:path";
import { Code, ConnectError } from "@connectrpc/connect";
import { expect, test } from "vitest";
import { SubmitResponse_Outcome as Outcome } from "../protocol/proto/validator/v1/validator_pb.js";
import { acceptAndDrop, failWith } from "../testkit/virtual-time/lying-proxy.ts";
import { unfunded } from "../testkit/virtual-time/stepped-swarm.ts";
import { harness, until } from "./testing/harness.ts";
import { uetrAt, writeFile } from "./testing/pacs008-fixtures.ts";

const it = harness();
/** A gateway does not look up a file that was created after its start, unless it saw the id in a block. */
const createdNow = () => ({ creationTime: new Date().toISOString() });

test("another gateway with the same keys builds the same messages for a file whose response was lost", async () => {
  const file = writeFile({ creationTime: new Date().toISOString() });
  await it.post(file);
  await it.restart({ dataDir: join(it.folder, "other") });
  expect((await it.post(file)).status).toBe(202);
  const [first, last] = [it.swarm.submissions[0]!, it.swarm.submissions.at(-1)!];
  expect(it.swarm.submissions).toHaveLength(2);
  expect(Buffer.compare(first.message, last.message)).toBe(0);
  expect(Buffer.compare(first.private, last.private)).toBe(0);
});

test("a file that another gateway has settled with the same messages gets that outcome at once, after a restart too", async () => {
  const file = { creationTime: new Date().toISOString(), payments: [{}, unfunded] };
  await it.post(writeFile(file));
  await it.swarm.settle();
  await it.stop();
  const payments = [{ status: "ACSC" }, { status: "RJCT", reason: { code: "AM04" } }];
  for (const name of ["other", "third"]) {
    await it.start({ dataDir: join(it.folder, name) });
    await it.caughtUp();
    const messageId = `FILE-${name}`;
    await it.post(writeFile({ messageId, payments: [{ uetr: uetrAt(it.swarm.height + 2) }] }));
    await it.settle();
    if (name === "third") {
      // From here on the gateway relies on its record of blocks, which has nothing of other gateways' files.
      await it.restart({ dataDir: join(it.folder, name) });
    }
    expect((await it.post(writeFile(file))).status).toBe(202);
    expect(await it.statusOf()).toMatchObject({ status: "PART", payments });
    await it.stop();
  }
  await it.start();
  expect(it.swarm.submissions).toHaveLength(3);
});

test("payments that were rejected through another gateway are not made when their file comes here, after a restart too", async () => {
  const file = writeFile({ payments: [{}, {}] });
  await it.post(file);
  await it.swarm.settleUnfunded();
  await it.stop();
  const other = { dataDir: join(it.folder, "other") };
  await it.start(other);
  await it.caughtUp();
  // With an outcome of its own on record, the gateway reads no earlier block again.
  await it.post(writeFile({ messageId: "OWN", payments: [{ uetr: uetrAt(9) }] }));
  await it.settle();
  await it.restart(other);
  expect((await it.post(file)).status).toBe(202);
  await it.settle();
  const rejected = { status: "RJCT", reason: { code: "AM04" } };
  expect(await it.statusOf()).toMatchObject({ status: "RJCT", payments: [rejected, rejected] });
  expect(it.swarm.submissions).toHaveLength(2);
});

test("an evicted file gets the same response, and is not paid through a gateway that knows nothing of it", async () => {
  const first = await (await it.post(writeFile())).text();
  await it.swarm.settleUnfunded();
  await it.post(writeFile({ messageId: "FILE-2", payments: [{ uetr: uetrAt(2) }] }));
  await it.settle();
  await it.restart();
  expect(await (await it.post(writeFile())).text()).toBe(first);
  expect(await it.statusOf()).toMatchObject({ status: "RJCT", payments: [{ reason: { code: "AM04" } }] });
  await it.stop();
  await it.swarm.prune();
  await it.start({ dataDir: join(it.folder, "new") });
  expect((await it.post(writeFile())).status).toBe(422);
  expect((await it.swarm.settle()).messages).toEqual([]);
});

test("a settled payment is settled at every gateway, whatever the outcome of other files that contain it", async () => {
  const status = async () => (await it.get(`/payments/${uetrAt(1)}`)).json();
  const settle = async (messageId: string, addBlock = it.settle) => {
    expect((await it.post(writeFile({ messageId }))).status).toBe(202);
    await addBlock();
  };
  await settle("REJECTED", it.settleUnfunded);
  expect(await status()).toMatchObject({ status: "RJCT", payments: [{ reason: { code: "AM04" } }] });
  await it.restart({ dataDir: join(it.folder, "other") });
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

test("every gateway reports the same status for a file, whichever accepted it", async () => {
  const payments = [{}, unfunded, { uetr: undefined }];
  await it.post(writeFile({ payments }));
  await it.post(writeFile({ messageId: "FILE-2", version: 4, payments: [{ transactionId: "TX-9" }] }));
  await it.settle();
  const paths = ["/messages/FILE-1", "/messages/FILE-2", `/payments/${uetrAt(2)}`];
  const readStatuses = async () => ({
    statuses: await Promise.all(
      paths.map(async (path) => ({ ...(await (await it.get(path)).json()), time: "", timeline: [] })),
    ),
    asked: /<GrpSts>.*/.exec(await (await it.post(statusRequest)).text())?.[0],
    reports: await it.feedOf("QSWADEFFXXX", "", "reports"),
    feed: await it.feedOf("QSWDSESSXXX"),
  });
  const first = await readStatuses();
  expect(first.reports).toHaveLength(2);
  await it.restart({ dataDir: join(it.folder, "other") });
  await until(() => it.settledHeight() === 1);
  expect(await readStatuses()).toEqual(first);

  await it.post(writeFile({ messageId: "FILE-3", payments: [{ uetr: uetrAt(7) }] }));
  await it.restart();
  expect(await it.statusOf("FILE-3")).toMatchObject({ status: "ACTC", payments: [] });
  expect((await it.get("/messages/FILE-4")).status).toBe(404);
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
  await it.restart({ dataDir: join(it.folder, "other") });
  const message = failWith("not now", Code.Unavailable);
  for (const { seat } of it.swarm.validators.slice(1)) it.swarm.scripts.set(seat, { getMessage: message });
  expect((await it.get("/messages/FILE-1")).status).toBe(503);
  const asked = await it.post(statusRequest);
  expect([asked.status, await asked.text()]).toEqual([503, expect.not.stringContaining("NOTFOUND")]);
  it.swarm.scripts.clear();
  expect(await it.statusOf()).toMatchObject({ status: "ACTC" });
  expect((await it.get("/messages/FILE-2")).status).toBe(404);
});

test("of two files that two gateways accept under one message id, one is paid and the other is reported as a duplicate", async () => {
  await it.post(writeFile({ payments: [{ amount: "7.00" }] }));
  await it.post(writeFile({ messageId: "FILE-2", payments: [{ uetr: uetrAt(2) }] }));
  await it.restart({ dataDir: join(it.folder, "other") });
  // A validator takes only one message under an id; the copies that other validators take leave no outcome.
  it.swarm.scriptAll(acceptAndDrop);
  const now = new Date().toISOString();
  await it.post(writeFile({ payments: [{ uetr: uetrAt(3) }] }));
  await it.post(writeFile({ messageId: "FILE-2", creationTime: now, payments: [{ uetr: uetrAt(2) }] }));
  expect(new Set(it.swarm.submissions.map(({ message }) => Buffer.from(message).toString("hex"))).size).toBe(4);
  await it.settle();
  expect(await it.statusOf()).toMatchObject({ payments: [{ status: "RJCT", reason: { code: "DU01" } }] });
  expect(await it.statusOf("FILE-2")).toMatchObject({ payments: [{ status: "ACSC" }] });
  const reports = await it.feedOf("QSWADEFFXXX", "", "reports");
  // Reports on the first gateway's files, and on the one that was not paid.
  expect(reports.map(({ xml, uetrs }) => [/<GrpSts>(\w+)</.exec(xml)?.[1], ...uetrs])).toEqual([
    ["ACSC", uetrAt(1)],
    ["ACSC", uetrAt(2)],
    ["RJCT", uetrAt(3)],
  ]);
});

test("a file with a corrected account is a duplicate at another gateway, too, once the first one was paid", async () => {
  const corrected = (messageId: string, uetr: string) =>
    writeFile({ messageId, payments: [{ uetr }] }).replace(/<IBAN>SE\d+<\/IBAN>/, "<Othr><Id>1001</Id></Othr>");
  await it.post(writeFile());
  await it.swarm.settle();
  await it.post(writeFile({ messageId: "FILE-2", payments: [{ uetr: uetrAt(2) }] }));
  await it.restart({ dataDir: join(it.folder, "other") });
  await until(() => it.settledHeight() === 1);
  expect(await (await it.post(corrected("FILE-1", uetrAt(1)))).text()).toContain("<Cd>DU01</Cd>");
  // The first gateway's file has not settled yet, so another validator accepts this one.
  it.swarm.scriptAll(acceptAndDrop);
  expect((await it.post(corrected("FILE-2", uetrAt(2)))).status).toBe(202);
  await it.settle();
  expect(await it.statusOf("FILE-2")).toMatchObject({ payments: [{ status: "RJCT", reason: { code: "DU01" } }] });
});

test("a payment that another gateway sent in time is not called late while it may still settle", async () => {
  await it.post(writeFile());
  await it.stop();
  const days = 3 * 24 * 60 * 60 * 1000;
  await it.start({ dataDir: join(it.folder, "other") }, undefined, () => Date.now() + days);
  expect((await it.post(writeFile())).status).toBe(503);
  await it.settle();
  expect((await it.post(writeFile())).status).toBe(202);
  expect(await it.statusOf()).toMatchObject({ status: "ACSC" });
});

/**
 * A gateway answers a file with this status, and no validator keeps it. Another one takes `copy` under its message id,
 * which expires later, and a block has that. Returns the statuses that the first gateway reports; `wasDown`: it starts
 * again only after that block.
 */
async function settleLater(copy: string, first: number, wasDown: boolean): Promise<readonly (string | undefined)[]> {
  const submit = ({ message }: { message: Uint8Array }) => {
    if (first === 429) throw new ConnectError("full", Code.ResourceExhausted);
    return { outcome: Outcome.ACCEPTED, message };
  };
  it.swarm.scriptAll({ submit });
  expect((await it.post(writeFile())).status).toBe(first);
  it.swarm.scripts.clear();
  await it.stop();
  const later = Date.now() + 2 * 60 * 60 * 1000;
  await it.start({ dataDir: join(it.folder, "other") }, undefined, () => later);
  expect((await it.post(copy)).status).toBe(202);
  await it.stop();

  await it.swarm.pass(later);
  if (wasDown) await it.swarm.settle(later);
  await it.start();
  await until(() => it.settledHeight() >= 1);
  if (!wasDown) await it.swarm.settle(later);
  await until(() => it.settledHeight() === 2);
  const reports = await it.feedOf("QSWADEFFXXX", "", "reports");
  return reports.map(({ xml }) => /<GrpSts>(\w+)</.exec(xml)?.[1]);
}

test.each([
  { first: 429, wasDown: true },
  { first: 429, wasDown: false },
  { first: 202, wasDown: true },
])(
  "a payment that settles through another gateway has not expired at the one that had answered $first (was down: $wasDown)",
  async ({ first, wasDown }) => {
    expect(await settleLater(writeFile(), first, wasDown)).toEqual(["ACSC"]);
    expect(await it.statusOf()).toMatchObject({ status: "ACSC" });
  },
);

test("a file that expires while another one settles under its message id is reported once", async () => {
  expect(await settleLater(writeFile({ payments: [{ amount: "7.00" }] }), 202, true)).toEqual(["ACSC", "RJCT"]);
  expect(await it.statusOf()).toMatchObject({ status: "RJCT" });
});

test("a file that another gateway has settled gets that outcome, however late it is retried", async () => {
  const file = { payments: [{}, unfunded] };
  await it.post(writeFile(file));
  await it.swarm.settle();
  await it.restart({ dataDir: join(it.folder, "other") });
  await until(() => it.settledHeight() === 1);
  // Validators know the message id with other bytes, because this gateway counts the expiry from now.
  const known = { outcome: Outcome.REFUSED, reasonCode: "DU01", reason: "another message has this message id" };
  it.swarm.scriptAll({ submit: () => known });
  // It also describes the same account differently.
  const again = writeFile(file).replaceAll("</CdtrAcct>", "<Ccy>EUR</Ccy></CdtrAcct>");
  expect((await it.post(again)).status).toBe(202);
  const reason = { code: "AM04" };
  expect(await it.statusOf()).toMatchObject({ payments: [{ status: "ACSC" }, { status: "RJCT", reason }] });

  await it.stop();
  const days = 3 * 24 * 60 * 60 * 1000;
  await it.swarm.pass(Date.now() + days);
  await it.start({ dataDir: join(it.folder, "third") }, undefined, () => Date.now() + days);
  await until(() => it.settledHeight() === 2);
  expect((await it.post(writeFile(file))).status).toBe(202);
  expect(await it.statusOf()).toMatchObject({ payments: [{ status: "ACSC" }, { status: "RJCT", reason }] });
  it.swarm.scripts.clear();
  // The first payment was made, the second was not.
  const late = await (await it.post(writeFile({ ...file, messageId: "FILE-2" }))).text();
  expect([...late.matchAll(/<Cd>(\w+)</g)].map(([, code]) => code)).toEqual(["DU03", "DT05"]);

  const other = await it.post(writeFile({ payments: [{}, { amount: "7.00" }], messageId: "FILE-1" }));
  expect([other.status, await other.text()]).toEqual([422, expect.stringContaining("<Cd>DU01<")]);
});

/**
 * Settles two files. Then starts a gateway that does not know them, and one validator that accepts everything as new.
 */
async function settleElsewhere(byzantine: number): Promise<void> {
  await it.post(writeFile());
  await it.post(writeFile({ messageId: "FILE-2", payments: [{ uetr: uetrAt(2) }] }));
  await it.swarm.settle();
  await it.stop();
  const other = { dataDir: join(it.folder, "other") };
  await it.start(other);
  await it.post(writeFile({ messageId: "OWN", payments: [{ uetr: uetrAt(9) }] }));
  await it.settle();
  // From here on the gateway relies on its record of blocks, which has nothing of other gateways' files.
  await it.restart(other);
  const known = { outcome: Outcome.REFUSED, reasonCode: "DU01", reason: "another message has this message id" };
  it.swarm.scriptAll({ submit: () => known });
  it.swarm.scripts.set(it.swarm.validators[byzantine]!.seat, { submit: () => ({ outcome: Outcome.ACCEPTED }) });
}

test("a single validator that accepts a settled file as new does not hide its outcome", async () => {
  await settleElsewhere(3);
  expect((await it.post(writeFile(createdNow()))).status).toBe(202);
  expect(it.swarm.submissions.at(-1)?.seat).toBe(it.swarm.validators[3]!.seat);
  expect(await it.statusOf()).toMatchObject({ status: "ACSC" });
  const reused = await it.post(writeFile({ ...createdNow(), messageId: "FILE-2", payments: [{ uetr: uetrAt(3) }] }));
  expect(await reused.text()).toContain("<Cd>DU01</Cd>");
});

test("if that validator is the first one asked, the outcome is adopted when the file goes to another one", async () => {
  await settleElsewhere(0);
  expect((await it.post(writeFile(createdNow()))).status).toBe(202);
  expect(await it.statusOf()).not.toMatchObject({ status: "ACSC" });
  await it.swarm.pass(Date.now() + 20_000);
  await expect.poll(async () => (await it.statusOf()).status, { timeout: 20_000 }).toBe("ACSC");
});

test("a new gateway needs no block that validators have pruned", async () => {
  await it.post(writeFile());
  await it.swarm.settle();
  await it.stop();
  await it.swarm.prune();
  await it.start({ dataDir: join(it.folder, "new") });
  await it.post(writeFile({ messageId: "FILE-2", payments: [{ uetr: uetrAt(2) }] }));
  await it.settle();
  expect(await it.statusOf("FILE-2")).toMatchObject({ status: "ACSC" });
});

test("a payment in a pruned block is settled for its two parties, and hidden from all others", async () => {
  await it.post(writeFile());
  await it.settle();
  await it.stop();
  await it.swarm.prune();
  await it.start({ dataDir: join(it.folder, "new") });
  const getPayment = (bic?: string) => it.get(`/payments/${uetrAt(1)}`, bic);
  expect(await (await getPayment()).json()).toMatchObject({ uetr: uetrAt(1), status: "ACSC", heights: [1] });
  expect(await (await getPayment("QSWDSESSXXX")).json()).toMatchObject({ status: "ACSC", from: "QSWADEFFXXX" });
  expect((await getPayment("QSWCSGSGXXX")).status).toBe(404);
  // The same payment under another message id is still known to have been made.
  const copy = writeFile({ messageId: "FILE-2", payments: [{ amount: "1.00" }] });
  const again = await it.post(copy, undefined, "?dry-run");
  expect(await again.text()).toContain("<Cd>DU03</Cd>");
});
