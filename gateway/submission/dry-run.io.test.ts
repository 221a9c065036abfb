/** Dry runs predict a file's outcome without executing it. */
import { expect, test } from "vitest";
import { unfunded } from "../../testkit/virtual-time/stepped-swarm.ts";
import { asSender, harness } from "../testing/harness.ts";
import { type TestFile, uetrAt, writeFile } from "../testing/pacs008-fixtures.ts";

const it = harness();

const inJson = { ...asSender, accept: "application/json" };
const postDryRun = (file: TestFile, headers: Record<string, string> = inJson, query = "?dry-run") =>
  it.post(writeFile(file), headers, query);
/** Sets the bank's balance; by default it covers everything. */
const setBalance = (amount: bigint, more: object = {}) => {
  const accounts = [{ index: 0, currency: "EUR", balance: amount, ...more }];
  it.swarm.scriptAll({ getAccounts: () => ({ time: 0n, accounts }) });
};

test("a dry run gives the same verdicts as a submission, and executes nothing", async () => {
  setBalance(1_000_000n);
  const file = { payments: [{}, { debtorIban: "DE00370400440532013000" }, { creditorAgent: "DEUTDEFFXXX" }] };
  const dryRun = await postDryRun(file);
  expect(dryRun.status).toBe(200);
  expect([dryRun.headers.get("location"), dryRun.headers.get("x-message-id")]).toEqual([null, null]);
  const seen = await dryRun.json();
  expect(it.swarm.submissions).toEqual([]);
  expect((await it.get("/messages/FILE-1")).status).toBe(404);
  expect(await it.metrics()).not.toMatch(/gateway_(files|payments|refusals)_total\{[^}]*\} [1-9]/);

  const answer = await it.post(writeFile(file), inJson);
  const {
    status,
    payments: [paid, ...refused],
  } = await answer.json();
  const { settlementDate: _, ...references } = paid;
  expect([seen.status, seen.payments]).toEqual([status, [{ ...references, status: "ACTC" }, ...refused]]);
  expect(seen).toMatchObject({
    payments: [{ status: "ACTC" }, { reason: { code: "AC01" } }, { reason: { code: "CNOR" } }],
  });
});

test("payments that the ledger would reject now are reported with their reasons", async () => {
  setBalance(25_000n, { perPaymentLimit: 15_000n });
  const payments = [{}, { amount: "200.00" }, { amount: "140.00" }, { amount: "20.00" }, { amount: "40.00" }];
  const answer = await postDryRun({ payments });
  expect(answer.status).toBe(200);
  expect(await answer.json()).toMatchObject({
    status: "PART",
    payments: [
      { status: "ACTC" },
      { status: "RJCT", reason: { code: "AM14" } },
      { status: "ACTC" },
      { status: "RJCT", reason: { code: "AM04" } },
      { status: "RJCT", reason: { code: "AM04" } },
    ],
  });
  const all = await postDryRun({ payments }, { ...inJson, "x-atomicity": "message" });
  expect(all.status).toBe(422);
  expect(await all.json()).toMatchObject({
    payments: ["ED05", "AM14", "ED05", "AM04", "AM04"].map((code) => ({ reason: { code } })),
  });
});

test("a previously submitted payment is a duplicate, unless it did not settle", async () => {
  setBalance(1_000_000n);
  await it.post(writeFile({ payments: [{}, unfunded] }));
  const again = { messageId: "FILE-2", payments: [{}, {}, { uetr: uetrAt(3) }] };
  await it.settle();
  expect(await (await postDryRun(again)).json()).toMatchObject({
    payments: [{ reason: { code: "DU03" } }, { status: "ACTC" }, { status: "ACTC" }],
  });
});

test("a previously submitted file gets its first response, also from another gateway", async () => {
  setBalance(1_000_000n);
  const first = await (await it.post(writeFile())).text();
  const again = await postDryRun({}, asSender);
  expect([again.status, again.headers.get("x-repeated"), await again.text()]).toEqual([200, "true", first]);
  await it.settle();
  const other = await postDryRun({ payments: [{ amount: "1.00" }] });
  expect(await other.json()).toMatchObject({ reasons: [{ code: "DU01" }] });

  await it.restart();
  const elsewhere = await postDryRun({});
  expect([elsewhere.headers.get("x-repeated"), await elsewhere.json()]).toMatchObject(["true", { status: "ACSC" }]);
  expect(await (await postDryRun({ payments: [{ amount: "1.00" }] })).json()).toMatchObject({
    reasons: [{ code: "DU01" }],
  });
});

test("a misspelt dry-run parameter executes nothing", async () => {
  for (const query of ["?dryrun", "?dry-run=yes", "?dry-run&x=1", "?dry-run=0"]) {
    const answer = await postDryRun({}, asSender, query);
    expect(answer.status).toBe(400);
    expect(await answer.json()).toMatchObject({ detail: expect.stringContaining("nothing was executed") });
  }
  expect(it.swarm.submissions).toEqual([]);
});
