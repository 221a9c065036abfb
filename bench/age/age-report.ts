/** Compares the figures of a new and an aged chain with their targets. */
import { formatNumber } from "../markdown.ts";
import type { measureFullWindow } from "./full-window.ts";

export interface ChainFigures {
  /** Payments per second at saturation, in messages of one and of 1,000. */
  readonly singles: number;
  readonly files: number;
  /** A validator's CPU time for a single payment at saturation, µs. */
  readonly paymentUs: number;
  readonly restartSeconds: number;
  readonly joinSeconds: number;
  /** The largest validator's anonymous memory at the given rate, and the last third's mean over that of the one before. */
  readonly memoryBytes: number;
  readonly memoryGrowth: number;
}

export interface AgeFigures {
  /** Ids of the aged chain, of both chains' declared capacity, and of a full window at the given rate. */
  readonly ids: number;
  readonly capacity: number;
  readonly windowIds: number;
  readonly fresh: ChainFigures;
  readonly aged: ChainFigures;
  readonly window: Awaited<ReturnType<typeof measureFullWindow>>;
}

/** Seconds that commit 57984fdf needs, by its measured slopes. It scanned all ids once more for every three million. */
const oldRestart = (ids: number) => 0.32e-6 * ids;
const oldJoin = (ids: number) => (6.3e-6 + (0.16e-6 * ids) / 3e6) * ids;
const maxMegabytes = (capacity: number) => 350 + 2.6e-6 * capacity;

type Row = readonly [name: string, fresh: number, aged: number, bound?: "≥" | "≤", target?: number];

function measuredRows({ ids, capacity, fresh, aged }: AgeFigures): readonly Row[] {
  return [
    ["single payments/s", fresh.singles, aged.singles, "≥", 0.85 * fresh.singles],
    ["payments/s in files", fresh.files, aged.files, "≥", 0.85 * fresh.files],
    [
      "restart after kill -9, s",
      fresh.restartSeconds,
      aged.restartSeconds,
      "≤",
      fresh.restartSeconds + 0.35 * oldRestart(ids),
    ],
    ["join, s", fresh.joinSeconds, aged.joinSeconds, "≤", fresh.joinSeconds + 0.25 * oldJoin(ids)],
    ["largest validator, MB", fresh.memoryBytes / 1e6, aged.memoryBytes / 1e6, "≤", maxMegabytes(capacity)],
    ["memory, last third over middle third", fresh.memoryGrowth, aged.memoryGrowth, "≤", 1.05],
  ];
}

function windowRows({ ids, capacity, windowIds, fresh, aged, window }: AgeFigures): readonly Row[] {
  const scaled = (name: "restartSeconds" | "joinSeconds") =>
    fresh[name] + ((aged[name] - fresh[name]) * windowIds) / ids;
  const singles = (fresh.singles * fresh.paymentUs) / (fresh.paymentUs + 3 * (window.fullIdUs - window.newIdUs));
  const memory = aged.memoryBytes + window.tableBytes * (1 - capacity / windowIds);
  return [
    ["CPU per id in the store, µs", window.newIdUs, window.fullIdUs],
    ["building the table, s", 0, window.buildSeconds],
    ["table, bytes per id", 0, window.tableBytes / windowIds, "≤", 2.6],
    ["single payments/s, projected", fresh.singles, singles, "≥", 0.85 * fresh.singles],
    [
      "restart, s, projected",
      fresh.restartSeconds,
      scaled("restartSeconds"),
      "≤",
      fresh.restartSeconds + 0.35 * oldRestart(windowIds),
    ],
    [
      "join, s, projected",
      fresh.joinSeconds,
      scaled("joinSeconds"),
      "≤",
      fresh.joinSeconds + 0.25 * oldJoin(windowIds),
    ],
    ["largest validator, MB, projected", fresh.memoryBytes / 1e6, memory / 1e6, "≤", maxMegabytes(windowIds)],
  ];
}

function renderTable(title: string, rows: readonly Row[]): string {
  const lines = rows.map(([name, fresh, aged, bound, target = 0]) => {
    if (bound && !(aged > 0 && target > 0)) return `| ${name} | | | too noisy to judge |`;
    const held = bound === "≥" ? aged >= target : aged <= target;
    const verdict = bound ? `${bound} ${formatNumber(target)}, ${held ? "met" : "MISSED"}` : "";
    return `| ${name} | ${fresh === 0 ? "" : formatNumber(fresh)} | ${formatNumber(aged)} | ${verdict} |`;
  });
  return [`| | new | ${title} | target |`, "|---|---|---|---|", ...lines].join("\n");
}

/** Returns the report in Markdown. */
export function renderAgeReport(figures: AgeFigures): string {
  const millions = (ids: number) => `${formatNumber(ids / 1e6)} million ids`;
  const { ids, capacity, windowIds } = figures;
  return [
    renderTable(`aged, ${millions(ids)}`, measuredRows(figures)),
    `Four validator processes and a joining learner; both chains declare ${millions(capacity)}. Ballast: the aged ids are random, in real files with a valid history. Their blocks do not exist, the members share the files, and the page cache may hold them. The learner fetches and verifies every id, without load.`,
    `Targets: 0.85 × the new chain's rate; the new chain's time plus 0.35 × (restart) or 0.25 × (join) what commit 57984fdf needs for the ids, ${formatNumber(oldRestart(ids))} s and ${formatNumber(oldJoin(ids))} s; 350 MB plus 2.6 bytes per declared id.`,
    renderTable(`full window, ${millions(windowIds)}`, windowRows(figures)),
    "The store of ids alone, with a full table. Ballast: beyond the aged ids it holds random fingerprints, whose false answers read a real file. Projected rows are computed from the measured ones, and magnify their noise if the age is short.",
  ].join("\n\n");
}
