/** Held, queued and scheduled payments as banks see them, at two gateways of which only one has the delegate's key. */

import { randomUUID } from "node:crypto";
import { connect } from "node:http2";
import { beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { writeRecall } from "../../../gateway/testing/follow-up-documents.ts";
import { openFeed, openSubmission } from "../../../gateway/testing/grpc-client.ts";
import {
  outcomesIn,
  writeDecision,
  writeInstant,
  writeStatusRequest,
} from "../../../gateway/testing/instant-fixtures.ts";
import { type TestPayment, writeFile } from "../../../gateway/testing/pacs008-fixtures.ts";
import { SAMPLE_UETR, sample } from "../../../gateway/testing/sample-documents.ts";
import { utcDayOf } from "../../../lib/utc-day.ts";
import { creditBundle, readRecord } from "../../../protocol/codec/payment-message.ts";
import { decodeRange } from "../../../protocol/ledger/proofs/block-range-codec.ts";
import { EntryKind, Feed, Outcome } from "../../../protocol/proto/gateway/v1/gateway_pb.js";
import type { Bank } from "../../../testkit/bank/bank.ts";
import { useSwarm } from "../../../testkit/scenario.ts";
import { frankfurt, newYork, stockholm } from "../../../testkit/swarm/manifests.ts";
import type { Swarm } from "../../../testkit/swarm/swarm.ts";
import { mixedSigning, threeBanks } from "../../../testkit/swarm/three-banks.ts";
import { eventually } from "../../../testkit/wait.ts";

vi.setConfig({ testTimeout: 120_000 });
const accounts = { [stockholm]: { confirmInstant: true }, [frankfurt]: { queue: true, balance: "5000.00" } };
const shared = useSwarm("quickstart", threeBanks(accounts), mixedSigning);
let swarm: Swarm;
let payer: Bank;
let payee: Bank;
let payerElsewhere: Bank;
let payeeElsewhere: Bank;
let third: Bank;

beforeAll(async () => {
  swarm = await shared();
  payer = swarm.bank(frankfurt).at(0);
  payerElsewhere = swarm.bank(frankfurt).at(1);
  payee = swarm.bank(stockholm).at(1);
  payeeElsewhere = swarm.bank(stockholm).at(0);
  third = swarm.bank(newYork).at(1);
});

/** Instant payments without it may share a file, and have ten seconds. */
const SEPA = "<SvcLvl><Cd>SEPA</Cd></SvcLvl>";
const newId = () => randomUUID().slice(4);
const answerTo = async (bank: Bank, document: string, query = "") =>
  outcomesIn((await bank.post(document, query)).body);
const reportOn = async (bank: Bank, uetr: string, skip = 0) =>
  outcomesIn((await bank.entry("reports", uetr, skip)).xml);
const eventsAt = async (bank: Bank, uetr: string) =>
  (await bank.get(`/payments/${uetr}`)).timeline.map(({ event }: { event: string }) => event).join(" ");

/** Sends an instant payment, and waits for its request. */
async function hold({ uetr = randomUUID() as string, attempt = 0, ageMs = 0 } = {}) {
  const messageId = newId();
  const transactionId = uetr.slice(4);
  const document = writeInstant({ messageId, payments: [{ uetr, transactionId }] }, Date.now() - ageMs);
  expect(await answerTo(payer, document)).toBe("PDNG");
  return { uetr, messageId, transactionId, document, request: await payee.entry("requests", uetr, attempt) };
}

async function order(payment: TestPayment, expected = "PDNG") {
  const uetr = payment.uetr ?? randomUUID();
  const messageId = newId();
  const document = writeFile({ messageId, payments: [{ ...payment, uetr }] });
  expect(await answerTo(payer, document, "?wait=30")).toBe(expected);
  return { uetr, messageId, document };
}

test("a held payment is pending everywhere, and settles on the bank's yes at any gateway", async () => {
  const { uetr, messageId, request } = await hold();
  expect(request.xml).toContain("Erika Mustermann");
  const pending = { waitsFor: "decision", deadline: request.deadline };
  for (const bank of [payer, payerElsewhere])
    await eventually(async () =>
      expect(await bank.get(`/messages/${messageId}`)).toMatchObject({ status: "PDNG", payments: [{ pending }] }),
    );
  expect(await payee.get(`/payments/${uetr}`)).toMatchObject({ status: "PDNG", payments: [{ pending }] });
  expect(await answerTo(payee, writeStatusRequest(request))).toBe("PDNG");
  expect(await payee.get("/pending")).toMatchObject({
    payments: [{ uetr, requestId: request.messageId, amount: "100.00" }],
  });
  expect((await payer.get("/accounts")).accounts).toMatchObject([
    { balance: "5000.00", held: "100.00", available: "4900.00" },
  ]);
  expect(await payee.feed()).toEqual([]);

  expect(await answerTo(payeeElsewhere, writeDecision(request))).toBe("ACSC");
  expect([await reportOn(payer, uetr), await reportOn(payee, uetr)]).toEqual(["ACSC", "ACSC"]);
  expect((await payee.entry("reports", uetr)).xml).toContain(`<OrgnlMsgId>${request.messageId}<`);
  const { xml, height } = await payee.entry("feed", uetr);
  expect(xml).toContain("Erika Mustermann");
  expect(await Promise.all([payer, payerElsewhere, payee].map((bank) => eventsAt(bank, uetr)))).toEqual(
    Array(3).fill("received held settled"),
  );
  const { header, records } = await eventually(async () => {
    const { range } = await swarm.validator(0).settlement.getBlockRange({ fromHeight: BigInt(height) });
    return Object(decodeRange(range)).value.blocks[0].messages[0].signed;
  });
  expect([header.kind, readRecord(records, 0).type]).toEqual([creditBundle, "accept"]);
});

test("the first decision stands, and a stale one does not decide a new attempt under the same UETR", async () => {
  const { uetr, transactionId, request } = await hold();
  expect(await answerTo(payee, writeDecision({ ...request, reason: "AC04" }))).toBe("AC04");
  expect(await reportOn(payer, uetr)).toBe("AC04");
  for (const bank of [payer, payerElsewhere])
    for (const original of [{ uetr }, { transactionId }])
      expect(await answerTo(bank, writeStatusRequest(original))).toBe("AC04");
  const again = await hold({ uetr, attempt: 1 });
  expect(await answerTo(payeeElsewhere, writeDecision({ ...request, uetr }))).toBe("AC04");
  expect((await payee.post(writeDecision({ uetr }))).status).toBe(404);
  expect(await answerTo(payerElsewhere, writeStatusRequest({ transactionId }))).toBe("PDNG");
  const answers = await Promise.all([
    answerTo(payee, writeDecision({ ...again.request, reason: "AC06" })),
    answerTo(payeeElsewhere, writeDecision(again.request)),
  ]);
  expect(answers).toEqual(Array(2).fill(await reportOn(payer, uetr, 1)));
});

test("only the creditor's bank decides, silence is AB05 for both banks, and a late yes gets that outcome", async () => {
  const { uetr, request } = await hold({ ageMs: 3_000 });
  for (const bank of [payer, third]) expect((await bank.post(writeDecision(request))).status).toBe(404);
  expect((await third.send(`/payments/${uetr}`)).status).toBe(404);
  expect((await payee.post(writeDecision({ ...request, uetr: randomUUID() }))).status).toBe(404);
  expect(await answerTo(payee, writeDecision(request), "?dry-run")).toBe("PDNG");
  expect([await reportOn(payer, uetr), await reportOn(payee, uetr)]).toEqual(["AB05", "AB05"]);
  expect(await answerTo(payee, writeDecision(request))).toBe("AB05");
  expect(await payee.feed("requests")).toEqual([]);
});

test("a file's holds are decided one by one over gRPC, while its sender waits", async () => {
  const session = connect(`https://localhost:${swarm.gateway(0).port("grpc")}`, payee.tls);
  onTestFinished(() => session.destroy());
  const feed = openFeed(session, Feed.REQUESTS);
  const stream = openSubmission(session);
  expect(await feed.next()).toMatchObject({ caughtUp: true });
  const payments = [1, 2, 3].map(() => ({ uetr: randomUUID() }));
  const waiting = answerTo(
    payerElsewhere,
    writeInstant({ messageId: newId(), payments }).replaceAll(SEPA, ""),
    "?wait=30",
  );
  const { entries } = await feed.next();
  expect(entries).toMatchObject(payments.map(({ uetr }) => ({ kind: EntryKind.REQUEST, uetrs: [uetr] })));
  expect((await openFeed(session, Feed.REQUESTS, entries[0]!.cursor).next()).entries).toEqual(entries.slice(1));
  const both = await stream.ask({ xml: writeDecision(entries[2]!, { ...entries[1]!, reason: "DU03" }) });
  expect([both.outcome, outcomesIn(both.xml)]).toEqual([Outcome.REPORTED, "ACSC MS03"]);
  await stream.ask({ xml: writeDecision(entries[0]!) });
  expect(await waiting).toBe("ACSC MS03 ACSC");
  const deliveries = await Promise.all([0, 2].map((at) => payee.entry("feed", payments[at]!.uetr)));
  expect(deliveries.map(({ uetrs }) => uetrs.length)).toEqual([1, 1]);
  expect(deliveries[0]!.messageId).not.toBe(deliveries[1]!.messageId);
});

test("a copy of a queued payment is neither paid nor rejected, and funds settle it once", async () => {
  const { uetr, messageId, document } = await order({ amount: "6000.00" });
  expect(await reportOn(payer, uetr)).toBe("PDNG");
  expect((await payer.get("/accounts")).accounts).toMatchObject([{ queued: "6000.00", queuedPayments: 1 }]);
  expect((await payee.send(`/payments/${uetr}`)).status).toBe(404);
  expect(await answerTo(payerElsewhere, document, "?wait=30")).toBe("PDNG");
  const copy = await order({ uetr, amount: "6000.00" });
  expect(await payer.get(`/payments/${uetr}`)).toMatchObject({
    messageId,
    payments: [{ pending: { waitsFor: "funds" } }],
  });
  const file = (payment: TestPayment) => writeFile({ messageId: newId(), payments: [{ uetr, ...payment }] });
  expect((await payer.post(file({ creditorIban: "SE0050000000058398257466" }))).body).toContain(
    "<RjctgPtyRsn>PENDING<",
  );
  expect(await answerTo(payer, file({}), "?dry-run")).toBe("PDNG");
  expect(await answerTo(payer, file({ uetr: randomUUID(), amount: "6000.00" }), "?dry-run")).toBe("ACTC");

  const funds = { uetr: randomUUID(), amount: "6000.00", debtorAgent: newYork, creditorAgent: frankfurt };
  await third.post(writeFile({ instructingAgent: newYork, payments: [funds] }));
  expect([await reportOn(payer, uetr, 1), await reportOn(payer, uetr, 2)]).toEqual(["PDNG", "ACSC"]);
  expect((await payee.entry("feed", uetr)).xml).toContain(">6000.00<");
  for (const bank of [payer, payerElsewhere]) {
    expect(await answerTo(bank, writeStatusRequest({ messageId }))).toBe("ACSC");
    expect(await answerTo(bank, writeStatusRequest({ messageId: copy.messageId }))).toBe("DU03");
  }
});

test("a camt.056 cancels a queued or scheduled payment, and its copy spares the replacement", async () => {
  for (const payment of [{ amount: "9000.00" }, { date: utcDayOf(Date.now() + 3 * 86_400_000) }]) {
    const { uetr } = await order(payment);
    const recall = writeRecall({ uetr });
    expect((await payerElsewhere.post(recall)).body).toContain("CNCL");
    expect(await reportOn(payer, uetr, 1)).toBe("DS02");
    await order({ ...payment, uetr });
    expect((await payer.post(recall)).body).toContain("CNCL");
    expect(await answerTo(payer, writeStatusRequest({ uetr }))).toBe("PDNG");
  }
  const first = await payer.get("/pending?limit=1");
  const second = await payer.get(`/pending?after=${encodeURIComponent(first.next)}`);
  expect([...first.payments, ...second.payments]).toMatchObject([{ waitsFor: "funds" }, { waitsFor: "date" }]);
  for (const { uetr } of [...first.payments, ...second.payments]) await payer.post(writeRecall({ uetr }));
  expect(await payer.get("/pending")).toMatchObject({ payments: [], total: 0 });
});

test("CNCL is said only of the file that a recall names, and an outdated recall cancels nothing", async () => {
  const first = await order({ amount: "9000.00" });
  const recall = writeRecall(first);
  expect((await payer.post(recall.replace(/<CreDtTm>\d+-\d+-\d+/, "<CreDtTm>2020-01-01"))).body).toContain("DT05");
  expect(await answerTo(payer, writeStatusRequest({ uetr: first.uetr }))).toBe("PDNG");
  // That rejection has used up the recall's id.
  expect((await payer.post(writeRecall(first))).body).toContain("CNCL");
  const second = await order({ amount: "9000.00", uetr: first.uetr });
  expect((await payer.post(writeRecall(second))).body).toContain("CNCL");
  expect(await answerTo(payer, writeStatusRequest({ messageId: second.messageId }))).toBe("DS02");
});

test("a queued pacs.009 is cancelled by its UETR alone", async () => {
  const transfer = sample("pacs.009", { USD: "EUR" });
  expect(await answerTo(payer, transfer, "?wait=30")).toBe("PDNG");
  const uetr = /<UETR>([^<]+)/.exec(transfer)![1]!;
  expect((await payer.post(writeRecall({ uetr }))).body).toContain("CNCL");
});

test("another bank's waiting payment with the same UETR does not hide one that was received", async () => {
  const { uetr } = await order({ amount: "9000.00" });
  const payments = [{ uetr, debtorAgent: newYork }];
  const paid = writeFile({ messageId: newId(), instructingAgent: newYork, payments });
  expect(await answerTo(third, paid, "?wait=30")).toBe("ACSC");
  expect(await payee.get(`/payments/${uetr}`)).toMatchObject({ status: "ACSC", from: newYork });
  await payer.post(writeRecall({ uetr }));
});

test("a payment is returned in full once, also if the returns do not state its amount", async () => {
  // The sample return quotes this reference, and would contradict a payment with another.
  const { uetr } = await order({ endToEndId: "FIRST-PAYMENT" }, "ACSC");
  await payee.entry("feed", uetr);
  const whole = () =>
    sample("pacs.004", { "FIRST-RETURN": newId(), "RETURN-1": newId(), "250000.00": "100.00", [SAMPLE_UETR]: uetr });
  const answers = await Promise.all([payee, payeeElsewhere].map((bank) => answerTo(bank, whole(), "?wait=30")));
  expect(answers.sort()).toEqual(["ACSC", "AM09"]);
});

test("a report names the business date, and a recall of a settled payment is delivered", async () => {
  const { businessDate } = (await payer.get("/accounts")).accounts[0];
  const settled = await order({ date: businessDate }, "ACSC");
  expect((await payer.entry("reports", settled.uetr)).xml).toContain(`<FctvIntrBkSttlmDt><Dt>${businessDate}<`);
  expect((await payer.post(writeRecall(settled))).status).toBe(200);
  await eventually(async () =>
    expect((await payee.feed("feed")).filter(({ xml }) => xml.includes("FIToFIPmtCxlReq"))).toMatchObject([
      { xml: expect.stringContaining(settled.uetr) },
    ]),
  );
});

test("a gateway that has just started has the open requests, the outcomes and the same feeds", async () => {
  const refused = await hold();
  await payee.post(writeDecision({ ...refused.request, reason: "AC04" }));
  const uetr = randomUUID();
  await payerElsewhere.post(writeInstant({ messageId: newId(), payments: [{ uetr }] }).replace(SEPA, ""));
  const request = await payee.entry("requests", uetr);
  await swarm.gateway(0).restart();
  expect(await payeeElsewhere.entry("requests", uetr)).toEqual({ ...request, cursor: expect.any(String) });
  expect(await payeeElsewhere.feed("requests")).toHaveLength(1);
  expect(await answerTo(payeeElsewhere, writeDecision(request, refused.request))).toBe("ACSC AC04");
  expect(await answerTo(payer, writeStatusRequest({ messageId: refused.messageId }))).toBe("AC04");
  for (const name of ["feed", "reports"])
    await eventually(async () => expect(await payeeElsewhere.feed(name)).toEqual(await payee.feed(name)));
  await eventually(async () => expect(await payerElsewhere.feed("reports")).toEqual(await payer.feed("reports")));
});
