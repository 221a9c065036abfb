import { describe, expect, test } from "vitest";
import { type LiquidityChanges, readLiquidityOrder } from "../../codec/liquidity-order.ts";
import { type PaymentMessage, readRecord } from "../../codec/payment-message.ts";
import { noticePace } from "../balance-notifications.ts";
import type { GenesisDocument } from "../state/genesis.ts";
import type { ActionDocument } from "../state/governance/action.ts";
import { receiptOf } from "../state/receipt-codes.ts";
import { dateAt, dayMs } from "../state/remembered-ids/duplicate-window.ts";
import {
  bundle,
  delegating,
  executeAt,
  message,
  newReference,
  type PaymentFields,
  testChain,
} from "../testing/chain.ts";
import { banksAt, bicOf, LinkedChains } from "../testing/linked-chains.ts";
import { decisionOn, orderOf, pendingAccounts } from "../testing/pending-samples.ts";
import { maxOrderLeadMs } from "./liquidity-orders.ts";
import { availableFor, reservesOf } from "./reservations.ts";

const frankfurt = { institution: "QSWADEFFXXX", currency: "EUR" };
const nameOf = (code: number) => receiptOf(code)?.name;
const urgent = { priority: "URGT" } as const;
const withoutQueue = pendingAccounts.map((account) => ({ ...account, queue: false, confirmInstant: false }));

/** Every account has 1,000. The first bank's is 0, and the second's is 2. */
function start(changes: Partial<GenesisDocument> = {}) {
  const chain = testChain({ accounts: pendingAccounts, ...changes });
  let [time, serial] = [chain.genesis.time, 0];
  function run(messages: readonly PaymentMessage[], actions: readonly ActionDocument[] = [], afterMs = 1_000) {
    time += afterMs;
    const done = executeAt(chain, time, messages, actions);
    // Nothing may depend on what a snapshot lacks.
    chain.reopen();
    return {
      codes: done.messages.flatMap((each) => Array.from(each.codes, nameOf)),
      ended: done.resolutions.map(({ payment, code }) => `${payment.record.amount} ${nameOf(code)}`),
      notices: done.notifications.flatMap(({ kind, amount, reference }) =>
        kind === "booking" ? [] : `${kind} ${reference}: ${amount}`,
      ),
    };
  }
  function sign(payments: readonly Partial<PaymentFields>[], fields: Parameters<typeof message>[3] = {}) {
    const records = payments.map((each) => ({ id: ++serial, valueDate: dateAt(time), ...each }));
    return message(chain, `m${serial}`, records, { expiry: time + 30_000, ...fields });
  }
  const order = (changes: LiquidityChanges, createdAt = time) => sign([orderOf({ changes, createdAt })]);
  const back = (amount: number) => sign([{ debtor: 2, creditor: 0, amount }], { institution: 1 });
  const available = () =>
    (["urgent", "instant", "other"] as const).map((each) =>
      availableFor(reservesOf(chain.ledger.accounts.columns, 0), each),
    );
  return { chain, run, sign, order, back, available, now: () => time };
}

describe("a reservation", () => {
  test("is spent only by payments of its kind, which use it up and then go on with what is free", () => {
    const { run, sign, order, available } = start({ accounts: withoutQueue });
    expect(run([order({ urgentReservation: 300, instantReservation: 200 })]).codes).toEqual(["applied"]);
    expect(available()).toEqual([800, 700, 500]);
    const beyond = [
      { amount: 801, ...urgent },
      { amount: 701, instant: true },
      { amount: 501, priority: "HIGH" as const },
    ];
    expect(run([sign([...beyond, { amount: 1_001 }])]).codes).toEqual([
      ...beyond.map(() => "funds-reserved"),
      "insufficient-funds",
    ]);
    run([
      sign([
        { amount: 100, ...urgent },
        { amount: 250, instant: true, ...urgent },
      ]),
    ]);
    expect(available()).toEqual([650, 450, 450]);
  });

  test("that the funds do not cover is filled by incoming money, the urgent one first", () => {
    const { run, order, back, available } = start();
    run([order({ urgentReservation: 1_100, instantReservation: 200 })]);
    expect(available()).toEqual([1_000, 0, 0]);
    run([back(150)]);
    expect(available()).toEqual([1_100, 50, 0]);
    run([back(200)]);
    expect(available()).toEqual([1_150, 250, 50]);
  });

  test("keeps a payment queued until the bank lowers it", () => {
    const { run, sign, order } = start();
    expect(run([order({ instantReservation: 900 }), sign([{ amount: 200, ...urgent }])])).toMatchObject({
      codes: ["applied", "queued"],
      ended: [],
    });
    expect(run([order({ instantReservation: 801 })]).ended).toEqual([]);
    expect(run([order({ instantReservation: 800 })]).ended).toEqual(["200 settled"]);
  });

  test.each([
    [{ urgentReservation: 901 }, {}, []],
    [{ urgentReservation: 900 }, {}, ["5100 settled", "5000 settled"]],
    [{ urgentReservation: 1_000 }, urgent, ["5100 settled", "5000 settled"]],
    [{ instantReservation: 901 }, urgent, []],
    [{ urgentReservation: 5_100, instantReservation: 901 }, urgent, ["5100 settled", "5000 settled"]],
  ])("of %j holds in a gridlock with a payment %j", (changes, terms, ended) => {
    const { run, sign, order } = start();
    const theirs = sign([{ debtor: 2, creditor: 0, amount: 5_000 }], { institution: 1 });
    expect(run([order(changes), sign([{ amount: 5_100, ...terms }]), theirs]).ended).toEqual(ended);
  });

  test("is whole again after a hold that its receiver rejects, and used up by one that it accepts", () => {
    const { run, sign, order, available } = start();
    const holds = sign([
      { amount: 100, instant: true },
      { amount: 50, instant: true },
    ]);
    run([order({ instantReservation: 1_000 }), holds, sign([{ amount: 100 }])]);
    expect(available()).toEqual([0, 850, 0]);
    const decisions = [decisionOn(holds, 0, "reject"), decisionOn(holds, 1, "accept")];
    expect(run([sign(decisions, { institution: 1 })]).ended).toEqual(["100 refused-by-creditor", "50 settled"]);
    expect(available()).toEqual([0, 950, 0]);
  });

  test("holds against a delegate's bundle, a scheduled payment and a liquidity transfer with any flag", () => {
    const { chain, run, sign, order, now } = start({
      ...delegating(),
      accounts: [...withoutQueue, { ...frankfurt, name: "second" }],
    });
    run([order({ urgentReservation: 500, instantReservation: 500 })]);
    const transfer = { type: "liquidity-transfer", creditor: 8, amount: 1 } as const;
    const messages = [
      bundle(chain, [{ id: 900, message: "entry", amount: 1 }]),
      sign([transfer, { ...transfer, ...urgent }, { ...transfer, instant: true }]),
      sign([{ amount: 1, notBefore: now() / 1_000 + 2 }]),
    ];
    expect(run(messages).codes).toEqual([...Array(4).fill("funds-reserved"), "scheduled"]);
    expect(run([]).ended).toEqual(["1 funds-reserved"]);
  });

  test("is not used up by an all-or-none message that fails", () => {
    const { run, sign, order, available } = start({ accounts: withoutQueue });
    const payments = [{ amount: 300, ...urgent }, { amount: 200, instant: true }, { amount: 0 }];
    run([order({ urgentReservation: 300, instantReservation: 200 }), sign(payments, { atomic: true })]);
    expect(available()).toEqual([800, 700, 500]);
  });

  test("is whole again on the next business day", () => {
    const { run, sign, order, available } = start();
    run([order({ urgentReservation: 300 }), sign([{ amount: 200, ...urgent }])]);
    expect(available()).toEqual([800, 700, 700]);
    run([], [], dayMs);
    expect(available()).toEqual([800, 500, 500]);
  });

  test("does not keep governance from withdrawing", () => {
    const { run, order, available } = start();
    run(
      [order({ urgentReservation: 1_000 })],
      [{ kind: "withdraw", ...frankfurt, amount: 900, reference: newReference() }],
    );
    expect(available()).toEqual([100, 0, 0]);
  });
});

describe("an order", () => {
  test.each<LiquidityChanges>([
    { urgentReservation: 0, instantReservation: Number.MAX_SAFE_INTEGER },
    { floor: 0, ceiling: 0 },
    { floor: Number.MIN_SAFE_INTEGER, ceiling: null },
  ])("%j is read as it was written", (changes) => {
    const order = { account: 3, currency: 978, createdAt: 1_767_225_600_001, changes };
    const { records } = start().sign([orderOf(order)]);
    expect(readLiquidityOrder(readRecord(records, 0))).toEqual(order);
  });

  test("changes nothing if a newer one has changed one of its settings, or if it is replayed", () => {
    const { run, order, available, now } = start();
    const replayed = order({ urgentReservation: 100 }, now() - 2);
    const late = [
      order({ urgentReservation: 900, instantReservation: 7 }, now() - 1),
      order({ instantReservation: 50 }, now() - 1),
    ];
    expect(run([replayed, order({ urgentReservation: 300 })]).codes).toEqual(["applied", "applied"]);
    expect(run([replayed, ...late]).codes).toEqual(["superseded", "applied"]);
    expect(available()).toEqual([950, 700, 650]);
  });

  test("is taken only alone, from the account's own bank, and not from the future", () => {
    const { chain, run, sign, available, now } = start(delegating());
    const valid = { changes: { urgentReservation: 1 }, createdAt: now() };
    const refused = {
      "not-the-owner": [sign([orderOf(valid)], { institution: 1 })],
      "unknown-debtor": [sign([orderOf({ ...valid, account: 99 })])],
      "wrong-currency": [sign([orderOf({ ...valid, currency: 840 })])],
      "future-date": [sign([orderOf({ ...valid, createdAt: now() + 1_000 + maxOrderLeadMs + 1 })])],
      "not-allowed": [
        sign([orderOf(valid), { type: "notice" }]),
        sign([orderOf(valid)], { atomic: true }),
        bundle(chain, [{ ...orderOf(valid), message: "entry" }]),
        ...[{}, { urgentReservation: -1 }, { floor: 2 ** 53 }].map((changes) => sign([orderOf({ ...valid, changes })])),
      ],
    };
    const expected = Object.entries(refused).flatMap(([name, messages]) => messages.map(() => name));
    expect(run(Object.values(refused).flat()).codes.filter((name) => name !== "delivered")).toEqual(expected);
    expect(available()).toEqual([1_000, 1_000, 1_000]);
  });

  test("takes one id of its bank's share, and waits when that is used up", () => {
    const { run, order } = start();
    run([], [{ kind: "set-share", bic: frankfurt.institution, share: { ids: 3 } }]);
    const orders = [1, 2, 3, 4].map((floor) => order({ floor }));
    expect(run(orders).codes).toEqual(["applied", "applied", "applied", "share-full"]);
  });
});

describe("a floor or ceiling", () => {
  test("is notified once when a block leaves the balance beyond it, and again after the balance has come back", () => {
    const { run, sign, order, back } = start();
    expect(run([order({ floor: 500, ceiling: 1_000 }), sign([{ amount: 500 }])]).notices).toEqual([]);
    expect(run([sign([{ amount: 1 }])]).notices).toEqual(["floor 500: 499"]);
    expect(run([sign([{ amount: 1 }])]).notices).toEqual([]);
    expect(run([back(503)]).notices).toEqual(["ceiling 1000: 1001"]);
    expect(run([], [{ kind: "withdraw", ...frankfurt, amount: 900, reference: newReference() }]).notices).toEqual([
      "floor 500: 101",
    ]);
    expect(run([order({ floor: 200 })]).notices).toEqual(["floor 200: 101"]);
    expect(run([order({ ceiling: null }), back(900)]).notices).toEqual([]);
  });

  test("gives a burst of notices and then one a minute, whether the balance swings or the bank repeats its order", () => {
    const { run, sign, order, back } = start();
    run([order({ floor: 1_000 })]);
    const swing = () => [run([back(1)]), run([sign([{ amount: 1 }])]), run([order({ floor: 1_000 })])];
    const first = run([sign([{ amount: 1 }])]);
    expect([first, ...Array.from({ length: 15 }, swing).flat()].flatMap(({ notices }) => notices)).toHaveLength(
      noticePace.burst,
    );
    expect(run([], [], noticePace.intervalMs).notices).toEqual(["floor 1000: 999"]);
    expect(run([], [], noticePace.intervalMs).notices).toEqual([]);
  });
});

test("with shards, orders are given at home, follow money that arrives there, and end when the bank moves", () => {
  const linked = new LinkedChains(["p"], banksAt(["p", "hub"], 1_000));
  let serial = 0;
  const send = (name: string, institution: number, fields: PaymentFields) =>
    linked.execute(name, [
      message(linked.chain(name), `m${++serial}`, [fields], { institution, expiry: linked.now + 30_000 }),
    ]);
  const order = orderOf({ changes: { urgentReservation: 1_000, floor: 500, ceiling: 1_000 }, createdAt: linked.now });
  expect([send("hub", 0, order), send("p", 0, order)]).toEqual([["not-home"], ["applied"]]);
  send("hub", 1, { id: 1, debtor: 1, creditor: 0, amount: 7 });
  linked.relay("hub", "p");
  expect(linked.chain("p").newest().notifications).toMatchObject([{ kind: "ceiling", institution: 0, amount: 1_007 }]);

  linked.govern("hub", { kind: "set-home", bics: [bicOf(0)], home: "hub", moving: true });
  linked.relay("hub", "p");
  expect([linked.balance("p", 0), linked.chain("p").newest().notifications]).toEqual([0, []]);
  expect(linked.ledger("p").liquidity.committed(0).urgentReservation.amount).toBe(0);
});
