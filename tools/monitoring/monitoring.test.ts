/** Checks of dashboards, alerts and runbooks that the compiler cannot do. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { alerts } from "./alerts.ts";
import { dashboards } from "./generated-files.ts";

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

test("panels link to existing runbooks, and their titles are unique within a dashboard", () => {
  const names = alerts.map(({ alert }) => alert);
  for (const { panels } of dashboards) {
    expect(panels.flatMap(({ runbook }) => runbook ?? []).filter((name) => !names.includes(name))).toEqual([]);
    expect(new Set(panels.map(({ title }) => title)).size).toBe(panels.length);
  }
});
