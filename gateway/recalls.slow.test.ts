/** Recalls as cases, and the confirmation of a credit (docs/integration/recalls.md). */
import { hash } from "node:crypto";
import { Code } from "@connectrpc/connect";
import { describe, expect, test } from "vitest";
import { temporaryFolder } from "../lib/testing/temporary-folder.ts";
import { utcDayOf } from "../lib/utc-day.ts";
import { idOf } from "../protocol/codec/pending-payment.ts";
import { failWith } from "../testkit/virtual-time/lying-proxy.ts";
import { requestIdOf } from "./chain/pending-lookup.ts";
import { BANKS } from "./testing/directory-fixture.ts";
import {
  type Envelope,
  type Original,
  writeConfirmation,
  writeInstitutionTransfer,
  writeRecall,
  writeRecallAnswer,
  writeReturn,
} from "./testing/follow-up-documents.ts";
import { harness } from "./testing/harness.ts";
import { writeDecision, writeHeld } from "./testing/instant-fixtures.ts";
import { dayMs, useOthers } from "./testing/other-gateways.ts";
import { type TestPayment, uetrAt, writeFile } from "./testing/pacs008-fixtures.ts";

/** A queue ends with its business day, so the story begins in the morning. */
const morning = new Date().setUTCHours(6);
const it = harness({
  time: morning,
  euro: { queue: true, confirmInstant: true, openingBalance: 200_000 },
  startsGateway: false,
});
const { startOther } = useOthers(it);
const [payer, , third, payee] = BANKS;
const first = { uetr: uetrAt(1) };

let now = morning;
const startGateway = (more = {}) => it.restart(more, undefined, () => now);

async function pay(payments: readonly TestPayment[], messageId = "FILE-1") {
  const dated = payments.map((one) => ({ amount: "100.00", date: utcDayOf(now), ...one }));
  await it.submit(writeFile({ messageId, creationTime: new Date(now).toISOString(), payments: dated }));
  await it.settle(now);
}

async function begin(payments: readonly TestPayment[] = [{ endToEndId: "E-1" }]) {
  now = morning;
  await startGateway();
  await pay(payments);
}

interface Status {
  readonly status: string;
  readonly reason?: { readonly code: string };
}

/** Returns each transaction's reason for a rejection, or else its status; without any, the HTTP status. */
async function outcomeOf(response: Response): Promise<string> {
  const { payments = [] }: { payments?: Status[] } = await response.json();
  const outcomes = payments.map(({ status, reason }) => (status === "RJCT" ? reason!.code : status));
  return outcomes.join(" ") || `${response.status}`;
}

async function send(bic: string, document: string): Promise<string> {
  const response = await it.post(document, { "x-institution": bic, accept: "application/json" });
  await it.caughtUp();
  return outcomeOf(response);
}

const recall = (originals: Original | readonly Original[] = first) =>
  send(payer, writeRecall(originals, { time: now }));
const answer = (status: string, original: Original = first, envelope: Envelope = {}) =>
  send(envelope.from ?? payee, writeRecallAnswer(original, { time: now, ...envelope }, status));
const sendBack = (amount: string, original: Original = first) =>
  send(payee, writeReturn({ ...original, amount, reason: "FOCR" }, { time: now }));
const confirm = (original: Original, status = "ACCC", envelope: Envelope = {}) =>
  send(envelope.from ?? payee, writeConfirmation(original, { time: now, ...envelope }, status));

const read = async (path: string, bic: string = payee) => (await it.get(path, bic)).json();
const listed = async (bic: string = payee): Promise<string[]> =>
  (await read("/recalls", bic)).recalls.map(({ state }: { state: string }) => state);

/** Returns the first payment's follow-ups as its payer sees them, each as its state or code. */
const history = async (): Promise<string[]> =>
  (await read(`/payments/${first.uetr}`, payer)).followUps.map(
    ({ state, code }: { state?: string; code: string }) => state ?? code,
  );

describe("a forwarded recall", () => {
  test("is open for both banks at a new gateway, for no third, and nowhere reads as settled", async () => {
    await begin();
    const receipt = await it.post(writeRecall(first, { time: now, id: "RECALL" }));
    expect(await receipt.text()).toContain("<StsCd>RCVD<");
    await startGateway();
    const open = {
      state: "open",
      from: payer,
      to: payee,
      reason: "DUPL",
      amount: "100.00",
      endToEndId: "E-1",
      ...first,
    };
    expect((await read("/recalls")).recalls).toMatchObject([{ ...open, direction: "received" }]);
    expect(await read("/recalls", payer)).toMatchObject({ recalls: [{ ...open, direction: "sent" }] });
    expect(await read("/recalls", third)).toEqual({ recalls: [] });
    expect(await read("/recalls?direction=sent")).toEqual({ recalls: [] });
    expect(await read(`/recalls?counterparty=${third}`)).toEqual({ recalls: [] });

    expect(await read("/messages/RECALL", payer)).toMatchObject({ status: "RCVD", payments: [{ status: "RCVD" }] });
    expect((await read("/payments")).payments).toMatchObject([
      { type: "camt.056", status: "RCVD" },
      { type: "pacs.008", followUps: [{ kind: "recall", status: "RCVD", state: "open" }] },
    ]);
  });

  test("has a timeline for its addressee, under the id that a search shows", async () => {
    await begin();
    await recall();
    const [{ paymentId }] = (await read("/payments?type=camt.056")).payments;
    const timeline = [{ event: "received" }, { event: "delivered" }];
    expect(await read(`/payments/${paymentId}`)).toMatchObject({ status: "RCVD", from: payer, timeline });
    expect((await it.get(`/payments/${paymentId}`, third)).status).toBe(404);
  });

  test("is listed again without reading its payment's block", async () => {
    await begin();
    await recall();
    const list = await read("/recalls");
    let reads = 0;
    it.swarm.scriptAll({ getPrivate: () => void reads++ });
    expect([await read("/recalls"), reads]).toEqual([list, 0]);
    expect((await read("/recalls", payer)).recalls[0], "the receiver's view").not.toHaveProperty("deliveryId");
    expect(reads).toBeGreaterThan(0);
  });

  test("stays open after PDCR and a reminder, ends with a refusal, and may then be sent anew", async () => {
    await begin();
    await recall();
    expect([await answer("PDCR"), await answer("CWFW"), await recall()]).toEqual(["RCVD", "RCVD", "RCVD"]);
    expect((await read("/recalls")).recalls).toMatchObject([{ state: "open", answer: "PDCR" }]);
    expect([await answer("RJCR"), await answer("CNCL"), await listed()]).toEqual(["RCVD", "AG09", []]);
    await recall();
    expect(await listed()).toEqual(["open"]);
    expect(await history()).toEqual(["refused", "PDCR", "PDCR", "refused", "RJCR", "open"]);
  });

  test("is unfinished after an acceptance, until money comes back", async () => {
    await begin();
    await recall();
    expect([await answer("CNCL"), await listed(payer), await answer("RJCR")]).toEqual(["RCVD", ["accepted"], "AG09"]);
    await sendBack("95.00");
    expect([await listed(payer), await history()]).toEqual([[], ["returned", "CNCL", "FOCR"]]);
  });

  test("is ended by a later return, and not by an earlier one", async () => {
    await begin();
    await sendBack("30.00");
    await recall();
    expect((await read("/recalls")).recalls).toMatchObject([{ state: "open", amount: "70.00" }]);
    await sendBack("70.00");
    expect([await listed(), await answer("RJCR")]).toEqual([[], "AG09"]);
  });

  test("of a held payment can be answered at once, and ends if the payment does", async () => {
    now = morning;
    await startGateway();
    await it.submit(writeHeld({}).replace(/(?<=<(AccptncDtTm|CreDtTm)>)[^<]+/g, new Date(now).toISOString()));
    await it.settle(now);
    expect([await recall(), await answer("PDCR"), await listed()]).toEqual(["RCVD", "RCVD", ["open"]]);
    const [hold] = it.swarm.pending();
    const messageId = requestIdOf(idOf(hold!), hold!.record.valueDate);
    await send(payee, writeDecision({ messageId, reason: "AC04" }));
    expect([await listed(payer), await listed(), await answer("CNCL")]).toEqual([[], [], "AG09"]);
  });

  test("is listed page by page", async () => {
    const originals = [1, 2, 3, 4, 5].map((at) => ({ uetr: uetrAt(at) }));
    await begin(originals);
    await recall(originals);
    await answer("RJCR", originals[2]);
    const uetrs: string[] = [];
    for (let after: string | undefined = ""; after !== undefined;) {
      const page = await read(`/recalls?limit=2&after=${after}`);
      uetrs.push(...page.recalls.map(({ uetr }: Original) => uetr));
      after = page.next;
    }
    expect(uetrs.sort()).toEqual([1, 2, 4, 5].map((at) => uetrAt(at)));
  });

  test("is not buried by another bank's many newer ones, also if that sends more between the pages", async () => {
    const flood = Array.from({ length: 102 }, (_, at) => ({ uetr: uetrAt(at + 1), amount: "0.01" }));
    const buried = { uetr: uetrAt(500) };
    await begin(flood);
    const payments = [{ ...buried, debtorAgent: third, date: utcDayOf(now) }];
    await send(third, writeFile({ instructingAgent: third, creationTime: new Date(now).toISOString(), payments }));
    expect(await send(third, writeRecall(buried, { time: now, from: third }))).toBe("RCVD");
    await recall(flood.slice(2, 100));
    await recall(flood.slice(100));
    await recall(flood[1]);
    const page = await read("/recalls?limit=2");
    expect(page.recalls).toMatchObject([buried, flood[1]]);
    await recall(flood[0]);
    const rest = await read(`/recalls?limit=100&after=${page.next}`);
    const uetrsOf = (some: readonly Original[]) => some.map(({ uetr }) => uetr).sort();
    expect([uetrsOf(rest.recalls), rest.next]).toEqual([uetrsOf(flood.slice(2)), undefined]);
  });

  test("is overdue, listed and answerable when validators have long forgotten it", async () => {
    await begin([{}, { uetr: uetrAt(2) }]);
    await recall([first, { uetr: uetrAt(2) }]);
    await answer("RJCR", { uetr: uetrAt(2) });
    const archived = it.swarm.validator.services.horizon();
    const archive = await it.swarm.startArchive();
    it.swarm.validator.forgetUpTo(archived);
    it.swarm.validator.keptFrom = archived.height + 1;
    now += 30 * dayMs;
    await it.swarm.pass(now);

    await startGateway();
    expect(await read("/recalls")).toEqual({ recalls: [], note: expect.stringContaining("may be missing") });
    await startGateway(archive.settings);
    expect(await read("/recalls")).toEqual({ recalls: [expect.objectContaining({ state: "overdue", ...first })] });
    const count = async (state: string) => (await read(`/recalls?state=${state}`)).recalls.length;
    expect([await count("overdue"), await count("open")]).toEqual([1, 0]);

    archive.script = { listRecalls: failWith("down", Code.Unavailable) };
    expect((await it.get("/recalls", payee)).status).toBe(503);
    archive.script = {};
    expect([await answer("RJCR"), await listed()]).toEqual(["RCVD", []]);
  });

  test("is open again once a restore has undone its refusal", async () => {
    await begin();
    await recall();
    const backup = await it.swarm.validator.backup();
    await answer("RJCR");
    const folder = temporaryFolder();
    await startGateway((await it.swarm.startArchive(folder)).settings);
    expect(await listed()).toEqual([]);
    await it.swarm.restore(backup);
    await it.swarm.pass();
    await startGateway((await it.swarm.startArchive(folder)).settings);
    expect(await read("/recalls")).toEqual({ recalls: [expect.objectContaining({ state: "open" })] });
  });
});

describe("an answer", () => {
  test("needs a recall, and only its addressee can send it", async () => {
    await begin();
    expect([await answer("CNCL"), await answer("CNCL", { uetr: uetrAt(9) })]).toEqual(["AG09", "AG09"]);
    await recall();
    expect(await answer("RJCR", first, { from: third })).toBe("AG09");
    expect(await answer("RJCR", first, { from: payer, to: payee })).toBe("AG09");
    expect(await answer("RJCR", first, { to: third })).toBe("AG09");
    expect([await listed(), await it.feedOf(payer)]).toEqual([["open"], []]);
  });

  test("is delivered once, however it is resent", async () => {
    await begin();
    await recall();
    const document = writeRecallAnswer(first, { time: now, id: "ANSWER" });
    const outcomes = [];
    for (const copy of [document, document, document.replace("ANSWER", "AGAIN")])
      outcomes.push(await send(payee, copy));
    expect(outcomes).toEqual(["RCVD", "RCVD", "DU03"]);
    expect(await it.feedOf(payer)).toHaveLength(1);
  });

  test("is refused if a final one at another gateway takes its number", async () => {
    await begin();
    await recall();
    const other = await startOther({}, () => now);
    it.swarm.scriptAll({
      async submit() {
        it.swarm.scriptAll({});
        const headers = { "content-type": "application/xml", "x-institution": payee };
        await fetch(`${other.base}/iso20022`, {
          method: "POST",
          headers,
          body: writeRecallAnswer(first, { time: now }),
        });
        return undefined;
      },
    });
    expect([await answer("CNCL"), await history()]).toEqual(["AG09", ["refused", "RJCR"]]);
  });
});

test("a recall that cancels a queued payment is done, and nowhere reads as rejected", async () => {
  await begin([{ amount: "5000.00" }]);
  expect(await send(payer, writeRecall(first, { time: now, id: "RECALL" }))).toBe("CNCL");
  expect(await read("/messages/RECALL", payer)).toMatchObject({ status: "CNCL" });
  const [row] = (await read("/payments?type=camt.056", payer)).payments;
  expect(row.status).toBe("CNCL");
  const { timeline } = await read(`/payments/${row.paymentId}`, payer);
  expect(timeline).toMatchObject([{ event: "received" }, { event: "cancelled" }]);
  expect(await listed(payer)).toEqual([]);
});

describe("a confirmation", () => {
  const delivered = async () => (await it.feedOf(payer)).map(({ xml }) => /<TxSts>(\w+)/.exec(xml)![1]);

  test("that names a delivery reaches the payer's bank once, and joins the payment's history", async () => {
    await begin();
    const [delivery] = await it.feedOf(payee);
    for (const _ of [1, 2]) expect(await confirm({ messageId: delivery!.messageId })).toBe("ACSC");
    expect(await it.feedOf(payer)).toMatchObject([{ xml: expect.stringMatching(`${first.uetr}.*<TxSts>ACCC<`) }]);
    const { followUps } = await read(`/payments/${first.uetr}`, payer);
    expect(followUps).toMatchObject([{ kind: "confirmation", code: "ACCC", status: "RCVD" }]);
  });

  test("is in the security log under its MsgId, like every document", async () => {
    await begin();
    expect(await confirm(first, "ACCC", { id: "CREDITED-1" })).toBe("ACSC");
    it.gateway.security.flushAll();
    const ids = [hash("sha256", "CREDITED-1").slice(0, 32)];
    expect(it.served.logged).toContainEqual(expect.objectContaining({ bank: payee, outcome: "submitted", ids }));
  });

  test("tells a cover from the customer transfer with its UETR", async () => {
    await begin();
    await send(payer, writeInstitutionTransfer({ ...first, transactionId: "COVER", amount: "1.00" }, { time: now }));
    await confirm({ ...first, messageId: "NOTPROVIDED", version: "pacs.009.001.08" });
    expect(await it.feedOf(payer)).toMatchObject([{ xml: expect.stringMatching(`COVER.*${first.uetr}`) }]);
    expect(await history()).toEqual([]);
  });

  test("comes only from the creditor's bank, about one payment that has settled", async () => {
    await begin([{}, { uetr: uetrAt(2) }, { uetr: uetrAt(3), amount: "5000.00" }]);
    const [delivery] = await it.feedOf(payee);
    expect(await confirm({ messageId: delivery!.messageId })).toBe("400");
    expect(await confirm({ uetr: uetrAt(3) })).toBe("404");
    expect(await confirm({ ...first, endToEndId: "OTHER" })).toBe("404");
    for (const from of [payer, third]) expect(await confirm(first, "ACCC", { from })).toBe("404");
    expect(await delivered()).toEqual([]);
  });

  test("rejects only what was unposted, and says nothing after the credit", async () => {
    await begin();
    const outcomes = [];
    for (const status of ["RJCT", "ACWP", "BLCK", "ACCC", "RJCT"]) outcomes.push(await confirm(first, status));
    expect(outcomes).toEqual(["400", "ACSC", "ACSC", "ACSC", "400"]);
    expect(await delivered()).toEqual(["ACWP", "BLCK", "ACCC"]);
  });

  test("follows the acceptance of an instant payment, and never stands for it", async () => {
    now = morning;
    await startGateway();
    await it.submit(writeHeld({}).replace(/(?<=<(AccptncDtTm|CreDtTm)>)[^<]+/g, new Date(now).toISOString()));
    await it.settle(now);
    expect([await confirm(first), it.swarm.pending().length]).toEqual(["404", 1]);
    const [hold] = it.swarm.pending();
    const messageId = requestIdOf(idOf(hold!), hold!.record.valueDate);
    await send(payee, writeDecision({ messageId }));
    expect([await confirm({ messageId }), await delivered()]).toEqual(["ACSC", ["ACCC"]]);
  });
});
