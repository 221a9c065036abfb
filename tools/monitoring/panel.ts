/** Defines panels: a question, its queries, and how a bad answer is shown. */
import { createSelectors, type Selectors } from "./typed-promql-selectors.ts";

export interface Panel {
  readonly title: string;
  /** Says which question the panel answers, and how to read it. */
  readonly description: string;
  /**
   * `number`: the newest value, large. `names`: the series that exist. `lines`: values over time. `states`: 0 or 1 over
   * time.
   */
  readonly view: "number" | "names" | "lines" | "states";
  /** Unit as Grafana names it. */
  readonly unit: "short" | "s" | "bytes" | "percentunit" | "ops" | "none";
  readonly queries: readonly Query[];
  /** Threshold of bad values; `below` when low values are bad. */
  readonly bad?: { readonly from: number } | { readonly below: number };
  /** Set for panels that are otherwise empty, with the text shown then. */
  readonly only?: {
    readonly during: "a fault" | "a change" | "an audit" | "an export" | "netting" | "screening";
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
  /** Panels in the order in which people need them. */
  readonly panels: readonly Panel[];
}

/** Selectors for the chosen swarm. */
export const swarmSelectors: Selectors = createSelectors('swarm="$swarm"');
/** Selectors for the chosen seats of that swarm. */
export const seatSelectors: Selectors = createSelectors('swarm="$swarm",seat=~"$seat"');
/** Selectors for series that belong to no swarm. */
export const globalSelectors: Selectors = createSelectors("");

/** Window of rates; Grafana fits it to the scrape interval and the panel's width. */
const window = "$__rate_interval";

/** Rate per second, summed over all labels except those in `by`. */
export const rate = (series: string, ...by: readonly string[]) =>
  `sum${by.length === 0 ? "" : ` by (${by.join(", ")})`} (rate(${series}[${window}]))`;

/** Quantile of a histogram, over all labels except those in `by`. */
export const quantile = (q: number, buckets: string, ...by: readonly string[]) =>
  `histogram_quantile(${q}, ${rate(buckets, "le", ...by)})`;
