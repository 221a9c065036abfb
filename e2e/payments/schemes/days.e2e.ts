/** Four years of payments of every type on the real ledger. `SEED` selects other payments. */
import { expect, test } from "vitest";
import { expectedResults, runBusinessDays } from "../../../protocol/ledger/testing/business-day-run.ts";

test("1,000 business days agree with the model, conserve money with holds, and book to each closing balance", () => {
  const tally = runBusinessDays(Number(process.env["SEED"] ?? 1), 1_000);
  console.log(tally);
  expect(expectedResults.filter((result) => (tally[result] ?? 0) < 50)).toEqual([]);
});
