/** Which payments and files are duplicates of earlier ones, and which only resemble them. */
import { join } from "node:path";
import { expect, test } from "vitest";
import { asSender, harness, until } from "../testing/harness.ts";
import { type TestPayment, uetrAt, writeFile } from "../testing/pacs008-fixtures.ts";

const it = harness();

test("two banks behind one sender are both paid, once, though their payments have one TxId and no UETR", async () => {
  const [date, now] = ["2027-02-01", Date.UTC(2027, 1, 1, 12)];
  const restart = (dataDir: string) => it.restart({ dataDir: join(it.folder, dataDir) }, undefined, () => now);
  const send = async (messageId: string, payments: readonly TestPayment[], version: number) => {
    const file = payments.map((payment) => ({ ...payment, transactionId: "4711", date }));
    return (await it.post(writeFile({ messageId, version, payments: file }))).text();
  };
  await restart("data");
  const banks = [{ debtorAgent: "KLNBDE33XXX" }, { debtorAgent: "QSWFCHZZXXX" }];
  await send("FILE-1", banks, 2);
  await it.settle(undefined, now);
  expect(await it.statusOf()).toMatchObject({ payments: [{ status: "ACSC" }, { status: "ACSC" }] });
  await send("FILE-2", banks, 2);
  await it.settle(undefined, now);
  const repeated = { reason: { code: "DU03" } };
  expect(await it.statusOf("FILE-2")).toMatchObject({ payments: [repeated, repeated] });

  // Another gateway knows them from the chain.
  await restart("other");
  await until(() => it.settledHeight() === 2);
  expect(await send("FILE-3", [{ debtorAgent: "KLNBDE33", uetr: uetrAt(3) }], 8)).toContain("<Cd>DU03</Cd>");
  expect(await send("FILE-4", [{ uetr: uetrAt(4) }], 8)).toContain("<GrpSts>ACTC</GrpSts>");
});

test("a payment that was rejected without a UETR is made without one, and a retry that adds one is informed", async () => {
  const send = async (messageId: string, uetr: string | undefined) => {
    const headers = { ...asSender, accept: "application/json" };
    return (await it.post(writeFile({ messageId, payments: [{ uetr }] }), headers)).json();
  };
  await send("FILE-1", undefined);
  await it.settle(() => 9);
  const message = expect.stringContaining("if it was rejected, send it without one again");
  expect(await send("FILE-2", uetrAt(1))).toMatchObject({ payments: [{ reason: { code: "DU03", message } }] });
  await send("FILE-3", undefined);
  await it.settle();
  expect(await it.statusOf("FILE-3")).toMatchObject({ status: "ACSC" });
});

test.each<[string, TestPayment, TestPayment]>([
  ["date", { date: "2026-01-02" }, { date: "2026-01-03" }],
  ["debtor's agent", { debtorAgent: "QSWBUS33XXX" }, { debtorAgent: "QSWCSGSGXXX" }],
])("a file in which a payment's wrong %s was corrected does not get the old refusal again", async (_, wrong, other) => {
  const send = async (payment: TestPayment) =>
    (await it.post(writeFile({ payments: [{}, payment] }).replace(/<InstgAgt>.*<\/InstgAgt>/, ""))).text();
  const first = await send(wrong);
  expect(first).toContain("<GrpSts>PART</GrpSts>");
  expect(await send({})).toContain("<Cd>DU01</Cd>");
  // What is still wrong was not corrected.
  expect(await send(other)).toBe(first);
});
