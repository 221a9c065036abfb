import { expect, test } from "vitest";
import { whyNotWithdrawn } from "./submit.ts";

const reasonOf = (code: string) => ({ code, message: "" });

/** Each payment is written as its status and, after a space, its reason. */
function reportOf(status: string, ...payments: string[]) {
  const parts = payments.map((payment) => payment.split(" "));
  const rows = parts.map(([own = "", code]) => ({ status: own, ...(code && { reason: reasonOf(code) }) }));
  return { status, reasons: [], heights: [], payments: rows };
}

test("a withdrawal succeeds if every payment is rejected and unpaid", () => {
  expect(whyNotWithdrawn(reportOf("RJCT", "RJCT DS02", "RJCT AM04"))).toBeUndefined();
});

test.each([
  [reportOf("ACSC", "ACSC"), /too late to withdraw 1 of 1 payments/],
  [reportOf("PART", "ACSC", "PDNG", "RJCT DS02"), /too late to withdraw 2 of 3 payments/],
  [reportOf("RJCT", "RJCT DS02", "RJCT DU03"), /^A payment .* has settled in another file\. Do not refund it\.$/],
  [{ ...reportOf("RJCT"), reasons: [reasonOf("DU03")] }, /Do not refund/],
  [reportOf("PDNG", "PDNG DUPL"), /^A payment .* is pending in another file/],
])("a withdrawal fails if a payment has paid or may pay (%#)", (report, warning) => {
  expect(whyNotWithdrawn(report)).toMatch(warning);
});
