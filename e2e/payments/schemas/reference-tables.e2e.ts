/** The tables that the product copies from standards, against pinned copies of those. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { BUILT_IN_RELEASES } from "../../../gateway/iso20022/built-in-releases.ts";
import { REASONS } from "../../../gateway/iso20022/reason-codes.ts";
import { followUpCodes } from "../../../protocol/codec/follow-up.ts";
import { currencies } from "../../../protocol/ledger/accounts/currencies.ts";
import { receiptTable } from "../../../protocol/ledger/payments/receipt-codes.ts";
import { install } from "../../../testkit/programs.ts";

function codeSet(name: string): ReadonlySet<string> {
  const file = join(install("external-code-sets"), "pain001/corpus/data/external_codes/2Q2026_v3.json");
  return new Set(JSON.parse(readFileSync(file, "utf8")).definitions[name].enum);
}

test("every reason that a report can have is one of ExternalStatusReason1Code", () => {
  const ofProfiles = BUILT_IN_RELEASES.profiles.flatMap(({ rules }) => rules.reasonCodes ?? []);
  const used = new Set([
    ...Object.keys(REASONS),
    ...receiptTable.map(({ reason }) => reason).filter(Boolean),
    ...ofProfiles.map(({ code }) => code),
  ]);
  expect(used.size).toBeGreaterThan(60);
  expect([...used.difference(codeSet("ExternalStatusReason1Code"))]).toEqual([]);
});

test("a record can name every reason of a return and of a cancellation", () => {
  const listed = codeSet("ExternalReturnReason1Code").union(codeSet("ExternalCancellationReason1Code"));
  expect([...listed.difference(new Set(followUpCodes))]).toEqual([]);
  expect(new Set(followUpCodes).size).toBe(followUpCodes.length);
});

test("the currencies are those of ISO 4217's list one that have a minor unit", () => {
  const list = readFileSync(join(install("iso4217"), "iso4217/table.xml"), "utf8");
  const entries = list.matchAll(/<Ccy>(\w+)<\/Ccy>\s*<CcyNbr>(\d+)<\/CcyNbr>\s*<CcyMnrUnts>(\d)</g);
  const listed = new Set(Array.from(entries, ([, code, numeric, digits]) => `${code} ${Number(numeric)} ${digits}`));
  expect(currencies.map(({ code, numeric, digits }) => `${code} ${numeric} ${digits}`)).toEqual([...listed].sort());
});
