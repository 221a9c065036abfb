/** `GET /payments`, and `swarm payments` on top of it. */
import { beforeEach, expect, test } from "vitest";
import { runProcess } from "../../lib/testing/run-process.ts";
import { utcDayOf } from "../../lib/utc-day.ts";
import { BANKS } from "../testing/directory-fixture.ts";
import { writeRecall, writeReturn } from "../testing/follow-up-documents.ts";
import { harness } from "../testing/harness.ts";
import { uetrAt, writeFile } from "../testing/pacs008-fixtures.ts";

const morning = new Date().setUTCHours(6);
const today = utcDayOf(morning);
const it = harness({ time: morning, euro: { queue: true, openingBalance: 200_000 }, startsGateway: false });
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
  await it.post(writeFile({ payments }));
  await it.settle(morning);
});

const page = async (query: string, bic: string = payer) => (await it.get(`/payments?${query}`, bic)).json();
/** Returns the numbers of the payments that all pages list. */
async function find(query: string, bic?: string, after = ""): Promise<number[]> {
  const { payments, next } = await page(query + after, bic);
  const found = payments.map(({ uetr }: { uetr: string }) => Number(uetr.slice(-12)));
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
  await it.restart({ dataDir: `${it.folder}/empty` }, undefined, () => morning);
  for (const reference of ["INVOICE-7", uetrAt(1)])
    expect(await page(`reference=${reference}`)).toEqual({ payments: [], note: expect.stringContaining("no longer") });
});

test("the command prints a payment with its history", async () => {
  await it.post(writeRecall({ uetr: uetrAt(1) }));
  await it.post(writeReturn({ uetr: uetrAt(1), amount: "250.00", reason: "FOCR" }), { "x-institution": payee });
  const cli = new URL("../../cli/main.ts", import.meta.url).pathname;
  const { stdout, stderr } = await runProcess(process.execPath, [
    cli,
    "payments",
    "INVOICE-7",
    "--as",
    payer,
    "--gateway",
    it.base,
  ]);
  expect(stderr + stdout.replaceAll(today, "2027-01-08")).toMatchInlineSnapshot(`
    "date        message        counterparty          amount  status  reference  UETR
    2027-01-08  pacs.008       to QSWDSESSXXX  1,250.00 EUR  ACSC    TX-1       7d3c5a10-0000-4000-8000-000000000001
    2027-01-08    recall DUPL                                ACSC
    2027-01-08    return FOCR                    250.00 EUR  ACSC
    "
  `);
});
