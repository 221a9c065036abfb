import { describe, expect, test } from "vitest";
import type { PaymentMessage } from "../../codec/payment-message.ts";
import type { Verdict } from "../../codec/record-types.ts";
import { maxBalance } from "../state/accounts/accounts.ts";
import type { GenesisDocument } from "../state/genesis.ts";
import type { ActionDocument } from "../state/governance/action.ts";
import { receiptOf } from "../state/receipt-codes.ts";
import { batchOf, bundle, delegate, message, type PaymentFields, signAction, testChain } from "../testing/chain.ts";
import { banksAt, bicOf, LinkedChains } from "../testing/linked-chains.ts";
import { decisionOn, orderOf } from "../testing/pending-samples.ts";
import type { ExecutedBlock } from "../types.ts";
import { maxOpenRequests, maxRequestMs } from "./funding.ts";

/** Each has one account, whose index is its own. */
const [bank, other, funder] = [0, 1, 2];
const type = "liquidity-transfer";
const funding = (amount: number, to = bank) => ({ type, debtor: funder, creditor: to, amount }) as const;
const defunding = (amount: number) => ({ type, debtor: bank, creditor: funder, amount }) as const;
const euro = (owner: number) => ({ institution: bicOf(owner), currency: "EUR" });

/** The banks have 100 and may overdraw by 50. The funder has nothing, and a limit of 1,000. */
function genesisOf(homes = ["hub", "hub", "hub"], limits = {}): Partial<GenesisDocument> {
  const delegation = { key: delegate, decides: true, limits: [{ currency: "EUR", perPaymentLimit: 10_000 }] };
  return {
    institutions: banksAt(homes, 0).institutions!.map((each) => ({ ...each, delegate: delegation })),
    accounts: [
      ...[bank, other].map((each) => ({ ...euro(each), openingBalance: 100, debitCap: 50 })),
      { ...euro(funder), openingBalance: 0, debitCap: 1_000, funding: true, ...limits },
    ],
  };
}

let sent = 0;
const nameOf = (code: number) => receiptOf(code)!.name;
const resultsOf = ({ messages, resolutions }: ExecutedBlock) =>
  [...messages.flatMap(({ codes }) => [...codes]), ...resolutions.map(({ code }) => code)].map(nameOf).join(" ");
const told = ({ notifications }: ExecutedBlock) =>
  notifications.map(({ kind, institution, amount }) => `${kind} ${institution} ${amount}`);

function open(limits = {}) {
  const chain = testChain(genesisOf(undefined, limits));
  const expiry = () => (chain.blocks.at(-1)?.header ?? chain.genesis).time + 600_000;
  function send(institution: number, records: readonly Partial<PaymentFields>[], atomic = false) {
    const payments = records.map((record) => ({ id: ++sent, ...record }));
    const signed = message(chain, `m${++sent}`, payments, { institution, atomic, expiry: expiry() });
    const block = chain.execute([batchOf(signed)]);
    return { signed, block, results: resultsOf(block) };
  }
  return {
    chain,
    send,
    ask: (record: Partial<PaymentFields>, by = bank) => send(by, [record]),
    decide: ({ signed }: { signed: PaymentMessage }, verdict: Verdict, by = funder) =>
      send(by, [decisionOn(signed, 0, verdict)]),
    delegated: (institution: number, record: PaymentFields) =>
      resultsOf(chain.execute([batchOf(bundle(chain, [{ ...record, message: `m${++sent}`, institution }]))])),
    govern: (...actions: ActionDocument[]) =>
      chain.execute([], { governance: actions.map((action) => signAction(chain, action)) }),
    balances: () => [...chain.ledger.accounts.columns.balance.subarray(0, 3)],
    held: () => [...chain.ledger.accounts.columns.held.subarray(0, 3)],
  };
}

test("a defunding leaves what its bank has reserved", () => {
  const it = open();
  it.ask(orderOf({ changes: { urgentReservation: 90 }, createdAt: it.chain.genesis.time }));
  expect([61, 60].map((amount) => it.ask(defunding(amount)).results)).toEqual(["funds-reserved", "awaits-funder"]);
});

test("a defunding is no payment, so the bank's limits do not stop it", () => {
  const it = open();
  const earlier = it.ask(defunding(51));
  it.govern({ kind: "relimit", ...euro(bank), perPaymentLimit: 5, perDayLimit: 5 });
  const results = [earlier, it.ask(defunding(40))].map((request) => it.decide(request, "accept").results);
  expect(results).toEqual(["applied settled", "applied settled"]);
});

test("a funding moves nothing until its funder confirms, and then both are notified", () => {
  const it = open();
  const request = it.ask(funding(600));
  expect([request.results, told(request.block)]).toEqual(["awaits-funder", ["funding-request 2 -600"]]);
  expect([it.balances(), it.held()]).toEqual([
    [100, 100, 0],
    [0, 0, 0],
  ]);
  for (const by of [bank, other]) expect(it.decide(request, "accept", by).results).toBe("not-the-owner");
  it.chain.reopen();
  const { results, block } = it.decide(request, "accept");
  expect([results, told(block)]).toEqual(["applied settled", ["booking 2 -600", "booking 0 600"]]);
  expect(it.decide(request, "accept").results).toBe("not-pending");
  expect(it.balances()).toEqual([700, 100, -600]);
});

test("a defunding holds the bank's money, also across a snapshot, and never uses its debit cap", () => {
  const it = open();
  expect(it.ask(defunding(101)).results).toBe("insufficient-funds");
  const request = it.ask(defunding(80));
  it.chain.reopen();
  expect(it.held()).toEqual([80, 0, 0]);
  expect(it.ask(defunding(21)).results).toBe("insufficient-funds");
  expect(it.ask({ creditor: other, amount: 71 }).results).toBe("insufficient-funds");
  expect(it.decide(request, "accept").results).toBe("applied settled");
  expect([it.balances(), it.held()]).toEqual([
    [20, 100, 80],
    [0, 0, 0],
  ]);
});

test.each([
  ["refused", "reject", funder, "applied refused-by-funder"],
  ["cancelled", "cancel", bank, "applied cancelled"],
] as const)("a request that is %s frees its money, and is no booking", (_, verdict, by, results) => {
  const it = open();
  const ended = it.decide(it.ask(defunding(80)), verdict, by);
  expect([ended.results, told(ended.block), it.held()[bank]]).toEqual([results, [], 0]);
});

test("a request outlasts the close of the day, and expires after a day", () => {
  const it = open();
  it.ask(defunding(80));
  expect(resultsOf(it.chain.execute([], {}, { minutes: maxRequestMs / 60_000 - 1 }))).toBe("");
  expect([resultsOf(it.chain.execute([])), it.held()[bank]]).toEqual(["request-expired", 0]);
});

test.each([
  ["debit cap", {}, 401],
  ["limit for a payment", { perPaymentLimit: 600, debitCap: 9_000 }, 601],
  ["limit for a day", { perDayLimit: 1_000, debitCap: 9_000 }, 401],
])("the funder's %s holds over all banks, and asking uses none of it", (_, limits, tooMuch) => {
  const it = open(limits);
  const requests = [it.ask(funding(600)), it.ask(funding(tooMuch, other), other), it.ask(funding(400, other), other)];
  const results = requests.map((request) => it.decide(request, "accept").results);
  expect(results).toEqual(["applied settled", "applied funder-limit", "applied settled"]);
  expect(it.balances()).toEqual([700, 500, -1_000]);
});

test("a confirmation cannot take the funder's sum for the day beyond what its leaf can hold", () => {
  const it = open();
  const request = it.ask(funding(5));
  // A payment to the same account needs no funds, and counts for the day.
  expect(it.ask({ debtor: funder, creditor: funder, amount: maxBalance }, funder).results).toBe("settled");
  const { results } = it.decide(request, "accept");
  it.chain.reopen();
  expect(results).toBe("applied amount-too-large");
});

test.each([
  ["pay from the funder's account", { ...funding(1), type: "institution-transfer" }, "not-the-owner"],
  ["ask for another bank", funding(1, other), "not-allowed"],
  ["ask a bank that is no funder", { ...funding(1), debtor: other }, "not-the-owner"],
  ["defund to a bank that is no funder", { ...defunding(1), creditor: other }, "not-allowed"],
  ["move the funder's money within its account", funding(1, funder), "not-allowed"],
] as const)("a bank cannot %s", (_, record, result) => {
  expect(open().ask(record).results).toBe(result);
});

test("an all-or-none message cannot wait for a funder", () => {
  expect(open().send(bank, [funding(1)], true).results).toBe("not-allowed");
});

test("a delegate can neither ask nor confirm, but can refuse", () => {
  const it = open();
  for (const record of [funding(1), defunding(1)])
    expect(it.delegated(bank, { id: ++sent, ...record })).toBe("delegate-limit");
  const { signed } = it.ask(funding(1));
  expect(it.delegated(funder, decisionOn(signed, 0, "accept"))).toBe("delegate-limit");
  expect(it.delegated(funder, decisionOn(signed, 0, "reject"))).toBe("applied refused-by-funder");
});

test("a bank's open requests are bounded, and use its own share", () => {
  const it = open();
  const flood = it.send(bank, Array(maxOpenRequests + 1).fill(funding(1)));
  expect(flood.results).toBe(`${"awaits-funder ".repeat(maxOpenRequests)}too-many-requests`);
  const useOf = (owner: number) => it.chain.ledger.shareUse(owner)!.used;
  expect([useOf(bank).waiting, useOf(funder).waiting]).toEqual([maxOpenRequests, 0]);
  expect(it.ask(funding(1, other), other).results).toBe("awaits-funder");
  it.decide(flood, "reject");
  expect(useOf(funder).ids).toBe(0);
  expect(it.ask(funding(1)).results).toBe("awaits-funder");
});

test("the funder hears of an entry only once the bank's second person has released it", () => {
  const it = open();
  const entry = it.ask({ ...funding(5), review: true });
  expect([entry.results, told(entry.block)]).toEqual(["under-review", []]);
  expect(it.decide(entry, "accept").results).toBe("not-the-owner");
  expect(told(it.decide(entry, "accept", bank).block)).toEqual(["funding-request 2 -5"]);
  expect(it.decide(entry, "accept", bank).results).toBe("not-the-owner");
  expect(it.decide(entry, "accept").results).toBe("applied settled");
});

test("a funder that governance has removed confirms nothing more", () => {
  const it = open();
  const request = it.ask(funding(5));
  it.govern({ kind: "configure-account", ...euro(funder), funding: false });
  expect(it.decide(request, "accept").results).toBe("applied not-allowed");
});

test.each([bank, funder])("a suspension of institution %i ends the request", (suspended) => {
  const it = open();
  it.ask(defunding(5));
  it.govern({ kind: "suspend-institution", bic: bicOf(suspended) });
  expect([resultsOf(it.chain.execute([])), it.held()[bank]]).toEqual(["suspended", 0]);
  expect(it.ask(funding(5)).results).toBe("suspended");
});

test("governance's bookings are notified with their references and places, and a refused one is not", () => {
  const { notifications } = open().govern(
    { kind: "open-account", account: { ...euro(bank), name: "reserve", openingBalance: 0 } },
    { kind: "withdraw", ...euro(other), amount: 900, reference: "T2-0006" },
    { kind: "withdraw", ...euro(other), amount: 90, reference: "T2-0007" },
    { kind: "fund", ...euro(bank), name: "reserve", amount: 5, reference: "T2-0008" },
  );
  expect(notifications).toEqual([
    { kind: "booking", institution: other, account: 1, amount: -90, reference: "T2-0007", bookingIndex: 1 },
    { kind: "booking", institution: bank, account: 3, amount: 5, reference: "T2-0008", bookingIndex: 2 },
  ]);
});

describe("with shards", () => {
  function openLinked(homes = ["p", "q", "hub"]) {
    const linked = new LinkedChains(["p", "q"], genesisOf(homes));
    function send(on: string, institution: number, record: Partial<PaymentFields>) {
      const header = { institution, expiry: linked.now + 600_000 };
      const signed = message(linked.chain(on), `m${++sent}`, [{ id: sent, ...record }], header);
      linked.execute(on, [signed]);
      return { signed, results: resultsOf(linked.chain(on).newest()) };
    }
    const confirmed = (on: string, institution: number, record: Partial<PaymentFields>) =>
      send(on, funder, decisionOn(send(on, institution, record).signed, 0, "accept")).results;
    return { linked, send, confirmed };
  }

  test("fundings are booked at the hub, so that one limit holds for all shards", () => {
    const { linked, send, confirmed } = openLinked();
    expect(send("p", bank, funding(1)).results).toBe("not-allowed");
    expect(send("hub", bank, defunding(1)).results).toBe("not-home");
    expect(confirmed("hub", bank, funding(900))).toBe("applied settled");
    expect(confirmed("hub", other, funding(200, other))).toBe("applied funder-limit");
    linked.relayAll();
    expect(linked.balance("p", bank)).toBe(1_000);
    expect(confirmed("p", bank, defunding(100))).toBe("applied settled");
    linked.relayAll();
    expect(confirmed("hub", other, funding(200, other))).toBe("applied settled");
    linked.relayAll();
    expect([linked.balance("p", bank), linked.balance("q", other), linked.balance("hub", funder)]).toEqual([
      900, 300, -1_000,
    ]);
  });

  test("a bank that is leaving the hub asks once it has arrived, so that no request holds up its move", () => {
    const { linked, send, confirmed } = openLinked(["hub", "q", "hub"]);
    const move: ActionDocument = { kind: "set-home", bics: [bicOf(bank)], home: "p" };
    linked.govern("hub", { ...move, moving: true });
    const { results } = send("hub", bank, funding(1));
    linked.relayAll();
    expect([results, linked.govern("hub", move)]).toEqual(["not-home", ""]);
    expect(confirmed("hub", bank, funding(1))).toBe("applied settled");
  });

  test("a bank that has left the hub cannot make it take a checkpoint by asking for funding", () => {
    const { linked, send } = openLinked(["hub", "q", "hub"]);
    const move: ActionDocument = { kind: "set-home", bics: [bicOf(bank)], home: "p" };
    linked.govern("hub", { ...move, moving: true });
    linked.relayAll();
    expect(linked.govern("hub", move)).toBe("");
    const { departures, movedAt } = linked.ledger("hub").state.links!;
    const request = send("hub", bank, funding(1));
    linked.relayAll();
    expect(send("hub", funder, decisionOn(request.signed, 0, "reject")).results).toBe("applied refused-by-funder");
    linked.relayAll();
    expect(linked.ledger("hub").state.links).toMatchObject({ departures, movedAt });
  });

  test("governance keeps funders at the hub", () => {
    const { linked } = openLinked();
    const refusals = [
      linked.govern("hub", { kind: "set-home", bics: [bicOf(funder)], home: "p", moving: true }),
      linked.govern("hub", { kind: "configure-account", ...euro(bank), funding: true }),
    ];
    for (const reason of refusals) expect(reason).toContain("cannot be a funder and pay outside the hub");
  });
});
