/** After a rejection that a bank has seen, no copy of the attempt settles. */
import { join } from "node:path";
import { Code } from "@connectrpc/connect";
import { expect, test, vi } from "vitest";
import { utcDayOf } from "../../lib/utc-day.ts";
import { parseMessage } from "../../protocol/codec/payment-message.ts";
import { unwrap } from "../../protocol/codec/testing/unwrap.ts";
import { dayMs } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { acceptAndDrop, failWith } from "../../testkit/virtual-time/lying-proxy.ts";
import { unfunded } from "../../testkit/virtual-time/stepped-swarm.ts";
import { asSender, harness, statusesIn, until } from "../testing/harness.ts";
import { writeStatusRequest } from "../testing/instant-fixtures.ts";
import { uetrAt, writeFile } from "../testing/pacs008-fixtures.ts";

const it = harness();
const [bic, creditor] = ["QSWADEFFXXX", "QSWDSESSXXX"];
const send = async (...request: Parameters<typeof it.post>) => {
  const response = await it.post(...request);
  return `${response.status} ${await statusesIn(response)}`.trim();
};
const statuses = async () => statusesIn(await it.get("/messages/FILE-1", bic, { accept: "application/xml" }));
const delivered = async () => (await it.feedOf(creditor)).flatMap(({ uetrs }) => uetrs);
const delegated = () => ({ delegateKeyFile: join(it.folder, "delegate") });

/** Replaces the gateway by one with these settings and this clock. */
async function switchTo(more = {}, now = Date.now) {
  await it.restart(more, undefined, now);
  await it.caughtUp();
}

/** Only a gateway with this release refuses a SEPA payment without `AccptncDtTm`. */
const strict = () => {
  const rules = { requiredElements: ["AccptncDtTm"] };
  return { schemeReleases: { payments: [{ scheme: "SCT", release: "strict", source: "a test", rules }] } };
};
const disputed = { isSepa: true };

/** Gives the first payment a deadline, and so a message of its own. Its date must be after today. */
const splitAfterFirst = (file: string) =>
  file.replace("<ChrgBr>", "<SttlmTmReq><RjctTm>23:00:00Z</RjctTm></SttlmTmReq>$&");

/** A faulty validator accepts the file. Returns the function by which it puts the message into a block. */
async function withhold(file: string) {
  it.swarm.scriptAll(acceptAndDrop);
  expect((await it.submit(file)).status).toBe(202);
  it.swarm.scripts.clear();
  const { message, private: content } = it.swarm.submissions.at(-1)!;
  return async (time?: number) => {
    await it.swarm.validator.services.submit(message, content, "");
    await it.settle(time);
  };
}

test.each([
  ["a file", [disputed, disputed], "422 CH21 CH21", "CH21 CH21", []],
  ["a bundled payment", [disputed], "422 CH21", "CH21", []],
  ["one payment of a file", [disputed, {}], "200 CH21 ACSC", "CH21 ACSC", [uetrAt(2)]],
])("%s that one gateway has refused is not paid by another's copy", async (_, payments, answer, final, paid) => {
  const file = writeFile({ payments });
  await switchTo(delegated());
  const release = await withhold(file);
  await switchTo(strict());
  expect(await send(file)).toBe(answer);
  await release();
  await switchTo();
  const reports = await it.feedOf(bic, "", "reports");
  expect(await Promise.all(reports.map(({ xml }) => statusesIn(new Response(xml))))).toEqual([final]);
  await switchTo();
  expect([await send(file), await statuses(), await delivered()]).toEqual([answer, final, paid]);
  await it.post(writeFile({ messageId: "NEW", payments }));
  await it.settle();
  expect(await delivered()).toHaveLength(payments.length);
});

test.each([[[disputed]], [[disputed, {}]]])(
  "a refusal of %j yields to a copy that is executed first",
  async (payments) => {
    const file = writeFile({ payments });
    const release = await withhold(file);
    await switchTo({ ...strict(), submitTimeoutMs: 60_000 });
    it.swarm.scriptAll(acceptAndDrop);
    const answer = send(file);
    await until(() => it.swarm.submissions.length === 2);
    await release();
    expect(await answer).toMatch(/^200( ACSC)+$/);
    expect(await statuses()).toMatch(/^(ACSC ?)+$/);
  },
);

test("without a block nothing is rejected, and no refusal has a name or reaches the creditor", async () => {
  await switchTo({ submitTimeoutMs: 500 });
  it.swarm.settlesAtOnce = "none";
  const wrong = { debtorIban: "DE00370400440532013000", debtorName: "Zorvath" };
  const files = [
    writeFile({ payments: [wrong, {}] }),
    writeFile({ messageId: "WHOLE", payments: [{ ...wrong, uetr: uetrAt(3) }] }),
  ];
  expect(await Promise.all(files.map((file) => send(file)))).toEqual(["503", "503"]);
  expect((await it.get("/messages/FILE-1")).status).toBe(404);
  await it.settle();
  expect(await Promise.all(files.map((file) => send(file)))).toEqual(["200 AC01 ACSC", "422 AC01"]);
  expect(it.swarm.submissions.some((one) => Buffer.from(one.private).includes("Zorvath"))).toBe(false);
  for (const at of [1, 3]) expect((await it.get(`/payments/${uetrAt(at)}`, creditor)).status).toBe(404);
});

test("a copy with a later expiry does not settle after the file was withdrawn", async () => {
  const later = Date.now() + 2 * 3_600_000;
  await switchTo({}, () => later);
  const release = await withhold(writeFile());
  await switchTo();
  expect(await statusesIn(await it.withdraw(writeFile()))).toBe("DS02");
  await release(later);
  await switchTo();
  expect([await statuses(), await delivered()]).toEqual(["DS02", []]);
});

test("a cancelled payment for day 9 whose file is resent on day 6 is not paid", async () => {
  const day = (offset: number) => Date.now() + offset * dayMs;
  const file = writeFile({ payments: [{ date: utcDayOf(day(9)) }] });
  await it.post(file);
  await it.settle();
  await it.swarm.decide(it.swarm.pending()[0]!, "cancel");
  await it.settle();
  it.swarm.validator.forgetUpTo(it.swarm.validator.services.horizon());
  await it.swarm.pass(day(6));
  await switchTo(delegated(), () => day(6));
  expect(await send(file, asSender, "?wait=1")).toBe("422 NARR");
  await it.swarm.prune(day(6));
  await switchTo(delegated(), () => day(6));
  expect(await send(file)).toBe("410 NOLONGERKNOWN");
  await it.settle(day(6));
  expect([it.swarm.pending(), it.swarm.submissions.length]).toEqual([[], 1]);
});

test("a file is split at the same places whatever is refused, and a copy with another cut pays nothing", async () => {
  const date = utcDayOf(Date.now() + dayMs);
  const plain = writeFile({ payments: [{ ...disputed, date }, {}, {}] });
  const split = splitAfterFirst(plain);
  const counts = () => it.swarm.submissions.map(({ message }) => unwrap(parseMessage(message)).header.count);
  it.swarm.settlesAtOnce = "none";
  await switchTo({ ...strict(), submitTimeoutMs: 500 });
  expect([await send(split), new Set(counts())]).toEqual(["503", new Set([1])]);
  await it.settle();
  await switchTo();
  expect(await it.statusOf()).toMatchObject({ status: "PDNG", payments: [{ status: "RJCT" }] });
  expect(await (await it.post(plain)).text()).toContain("<RjctgPtyRsn>DU01<");
  it.swarm.settlesAtOnce = "all";
  expect([await send(split), counts().at(-1)]).toEqual(["200 CH21 ACSC ACSC", 2]);
  expect(await delivered()).toEqual([uetrAt(2), uetrAt(3)]);
});

test("a split file is not reported as rejected while its rest may come, also if its payload is not served", async () => {
  const file = splitAfterFirst(writeFile({ payments: [{ currency: "SEK", date: utcDayOf(Date.now() + dayMs) }, {}] }));
  const busy = failWith("full", Code.ResourceExhausted);
  it.swarm.scriptAll({ submit: () => (it.swarm.submissions.length > 1 ? busy() : undefined) });
  expect(await send(file)).toBe("429");
  it.swarm.scripts.clear();
  await switchTo();
  expect(await it.statusOf()).toMatchObject({ status: "PDNG", payments: [{ status: "RJCT" }] });
  it.swarm.forgePrivate = failWith("not now", Code.Unavailable);
  await switchTo();
  expect((await it.get("/messages/FILE-1")).status).toBe(503);
  it.swarm.forgePrivate = undefined;
  expect([await send(file), await delivered()]).toEqual(["200 AM03 ACSC", [uetrAt(2)]]);
});

test("a split file whose first part expires has no verdict until it is withdrawn, and then no copy pays its rest", async () => {
  const file = splitAfterFirst(writeFile({ payments: [{ date: utcDayOf(Date.now() + dayMs) }, {}] }));
  const later = Date.now() + 2 * 3_600_000;
  await switchTo({ submitTimeoutMs: 500 });
  it.swarm.scriptAll(acceptAndDrop);
  expect(await send(file)).toBe("503");
  it.swarm.scripts.clear();
  await it.settle(later);
  await switchTo({}, () => later);
  expect([(await it.get("/messages/FILE-1")).status, await it.feedOf(bic, "", "reports")]).toEqual([404, []]);
  expect(await statusesIn(await it.withdraw(file))).toBe("DS02 DS02");
  await switchTo({}, () => later);
  expect(await send(file)).toBe("422 DS02 DS02");
  await it.settle(later);
  expect([it.swarm.pending(), await delivered()]).toEqual([[], []]);
});

test("a document whose rejection the ledger could not remember gets no verdict", async () => {
  const dated = (days: number) => ({ date: utcDayOf(Date.now() + days * dayMs) });
  await it.post(writeFile());
  await it.settle();
  for (const [reason, document] of [
    ["FF01", "<"],
    ["CH16", writeFile({ messageId: " " })],
    ["DT04", writeFile({ messageId: "FAR", payments: [{ currency: "XXX" }, dated(11)] })],
    ["DU01", writeFile({ payments: [{ ...dated(9), uetr: uetrAt(9) }] })],
    ["DU01", writeFile().slice(0, -100)],
  ] as const)
    expect(await (await it.post(document)).text()).toContain(`<RjctgPtyRsn>${reason}<`);
  expect(it.swarm.submissions).toHaveLength(1);
});

test("a copy with a later date inherits no rejection, which would be forgotten before that date", async () => {
  await it.submit(writeFile());
  await it.settleUnfunded();
  const redated = writeFile({ payments: [{ date: utcDayOf(Date.now() + 9 * dayMs) }] });
  for (const _ of ["this gateway", "another"]) {
    expect(await (await it.post(redated)).text()).toContain("<RjctgPtyRsn>DU01<");
    await switchTo();
  }
});

test("a copy with a later date does not share the rejection that an earlier one waits for", async () => {
  const dated = (days: number) => writeFile({ payments: [{ date: utcDayOf(Date.now() + days * dayMs) }] });
  await switchTo({ submitTimeoutMs: 60_000 });
  it.swarm.settlesAtOnce = "none";
  const late = send(dated(-2));
  await until(() => it.swarm.validator.services.status().queuedPayments === 1);
  const receive = vi.spyOn(it.gateway.files, "receive");
  const redated = send(dated(9));
  await until(() => receive.mock.calls.length === 1);
  await it.settle();
  expect([await late, await redated, await send(dated(9))]).toEqual(["422 DT05", "400 DU01", "400 DU01"]);
});

test("a copy inherits the rejection of an undated file only up to the horizon of that time", async () => {
  const day = (offset: number) => Date.now() + offset * dayMs;
  const dated = (offset: number) => writeFile({ payments: [{ date: utcDayOf(day(offset)) }] });
  expect(await send(writeFile({ payments: [{ date: undefined }] }))).toBe("422 CH21");
  await it.swarm.pass(day(8));
  await switchTo({}, () => day(8));
  expect(await (await it.post(dated(18))).text()).toContain("<RjctgPtyRsn>DU01<");
  expect(await send(dated(10))).toBe("422 CH21");
});

test("a split file whose later part gets no verdict under its new date is not accepted", async () => {
  const expiry = "<SttlmTmReq><RjctTm>23:59:59-12:00</RjctTm></SttlmTmReq>$&";
  const dated = (days: number) =>
    writeFile({ payments: [{}, { ...unfunded, date: utcDayOf(Date.now() + days * dayMs) }] }).replace(
      "<ChrgBr>",
      expiry,
    );
  expect(await send(dated(0))).toBe("200 ACSC AM04");
  await it.settle();
  await switchTo();
  for (const _ of ["first", "again"]) expect(await (await it.post(dated(9))).text()).toContain("<RjctgPtyRsn>DU01<");
  expect([await statuses(), await send(dated(0))]).toEqual(["ACSC AM04", "200 ACSC AM04"]);
});

const forDayNine = () => writeFile({ payments: [{ uetr: uetrAt(9), date: utcDayOf(Date.now() + 9 * dayMs) }] });

test("a file is not rejected for an id that is forgotten before its date, also if the id's block is gone", async () => {
  await it.post(writeFile());
  await it.settle();
  await it.swarm.prune();
  for (const signer of [{}, delegated()]) {
    await switchTo(signer);
    const file = forDayNine().replace(/(?<=<CreDtTm>)[^<]+/, new Date(Date.now() + 60_000).toISOString());
    for (const copy of [file, file.replace("<NbOfTxs>1", "<NbOfTxs>2")])
      expect(await send(copy)).toBe("410 NOLONGERKNOWN");
  }
});

test("a waiting file that loses its id gets no verdict, since a copy may outlive that id", async () => {
  await switchTo({ submitTimeoutMs: 60_000 });
  it.swarm.scriptAll(acceptAndDrop);
  const answer = send(forDayNine());
  await until(() => it.swarm.submissions.length === 1);
  it.swarm.scripts.clear();
  expect([await send(writeFile()), await answer]).toEqual(["200 ACSC", "400 DU01"]);
  expect([await statuses(), await delivered()]).toEqual(["ACSC", [uetrAt(1)]]);
});

test("a status request for a new attempt is not answered with the rejection of the old one", async () => {
  await it.submit(writeFile());
  await it.settleUnfunded();
  await switchTo();
  const release = await withhold(writeFile({ messageId: "NEW" }));
  const ask = (messageId: string) => send(writeStatusRequest({ messageId, uetr: uetrAt(1) }));
  for (const _ of ["this gateway", "another"]) {
    expect([await ask("FILE-1"), await ask("NEW")]).toEqual(["200 AM04", "404 NOTFOUND"]);
    await switchTo();
  }
  await release();
  expect(await ask("NEW")).toBe("200 ACSC");
});

test("a new attempt is not reported as cancelled while no validator serves the payload of the old one", async () => {
  await it.post(forDayNine());
  await it.settle();
  await it.swarm.decide(it.swarm.pending()[0]!, "cancel");
  await it.settle();
  await switchTo();
  await withhold(forDayNine().replace("FILE-1", "NEW"));
  await switchTo();
  it.swarm.forgePrivate = failWith("not now", Code.Unavailable);
  const ask = (messageId: string) => send(writeStatusRequest({ messageId, uetr: uetrAt(9) }));
  expect([await ask("FILE-1"), await ask("NEW")]).toEqual(["503", "404 NOTFOUND"]);
});

test("a truncated file uses up its id for every date that it may have", async () => {
  const file = writeFile({ payments: [{ date: utcDayOf(Date.now() + 9 * dayMs) }] });
  for (const _ of ["first", "again"]) expect(await send(file.slice(0, -100))).toBe("422 FF01");
  expect(await it.statusOf()).toMatchObject({ status: "RJCT", reasons: [{ code: "FF01" }] });
  await it.swarm.forget();
  expect([await send(file), it.swarm.pending()]).toEqual(["410 NOLONGERKNOWN", []]);
});

test("a file that was rejected during a suspension is not paid after it", async () => {
  const file = writeFile({ payments: [{}, {}] });
  for (const kind of ["suspend-institution", "resume-institution"] as const) {
    await it.swarm.validator.govern({ kind, bic });
    await it.settle();
    await switchTo();
    expect(await send(file)).toBe("422 AG10 AG10");
  }
});

test("at its share a bank is told to retry, and what a block has turned away settles when it is resent", async () => {
  const setShare = async (ids: number) => {
    await it.swarm.validator.govern({ kind: "set-share", bic, share: { ids } });
    await it.swarm.pass();
  };
  await it.post(writeFile({ messageId: "EARLIER", payments: [{ uetr: uetrAt(9) }] }));
  await it.settle();
  await it.submit(writeFile());
  await setShare(1);
  await it.settle();
  for (const currency of ["EUR", "XXX"]) {
    const answer = await it.post(writeFile({ messageId: currency, payments: [{ uetr: uetrAt(2), currency }] }));
    expect([answer.status, answer.headers.has("retry-after")]).toEqual([503, true]);
    expect(await answer.text()).toContain("share");
  }
  const large = writeFile({ messageId: "LARGE", payments: [{ uetr: uetrAt(3) }, { uetr: uetrAt(4) }] });
  expect(await (await it.post(large)).text()).toContain("send smaller files");
  expect((await it.get("/messages/FILE-1")).status).toBe(404);
  await setShare(1_000);
  await switchTo();
  expect(await send(writeFile())).toBe("200 ACSC");
});
