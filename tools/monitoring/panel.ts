/** Defines panels: a question, its queries, and how a bad answer is shown. */
import { createSelectors, type Selectors } from "./typed-promql-selectors.ts";

export interface Panel {
  readonly title: string;
  /** Says which question the panel answers, and how to read it. */
  readonly description: string;
  /**
   * The present: `verdict` (words on a colour, see verdict.ts), `number` or `bars`. Over time: `lines`, or stacked
   * `bands` for states and their shares.
   */
  readonly view: "verdict" | "number" | "bars" | "lines" | "bands";
  /** Unit as Grafana names it; `count` is a whole number. */
  readonly unit: "count" | "short" | "s" | "bytes" | "percentunit" | "ops";
  readonly queries: readonly Query[];
  /** Where values stop being good; `below` when low values are bad. A graph draws it as a dashed line. */
  readonly limit?: ({ readonly from: number } | { readonly below: number }) & { readonly tone: "warning" | "bad" };
  /** Grafana's colours by the names of series. `faults`: every series is one, and red. */
  readonly colors?: Readonly<Record<string, string>> | "faults";
  /** Set for panels that are otherwise empty, with the text shown then. It must also be true if nobody reports. */
  readonly only?: {
    readonly during: "a change" | "a rollout" | "an audit" | "an export" | "a link" | "netting" | "screening" | "sites";
    readonly empty: string;
  };
  /** Name of the alert whose runbook applies. */
  readonly runbook?: string;
}

export interface Query {
  readonly expr: string;
  /** Names the series; `{{label}}` is the value of a label. */
  readonly legend: string;
}

export interface Dashboard {
  /** Name of the file; after `swarm-`, also the dashboard's address. */
  readonly name: string;
  readonly title: string;
  readonly description: string;
  /** The first row answers the dashboard's question. A row's panels share its width. */
  readonly rows: readonly (readonly Panel[])[];
}

/** Selectors for the chosen swarm. */
export const swarmSelectors: Selectors = createSelectors('swarm="$swarm"');
/** Selectors for the chosen seats of that swarm. */
export const seatSelectors: Selectors = createSelectors('swarm="$swarm",seat=~"$seat"');
/** What `$seat` is for "All". It matches no empty label, because gateways and archivers report their processes too. */
export const allSeats = ".+";
/** Selectors for series that belong to no swarm. */
export const globalSelectors: Selectors = createSelectors("");

/** Window of rates; Grafana fits it to the scrape interval and the panel's width. */
export const window = "$__rate_interval";

/** Rate per second, summed over all labels except those in `by`. */
export const rate = (series: string, ...by: readonly string[]) =>
  `sum${by.length === 0 ? "" : ` by (${by.join(", ")})`} (rate(${series}[${window}]))`;

/** Quantile of a histogram, over all labels except those in `by`. */
export const quantile = (q: number, buckets: string, ...by: readonly string[]) =>
  `histogram_quantile(${q}, ${rate(buckets, "le", ...by)})`;

/** Name of the series that `orNone` adds. */
export const none = "none";

/**
 * The series above 0, named by `label`, so that the legend lists only what has happened. While there is no such series
 * and `reported` has one, a series `none` is 0: an empty graph then always means that nobody reports.
 */
export const orNone = (expr: string, label: string, reported = expr): Query => ({
  expr: `(${expr}) > 0 or on () label_replace(0 * group(${reported}), "${label}", "${none}", "", "")`,
  legend: `{{${label}}}`,
});

/** Gives each series a label `name` with the values of `labels`, separated by spaces. */
export const named = (expr: string, ...labels: readonly string[]) =>
  `label_join(${expr}, "name", " ", ${labels.map((label) => `"${label}"`).join(", ")})`;

/** Rates per second by these labels, of what has happened. */
export const ratesOrNone = (series: string, ...by: readonly string[]): Query =>
  orNone(named(rate(series, ...by), ...by), "name", series);
