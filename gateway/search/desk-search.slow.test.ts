/** `GET /payments`, and `swarm bank payments` on top of it. */
import { Code } from "@connectrpc/connect";
import { beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { ed25519Signer } from "../../lib/keys/ed25519.ts";
import { runProcess } from "../../lib/testing/run-process.ts";
import { utcDayOf } from "../../lib/utc-day.ts";
import { messageIdHash, type PaymentRecord, recordLength, writeRecord } from "../../protocol/codec/payment-message.ts";
import { commitment, encodePrivatePayload, privateRoot } from "../../protocol/codec/private-payload.ts";
import { messageWith } from "../../protocol/codec/testing/builders.ts";
import { dateAt } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { failWith } from "../../testkit/virtual-time/lying-proxy.ts";
import { cursorOf } from "../delivery/feed-cursor.ts";
import { uuidToBytes } from "../iso20022/uetr.ts";
import { createNettingAccess } from "../netting/books.ts";
import type { Netting } from "../netting/netting.ts";
import { searchPayments } from "../netting/search.ts";
import { WriterTables } from "../netting/tables.ts";
import type { WriterApi } from "../netting/writer-api.ts";
import { BANKS, bankSeed } from "../testing/directory-fixture.ts";
import { writeConfirmation, writeRecall, writeReturn } from "../testing/follow-up-documents.ts";
import { harness } from "../testing/harness.ts";
import { writeHeld } from "../testing/instant-fixtures.ts";
import { uetrAt, writeFile } from "../testing/pacs008-fixtures.ts";

const morning = new Date().setUTCHours(6);
const today = utcDayOf(morning);
const it = harness({
  time: morning,
  euro: { queue: true, confirmInstant: true, openingBalance: 200_000 },
  startsGateway: false,
});
const [payer, stranger, third, payee] = BANKS;

/** Payments 1 and 2 reach Stockholm, 3 reaches Singapore, and 4 is queued. */
beforeEach(async () => {
  await it.start({}, undefined, () => morning);
  const payments = [
    { endToEndId: "INVOICE-7", amount: "1250.00" },
    { amount: "20.00" },
    { amount: "20.00", creditorAgent: third },
    { amount: "9000.00" },
  ];
  await it.submit(writeFile({ payments }));
  await it.settle(morning);
});

const page = async (query: string, bic: string = payer) => (await it.get(`/payments?${query}`, bic)).json();
/** Returns the numbers of the payments that all pages list. */
async function find(query: string, bic?: string, after = ""): Promise<number[]> {
  const { payments, next } = await page(query + after, bic);
  const found = payments.map((one: { uetr: string; paymentId?: string }) =>
    Number((one.paymentId ?? one.uetr).slice(-12)),
  );
  return [...found, ...(next ? await find(query, bic, `&after=${next}`) : [])].sort();
}

test("finds by each reference, and by day, counterparty and amount; a bank sees only its own", async () => {
  const [delivery] = await it.feedOf(payee);
  const expected: [query: string, ofPayer: number[], ofPayee: number[]][] = [
    [`reference=${uetrAt(1).toUpperCase()}`, [1], [1]],
    ["reference=TX-1", [1], [1]],
    ["reference=INVOICE-7", [1], [1]],
    ["reference=I-2", [2], [2]],
    ["reference=FILE-1&limit=1", [1, 2, 3, 4], [1, 2]],
    [`reference=${delivery!.messageId}`, [], [1, 2]],
    [`reference=${uetrAt(4)}`, [4], []],
    ["reference=TX-4", [4], []],
    ["amount=20", [2, 3], [2]],
    ["amount=20&currency=USD", [], []],
    [`date=${today}&counterparty=${third}&amount=20.00`, [3], []],
    [`date=${utcDayOf(morning - 86_400_000)}`, [], []],
    ["direction=received", [], [1, 2]],
  ];
  for (const [query, ...found] of expected)
    expect([await find(query), await find(query, payee), await find(query, stranger)], query).toEqual([...found, []]);
});

test("a malformed query is refused, and a search that cannot be answered is not an empty one", async () => {
  for (const query of ["amount=1,5", "date=2027-02-30", "counterparty=NOBODY", "after=x", "name=Erika"])
    expect((await it.get(`/payments?${query}`)).status, query).toBe(400);
  it.swarm.scriptAll({ getPayment: () => Promise.reject(new Error("down")) });
  expect((await it.get(`/payments?reference=${uetrAt(1)}`)).status).toBe(503);
});

test("says that older payments may be missing once their blocks are gone", async () => {
  await it.swarm.forget(morning);
  await it.restart({}, undefined, () => morning);
  for (const reference of ["INVOICE-7", uetrAt(1)])
    expect(await page(`reference=${reference}`)).toEqual({ payments: [], note: expect.stringContaining("no longer") });
});

test("a page continues where the last one ended, also if a listed payment has ended since", async () => {
  const { payments, next } = await page("limit=1");
  expect(payments).toMatchObject([{ uetr: uetrAt(4), status: "PDNG", date: today }]);
  await it.swarm.decide(it.swarm.pending()[0]!, "cancel");
  await it.settle(morning);
  expect(await find("limit=1", payer, `&after=${next}`)).toEqual([1, 2, 3]);
});

test("payloads that only a silent zone may have are not said to be gone", async () => {
  it.swarm.scriptAll({ getPrivate: failWith("of another zone", Code.NotFound) });
  it.swarm.scripts.set("d", { getPrivate: failWith("down", Code.Unavailable) });
  expect((await it.get("/payments?reference=INVOICE-7")).status).toBe(503);
});

test("a held payment lists the recall that was forwarded", async () => {
  const held = writeHeld({ messageId: "HELD", payments: [{ uetr: uetrAt(5), transactionId: "HELD" }] });
  await it.submit(held.replace(/(?<=<(AccptncDtTm|CreDtTm)>)[^<]+/g, new Date(morning).toISOString()));
  await it.settle(morning);
  await it.post(writeRecall({ uetr: uetrAt(5) }));
  expect((await page(`reference=${uetrAt(5)}`)).payments).toMatchObject([{ followUps: [{ kind: "recall" }] }]);
});

/** New York sends Stockholm a record of 7.00 with a program of its own. */
async function forge(number: number, fields: object, terms: Partial<PaymentRecord> = {}): Promise<void> {
  const written = { version: "pacs.008.001.08", messageId: "OWN", paymentType: "", terms: "", parties: "", ...fields };
  const item = { salt: new Uint8Array(16), content: Buffer.from(JSON.stringify(written)) };
  const record = new Uint8Array(recordLength);
  const money = { debtor: 2, creditor: 6, amount: 700, currency: 978, valueDate: dateAt(morning) };
  writeRecord(record, 0, { uetr: uuidToBytes(uetrAt(number)), ...money, commitment: commitment(item), ...terms });
  const { chain, services } = it.swarm.validator;
  const sender = { institution: 1, chainId: chain.chainId, expiry: morning + 60_000 };
  const header = { ...sender, messageIdHash: messageIdHash(`${number}`), privateRoot: privateRoot([item]) };
  const message = messageWith(header, record, ed25519Signer(bankSeed(stranger)).sign);
  expect(await services.submit(message, encodePrivatePayload([item]), "")).toMatchObject({ kind: "accepted" });
  await it.settle(morning);
}

test("a sender can neither pass a notice off as money, nor hide a payment or have it shown as rejected", async () => {
  await forge(5, { closed: true });
  await forge(6, { reason: { code: "AM04", message: "" } });
  await forge(7, {}, { type: "notice" });
  const [notice, ...paid] = (await page(`counterparty=${stranger}`, payee)).payments;
  expect([notice.type, notice.amount]).toEqual(["camt.056", undefined]);
  expect(paid).toMatchObject([{ status: "ACSC" }, { status: "ACSC" }]);
  expect(await find("amount=7", payee)).toEqual([5, 6]);
});

test("a UETR finds what its id does not lead to: an unchecked return, and with a date each bank's payment", async () => {
  await forge(5, { version: "pacs.004.001.10", statedUetr: uetrAt(9) }, { type: "return" });
  await forge(1, {});
  expect(await find(`reference=${uetrAt(9)}`, payee)).toEqual([5]);
  expect(await find(`reference=${uetrAt(1)}&date=${today}`, payee)).toEqual([1, 1]);
});

/** Has validators forget all blocks and ids so far, which then only the archive has. */
async function archiveAll(): Promise<void> {
  const archived = it.swarm.validator.services.horizon();
  const archive = await it.swarm.startArchive();
  it.swarm.validator.keptFrom = archived.height + 1;
  it.swarm.validator.forgetUpTo(archived);
  await it.swarm.pass(morning + 1_000);
  await it.restart(archive.settings, undefined, () => morning + 1_000);
}

describe.each(["validators", "the archive"])("whatever another bank sends under a payment's UETR, at %s", (source) => {
  const age = () => (source === "validators" ? undefined : archiveAll());
  const sendersOf = async (number: number) =>
    (await page(`reference=${uetrAt(number)}`, payee)).payments.map(({ from }: { from: string }) => from).sort();
  const statusOf = async (number: number) => (await it.get(`/payments/${uetrAt(number)}`, payee)).json();

  test("the first page has every bank's payment, and the status stays that of the first", async () => {
    await forge(5, {});
    await it.post(writeFile({ messageId: "LATER", payments: [{ uetr: uetrAt(5), transactionId: "LATER" }] }));
    await it.post(writeRecall({ uetr: uetrAt(5) }));
    await forge(1, {});
    await age();
    for (const number of [1, 5]) expect(await sendersOf(number)).toEqual([payer, stranger]);
    expect(await statusOf(1)).toMatchObject({ from: payer });
    expect(await statusOf(5)).toMatchObject({ from: stranger, followUps: [] });
  });

  test("a notice does not hide the payment", async () => {
    await forge(1, {}, { type: "notice" });
    await age();
    expect(await sendersOf(1)).toEqual([payer]);
    expect(await statusOf(1)).toMatchObject({ status: "ACSC", from: payer });
  });
});

test("another bank's payment under a UETR does not hide what only the blocks have", async () => {
  await forge(5, { version: "pacs.004.001.10", statedUetr: uetrAt(9) }, { type: "return" });
  await it.post(writeFile({ messageId: "LATER", payments: [{ uetr: uetrAt(9), transactionId: "LATER" }] }));
  expect(await find(`reference=${uetrAt(9)}`, payee)).toEqual([5, 9]);
});

/** Gives the bank a netting writer, where 5 and 6 have settled in the newest block, and 7 to 9 are open. */
async function addNetted(prunedHeight = 0): Promise<WriterTables> {
  const tables = await WriterTables.open(`${it.folder}/writer.db`, 1 << 24);
  onTestFinished(() => tables.database.close());
  for (const number of [5, 6, 7, 8, 9]) {
    const uetr = uetrAt(number);
    const row = {
      uetr,
      journal: "retail/1",
      amount: 100,
      time: morning,
      refs: JSON.stringify({ uetr, currency: 978 }),
    };
    const settled = { ...row, state: "settled", height: it.swarm.height, cycle: 2 } as const;
    await tables.database.run(tables.savePayment(number < 7 ? settled : { ...row, state: "open", height: 0 }));
  }
  const writer: Partial<WriterApi> = {
    search: async (query) => (await searchPayments(tables, [], query)).map((one) => ({ ...one, counterparty: payee })),
    checkIds: async ({ ids }) => ids.map(() => "not-settled"),
    readFeed: async () => ({ entries: [], prunedUntil: `${cursorOf({ height: prunedHeight, position: 0 })}` }),
  };
  const { booksOf } = createNettingAccess({ ofMember: () => writer } as unknown as Netting, it.gateway.scopeOf);
  vi.spyOn(it.gateway.netting, "booksOf").mockImplementation(booksOf);
  return tables;
}

test("pages list each netted payment once, open ones too, and a settled one names its cycle", async () => {
  await addNetted();
  for (const query of ["limit=1", "limit=4", `limit=2&date=${today}`])
    expect(await find(query), query).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9]);
  expect(await page(`reference=${uetrAt(5)}`)).toEqual({
    payments: [expect.objectContaining({ cycle: "retail/2", settlementDate: today })],
  });
});

test("netted payments are found by their cycle, and a refused one by what its document says", async () => {
  const tables = await addNetted();
  const intended = { amount: "33", currency: "EUR", receivers: [third] };
  const refs = JSON.stringify({ uetr: uetrAt(10), currency: 978, refused: { code: "AC01", message: "" }, intended });
  await tables.database.run(["INSERT INTO files (file, closed) VALUES ('NETTED', 1)"]);
  await tables.database.run(
    tables.savePayment({
      uetr: uetrAt(10),
      journal: "retail/1",
      file: "NETTED",
      state: "refused",
      height: 0,
      time: morning,
      refs,
    }),
  );
  expect([await find("reference=retail/2"), await find("reference=retail/3")]).toEqual([[5, 6], []]);
  expect(await find(`amount=33.00&counterparty=${third}`)).toEqual([10]);
  expect(await find("amount=1")).toEqual([5, 6, 7, 8, 9]);
});

test("says that older payments may be missing once the netting writer has dropped some", async () => {
  await addNetted(1);
  expect(await page("reference=OLD")).toEqual({ payments: [], note: expect.stringContaining("no longer") });
});

test.for([
  [0, { status: 404, detail: expect.stringContaining("NOOR") }],
  [1, { payments: [{ resolution: "forwarded" }, { resolution: "forwarded" }] }],
] as const)(
  "the recall of a payment that the writer lacks is forwarded only if that has dropped blocks (%i)",
  async ([pruned, answer]) => {
    await addNetted(pruned);
    const recall = writeRecall([{ uetr: uetrAt(77) }, { endToEndId: "OLD" }], { time: morning });
    const response = await it.post(recall, { "x-institution": payer, accept: "application/json" });
    expect(await response.json()).toMatchObject(answer);
  },
);

test.for([
  [0, 404],
  [1, 410],
] as const)(
  "a confirmation finds a netted payment by its UETR, and knows of dropped blocks (%i)",
  async ([pruned, status]) => {
    const tables = await addNetted(pruned);
    const uetr = uetrAt(10);
    const row = {
      uetr,
      journal: "retail/1",
      amount: 100,
      time: morning,
      refs: JSON.stringify({ uetr, currency: 978 }),
    };
    await tables.database.run(tables.savePayment({ ...row, state: "received", height: it.swarm.height, cycle: 2 }));
    const confirm = (uetr: string) =>
      it.post(writeConfirmation({ uetr }, { time: morning }), { "x-institution": payer });
    expect(await (await confirm(uetr)).text()).toContain("ACSC");
    expect((await confirm(uetrAt(77))).status).toBe(status);
  },
);

async function print(reference: string, bic: string): Promise<string> {
  const cli = new URL("../../cli/main.ts", import.meta.url).pathname;
  const args = ["bank", "payments", reference, "--as", bic, "--gateway", it.base];
  const { stdout, stderr } = await runProcess(process.execPath, [cli, ...args]);
  return stderr + stdout.replaceAll(today, "2027-01-08");
}

test("another bank's reference adds no row to the command's table", async () => {
  await forge(5, { transactionId: "TX\nforged" });
  expect(await print(uetrAt(5), payee)).toContain("TX forged");
});

test("the command prints a payment with its history", async () => {
  await it.post(writeRecall({ uetr: uetrAt(1) }));
  await it.post(writeReturn({ uetr: uetrAt(1), amount: "250.00", reason: "FOCR" }), { "x-institution": payee });
  expect(await print("INVOICE-7", payer)).toMatchInlineSnapshot(`
    "date        message        counterparty          amount  status    reference  UETR                                  details
    2027-01-08  pacs.008       to QSWDSESSXXX  1,250.00 EUR  ACSC      TX-1       7d3c5a10-0000-4000-8000-000000000001  Erika Mustermann DE89370400440532013000 → Astrid & Co SE4550000000058398257466: Invoice 7
    2027-01-08    recall DUPL                                returned
    2027-01-08    return FOCR                    250.00 EUR  ACSC
    "
  `);
});
