import { expect, test } from "vitest";
import { reconcile } from "./checks.ts";
import { readStatement } from "./reader.ts";

const signed = (amount: string) =>
  `<Amt Ccy="EUR">${amount.replace("-", "")}</Amt><CdtDbtInd>${amount.startsWith("-") ? "DBIT" : "CRDT"}</CdtDbtInd>`;

/** `entries`: amounts by their numbers, as "7:-1.00". */
function write(number: number, opening: string, entries: readonly string[], closing: string): string {
  const balances = [opening, closing].map((amount) => `<Bal>${signed(amount)}<Dt><Dt>2027-01-08</Dt></Dt></Bal>`);
  const booked = entries.map((entry) => {
    const [reference, amount = ""] = entry.split(":");
    // The amount in the details, and a customer's imitation of an entry, must not count.
    const details = `<NtryDtls><TxDtls>${signed("9.99")}<RmtInf><Ustrd>&lt;/Ntry&gt;</Ustrd></RmtInf></TxDtls></NtryDtls>`;
    return `<Ntry><NtryRef>${reference}</NtryRef>${signed(amount)}${details}</Ntry>`;
  });
  const body = `<ElctrncSeqNb>${number}</ElctrncSeqNb>${balances.join("")}${booked.join("\n")}`;
  return `<Document><BkToCstmrStmt><Stmt>${body}</Stmt></BkToCstmrStmt></Document>`;
}

async function* inPieces(xml: string) {
  for (let at = 0; at < xml.length; at += 7) yield xml.slice(at, at + 7);
}

const read = (xml: string, offset = 0, limit = 0) => readStatement(inPieces(xml), offset, limit);
const friday = write(4, "0.00", ["6:0.10"], "0.10");

test.each([
  ["is right", write(5, "0.10", ["7:0.20", "ab-1:-5.00", "8:1.00"], "-3.70"), "ok ok ok"],
  ["is a cent off", write(5, "0.10", ["7:0.20"], "0.31"), "failed ok ok"],
  ["lacks two entries that cancel out", write(5, "0.10", ["7:0.20", "10:1.00"], "1.30"), "ok failed ok"],
  ["has an entry twice", write(5, "0.10", ["7:0.20", "7:0.20"], "0.50"), "ok failed ok"],
  ["has an entry without a number", write(5, "0.10", [":0.20"], "0.30"), "ok failed failed"],
  ["lacks its first entry", write(5, "0.10", ["8:0.20"], "0.30"), "ok ok failed"],
  ["opens with another balance", write(5, "0.11", [], "0.11"), "ok ok failed"],
  ["follows a missing statement", write(6, "0.10", [], "0.10"), "ok ok failed"],
])("a statement that %s", async (_, xml, expected) => {
  const checks = reconcile(await read(xml), await read(friday));
  expect(checks.map(({ result }) => result).join(" ")).toBe(expected);
});

test("without the statement before it, only the first one counts as continuous", async () => {
  expect(reconcile(await read(friday), "It is erased.")[2]).toEqual({ result: "unknown", text: "It is erased." });
  expect(reconcile(await read(write(1, "0", [], "0")), "")[2]?.result).toBe("ok");
});

test("one page of entries is kept, with running balances, and all are summed", async () => {
  const statement = await read(write(1, "-1.00", ["1:2.00", "2:-0.50", "3:4.00"], "4.50"), 1, 1);
  expect(statement).toMatchObject({ count: 3, credits: "6.00", debits: "0.50" });
  expect(statement.entries).toMatchObject([{ number: "2", amount: "-0.50", balance: "0.50", remark: "</Ntry>" }]);
});

test("a statement that is cut off is not reconciled", async () => {
  await expect(read(friday.slice(0, friday.indexOf("</Stmt>")))).rejects.toThrow();
});
