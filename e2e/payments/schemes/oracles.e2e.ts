/** Gridlock resolution and holidays against independent implementations. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { knownCalendars } from "../../../cli/governance/known-calendars.ts";
import { resolveGridlock } from "../../../protocol/ledger/payments/pending/gridlock.ts";
import { dayByRule } from "../../../protocol/ledger/state/calendar-rule.ts";
import { runPython } from "./python.ts";

test("gridlock resolution equals OR-Tools CP-SAT on 1,000 sets of queues", async () => {
  const sizes = fc.tuple(fc.integer({ min: 2, max: 8 }), fc.constantFrom(10, 10_000, 50_000_000));
  const queued = sizes.chain(([banks, max]) => {
    const each = { minLength: banks, maxLength: banks };
    const payment = fc.record({ creditor: fc.nat(banks - 1), amount: fc.integer({ min: 1, max }) });
    return fc.record({
      available: fc.array(fc.nat(max / 2), each),
      queues: fc.array(fc.array(payment, { minLength: 1, maxLength: 10 }), each),
    });
  });
  const cases = await fc.sample(fc.noBias(queued), { seed: 1, numRuns: 1_000 });
  const ours = cases.map(({ available, queues }) => [
    ...resolveGridlock(new Map(queues.entries()), (account) => available[account]!).values(),
  ]);
  const partial = ours.filter((counts, at) => counts.some((n, bank) => n > 0 && n < cases[at]!.queues[bank]!.length));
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
