import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { epoch, view, zeroDigest } from "../../protocol/consensus/types.ts";
import {
  evaluateStatement,
  isOver,
  lacksStatement,
  maxRecordedViews,
  restoreSigningRecord,
  type Statement,
  withFinalized,
  withSigned,
} from "./signing-record.ts";
import {
  a,
  applyEvent,
  b,
  crashEvents,
  type Event,
  explore,
  final,
  initialKeyState,
  makeStatement,
  statementsOf,
  twoEpochs,
  twoViews,
} from "./testing/key-model.ts";

describe("whatever is asked for, and however often the process dies, nothing signed contradicts anything", () => {
  test("every sequence over two views, and over two epochs", () => {
    expect(explore(twoViews)).toBeGreaterThan(500);
    expect(explore(twoEpochs)).toBeGreaterThan(500);
  });

  test("long event sequences", async () => {
    const some = fc.record({ of: fc.nat(2), at: fc.integer({ min: 1, max: 5 }), which: fc.nat(6) });
    const event = fc.oneof(
      { weight: 8, arbitrary: some.map(({ of, at, which }) => statementsOf(at, of)[which] as Event) },
      { weight: 1, arbitrary: some.map(({ of, at }) => final(at, of)) },
      { weight: 1, arbitrary: fc.constantFrom(...crashEvents) },
    );
    await fc.assert(
      fc.property(fc.array(event, { maxLength: 60 }), (events) => void events.reduce(applyEvent, initialKeyState)),
      { numRuns: 500 },
    );
  });
});

test("a refusal names the conflicting statement", () => {
  const record = [makeStatement("nullify", 7), makeStatement("notarize", 8)].reduce(
    withSigned,
    restoreSigningRecord(undefined, []),
  );
  expect(evaluateStatement(record, makeStatement("finalize", 7))).toEqual({
    kind: "refused",
    against: makeStatement("nullify", 7),
  });
  expect(evaluateStatement(record, makeStatement("notarize", 8, b))).toEqual({
    kind: "refused",
    against: makeStatement("notarize", 8),
  });
  const later = withFinalized(record, { epoch: epoch(0), view: view(8) });
  expect(evaluateStatement(later, makeStatement("nullify", 5))).toMatchObject({
    kind: "refused",
    against: { kind: "final", view: 8 },
  });
  expect(
    [makeStatement("notarize", 8), makeStatement("finalize", 8)].map((statement) => isOver(later, statement)),
  ).toEqual([true, false]);
});

test("a record detects a statement that it should contain", () => {
  const floor = { epoch: epoch(1), view: view(5) };
  const record = restoreSigningRecord(floor, [makeStatement("notarize", 6, a, 1)]);
  const unknown = (statement: Statement) => lacksStatement(record, statement);
  expect(
    [makeStatement("notarize", 6, a, 1), makeStatement("notarize", 4, b, 1), makeStatement("finalize", 9, b, 0)].some(
      unknown,
    ),
  ).toBe(false);
  expect(
    [makeStatement("notarize", 6, b, 1), makeStatement("nullify", 7, a, 1), makeStatement("notarize", 1, a, 2)].every(
      unknown,
    ),
  ).toBe(true);
});

test("views without a final block are remembered up to a bound, and nothing is signed in those forgotten", () => {
  const full = restoreSigningRecord(
    undefined,
    Array.from({ length: 3 }, (_, i) => makeStatement("nullify", i + 1)),
  );
  const views = new Map(Array.from({ length: maxRecordedViews }, (_, i) => [view(i + 1), { nullify: zeroDigest }]));
  const record = withSigned({ ...full, views }, makeStatement("nullify", maxRecordedViews + 1));
  expect(record.views.size).toBe(maxRecordedViews);
  expect(evaluateStatement(record, makeStatement("finalize", 1)).kind).toBe("refused");
  expect(lacksStatement(record, makeStatement("nullify", 1))).toBe(false);
  expect(evaluateStatement(record, makeStatement("notarize", maxRecordedViews + 2)).kind).toBe("allowed");
});

test("a restored record is the one that signing made", async () => {
  const statement = fc.record({
    kind: fc.constantFrom("proposal", "notarize", "nullify", "finalize"),
    epoch: fc.nat(2).map(epoch),
    view: fc.nat(5).map(view),
    block: fc.constantFrom(a, b),
  });
  const floor = fc.option(fc.record({ epoch: fc.nat(2).map(epoch), view: fc.nat(5).map(view) }), { nil: undefined });
  await fc.assert(
    fc.property(floor, fc.array(statement), (from, statements) => {
      expect(restoreSigningRecord(from, statements)).toEqual(
        statements.reduce(withSigned, restoreSigningRecord(from, [])),
      );
    }),
  );
});

test("a record is restored at once, however many views had no final block", () => {
  const views = Array.from({ length: maxRecordedViews + 3 }, (_, i) => makeStatement("nullify", i + 1));
  const record = restoreSigningRecord(undefined, views);
  expect([record.views.size, record.knownFrom]).toEqual([maxRecordedViews, 4]);
});
