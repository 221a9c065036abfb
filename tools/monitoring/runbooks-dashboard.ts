/** Puts the runbooks into Grafana, where people on call already look: a dashboard with the text of docs/operations/runbooks.md. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { DashboardBuilder, type Dashboard as GrafanaDashboard } from "@grafana/grafana-foundation-sdk/dashboard";
import { PanelBuilder as Text, TextMode } from "@grafana/grafana-foundation-sdk/text";
import { panelId } from "./panel-id.ts";

const name = "swarm-runbooks";
/** Address within Grafana; the Helm chart can replace it. */
const page = `/d/${name}`;

/** Address of an alert's panel. Grafana ignores `section`, from which the chart makes an anchor for other pages. */
export const runbookOf = (alert: string) => `${page}?viewPanel=${panelId(alert)}&section=${alert.toLowerCase()}`;

/** Height in Grafana's grid units at which a text needs no scrolling on a laptop. */
function heightOf(markdown: string): number {
  const charactersPerLine = 170;
  const lines = markdown
    .split("\n")
    .reduce((sum, line) => sum + (Math.ceil(line.length / charactersPerLine) || 0.7), 0);
  return Math.ceil(lines * 0.6) + 2;
}

/** Builds a panel for each section, titled with its alert. */
export function buildRunbooksDashboard(): GrafanaDashboard {
  const text = readFileSync(join(import.meta.dirname, "../../docs/operations/runbooks.md"), "utf8");
  const [, ...sections] = text.split(/^## /m);
  const dashboard = new DashboardBuilder("Validator Swarm / Runbooks")
    .uid(name)
    .description("What to do when an alert fires: docs/operations/runbooks.md.")
    .tags(["validator-swarm"])
    .readonly();
  for (const section of sections) {
    const title = section.slice(0, section.indexOf("\n"));
    const content = withoutLinks(section.slice(title.length)).trim();
    const panel = new Text().id(panelId(title)).title(title).mode(TextMode.Markdown).content(content);
    dashboard.withPanel(panel.span(24).height(heightOf(content)));
  }
  return dashboard.build();
}

/** Replaces links by names, because the other pages do not exist in Grafana. */
const withoutLinks = (markdown: string) =>
  markdown
    .replace(/\[([^\]]+)\]\(#[^)]*\)/g, "$1")
    .replace(/\[([^\]]+)\]\(([\w./-]+\.md)[^)]*\)/g, (_, label: string, file: string) => {
      const path = join("docs/operations", file);
      return label.endsWith(".md") ? path : `${label} (${path})`;
    });
