/** Draws lines as an SVG image, with a logarithmic vertical axis. */
import { formatNumber } from "./markdown.ts";

interface Line {
  readonly name: string;
  readonly points: readonly (readonly [x: number, y: number])[];
}

interface Plot {
  readonly title: string;
  readonly xLabel: string;
  readonly caption: string;
  /** Each pair has a colour. */
  readonly pairs: readonly (readonly [dashed: Line, solid: Line])[];
}

const [width, height] = [800, 420];
const [left, right, top, bottom] = [64, 580, 48, 344];
/** Okabe and Ito's palette, which colour-blind readers can distinguish. */
const colors = ["#0072b2", "#d55e00", "#009e73", "#cc79a7", "#e69f00"];
const roundNumbers = [1, 10, 100, 1_000, 10_000, 100_000].flatMap((power) => [power, 2 * power, 5 * power]);

const text = (x: number, y: number, content: string, attributes = "") =>
  `<text x="${x}" y="${y}" ${attributes}>${content.replaceAll("&", "&amp;").replaceAll("<", "&lt;")}</text>`;

export function drawPlot({ title, xLabel, caption, pairs }: Plot): string {
  const isMeasured = ([, value]: Line["points"][number]) => Number.isFinite(value);
  const all = pairs.flat().flatMap(({ points }) => points.filter(isMeasured));
  const maxX = Math.max(...all.map(([place]) => place));
  const step = roundNumbers.find((each) => 7 * each >= maxX) ?? maxX;
  const steps = Math.ceil(maxX / step);
  const low = roundNumbers.findLast((each) => all.every(([, value]) => each <= value)) ?? 1;
  const high = roundNumbers.find((each) => all.every(([, value]) => each > value)) ?? 1e6;
  const x = (place: number) => Math.round(left + ((right - left) * place) / (steps * step));
  const y = (value: number) => Math.round(bottom - ((bottom - top) * Math.log(value / low)) / Math.log(high / low));
  const xTicks = Array.from({ length: steps + 1 }, (_, at) => at * step).flatMap((place) => [
    `<path d="M${x(place)} ${top}V${bottom}" stroke="#e4e4e4"/>`,
    text(x(place), bottom + 20, formatNumber(place), 'text-anchor="middle"'),
  ]);
  const yTicks = roundNumbers
    .filter((value) => value >= low && value <= high)
    .flatMap((value) => [
      `<path d="M${left} ${y(value)}H${right}" stroke="#e4e4e4"/>`,
      text(left - 8, y(value) + 4, formatNumber(value), 'text-anchor="end"'),
    ]);
  const lines = pairs.flatMap((pair, at) =>
    pair.flatMap(({ name, points }, row) => {
      const stroke = `fill="none" stroke="${colors[at]}" stroke-width="2" stroke-dasharray="${row === 0 ? "5 4" : "none"}"`;
      const places = points.filter(isMeasured).map(([place, value]) => [x(place), y(value)]);
      const legendY = top + 8 + 52 * at + 20 * row;
      return [
        `<path d="M${places.join("L")}M${right + 16} ${legendY}h24" ${stroke}/>`,
        ...places.map(([cx, cy]) => `<circle cx="${cx}" cy="${cy}" r="3" fill="${colors[at]}"/>`),
        text(right + 48, legendY + 4, name),
      ];
    }),
  );
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" font-family="sans-serif" font-size="13" fill="#222">`,
    `<title>${title}</title>`,
    `<rect width="${width}" height="${height}" fill="#fff"/>`,
    text(left, 28, title, 'font-size="15" font-weight="bold"'),
    ...xTicks,
    ...yTicks,
    ...lines,
    text((left + right) / 2, bottom + 42, xLabel, 'text-anchor="middle"'),
    text(left, height - 10, caption, 'font-size="10" fill="#666"'),
    "</svg>\n",
  ].join("\n");
}
