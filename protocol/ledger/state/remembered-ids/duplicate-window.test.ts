import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { outcomesOf } from "../../payments/bundle-execution.ts";
import { createDryRun } from "../../payments/dry-run.ts";
import {
  batchOf,
  bundle,
  delegating,
  message,
  type PaymentFields,
  signAction,
  testChain,
} from "../../testing/chain.ts";
import { eraBlocks } from "../../trees/receipt-history-tree.ts";
import type { ActionDocument } from "../governance/action.ts";
import { receiptOf } from "../receipt-codes.ts";
import { advanceRetention, dateAt, dayMs, isRemembered, nothingForgotten, openDates } from "./duplicate-window.ts";

const hour = 3_600_000;
const namesOf = (codes: Uint8Array) => [...codes].map((code) => receiptOf(code)?.name);
const ways = ["message", "all-or-none message", "bundle"] as const;

/** Begins on 2026-01-01 at 00:00 UTC, with a block that ends an era, so that its ids can be forgotten. */
function createBank(way: (typeof ways)[number]) {
  const chain = testChain(delegating(), { from: eraBlocks - 1 });
  return {
    chain,
    wait: (hours: number) => chain.execute([], {}, { minutes: 60 * hours }),
    govern(action: ActionDocument) {
      expect(chain.execute([], { governance: [signAction(chain, action)] }).governance).toMatchObject([{ reason: "" }]);
    },
    /** Sends under a new message id, and returns what the bank is told. */
    send(payments: readonly PaymentFields[], life = hour) {
      const id = `m${chain.blocks.length}`;
      const expiry = (chain.blocks.at(-1)?.header.time ?? chain.genesis.time) + life;
      const entries = payments.map((each, i) => ({ ...each, message: `${id}.${i}`, expiry }));
      const sent =
        way === "bundle" ? bundle(chain, entries) : message(chain, id, payments, { expiry, atomic: way !== "message" });
      return chain
        .execute([batchOf(sent)])
        .messages.flatMap(outcomesOf)
        .flatMap(({ codes }) => namesOf(codes));
    },
  };
}

describe.each(ways)("in a %s", (way) => {
  test("either id makes a duplicate, and a rejected payment uses up neither", () => {
    const { send } = createBank(way);
    expect(send([{ id: 1, reference: 1 }])).toEqual(["settled"]);
    expect(send([{ id: 2, reference: 1 }])).toEqual(["duplicate-payment"]);
    expect(send([{ id: 1, reference: 2 }])).toEqual(["duplicate-payment"]);
    expect(send([{ id: 2, reference: 2 }, { id: 3 }, { id: 4 }])).toEqual(["settled", "settled", "settled"]);
  });

  test("a settled payment is a duplicate before funds, limits, date and suspension, and expiry decides nothing", () => {
    const { send, govern } = createBank(way);
    const payment = { id: 1, amount: 60_000_000 };
    expect(send([payment])).toEqual(["settled"]);
    expect(send([{ id: 2, amount: 0 }, payment])).toEqual(["zero-amount", "duplicate-payment"]);
    govern({ kind: "relimit", institution: "QSWADEFFXXX", currency: "EUR", perPaymentLimit: 1 });
    for (const valueDate of [20_260_101, 20_250_101, 20_260_110])
      expect(send([{ ...payment, valueDate }])).toEqual(["duplicate-payment"]);
    expect(send([{ id: 2 }, payment], -1)).toEqual([]);
    govern({ kind: "suspend-institution", bic: "QSWADEFFXXX" });
    expect(send([{ id: 2 }, payment])).toEqual(["suspended", "duplicate-payment"]);
  });

  test("a resend is a duplicate for five days and then no longer known, also after the window is raised", () => {
    const { chain, send, wait, govern } = createBank(way);
    expect(send([{ id: 1 }])).toEqual(["settled"]);
    for (const hours of [26, 1, 45, 38, 9]) {
      wait(hours);
      expect(send([{ id: 1 }])).toEqual(["duplicate-payment"]);
    }
    wait(1);
    expect(chain.ledger).toMatchObject({ forgotten: eraBlocks, forgottenUntil: chain.blocks[0]?.header.time });
    expect(send([{ id: 1 }])).toEqual(["forgotten-date"]);
    expect(send([{ id: 1 }], -1)).toEqual([]);
    govern({ kind: "set-duplicate-window", days: 30 });
    wait(240);
    expect(send([{ id: 1 }])).toEqual(["forgotten-date"]);
    expect(send([{ id: 2, valueDate: 20_260_102 }])).toEqual(["late"]);
  });

  test("a payment cannot settle before its date, which would outlive its ids", () => {
    const { send, wait } = createBank(way);
    wait(9.9);
    expect(send([{ id: 1, valueDate: 20_260_102, instant: true }])).toEqual(["future-date"]);
    expect(send([{ id: 2, valueDate: 20_260_102 }])).not.toEqual(["settled"]);
    wait(0.1);
    expect(send([{ id: 1, valueDate: 20_260_102, instant: true }])).toEqual(["settled"]);
    wait(14);
    expect(send([{ id: 3, valueDate: 20_260_102 }])).toEqual(["settled"]);
  });

  test("two banks behind one account pay each other once, without funds and within its limits", () => {
    const { chain, send } = createBank(way);
    const payment = { id: 1, creditor: 0, amount: 900_000_000 };
    expect([send([payment]), send([payment])]).toEqual([["settled"], ["duplicate-payment"]]);
    expect(chain.ledger.accounts.columns.balance[0]).toBe(100_000_000);
    expect(send([{ id: 2, debtor: 1, creditor: 1, currency: 840, amount: 1_000_001 }])).toEqual(["payment-limit"]);
  });
});

test("a payment inside one account credits its sender, so that it is delivered", () => {
  const chain = testChain(delegating());
  const batch = batchOf(
    message(chain, "a", [{ id: 1, creditor: 0 }]),
    bundle(chain, [{ message: "b", id: 2, creditor: 0 }]),
  );
  expect(chain.execute([batch]).messages.flatMap(outcomesOf)).toMatchObject([{ creditors: [0] }, { creditors: [0] }]);
});

test("an id twice in an all-or-none message is not reported as paid", () => {
  const { send } = createBank("all-or-none message");
  expect(send([1, 2].map((id) => ({ id, reference: 1 })))).toEqual(["atomic-abort", "repeated-in-message"]);
});

test("a dry run puts duplicates first too", () => {
  const chain = testChain();
  const dryRun = createDryRun([], Uint8Array.of(1), chain.genesis.time);
  const sent = message(chain, "a", [{ id: 1 }, { id: 2, valueDate: 20_250_101 }, { id: 3 }]);
  expect(namesOf(dryRun.execute(sent, (i) => i === 0))).toEqual(["duplicate-payment", "forgotten-date", "suspended"]);
});

test("under any windows, today is open in every time zone, and no date is open that a forgotten block accepted", async () => {
  const step = fc.record({ hours: fc.nat(100), ms: fc.nat(1), days: fc.constantFrom(3, 5, 30) });
  await fc.assert(
    fc.property(fc.array(step, { minLength: 20 }), fc.integer({ min: 1, max: 7 }), (steps, expiryDays) => {
      let [marks, time] = [nothingForgotten, Date.UTC(2027, 11, 20)];
      const lastDates = [0];
      for (const { hours, ms, days } of steps) {
        time += hours * hour + ms;
        const [forgotten] = marks;
        const { first, last } = openDates(time, days * dayMs, forgotten.time);
        const lost = lastDates[forgotten.height / eraBlocks] as number;
        expect([first > lost, first <= dateAt(time - 12 * hour), last]).toEqual([true, true, dateAt(time + 14 * hour)]);
        expect([first, lost].map((date) => isRemembered(date, forgotten.time))).toEqual([true, lost === 0]);
        const windows = { duplicateWindow: days * dayMs, expiryWindow: expiryDays * dayMs };
        marks = advanceRetention(marks, { height: lastDates.length * eraBlocks, time }, windows);
        lastDates.push(last);
        if (marks[0] !== forgotten) expect(time - marks[0].time).toBeGreaterThan(Math.max(days, expiryDays) * dayMs);
      }
    }),
  );
});

test("the retention marks of a busy chain stay few", () => {
  let marks = nothingForgotten;
  const windows = { duplicateWindow: 5 * dayMs, expiryWindow: dayMs };
  for (let era = 1; era <= 20_000; era++)
    marks = advanceRetention(marks, { height: era * eraBlocks, time: era * 60_000 }, windows);
  expect(marks.length).toBeLessThanOrEqual(258);
  expect(20_000 * 60_000 - marks[0].time).toBeLessThan(5 * dayMs + hour);
});
