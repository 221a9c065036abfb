/** Gridlock resolution and holidays against independent implementations. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { knownCalendars } from "../../../cli/governance/known-calendars.ts";
import { resolutionLength } from "../../../protocol/codec/payment-message.ts";
import { readPending } from "../../../protocol/codec/pending-payment.ts";
import { type Priority, priorities } from "../../../protocol/codec/record-types.ts";
import { resolveGridlock } from "../../../protocol/ledger/payments/pending/gridlock.ts";
import { reorder } from "../../../protocol/ledger/payments/pending/reordering.ts";
import { createAccounts } from "../../../protocol/ledger/state/accounts/accounts.ts";
import { dayByRule } from "../../../protocol/ledger/state/calendar-rule.ts";
import { type PendingEntry, PendingTable } from "../../../protocol/ledger/state/pending/table.ts";
import { receiptCode } from "../../../protocol/ledger/state/receipt-codes.ts";
import { runPython } from "./python.ts";

interface GivenQueue {
  /** By arrival. */
  readonly payments: readonly { readonly creditor: number; readonly amount: number; readonly priority: Priority }[];
  /** Each names a payment by its arrival, modulo their number. */
  readonly changes: readonly (readonly [number, string])[];
}

const blank = readPending(new Uint8Array(resolutionLength));

/** Has the ledger's table order the payments of an account. An entry's position is its arrival. */
function orderQueue({ payments, changes }: GivenQueue): PendingEntry[] {
  const table = new PendingTable(createAccounts([]));
  for (const [position, { priority, ...terms }] of payments.entries()) {
    const record = { ...blank.record, ...terms };
    table.add({ ...blank, record, position, priority, reason: receiptCode("queued"), place: table.placeAtEnd(0) });
  }
  const entries = table.entries();
  for (const [arrival, change] of changes) reorder(table, entries[arrival % entries.length]!, change);
  return table.queueOf(0)!.take(0, entries.length);
}

test("gridlock resolution equals OR-Tools CP-SAT on 1,000 sets of queues with priorities and reorders", async () => {
  const sizes = fc.tuple(fc.integer({ min: 2, max: 8 }), fc.constantFrom(10, 10_000, 50_000_000));
  const changes = fc.array(fc.tuple(fc.nat(9), fc.constantFrom(...priorities, "INCR", "DECR")), { maxLength: 6 });
  const queued = sizes.chain(([banks, max]) => {
    const each = { minLength: banks, maxLength: banks };
    const amount = fc.integer({ min: 1, max });
    const payment = fc.record({ creditor: fc.nat(banks - 1), amount, priority: fc.constantFrom(...priorities) });
    const payments = fc.array(payment, { minLength: 1, maxLength: 10 });
    return fc.record({
      available: fc.array(fc.nat(max / 2), each),
      queues: fc.array(fc.record({ payments, changes }), each),
    });
  });
  const cases = await fc.sample(fc.noBias(queued), { seed: 1, numRuns: 1_000 });
  const ours = cases.map(({ available, queues }) => {
    const ordered = queues.map(orderQueue);
    const counts = resolveGridlock(new Map(ordered.entries()), (account) => available[account]!);
    return ordered.map((queue, bank) => queue.slice(0, counts.get(bank)).map(({ position }) => position));
  });
  const partial = ours.filter((settled, at) =>
    settled.some(({ length }, bank) => length > 0 && length < cases[at]!.queues[bank]!.payments.length),
  );
  expect(partial.length).toBeGreaterThan(800);
  expect(ours).toEqual(runPython("ortools", "solve_queues.py", cases));
});

test("the opening days of T2 and Fedwire equal QuantLib's from 2026 to 2099", () => {
  const dates = Array.from({ length: 27_028 }, (_, at) =>
    new Date(Date.UTC(2026, 0, 1 + at)).toISOString().slice(0, 10),
  );
  const [t2, fedwire] = [knownCalendars.t2, knownCalendars.fedwire].map((rule) =>
    dates.filter((day) => dayByRule(rule, Date.parse(day))),
  );
  expect({ t2, fedwire }).toEqual(runPython("quantlib", "opening_days.py", dates));
});
