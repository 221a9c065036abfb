import { describe, expect, test } from "vitest";
import { formatNumber, formatResultTable } from "./markdown-result-table.ts";
import { collectRows, type Report, type RunRecord, renderReport, replaceTable } from "./report.ts";

const goal = { bound: "at-most", value: 12 } as const;

function record(system: string, run: number, value: number): RunRecord {
  const measurements = [{ name: "one alone", value, unit: "ms", goal }];
  return { system, figure: "alone", run, load: 0.5, measurements, details: undefined };
}

const runs = [
  record("ours", 1, 10),
  record("peer", 1, 20),
  record("peer", 2, 60),
  record("ours", 2, 12),
  record("ours", 3, 14),
  record("peer", 3, 35),
];

describe("rows", () => {
  test("compare run by run: the median of the ratios, not the ratio of the medians", () => {
    const [row] = collectRows(runs, "ours");
    expect(row?.spread).toEqual({ min: 10, median: 12, max: 14, runs: [10, 12, 14] });
    expect(row?.peers[0]?.spread.median).toBe(35);
    expect(row?.peers[0]?.ratio).toEqual({ min: 0.2, median: 0.4, max: 0.5, runs: [0.5, 0.2, 0.4] });
  });

  test("leave a failed run out on both sides of the ratio", () => {
    const failed = { ...record("peer", 2, 0), measurements: [], failed: "3 messages did not settle" };
    const [row] = collectRows([...runs.filter(({ system, run }) => system === "ours" || run !== 2), failed], "ours");
    expect(row?.peers[0]?.spread.runs).toEqual([20, 35]);
    expect(row?.peers[0]?.ratio.runs).toEqual([0.5, 0.4]);
  });

  test("with the same name in two figures stay separate, in insertion order", () => {
    const rows = collectRows([record("ours", 1, 10), { ...record("ours", 1, 11), figure: "leader-kill" }], "ours");
    expect(rows.map(({ figure, spread }) => [figure, spread.median])).toEqual([
      ["alone", 10],
      ["leader-kill", 11],
    ]);
  });
});

describe("the table", () => {
  test("has the peer's columns only when there is one", () => {
    expect(formatResultTable(collectRows(runs.slice(0, 1), "ours"))).toBe(
      [
        "|       | figure    | unit | ours, min / median / max | goal      |",
        "|-------|-----------|------|--------------------------|-----------|",
        "| alone | one alone | ms   | 10 / 10 / 10             | ≤ 12, met |",
      ].join("\n"),
    );
  });

  test("has a line for each peer", () => {
    const both = [...runs, record("other set-up", 1, 5)];
    expect(formatResultTable(collectRows(both, "ours")).split("\n").slice(2)).toEqual([
      "| alone | one alone | ms   | 10 / 12 / 14             | ≤ 12, met | peer         | 20 / 35 / 60           | 0.2 / 0.4 / 0.5                 |",
      "| alone | one alone | ms   | 10 / 12 / 14             | ≤ 12, met | other set-up | 5 / 5 / 5              | 2 / 2 / 2                       |",
    ]);
  });

  test("reports whether the two differ once there are enough runs", () => {
    const ratios = (...all: number[]) =>
      all.flatMap((ratio, run) => [record("ours", run, 100 * ratio), record("earlier", run, 100)]);
    const last = (of: readonly RunRecord[]) => formatResultTable(collectRows(of, "ours")).split("|").at(-2)?.trim();
    expect(last(ratios(1.02, 1.03, 1.04, 1.03, 1.05, 1.03, 1.02, 1.03))).toBe("+3 % (+2 to +5 %)");
    expect(last(ratios(0.99, 1.03, 1.04, 1.03, 1.05, 1.03, 1.02, 1.03))).toBe("none beyond the spread (-1 to +5 %)");
    expect(last(ratios(1.02, 1.03))).toBe("1.02 / 1.02 / 1.03");
  });

  test("formats numbers compactly", () => {
    expect(
      [0, 0.123456, 12.345, 999.4, 123_456.7, -0.5, Number.NaN, Number.POSITIVE_INFINITY].map(formatNumber),
    ).toEqual(["0", "0.123", "12.3", "999", "123,457", "-0.5", "–", "–"]);
  });
});

describe("the document", () => {
  const report: Report = {
    startedAt: "2026-01-01T00:00:00.000Z",
    systems: [{ name: "ours", description: "this project" }],
    machine: { cpu: "a CPU", cores: 2, memoryBytes: 2 ** 33, kernel: "6.1", node: "v24", filesystem: "ext4" },
    warmupMs: 5_000,
    measureMs: 12_000,
    soakMs: 60_000,
    rows: collectRows(runs.slice(0, 1), "ours"),
    runs: [record("ours", 1, 10), { ...record("ours", 2, 0), measurements: [], failed: "a message was refused" }],
  };

  test("lists the host, its load before each run, and the failures", () => {
    const text = renderReport(report);
    expect(text).toContain("2 cores (a CPU), 8 GiB, Linux 6.1, Node v24, data on ext4");
    expect(text).toContain("load average before each run: 0.50 0.50");
    expect(text).toContain("- run 2 of ours, figure alone, failed and is not counted: a message was refused");
    expect(text).toContain(formatResultTable(report.rows));
  });

  test("warns of small differences between few runs", () => {
    const warning = "a small difference may be noise";
    expect(renderReport({ ...report, rows: collectRows(runs, "ours") })).toContain(warning);
    const many = Array.from({ length: 8 }, (_, run) => [record("ours", run, 10), record("peer", run, 20)]).flat();
    expect(renderReport({ ...report, rows: collectRows(many, "ours") })).not.toContain(warning);
    expect(renderReport(report)).not.toContain(warning);
  });

  test("goes between its own two comments and nowhere else", () => {
    const document = "# B\n<!-- bench -->\nold\n<!-- /bench -->\ntext\n<!-- bench cometbft -->\n<!-- /bench -->\n";
    expect(replaceTable(document, "new", "cometbft")).toBe(
      "# B\n<!-- bench -->\nold\n<!-- /bench -->\ntext\n<!-- bench cometbft -->\nnew\n<!-- /bench -->\n",
    );
    expect(replaceTable(document, "new", undefined)).toContain("<!-- bench -->\nnew\n<!-- /bench -->\ntext");
    expect(() => replaceTable("# B", "new", undefined)).toThrow("<!-- bench -->");
  });
});
