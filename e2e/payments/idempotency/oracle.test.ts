import { expect, test } from "vitest";
import { type Answer, findFaults, type Observations, windowMs } from "./oracle.ts";

const payment = { id: "P", transactionId: "T", kind: "instant", from: "A", to: "B", cents: 5, created: 0 } as const;
const settled: Answer = { payment, verdict: "ACSC", messageId: "M", isSubmission: false, time: windowMs, request: "" };
const gains = (cents: number) => new Map(Object.entries({ A: -cents, B: cents }));
const paidOnce: Observations = { answers: [settled], deliveries: [payment], gains: gains(5), reusedIds: new Set() };
const told = (verdict: string) => ({ answers: [settled, { ...settled, messageId: "N", verdict }] });

test("a payment that was made once and then called a duplicate has no fault", () => {
  expect(findFaults({ ...paidOnce, ...told("DU03") })).toEqual([]);
});

test.each<[string, Partial<Observations>]>([
  ["delivered 2 times", { deliveries: [payment, payment] }],
  ["balance is off", { gains: gains(10) }],
  ["settled in 2 files", told("ACSC")],
  ["unpaid) got ACSC", { deliveries: [], gains: gains(0) }],
  ["got TM01", told("TM01")],
  ["got DT05", told("DT05")],
  ["got not found", told("not found")],
  ["got no longer known", told("no longer known")],
])("the oracle finds: %s", (fault, change) => {
  expect(findFaults({ ...paidOnce, ...change })[0]).toContain(fault);
});
