/** Draws latency against load as an SVG image, with a logarithmic latency axis. */
import { formatNumber } from "../markdown-result-table.ts";

export interface Curve {
  readonly name: string;
  /** Documents offered per second, and latencies in ms. */
  readonly points: readonly { readonly offered: number; readonly p50: number; readonly p99: number }[];
}

const [width, height] = [800, 420];
const [left, right, top, bottom] = [64, 580, 48, 344];
/** Okabe and Ito's palette, which colour-blind readers can distinguish. */
const colors = ["#0072b2", "#d55e00", "#009e73", "#cc79a7", "#e69f00"];
const roundNumbers = [1, 10, 100, 1_000, 10_000, 100_000].flatMap((power) => [power, 2 * power, 5 * power]);

const text = (x: number, y: number, content: string, attributes = "") =>
  `<text x="${x}" y="${y}" ${attributes}>${content.replaceAll("&", "&amp;").replaceAll("<", "&lt;")}</text>`;

export function drawPlot(curves: readonly Curve[], caption: string): string {
  const isMeasured = ({ p50 }: Curve["points"][number]) => Number.isFinite(p50);
  const all = curves.flatMap(({ points }) => points.filter(isMeasured));
  const maxLoad = Math.max(...all.map(({ offered }) => offered));
  const step = roundNumbers.find((each) => 7 * each >= maxLoad) ?? maxLoad;
  const steps = Math.ceil(maxLoad / step);
  const low = roundNumbers.findLast((each) => all.every(({ p50 }) => each <= p50)) ?? 1;
  const high = roundNumbers.find((each) => all.every(({ p99 }) => each > p99)) ?? 1e6;
  const x = (load: number) => Math.round(left + ((right - left) * load) / (steps * step));
  const y = (ms: number) => Math.round(bottom - ((bottom - top) * Math.log(ms / low)) / Math.log(high / low));
  const loadTicks = Array.from({ length: steps + 1 }, (_, at) => at * step).flatMap((load) => [
    `<path d="M${x(load)} ${top}V${bottom}" stroke="#e4e4e4"/>`,
    text(x(load), bottom + 20, formatNumber(load), 'text-anchor="middle"'),
  ]);
  const latencyTicks = roundNumbers
    .filter((ms) => ms >= low && ms <= high)
    .flatMap((ms) => [
      `<path d="M${left} ${y(ms)}H${right}" stroke="#e4e4e4"/>`,
      text(left - 8, y(ms) + 4, formatNumber(ms), 'text-anchor="end"'),
    ]);
  const lines = curves.flatMap(({ name, points }, at) =>
    (["p99", "p50"] as const).flatMap((percentile, row) => {
      const stroke = `fill="none" stroke="${colors[at]}" stroke-width="2" stroke-dasharray="${row === 0 ? "5 4" : "none"}"`;
      const places = points.filter(isMeasured).map((point) => [x(point.offered), y(point[percentile])]);
      const legendY = top + 8 + 52 * at + 20 * row;
      return [
        `<path d="M${places.join("L")}M${right + 16} ${legendY}h24" ${stroke}/>`,
        ...places.map(([cx, cy]) => `<circle cx="${cx}" cy="${cy}" r="3" fill="${colors[at]}"/>`),
        text(right + 48, legendY + 4, `${name}, ${percentile}`),
      ];
    }),
  );
  const title = "From pacs.008 to final pacs.002 and delivery, ms";
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" font-family="sans-serif" font-size="13" fill="#222">`,
    `<title>${title}</title>`,
    `<rect width="${width}" height="${height}" fill="#fff"/>`,
    text(left, 28, title, 'font-size="15" font-weight="bold"'),
    ...loadTicks,
    ...latencyTicks,
    ...lines,
    text((left + right) / 2, bottom + 42, "documents offered per second", 'text-anchor="middle"'),
    text(left, height - 10, caption, 'font-size="10" fill="#666"'),
    "</svg>\n",
  ].join("\n");
}
