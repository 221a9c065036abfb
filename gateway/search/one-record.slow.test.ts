/** One day with every type of message and every outcome: what the outputs show of each, and what finds it again. */
import { beforeEach, expect, test, vi } from "vitest";
import { fetchProof } from "../../cli/client/fetch-payment-proof.ts";
import { utcDayOf } from "../../lib/utc-day.ts";
import { readRecord } from "../../protocol/codec/payment-message.ts";
import { decodeProof } from "../../protocol/ledger/proofs/settlement-proof.ts";
import { dayMs } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { closingDailyAt } from "../../protocol/ledger/testing/calendars.ts";
import { createClients } from "../../validator/rpc/testing/servers.ts";
import { BANKS } from "../testing/directory-fixture.ts";
import {
  writeInstitutionTransfer,
  writeLiquidityTransfer,
  writeRecall,
  writeRecallAnswer,
  writeReturn,
} from "../testing/follow-up-documents.ts";
import { harness } from "../testing/harness.ts";
import { writeDecision, writeHeld, writeStatusRequest } from "../testing/instant-fixtures.ts";
import { type TestPayment, uetrAt, writeFile } from "../testing/pacs008-fixtures.ts";

const close = new Date().setUTCHours(17, 0, 0, 0);
const morning = close - 8 * 3_600_000;
/** The business day after `today` is three days later, as after a Friday. */
const [today, nextDay, dayAfter] = [0, 3, 4].map((days) => utcDayOf(close + days * dayMs)) as [string, string, string];
const euro = { queue: true, confirmInstant: true, openingBalance: 100_000 };
const [payer, stranger, , payee] = BANKS;
const it = harness({ time: morning, euro, controls: { [payer]: { latePayments: "reject" } }, startsGateway: false });

let now: number;
/** Every response and entry that a bank has got. */
let outputs: string[];

beforeEach(async () => {
  now = morning;
  outputs = [];
  const exceptions = [1, 2].map((days) => ({ date: utcDayOf(close + days * dayMs), open: false as const }));
  const calendar = { ...closingDailyAt("17:00"), exceptions };
  await it.swarm.validator.govern({ kind: "set-calendar", currency: "EUR", calendar });
  const account = { institution: payer, currency: "EUR", name: "reserve", openingBalance: 0 };
  await it.swarm.validator.govern({ kind: "open-account", account });
  await it.swarm.pass(morning);
  await it.start({}, undefined, () => now);
});

async function read(response: Response): Promise<string> {
  outputs.push(await response.text());
  return outputs.at(-1)!;
}
const get = async (path: string, bic: string = payer) => JSON.parse(await read(await it.get(path, bic)));

async function passTo(time: number): Promise<void> {
  now = time;
  await it.swarm.pass(time);
  await it.caughtUp();
}

async function send(document: string, bic: string = payer) {
  await passTo(now + 100);
  const report = JSON.parse(await read(await it.post(document, { "x-institution": bic, accept: "application/json" })));
  await it.caughtUp();
  return report;
}

const fileOf = (messageId: string, payment: TestPayment) => ({
  messageId,
  creationTime: new Date(now).toISOString(),
  payments: [{ date: today, transactionId: `TX-${messageId}`, endToEndId: `E-${messageId}`, ...payment }],
});
const pay = (messageId: string, payment: TestPayment) => send(writeFile(fileOf(messageId, payment)));
const transfer = (number: number, transactionId: string, amount: string) => ({
  uetr: uetrAt(number),
  transactionId,
  amount,
});
const dated = (id: string) => ({ id, time: now, date: today });

/** Sends one of each. The payment 1 has a cover and a liquidity transfer with the same UETR. */
async function sendAll(): Promise<void> {
  await pay("PAID", { uetr: uetrAt(1), amount: "100.00" });
  await send(writeInstitutionTransfer(transfer(1, "TX-COVER", "11.00"), dated("COVER")));
  await send(writeLiquidityTransfer(transfer(1, "TX-MOVE", "12.00"), dated("MOVE")));
  await send(writeLiquidityTransfer(transfer(2, "TX-NOWHERE", "13.00"), dated("NOWHERE")).replace("reserve", "other"));
  await pay("NO-UETR", { uetr: undefined, amount: "14.00" });
  await pay("BAD-IBAN", { uetr: uetrAt(3), amount: "15", creditorIban: "SE4550000000058398257467" });
  await pay("NO-BANK", { uetr: uetrAt(4), amount: "16.001", creditorAgent: "NONESESS" });
  await pay("SCHEDULED", { uetr: uetrAt(5), amount: "17.00", date: dayAfter });
  await send(writeRecall({ uetr: uetrAt(1) }, dated("RECALL")));
  await send(writeRecallAnswer({ uetr: uetrAt(1) }, dated("ANSWER")), payee);
  await send(
    writeReturn({ uetr: uetrAt(1), returnId: "RTR-1", amount: "18.00", reason: "FOCR" }, dated("RETURN")),
    payee,
  );
  await send(writeReturn({ transactionId: "TX-NO-UETR", returnId: "RTR-2", amount: "1.00" }, dated("RETURN-2")), payee);
  const held = writeHeld(fileOf("HELD", { uetr: uetrAt(6), amount: "19.00" }));
  await it.submit(held.replace(/(?<=<(AccptncDtTm|CreDtTm)>)[^<]+/g, new Date(now).toISOString()));
  await it.settle(now);
  const [request] = (await get("/pending", payee)).payments;
  await send(writeDecision({ messageId: request.requestId, reason: "AC04" }), payee);
  await send(writeInstitutionTransfer(transfer(7, "TX-QUEUED", "5000.00"), dated("QUEUED")));
}

interface Row extends Record<string, unknown> {
  readonly messageId: string;
  readonly reason?: { readonly code: string };
}

async function search(query: Record<string, unknown>, bic: string = payer): Promise<Row[]> {
  const { payments, next, detail } = await get(
    `/payments?${new URLSearchParams(query as Record<string, string>)}`,
    bic,
  );
  expect(detail, JSON.stringify(query)).toBeUndefined();
  return [...payments, ...(next ? await search({ ...query, after: next }, bic) : [])];
}
const filesFound = async (query: Record<string, unknown>, bic?: string) =>
  (await search(query, bic)).map(({ messageId }) => messageId).sort();

async function readReport(bic: string): Promise<string> {
  await it.restart((await it.swarm.startArchive()).settings, undefined, () => now);
  return read(await it.get("/accounts/EUR/report", bic));
}

test("no output has a UUID but the UETRs that documents have stated", async () => {
  await sendAll();
  for (const bic of [payer, payee]) {
    await get("/pending", bic);
    for (const feed of ["feed", "reports", "requests"]) await get(`/institutions/${bic}/${feed}?from=0`, bic);
    for (const { messageId, uetr, paymentId = uetr, type, direction } of await search({}, bic)) {
      if (direction === "sent") await get(`/messages/${messageId}`, bic);
      const query = paymentId === uetr ? `?type=${type}` : "";
      await get(`/payments/${paymentId}${query}`, bic);
      await read(await it.get(`/payments/${paymentId}/document${query}`, bic));
    }
  }
  await readReport(payer);
  const shown = new Set(outputs.join().match(/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g));
  expect([...shown].sort()).toEqual([1, 2, 3, 4, 5, 6, 7].map(uetrAt));
  expect(outputs.join()).not.toContain("statedUetr");
  expect(await search({ reference: "TX-NO-UETR", type: "pacs.008" })).toEqual([
    expect.not.objectContaining({ uetr: expect.anything() }),
  ]);
});

test("a status and a proof are found by the UETR and the type, or by the id of a payment without a UETR", async () => {
  await sendAll();
  const validators = it.swarm.validators.map(({ url }) => createClients(url).settlement);
  const idOf = async (reference: string) => String((await search({ reference }))[0]!["paymentId"]);
  const expected = [
    [uetrAt(1), undefined, "PAID", 100_00],
    [uetrAt(1), "pacs.009", "COVER", 11_00],
    [uetrAt(1), "camt.050", "MOVE", 12_00],
    [await idOf("NO-UETR"), undefined, "NO-UETR", 14_00],
  ] as const;
  for (const [id, type, messageId, amount] of expected) {
    expect(await get(`/payments/${id}${type ? `?type=${type}` : ""}`)).toMatchObject({ messageId, status: "ACSC" });
    const proof = await fetchProof(validators, id, { type });
    const decoded = proof.kind === "proof" ? decodeProof(proof.bytes) : undefined;
    expect(decoded?.kind === "ok" && readRecord(decoded.value.record, 0).amount, messageId).toBe(amount);
  }
  expect(await fetchProof(validators, await idOf("RTR-1"))).toMatchObject({ kind: "proof" });
  expect(await get(`/payments/${uetrAt(2)}`)).toMatchObject({ type: "camt.050", uetr: uetrAt(2), status: "RJCT" });
  expect(await get(`/payments/${uetrAt(7)}`)).toMatchObject({ type: "pacs.009", uetr: uetrAt(7), status: "PDNG" });
  const asked = { messageId: "MOVE", version: "camt.050.001.05", uetr: uetrAt(1) };
  expect(await send(writeStatusRequest(asked))).toMatchObject({ type: "camt.050", status: "ACSC" });
});

const REFERENCES = [
  "uetr",
  "paymentId",
  "originalId",
  "messageId",
  "deliveryId",
  "instructionId",
  "endToEndId",
  "transactionId",
  "pendingId",
  "debtor",
  "debtorAccount",
  "creditor",
  "creditorAccount",
  "remittance",
];

test.for([payer, payee])("each value in a row of %s finds that row, and nothing for a third bank", async (bic) => {
  await sendAll();
  await passTo(close + 1_000);
  const rows = await search({}, bic);
  expect(rows).toHaveLength(bic === payer ? 14 : 8);
  const asked = new Map<string, Row[]>();
  for (const row of rows) {
    const { date, amount, currency, status, type, direction, from, to } = row;
    const counterparty = direction === "sent" ? to : from;
    const conditions = { date, amount, currency, status, type, direction, counterparty, reason: row.reason?.code };
    const references = REFERENCES.map((name) => ["reference", row[name]] as const);
    for (const [name, value] of [...Object.entries(conditions), ...references].filter(([, one]) => one)) {
      const key = `${name}=${value}`;
      if (!asked.has(key)) asked.set(key, await search({ [name]: value, ...(value === row["uetr"] && { type }) }, bic));
      expect(asked.get(key), `${row.messageId} by ${key}`).toContainEqual(row);
      // Several types share a UETR.
      if (value === row["uetr"]) asked.delete(key);
    }
    expect(await search({ reference: row["pendingId"] ?? row["paymentId"] ?? row["uetr"] }, stranger)).toEqual([]);
  }
});

test("both banks see who pays whom and for what, up to a bound", async () => {
  const reference = "<Strd><CdtrRefInf><Ref>RF18539007547034</Ref></CdtrRefInf></Strd>";
  await pay("SHORT", { uetr: uetrAt(1), after: `<RmtInf><Ustrd>A &amp; B</Ustrd>${reference}</RmtInf>` });
  await pay("LONG", { uetr: uetrAt(2), after: `<RmtInf>${"<Ustrd>Line</Ustrd>".repeat(21)}</RmtInf>` });
  for (const bic of [payer, payee])
    expect(await search({}, bic)).toMatchObject([
      { remittance: Array(20).fill("Line") },
      {
        debtor: "Erika Mustermann",
        debtorAccount: "DE89370400440532013000",
        creditor: "Astrid & Co",
        creditorAccount: "SE4550000000058398257466",
        remittance: ["A & B", "RF18539007547034"],
      },
    ]);
});

test("a recall has its date after a business day without any block", async () => {
  await passTo(close + 4 * dayMs - 3_600_000);
  await pay("PAID", { uetr: uetrAt(1), date: dayAfter });
  await send(writeRecall({ uetr: uetrAt(1) }, { ...dated("RECALL"), date: dayAfter }));
  await it.restart({}, undefined, () => now);
  using _ = vi.spyOn(Date, "now").mockReturnValue(now);
  expect(await search({ reference: "PAID" })).toMatchObject([{ date: dayAfter, followUps: [{ date: dayAfter }] }]);
});

test("a refused payment has the amount and the receiver that its document names", async () => {
  await sendAll();
  const refused = (await search({ status: "RJCT" })).reverse();
  expect(refused.map(({ messageId, amount, currency, to }) => `${messageId} ${amount} ${currency} ${to}`)).toEqual([
    `NOWHERE 13.00 EUR ${payer}`,
    `BAD-IBAN 15.00 EUR ${payee}`,
    "NO-BANK 16.001 EUR NONESESSXXX",
    `HELD 19.00 EUR ${payee}`,
  ]);
  expect(await filesFound({ amount: "15.00" }, payee)).toEqual([]);
});

test.for([1, 6, 7])("a UUID of version %i in the place of a UETR is not shown as another one", async (version) => {
  const report = await pay("ODD", { uetr: uetrAt(1).replace("-4000-", `-${version}000-`) });
  expect(report.status).toBe("RJCT");
  expect(await search({ reference: "ODD" })).toMatchObject([{ amount: "100.00" }]);
  expect(outputs.join()).not.toContain(uetrAt(1));
});

test("a file that is refused as a whole is found by its MsgId", async () => {
  await send(
    writeFile({ messageId: "WHOLE", numberOfTransactions: "3", payments: [{ date: today }, { date: today }] }),
  );
  expect(await search({ reference: "WHOLE" })).toMatchObject([{ status: "RJCT", date: today }]);
});

test.for([payer, payee])(
  "each reference, name, account and remittance line in the report of %s finds its payment",
  async (bic) => {
    await sendAll();
    const entries = (await readReport(bic)).match(/<Ntry>.*?<\/Ntry>/gs)!;
    expect(entries).toHaveLength(bic === payer ? 6 : 5);
    for (const entry of entries) {
      const textOf = (name: string) => new RegExp(`<${name}>([^<]*)`).exec(entry)?.[1]?.replace("&amp;", "&");
      expect(await filesFound({ reference: textOf("AcctSvcrRef") }, bic)).toEqual([textOf("MsgId")]);
      expect(await filesFound({ reference: textOf("AcctSvcrRef") }, stranger)).toEqual([]);
      for (const reference of ["Nm", "IBAN", "Ustrd"].flatMap((name) => textOf(name) ?? []))
        expect(await filesFound({ reference }, bic), reference).toContain(textOf("MsgId"));
    }
  },
);

test("the reference of an entry whose block is not archived yet is not said to be unknown", async () => {
  await sendAll();
  const archive = await it.swarm.startArchive();
  archive.script = { readBankList: () => ({ lastHeight: 0n }) };
  await it.restart(archive.settings, undefined, () => now);
  const statusFor = async (height: number) => (await it.get(`/payments?reference=${height}-0D`, payer)).status;
  expect([await statusFor(it.settledHeight()), await statusFor(it.settledHeight() + 9)]).toEqual([503, 200]);
});

test("a payment that stays unpaid is listed under the day for which it was meant", async () => {
  await pay("AT-CLOSE", { uetr: uetrAt(1), amount: "5000.00" });
  await pay("WAITING", { uetr: uetrAt(2), date: dayAfter });
  await pay("CANCELLED", { uetr: uetrAt(3), date: dayAfter });
  await pay("SHORT", { uetr: uetrAt(4), date: nextDay, amount: "5000.00" });
  await pay("LAST-YEAR", { uetr: uetrAt(5), date: utcDayOf(morning - 300 * dayMs) });
  await send(writeRecall({ uetr: uetrAt(3) }, dated("RECALL")));
  await passTo(close + 1_000);
  await pay("LATE", { uetr: uetrAt(6) });
  await pay("NEXT", { uetr: uetrAt(7), date: nextDay });
  const byDay = () => Promise.all([today, nextDay, dayAfter].map((date) => filesFound({ date })));
  const expected = [
    ["AT-CLOSE", "LAST-YEAR", "LATE", "RECALL"],
    ["NEXT", "SHORT"],
    ["CANCELLED", "WAITING"],
  ];
  expect(await byDay()).toEqual(expected);
  expect((await get(`/payments/${uetrAt(4)}`)).timeline).toMatchObject(
    ["received", "scheduled", "queued"].map((event) => ({ event })),
  );
  await passTo(close + 3 * dayMs + 1_000);
  await it.restart({}, undefined, () => now);
  expect(await byDay()).toEqual(expected);
  expect(await filesFound({ date: nextDay, status: "RJCT" })).toEqual(["SHORT"]);
});

test("a timeline has every step with its time, and tells the receiver nothing of a queue", async () => {
  await pay("WAITS", { uetr: uetrAt(1), amount: "1100.00" });
  await send(
    writeInstitutionTransfer(transfer(2, "TX-FUNDS", "200.00"), { ...dated("FUNDS"), from: payee, to: payer }),
    payee,
  );
  await send(writeRecall({ uetr: uetrAt(1) }, dated("RECALL")));
  await send(writeRecallAnswer({ uetr: uetrAt(1) }, dated("ANSWER")), payee);
  await send(writeReturn({ uetr: uetrAt(1), amount: "50.00", reason: "FOCR" }, dated("RETURN")), payee);
  const later = [
    { event: "settled" },
    { event: "recall", code: "DUPL" },
    { event: "answer", code: "RJCR" },
    { event: "return", code: "FOCR", amount: "50.00" },
  ];
  const [sent, received] = await Promise.all([payer, payee].map((bic) => get(`/payments/${uetrAt(1)}`, bic)));
  expect(sent.timeline).toMatchObject([{ event: "received" }, { event: "queued" }, ...later]);
  expect(received.timeline).toMatchObject([{ event: "received", time: sent.timeline[2].time }, ...later]);
  const times = sent.timeline.slice(1).map(({ time }: { time: string }) => Date.parse(time));
  expect(times).toEqual([...new Set<number>(times)].filter(Number.isFinite).sort((a, b) => a - b));
  expect((await search({ reference: uetrAt(1) }, payee))[0]).not.toHaveProperty("pendingId");
});
