/** Runs every query of every dashboard as Grafana does. */
import { setTimeout as delay } from "node:timers/promises";
import { scaledNow } from "../../../lib/testing/cpu-speed-clock.ts";
import { dashboards } from "../../../tools/monitoring/generated-files.ts";
import type { Panel } from "../../../tools/monitoring/panel.ts";
import type { Prometheus } from "./prometheus.ts";

const timeoutMs = 60_000;
const scrapeIntervalMs = 1_000;
/** Replaces the variables as Grafana does. */
const interpolateVariables = (expr: string) =>
  expr.replaceAll("$swarm", "default/quickstart").replaceAll("$seat", ".*").replaceAll("$__rate_interval", "10s");

/**
 * Waits until each panel with this `during` has had data; undefined selects the panels that always have some. Audits are
 * left out: a day has to end before an auditor signs it.
 */
export async function waitForPanelData(
  prometheus: Prometheus,
  during: NonNullable<Panel["only"]>["during"] | undefined,
): Promise<string> {
  const wanted = dashboards.flatMap(({ title, panels }) =>
    panels
      .filter(({ only }) => only?.during === during)
      .flatMap((panel) => panel.queries.map((query) => ({ ...query, name: `${title} / ${panel.title}` }))),
  );
  let missing = wanted;
  for (const until = scaledNow() + timeoutMs; missing.length > 0; await delay(scrapeIntervalMs)) {
    const answers = await Promise.all(missing.map(({ expr }) => prometheus.query(interpolateVariables(expr))));
    for (const [index, series] of answers.entries()) {
      const { name, legend } = missing[index]!;
      const unnamed = [...legend.matchAll(/{{(\w+)}}/g)].find(([, label = ""]) =>
        series.some(({ labels }) => labels[label] === undefined),
      );
      if (unnamed) throw new Error(`${name}: a series has no ${unnamed[1]}, which its legend uses`);
    }
    missing = missing.filter((_, index) => answers[index]!.every(({ value }) => Number.isNaN(value)));
    if (missing.length > 0 && scaledNow() > until)
      throw new Error(
        `no data: ${missing.map(({ name, expr }) => `${name}: ${interpolateVariables(expr)}`).join("; ")}. ${await prometheus.scrapeErrors()}`,
      );
  }
  return `${wanted.length} queries have data`;
}
