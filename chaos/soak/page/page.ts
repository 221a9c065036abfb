/** Writes the page of a soak: one HTML file that loads nothing else. */
import { readFileSync } from "node:fs";
import { formatSpan, type Metric, type Series, type Summary, totalOf } from "../verdict/summary.ts";
import type { Verdict } from "../verdict/verdict.ts";

/** However long the run, a line has no more points than these. */
const maxPoints = 1_000;
const mebibyte = 2 ** 20;
const plots: readonly { readonly id: Metric; readonly title: string; readonly unit: number }[] = [
  { id: "latency", title: "Time until a payment is answered, ms", unit: 1 },
  { id: "memory", title: "Resident memory of each program's largest process, MiB", unit: mebibyte },
  { id: "files", title: "Open files of each program's process with the most", unit: 1 },
  {
    id: "disk",
    title: "Disk: the largest validator's log, history and audit trail, and the runner's books, MiB",
    unit: mebibyte,
  },
];
const style = `
  body { font: 15px/1.45 system-ui, sans-serif; color: #222; max-width: 1100px; margin: 2em auto; padding: 0 1em }
  h2 { font-size: 1.05em; margin: 1.6em 0 0.3em }
  .list { border-collapse: collapse; width: 100% }
  .list :is(th, td) { text-align: left; vertical-align: top; padding: 0.3em 1em 0.3em 0; border-top: 1px solid #ddd; white-space: nowrap }
  .list td:last-child { white-space: pre-line; overflow-wrap: anywhere; width: 100% }
  details { margin-top: 1em }
  .passed { color: #00694d } .failed { color: #b02a00 } .unknown { color: #7a5c00 }`;

const read = (specifier: string) => readFileSync(new URL(import.meta.resolve(specifier)), "utf8");
const escaped = (text: unknown) => String(text).replaceAll("&", "&amp;").replaceAll("<", "&lt;");
const row = (...cells: readonly unknown[]) => `<tr>${cells.map((cell) => `<td>${escaped(cell)}</td>`).join("")}</tr>`;

/** Returns a line for each program, with its highest value in each step of time, so that no peak is lost. */
function linesOf(series: readonly Series[], totalMs: number, unit: number) {
  const stepMs = Math.max(1, totalMs / maxPoints);
  const lines = Array.from(
    Map.groupBy(series, ({ program }) => program),
    ([name, all]) => {
      const values: (number | null)[] = Array(maxPoints + 1).fill(null);
      for (const [at, value] of all.flatMap(({ points }) => points)) {
        const step = Math.min(maxPoints, Math.round(at / stepMs));
        values[step] = Math.max(values[step] ?? 0, Number((value / unit).toFixed(1)));
      }
      return { name, values };
    },
  );
  return { times: Array.from({ length: maxPoints + 1 }, (_, step) => Math.round(step * stepMs) / 1_000), lines };
}

export function writePage(summary: Summary, { state, checks }: Verdict): string {
  const { plan, stretches, faults, operations } = summary;
  const totalMs = totalOf(stretches);
  const data = {
    plots: plots.map(({ id, unit }) => ({ id, ...linesOf(summary.series[id], totalMs, unit) })),
    faults: faults.map(({ detail: _, ...fault }) => fault),
    kinds: [...new Set([...plan.faults, ...faults.map(({ kind }) => kind)])],
    breaks: stretches.slice(1).map((_, at) => totalOf(stretches.slice(0, at + 1)) / 1_000),
    end: totalMs / 1_000,
  };
  const [latency, ...others] = plots.map(({ id, title }) => `<h2>${title}</h2><div id="${id}"></div>`);
  const checkRows = checks.map(
    ({ name, state, lines }) =>
      `<tr><th scope="row">${name}</th><td class="${state}">${state}</td><td>${escaped(lines.join("\n"))}</td></tr>`,
  );
  const faultRows = faults.map(({ began, ended, kind, outcome, detail }) =>
    row(formatSpan(began), formatSpan(ended - began), kind, outcome, detail),
  );
  return `<!doctype html>
<html lang="en"><head><meta charset="utf-8"><title>Soak: ${state}</title><link rel="icon" href="data:,">
<style>${read("uplot/dist/uPlot.min.css")}${style}</style></head>
<body><main>
<h1>Soak: <span class="${state}">${state}</span></h1>
<table class="list">${checkRows.join("\n")}</table>
<p>Seed ${plan.seed}. A vertical line marks where the run was resumed. Drag to zoom, and double-click to see all again.</p>
${latency}
<h2>Faults: blue if they happened, grey if they were missed or interrupted</h2><div id="faults"></div>
${others.join("\n")}
<details><summary>All ${faults.length} faults</summary><table class="list">${faultRows.join("\n")}</table></details>
<details><summary>Operations, and accepted messages</summary><table class="list">${plan.operations.map((kind) => row(kind, operations.get(kind) ?? 0)).join("\n")}</table></details>
</main>
<script id="data" type="application/json">${JSON.stringify(data).replaceAll("<", "\\u003c")}</script>
<script>${read("uplot/dist/uPlot.iife.min.js")}</script>
<script type="module">${read("./draw.js")}</script>
</body></html>
`;
}
