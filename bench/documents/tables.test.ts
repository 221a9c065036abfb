import { expect, test } from "vitest";
import { ownBuild, type Series } from "./measure.ts";
import type { Round } from "./round.ts";
import { formatHeadline } from "./tables.ts";

function headline(peer: string): string {
  const seriesOf = (scenario: Series["scenario"], build: string, rates: number[], p50: number): Series => {
    const rounds = rates.map((rate): Partial<Round> => ({ rate, p50, gateways: [100, 5] })) as Round[];
    return { scenario, build, window: 1, rounds };
  };
  const series = [
    seriesOf("post", ownBuild, [30, 20, 80], 11),
    seriesOf("grpc", ownBuild, [80, 160, 320], 1),
    seriesOf("replica", ownBuild, [1, 1, 1], 1),
    seriesOf("post", peer, [10, 20, 40], 10),
  ];
  return formatHeadline(series, peer).replace(/ +/g, " ");
}

test("judges the median of the ratios of each round, and leaves out what was not measured", () => {
  const table = headline("57984fdf");
  expect(table).toContain("| 1 / 2 / 3 | ≥ 2 | ≥ 4 | must met |");
  expect(table).toContain("| 1.1 / 1.1 / 1.1 | ≤ 1 | | **missed** |");
  expect(table).toContain("| 8 / 8 / 8 | ≥ 3 | ≥ 8 | goal met |");
  expect(table).toContain("| 0.05 / 0.05 / 0.05 | | | ≤ 0.1 | ≤ 0.02 | must met |");
  expect(table).not.toContain("production");
});

test("the baseline's targets do not apply to another commit", () => {
  expect(headline("HEAD~1")).toContain("| 1 / 2 / 3 | | | |");
});
