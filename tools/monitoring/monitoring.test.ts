/** Checks of dashboards, alerts and runbooks that the compiler cannot do. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Dashboard, Panel } from "@grafana/grafana-foundation-sdk/dashboard";
import { describe, expect, test } from "vitest";
import { deadlineKinds } from "../../lib/service/deadlines.ts";
import { alerts } from "./alerts.ts";
import { generateMonitoringFiles } from "./generated-files.ts";
import { noData, toneColors } from "./verdict.ts";

test("every alert has its section in the runbooks, in the same order, and no other section is there", () => {
  const page = readFileSync(join(import.meta.dirname, "../../docs/operations/runbooks.md"), "utf8");
  const sections = [...page.matchAll(/^## (.+)$/gm)].map(([, title]) => title);
  expect(sections).toEqual(alerts.map(({ alert }) => alert));
  const listed = [...page.matchAll(/^\| \[(\w+)\]\(#(\w+)\) \| (\w+) \| (.+?) \|/gm)].map(
    ([, name, anchor, severity, after]) => ({ name, anchor, severity, after }),
  );
  const text = (minutes: number) => (minutes === 0 ? "at once" : minutes === 60 ? "1 h" : `${minutes} min`);
  expect(listed).toEqual(
    alerts.map(({ alert, severity, forMinutes }) => ({
      name: alert,
      anchor: alert.toLowerCase(),
      severity,
      after: text(forMinutes),
    })),
  );
});

test("the page on upkeep has a row with the notice, and a section, for each kind of deadline and no other", () => {
  const page = readFileSync(join(import.meta.dirname, "../../docs/operations/upkeep.md"), "utf8");
  const rows = [...page.matchAll(/^\| \[`([a-z-]+)`\]\(#\1\) \|.*\| (\d+) \| (\d+|never) \|$/gm)];
  const notices = rows.map(([, kind, warn, page]) => [
    kind,
    { warnDays: Number(warn), pageDays: Number(page) || undefined },
  ]);
  expect(notices).toEqual(Object.entries(deadlineKinds));
  expect([...page.matchAll(/^### `(.+)`$/gm)].map(([, kind]) => kind)).toEqual(Object.keys(deadlineKinds));
});

const files = generateMonitoringFiles();
const dashboards: (Omit<Dashboard, "panels"> & { panels: Panel[] })[] = files
  .filter(({ path }) => path.endsWith(".json"))
  .map(({ content }) => JSON.parse(content));

test("every link of an alert or a panel opens the panel of its runbook", () => {
  const links = files.flatMap(({ content }) => content.match(/\/d\/[^\s"]+/g) ?? []);
  const opened = links.map((link) => {
    const { pathname, searchParams, hash } = new URL(link, "https://grafana.example");
    const { panels = [] } = dashboards.find(({ uid }) => pathname === `/d/${uid}`) ?? {};
    const panel = panels.find(({ id }) => `${id}` === searchParams.get("viewPanel"));
    expect([panel?.title?.toLowerCase(), hash], link).toEqual([searchParams.get("section"), ""]);
    return panel?.title;
  });
  expect(new Set(opened)).toEqual(new Set(alerts.map(({ alert }) => alert)));
});

describe.each(dashboards)("$title", ({ panels }) => {
  const graphs = panels.filter(({ type }) => type === "timeseries");
  const values = panels.filter(({ type }) => type !== "timeseries" && type !== "text");

  test("has panels with ids of their own, which fill its 24 columns without overlaps", () => {
    expect(new Set(panels.flatMap(({ id }) => id ?? [])).size).toBe(panels.length);
    const cells = panels.flatMap(({ gridPos }) => {
      const { x, y, w, h } = gridPos!;
      expect(x + w).toBeLessThanOrEqual(24);
      return Array.from({ length: w * h }, (_, index) => 24 * (y + Math.floor(index / w)) + x + (index % w));
    });
    expect(cells.toSorted((a, b) => a - b)).toEqual([...cells.keys()]);
  });

  test("answers in its first row without a graph, and gives every graph a legend", () => {
    expect(graphs.filter(({ gridPos }) => gridPos?.y === 0)).toEqual([]);
    for (const graph of graphs) {
      expect(graph).toMatchObject({ options: { legend: { showLegend: true } } });
      for (const target of graph.targets!) expect(target).toHaveProperty("legendFormat", expect.stringMatching(/\w/));
    }
  });

  test("shows only present values, and a missing one in grey words", () => {
    for (const { targets, fieldConfig, options } of values) {
      for (const target of targets!) expect(target).toMatchObject({ instant: true, range: false });
      const result = { text: expect.stringMatching(/^No/), color: toneColors.unknown };
      expect(fieldConfig?.defaults.mappings).toMatchObject([{ options: { match: "null+nan", result } }]);
      // Such a panel shows the names of series, so it needs one.
      if (Object(options).textMode === "name") expect(Object(targets![0]).expr).toContain(`"text", "${noData}"`);
    }
  });
});
