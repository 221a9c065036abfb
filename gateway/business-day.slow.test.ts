/** One "today" for a currency, on the evening before a weekend: the open business day is three days ahead. */

import { beforeEach, expect, test } from "vitest";
import { utcDayOf } from "../lib/utc-day.ts";
import { dayMs } from "../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { chooseNextDay, closingDailyAt } from "../protocol/ledger/testing/calendars.ts";
import { BANKS } from "./testing/directory-fixture.ts";
import { writeInstitutionTransfer, writeLiquidityTransfer, writeReturn } from "./testing/follow-up-documents.ts";
import { harness } from "./testing/harness.ts";
import { type TestPayment, uetrAt, writeFile } from "./testing/pacs008-fixtures.ts";

const close = new Date().setUTCHours(17, 0, 0, 0);
const time = close + 3_600_000;
const date = utcDayOf(close + 3 * dayMs);
const euro = { perPaymentLimit: 500_00, perDayLimit: 1_000_00 };
const [payer, , , payee] = BANKS;
const controls = { [payer]: { latePayments: "reject" as const } };
const it = harness({ time: close - 60_000, euro, controls, startsGateway: false });

beforeEach(async () => {
  const exceptions = [1, 2].map((after) => ({ date: utcDayOf(close + after * dayMs), open: false as const }));
  const calendar = { ...closingDailyAt("17:00", "16:00"), exceptions };
  const account = { institution: payer, currency: "EUR", name: "reserve", openingBalance: 0 };
  await it.swarm.validator.govern({ kind: "set-calendar", currency: "EUR", calendar });
  await it.swarm.validator.govern({ kind: "open-account", account });
  await it.swarm.pass(close - 1_000);
  await it.swarm.pass(time);
  await it.start({}, undefined, () => time);
});

async function send(document: string, bic: string = payer) {
  await it.post(document, { "x-institution": bic });
  await it.settle(time);
  return (await it.statusOf(/<MsgId>([^<]+)/.exec(document)![1], bic)).payments[0];
}

const transfer = (number: number, amount = "1.00") => ({ uetr: uetrAt(number), transactionId: `T${number}`, amount });
const pay = (payment: TestPayment) =>
  send(writeFile({ messageId: payment.transactionId!, payments: [{ date, ...payment }] }));
const settled = { status: "ACSC", settlementDate: date };

test("each type of document that is dated the open day settles at once, and a later one waits", async () => {
  expect(await pay(transfer(1))).toMatchObject(settled);
  expect(await send(writeInstitutionTransfer(transfer(2), { time, date }))).toMatchObject(settled);
  expect(await send(writeLiquidityTransfer(transfer(3), { time, date }))).toMatchObject(settled);
  expect(await send(writeReturn(transfer(1), { time, date }), payee)).toMatchObject(settled);
  expect(await pay({ ...transfer(4), date: utcDayOf(close + 4 * dayMs) })).toMatchObject({ status: "PDNG" });
});

test("the accounts tell the open day, its cut-off and its close", async () => {
  const { accounts } = await (await it.get("/accounts")).json();
  expect(accounts[0]).toMatchObject({
    businessDate: date,
    customerCutOff: `${date}T16:00:00.000Z`,
    closesAt: `${date}T17:00:00.000Z`,
    nextBusinessDate: utcDayOf(close + 4 * dayMs),
  });
  expect(accounts[1]).toMatchObject({ currency: "USD", businessDate: utcDayOf(time) });
  expect(accounts[1]).not.toHaveProperty("customerCutOff");
});

test("a payment for the closed day or for a holiday is rejected, but neither a copy nor a liquidity transfer", async () => {
  const today = utcDayOf(time);
  const rejected = (code: string) => ({ status: "RJCT", reason: { code } });
  expect(await pay({ ...transfer(1), date: today })).toMatchObject(rejected("DT05"));
  expect(await send(writeInstitutionTransfer(transfer(2), { time, date: today }))).toMatchObject(rejected("DT05"));
  expect(await pay({ ...transfer(3), date: utcDayOf(time + dayMs) })).toMatchObject(rejected("DT03"));
  expect(await send(writeLiquidityTransfer(transfer(4), { time, date: today }))).toMatchObject(settled);
  expect(await pay(transfer(5))).toMatchObject(settled);
  const copy = writeFile({ messageId: "COPY", payments: [{ ...transfer(5), date: today }] });
  expect(await send(copy)).toMatchObject({ reason: { code: "DU03" } });
});

test("a late payment that takes the next day has that day in report, delivery, status and search", async () => {
  await it.swarm.validator.govern(chooseNextDay);
  await it.swarm.pass(time);
  expect(await pay({ ...transfer(1), date: utcDayOf(time) })).toMatchObject(settled);
  expect((await it.feedOf(payee))[0]!.xml).toContain(`<IntrBkSttlmDt>${date}<`);
  expect(await (await it.get(`/payments/${uetrAt(1)}`, payee)).json()).toMatchObject({ payments: [settled] });
  for (const bic of [payer, payee])
    expect(await (await it.get(`/payments?date=${date}`, bic)).json()).toMatchObject({ payments: [settled] });
});

test("transfers between a bank's own accounts use neither its payment limit nor its day limit", async () => {
  expect(await send(writeLiquidityTransfer(transfer(1, "900.00"), { time, date }))).toMatchObject(settled);
  expect(await send(writeLiquidityTransfer(transfer(2, "900.00"), { time, date }, true))).toMatchObject(settled);
  for (const number of [3, 4]) expect(await pay(transfer(number, "500.00"))).toMatchObject(settled);
  expect(await pay(transfer(5))).toMatchObject({ reason: { code: "AM21" } });
});
