import { expect, test } from "vitest";
import { encodeHeader } from "../../codec/block.ts";
import { anchoringBlock, emptyBlock } from "../../codec/testing/samples.ts";
import { createAccounts } from "../../ledger/state/accounts/accounts.ts";
import type { ChainState } from "../../ledger/state/chain-state.ts";
import { renderSignedDay } from "./signed-day-html.ts";
import { buildDailySnapshot, collectTrailHeads, type DailySnapshot } from "./snapshot.ts";

const { header } = anchoringBlock;
const trail = header.trail!;
const hex = (...headers: (typeof header)[]) => headers.map((each) => Buffer.from(encodeHeader(each)).toString("hex"));
const members = ["ann", "bob", "<eve>"].map((seat) => ({ seat, region: "eu-west", power: 1, zones: ["EU"] }));
const day: DailySnapshot = {
  chainId: header.chainId,
  day: "2026-12-24",
  height: 7,
  time: header.time,
  stateRoot: header.root,
  settledPayments: 12,
  totals: [{ currency: "EUR", balance: 1_234_567 }],
  institutions: [{ bic: "QSWADEFFXXX", suspended: true, accounts: [{ currency: "EUR", balance: 1 }] }],
  epoch: header.epoch,
  members,
  blocks: { final: 86_000, viewsWithout: 31, longestPause: 4_200 },
  limits: [{ bic: "QSWADEFFXXX", currency: "EUR", of: "day", limit: 1_000, used: 970 }],
  offenders: [],
  degradedRegions: [],
  finality: {
    headers: hex({ ...header, trail: { ...trail, size: 5 } }, header, emptyBlock.header),
  },
};

test("a daily snapshot has each leader's trail head from its newest block", () => {
  expect(collectTrailHeads(day)).toEqual([{ seat: "<eve>", size: trail.size, root: trail.root }]);
});

test("the HTML document has every total and escapes names", () => {
  const money = (minor: number | bigint, currency: string) => `${Number(minor) / 100} ${currency}`;
  const totals = [{ currency: "EUR", payments: 3, paid: "99" }];
  const governance = [{ height: 2, time: day.time, action: "<eve>" }];
  const report = { ...day, hasEnded: true, totals, accounts: [], zones: [], governance, snapshot: day };
  const page = renderSignedDay({ day: report, signedAt: "2026-12-25T08:00:00Z", digest: "ab", money });
  const own = ["<dd>31</dd>", "<dd>4.2 s</dd>", "9.7 EUR", "<td>3</td><td>0.99 EUR</td>"];
  for (const text of [...own, "12345.67 EUR", "&lt;eve&gt;", `<td>${trail.root}</td>`, "<dd>QSWADEFFXXX</dd>"])
    expect(page).toContain(text);
  expect(page).not.toContain("<eve>");
});

test("a day lists accounts that used nine tenths of a limit, also after its business day has closed", () => {
  const time = Date.UTC(2026, 11, 24, 12);
  const day = time / 86_400_000 - 0.5;
  const account = (fields: object) => ({
    ...{ institution: 0, currency: 978, balance: 0, debitCap: 1_000, perPaymentLimit: 10, perDayLimit: 100 },
    ...{ day, dayTotal: 0, dayDelegated: 0, ...fields },
  });
  const accounts = createAccounts([
    account({ dayTotal: 89, balance: -899 }),
    account({ dayTotal: 90, balance: -900 }),
    account({ dayTotal: 100, day: day - 1 }),
    account({ dayTotal: 1e9, perDayLimit: Number.POSITIVE_INFINITY, debitCap: 0 }),
  ]);
  const set = { epoch: 0, members: [], offenders: [] };
  const institutions = [{ bic: "QSWADEFFXXX", suspended: false }];
  const calendars = { EUR: { closed: [{ date: 2026_12_24, closesAt: time - 1, height: 1 }] } };
  const state = { chainId: "", institutions, settledPayments: 0, calendars, set, coverage: { degraded: [] } };
  const head = { height: 1, time, stateRoot: "" };
  const finality = { headers: [], finalization: "", handovers: [] };
  const { limits } = buildDailySnapshot({ state: state as unknown as ChainState, accounts }, head, finality);
  const bank = { bic: "QSWADEFFXXX", currency: "EUR" };
  expect(limits).toEqual([
    { ...bank, of: "day", limit: 100, used: 90 },
    { ...bank, of: "debt", limit: 1_000, used: 900 },
  ]);
});
