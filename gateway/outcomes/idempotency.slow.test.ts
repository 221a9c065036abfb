/** A payment is made once, and no answer about a settled payment says anything else. */
import { Code } from "@connectrpc/connect";
import { expect, test } from "vitest";
import { utcDayOf } from "../../lib/utc-day.ts";
import { parseMessage, readRecord } from "../../protocol/codec/payment-message.ts";
import { unwrap } from "../../protocol/codec/testing/unwrap.ts";
import type { SecondReference } from "../../protocol/ledger/state/institutions/second-reference.ts";
import { SubmitResponse_Outcome as Outcome } from "../../protocol/proto/validator/v1/validator_pb.js";
import { failLookups, failWith } from "../../testkit/virtual-time/lying-proxy.ts";
import { testAccounts } from "../testing/directory-fixture.ts";
import { asSender, harness, statusesIn, until } from "../testing/harness.ts";
import { type TestFile, type TestPayment, uetrAt, writeFile, writeHeader } from "../testing/pacs008-fixtures.ts";
import { decide } from "./idempotency.ts";

const it = harness();
const HOUR = 3_600_000;

const answerTo = async (file: TestFile, query = "", headers: Record<string, string> = asSender) =>
  statusesIn(await it.post(writeFile(file), headers, query));
const statusAt = async (path: string, bic?: string) =>
  statusesIn(await it.get(path, bic, { accept: "application/xml" }));

/** Sends a file and returns its final statuses. */
async function pay(messageId: string, payments: readonly TestPayment[] = [{}], settle = it.settle) {
  await it.submit(writeFile({ messageId, payments }));
  await settle();
  return statusAt(`/messages/${messageId}`);
}

/** Moves the chain to a time, and starts a new gateway there. */
async function travel(time: number): Promise<void> {
  await it.swarm.pass(time);
  await it.restart({}, undefined, () => time);
  await it.caughtUp();
}

test("the decision table, at the bounds of each row", () => {
  for (const [question, height, forgottenUntil, verdict] of [
    [{ since: 0, deadline: 999 }, 5, 50, "settled"],
    [{ since: 60 }, 6, 0, "wait"],
    [{ since: 60, deadline: 101 }, 0, 0, "wait"],
    [{ since: 60, deadline: 100 }, 0, 0, "not-settled"],
    [{ since: 0 }, 0, 0, "not-settled"],
    [{ since: 50 }, 0, 50, "no-longer-known"],
    [{ since: 51 }, 0, 50, "not-settled"],
  ] as const)
    expect(decide(question, height, { forgottenUntil, time: 100, settledHeight: 5 })).toBe(verdict);
});

test("two gateways that get a payment at once pay it once, if its copies share either reference", async () => {
  const copy = (transactionId: string, uetr?: number) => ({ transactionId, uetr: uetr ? uetrAt(uetr) : undefined });
  await it.submit(writeFile({ payments: [copy("A", 1), copy("B"), copy("C", 3), copy("D", 4)] }));
  await it.restart();
  const again = [copy("A"), copy("B", 2), copy("C", 13), copy("X", 4), copy("E", 5), copy("E", 5)];
  expect(await pay("AGAIN", again)).toBe("DU03 DU03 DU03 DU03 ACSC DU03");
  expect(await statusAt("/messages/FILE-1")).toBe("ACSC ACSC ACSC ACSC");
  expect(await statusAt(`/payments/${uetrAt(5)}`)).toBe("ACSC");
});

test("two banks behind one sender may use one TxId, and NOTPROVIDED is no reference", async () => {
  const of = (debtorAgent: string) => ({ debtorAgent, transactionId: "4711", uetr: undefined });
  const none = { transactionId: "NOTPROVIDED" };
  const payments = [of("KLNBDE33XXX"), of("QSWFCHZZXXX"), of("KLNBDE33"), none, none, { ...none, uetr: undefined }];
  expect(await pay("FILE-1", payments)).toBe("ACSC ACSC DU03 ACSC ACSC CH21");
});

/** Returns the date on which the change is in effect. Today's date may have passed by then, depending on the hour. */
async function setSecondReference(secondReference: SecondReference): Promise<string> {
  await it.swarm.validator.govern({ kind: "set-second-reference", bic: "QSWADEFFXXX", secondReference });
  await it.settle();
  // The change takes effect a while after its block.
  const later = Date.now() + 25 * HOUR;
  await travel(later);
  return utcDayOf(later);
}

test.each<[SecondReference, string]>([
  ["TxId", "ACSC DU03 DU03 DU03"],
  ["EndToEndId", "ACSC ACSC DU03 ACSC"],
  ["none", "ACSC ACSC ACSC CH21"],
])("payments to one static code, from a bank whose second reference is %s", async (secondReference, expected) => {
  const date = await setSecondReference(secondReference);
  const to = (endToEndId: string) => ({ endToEndId, transactionId: "COUNTER7", date });
  expect(await pay("FILE-1", [to("E-1"), to("E-2"), to("E-1"), { ...to("E-3"), uetr: undefined }])).toBe(expected);
});

test("a payment is unfunded until it has settled, and never afterwards", async () => {
  expect(await pay("BEFORE", [{ uetr: undefined }], it.settleUnfunded)).toBe("AM04");
  expect(await pay("MADE")).toBe("ACSC");
  // A file's report is final; the payment's own status is what changes.
  expect([await statusAt("/messages/BEFORE"), await statusAt(`/payments/${uetrAt(1)}`)]).toEqual(["AM04", "ACSC"]);
  // The account has less than this payment left.
  it.swarm.scriptAll({ getAccounts: () => testAccounts() });
  expect(await answerTo({ messageId: "AFTER", payments: [{}, {}] }, "?dry-run")).toBe("DU03 AM04");
  expect(await pay("AFTER", [{}], it.settleUnfunded)).toBe("DU03");
});

test("the header names a message whose MsgId is NONREF", async () => {
  const send = (name: string, uetr: number) => {
    const file = writeFile({ head: "", messageId: "NONREF", payments: [{ uetr: uetrAt(uetr) }] });
    return it.post(`<Envelope>${writeHeader().replace("B-1", name)}${file}</Envelope>`);
  };
  for (const at of [1, 2]) expect((await send(`B-${at}`, at)).headers.get("x-message-id")).toBe(`B-${at}`);
  await it.settle();
  for (const at of [1, 2]) expect(await statusAt(`/messages/B-${at}`)).toBe("ACSC");
  expect((await send("B-1", 1)).headers.get("x-repeated")).toBe("true");
  expect(await statusesIn(await send("B-1", 3))).toBe("DU01");
  expect(await answerTo({ messageId: "NONREF", payments: [{ uetr: uetrAt(4) }] })).toBe("CH21");
});

const MORNING = new Date().setUTCHours(48 + 5, 0, 0, 0);
const dated = { date: utcDayOf(MORNING) };
const original = { creationTime: new Date(MORNING).toISOString(), payments: [dated] };

async function payInTheMorning(): Promise<void> {
  await travel(MORNING);
  await it.submit(writeFile(original));
  await it.settle(MORNING);
}

test.each([
  ["a new gateway", "ACSC"],
  ["a new gateway, without the block", "NOLONGERKNOWN"],
])("for 110 hours a settled payment is neither made again nor denied at %s", async (where, sameBytes) => {
  await payInTheMorning();
  if (where.endsWith("block")) await it.swarm.prune();
  for (const hours of [0, 27, 72, 110]) {
    const now = MORNING + hours * HOUR;
    await travel(now);
    for (const query of ["?dry-run", ""]) expect(await answerTo(original, query), `${hours} h`).toBe(sameBytes);
    const copies = [dated, { ...dated, uetr: undefined }, { date: new Date(now).toISOString().slice(0, 10) }];
    for (const [at, copy] of copies.entries())
      await it.submit(writeFile({ messageId: `${hours}-${at}`, payments: [copy] }));
    await it.settleUnfunded(now);
    for (const at of copies.keys()) expect(await statusAt(`/messages/${hours}-${at}`)).toBe("DU03");
    expect(await it.statusOf()).toMatchObject({ status: where.endsWith("block") ? 410 : "ACSC" });
    for (const bic of ["QSWADEFFXXX", "QSWDSESSXXX"])
      expect(await statusAt(`/payments/${uetrAt(1)}`, bic)).toBe("ACSC");
  }
});

test("beyond the duplicate window the answer is that it is no longer known", async () => {
  await payInTheMorning();
  await it.swarm.forget();
  await travel(MORNING + 150 * HOUR);
  const unknown = expect.stringContaining("no longer known");
  const path = `/payments/${uetrAt(1)}`;
  for (const answer of [await it.get("/messages/FILE-1"), await it.get(path), await it.get(path, "QSWDSESSXXX")])
    expect([answer.status, await answer.text()]).toEqual([410, unknown]);
  for (const query of ["?dry-run", ""])
    expect(await (await it.post(writeFile(original), asSender, query)).text()).toEqual(unknown);
  expect(it.swarm.submissions).toHaveLength(1);
  expect(await answerTo({ payments: [dated, { date: utcDayOf(MORNING + 48 * HOUR) }] })).toBe("NOLONGERKNOWN");
});

test("a message id that the ledger has forgotten is free, although the gateway saw it settle", async () => {
  await pay("FILE-1");
  await it.swarm.forget();
  const later = Date.now() + 150 * HOUR;
  await travel(later);
  expect(await pay("FILE-1", [{ uetr: uetrAt(2), date: utcDayOf(later) }], () => it.settle(later))).toBe("ACSC");
});

test("no refusal before the ledger hides that a payment has settled", async () => {
  await pay("MADE");
  const both = (fault: TestPayment) => ({ payments: [fault, fault] });
  const files: Record<string, TestFile> = {
    DT05: both({ date: "2020-01-01" }),
    CNOR: both({ creditorAgent: "DEUTDEFFXXX" }),
    AM03: both({ currency: "SEK" }),
    AC01: both({ debtorIban: "DE00370400440532013000" }),
    AM18: { ...both({}), numberOfTransactions: "3" },
  };
  for (const [code, file] of Object.entries(files))
    for (const query of ["", "?dry-run"])
      expect(await answerTo({ ...file, messageId: code }, query)).toBe(`DU03 ${code}`);
  const atomic = { ...asSender, "x-atomicity": "message" };
  expect(await answerTo({ messageId: "ALL", payments: [{}, {}, { currency: "SEK" }] }, "", atomic)).toBe(
    "DU03 ED05 AM03",
  );
  await it.swarm.validator.govern({ kind: "suspend-institution", bic: "QSWADEFFXXX" });
  await it.settle();
  for (const _ of ["first", "replayed"]) expect(await answerTo(both({}))).toBe("DU03 NARR");
});

test("a payment whose earlier fate is no longer known is not rejected, and nothing of its file is executed", async () => {
  await pay("MADE");
  await it.swarm.forget();
  const file = writeFile({ payments: [{ uetr: uetrAt(8) }, { uetr: uetrAt(1), date: "2020-01-01" }] });
  const response = await it.post(file);
  expect([response.status, await statusesIn(response)]).toEqual([410, "NOLONGERKNOWN"]);
  expect(it.swarm.submissions).toHaveLength(1);
});

test("the copy of a settled payment that is withdrawn is reported as a duplicate", async () => {
  await pay("MADE");
  expect(await statusesIn(await it.withdraw(writeFile({ payments: [{}, {}] })))).toBe("DU03 DS02");
  const [, report] = await it.feedOf("QSWADEFFXXX", "", "reports");
  expect(await statusesIn(new Response(report?.xml))).toBe("DU03 DS02");
});

test("a payment that was refused for its date does not settle afterwards", async () => {
  const end = MORNING + 31 * HOUR;
  await travel(end - 1_000);
  expect((await it.submit(writeFile(original))).status).toBe(202);
  await travel(end);
  const { messages } = await it.swarm.settle(end + 1);
  expect(messages).toMatchObject([{ settled: 0 }]);
  expect(await answerTo(original)).toBe("DT05");
});

test("validators that lie, lag or fail cannot make a settled payment late", async () => {
  await pay("MADE");
  const late = { payments: [{ date: "2020-01-01" }] };
  const denial = (settledHeight: bigint) => ({
    findPayments: () => ({ heights: [0n], settledHeight, horizon: { time: BigInt(Date.now()) } }),
  });
  it.swarm.scriptAll(failLookups);
  it.swarm.scripts.set("a", denial(1n)).set("b", denial(0n));
  expect((await it.post(writeFile(late))).status).toBe(503);
  for (const seat of ["b", "c"]) it.swarm.scripts.delete(seat);
  expect(await answerTo(late)).toBe("DU03");
});

test("a settled file whose payload or block is gone is no longer known, and never rejected, also while a validator is down", async () => {
  await pay("FILE-1");
  it.swarm.forgePrivate = failWith("no longer kept", Code.NotFound);
  it.swarm.scripts.set("a", { submit: failWith("down", Code.Unavailable) });
  for (const keptFrom of [0, 2]) {
    it.swarm.validator.keptFrom = keptFrom;
    await travel(Date.now());
    expect(await answerTo({})).toBe("NOLONGERKNOWN");
    expect((await it.get("/messages/FILE-1")).status).toBe(410);
    expect(await statusAt(`/payments/${uetrAt(1)}`)).toBe("ACSC");
  }
});

test.each<[string, TestPayment, TestPayment]>([
  ["date", { date: "2026-01-02" }, { date: "2026-01-03" }],
  ["debtor's agent", { debtorAgent: "QSWBUS33XXX" }, { debtorAgent: "QSWCSGSGXXX" }],
])(
  "a file in which a payment's wrong %s was corrected keeps its outcome, and pays nothing more",
  async (_, wrong, other) => {
    const send = async (payment: TestPayment) =>
      (await it.post(writeFile({ payments: [{}, payment] }).replace(/<InstgAgt>.*<\/InstgAgt>/, ""))).text();
    const first = await send(wrong);
    expect(first).toContain("<GrpSts>PART</GrpSts>");
    for (const payment of [{}, other]) expect(await send(payment)).toBe(first);
    expect((await it.feedOf("QSWDSESSXXX")).flatMap(({ uetrs }) => uetrs)).toEqual([uetrAt(1)]);
  },
);

test("an unchanged payment without a UETR is made once, also after its bank has changed its second reference", async () => {
  const payments = [{ uetr: undefined, endToEndId: "E-1" }];
  expect(await pay("FILE-1", payments)).toBe("ACSC");
  await setSecondReference("EndToEndId");
  expect(await pay("AGAIN", payments)).toBe("DU03");
  // The ledger must see the copy by itself, also if the gateway's search under other references comes too early.
  const [first, again] = it.swarm.submissions.map(({ message }) =>
    readRecord(unwrap(parseMessage(message)).records, 0),
  );
  expect(again!.uetr).toEqual(first!.uetr);
});

test("debtor agents without a BIC use up neither each other's TxIds nor the sender's", async () => {
  const other = (id: string) => `<Othr><Id>${id}</Id></Othr>`;
  const agents = ["<Nm>One</Nm>", "<Nm>Two</Nm>", other("7"), "<Nm>One</Nm>", other("NOTPROVIDED")];
  const payments = ["QSWADEFFXXX", ...agents.keys()].map((at) => ({ transactionId: "4711", debtorAgent: String(at) }));
  await it.post(writeFile({ payments }).replace(/<BICFI>(\d)<\/BICFI>/g, (_, at) => agents[at] ?? ""));
  await it.settle();
  expect(await statusAt("/messages/FILE-1")).toBe("ACSC ACSC ACSC ACSC DU03 DU03");
});

test("a payment is neither refused nor denied while an attempt through another gateway may settle", async () => {
  await pay("REJECTED", [{}], it.settleUnfunded);
  await travel(Date.now());
  await it.submit(writeFile({ payments: [{}, {}] }));
  await travel(Date.now());
  const copy = writeFile({ messageId: "COPY", payments: [{ uetr: uetrAt(2), creditorAgent: "DEUTDEFFXXX" }] });
  const ask = () => Promise.all([it.post(copy), ...[1, 2].map((at) => it.get(`/payments/${uetrAt(at)}`))]);
  expect((await ask()).map(({ status }) => status)).toEqual([503, 503, 503]);
  await it.settle();
  expect(await statusesIn(await it.post(copy))).toBe("DU03");
});

test("another amount under a settled file's ids is not reported as settled once the block is gone", async () => {
  await pay("FILE-1");
  it.swarm.validator.keptFrom = 2;
  await travel(Date.now());
  // As for a bundle, validators accept the message without looking at its id.
  it.swarm.scriptAll({ submit: () => ({ outcome: Outcome.ACCEPTED }) });
  const other = writeFile({
    creationTime: new Date(Date.now() + 60_000).toISOString(),
    payments: [{ amount: "999.00" }, {}],
  });
  const answer = it.post(other);
  await until(() => it.swarm.submissions.length === 2);
  await it.settle(Date.now() + 20_000);
  expect([(await answer).status, (await it.get("/messages/FILE-1")).status]).toEqual([410, 410]);
});

test("another gateway also lists the payments of a file that were refused, and does not take a part for the whole", async () => {
  expect(await pay("REFUSED", [{}, { currency: "SEK" }])).toBe("ACSC AM03");
  const deadline = Date.now() + 60_000;
  const [date, time] = new Date(deadline).toISOString().split("T");
  const file = writeFile({ messageId: "LATE", payments: [{ uetr: uetrAt(3) }, { uetr: uetrAt(4), date }] }).replace(
    /<ChrgBr>(?!.*<ChrgBr>)/s,
    `<SttlmTmReq><RjctTm>${time}</RjctTm></SttlmTmReq><ChrgBr>`,
  );
  expect((await it.submit(file)).status).toBe(202);
  await travel(deadline + 1);
  expect(await it.statusOf("LATE")).toMatchObject({ status: "PDNG", payments: [{ status: "ACSC" }] });
  await it.settle(deadline + 2);
  expect(await statusesIn(await it.post(file))).toBe("ACSC TM01");
  await travel(deadline + 3);
  for (const id of ["REFUSED", "LATE"])
    expect(await it.statusOf(id)).toMatchObject({ status: "PART", payments: [{ status: "ACSC" }, { status: "RJCT" }] });
});

test("one validator cannot turn a refusal into a duplicate", async () => {
  const reasonCode = () => (it.swarm.submissions.length === 1 ? "DU03" : "DS17");
  it.swarm.scriptAll({
    submit: () =>
      it.swarm.submissions.length > 4 ? undefined : { outcome: Outcome.REFUSED, reasonCode: reasonCode() },
  });
  expect(await answerTo({})).toBe("DS17");
});

test("validators that lie or lag cannot deny a payment to its receiver", async () => {
  await pay("MADE");
  for (const [seat, height] of Object.entries({ a: 1n, b: 0n, c: 0n }))
    it.swarm.scripts.set(seat, { getReceivedPayment: () => ({ horizon: { height } }) });
  expect((await it.get(`/payments/${uetrAt(1)}`, "QSWDSESSXXX")).status).toBe(503);
});
