/** A change of a bank's second reference pays nothing twice, and calls nothing unpaid that is paid. */
import { expect, test } from "vitest";
import { referencePauseMs, type SecondReference } from "../protocol/ledger/state/institutions/second-reference.ts";
import { acceptAndDrop } from "../testkit/virtual-time/lying-proxy.ts";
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
  return it.swarm.validator.services.directory().institutions[0]!.formerReference!.until;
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
  const time = until + 18 * dayMs;
  const next = { uetr: undefined, transactionId: "TX-2", date: new Date(time).toISOString().slice(0, 10) };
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
