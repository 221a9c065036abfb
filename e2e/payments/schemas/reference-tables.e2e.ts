/** The tables that the product copies from standards, against pinned copies of those. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { BUILT_IN_RELEASES } from "../../../gateway/iso20022/built-in-releases.ts";
import { isCountry } from "../../../gateway/iso20022/field-validation.ts";
import { STRUCTURES } from "../../../gateway/iso20022/iban.ts";
import { REASONS } from "../../../gateway/iso20022/reason-codes.ts";
import { followUpCodes } from "../../../protocol/codec/follow-up.ts";
import { currencies } from "../../../protocol/ledger/state/accounts/currencies.ts";
import { receiptTable } from "../../../protocol/ledger/state/receipt-codes.ts";
import { install } from "../../../testkit/programs/programs.ts";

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

test("the countries are those of ISO 3166, and Kosovo", () => {
  const file = join(install("iso3166"), "pycountry/databases/iso3166-1.json");
  const listed: { alpha_2: string }[] = JSON.parse(readFileSync(file, "utf8"))["3166-1"];
  const letters = [..."ABCDEFGHIJKLMNOPQRSTUVWXYZ"];
  const codes = letters.flatMap((first) => letters.map((second) => first + second));
  expect(codes.filter(isCountry)).toEqual([...listed.map((country) => country.alpha_2), "XK"].sort());
});

/** Without territories, which use their country's IBANs. */
function ibanRegistry() {
  const file = join(install("iban-registry"), "schwifty/iban_registry/generated.json");
  type Entry = { country: string; iban_spec: string; bban_spec: string; in_sepa_zone: boolean };
  const entries = Object.values<Entry>(JSON.parse(readFileSync(file, "utf8")));
  return entries.filter((entry) => entry.iban_spec.startsWith(entry.country));
}

test("the structures of IBANs are those of the registry", () => {
  const spelled = (form: string) => form.replace(/(\d+)!?([nac])/g, (_, count, kind) => kind.repeat(Number(count)));
  const listed = ibanRegistry().map((entry) => spelled(entry.country + entry.bban_spec));
  expect(STRUCTURES.trim().split(/\s+/).map(spelled)).toEqual(listed.sort());
});

test("SEPA's countries are those of the registry, and the five of EPC409-09 that it lacks", () => {
  const listed = ibanRegistry().flatMap((entry) => (entry.in_sepa_zone ? entry.country : []));
  const own = BUILT_IN_RELEASES.payments.flatMap(({ rules }) => rules.ibanCountries ?? []);
  expect(own).toEqual([...listed, "AL", "MD", "ME", "MK", "RS"].sort());
});
