/** The row of statistics under the header. */
import type { ConsoleStats, ConsoleSwarm } from "../data-source.ts";
import { byId, html, setText } from "./dom.ts";
import { formatCount, formatMs, formatRate } from "./format.ts";

interface Tile {
  readonly label: string;
  readonly unit: string;
  readonly value: (stats: ConsoleStats, swarm: ConsoleSwarm) => string;
  readonly detail: (stats: ConsoleStats, swarm: ConsoleSwarm) => string;
}

const tiles: readonly Tile[] = [
  {
    label: "Height",
    unit: "",
    value: ({ height }) => formatCount(height),
    detail: ({ height, settledHeight }) =>
      settledHeight >= height ? "all blocks settled" : `settled up to ${formatCount(settledHeight)}`,
  },
  {
    label: "Finality p50",
    unit: "ms",
    value: ({ p50 }) => formatMs(p50),
    detail: ({ p50 }) => (p50 === null ? "no payment yet" : "acceptance to settlement"),
  },
  {
    label: "Finality p99",
    unit: "ms",
    value: ({ p99 }) => formatMs(p99),
    detail: ({ p99 }) => (p99 === null ? "no payment yet" : "slowest validator"),
  },
  {
    label: "Payments",
    unit: "/s",
    value: ({ paymentsPerSecond }) => formatRate(paymentsPerSecond),
    detail: ({ settledPayments }) => `${formatCount(settledPayments)} settled in all`,
  },
  {
    label: "Voting power",
    unit: "votes",
    value: ({ votingPower }, { totalPower }) => `${formatCount(votingPower)} of ${formatCount(totalPower)}`,
    detail: ({ votingPower, votingValidators, tolerableFailures }, { quorum }) =>
      votingPower < quorum
        ? `${formatCount(quorum - votingPower)} votes short of a quorum`
        : `tolerates ${tolerableFailures} of ${votingValidators} validators`,
  },
];

export interface StatTilesView {
  readonly show: (stats: ConsoleStats) => void;
}

export function createStatTiles(swarm: ConsoleSwarm): StatTilesView {
  const cells = tiles.map(({ label, unit, value, detail }) => {
    const number = html("span", { class: "value" }, "–");
    const small = html("dd", { class: "detail" }, "");
    const suffix = unit === "" ? [] : [html("span", { class: "unit" }, unit)];
    const tile = html("div", { class: "tile" }, html("dt", {}, label), html("dd", {}, number, ...suffix), small);
    return { tile, number, small, value, detail };
  });
  byId("stats", HTMLDListElement).replaceChildren(...cells.map(({ tile }) => tile));
  return {
    show: (stats) => {
      for (const { number, small, value, detail } of cells) {
        setText(number, value(stats, swarm));
        setText(small, detail(stats, swarm));
      }
    },
  };
}
