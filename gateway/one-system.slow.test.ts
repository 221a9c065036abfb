/** What a bank reads and follows up when its payments are on a hub and two shards. */
import { createServer } from "node:http";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { describe, expect, onTestFinished, test } from "vitest";
import { fetchProof } from "../cli/client/fetch-payment-proof.ts";
import { listenLocally } from "../lib/testing/free-port.ts";
import { utcDayOf } from "../lib/utc-day.ts";
import { dayMs } from "../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { screeningRequest } from "./screening/schema.ts";
import { BANKS } from "./testing/directory-fixture.ts";
import {
  type TestReturn,
  writeConfirmation,
  writeRecall,
  writeRecallAnswer,
  writeReturn,
} from "./testing/follow-up-documents.ts";
import { harness, shardsOf, until } from "./testing/harness.ts";
import { uetrAt, writeFile } from "./testing/pacs008-fixtures.ts";

const [payer, , third, payee] = BANKS;
const it = harness({ shards: { p1: [payer], p2: [payee] }, euro: { openingBalance: 500_000 } });
const first = { uetr: uetrAt(1) };
const fail = () => Promise.reject(new Error("down"));
const read = async (path: string, bic: string = payee) => (await it.get(path, bic)).json();

/** Settles a payment to the payee in its sender's home. */
async function pay(home: string, number: number, amount: string, from: string = payer, time = Date.now()) {
  const payments = [{ uetr: uetrAt(number), transactionId: `TX-${number}`, endToEndId: `E-${number}`, amount }];
  const file = writeFile({ messageId: `FILE-${number}`, payments }).replaceAll(payer, from);
  expect((await it.submit(file, { "x-institution": from })).status).toBe(202);
  await it.swarm.chain(home).settle(time);
  await it.allCaughtUp();
}

async function move(bic: string, to: string): Promise<void> {
  await it.swarm.move("begin", bic, to);
  await it.swarm.move("finish", bic, to);
  await it.allCaughtUp();
}

/** Returns the transaction's resolution, reason or status; without one, the HTTP status. */
async function send(bic: string, document: string): Promise<string> {
  const answer = await it.post(document, { "x-institution": bic, accept: "application/json" });
  await it.allCaughtUp();
  const [one] = (await answer.json()).payments ?? [];
  return one?.resolution ?? one?.reason?.code ?? one?.status ?? `${answer.status}`;
}
const sendBack = (one: TestReturn) => send(payee, writeReturn(one));

test("a balance is the same wherever its money is, and unknown while a chain does not answer", async () => {
  const euros = async () => (await read("/accounts")).accounts[0];
  await pay("p1", 1, "1000.00");
  const onItsWay = { balance: "6000.00", inTransit: "1000.00", available: "5000.00" };
  expect(await euros()).toMatchObject(onItsWay);
  await it.swarm.relay("p1", "hub");
  expect(await euros()).toMatchObject(onItsWay);
  await it.swarm.relayAll();
  expect(await euros()).toMatchObject({ balance: "6000.00", inTransit: "0.00", available: "6000.00" });
  const { institutions } = await read("/institutions");
  expect(institutions.map(({ home }: { home: string }) => home)).toEqual(["p1", "hub", "hub", "p2"]);
  it.swarm.chain("p1").scriptAll({ getAccounts: fail });
  expect(await euros()).not.toHaveProperty("balance");
});

test("a received payment has a status while another shard is down, and an unknown one has none", async () => {
  await pay("hub", 1, "1000.00", third);
  it.swarm.chain("p1").scriptAll({ getDirectory: fail });
  const p1 = it.gateway.chains.followed().find(({ name }) => name === "p1")!;
  p1.refreshDirectory();
  await until(() => p1.notReady() !== undefined);
  expect(await read(`/payments/${uetrAt(1)}`)).toMatchObject({ status: "ACSC" });
  expect(await read(`/payments/${uetrAt(2)}`)).toMatchObject({ status: 503 });
});

test("the hub refers to the shards for the proof of a payment that it lacks or has rejected", async () => {
  await pay("p1", 1, "1000.00");
  await pay("hub", 2, "900000.00", third);
  const ofHub = it.gateway.scopeOf(0).validators.map(({ client }) => client);
  for (const uetr of [1, 2].map(uetrAt))
    expect(await fetchProof(ofHub, uetr)).toMatchObject({ reason: expect.stringContaining("sender's home") });
});

test("after a move, a received payment does not answer for the rejected one that passed it on", async () => {
  for (const number of [1, 2]) await pay("hub", number, "10.00", third);
  const payments = [{ ...first, amount: "900000.00", debtorAgent: payee, creditorAgent: payer }];
  const passedOn = writeFile({ messageId: "ON", instructingAgent: payee, payments });
  expect((await it.submit(passedOn, { "x-institution": payee })).status).toBe(202);
  await it.settleOn("p2");
  await move(payee, "hub");
  expect(await read(`/payments/${uetrAt(1)}`)).toMatchObject({ status: "RJCT" });
  expect(await read(`/payments/${uetrAt(2)}`)).toMatchObject({ status: "ACSC" });
});

test("a compliance desk's release and a refusal's verdict are still known after a move", async () => {
  let verdict = "hold";
  const service = createServer(async (request, response) => {
    const { purpose, subjects } = screeningRequest.parse(await json(request));
    const results = subjects.map(({ id }) => ({ id, verdict: purpose === "submission" ? verdict : "clear" }));
    response.end(JSON.stringify({ listVersion: "v1", results }));
  });
  onTestFinished(() => void service.close().closeAllConnections());
  const screening = { url: `http://127.0.0.1:${await listenLocally(service)}/`, deadlineMs: 30_000 };
  await it.restart({ institutions: BANKS.map((bic) => ({ bic, keyFile: join(it.folder, bic), screening })) });
  await pay("p1", 1, "1000.00");
  const hold = `/desk/holds/${(await read("/desk/holds", payer)).holds[0].pendingId}`;
  const release = () => fetch(`${it.base}${hold}/release`, { method: "POST", headers: { "x-institution": payer } });
  expect((await release()).status).toBe(200);
  verdict = "refuse";
  expect(await send(payer, writeFile({ messageId: "FILE-2", payments: [{ uetr: uetrAt(2) }] }))).toBe("RR04");
  await move(payer, "p2");
  for (const answer of [await it.get(`${hold}/decision`), await release()])
    expect(await answer.json()).toMatchObject({ action: "release", outcome: "settled" });
  expect((await read("/desk/verdicts?messageId=FILE-2", payer)).verdicts).toMatchObject([{ verdict: "refuse" }]);
});

describe("a return", () => {
  test("that a restore has undone no longer counts at a gateway that has read it", async () => {
    await pay("p1", 1, "1000.00");
    const restore = await it.backUp("p2");
    expect(await sendBack({ ...first, amount: "1000.00" })).toBe("ACSC");
    expect((await read(`/payments/${first.uetr}`, payer)).followUps).toHaveLength(1);
    await restore();
    expect((await read(`/payments/${first.uetr}`)).followUps).toEqual([]);
    expect(await send(payer, writeRecall(first))).toBe("forwarded");
  });

  test("counts those from the bank's former home, also at another gateway", async () => {
    await pay("p1", 1, "1000.00");
    expect(await sendBack({ ...first, amount: "600.00", returnId: "R-1" })).toBe("ACSC");
    await move(payee, "hub");
    await it.restart();
    expect(await sendBack({ ...first, amount: "600.00" })).toBe("AM09");
    expect(await sendBack({ ...first, amount: "100.00", returnId: "R-1" })).toBe("DU03");
    expect(await sendBack({ ...first, amount: "400.00" })).toBe("ACSC");
    expect(await sendBack({ ...first, amount: "0.01" })).toBe("AM09");
    expect(await read(`/payments/${first.uetr}`, payer)).toMatchObject({
      shard: "p1",
      followUps: [
        { amount: "600.00", shard: "p2" },
        { amount: "400.00", shard: "hub" },
      ],
    });
    expect(await send(payer, writeRecall(first))).toBe("already-returned");
    it.swarm.chain("p2").scriptAll({ findFollowUps: fail });
    expect(await sendBack({ ...first, amount: "0.02" })).toBe("503");
  });

  test("finds its original in the payer's former home by any reference, or waits for that", async () => {
    await pay("p1", 1, "1000.00");
    await pay("hub", 2, "5.00", third);
    await move(payer, "hub");
    const [{ deliveryId }] = (await read("/payments?reference=E-1")).payments;
    for (const quote of [first, { transactionId: "TX-1" }, { endToEndId: "E-1" }, { messageId: deliveryId }])
      expect(await sendBack({ ...quote, amount: "250.00" })).toBe("ACSC");
    expect(await sendBack({ ...first, amount: "0.01" })).toBe("AM09");
    expect(await sendBack({ uetr: uetrAt(2), amount: "1.00" })).toBe("AGNT");
    expect(await sendBack({ uetr: uetrAt(3), amount: "1.00" })).toBe("AG09");
    it.swarm.chain("p1").scriptAll({ getReceivedPayment: fail });
    expect(await sendBack({ uetr: uetrAt(3), amount: "1.00" })).toBe("503");
  });
});

test("a recall from a new home and its answer are tied to the payment", async () => {
  await pay("p1", 1, "1000.00");
  await move(payer, "hub");
  await send(payer, writeRecall(first));
  const states = async () => (await read("/recalls")).recalls.map(({ state }: { state: string }) => state);
  expect(await states()).toEqual(["open"]);
  await send(payee, writeRecallAnswer(first));
  expect(await states()).toEqual([]);
  expect((await read(`/payments/${first.uetr}`)).followUps).toMatchObject([
    { kind: "recall", shard: "hub", state: "refused" },
    { kind: "answer", shard: "p2" },
  ]);
  expect(await send(payer, writeRecall({ uetr: uetrAt(2) }))).toBe("404");
});

test("a confirmation finds its payment on the payer's chain, and is sent from the payee's", async () => {
  await pay("p1", 1, "1000.00");
  expect(await send(payee, writeConfirmation(first))).toBe("ACSC");
  expect((await read(`/payments/${first.uetr}`)).followUps).toMatchObject([{ code: "ACCC", shard: "p2" }]);
});

test("a recall that is resent after a crash and a move does not cancel the replacement", async () => {
  const schedule = async (home: string, messageId: string) => {
    const file = writeFile({ messageId, payments: [{ ...first, date: utcDayOf(Date.now() + 2 * dayMs) }] });
    expect((await it.submit(file)).status).toBe(202);
    await it.settleOn(home);
  };
  await schedule("p1", "FILE-1");
  const recall = writeRecall(first);
  const old = it.swarm.chain("p1");
  // The cancellation gets through, and the recall's own record does not.
  old.scriptAll({ submit: () => (old.pending().length === 0 ? fail() : undefined) });
  expect(await send(payer, recall)).toBe("503");
  expect(old.pending()).toEqual([]);
  await it.restart();
  old.scripts.clear();
  await move(payer, "hub");
  await schedule("hub", "FILE-2");
  expect(await send(payer, recall)).toBe("cancelled");
  expect(it.swarm.pending()).toHaveLength(1);
});

/** Lets the payee receive 1.00 to 4.00, in turn on a shard and on the hub. */
async function payInTurns(): Promise<void> {
  const time = Date.now() + 20_000;
  for (const number of [1, 2, 3, 4])
    await pay(number % 2 ? "p1" : "hub", number, `${number}.00`, number % 2 ? payer : third, time + number);
}

test("a search lists the payments of all chains once, newest first", async () => {
  await payInTurns();
  for (const limit of [1, 3, 50]) {
    const listed: string[] = [];
    for (let after: string | undefined = ""; after !== undefined;) {
      const page = await read(`/payments?limit=${limit}${after && `&after=${after}`}`);
      expect(page.payments.length).toBeLessThanOrEqual(limit);
      for (const { amount, shard } of page.payments) listed.push(`${amount} ${shard}`);
      after = page.next;
    }
    expect(listed).toEqual(["4.00 hub", "3.00 p1", "2.00 hub", "1.00 p1"]);
  }
  expect((await read(`/payments?reference=${first.uetr}`)).payments).toMatchObject([{ shard: "p1" }]);
  expect((await it.get("/payments?after=0_p9.1")).status).toBe(400);
  it.swarm.chain("p1").scriptAll({ findPayments: fail });
  expect((await it.get("/payments")).status).toBe(503);
});

describe("statements", () => {
  test("a running gateway takes up a shard's new archive", async () => {
    const { settings } = await it.swarm.chain("p1").startArchive();
    const shards = shardsOf(it.swarm).map((one) => (one.name === "p1" ? { ...one, ...settings } : one));
    const archives = () => it.gateway.chains.followed().map((chain) => chain.scopeOf(0).archives?.length);
    it.gateway.useValidators({ validators: it.swarm.validators, shards });
    expect(archives()).toEqual([0, 1, 0]);
  });

  test("notifications tell of each restored chain, by its name", async () => {
    const restores = await Promise.all(["p1", "p2"].map(it.backUp));
    await pay("p1", 1, "1000.00");
    await it.settleOn("p2");
    const { next } = await read(`/institutions/${payee}/feed`);
    for (const restore of restores) await restore();
    const archives = [{ url: "http://127.0.0.1:1" }];
    await it.restart({ archives, shards: shardsOf(it.swarm).map((one) => ({ ...one, archives })) });
    const { detail } = await read(`/accounts/EUR/notifications?from=${next}`);
    expect(detail).toMatch(/^p1: the ledger was restored/);
    const second = await read(`/accounts/EUR/notifications?from=${detail.split(" ").at(-1)}`);
    expect(second.detail).toMatch(/^p2: the ledger was restored/);
  });

  /** Archives every chain so far, and starts a gateway with these archives. */
  async function archiveAll(now = Date.now): Promise<void> {
    const settingsOf = async (name: string) => (await it.swarm.chain(name).startArchive()).settings;
    const shards = [];
    for (const one of shardsOf(it.swarm)) shards.push({ ...one, ...(await settingsOf(one.name)) });
    await it.restart({ ...(await settingsOf("hub")), shards }, undefined, now);
  }

  async function fetchDocument(path: string) {
    const response = await it.get(`/accounts/EUR/${path}`, payee);
    const xml = await response.text();
    const all = (pattern: RegExp) => Array.from(xml.matchAll(pattern), ([, found]) => found);
    return {
      status: response.status,
      balances: all(/<Bal>.*?<Amt[^>]*>([^<]+)/g),
      entries: all(/<Ntry>.*?<Amt[^>]*>([^<]+)/g),
      references: all(/<NtryRef>([^<]+)/g),
      endToEndIds: all(/<EndToEndId>([^<]+)/g),
      cursor: response.headers.get("x-cursor"),
    };
  }
  const amounts = ["1.00", "2.00", "3.00", "4.00"];

  test("add up with money in transit, once every chain has closed the day", async () => {
    const [today, tomorrow] = [Date.now(), Date.now() + dayMs];
    await payInTurns();
    await it.swarm.relay("p1", "hub");
    for (const name of ["hub", "p1"]) await it.swarm.chain(name).pass(tomorrow);
    await archiveAll(() => tomorrow);
    expect(await fetchDocument("statement")).toMatchObject({ status: 409 });
    expect(await fetchDocument("report")).toMatchObject({ status: 503 });

    await it.swarm.relayAll();
    await it.swarm.addShard("p3");
    await archiveAll(() => tomorrow + 60_000);
    const statement = await fetchDocument(`statement?date=${utcDayOf(today)}`);
    expect(statement).toMatchObject({ balances: ["5000.00", "5010.00"], entries: amounts });
    expect(statement.endToEndIds).toEqual(["E-1", "E-2", "E-3", "E-4"]);
    expect(new Set(statement.references).size).toBe(4);
    expect(await fetchDocument("report")).toMatchObject({ balances: ["5010.00", "5010.00"], entries: [] });
  }, 60_000);

  test("notifications continue on every chain from one cursor", async () => {
    await payInTurns();
    await archiveAll();
    const { entries, cursor } = await fetchDocument("notifications");
    expect(entries).toEqual(amounts);
    expect(await read(`/institutions/${payee}/feed?from=${cursor}`)).toMatchObject({ entries: [] });
    expect(await fetchDocument(`notifications?from=${cursor}`)).toMatchObject({ status: 204, cursor });
    await pay("p1", 5, "5.00");
    await archiveAll();
    expect(await fetchDocument(`notifications?from=${cursor}`)).toMatchObject({ entries: ["5.00"] });
    expect(await fetchDocument("notifications?from=0")).toMatchObject({ entries: { length: 5 } });
    expect(await fetchDocument("notifications?from=0_p1.x")).toMatchObject({ status: 400 });
  }, 60_000);
});
