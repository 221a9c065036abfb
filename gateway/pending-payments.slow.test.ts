/** Pending payments under faults of validators and webhooks. `e2e/payments/schemes` has the usual cases. */

import { createServer, type ServerResponse } from "node:http";
import { join } from "node:path";
import { pino } from "pino";
import { expect, onTestFinished, test } from "vitest";
import { listenLocally } from "../lib/testing/free-port.ts";
import { utcDayOf } from "../lib/utc-day.ts";
import { parseMessage, readRecord } from "../protocol/codec/payment-message.ts";
import { idOf } from "../protocol/codec/pending-payment.ts";
import { unwrap } from "../protocol/codec/testing/unwrap.ts";
import { receiptCode } from "../protocol/ledger/state/receipt-codes.ts";
import { closingOnWeekdaysAt } from "../protocol/ledger/testing/calendars.ts";
import { newReference } from "../protocol/ledger/testing/chain.ts";
import {
  GetMessageResponse_State as State,
  SubmitResponse_Outcome,
} from "../protocol/proto/validator/v1/validator_pb.js";
import { unfunded } from "../testkit/virtual-time/stepped-swarm.ts";
import { pendingIdIn, requestIdOf } from "./chain/pending-lookup.ts";
import { settlementDateOf } from "./chain/settlement-date.ts";
import type { Webhook } from "./delivery/webhooks/post.ts";
import { pushRequests, type RequestPushOptions } from "./delivery/webhooks/push-requests.ts";
import { createSlots } from "./delivery/webhooks/slots.ts";
import { harness, until } from "./testing/harness.ts";
import { outcomesIn, writeDecision, writeHeld, writeStatusRequest } from "./testing/instant-fixtures.ts";
import { uetrAt, writeFile } from "./testing/pacs008-fixtures.ts";

const it = harness({ euro: { confirmInstant: true }, time: Date.now() - 60_000 });
const [payer, payee] = ["QSWADEFFXXX", "QSWDSESSXXX"];

/** Returns the MsgIds of the requests. Validators then accept every decision, and lose it. */
async function hold(count = 1, time = Date.now()): Promise<readonly string[]> {
  await it.submit(writeHeld({ payments: Array(count).fill({}) }));
  it.swarm.submissions.length = 0;
  it.swarm.scriptAll({ submit: () => ({ outcome: SubmitResponse_Outcome.ACCEPTED }) });
  await it.settle(time);
  return it.swarm.pending().map((payment) => requestIdOf(idOf(payment), payment.record.valueDate));
}

/** Ends the oldest pending payments in one block. */
async function resolve(...decisions: ("accept" | "reject")[]): Promise<void> {
  for (const [at, decision] of decisions.entries()) await it.swarm.decide(it.swarm.pending()[at]!, decision);
  await it.settle();
}

const afterDeadline = () => Date.now() + 60_000;
const fundOnePayment = () =>
  it.swarm.validator.govern({
    kind: "fund",
    institution: payer,
    currency: "EUR",
    amount: 10_000,
    reference: newReference(),
  });

/** Starts a webhook that leaves its responses to the test. */
async function listen() {
  const calls: { readonly id: string; readonly response: ServerResponse }[] = [];
  const server = createServer((request, response) =>
    calls.push({ id: String(request.resume().headers["webhook-id"]), response }),
  );
  const port = await listenLocally(server);
  onTestFinished(() => server.close().closeAllConnections());
  return {
    calls,
    url: `http://127.0.0.1:${port}/`,
    secretFile: join(it.folder, "secret"),
  };
}

test("requests go out concurrently, and only a 2xx with a pacs.002 on the request decides", async () => {
  const { calls, url: requestsUrl, secretFile } = await listen();
  await it.restart({
    institutions: [payer, payee].map((bic) => ({
      bic,
      keyFile: join(it.folder, bic),
      webhook: { requestsUrl, secretFile },
    })),
  });
  const ids = await hold(6);
  await until(() => calls.length === 6);
  const yes = (at: number) => writeDecision({ messageId: ids[at]! });
  const answers = [
    [200, ""],
    [200, "OK"],
    [200, yes(0)],
    [500, yes(3)],
    [200, yes(4).padEnd(70_000)],
    [200, yes(5)],
  ] as const;
  for (const [at, [status, body]] of answers.entries())
    calls
      .find(({ id }) => id === ids[at])!
      .response.writeHead(status)
      .end(body);
  await until(() => calls.length === 8 && it.swarm.submissions.length > 0);
  expect(new Set(calls.slice(6).map(({ id }) => id))).toEqual(new Set(ids.slice(3, 5)));
  for (const { header, records } of it.swarm.submissions.map(({ message }) => unwrap(parseMessage(message)))) {
    const { type, uetr, valueDate } = readRecord(records, 0);
    expect([header.count, type, requestIdOf(uetr, valueDate)]).toEqual([1, "accept", ids[5]]);
  }
});

function pushTo(
  webhook: Webhook,
  options: Pick<RequestPushOptions, "isSender" | "signal"> & { readonly maxOpenRequests: number },
  maxSenderBytes?: number,
) {
  const receiver = { ...webhook, bic: payee, maxEntryBytes: 100_000, refusal: () => undefined };
  const ignored = { onAnswer: async () => "", onError() {}, log: pino({ level: "silent" }) };
  const withSlot = createSlots<number>(options.maxOpenRequests);
  return pushRequests({ ...it.gateway, ...ignored, ...options, withSlot, receiver }, maxSenderBytes);
}

test("a sender's requests beyond its share of memory are counted as failed", async () => {
  const [webhook, stop, ids] = [await listen(), new AbortController(), await hold(3)];
  const running = pushTo(webhook, { isSender: () => true, maxOpenRequests: 256, signal: stop.signal }, 1);
  await expect.poll(it.metrics).toContain(`{bic="${payee}",result="failed"} 2`);
  await until(() => webhook.calls.length > 0);
  expect(webhook.calls).toMatchObject([{ id: ids[0] }]);
  stop.abort();
  await running;
});

test("a gateway without the Lease posts only the requests that are undecided after two seconds", async () => {
  const [webhook, stop, time] = [await listen(), new AbortController(), Date.now() - 1_700];
  const ids = await hold(2, time);
  await resolve("accept");
  const running = pushTo(webhook, { isSender: () => false, maxOpenRequests: 256, signal: stop.signal });
  await until(() => webhook.calls.length > 0);
  expect(Date.now() - time).toBeGreaterThan(1_990);
  expect(webhook.calls).toMatchObject([{ id: ids[1] }]);
  stop.abort();
  await running;
});

test("requests beyond the bound wait, and are dropped if their holds end meanwhile", async () => {
  const [webhook, stop, ids] = [await listen(), new AbortController(), await hold(3)];
  const running = pushTo(webhook, { isSender: () => true, maxOpenRequests: 2, signal: stop.signal });
  await until(() => webhook.calls.length > 0);
  await resolve("reject", "reject");
  webhook.calls[0]!.response.writeHead(500).end();
  await until(() => webhook.calls.length > 1);
  expect(webhook.calls).toMatchObject([{ id: ids[0] }, { id: ids[2] }]);
  stop.abort();
  await running;
});

test("a lost decision goes to another validator, a second one to none, and only the block answers them", async () => {
  const [messageId = ""] = await hold();
  const answer = it.post(writeDecision({ messageId }, { messageId, reason: "AC04" }), { "x-institution": payee });
  await until(() => new Set(it.swarm.submissions.map(({ seat }) => seat)).size === 2);
  await it.settle(afterDeadline());
  expect(outcomesIn(await (await answer).text())).toBe("AB05 AB05");
  expect(unwrap(parseMessage(it.swarm.submissions[0]!.message)).header.count).toBe(1);
});

test("one validator's forged resolution settles nothing", async () => {
  await hold();
  it.swarm.scriptAll({ report: () => undefined });
  it.swarm.scripts.delete("b");
  it.swarm.scripts.set("a", {
    report: (block) => ({ ...block, resolutions: block.resolutions.map((one) => ({ ...one, code: 0 })) }),
  });
  await it.swarm.pass(afterDeadline());
  // The report needs the time of a block that too few validators have sent.
  expect((await it.get("/messages/FILE-1")).status).toBe(503);
  expect([await it.feedOf(payee), it.settledHeight()]).toEqual([[], 1]);
  for (const seat of ["c", "d"]) it.swarm.scripts.delete(seat);
  it.swarm.disconnect();
  await it.caughtUp();
  expect([(await it.statusOf()).status, await it.feedOf(payee)]).toEqual(["RJCT", []]);
});

test("a gateway that missed the blocks finds each pending payment's state, and admits when it is forgotten", async () => {
  // A queue ends with its business day, so the story begins in the morning.
  const morning = new Date().setUTCHours(6);
  await it.startOver({ euro: { queue: true, openingBalance: 0 }, time: morning });
  await it.restart({}, undefined, () => morning);
  await it.submit(writeFile({ payments: [{}, {}, {}] }));
  await it.stop();
  await it.swarm.settle(morning);
  await it.swarm.decide(it.swarm.pending()[1]!, "cancel");
  await fundOnePayment();
  await it.swarm.pass(morning);
  await it.swarm.settle(morning);
  await it.swarm.pass(morning + 3_700_000);
  await it.start();
  await it.caughtUp();
  const pending = { status: "PDNG", pending: { waitsFor: "funds" } };
  expect((await it.statusOf()).payments).toMatchObject([{ status: "ACSC" }, { reason: { code: "DS02" } }, pending]);
  await it.swarm.forget(morning);
  await it.restart();
  expect((await it.get("/messages/FILE-1")).status).toBe(410);
  expect(await (await it.get(`/payments/${uetrAt(3)}`)).json()).toMatchObject({ payments: [pending] });
});

test("a hold that timed out is found by its UETR in the archive, when its blocks are gone", async () => {
  await hold();
  await it.settle(afterDeadline());
  await it.restart((await it.swarm.startArchive()).settings);
  await it.swarm.prune();
  expect(await (await it.get(`/payments/${uetrAt(1)}`)).json()).toMatchObject({
    payments: [{ reason: { code: "AB05" } }],
  });
});

test("both banks get the final report even if the payload is gone", async () => {
  await hold();
  await it.swarm.restore(await it.swarm.validator.backup());
  await it.swarm.pass();
  await it.restart();
  for (const bic of [payer, payee])
    expect(await it.feedOf(bic, "", "reports")).toMatchObject([
      { uetrs: [uetrAt(1)], xml: expect.stringContaining("AB04") },
    ]);
});

test("a notice under a payment's UETR does not read as money received", async () => {
  await it.settle();
  for (const [receipt, status] of [
    ["settled", 200],
    ["delivered", 404],
  ] as const) {
    it.swarm.scriptAll({
      getReceivedPayment: () => ({ state: State.SETTLED, sender: 1, height: 1n, reason: receiptCode(receipt) }),
    });
    expect((await it.get(`/payments/${uetrAt(1)}`)).status).toBe(status);
  }
});

test("the payment of a forgotten request is no longer known, rather than not found", async () => {
  const [messageId = ""] = await hold();
  await resolve("accept");
  await it.swarm.forget();
  await it.restart();
  for (const original of [{ messageId }, { messageId, uetr: uetrAt(1) }])
    expect((await it.post(writeStatusRequest(original), { "x-institution": payee })).status).toBe(410);
});

/** At any hour, 11:00 UTC of the date at UTC+14 is at least an hour away. */
const timed = (name: string, time: string, index: number) => ({
  uetr: uetrAt(index),
  date: utcDayOf(Date.now() + 14 * 3_600_000),
  before: `<SttlmTmReq><${name}>${time}</${name}></SttlmTmReq>`,
});
const writeTimed = (...payments: ReturnType<typeof timed>[]) =>
  writeFile({ payments }).replace(/(<ChrgBr>\w+<\/ChrgBr>)\s*(<SttlmTmReq>.*?<\/SttlmTmReq>)/g, "$2$1");

test("a report on some of a file's payments has no group status, at any gateway", async () => {
  await it.startOver({ euro: { queue: true, openingBalance: 0, perPaymentLimit: 10_000 } });
  await it.post(writeTimed({ ...timed("RjctTm", "11:00:00Z", 1), ...unfunded }, timed("RjctTm", "12:00:00Z", 2)));
  await it.settle();
  await fundOnePayment();
  const onItsDay = Math.max(Date.now(), Date.parse(timed("", "", 0).date));
  await it.swarm.pass(onItsDay);
  await it.settle(onItsDay + 1);
  const reports = await it.feedOf(payer, "", "reports");
  expect(reports.map(({ kind, xml }) => xml.match(/<(GrpSts|TxSts)>\w+/g) ?? kind)).toEqual([
    ["<TxSts>RJCT"],
    ["<TxSts>PDNG"],
    "notification",
    ["<TxSts>ACSC"],
  ]);
  await it.restart();
  expect(await it.feedOf(payer, "", "reports")).toEqual(reports);
});

test("a file that is resent with another time is the same file at another gateway", async () => {
  await it.post(writeTimed(timed("FrTm", "11:00:00Z", 1)));
  await it.settle();
  await it.restart();
  await it.caughtUp();
  it.swarm.scriptAll({ submit: () => ({ outcome: SubmitResponse_Outcome.REFUSED, reasonCode: "DU01" }) });
  expect((await it.post(writeTimed(timed("FrTm", "12:00:01Z", 1)))).status).toBe(200);
});

test("a request's MsgId has 35 characters, and gives its pending id back", () => {
  for (const id of ["00", "0f", "ff"].map((byte) => byte.repeat(16))) {
    const messageId = requestIdOf(Buffer.from(id, "hex"), 2026_12_29);
    expect([messageId.length, pendingIdIn(messageId)]).toEqual([35, id]);
  }
  expect(pendingIdIn(`20261229RQ${"Z".repeat(25)}`)).toBeUndefined();
});

test("the settlement date is that of the block's business day, and absent while that is uncertain", () => {
  const [friday, monday] = [Date.parse("2027-01-08T17:00Z"), Date.parse("2027-01-11T17:00Z")];
  const closed = [{ date: 2027_01_08, closesAt: friday, height: 50 }];
  const calendars = new Map([[978, { closed, rule: closingOnWeekdaysAt("17:00") }]]);
  const dateOf = (height: number, now: number, time?: number) =>
    settlementDateOf({ calendars }, 978, { height, time }, now);
  expect([dateOf(49, monday), dateOf(50, friday), dateOf(50, monday)]).toEqual(["2027-01-08", "2027-01-11", undefined]);
  expect([dateOf(50, monday, friday), dateOf(90, monday, monday)]).toEqual(["2027-01-11", "2027-01-12"]);
});
