import { expect, test } from "vitest";
import { formatComparison } from "./tables.ts";

function compare(ownP50: number): string {
  const rounds = (rates: readonly number[], p50: number) => rates.map((rate) => ({ rate, p50 }));
  return formatComparison([
    { scenario: "post", system: "this build", rounds: rounds([900, 100, 400], ownP50) },
    { scenario: "post", system: "peer", rounds: rounds([50, 100, 200], 70) },
  ]);
}

test("the ratio is that of the medians", () => {
  expect(compare(70).replace(/ +/g, " ")).toContain("| post: documents/s | 400 | 100 | 4 | 70 against 70 |");
});

test("a rate at a worse p50 is marked", () => {
  expect(compare(71)).toContain("71 against 70: worse");
});
