import { expect, test } from "vitest";
import { formatNumber } from "./markdown.ts";
import { replaceTable } from "./publish.ts";
import { formatSeries } from "./report.ts";

const seriesOf = (scenario: string, system: string, latencies: number[]) => ({
  scenario,
  system,
  rounds: latencies.map((p50) => ({ p50 })),
});

test("systems are compared run by run: the median of the ratios, not the ratio of the medians", () => {
  const series = [seriesOf("alone", "ours", [10, 12, 14]), seriesOf("alone", "peer", [20, 60, 35])];
  expect(formatSeries(series, { p50: "p50, ms" }).split("\n")).toEqual([
    "| alone: min / median / max | ours         | peer         | ours ÷ peer     |",
    "|---------------------------|--------------|--------------|-----------------|",
    "| p50, ms                   | 10 / 12 / 14 | 20 / 35 / 60 | 0.2 / 0.4 / 0.5 |",
  ]);
});

test("each scenario has a table of its own, without ratios if there is no peer", () => {
  const text = formatSeries([seriesOf("post", "ours", [1]), seriesOf("grpc", "ours", [2])], {});
  expect(text.split("\n\n")).toEqual([expect.stringContaining("1 / 1 / 1"), expect.stringContaining("2 / 2 / 2")]);
  expect(text).not.toContain("÷");
});

test("numbers are compact", () => {
  const numbers = [0, 0.123456, 12.345, 999.4, 123_456.7, -0.5, Number.NaN, Number.POSITIVE_INFINITY];
  expect(numbers.map(formatNumber)).toEqual(["0", "0.123", "12.3", "999", "123,457", "-0.5", "–", "–"]);
});

test("a table goes between its own two comments and nowhere else", () => {
  const first = "# B\n<!-- bench documents -->\nold\n<!-- /bench -->\ntext\n";
  const document = `${first}<!-- bench scale -->\n<!-- /bench -->\n`;
  expect(replaceTable(document, "scale", "new")).toBe(`${first}<!-- bench scale -->\nnew\n<!-- /bench -->\n`);
  expect(() => replaceTable("# B", "scale", "new")).toThrow("<!-- bench scale -->");
});
