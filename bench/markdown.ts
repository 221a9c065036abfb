/** Formats numbers, and Markdown tables that are also readable in a terminal. */
import type { Spread } from "../testkit/statistics.ts";

/** A Markdown table of cells; the first row is the header. */
export function formatMarkdownTable(cells: readonly (readonly string[])[]): string {
  const widths = (cells[0] ?? []).map((_, column) => Math.max(...cells.map((row) => (row[column] ?? "").length)));
  const line = (row: readonly string[]) => `| ${row.map((cell, at) => cell.padEnd(widths[at] ?? 0)).join(" | ")} |`;
  const [head = [], ...body] = cells;
  return [line(head), `|${widths.map((width) => "-".repeat(width + 2)).join("|")}|`, ...body.map(line)].join("\n");
}

export function formatSpread({ min, median, max }: Spread): string {
  return [min, median, max].map(formatNumber).join(" / ");
}

/** Three significant digits, or all digits of larger whole numbers. */
export function formatNumber(value: number): string {
  if (!Number.isFinite(value)) return "–";
  return Math.abs(value) >= 1000 ? Math.round(value).toLocaleString("en-US") : String(Number(value.toPrecision(3)));
}
