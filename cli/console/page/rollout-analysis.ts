/** Shows the measurements behind each verdict: seats on the new revision against the other seats. */
import type { ConsoleFinding } from "../data-source.ts";
import { byId, html } from "./dom.ts";
import { formatCount, formatMs } from "./format.ts";

const names: Readonly<Record<ConsoleFinding["metric"], string>> = {
  FinalityLatency: "Finality latency, p95",
  ViewTimeouts: "Views timed out",
  MissedVotes: "Votes missed",
  ExecutionLag: "Execution lag",
  Rejections: "Messages rejected",
};
const verdicts: Readonly<Record<ConsoleFinding["verdict"], string>> = {
  NotWorse: "not worse",
  Worse: "worse",
  Unclear: "not clear yet",
};

export function createAnalysis(): (findings: readonly ConsoleFinding[]) => void {
  const section = byId("rollout-analysis", HTMLElement);
  const body = byId("findings", HTMLTableSectionElement);
  let shown: string | undefined;
  return (findings) => {
    const text = JSON.stringify(findings);
    if (text === shown) return;
    shown = text;
    section.hidden = findings.length === 0;
    body.replaceChildren(...findings.map(renderRow));
  };
}

function renderRow({ metric, verdict, changedValue, othersValue, ...numbers }: ConsoleFinding): HTMLTableRowElement {
  const { changedSamples, othersSamples, windows, p } = numbers;
  const cell = (text: string) => html("td", { class: "number" }, text);
  return html(
    "tr",
    {},
    html("th", { scope: "row" }, names[metric]),
    html("td", {}, html("span", { class: "verdict", "data-verdict": verdict }, verdicts[verdict])),
    cell(formatMetric(metric, changedValue)),
    cell(formatMetric(metric, othersValue)),
    cell(`${formatCount(changedSamples)} and ${formatCount(othersSamples)}`),
    cell(formatCount(windows)),
    cell(p < 0.0001 ? "< 0.0001" : p.toFixed(4)),
  );
}

function formatMetric(metric: ConsoleFinding["metric"], value: number): string {
  if (metric === "FinalityLatency") return `${formatMs(value * 1_000)} ms`;
  return metric === "ExecutionLag" ? `${value.toFixed(1)} blocks` : `${(value * 100).toFixed(2)} %`;
}
