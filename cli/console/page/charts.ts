/** Latency and throughput over the last minutes. */
import uPlot from "uplot";
import type { ConsoleStats } from "../data-source.ts";
import { byId, setText } from "./dom.ts";
import { formatMs, formatRate, formatTime } from "./format.ts";

const maxPoints = 600;
const heightPx = 200;

export interface ChartsView {
  readonly show: (stats: readonly ConsoleStats[]) => void;
}

interface Line {
  readonly label: string;
  /** CSS custom property with the line's colour. */
  readonly colour: string;
  readonly value: (stats: ConsoleStats) => number | null;
  readonly fill: boolean;
}

export function createCharts(): ChartsView {
  const points: ConsoleStats[] = [];
  const charts = [
    createChart("latency-plot", [
      { label: "p99", colour: "--p99", value: ({ p99 }) => p99, fill: true },
      { label: "p50", colour: "--p50", value: ({ p50 }) => p50, fill: false },
    ]),
    createChart("throughput-plot", [
      { label: "payments/s", colour: "--rate", value: ({ paymentsPerSecond }) => paymentsPerSecond, fill: true },
    ]),
  ];
  const latencyText = byId("latency-text", HTMLElement);
  const throughputText = byId("throughput-text", HTMLElement);
  return {
    show: (stats) => {
      points.push(...stats);
      points.splice(0, points.length - maxPoints);
      for (const draw of charts) draw(points);
      const last = points.at(-1);
      if (last === undefined) return;
      setText(latencyText, `Now p50 ${formatMs(last.p50)} ms, p99 ${formatMs(last.p99)} ms.`);
      setText(throughputText, `Now ${formatRate(last.paymentsPerSecond)} payments per second.`);
    },
  };
}

/** Draws a chart into the element, and adapts it to the element's width and the colour scheme. */
function createChart(id: string, lines: readonly Line[]): (points: readonly ConsoleStats[]) => void {
  const container = byId(id, HTMLElement);
  let data: uPlot.AlignedData = [[], ...lines.map(() => [])];
  const size = () => ({ width: Math.max(200, container.clientWidth), height: heightPx });
  const build = () => {
    const colour = (name: string) => getComputedStyle(container).getPropertyValue(name).trim();
    const axis = {
      stroke: colour("--muted"),
      font: "12px system-ui, sans-serif",
      grid: { stroke: colour("--line"), width: 1 },
      ticks: { show: false },
    };
    return new uPlot(
      {
        ...size(),
        legend: { show: false },
        cursor: { show: false },
        padding: [12, 28, 0, 0],
        scales: { y: { range: (_, __, top) => [0, top > 0 ? top * 1.2 : 10] } },
        axes: [
          { ...axis, size: 30, grid: { show: false }, values: (_, times) => times.map(formatAxisTime), space: 90 },
          { ...axis, size: 46, space: 36, values: (_, values) => values.map((value) => formatRate(value)) },
        ],
        series: [
          {},
          ...lines.map(({ label, colour: name, fill }) => ({
            label,
            stroke: colour(name),
            width: 2,
            points: { show: false },
            ...(fill ? { fill: colour(`${name}-fill`) } : {}),
          })),
        ],
      },
      data,
      container,
    );
  };
  let plot = build();
  new ResizeObserver(() => plot.setSize(size())).observe(container);
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => {
    plot.destroy();
    plot = build();
  });
  return (points) => {
    data = [points.map(({ time }) => time / 1000), ...lines.map(({ value }) => points.map(value))];
    plot.setData(data);
  };
}

const formatAxisTime = (seconds: number): string => formatTime(seconds * 1000);
