/** A bank sees why its payments wait, and changes their order by camt.007. */

import { expect, test, vi } from "vitest";
import { utcDayOf } from "../lib/utc-day.ts";
import { toHex } from "../protocol/codec/binary-reader-writer.ts";
import { BANKS } from "./testing/directory-fixture.ts";
import { writeInstitutionTransfer, writeReorder, writeReturn } from "./testing/follow-up-documents.ts";
import { asPrincipal, asSender, harness, principal } from "./testing/harness.ts";
import { writeHeld } from "./testing/instant-fixtures.ts";
import { type TestPayment, uetrAt, writeFile } from "./testing/pacs008-fixtures.ts";

const [frankfurt, , , stockholm] = BANKS;
const principals = [principal("clerk", ["enter"]), principal("ben", ["approve"]), principal("rita", ["read"])];
const euro = { queue: true, confirmInstant: true, openingBalance: 100_000 };
const it = harness({ euro, access: { [frankfurt]: { principals } } });
const asStockholm = { "x-institution": stockholm };

async function send(xml: string, headers: Record<string, string> = asSender, query = "") {
  return (await it.post(xml, { ...headers, accept: "application/json" }, query)).json();
}

/** Writes Frankfurt's payment with this number. */
function writePayment(number: number, amount: string, priority = "NORM", more: TestPayment = {}): string {
  const file = writeFile({ messageId: `FILE-${number}`, payments: [{ uetr: uetrAt(number), amount, ...more }] });
  return file.replace("<ChrgBr>", `<SttlmPrty>${priority}</SttlmPrty><ChrgBr>`);
}
const pay = async (...payment: Parameters<typeof writePayment>) => (await send(writePayment(...payment))).payments[0];
const read = async (path: string, bic?: string) => (await it.get(path, bic)).json();
const statusOf = async (number: number) => (await read(`/payments/${uetrAt(number)}`)).payments[0];
const queue = async () =>
  (await read("/pending?queue=EUR")).payments.map(({ uetr }: { uetr: string }) => Number(uetr.slice(-12)));

/** Returns the reason of the rejection, or else the status. */
async function reorder(
  ...[payment, change, headers]: [Parameters<typeof writeReorder>[0], string, Record<string, string>?]
) {
  const { status, payments } = await send(writeReorder(payment, change), headers);
  return payments[0].reason?.code ?? status;
}

test("an urgent payment passes a high one that waits, and other priorities wait behind that", async () => {
  await pay(1, "5000.00", "HIGH");
  const later = [await pay(2, "50.00", "URGT"), await pay(3, "50.00", "HIGH"), await pay(4, "50.00")];
  expect(later.map(({ status }) => status)).toEqual(["ACSC", "PDNG", "PDNG"]);
  await pay(5, "2000.00", "URGT");
  expect(await pay(6, "50.00", "URGT")).toMatchObject({ pending: { blockedBy: { uetr: uetrAt(5) } } });
  expect(await queue()).toEqual([5, 6, 1, 3, 4]);
});

test("every answer says what a payment waits for, and names its blocker by that one's own UETR", async () => {
  const transfer = writeInstitutionTransfer({ uetr: uetrAt(1), transactionId: "BIG", amount: "5000.00" }, { id: "M" });
  const head = (await send(transfer.replace("<InstgAgt>", "<SttlmPrty>HIGH</SttlmPrty><InstgAgt>"))).payments[0];
  const funds = { waitsFor: "funds", missing: "4000.00", priority: "HIGH", place: 1 };
  expect(head.pending).toMatchObject(funds);

  const text = `waits behind the HIGH payment ${uetrAt(1)} of 5000.00 EUR`;
  const blockedBy = { pendingId: head.pendingId, uetr: uetrAt(1), amount: "5000.00", priority: "HIGH" };
  const blocked = { waitsFor: "payment", text, blockedBy, priority: "NORM", place: 2 };
  const answer = await (await it.post(writePayment(2, "20.00"))).text();
  expect(answer).toContain(`<TxSts>PDNG</TxSts><StsRsnInf><AddtlInf>${text}</AddtlInf>`);
  expect(await (await it.post(writePayment(2, "20.00"))).text()).toBe(answer);
  expect((await statusOf(2)).pending).toEqual({ ...blocked, deadline: expect.any(String) });
  for (const search of ["", `?reference=${uetrAt(2)}`])
    expect((await read(`/payments${search}`)).payments[0].pending).toMatchObject(blocked);

  await pay(3, "1.00", "URGT", { date: utcDayOf(Date.now() + 3 * 86_400_000) });
  expect(await read("/pending")).toMatchObject({
    total: 3,
    payments: [
      { ...funds, uetr: uetrAt(1), type: "institution-transfer", messageId: "M", transactionId: "BIG" },
      { ...blocked, uetr: uetrAt(2), messageId: "FILE-2", instructionId: "I-1", transactionId: "TX-2" },
      { waitsFor: "date", priority: "URGT" },
    ],
  });
  expect(await read("/pending", stockholm)).toMatchObject({ payments: [], total: 0 });
});

test("a payment that only a reservation holds up says so, and its bank can let it use that", async () => {
  const headers = { ...asSender, "content-type": "application/json" };
  const body = JSON.stringify({ id: "R-1", urgentReservation: "900.00" });
  expect((await fetch(`${it.base}/accounts/EUR/liquidity`, { method: "POST", headers, body })).status).toBe(200);
  expect((await pay(1, "300.00")).pending).toMatchObject({ waitsFor: "reservation", missing: "200.00" });
  expect((await pay(2, "1300.00")).pending).toMatchObject({ waitsFor: "funds", missing: "1200.00" });
  expect([await reorder("TX-1", "URGT"), (await statusOf(1)).status]).toEqual(["ACSC", "ACSC"]);
});

test("the creditor's bank sees a hold's references, and nothing of its sender's file or queue", async () => {
  await it.post(writeHeld({ payments: [{ amount: "1.00" }] }), { ...asSender, prefer: "wait=0" });
  const [hold] = (await read("/pending", stockholm)).payments;
  expect(hold).toMatchObject({ waitsFor: "decision", uetr: uetrAt(1), transactionId: "TX-1" });
  expect([hold.messageId, hold.priority, hold.place]).toEqual([undefined, undefined, undefined]);
});

test("lowering a blocker releases what waits behind it, and a resend changes nothing", async () => {
  await pay(1, "5000.00", "HIGH");
  await pay(2, "20.00");
  const lower = writeReorder({ uetr: uetrAt(1), amount: "5000.00" }, "NORM");
  expect(await send(lower, asSender, "?dry-run=true")).toMatchObject({ status: "ACTC" });
  expect((await statusOf(2)).status).toBe("PDNG");
  const receipt = await (await it.post(lower)).text();
  expect(receipt).toMatch(/camt\.025.*<MsgNmId>camt\.007\.001\.08<.*<StsCd>ACSC</s);
  expect((await statusOf(2)).status).toBe("ACSC");

  expect(await reorder("TX-1", "URGT")).toBe("ACSC");
  await it.restart();
  expect(await (await it.post(lower)).text()).toBe(receipt);
  expect((await statusOf(1)).pending).toMatchObject({ priority: "URGT", missing: "4020.00" });
  expect((await it.feedOf(stockholm)).map(({ kind }) => kind)).toEqual(["pacs.008"]);
  expect((await it.feedOf(frankfurt, "", "reports")).map(({ xml }) => xml)).toContain(receipt);
  expect((await read("/payments")).payments).toContainEqual(
    expect.objectContaining({ type: "camt.007", uetr: uetrAt(1) }),
  );
});

test("a payment moves to the front or end of its priority, and the queue is listed in pages", async () => {
  await pay(1, "5000.00", "HIGH");
  const ids = [];
  for (const number of [2, 3, 4]) ids.push((await pay(number, "2000.00")).pendingId);
  expect([await reorder(ids[2], "INCR"), await queue()]).toEqual(["ACSC", [1, 4, 2, 3]]);
  expect([await reorder(ids[0], "DECR"), await queue()]).toEqual(["ACSC", [1, 4, 3, 2]]);
  await pay(5, "2000.00");
  const first = await read("/pending?queue=EUR&limit=3");
  expect(first).toMatchObject({ total: 5, payments: [{ place: 1 }, { place: 2 }, { place: 3 }] });
  expect(await read(`/pending?queue=EUR&after=${first.next}`)).toEqual({
    total: 5,
    payments: [2, 5].map((number, at) => expect.objectContaining({ uetr: uetrAt(number), place: 4 + at })),
  });
  expect((await it.get("/pending?queue=NOK")).status).toBe(404);
});

test("a UETR names the one of a customer transfer and its cover that waits with the stated amount", async () => {
  await pay(1, "10.00");
  await send(writeInstitutionTransfer({ uetr: uetrAt(1), transactionId: "COVER", amount: "5000.00" }));
  expect(await reorder({ uetr: uetrAt(1), amount: "10.00" }, "HIGH")).toBe("AM09");
  expect(await reorder({ uetr: uetrAt(1), amount: "5000" }, "HIGH")).toBe("ACSC");
  expect((await read("/pending")).payments).toMatchObject([{ transactionId: "COVER", priority: "HIGH" }]);
});

test("a return that waits is reordered by the reference that the list shows", async () => {
  await pay(1, "10.00");
  const date = utcDayOf(Date.now() + 3 * 86_400_000);
  await send(writeReturn({ uetr: uetrAt(1), amount: "10.00", returnId: "BACK" }, { date }), asStockholm);
  expect(await reorder("BACK", "HIGH", asStockholm)).toBe("ACSC");
  expect((await read("/pending", stockholm)).payments).toMatchObject([{ transactionId: "BACK", priority: "HIGH" }]);
});

test("a change by the payment's own TxId, or of one that has ended, does not read the rest of the queue", async () => {
  for (let number = 1; number <= 12; number++) await pay(number, "5000.00", "HIGH");
  const { pendingId } = await pay(13, "10.00");
  expect([await reorder(pendingId, "URGT"), (await statusOf(13)).status]).toEqual(["ACSC", "ACSC"]);
  await it.restart();
  const { mock } = vi.spyOn(it.swarm.validator.services, "privatePayload");
  expect([await reorder("TX-2", "URGT"), await reorder(pendingId, "HIGH")]).toEqual(["ACSC", "AG09"]);
  expect(new Set(mock.calls.map(([hash]) => toHex(hash))).size).toBe(1);
});

test("a change is answered although further blocks settle while its payment is looked up", async () => {
  await pay(1, "5000.00");
  let number = 1;
  it.swarm.scriptAll({
    async getPayment(_, truth) {
      const reply = await truth();
      await pay(++number, "0.01");
      await it.allCaughtUp();
      return reply;
    },
  });
  // The gateway must learn that no cover has this UETR.
  const { status } = await send(writeReorder({ uetr: uetrAt(1), amount: "5000.00" }, "HIGH"));
  expect(status).toBe("ACSC");
});

test("a validator lists no queue of another bank's account", async () => {
  await pay(1, "5000.00");
  const totalFor = (bank: number) =>
    it.swarm.validator.services.listQueue(bank, { account: 0, start: 0, count: 1 }).total;
  expect([totalFor(0), totalFor(3)]).toEqual([1, 0]);
});

test("a bank with a shard reorders its payments there", async () => {
  await it.startOver({ euro, shards: { p1: [frankfurt] } });
  await it.swarm.relayAll();
  await it.allCaughtUp();
  for (const number of [1, 2]) await pay(number, "5000.00");
  expect(await reorder({ uetr: uetrAt(2), amount: "5000.00" }, "INCR")).toBe("ACSC");
  const first = await read("/pending?queue=EUR&limit=1");
  const second = await read(`/pending?queue=EUR&after=${first.next}`);
  expect([first, second]).toMatchObject([2, 1].map((number) => ({ total: 2, payments: [{ uetr: uetrAt(number) }] })));
});

test("only the sender changes a payment, and only while it waits", async () => {
  const { pendingId } = await pay(1, "5000.00");
  await pay(2, "10.00");
  await pay(3, "10.00", "NORM", { date: utcDayOf(Date.now() + 3 * 86_400_000) });
  const long = { uetr: uetrAt(1), amount: "5000.00" };
  expect([await reorder(pendingId, "URGT", asStockholm), await reorder(long, "URGT", asStockholm)]).toEqual([
    "AG09",
    "AGNT",
  ]);
  expect([await reorder("TX-2", "URGT"), await reorder("TX-9", "URGT")]).toEqual(["AG09", "AG09"]);
  expect([await reorder("TX-3", "INCR"), await reorder("TX-3", "HIGH")]).toEqual(["AG01", "ACSC"]);
  expect(await reorder(pendingId, "LOWW")).toBe("CH16");
  expect((await statusOf(1)).pending.priority).toBe("NORM");
});

test("a person who enters payments reorders them without approval, and one who only reads cannot", async () => {
  const { pendingId } = await pay(1, "5000.00");
  await it.changePolicy({ kind: "set-controls", bic: frankfurt, controls: { approveEntries: true } });
  expect((await it.post(writeReorder(pendingId, "HIGH"), asPrincipal("rita"))).status).toBe(403);
  expect(await reorder(pendingId, "HIGH", asPrincipal("clerk"))).toBe("ACSC");
  expect((await read("/payments")).payments[0]).toMatchObject({ type: "camt.007", enteredBy: "clerk" });
});

test("the answer to a change is found again by its MsgId, whether it was applied or rejected", async () => {
  const { pendingId } = await pay(1, "5000.00", "HIGH");
  const changes = [
    ["APPLIED", pendingId, "ACSC"],
    ["REJECTED", "NO-SUCH-PAYMENT", "AG09"],
  ] as const;
  for (const [id, payment, code] of changes) {
    const answer = await (await it.post(writeReorder(payment, "URGT", { id }))).text();
    expect(answer).toContain(code);
    expect(await (await it.get(`/messages/${id}/document`)).text()).toBe(answer);
  }
});
