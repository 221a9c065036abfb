import { readFileSync } from "node:fs";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { type QueuedPayment, resolveGridlock, selectAtMost, selectQueued } from "./gridlock.ts";

test("settles what OR-Tools CP-SAT 9.15 found for the recorded queues, in either order of accounts", () => {
  for (const line of readFileSync(new URL("./cases/queues.jsonl", import.meta.url), "utf8")
    .trim()
    .split("\n")) {
    const given: { available: number[]; queues: [number, number][][]; settle: number[] } = JSON.parse(line);
    const queues = [
      ...given.queues.map((queue) => queue.map(([creditor, amount]) => ({ creditor, amount }))).entries(),
    ];
    for (const order of [queues, queues.toReversed()])
      expect(resolveGridlock(new Map(order), (at) => given.available[at]!)).toEqual(new Map(given.settle.entries()));
  }
});

test("normal payments overtake each other, but never one of higher priority", () => {
  const [large, small] = [9, 1].map((amount) => ({ creditor: 1, amount })) as [QueuedPayment, QueuedPayment];
  expect(selectQueued(new Map([[0, [large, small]]]), () => 5)).toEqual([small]);
  expect(selectQueued(new Map([[0, [{ ...large, priority: 1 }, small]]]), () => 5)).toEqual([]);
});

test("no paying account is overdrawn, also with sums above 2^53 and negative funds", async () => {
  const amount = fc.oneof(fc.integer({ min: 1, max: 9 }), fc.integer({ min: 2 ** 53 - 9, max: 2 ** 53 - 1 }));
  const queue = fc.array(fc.record({ creditor: fc.nat(3), amount, priority: fc.nat(2) }));
  const accounts = fc.array(fc.record({ funds: fc.integer({ min: -3, max: 9 }), queue }), {
    minLength: 4,
    maxLength: 4,
  });
  await fc.assert(
    fc.property(accounts, (all) => {
      const queues = new Map(
        all.map((each, debtor) => [debtor, each.queue.map((payment) => ({ ...payment, debtor }))]),
      );
      const selected = selectQueued(queues, (at) => all[at]!.funds);
      const funds = all.map((each) => BigInt(each.funds));
      for (const payment of selected) {
        funds[payment.debtor]! -= BigInt(payment.amount);
        funds[payment.creditor]! += BigInt(payment.amount);
      }
      expect(new Set(selected).size).toBe(selected.length);
      expect(selected.filter(({ debtor }) => funds[debtor]! < 0n)).toEqual([]);
    }),
  );
});

test("a chain that unwinds against the order of accounts takes linear work", () => {
  const length = 5_000;
  const queues = new Map(Array.from({ length }, (_, at) => [at + 1, [{ creditor: at, amount: 1 }]]));
  let lookups = 0;
  queues.get = (account) => {
    lookups += 1;
    return Map.prototype.get.call(queues, account);
  };
  expect(selectQueued(queues, () => 0)).toEqual([]);
  expect(lookups).toBe(2 * length);
});

test("a gridlock that is too large for a round does not keep a small one from settling", () => {
  const queues = new Map([
    [0, Array.from({ length: 100 }, () => ({ creditor: 1, amount: 1 }))],
    [1, [{ creditor: 0, amount: 100 }]],
    [2, [{ creditor: 3, amount: 7 }]],
    [3, [{ creditor: 2, amount: 7 }]],
  ]);
  const sizes = Array.from({ length: 40 }, (_, round) => selectAtMost(50, queues, () => 0, round).length);
  expect(Math.max(...sizes)).toBe(2);
});
