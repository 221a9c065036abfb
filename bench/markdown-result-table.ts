/** Formats rows as a Markdown table that is also readable in a terminal. */

import { medianBounds, type Spread } from "../testkit/statistics.ts";
import type { Goal } from "./figures/figure.ts";
import type { RatioTarget } from "./system-under-test.ts";

export interface Row {
  readonly figure: string;
  readonly name: string;
  readonly unit: string;
  readonly goal: Goal | undefined;
  readonly spread: Spread;
  readonly peers: readonly PeerValues[];
}

/** A peer's values in the same runs. */
interface PeerValues {
  readonly system: string;
  readonly spread: Spread;
  /** Our value divided by the peer's for each run: each pair was measured one right after the other. */
  readonly ratio: Spread;
  readonly target?: RatioTarget | undefined;
}

/**
 * One line per row, or per row and peer. Values are min / median / max over the runs. With enough runs, a last column
 * says whether the two systems differ.
 */
export function formatResultTable(rows: readonly Row[]): string {
  const compared = rows.some(({ peers }) => peers.length > 0);
  const showDifference = hasEnoughRuns(rows);
  const head = ["", "figure", "unit", "ours, min / median / max", "goal"];
  const peerHead = ["peer", "its min / median / max", "ours ÷ peer, min / median / max"];
  if (showDifference) peerHead.push("difference");
  const body = rows.flatMap(({ figure, name, unit, goal, spread, peers }) => {
    const own = [figure, name, unit, formatSpread(spread), goal === undefined ? "" : goalCell(goal, spread.median)];
    if (!compared) return [own];
    if (peers.length === 0) return [[...own, ...peerHead.map(() => "")]];
    return peers.map(({ system, spread, ratio, target }) => {
      const cells = [...own, system, formatSpread(spread), ratioCell(ratio, target)];
      return showDifference ? [...cells, differenceCell(ratio)] : cells;
    });
  });
  return formatMarkdownTable([compared ? [...head, ...peerHead] : head, ...body]);
}

/** Whether there are enough runs to distinguish a difference from noise. */
export function hasEnoughRuns(rows: readonly Row[]): boolean {
  return rows.some(({ peers }) => peers.some(({ ratio }) => medianBounds(ratio) !== undefined));
}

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

/** The difference in percent of the peer's value: the median, if significant, and its confidence interval. */
function differenceCell(ratio: Spread): string {
  const bounds = medianBounds(ratio);
  if (bounds === undefined) return "too few runs";
  const [low, high] = bounds;
  const percent = (value: number) => `${value > 1 ? "+" : ""}${formatNumber(100 * (value - 1))}`;
  const size = low <= 1 && high >= 1 ? "none beyond the spread" : `${percent(ratio.median)} %`;
  return `${size} (${percent(low)} to ${percent(high)} %)`;
}

function ratioCell(ratio: Spread, target: RatioTarget | undefined): string {
  const verdicts = Object.entries(target ?? {}).map(
    ([name, value]) => `${name} ${goalCell({ bound: "at-least", value }, ratio.median)}`,
  );
  return [formatSpread(ratio), ...verdicts].join("; ");
}

/** Compares the goal with the median. */
function goalCell({ bound, value }: Goal, median: number): string {
  const met = bound === "at-least" ? median >= value : median <= value;
  return `${bound === "at-least" ? "≥" : "≤"} ${formatNumber(value)}, ${met ? "met" : "missed"}`;
}

/** Three significant digits, or all digits of larger whole numbers. */
export function formatNumber(value: number): string {
  if (!Number.isFinite(value)) return "–";
  return Math.abs(value) >= 1000 ? Math.round(value).toLocaleString("en-US") : String(Number(value.toPrecision(3)));
}
