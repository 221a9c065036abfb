import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { epoch, view, zeroDigest } from "../../protocol/consensus/types.ts";
import { finalized, isOver, judge, lacks, mostViews, recordOf, type Statement, signed } from "./record.ts";
import {
  a,
  b,
  deaths,
  type Event,
  explore,
  final,
  live,
  newborn,
  say,
  statementsOf,
  twoEpochs,
  twoViews,
} from "./testing/lives.ts";

describe("whatever is asked for, and however often the process dies, nothing signed contradicts anything", () => {
  test("every sequence over two views, and over two epochs", () => {
    expect(explore(twoViews)).toBeGreaterThan(500);
    expect(explore(twoEpochs)).toBeGreaterThan(500);
  });

  test("long lives", () => {
    const some = fc.record({ of: fc.nat(2), at: fc.integer({ min: 1, max: 5 }), which: fc.nat(6) });
    const event = fc.oneof(
      { weight: 8, arbitrary: some.map(({ of, at, which }) => statementsOf(at, of)[which] as Event) },
      { weight: 1, arbitrary: some.map(({ of, at }) => final(at, of)) },
      { weight: 1, arbitrary: fc.constantFrom(...deaths) },
    );
    fc.assert(
      fc.property(fc.array(event, { maxLength: 60 }), (events) => void events.reduce(live, newborn)),
      { numRuns: 500 },
    );
  });
});

test("a refusal names what stands against it", () => {
  const record = [say("nullify", 7), say("notarize", 8)].reduce(signed, recordOf(undefined, []));
  expect(judge(record, say("finalize", 7))).toEqual({ kind: "refused", against: say("nullify", 7) });
  expect(judge(record, say("notarize", 8, b))).toEqual({ kind: "refused", against: say("notarize", 8) });
  const later = finalized(record, { epoch: epoch(0), view: view(8) });
  expect(judge(later, say("nullify", 5))).toMatchObject({ kind: "refused", against: { kind: "final", view: 8 } });
  expect([say("notarize", 8), say("finalize", 8)].map((statement) => isOver(later, statement))).toEqual([true, false]);
});

test("a record knows whether it ought to have known", () => {
  const floor = { epoch: epoch(1), view: view(5) };
  const record = recordOf(floor, [say("notarize", 6, a, 1)]);
  const unknown = (statement: Statement) => lacks(record, statement);
  expect([say("notarize", 6, a, 1), say("notarize", 4, b, 1), say("finalize", 9, b, 0)].some(unknown)).toBe(false);
  expect([say("notarize", 6, b, 1), say("nullify", 7, a, 1), say("notarize", 1, a, 2)].every(unknown)).toBe(true);
});

test("views without a final block are remembered up to a bound, and nothing is signed in those forgotten", () => {
  const full = recordOf(
    undefined,
    Array.from({ length: 3 }, (_, i) => say("nullify", i + 1)),
  );
  const views = new Map(Array.from({ length: mostViews }, (_, i) => [view(i + 1), { nullify: zeroDigest }]));
  const record = signed({ ...full, views }, say("nullify", mostViews + 1));
  expect(record.views.size).toBe(mostViews);
  expect(judge(record, say("finalize", 1)).kind).toBe("refused");
  expect(lacks(record, say("nullify", 1))).toBe(false);
  expect(judge(record, say("notarize", mostViews + 2)).kind).toBe("allowed");
});

test("a restored record is the one that signing made", () => {
  const statement = fc.record({
    kind: fc.constantFrom("proposal", "notarize", "nullify", "finalize"),
    epoch: fc.nat(2).map(epoch),
    view: fc.nat(5).map(view),
    block: fc.constantFrom(a, b),
  });
  const floor = fc.option(fc.record({ epoch: fc.nat(2).map(epoch), view: fc.nat(5).map(view) }), { nil: undefined });
  fc.assert(
    fc.property(floor, fc.array(statement), (from, statements) => {
      expect(recordOf(from, statements)).toEqual(statements.reduce(signed, recordOf(from, [])));
    }),
  );
});

test("a record is restored at once, however many views had no final block", () => {
  const views = Array.from({ length: mostViews + 3 }, (_, i) => say("nullify", i + 1));
  const record = recordOf(undefined, views);
  expect([record.views.size, record.knownFrom]).toEqual([mostViews, 4]);
});
