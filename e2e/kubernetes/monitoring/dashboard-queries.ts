/** Runs every query of every dashboard as Grafana does. */
import assert from "node:assert/strict";
import { setTimeout as delay } from "node:timers/promises";
import { patientNow } from "../../../lib/testing/cpu-speed-clock.ts";
import { dashboards } from "../../../tools/monitoring/generated-files.ts";
import { allSeats, type Panel } from "../../../tools/monitoring/panel.ts";
import { noData } from "../../../tools/monitoring/verdict.ts";
import type { Prometheus, Series } from "./prometheus.ts";

const timeoutMs = 60_000;
const scrapeIntervalMs = 1_000;
/** Samples bear the time at which their scrape began, so the answer for a more recent time may still change, ms. */
const scrapeDelayMs = 3 * scrapeIntervalMs;
/** Replaces the variables as Grafana does. */
export const interpolateVariables = (expr: string, swarm = "default/quickstart") =>
  expr.replaceAll("$swarm", swarm).replaceAll("$seat", allSeats).replaceAll("$__rate_interval", "10s");

/** Names a series as Grafana does. Throws if it lacks a label that the legend uses. */
export const formatLegend = (legend: string, labels: Series["labels"]) =>
  legend.replaceAll(/{{(\w+)}}/g, (_, label: string) => {
    assert(labels[label], `${JSON.stringify(labels)} has no ${label} for the legend ${legend}`);
    return labels[label];
  });

/** Returns the first second from `since` on at which the expression has a series. Times are in ms since the Unix epoch. */
export async function waitForSeries(
  prometheus: Prometheus,
  expr: string,
  ms: number,
  since = Date.now(),
): Promise<number> {
  for (let at = since, until = patientNow() + ms; ; at += scrapeIntervalMs) {
    await delay(Math.max(0, at + scrapeDelayMs - Date.now()));
    const found = await prometheus.queryRange(expr, { from: at, to: at, stepMs: scrapeIntervalMs });
    if (found.length > 0) return at;
    assert(patientNow() < until, `no series: ${expr}. ${await prometheus.scrapeErrors()}`);
  }
}

/** An expression that has a series while the verdict's words match the regular expression. */
export function verdictIs({ queries }: Panel, words: string): string {
  const matching = `label_replace(${interpolateVariables(queries[0]!.expr)}, "matches", "yes", "text", "${words}")`;
  return `${matching} and on (matches) label_replace(vector(1), "matches", "yes", "", "")`;
}

export const waitForVerdict = (prometheus: Prometheus, panel: Panel, words: string): Promise<number> =>
  waitForSeries(prometheus, verdictIs(panel, words), 3 * timeoutMs);

/**
 * Waits until each panel with this `during` has had data; undefined selects the panels that always have some. Audits are
 * left out: a day has to end before an auditor signs it.
 */
export async function waitForPanelData(
  prometheus: Prometheus,
  during: NonNullable<Panel["only"]>["during"] | undefined,
): Promise<string> {
  const wanted = dashboards.flatMap(({ title, rows }) =>
    rows
      .flat()
      .filter(({ only }) => only?.during === during)
      .flatMap((panel) => panel.queries.map((query) => ({ ...query, name: `${title} / ${panel.title}` }))),
  );
  let missing = wanted;
  for (const until = patientNow() + timeoutMs; missing.length > 0; await delay(scrapeIntervalMs)) {
    const answers = await Promise.all(missing.map(({ expr }) => prometheus.query(interpolateVariables(expr))));
    for (const [index, series] of answers.entries())
      for (const { labels } of series) formatLegend(missing[index]!.legend, labels);
    const isEmpty = ({ labels, value }: Series) => Number.isNaN(value) || labels["text"] === noData;
    missing = missing.filter((_, index) => answers[index]!.every(isEmpty));
    if (missing.length > 0 && patientNow() > until)
      throw new Error(
        `no data: ${missing.map(({ name, expr }) => `${name}: ${interpolateVariables(expr)}`).join("; ")}. ${await prometheus.scrapeErrors()}`,
      );
  }
  return `${wanted.length} queries have data`;
}
