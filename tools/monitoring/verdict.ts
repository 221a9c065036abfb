/** Panels that answer in words. The query returns the words as a label, and their colour as the value. */
import type { Panel } from "./panel.ts";

/** Grafana's colour of each tone. A tone's position is the value that stands for it. */
export const toneColors = {
  unknown: "#6e7079",
  good: "green",
  changing: "purple",
  warning: "orange",
  bad: "red",
  // These tell apart the stages of a rollout, which would all be `changing`.
  resting: "#5b7a6a",
  starting: "dark-yellow",
  proving: "#1f9e9e",
  alarming: "dark-red",
} as const;
export type Tone = keyof typeof toneColors;

export const noData = "No data";

export interface Case {
  /** The case applies if this expression has a series, whatever its value. */
  readonly when: string;
  /** `{{label}}` is the value of a label. Each different text gets a tile. */
  readonly text: string;
  readonly tone: Exclude<Tone, "unknown">;
}

const placeholder = /{{(\w+)}}/g;

function seriesOf(when: string, text: string, tone: Tone): string {
  const labels = [...text.matchAll(placeholder)].map(([, label]) => label);
  const series = `${Object.keys(toneColors).indexOf(tone)} * group by (${labels.join(", ")}) (${when})`;
  if (labels.length === 0) return `label_replace(${series}, "text", "${text}", "", "")`;
  const joined = `label_join(${series}, "text", ";", ${labels.map((label) => `"${label}"`).join(", ")})`;
  const replacement = text.replace(placeholder, (_, label) => `$${labels.indexOf(label) + 1}`);
  return `label_replace(${joined}, "text", "${replacement}", "text", "${labels.map(() => "(.*)").join(";")}")`;
}

/**
 * Shows the first case that applies, or a grey "No data". So a good case needs evidence of its own, and the query is
 * never empty, which Grafana would draw as a box without words.
 */
export function verdict(...cases: readonly Case[]): Pick<Panel, "view" | "unit" | "queries"> {
  const answers = cases.map(({ when, text, tone }) => seriesOf(when, text, tone));
  const expr = [...answers, seriesOf("vector(1)", noData, "unknown")].join("\nor on () ");
  return { view: "verdict", unit: "count", queries: [{ expr, legend: "{{text}}" }] };
}
