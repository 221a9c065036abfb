import { expect, test } from "vitest";
import type { SomeControls } from "../../protocol/ledger/state/institutions/controls.ts";
import { findDue, findWeakened, leastTrailBytes, nothingDue } from "./retention.ts";

const [frankfurt, newYork] = ["QSWADEFFXXX", "QSWBUS33XXX"];
const since = Date.parse("2026-01-01");
const now = Date.parse("2026-03-31T12:00Z");
const short = { retentionDays: 30, personalDataDays: 10, trailGigabytes: 3 };
const banks = (ofFrankfurt: object, ofNewYork: SomeControls = {}) => [
  { bic: frankfurt, controls: { ...short, ...ofFrankfurt } },
  { bic: newYork, controls: { ...short, ...ofNewYork } },
];

test("personal data expires by bank, and blocks when no bank needs them or their personal data", () => {
  expect(findDue(banks({}, { retentionDays: 40 }), now, since).blocksBefore).toBe(Date.parse("2026-02-19"));
  expect(findDue(banks({ erasures: ["2026-03-30", "2026-03-31"] }, { personalDataDays: 59 }), now, since)).toEqual({
    expiredBefore: { [frankfurt]: "2026-03-21", [newYork]: "2026-01-31" },
    erasures: [`2026-03-30/${frankfurt}`],
    blocksBefore: Date.parse("2026-01-31"),
  });
});

test.each([
  ["a legal hold", { legalHold: "case 7" }],
  ["a control that this release does not know", { courtOrder: "case 7" }],
])("%s keeps the bank's personal data, and all blocks and trails", (_, hold) => {
  const held = banks({ ...hold, erasures: ["2026-03-30"] });
  expect(findDue(held, now, since)).toEqual({ ...nothingDue, expiredBefore: { [newYork]: "2026-03-21" } });
  expect(leastTrailBytes(held)).toBe(Number.POSITIVE_INFINITY);
});

test("a hold of governance also keeps what other banks have sent, which the held bank may have received", () => {
  expect(findDue(banks({ governedHold: "case 7" }), now, since)).toEqual(nothingDue);
});

test("nothing is due without banks, nor by default for five years", () => {
  for (const each of [[], [{ bic: frankfurt }]]) {
    expect(findDue(each, now, since)).toEqual(nothingDue);
    expect(leastTrailBytes(each)).toBe(Number.POSITIVE_INFINITY);
  }
  expect(leastTrailBytes(banks({ trailGigabytes: 5 }))).toBe(5e9);
});

test("only a control of records that has become weaker is named", () => {
  expect(findWeakened(banks({ approveEntries: true }), banks({ retentionDays: 31 }))).toBe("");
  expect(findWeakened(banks({}, { retentionDays: 31 }), banks({}))).toBe(`retentionDays of ${newYork}`);
  expect(findWeakened(banks({}), banks({ erasures: ["2026-01-01"] }))).toBe(`erasures of ${frankfurt}`);
});
