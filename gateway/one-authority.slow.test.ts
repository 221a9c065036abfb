/** What a bank was told stays true, whichever gateway it asks and whenever that one started. */
import { once } from "node:events";
import { join } from "node:path";
import { Code } from "@connectrpc/connect";
import { expect, onTestFinished, test, vi } from "vitest";
import { messageIdHash } from "../protocol/codec/payment-message.ts";
import { acceptAndDrop, failWith } from "../testkit/virtual-time/lying-proxy.ts";
import { unfunded } from "../testkit/virtual-time/stepped-swarm.ts";
import { Netting } from "./netting/netting.ts";
import { writeRecall, writeReturn } from "./testing/follow-up-documents.ts";
import { asSender, harness, serveGateway, until, writeKeyFiles } from "./testing/harness.ts";
import { dateIn, dayMs, fresh, said, useOthers } from "./testing/other-gateways.ts";
import { uetrAt } from "./testing/pacs008-fixtures.ts";

const it = harness();
const frankfurt = "QSWADEFFXXX";
const stockholm = "QSWDSESSXXX";
const hourMs = 3_600_000;
const away = failWith("away", Code.Unavailable);

const { balance, startOther } = useOthers(it);

test.each([
  ["a payment", () => fresh(), "200 ACSC"],
  ["a payment without funds", () => fresh({ payments: [unfunded] }), "422 AM04"],
  ["a file with one faulty payment", () => fresh({ payments: [{}, { creditorIban: "SE00" }] }), "200 ACSC AC01"],
  [
    "a file of faulty payments",
    () => fresh({ payments: [{ creditorIban: "SE00" }, { currency: "XYZ" }] }),
    "422 AC01 AM03",
  ],
  [
    "a file with a faulty header",
    () => fresh({ numberOfTransactions: "2", sums: "<CtrlSum>1</CtrlSum>" }),
    "422 AM18 AM10",
  ],
  ["a truncated file", () => fresh().slice(0, -40), "422 FF01"],
  ["a payment for a later day", () => fresh({ payments: [{ date: dateIn(3) }] }), "200 PDNG"],
])(
  "%s has one report: as answer, resend, withdrawal, status and feed entry, at any gateway",
  async (_, write, outcome) => {
    const file = write();
    const first = await it.post(file);
    const report = await first.clone().text();
    expect(await said(first)).toBe(outcome);

    const { height } = it.swarm;
    const other = await startOther();
    for (const again of [it.post(file), other.post(file), other.withdraw(file)]) {
      const response = await again;
      expect([response.status, response.headers.get("x-repeated")]).toEqual([first.status, "true"]);
      expect(await response.text()).toBe(report);
    }
    expect(await (await other.get("/messages/FILE-1")).text()).toBe(report);
    expect(await other.reports()).toEqual([report]);
    expect((await it.feedOf(frankfurt, "", "reports")).map(({ xml }) => xml)).toEqual([report]);
    expect([it.swarm.height, it.swarm.submissions.length]).toEqual([height, 1]);
  },
);

test("a rejection stays as it was given after a new attempt has paid, and the UETR finds that one", async () => {
  const rejected = fresh({ payments: [unfunded] });
  const report = await (await it.post(rejected)).text();
  expect(await said(it.post(fresh({ messageId: "FILE-2" })))).toBe("200 ACSC");
  const other = await startOther();
  expect(await (await other.post(rejected)).text()).toBe(report);
  expect(await said(other.get(`/payments/${uetrAt(1)}`))).toBe("200 ACSC");
});

test.each(["without an archive", "while the archive is away", "with an archive"])(
  "a file that got 503 and settled elsewhere is never rejected after its dates: %s",
  async (variant) => {
    let time = Date.now();
    const file = fresh();
    await it.restart({}, undefined, () => time);
    it.swarm.scriptAll({ submit: away });
    expect((await it.post(file)).status).toBe(503);
    it.swarm.scriptAll({});
    expect(await said((await startOther()).post(file))).toBe("200 ACSC");

    time += 7 * dayMs;
    await it.swarm.pass(time);
    const forgotten = it.swarm.validator.services.horizon();
    const archive = variant === "without an archive" ? undefined : await it.swarm.startArchive();
    it.swarm.validator.forgetUpTo(forgotten);
    await it.swarm.prune(time);
    await it.restart(archive?.settings, undefined, () => time);
    if (variant === "while the archive is away") archive!.script = { findMessages: away, findPayments: away };

    const { height, submissions } = it.swarm;
    const sent = submissions.length;
    const expected = { "without an archive": 410, "while the archive is away": 503, "with an archive": 200 }[variant];
    for (const asked of [it.get("/messages/FILE-1/document"), it.post(file), it.withdraw(file)]) {
      const response = await asked;
      expect(response.status).toBe(expected);
      expect(await response.text()).not.toContain("RJCT");
    }
    expect([it.swarm.height, submissions.length], "nothing was signed").toEqual([height, sent]);
  },
  20_000,
);

test("a message that a validator accepts and drops is not acknowledged, and goes to another validator", async () => {
  let liar: string | undefined;
  for (const { seat } of it.swarm.validators)
    it.swarm.scripts.set(seat, {
      submit(...call) {
        liar ??= seat;
        return seat === liar ? acceptAndDrop.submit!(...call) : undefined;
      },
    });
  const opening = balance();
  const answer = it.post(fresh());
  await until(() => it.swarm.submissions.length === 1);
  expect((await it.get("/messages/FILE-1")).status).toBe(404);
  await it.swarm.pass(Date.now() + 1_500);
  expect(await said(answer)).toBe("200 ACSC");
  expect(new Set(it.swarm.submissions.map(({ seat }) => seat)).size).toBe(2);
  expect(opening - balance()).toBe(10_000);
});

test("a gateway that was down while its blocks were pruned follows the chain at once", async () => {
  await it.submit(fresh());
  await it.stop();
  await it.swarm.settle();
  await it.swarm.prune();
  await it.start();
  expect((await it.get("/readyz")).status).toBe(200);
  expect(await said(it.post(fresh({ messageId: "FILE-2", payments: [{ uetr: uetrAt(2) }] })))).toBe("200 ACSC");
  expect((await it.feedOf(stockholm)).flatMap(({ uetrs }) => uetrs)).toContain(uetrAt(2));
});

test("a gateway that gets no blocks is not ready, although validators answer it", async () => {
  await it.swarm.pass();
  await it.stop();
  it.swarm.scriptAll({ report: () => undefined });
  const institutions = await writeKeyFiles(it.folder);
  const settings = { listen: { port: 0 }, validators: it.swarm.validators, institutions, submitTimeoutMs: 200 };
  const blind = await serveGateway({ ...settings, allowInsecureInstitutionHeader: true });
  onTestFinished(blind.close);
  await until(() => !blind.gateway.notReady());
  const probe = await fetch(`http://127.0.0.1:${blind.port}/readyz`);
  expect([probe.status, await probe.text()]).toEqual([503, expect.stringContaining("this gateway is at block")]);
  const posted = await fetch(`http://127.0.0.1:${blind.port}/iso20022`, {
    method: "POST",
    headers: { ...asSender, "content-type": "application/xml" },
    body: fresh(),
  });
  expect([posted.status, posted.headers.get("connection")]).toEqual([503, "close"]);
  it.swarm.scriptAll({});
  it.swarm.disconnect();
  await until(() => !blind.gateway.lagging());
  expect((await fetch(`http://127.0.0.1:${blind.port}/readyz`)).status).toBe(200);
});

test("a gateway without a volume reports none that is full", async () => {
  expect((await it.gateway.metrics.scrape()).text).not.toMatch(/^gateway_volume_free_ratio/m);
});

test("a file that misses its expiry has no report anywhere, until its withdrawal has one everywhere", async () => {
  const file = fresh();
  const later = () => Date.now() + 2 * hourMs;
  expect((await it.submit(file)).status).toBe(202);
  await it.stop();
  await it.swarm.settle(later());
  const [first, second] = [await startOther({}, later), await startOther({}, later)];
  expect([await first.reports(), await second.reports()]).toEqual([[], []]);
  expect((await second.get("/messages/FILE-1")).status).toBe(404);

  const withdrawn = await first.withdraw(file);
  const report = await withdrawn.clone().text();
  expect(await said(withdrawn)).toBe("422 DS02");
  expect([await first.reports(), await second.reports()]).toEqual([[report], [report]]);
});

test.each(["own key", "delegate"])(
  "a withdrawal that is ordered first stops the waiting payment: %s",
  async (signer) => {
    await it.restart(signer === "delegate" ? { delegateKeyFile: join(it.folder, "delegate") } : {});
    const [file, opening] = [fresh(), balance()];
    expect((await it.submit(file)).status).toBe(202);
    const other = await startOther({ delegateKeyFile: join(it.folder, "delegate") });
    expect(await said(other.withdraw(file))).toBe("422 DS02");
    await it.settle();
    expect(await said(it.post(file))).toBe("422 DS02");
    expect(balance()).toBe(opening);
  },
);

test("a withdrawal that is ordered second reports the payment", async () => {
  const [file, opening] = [fresh(), balance()];
  it.swarm.settlesAtOnce = "none";
  await it.submit(file);
  const withdrawn = (await startOther({ delegateKeyFile: join(it.folder, "delegate") })).withdraw(file);
  await until(() => it.swarm.submissions.length === 2);
  await it.settle();
  expect(await said(withdrawn)).toBe("200 ACSC");
  expect(opening - balance()).toBe(10_000);
});

test("a split file whose gateway died after its first part is completed by a withdrawal", async () => {
  const payments = Array.from({ length: 8_001 }, () => ({ amount: "1.00" }));
  const [file, opening] = [fresh({ payments }), balance()];
  it.swarm.scriptAll({ submit: () => (it.swarm.submissions.length > 1 ? away() : undefined) });
  expect((await it.post(file)).status).toBe(503);
  it.swarm.scriptAll({});
  await it.restart();
  const half = await it.statusOf();
  expect(half).toMatchObject({ status: "PDNG", note: expect.stringContaining("withdraw") });

  const final = await (await it.withdraw(file, { ...asSender, accept: "application/json" })).json();
  const paid = half.payments.length;
  expect(final.payments.map(({ status }: { status: string }) => status)).toEqual(
    payments.map((_, at) => (at < paid ? "ACSC" : "RJCT")),
  );
  expect(opening - balance()).toBe(100 * paid);
  expect(await it.statusOf()).toEqual(final);
}, 30_000);

test("at a full share a withdrawal gets 503, and a recall cannot be withdrawn", async () => {
  await it.swarm.govern({ kind: "set-share", bic: frankfurt, share: { ids: 3 } });
  expect(await said(it.post(fresh({ messageId: "FIRST", payments: [{ uetr: uetrAt(9) }] })))).toBe("200 ACSC");
  expect((await it.withdraw(fresh())).status).toBe(503);
  expect(await said(it.withdraw(writeRecall({ uetr: uetrAt(1) })))).toBe("400 NOTSUPPORTED");
});

test("the withdrawal of other content than was paid is declined, and is no rejection", async () => {
  expect(await said(it.post(fresh({ payments: [{}, {}] })))).toBe("200 ACSC ACSC");
  expect(await said(it.withdraw(fresh()))).toBe("400 DU01");
});

test("a sender that does not wait is still told of a used id, at a gateway that has not seen it", async () => {
  await it.post(fresh());
  await it.swarm.pass();
  await it.restart({ delegateKeyFile: join(it.folder, "delegate") });
  expect(await said(it.submit(fresh({ payments: [{ uetr: uetrAt(2) }] })))).toBe("422 DU01");
});

test("one validator cannot choose the words of a rejection", async () => {
  const refusing = (reasonCode: string) => ({
    submit: () => (it.swarm.submissions.length > 4 ? undefined : { outcome: 2, reasonCode, reason: reasonCode }),
  });
  it.swarm.scriptAll(refusing("AG10"));
  it.swarm.scripts.set("a", refusing("RR04"));
  expect(await said(it.post(fresh()))).toBe("422 AG10");
});

test("a small file of many empty transactions takes the places of their records", async () => {
  const empty = (at: number) =>
    fresh({ messageId: `E-${at}`, numberOfTransactions: "4001" }).replace(
      "</GrpHdr>",
      `$&${"<CdtTrfTxInf/>".repeat(4_000)}`,
    );
  await it.restart({ limits: { maxWaitingFiles: 2_000 } });
  it.swarm.settlesAtOnce = "none";
  expect([(await it.submit(empty(1))).status, (await it.submit(empty(2))).status]).toEqual([202, 429]);
});

test("a recall says CNCL for the rejected attempt that it names, and not for one that is on its way", async () => {
  expect(await said(it.post(fresh({ payments: [unfunded] })))).toBe("422 AM04");
  const quote = { uetr: uetrAt(1), transactionId: "TX-1" };
  expect(await said(it.post(writeRecall(quote)))).toBe("404 RJCR NOOR");
  expect(await said(it.post(writeRecall({ ...quote, messageId: "FILE-1" })))).toBe("200 CNCL");

  // No validator that is asked has the second attempt yet.
  const second = fresh({ messageId: "FILE-2" });
  it.swarm.scriptAll(acceptAndDrop);
  await it.submit(second);
  const held = it.swarm.submissions.at(-1)!;
  it.swarm.scriptAll({});
  const recall = writeRecall({ ...quote, messageId: "FILE-2" });
  expect(await said((await startOther()).post(recall))).toBe("404 RJCR NOOR");
  await it.swarm.validator.services.submit(held.message, held.private, "");
  await it.settle();
  expect(await said(it.post(recall)), "it is forwarded").toBe("200");
  expect((await it.feedOf(stockholm)).map(({ kind }) => kind)).toEqual(["pacs.008", "camt.056"]);
});

test("a recall that names an attempt on its way does not cancel the waiting one in its place", async () => {
  expect(await said(it.post(fresh({ payments: [{ date: dateIn(3) }] })))).toBe("200 PDNG");
  expect(await said(it.post(writeRecall({ uetr: uetrAt(1), messageId: "FILE-2" })))).toBe("404 RJCR NOOR");
  expect(it.swarm.pending()).toHaveLength(1);
});

test("a recall that names a split copy cancels nothing while its payment's part is on its way", async () => {
  const scheduled = (at: number) => ({ uetr: uetrAt(at), date: dateIn(3) });
  expect(await said(it.post(fresh({ payments: [scheduled(1), scheduled(2)] })))).toBe("200 PDNG PDNG");
  const between = Array.from({ length: 8_000 }, (_, at) => ({ uetr: uetrAt(10 + at), amount: "1.00" }));
  it.swarm.scriptAll({ submit: () => (it.swarm.submissions.length > 2 ? away() : undefined) });
  expect(
    (await it.post(fresh({ messageId: "FILE-2", payments: [scheduled(1), ...between, scheduled(2)] }))).status,
  ).toBe(503);
  it.swarm.scriptAll({});
  expect(await said(it.post(writeRecall({ uetr: uetrAt(2), messageId: "FILE-2" })))).toBe("404 RJCR NOOR");
  expect(it.swarm.pending()).toHaveLength(2);
}, 30_000);

test("the rejected copy of a pending payment stays rejected when a new attempt is pending", async () => {
  const attempt = (messageId: string) => fresh({ messageId, payments: [{ date: dateIn(3) }] });
  await it.post(attempt("FILE-1"));
  expect(await said(it.withdraw(attempt("COPY")))).toBe("200 PDNG DUPL");
  expect(await said(it.post(writeRecall({ uetr: uetrAt(1) })))).toBe("200 CNCL");
  expect(await said(it.withdraw(attempt("COPY")))).toBe("422 DUPL");
  expect(await said(it.post(attempt("FILE-3")))).toBe("200 PDNG");
  expect(await said(it.withdraw(attempt("COPY")))).toBe("422 DUPL");
});

test("a paid file that the ledger has forgotten is not refused after the duplicate window is raised", async () => {
  const file = fresh();
  await it.post(file);
  const later = () => Date.now() + 7 * dayMs;
  await it.swarm.pass(later());
  await it.swarm.forget(later());
  await it.swarm.govern({ kind: "set-duplicate-window", days: 30 });
  const other = await startOther({}, later);
  for (const asked of [other.post(file), other.withdraw(file)]) expect((await asked).status).toBe(410);
});

test("a validator that is slow to accept a message delays it only for a moment", async () => {
  await it.restart({ submitTimeoutMs: 10_000 });
  const slow = Promise.withResolvers<undefined>();
  onTestFinished(() => slow.resolve(undefined));
  it.swarm.scripts.set("a", { submit: () => slow.promise });
  for (let at = 1; at <= 8; at++)
    expect(await said(it.post(fresh({ messageId: `FILE-${at}`, payments: [{ uetr: uetrAt(at) }] })))).toBe("200 ACSC");
  expect(it.swarm.submissions.filter(({ seat }) => seat === "a")).toHaveLength(1);
});

test("a recall that found nothing at a full share cancels the payment when it is resent", async () => {
  await it.swarm.govern({ kind: "set-share", bic: frankfurt, share: { waiting: 1 } });
  const scheduled = (at: number) =>
    fresh({ messageId: `FILE-${at}`, payments: [{ uetr: uetrAt(at), date: dateIn(3) }] });
  expect(await said(it.post(scheduled(1)))).toBe("200 PDNG");
  expect((await it.post(scheduled(2))).status).toBe(503);
  const recall = writeRecall({ uetr: uetrAt(2), messageId: "FILE-2" });
  expect(await said((await startOther()).post(recall))).toBe("404 RJCR NOOR");

  await it.swarm.govern({ kind: "set-share", bic: frankfurt, share: {} });
  expect(await said(it.post(scheduled(2)))).toBe("200 PDNG");
  expect(await said(it.post(recall))).toBe("200 CNCL");
  expect(await said(it.get("/messages/FILE-2/document"))).toBe("200 DS02");
}, 20_000);

test("a recall or a return with the references of two payments is refused", async () => {
  const payments = [1, 2, 3, 4].map((at) => ({ endToEndId: `E2E-${at}`, date: dateIn(at < 3 ? 3 : 0) }));
  expect(await said(it.post(fresh({ payments })))).toBe("200 PDNG PDNG ACSC ACSC");
  const mixed = (at: number) => ({ uetr: uetrAt(at + 1), transactionId: `TX-${at}`, endToEndId: `E2E-${at}` });
  const asJson = (bic: string) => ({ "x-institution": bic, accept: "application/json" });
  for (const refused of [
    it.post(writeRecall(mixed(1)), asJson(frankfurt)),
    it.post(writeRecall({ uetr: uetrAt(2), endToEndId: "E2E-1" }), asJson(frankfurt)),
    it.post(writeReturn({ ...mixed(3), amount: "1.00" }), asJson(stockholm)),
  ])
    expect(await (await refused).json()).toMatchObject({ status: "RJCT", payments: [{ reason: { code: "AG09" } }] });
  expect(it.swarm.pending()).toHaveLength(2);
  expect(await said(it.post(writeRecall({ ...mixed(1), uetr: uetrAt(1) })))).toBe("200 CNCL");
});

test("a recall takes no comfort from the rejection of a file whose id the ledger has forgotten", async () => {
  let time = Date.now();
  await it.restart({}, undefined, () => time);
  expect(await said(it.withdraw(fresh()))).toBe("422 DS02");
  await it.swarm.pass(time + dayMs);
  const forgotten = it.swarm.validator.services.horizon();
  time += 7 * dayMs;
  await it.swarm.pass(time);
  const archive = await it.swarm.startArchive();
  it.swarm.validator.forgetUpTo(forgotten);
  await it.swarm.prune(time);
  await it.restart(archive.settings, undefined, () => time);

  // A validator may hold this second file under the same id.
  it.swarm.scriptAll(acceptAndDrop);
  const again = fresh({ creationTime: new Date(time).toISOString(), payments: [{ date: dateIn(7) }] });
  expect((await it.post(again)).status).toBe(503);
  it.swarm.scriptAll({});
  const recall = await said(it.post(writeRecall({ uetr: uetrAt(1), messageId: "FILE-1" }, { time })));
  expect(recall, "it is passed on, without a resolution").toBe("200");
});

test("the copy of a pending payment stays pending when a third payment takes its UETR", async () => {
  const send = (messageId: string, at: number, transactionId: string) =>
    said(it.post(fresh({ messageId, payments: [{ uetr: uetrAt(at), transactionId, date: dateIn(3) }] })));
  await send("FIRST", 1, "TX-1");
  const copy = await send("COPY", 2, "TX-1");
  await send("THIRD", 2, "TX-2");
  expect([copy, await send("COPY", 2, "TX-1")]).toEqual(["200 PDNG DUPL", "200 PDNG DUPL"]);
});

test("a recall reads the file that it names within its bank's quota", async () => {
  await it.withdraw(fresh({ payments: [{}, {}] }));
  const recall = writeRecall({ uetr: uetrAt(1), messageId: "FILE-1" });
  const { responsePayments } = it.served.quotas;
  const allButOne = it.gateway.config.limits.maxTransactions - 1;
  await until(() => responsePayments.tryAcquire(frankfurt, allButOne));
  expect((await it.post(recall)).status).toBe(503);
  responsePayments.release(frankfurt, allButOne);
  expect(await said(it.post(recall))).toMatch(/^200 CNCL/);
});

test("one validator cannot make a paid payment read as its cancelled attempt", async () => {
  await it.post(fresh({ payments: [{ date: dateIn(3) }] }));
  expect(await said(it.post(writeRecall({ uetr: uetrAt(1), messageId: "FILE-1" })))).toBe("200 CNCL");
  expect(await said(it.post(fresh({ messageId: "FILE-2" })))).toBe("200 ACSC");
  const path = `/payments/${uetrAt(1)}/document`;
  const honest = await (await it.get(path)).text();
  // The liar answers second, and so would complete the quorum.
  const replied = [0, 1].map(() => Promise.withResolvers<void>());
  for (const [at, seat] of ["b", "a", "c", "d"].entries())
    it.swarm.scripts.set(seat, {
      async getPayment(_, truth) {
        await replied[Math.min(at, 2) - 1]?.promise;
        const reply = await truth();
        setTimeout(() => replied[at]?.resolve(), 20);
        return seat === "a" ? { ...reply, messageIdHash: messageIdHash("FILE-1") } : reply;
      },
    });
  expect(await (await it.get(path)).text()).toBe(honest);
});

test("a silent validator does not hold a lookup up while others are a block behind", async () => {
  await it.post(fresh());
  const giveUp = vi.fn();
  it.swarm.scripts.set("a", {
    findMessages: (_, __, signal) => once(signal, "abort").then(giveUp),
  });
  for (const seat of ["b", "c"])
    it.swarm.scripts.set(seat, {
      async findMessages(_, truth) {
        it.swarm.scripts.delete(seat);
        const { messages, horizon } = await truth();
        return { messages, horizon: { ...horizon!, height: horizon!.height - 1n } };
      },
    });
  expect([(await it.get("/messages/OTHER")).status, giveUp.mock.calls]).toEqual([404, []]);
});

test("a file that was refused as a whole confirms a recall only of the payment that it names", async () => {
  const wrongSum = "<CtrlSum>1</CtrlSum>";
  expect(await said(it.post(fresh({ sums: wrongSum })))).toBe("422 AM10");
  const two = [{ uetr: uetrAt(2) }, { uetr: uetrAt(3) }];
  expect(await said(it.post(fresh({ messageId: "TWO", sums: wrongSum, payments: two })))).toBe("422 AM10");
  const recall = (at: number, messageId: string) => said(it.post(writeRecall({ uetr: uetrAt(at), messageId })));
  expect(await recall(1, "FILE-1")).toBe("200 CNCL");
  // That payment may be on its way in another file.
  expect([await recall(4, "FILE-1"), await recall(4, "TWO")]).toEqual(["404 RJCR NOOR", "404 RJCR NOOR"]);
});

test.each([{}, { endToEndId: "E2E" }])("a split file with a part on its way confirms no recall: %j", async (quote) => {
  const payments = [{ creditorIban: "SE00", endToEndId: "E2E" }, { endToEndId: "E2E" }];
  const deadline = "<SttlmTmReq><RjctTm>23:59:59-12:00</RjctTm></SttlmTmReq>";
  const file = fresh({ payments }).replace(/(TX-2.*?<\/IntrBkSttlmDt>)/s, `$1${deadline}`);
  it.swarm.scriptAll({ submit: () => (it.swarm.submissions.length > 1 ? away() : undefined) });
  expect((await it.post(file)).status).toBe(503);
  it.swarm.scriptAll({});
  expect(await it.statusOf()).toMatchObject({ status: "PDNG", payments: [{ status: "RJCT" }] });
  expect(await said(it.post(writeRecall({ messageId: "FILE-1", ...quote })))).toBe("404 RJCR NOOR");
});

test("a recall that quotes a reference which its payment lacks cancels nothing", async () => {
  await it.post(fresh({ payments: [{ date: dateIn(3), endToEndId: "E2E-1" }, { date: dateIn(3) }] }));
  expect(await said(it.post(writeRecall({ uetr: uetrAt(2), endToEndId: "E2E-1" })))).toMatch(/^422/);
  expect(it.swarm.pending()).toHaveLength(2);
});

/** Moves the chain so many days on, where it has forgotten all up to `horizon`. Returns a clock for that time. */
async function age(days: number, { horizon = it.swarm.validator.services.horizon(), isArchived = false } = {}) {
  const later = () => Date.now() + days * dayMs;
  await it.swarm.pass(later());
  const archive = isArchived ? await it.swarm.startArchive() : undefined;
  it.swarm.validator.forgetUpTo(horizon);
  await it.swarm.pass(later());
  return { later, settings: archive?.settings };
}

test("a recall that names the copy of a paid and forgotten payment is passed on", async () => {
  await it.post(fresh());
  await it.swarm.pass();
  const horizon = it.swarm.validator.services.horizon();
  const onDayFour = () => Date.now() + 4 * dayMs;
  await it.swarm.prune(onDayFour());
  const copy = fresh({ messageId: "COPY", payments: [{ date: dateIn(4) }] });
  expect(await said((await startOther({}, onDayFour)).post(copy))).toBe("422 DU03");
  const { later } = await age(6, { horizon });
  const recall = writeRecall({ uetr: uetrAt(1), messageId: "COPY" }, { time: later() });
  expect(await said((await startOther({}, later)).post(recall))).toBe("200");
});

test("a withdrawal does not reject a payment that may have been paid and forgotten", async () => {
  await it.post(fresh());
  const { later } = await age(7);
  await it.swarm.prune(later());
  const copy = fresh({ messageId: "FILE-2", payments: [{}, { date: dateIn(7) }] });
  expect((await (await startOther({}, later)).withdraw(copy)).status).toBe(410);
});

test.each([true, false])("an old netted file is no longer known, and never rejected (member: %s)", async (isMember) => {
  const file = fresh().replace("</SttlmMtd>", "$&<ClrSys><Prtry>NG/euro</Prtry></ClrSys>");
  await it.swarm.pass();
  const { later, settings } = await age(8, { isArchived: true });
  const other = await startOther(settings, later);
  // A netted file leaves nothing on the chain, and this writer has pruned all that it had.
  const writers = vi.spyOn(Netting.prototype, "ofMember").mockImplementation(function (this: Netting) {
    const readFeed = async () => ({ entries: [], prunedUntil: String(2n ** 40n) });
    return isMember ? { ...this.of(frankfurt), readFeed } : undefined;
  });
  onTestFinished(() => writers.mockRestore());
  expect([(await other.post(file)).status, (await other.withdraw(file)).status]).toEqual([410, 410]);
  if (isMember) expect((await other.get("/messages/FILE-1")).status).toBe(410);
});

test("the rejected copy of a pending payment stays rejected when a new attempt waits at the bank's next home", async () => {
  await it.startOver({ shards: { north: [stockholm] } });
  const attempt = (messageId: string) => said(it.post(fresh({ messageId, payments: [{ date: dateIn(3) }] })));
  expect([await attempt("FILE-1"), await attempt("COPY")]).toEqual(["200 PDNG", "200 PDNG DUPL"]);
  expect(await said(it.post(writeRecall({ uetr: uetrAt(1) })))).toBe("200 CNCL");
  for (const step of ["begin", "finish"] as const) await it.swarm.move(step, frankfurt, "north");
  await it.allCaughtUp();
  expect([await attempt("FILE-3"), await attempt("COPY")]).toEqual(["200 PDNG", "422 DUPL"]);
}, 30_000);
