/** A change of a bank's second reference pays nothing twice, and calls nothing unpaid that is paid. */

import { Code } from "@connectrpc/connect";
import { expect, test } from "vitest";
import { utcDayOf } from "../lib/utc-day.ts";
import { referencePauseMs, type SecondReference } from "../protocol/ledger/state/institutions/second-reference.ts";
import { acceptAndDrop, failWith } from "../testkit/virtual-time/lying-proxy.ts";
import { unfunded } from "../testkit/virtual-time/stepped-swarm.ts";
import { writeRecall } from "./testing/follow-up-documents.ts";
import { harness } from "./testing/harness.ts";
import { dateIn, dayMs, fresh, said, useOthers } from "./testing/other-gateways.ts";
import { uetrAt } from "./testing/pacs008-fixtures.ts";

const it = harness();
const { balance, startOther } = useOthers(it);

/** Its date is open before and after a change. */
const payment = { endToEndId: "E2E-1", transactionId: "TX-1", date: dateIn(4) };
const original = fresh({ payments: [payment] });
const copy = fresh({ messageId: "COPY", payments: [{ ...payment, uetr: undefined }] });

/** Returns when the change takes effect, ms since the Unix epoch. */
async function change(secondReference: SecondReference): Promise<number> {
  await it.swarm.govern({ kind: "set-second-reference", bic: "QSWADEFFXXX", secondReference });
  return it.swarm.validator.services.directory().institutions[0]!.formerReferences![0]!.until;
}

/** Moves the chain to a time, and starts a gateway whose clock stands there. */
async function startAt(time: number) {
  await it.swarm.pass(time);
  return startOther({}, () => time);
}

const startAfter = async (secondReference: SecondReference) => startAt((await change(secondReference)) + 60_000);

test.each([
  ["before it is in force", -60_000],
  ["once it is in force", 60_000],
  ["a day later", dayMs],
])("a copy without its UETR is not paid %s", async (_, afterMs) => {
  expect(await said(it.post(fresh({ payments: [{ ...payment, date: dateIn(0) }] })))).toBe("200 ACSC");
  const time = (await change("EndToEndId")) + afterMs;
  const [other, opening] = [await startAt(time), balance()];
  expect(await said(other.post(copy))).toBe("422 DU03");
  expect(await said(other.post(writeRecall({ ...payment, messageId: "COPY" }, { time })))).not.toContain("CNCL");
  expect(balance()).toBe(opening);
  const next = { uetr: uetrAt(2), endToEndId: "E2E-2", date: new Date(time).toISOString().slice(0, 10) };
  expect(await said(other.post(fresh({ messageId: "NEXT", payments: [next] })))).toBe("200 ACSC");
});

test.each(["the change", "it takes effect"])(
  "an attempt that is signed just before %s cannot be executed beside a copy",
  async (moment) => {
    it.swarm.scriptAll(acceptAndDrop);
    if (moment === "the change") await it.submit(original);
    const until = await change("EndToEndId");
    if (moment !== "the change") {
      await it.swarm.pass(until - 1);
      await it.restart({}, undefined, () => until - 1);
      await it.submit(original);
    }
    const held = it.swarm.submissions.at(-1)!;
    await it.stop();
    it.swarm.scriptAll({});

    expect((await (await startAt(until)).post(copy)).status).toBe(503);
    expect(await said((await startAt(until + referencePauseMs)).post(copy))).toBe("200 PDNG");
    const late = await it.swarm.validator.services.submit(held.message, held.private, "");
    expect(late).toMatchObject({ kind: "refused", code: "TM01" });
  },
  20_000,
);

test("after `none`, a payment needs its UETR for as long as the ledger remembers those without a reference", async () => {
  expect(await said((await startAfter("none")).post(original))).toBe("200 PDNG");
  const until = await change("TxId");
  expect(await said((await startAt(until + 60_000)).post(copy))).toBe("422 CH21");
  const nextUntil = await change("EndToEndId");
  const again = copy.replace("COPY", "AGAIN");
  expect(await said((await startAt(until + 120_000)).post(again)), "after another change").toBe("422 CH21");
  const time = nextUntil + 18 * dayMs;
  const next = { uetr: undefined, endToEndId: "E2E-2", date: new Date(time).toISOString().slice(0, 10) };
  expect(await said((await startAt(time)).post(fresh({ messageId: "NEXT", payments: [next] })))).toBe("200 ACSC");
});

test("the withdrawn copy of a pending payment follows that payment", async () => {
  expect(await said(it.post(original))).toBe("200 PDNG");
  const other = await startAfter("EndToEndId");
  expect([await said(other.withdraw(copy)), await said(other.withdraw(copy))]).toEqual(Array(2).fill("200 PDNG DUPL"));
  await it.swarm.pass(Date.now() + 4 * dayMs);
  expect(await said((await startAt(Date.now() + 4 * dayMs + 5_000)).withdraw(copy))).toBe("422 DU03");
});

test("a rejected payment does not read as unpaid once an attempt with another UETR has paid", async () => {
  const today = { ...payment, date: dateIn(0) };
  expect(await said(it.post(fresh({ payments: [{ ...today, ...unfunded }] })))).toBe("422 AM04");
  const time = (await change("EndToEndId")) + 60_000;
  const other = await startAt(time);
  const again = { ...today, uetr: uetrAt(2), date: new Date(time).toISOString().slice(0, 10) };
  expect(await said(other.post(fresh({ messageId: "FILE-2", payments: [again] })))).toBe("200 ACSC");
  expect(await said(other.get(`/payments/${uetrAt(1)}`))).toBe("200 DU03");
  const recall = writeRecall({ ...today, uetr: uetrAt(1), messageId: "FILE-1" }, { time });
  expect(await said(other.post(recall))).not.toContain("CNCL");
});

test("the copy of a payment that had only its UETR is not paid under the new reference", async () => {
  const bare = { ...payment, transactionId: undefined };
  expect(await said(it.post(fresh({ payments: [bare] })))).toBe("200 PDNG");
  const other = await startAfter("EndToEndId");
  expect(await said(other.post(fresh({ messageId: "COPY", payments: [{ ...bare, uetr: undefined }] })))).toBe(
    "422 CH21",
  );
});

test("one payment's EndToEndId is not taken for another's TxId", async () => {
  await it.post(fresh({ payments: [{ transactionId: "1001" }] }));
  const unrelated = { ...payment, uetr: uetrAt(2), endToEndId: "1001" };
  const other = await startAfter("EndToEndId");
  expect(await said(other.post(fresh({ messageId: "FILE-2", payments: [unrelated] })))).toBe("200 PDNG");
});

test("a resend is not called a copy of itself when its first attempt is executed during the lookups", async () => {
  const until = await change("EndToEndId");
  it.swarm.scriptAll(acceptAndDrop);
  await it.swarm.pass(until - 1);
  await it.restart({}, undefined, () => until - 1);
  await it.submit(original);
  const held = it.swarm.submissions.at(-1)!;
  await it.stop();
  const other = await startAt(until);
  let executed: Promise<unknown> | undefined;
  const execute = async () => {
    await it.swarm.validator.services.submit(held.message, held.private, "");
    await it.swarm.settle(until + 1);
  };
  it.swarm.scriptAll({
    findPayments: async () => {
      executed ??= execute();
      await executed;
      return undefined;
    },
  });
  expect(await said(other.post(original))).toBe("200 PDNG");
  expect(it.swarm.pending()).toHaveLength(1);
});

test.each([
  ["before", 0],
  ["after", 2 * dayMs],
])(
  "a file that is half executed is completed after the change, if created %s the gateway began",
  async (_, aheadMs) => {
    const until = await change("EndToEndId");
    const creationTime = new Date(Date.now() + aheadMs).toISOString();
    const deadline = "<SttlmTmReq><RjctTm>23:59:59-12:00</RjctTm></SttlmTmReq>";
    const payments = [payment, { date: payment.date, endToEndId: "E2E-2" }];
    const file = fresh({ payments, creationTime }).replace(/(TX-2.*?<\/IntrBkSttlmDt>)/s, `$1${deadline}`);
    const away = failWith("away", Code.Unavailable);
    it.swarm.scriptAll({ submit: () => (it.swarm.submissions.length > 1 ? away() : undefined) });
    expect((await (await startAt(until - 1_000)).post(file)).status).toBe(503);
    it.swarm.scriptAll({});
    expect(await said((await startAt(until + 60_000)).post(file))).toBe("200 PDNG PDNG");
    expect(it.swarm.pending()).toHaveLength(2);
  },
);

test("a shard that hears of a change late makes it late too", async () => {
  await it.startOver({ shards: { north: ["QSWADEFFXXX"] } });
  const north = it.swarm.chain("north");
  expect(await said(it.post(fresh({ payments: [{ ...payment, date: dateIn(0) }] })))).toBe("200 ACSC");
  const time = (await change("EndToEndId")) + 60_000;
  for (const chain of [it.swarm, north]) await chain.pass(time);
  await it.restart({}, undefined, () => time);
  expect(await said(it.post(copy))).toBe("422 DU03");
  await it.swarm.relayAll();
  const [former] = north.validator.services.directory().institutions[0]!.formerReferences!;
  expect(former).toEqual({ name: "TxId", until: expect.toSatisfy((until) => until > time + dayMs) });
}, 30_000);

/** Pays at the hub under a new reference, and moves to a shard that has only now heard of it. Returns a copy of that. */
async function payAndMove(name: SecondReference) {
  await it.startOver({ shards: { north: ["QSWDSESSXXX"] } });
  const time = (await change(name)) + 60_000;
  for (const chain of [it.swarm, it.swarm.chain("north")]) await chain.pass(time);
  await it.restart({}, undefined, () => time);
  const today = { ...payment, date: utcDayOf(time) };
  expect(await said(it.post(fresh({ payments: [today] })))).toBe("200 ACSC");
  for (const step of ["begin", "finish"] as const) await it.swarm.move(step, "QSWADEFFXXX", "north");
  await it.allCaughtUp();
  return (date = today.date) => fresh({ messageId: "COPY", payments: [{ ...today, date, uetr: undefined }] });
}

test.each([
  ["none", "422 CH21"],
  ["EndToEndId", "422 DU03"],
] as const)(
  "a payment under `%s` is not paid again at a next home that still has the former reference",
  async (name, refusal) => {
    const copyOn = await payAndMove(name);
    expect(await said(it.post(copyOn()))).toBe(refusal);
  },
  30_000,
);

test("nor is it if the change takes effect there during the lookups", async () => {
  const copyOn = await payAndMove("none");
  const north = it.swarm.chain("north");
  const { until } = north.validator.services.directory().institutions[0]!.formerReferences![0]!;
  let now = until - 1;
  for (const chain of [it.swarm, north]) await chain.pass(now);
  await it.restart({}, undefined, () => now);
  await it.allCaughtUp();
  north.scriptAll({
    findPayments() {
      now = until;
      return undefined;
    },
  });
  expect([await said(it.post(copyOn(utcDayOf(until)))), now]).toEqual(["422 CH21", until]);
}, 30_000);

test("a shard that hears of a second change just before the first takes effect keeps to the first", async () => {
  await it.startOver({ shards: { north: ["QSWADEFFXXX"] } });
  const north = it.swarm.chain("north");
  const passAll = (time: number) => Promise.all([it.swarm, north].map((chain) => chain.pass(time)));
  const formerAtNorth = () => north.validator.services.directory().institutions[0]!.formerReferences!;
  await change("EndToEndId");
  await passAll(Date.now() + 60_000);
  await it.swarm.relayAll();
  const { until } = formerAtNorth()[0]!;
  await passAll(until - 10_000);
  await change("none");
  await it.swarm.relayAll();
  expect(formerAtNorth().map(({ name }) => name)).toEqual(["EndToEndId", "TxId"]);

  await it.restart({}, undefined, () => until - 1);
  north.scriptAll(acceptAndDrop);
  await it.submit(original);
  const held = north.submissions.at(-1)!;
  await it.stop();
  north.scriptAll({});
  await passAll(until + referencePauseMs + 1);
  expect(await north.validator.services.submit(held.message, held.private, "")).toMatchObject({ code: "TM01" });
}, 30_000);

test("the copy of a paid payment does not read as unpaid once the ledger has forgotten that", async () => {
  await it.post(original);
  const other = fresh({ messageId: "COPY", payments: [{ ...payment, uetr: uetrAt(2) }] });
  expect(await said((await startAfter("EndToEndId")).withdraw(other))).toBe("200 PDNG DUPL");
  const paidAt = Date.now() + 4 * dayMs;
  for (const laterMs of [0, 5_000, 2 * dayMs]) await it.swarm.pass(paidAt + laterMs);
  const horizon = it.swarm.validator.services.horizon();
  const time = paidAt + 20 * dayMs;
  await it.swarm.pass(time);
  const archive = await it.swarm.startArchive();
  it.swarm.validator.forgetUpTo(horizon);
  await it.swarm.prune(time);
  const late = await startOther(archive.settings, () => time);
  expect((await late.withdraw(other)).status).toBe(410);
  expect(await said(late.post(writeRecall({ uetr: uetrAt(2), messageId: "COPY" }, { time })))).toBe("200");
});
