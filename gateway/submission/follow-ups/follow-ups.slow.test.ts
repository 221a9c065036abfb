/** The later life of a payment at a gateway: returns, recalls and answers. `e2e/payments/books` races them. */
import { join } from "node:path";
import { Code } from "@connectrpc/connect";
import { describe, expect, onTestFinished, test } from "vitest";
import { utcDayOf } from "../../../lib/utc-day.ts";
import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { type FollowUpSequence, referenceOfNumber } from "../../../protocol/codec/follow-up.ts";
import { idOf } from "../../../protocol/codec/pending-payment.ts";
import { occurrences } from "../../../protocol/codec/record-types.ts";
import { dateAt } from "../../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { newReference } from "../../../protocol/ledger/testing/chain.ts";
import { acceptAndDrop, failWith } from "../../../testkit/virtual-time/lying-proxy.ts";
import { recordBytes } from "../../../validator/driver/queries/pending-queries.ts";
import { requestIdOf } from "../../chain/pending-lookup.ts";
import { uuidToBytes } from "../../iso20022/uetr.ts";
import { FIRST_BLOCKS_AT_ONCE, SCAN_BUDGET } from "../../search/scan.ts";
import { BANKS } from "../../testing/directory-fixture.ts";
import {
  type Envelope,
  newId,
  type Original,
  type TestReturn,
  writeConfirmation,
  writeInstitutionTransfer,
  writeRecall,
  writeRecallAnswer,
  writeReturn,
} from "../../testing/follow-up-documents.ts";
import { harness, serveGateway, statusesIn, until } from "../../testing/harness.ts";
import { writeDecision, writeHeld } from "../../testing/instant-fixtures.ts";
import { type TestPayment, uetrAt, writeFile, writeHeader } from "../../testing/pacs008-fixtures.ts";

const DAY = 86_400_000;
/** A queue ends with its business day, so the story begins in the morning. */
const morning = new Date().setUTCHours(6);
const it = harness({
  time: morning,
  euro: { queue: true, confirmInstant: true, openingBalance: 200_000 },
  startsGateway: false,
});
const [payer, , third, payee] = BANKS;
const first = { uetr: uetrAt(1) };

let now = morning;
/** Starts a new gateway. `bank`: settings of each institution. */
function startGateway(more = {}, bank: Record<string, unknown> = {}) {
  const institutions = BANKS.map((bic) => ({ bic, keyFile: join(it.folder, bic), ...bank }));
  return it.restart({ institutions, ...more }, undefined, () => now);
}

/** Sends a file, by default with one payment of 1,000.00, and gives it a block. */
async function pay(payments: readonly TestPayment[] = [{ endToEndId: "E-1" }], messageId = "FILE-1") {
  const dated = payments.map((one) => ({ amount: "1000.00", date: utcDayOf(now), ...one }));
  await it.submit(writeFile({ messageId, creationTime: new Date(now).toISOString(), payments: dated }));
  await it.settle(now);
}

async function begin(bank = {}, payments?: readonly TestPayment[]) {
  now = morning;
  await startGateway({}, bank);
  await pay(payments);
}

/** Begins with more small blocks than a scan fetches first, and changes its budget for this test. */
async function beginLongChain(budget: Partial<typeof SCAN_BUDGET>, payments?: readonly TestPayment[]) {
  await begin({}, payments);
  for (let file = 2; file <= 2 + FIRST_BLOCKS_AT_ONCE; file++)
    await pay([{ uetr: uetrAt(file), transactionId: `LATER-${file}`, amount: "0.01" }], `LATER-${file}`);
  const usual = { ...SCAN_BUDGET };
  onTestFinished(() => void Object.assign(SCAN_BUDGET, usual));
  Object.assign(SCAN_BUDGET, budget);
}

/** Has the validators fail these requests for payloads, and returns how often they did. */
function failPayloads(isFailed: (heights: readonly bigint[]) => boolean, code = Code.Unavailable) {
  let failed = 0;
  const fail = failWith("not served", code);
  it.swarm.scriptAll({ getPrivate: ({ heights }) => (isFailed(heights) && ++failed ? fail() : undefined) });
  return () => failed;
}

const EVERY_PENDING = { from: { height: 0, position: 0 }, count: 10, filter: "all" } as const;

interface Report {
  readonly payments?: readonly { status: string; reason?: { code: string }; resolution?: string }[];
}

/** Returns each transaction's resolution, reason or status; without any, the HTTP status. */
async function send(bic: string, document: string): Promise<string> {
  const response = await it.post(document, { "x-institution": bic, accept: "application/json" });
  await it.caughtUp();
  const { payments = [] }: Report = await response.json();
  return payments.map((one) => one.resolution ?? one.reason?.code ?? one.status).join(" ") || `${response.status}`;
}

const sendBack = (returns: TestReturn | readonly TestReturn[], envelope: Envelope = {}) =>
  send(envelope.from ?? payee, writeReturn(returns, { time: now, ...envelope }));
const recall = (originals: Original | readonly Original[]) => send(payer, writeRecall(originals, { time: now }));
const balanceOf = (bic: string) =>
  Number(it.swarm.validator.services.accounts(BANKS.indexOf(bic as never)).accounts[0]!.balance) / 100;

async function govern(action: Parameters<typeof it.swarm.validator.govern>[0]) {
  await it.swarm.validator.govern(action);
  await it.settle(now);
}
const withdraw = (institution: string, amount: number) =>
  govern({ kind: "withdraw", institution, currency: "EUR", amount: 100 * amount, reference: newReference() });

/** Archives the chain so far. Six days later, validators have forgotten it. */
async function ageSixDays(inBetween?: () => Promise<unknown>) {
  const archived = it.swarm.validator.services.horizon();
  const archive = await it.swarm.startArchive();
  await inBetween?.();
  const forgotten = inBetween ? it.swarm.validator.services.horizon() : archived;
  it.swarm.validator.forgetUpTo(forgotten);
  it.swarm.validator.keptFrom = forgotten.height + 1;
  now += 6 * DAY;
  await it.swarm.pass(now);
  await startGateway(archive.settings);
  return archive;
}

describe("a return", () => {
  test("is answered with its outcome, whether or not its original is found", async () => {
    await begin();
    for (const [original, outcome] of [
      [first, "ACSC"],
      [{ uetr: uetrAt(9) }, "AG09"],
    ] as const) {
      const document = writeReturn({ ...original, amount: "1.00" }, { time: now });
      expect(await statusesIn(await it.post(document, { "x-institution": payee }))).toBe(outcome);
    }
  });

  test("is refused if its UETR names a payment with other references", async () => {
    await begin();
    expect(await sendBack({ ...first, transactionId: "OTHER", amount: "1.00" })).toBe("AG09");
    expect(await recall({ ...first, endToEndId: "OTHER" })).toBe("AG09");
  });

  test("adds up with the others, in one file too, and at a gateway that saw none of them", async () => {
    await begin();
    expect(await sendBack({ ...first, amount: "600.00" })).toBe("ACSC");
    await startGateway();
    expect(await sendBack(["600.00", "300.00", "200.00", "100.00"].map((amount) => ({ ...first, amount })))).toBe(
      "AM09 ACSC AM09 ACSC",
    );
    expect(balanceOf(payer)).toBe(2_000);
  });

  test("finds its original behind more payments than one attempt reads", async () => {
    await begin();
    const perFile = 3_500;
    for (let file = 1; file <= 1 + Math.ceil(SCAN_BUDGET.payments / perFile); file++) {
      const later = Array.from({ length: perFile }, (_, at) => ({ uetr: uetrAt(file * perFile + at), amount: "0.01" }));
      await pay(later, `LATER-${file}`);
    }
    for (const [endToEndId, outcome] of [
      ["E-1", "ACSC"],
      ["NEVER", "AG09"],
    ]) {
      const document = writeReturn({ endToEndId, amount: "600.00" }, { time: now });
      const answers = [await send(payee, document)];
      while (answers.at(-1) === "503" && answers.length < 10) answers.push(await send(payee, document));
      expect([...new Set(answers)]).toEqual(["503", outcome]);
    }
    const unknown = { transactionId: "NEVER" };
    expect(await sendBack({ ...unknown, amount: "1.00" }), "the second reference needs no search").toBe("AG09");
    expect(await send(payee, writeRecallAnswer(unknown, { time: now }, "RJCR"))).toBe("AG09");
  });

  test("keeps what it has read of many small blocks when an attempt's time is up", async () => {
    await beginLongChain({ ms: 0 });
    const document = writeReturn({ endToEndId: "E-1", amount: "600.00" }, { time: now });
    expect([await send(payee, document), await send(payee, document)]).toEqual(["503", "ACSC"]);
  });

  test("is not refused, nor is a recall forwarded, because older blocks do not answer", async () => {
    await beginLongChain({ ms: 2_000, stalledMs: 1_000 });
    failPayloads((heights) => heights.includes(1n));
    const unknown = writeReturn({ transactionId: "NEVER", amount: "600.00" }, { time: now });
    const answers = [await send(payee, unknown), await send(payee, unknown), await recall({ endToEndId: "E-1" })];
    expect(answers).toEqual(["503", "503", "503"]);
    it.swarm.scriptAll({});
    expect(await send(payee, unknown)).toBe("AG09");
  });

  test("is judged and reported anew when another gateway takes its number", async () => {
    await begin();
    const other = await serveGateway(it.gateway.config, () => now);
    onTestFinished(other.close);
    await until(() => other.gateway.notReady() === undefined);
    it.swarm.scriptAll({
      async submit() {
        it.swarm.scriptAll({});
        const body = writeReturn({ ...first, amount: "500.00" }, { time: now });
        const headers = { "content-type": "application/xml", "x-institution": payee };
        await fetch(`http://127.0.0.1:${other.port}/iso20022`, { method: "POST", body, headers });
        return undefined;
      },
    });
    expect(await sendBack(["700.00", "400.00"].map((amount) => ({ ...first, amount })))).toBe("AM09 ACSC");
    expect(balanceOf(payer)).toBe(1_900);
  });

  test("is paid once: by its RtrId or, where one of the two has none, by its amount", async () => {
    await begin();
    const outcomes = [];
    for (const [returnId, amount] of [
      ["", "100.00"],
      ["", "100.00"],
      ["R-1", "100.00"],
      ["", "101.00"],
      ["R-2", "50.00"],
      ["R-2", "51.00"],
      ["R-3", "50.00"],
    ] as const)
      outcomes.push(await sendBack({ ...first, returnId, amount }));
    expect(outcomes).toEqual(["ACSC", "DU03", "DU03", "ACSC", "ACSC", "DU03", "ACSC"]);
  });

  test("finds its original by each reference, and is delivered with the UETR", async () => {
    await begin();
    const [delivery] = await it.feedOf(payee);
    const ids = ["FILE-1", delivery!.messageId].map((messageId) => ({ messageId }));
    for (const quote of [first, { transactionId: "TX-1" }, { endToEndId: "E-1" }, { instructionId: "I-1" }, ...ids]) {
      expect(await sendBack({ ...quote, amount: "150.00" }), JSON.stringify(quote)).toBe("ACSC");
      expect(await sendBack({ ...quote, amount: "1000.00" }), JSON.stringify(quote)).toBe("AM09");
    }
    const returns = await it.feedOf(payer);
    expect(returns.filter(({ xml }) => xml.includes(`<OrgnlUETR>${first.uetr}<`))).toHaveLength(6);
  });

  test("is not called paid because of a twin in its file, which the ledger may reject", async () => {
    await begin();
    const twice = (returnId: string) => [1, 2].map(() => ({ ...first, returnId, amount: "100.00" }));
    expect(await sendBack(twice("R-1"))).toBe("ACSC AM05");
    await govern({ kind: "suspend-institution", bic: payer });
    expect(await sendBack(twice("R-2"))).toBe("AG10 AM05");
  });

  test("is tied to a pacs.009 too, and not to the pacs.008 that it covers", async () => {
    await begin();
    await it.post(writeInstitutionTransfer({ ...first, transactionId: "TX-1", amount: "70.00" }));
    await it.settle(now);
    const cover = { ...first, messageId: "ANY", version: "pacs.009.001.08" };
    expect(await sendBack(["71.00", "70.00"].map((amount) => ({ ...cover, amount })))).toBe("AM09 ACSC");
    expect(await sendBack({ ...first, amount: "1000.00" })).toBe("ACSC");
  });

  test("goes from the bank that was paid to the bank that paid, and needs one settled original", async () => {
    await begin({}, [{ amount: "10.00" }, { amount: "10.00" }, { amount: "9000.00" }]);
    const one = { ...first, amount: "10.00" };
    expect(await sendBack(one, { to: third })).toBe("AGNT");
    expect(await sendBack(one, { from: third })).toBe("AG09");
    const [unknown, queued, ambiguous] = [{ uetr: uetrAt(9) }, { uetr: uetrAt(3) }, { messageId: "FILE-1" }];
    for (const quote of [unknown, queued, ambiguous]) expect(await sendBack({ ...quote, amount: "1.00" })).toBe("AG09");
    expect(await sendBack(one)).toBe("ACSC");
  });

  test("is paid only with an original, up to its amount, and to its sender", async () => {
    await begin();
    for (const returnId of ["R-1", "R-2"])
      expect(await sendBack({ uetr: uetrAt(9), returnId, amount: "50.00" })).toBe("AG09");
    expect(await sendBack({ ...first, amount: "1000.01" })).toBe("AM09");
    expect(await sendBack({ ...first, amount: "1.00" }, { to: third })).toBe("AGNT");
  });

  test("counts while it is queued, and no longer once it has ended unpaid", async () => {
    await begin();
    await withdraw(payee, 3_000);
    expect(await sendBack({ ...first, returnId: "R-1", amount: "600.00" })).toBe("PDNG");
    expect(await sendBack({ ...first, amount: "600.00" })).toBe("AM09");
    expect(await sendBack({ ...first, returnId: "R-1", amount: "600.00" })).toBe("400");
    await it.swarm.decide(it.swarm.validator.services.listPending(3, EVERY_PENDING)[0]!, "cancel");
    await it.settle(now);
    expect(await sendBack({ ...first, returnId: "R-1", amount: "1000.00" })).toBe("PDNG");
  });
});

describe("days later, a return", () => {
  test("counts after the duplicate window, and waits for an archive that does not answer", async () => {
    await begin();
    await sendBack({ ...first, returnId: "R-1", amount: "600.00" });
    const archive = await ageSixDays();
    const later = [
      { ...first, returnId: "R-1", amount: "1.00" },
      { transactionId: "TX-1", amount: "400.01" },
      { ...first, amount: "400.00" },
    ];
    archive.script = { findFollowUps: failWith("down", Code.Unavailable) };
    expect(await sendBack(later)).toBe("503");
    archive.script = {};
    expect(await sendBack(later)).toBe("DU03 AM09 ACSC");
  });

  test("waits for an archive that lacks a return which validators have forgotten", async () => {
    await begin();
    await ageSixDays(() => sendBack({ ...first, amount: "600.00" }));
    expect(await sendBack({ ...first, amount: "600.00" })).toBe("503");
  });

  test("counts one that was queued between the answers of validators and archive", async () => {
    await begin();
    await withdraw(payee, 3_000);
    const archive = await ageSixDays();
    expect(await sendBack({ ...first, amount: "600.00" })).toBe("PDNG");
    const { client } = it.gateway.scopeOf(0).validators[0]!;
    archive.script = {
      async findFollowUps(request) {
        it.swarm.scriptAll({});
        const { followUps, horizon } = await client.findFollowUps(request);
        return { followUps, horizon: { ...horizon!, height: horizon!.height + 1n, forgottenUntil: 0n } };
      },
    };
    it.swarm.scriptAll({
      findFollowUps: async ({ numbers }, truth) => {
        const { followUps, horizon } = await truth();
        return { followUps: numbers.map(() => followUps.at(-1)!), horizon };
      },
    });
    expect(await sendBack({ ...first, amount: "500.00" })).toBe("AM09");
  });

  test("finds the returns after one that the ledger has rejected", async () => {
    await begin();
    await govern({ kind: "suspend-institution", bic: payer });
    expect(await sendBack({ ...first, amount: "900.00" })).toBe("AG10");
    await govern({ kind: "resume-institution", bic: payer });
    await sendBack({ ...first, amount: "600.00" });
    await ageSixDays();
    expect(await sendBack(["400.01", "400.00"].map((amount) => ({ ...first, amount })))).toBe("AM09 ACSC");
  });

  test.each([
    ["UETR and date", first, { ...first, date: utcDayOf(morning) }],
    ["TxId and MsgId", { uetr: uetrAt(2), transactionId: "TX-1" }, { transactionId: "TX-1", messageId: "FILE-1" }],
  ])("by %s is not paid again from a later payment with that reference", async (_, later, quote) => {
    await begin();
    const whole = { ...quote, returnId: "", amount: "1000.00" };
    expect(await sendBack(whole)).toBe("ACSC");
    await ageSixDays();
    await pay([later], "FILE-2");
    expect(await sendBack(whole)).toBe("DU03");
  });

  test("without an RtrId is no copy of that of another day's payment with the same reference and amount", async () => {
    await begin();
    await ageSixDays();
    await pay([{ uetr: uetrAt(2), endToEndId: "E-1" }], "FILE-2");
    for (const date of [morning, now].map(utcDayOf))
      expect(await sendBack({ endToEndId: "E-1", date, returnId: "", amount: "1000.00" })).toBe("ACSC");
  });

  test("counts only against its own payment when the payer uses a UETR again, at every gateway", async () => {
    await begin({}, [{ amount: "100.00" }]);
    await sendBack(["1.00", "2.00"].map((amount) => ({ ...first, amount })));
    const archive = await ageSixDays();
    expect((await (await it.get(`/payments/${first.uetr}`, payee)).json()).followUps).toHaveLength(2);
    await pay([{ amount: "500.00" }], "FILE-2");
    expect(await sendBack({ ...first, amount: "500.00" })).toBe("ACSC");
    await startGateway(archive.settings);
    expect(await sendBack({ ...first, amount: "1.00" })).toBe("AM09");
  });

  test("that quotes a date is not charged to a later payment with the same references", async () => {
    await begin({}, [{ amount: "100.00" }]);
    await ageSixDays();
    await pay([{ uetr: uetrAt(2), transactionId: "TX-1", amount: "9000.00" }], "FILE-2");
    const old = { transactionId: "TX-1", date: utcDayOf(morning) };
    expect([await recall(old), it.swarm.pending().length]).toEqual(["forwarded", 1]);
    expect(await sendBack(["100.01", "100.00"].map((amount) => ({ ...old, amount })))).toBe("AM09 ACSC");
  });

  test("is refused for a known original whose earlier returns may be forgotten", async () => {
    await begin();
    await pay([{ uetr: uetrAt(2), amount: "100.00" }], "FILE-2");
    it.swarm.validator.forgetUpTo({ height: 0, time: now });
    now += 2 * DAY;
    await it.settle(now);
    expect(await sendBack({ uetr: uetrAt(2), amount: "1.00" })).toBe("AG09");
  });

  test("is refused once nothing keeps its original", async () => {
    await begin();
    now += 6 * DAY;
    await it.swarm.forget(now);
    await startGateway();
    expect(await sendBack({ ...first, amount: "1.00" })).toBe("AG09");
  });
});

describe("a confirmation without a UETR", () => {
  const confirm = (transactionId: string) =>
    send(payee, writeConfirmation({ transactionId }, { to: payer, time: now }));

  test("that names its payer needs no scan", async () => {
    await beginLongChain({ ms: 0, stalledMs: 5_000 });
    const failures = failPayloads((heights) => heights.length > 1);
    expect([await confirm("TX-1"), failures()]).toEqual(["ACSC", 0]);
  });

  test("gets an answer although the older blocks take too long, which every resend would meet again", async () => {
    await beginLongChain({ ms: 3_000, stalledMs: 1_000 });
    const failures = failPayloads((heights) => heights.includes(1n));
    expect(await confirm("NEVER")).toBe("410");
    expect(failures()).toBeGreaterThan(0);
    failPayloads(() => true);
    expect(await confirm("NEVER"), "nothing was read").toBe("503");
  });
});

describe("a confirmation by its UETR alone", () => {
  const confirm = (number: number) => send(payee, writeConfirmation({ uetr: uetrAt(number) }, { time: now }));

  test("needs no scan", async () => {
    await beginLongChain({ ms: 0, stalledMs: 5_000 });
    const failures = failPayloads((heights) => heights.length > 1);
    expect([await confirm(1), await confirm(999), failures()]).toEqual(["ACSC", "404", 0]);
  });

  test("is not told that there is no such payment once the ledger has forgotten ids", async () => {
    await beginLongChain({ ms: 0 });
    it.swarm.validator.forgetUpTo({ height: 0, time: now });
    expect(await confirm(999)).toBe("410");
  });

  test("finds a payment whose id is forgotten while its block is kept", async () => {
    await begin();
    const paid = { height: it.swarm.height, time: now };
    now += 8 * DAY;
    await it.settle(now);
    it.swarm.validator.forgetUpTo(paid);
    await startGateway();
    expect(await confirm(1)).toBe("ACSC");
  });
});

describe("a recall", () => {
  const queued = { amount: "9000.00" };

  test("of several payments has a true answer for each, which every gateway repeats", async () => {
    await begin({}, [{ amount: "1.00" }, { amount: "2.00" }, queued]);
    await sendBack({ uetr: uetrAt(2), amount: "2.00" });
    const document = writeRecall([1, 2, 3, 4].map((at) => ({ uetr: uetrAt(at) })));
    expect(await send(payer, document)).toBe("forwarded already-returned cancelled unknown");
    expect(it.swarm.pending()).toEqual([]);
    const forwarded = (await it.feedOf(payee)).filter(({ xml }) => xml.includes("FIToFIPmtCxlReq"));
    expect(forwarded.map(({ xml }) => xml.match(/(?<=<OrgnlUETR>)[^<]+/g))).toEqual([[first.uetr]]);
    await startGateway();
    expect(await send(payer, document)).toBe("forwarded already-returned cancelled unknown");
    const xml = await (await it.post(document)).text();
    expect(xml.match(/(?<=<(?:Conf|TxCxlSts|Cd)>)\w+/g)?.join(" ")).toBe("PECR PDCR RJCR ARDT ACCR RJCR NOOR");
  });

  test.each([
    first,
    { transactionId: "TX-1" },
    { endToEndId: "E-1" },
    { instructionId: "I-1" },
    { messageId: "FILE-1" },
  ])("finds a waiting payment by %j", async (quote) => {
    await begin({}, [{ ...queued, endToEndId: "E-1" }]);
    await startGateway();
    expect([await recall(quote), it.swarm.pending()]).toEqual(["cancelled", []]);
  });

  describe.each([
    ["the UETR and its MsgId", first, { ...first, messageId: "COPY" }],
    ["its MsgId", first, { messageId: "COPY" }],
    ["its new UETR", { uetr: uetrAt(7), transactionId: "TX-1" }, { uetr: uetrAt(7) }],
  ])("that names a rejected copy by %s", (_, copy, quote) => {
    test.each([
      ["9000.00", "cancelled"],
      ["10.00", "forwarded"],
    ])("concerns the payment of %s itself, which is %s", async (amount, resolution) => {
      await begin({}, [{ amount }]);
      await pay([{ ...copy, amount }], "COPY");
      expect([await recall(quote), it.swarm.pending()]).toEqual([resolution, []]);
    });
  });

  test("of a cancelled payment is not forwarded, also on a chain that has forgotten its first days", async () => {
    await begin();
    now += 6 * DAY;
    await it.swarm.forget(morning);
    await it.settle(now);
    await pay([{ ...queued, uetr: uetrAt(2) }], "FILE-2");
    const quote = { uetr: uetrAt(2) };
    expect([await recall(quote), await recall({ ...quote, messageId: "FILE-2" })]).toEqual(["cancelled", "cancelled"]);
    expect(await recall(quote)).toBe("404");
  });

  test("is not forwarded while the references of an old queued payment cannot be read", async () => {
    await beginLongChain({ ms: 0, stalledMs: 3_000 }, [{ ...queued, endToEndId: "E-1" }]);
    const failed = failPayloads((heights) => heights.includes(1n));
    const document = writeRecall({ endToEndId: "E-1" }, { time: now });
    expect([await send(payer, document), failed() > 0]).toEqual(["503", true]);
    it.swarm.scriptAll({});
    expect(await send(payer, document)).toBe("cancelled");
  });

  test("is not held up by another queued payment whose references are erased", async () => {
    await beginLongChain({ ms: 0 }, [queued]);
    await pay([{ ...queued, uetr: uetrAt(999), endToEndId: "NEW" }], "NEW");
    const failed = failPayloads((heights) => heights.includes(1n), Code.FailedPrecondition);
    expect([await recall({ endToEndId: "NEW" }), failed() > 0]).toEqual(["cancelled", true]);
  });

  test("cancels the payment of the named file, where two agents use one TxId", async () => {
    await begin();
    await pay([{ ...queued, uetr: uetrAt(2), transactionId: "TX-1", debtorAgent: "KLNBDE33XXX" }], "FILE-2");
    expect([await recall({ transactionId: "TX-1", messageId: "FILE-2" }), it.swarm.pending()]).toEqual([
      "cancelled",
      [],
    ]);
  });

  test("of a cancelled payment does not recall an older one with the same references", async () => {
    await begin();
    await ageSixDays();
    await pay([{ ...queued, uetr: uetrAt(2), transactionId: "TX-1", endToEndId: "E-1" }], "FILE-2");
    const byUetr = { uetr: uetrAt(2) };
    const byDate = { transactionId: "TX-1", date: utcDayOf(now) };
    expect(await recall(byUetr)).toBe("cancelled");
    for (const quote of [byUetr, byDate, { endToEndId: "E-1" }])
      expect(await recall({ ...quote, messageId: "FILE-2" }), JSON.stringify(quote)).toBe("cancelled");
    for (const quote of [byUetr, byDate]) expect(await recall(quote), JSON.stringify(quote)).toBe("404");
  });

  test("does not call a forgotten payment cancelled because its late copy was refused", async () => {
    await begin();
    now += 6 * DAY;
    await it.swarm.forget(now);
    await startGateway();
    await pay([{ endToEndId: "E-1", date: utcDayOf(morning) }, { amount: "1.00" }], "COPY");
    expect(await recall([first, { transactionId: "TX-1" }, { endToEndId: "E-1" }])).toBe(
      "forwarded forwarded forwarded",
    );
  });

  test("stops nothing while its payment is lost or on its way, and cancels it if resent after that", async () => {
    await begin();
    const payments = [{ ...queued, uetr: uetrAt(2), date: utcDayOf(now) }];
    const file = writeFile({ messageId: "FILE-2", creationTime: new Date(now).toISOString(), payments });
    const document = writeRecall({ uetr: uetrAt(2), messageId: "FILE-2" }, { time: now });
    it.swarm.scriptAll(acceptAndDrop);
    await it.submit(file);
    it.swarm.scripts.clear();
    const early = await it.post(document);
    expect([early.status, await statusesIn(early)]).toEqual([404, "NOOR"]);
    await startGateway();
    await it.submit(file);
    expect(await send(payer, document)).toBe("503");
    await it.settle(now);
    expect([await send(payer, document), it.swarm.pending()]).toEqual(["cancelled", []]);
  });

  test("whose id or CxlId is used up cancels nothing, and does not say so either", async () => {
    await begin({}, [{}, queued, queued]);
    const withId = (at: number) => writeRecall({ uetr: uetrAt(at) }).replace("<TxInf>", "$&<CxlId>C-1</CxlId>");
    expect([await send(payer, withId(1)), await send(payer, withId(2))]).toEqual(["forwarded", "DU03"]);
    const named = (messageId: string) => writeRecall({ uetr: uetrAt(2), messageId }, { id: "ONCE" });
    expect(await send(payer, named("FILE-1"))).toBe("cancelled");
    await pay([{ ...queued, uetr: uetrAt(2) }], "FILE-2");
    expect(await (await it.post(named("FILE-2"))).text()).toMatch(/^(?!.*CNCL).*DU01/s);
    expect(it.swarm.pending()).toHaveLength(2);
  });

  test("works while its bank is suspended", async () => {
    await begin({}, [{}, { date: new Date(morning + 3 * DAY).toISOString().slice(0, 10) }]);
    await govern({ kind: "suspend-institution", bic: payer });
    expect([await recall([first, { uetr: uetrAt(2), messageId: "FILE-1" }]), it.swarm.pending()]).toEqual([
      "forwarded cancelled",
      [],
    ]);
  });

  test("may name its message in the group's block, and be answered in version 13", async () => {
    await begin();
    const block =
      "<OrgnlGrpInfAndCxl><OrgnlMsgId>FILE-1</OrgnlMsgId><OrgnlMsgNmId>pacs.008.001.08</OrgnlMsgNmId></OrgnlGrpInfAndCxl>";
    expect(await send(payer, writeRecall({ endToEndId: "E-1" }).replace("<Undrlyg>", `$&${block}`))).toBe("forwarded");
    expect(await send(payee, writeRecallAnswer(first).replace("029.001.09", "029.001.13"))).toBe("RCVD");
  });
});

test("both banks see a payment's recalls, answers and returns in its status, and a third bank nothing", async () => {
  await begin();
  await recall(first);
  await send(payee, writeRecallAnswer(first));
  await sendBack({ ...first, amount: "400.00", reason: "FOCR" });
  const followUps = [
    { kind: "recall", code: "DUPL" },
    { kind: "answer", code: "RJCR" },
    { kind: "return", code: "FOCR", amount: "400.00", status: "ACSC" },
  ];
  for (const bic of [payer, payee])
    expect(await (await it.get(`/payments/${first.uetr}`, bic)).json()).toMatchObject({ followUps });
  expect((await it.get(`/payments/${first.uetr}`, third)).status).toBe(404);
});

test("a validator gives a third bank no return, whichever original it names", async () => {
  await begin();
  await sendBack({ ...first, amount: "1.00" });
  const occurrence = dateAt(morning) % occurrences;
  const real = { type: "return", original: uuidToBytes(first.uetr), occurrence, debtor: 6, creditor: 0 } as const;
  const toThird = { ...real, creditor: 4 };
  const forged = { ...toThird, original: referenceOfNumber({ ...toThird, original: referenceOfNumber(real, 1) }, 1) };
  const { client } = it.gateway.scopeOf(0).validators[0]!;
  const ask = async ({ type: _, ...sequence }: FollowUpSequence) =>
    (await client.findFollowUps({ ...sequence, returns: true, numbers: [1] })).followUps[0]!.record.length;
  expect([referenceOfNumber(forged, 1), await ask(real), await ask(forged)]).toEqual([
    referenceOfNumber(real, 1),
    80,
    0,
  ]);
});

test("a statement books a return in the family of its original, with its UETR and reason", async () => {
  await begin();
  await sendBack({ transactionId: "TX-1", amount: "400.00" });
  await startGateway((await it.swarm.startArchive()).settings);
  const [, credit] = (await (await it.get("/accounts/EUR/report?details=false")).text()).match(/<Ntry>.*?<\/Ntry>/g)!;
  expect(credit).toMatch(new RegExp(`CRDT.*>ICDT<.*>RRTN<.*<UETR>${first.uetr}<.*<RtrInf><Rsn><Cd>AC04<`));
});

/** Returns the hold, and a function that writes a further answer to its request. */
async function acceptWithoutPosting() {
  now = morning;
  await startGateway();
  await it.submit(writeHeld({}).replace(/(?<=<(AccptncDtTm|CreDtTm)>)[^<]+/g, new Date(now).toISOString()));
  await it.settle(now);
  const [hold] = it.swarm.pending();
  const answer = (status: string) =>
    writeDecision({ messageId: requestIdOf(idOf(hold!), hold!.record.valueDate) }).replace("ACCP", status);
  expect((await it.post(answer("ACWP"), { "x-institution": payee })).status).toBe(200);
  return { hold: hold!, answer };
}

const postingStatuses = async () =>
  it.caughtUp().then(async () => (await it.feedOf(payer)).map(({ xml }) => /<TxSts>(\w+)/.exec(xml)![1]));

test("each change of status after ACWP is passed on, also back to an earlier one, and no resend is", async () => {
  const { answer } = await acceptWithoutPosting();
  const documents = ["BLCK", "PDNG", "BLCK"].map(answer);
  for (const document of [...documents, documents[1]!])
    expect((await it.post(document, { "x-institution": payee })).status).toBe(200);
  expect(await postingStatuses()).toEqual(["BLCK", "PDNG", "BLCK"]);
});

test("a gateway that still takes the request for open passes on the status after ACWP", async () => {
  const { hold, answer } = await acceptWithoutPosting();
  it.gateway.recent.requested.set(toHex(idOf(hold)), { ...hold, record: recordBytes(hold) });
  for (const status of ["BLCK", "RJCT"]) await it.post(answer(status), { "x-institution": payee });
  expect(await postingStatuses()).toEqual(["BLCK", "RJCT"]);
});

test("ACWP and the status that follows it reach the debtor's bank", async () => {
  const { answer } = await acceptWithoutPosting();
  expect(await it.statusOf()).toMatchObject({ payments: [{ status: "ACSC", creditorStatus: "ACWP" }] });
  expect((await it.feedOf(payer, "", "reports")).at(-1)!.xml).toContain("<TxSts>ACWP<");
  for (const _ of [1, 2]) expect((await it.post(answer("BLCK"), { "x-institution": payee })).status).toBe(200);
  await it.caughtUp();
  expect(await it.feedOf(payer)).toMatchObject([{ xml: expect.stringMatching(`${first.uetr}.*<TxSts>BLCK<`) }]);
});

describe("a copy of a settled payment is not paid", () => {
  const bic = `<BICFI>${payer}</BICFI>`;
  const number = "<ClrSysMmbId><ClrSysId><Cd>USABA</Cd></ClrSysId><MmbId>011000015</MmbId></ClrSysMmbId>";
  const lei = "<LEI>529900T8BM49AURSDO55</LEI>";

  test("when a BIC is added to the routing number of a pacs.009's debtor", async () => {
    await begin();
    for (const debtor of [number, bic + number]) {
      const file = writeInstitutionTransfer({ uetr: "", transactionId: "ONCE", amount: "100.00" });
      await it.post(file.replace(/(?<=<Dbtr><FinInstnId>).*?(?=<\/FinInstnId>)/, debtor));
      await it.settle(now);
    }
    expect(balanceOf(payer)).toBe(900);
  });

  test.each([
    ["a BIC is added to its debtor agent's routing number", number, bic + number],
    ["that is done on a line of its own", number, `\n ${bic}\n ${number}\n`],
    ["a routing number is added to the BIC", bic, bic + number],
    ["a BIC is added to the LEI", lei, bic + lei],
    ["the number loses its clearing system", number, number.replace(/<ClrSysId>.*<\/ClrSysId>/, "")],
  ])("when %s", async (_, ...agents) => {
    await begin();
    for (const agent of agents) {
      const file = writeFile({ messageId: newId(), payments: [{ uetr: undefined, transactionId: "ONCE" }] });
      await it.post(file.replace(/(?<=<DbtrAgt><FinInstnId>).*?(?=<\/FinInstnId>)/, agent));
      await it.settle(now);
    }
    expect(balanceOf(payer)).toBe(900);
  });

  const marked = (mark: string, uetr: string) => {
    const payments = [{ uetr, date: utcDayOf(now) }];
    const file = writeFile({ head: "", messageId: newId(), creationTime: new Date(now).toISOString(), payments });
    return `<Envelope>${writeHeader(undefined, mark)}${file}</Envelope>`;
  };
  const marks = ["<PssblDplct>true</PssblDplct>", "<CpyDplct>DUPL</CpyDplct>"] as const;

  test("with a new date after the duplicate window, if its header marks it; a new payment with that mark is", async () => {
    await begin();
    await ageSixDays();
    for (const mark of marks) expect(await send(payer, marked(mark, first.uetr))).toBe("DU03");
    expect(await send(payer, marked(marks[0], uetrAt(2)))).toBe("ACSC");
  });

  test("while the archive lacks blocks that validators have forgotten", async () => {
    await begin();
    await ageSixDays(() => pay([{ uetr: uetrAt(2), amount: "1.00" }], "FILE-2"));
    expect(await send(payer, marked(marks[0], uetrAt(2)))).toBe("503");
  });

  test("with a new date after the duplicate window, if its document was created before", async () => {
    await begin();
    const archive = await ageSixDays();
    const payments = [{ date: new Date(now).toISOString().slice(0, 10) }];
    const copy = writeFile({ messageId: "COPY", creationTime: new Date(morning).toISOString(), payments });
    archive.script = { findPayments: failWith("down", Code.Unavailable) };
    expect(await send(payer, copy)).toBe("503");
    archive.script = {};
    expect(await send(payer, copy)).toBe("DU03");
  });
});
