/** Photographs the shipped dashboards, drawn by `grafana/page.jsx` from the data of a real Prometheus. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";
import type { Browser } from "playwright-core";
import { browserTimeoutMs } from "../../../testkit/browser.ts";
import { install } from "../../../testkit/programs/programs.ts";
import { formatLegend, interpolateVariables } from "./dashboard-queries.ts";
import type { Prometheus, TimeRange } from "./prometheus.ts";

/** A panel as a person sees it. `red` and `green` are numbers of pixels. */
export interface DrawnPanel {
  readonly title: string;
  readonly inFirstRow: boolean;
  /** Values and legend, without the title. */
  readonly text: string;
  readonly red: number;
  readonly green: number;
}

interface DashboardJson {
  readonly title: string;
  readonly panels: readonly { readonly targets?: readonly Target[] }[];
}
interface Target {
  readonly expr: string;
  readonly legendFormat: string;
  readonly instant: boolean;
}

const dashboardsFolder = join(import.meta.dirname, "../../../tools/monitoring/dashboards");
/** A laptop's screen. */
const viewport = { width: 1_440, height: 400 };

/** Bundles the page into `directory`. The first call on a machine installs Grafana's packages. */
export async function bundlePage(directory: string): Promise<void> {
  await build({
    entryPoints: [join(import.meta.dirname, "grafana/page.jsx")],
    outdir: directory,
    bundle: true,
    minify: true,
    jsx: "automatic",
    // The package also contains a code editor, which no panel uses.
    external: ["monaco-editor"],
    nodePaths: [install("grafana-panels")],
    define: { "process.env.NODE_ENV": '"production"', global: "window" },
    logLevel: "error",
  });
}

async function queryTarget({ prometheus, swarm }: Drawing, { expr, legendFormat, instant }: Target, range: TimeRange) {
  const asked = instant ? { ...range, from: range.to } : range;
  const found = await prometheus.queryRange(interpolateVariables(expr, swarm), asked);
  return found.map(({ labels, samples }) => ({ name: formatLegend(legendFormat, labels), samples }));
}

export interface Drawing {
  readonly browser: Browser;
  readonly prometheus: Prometheus;
  /** Directory of `bundlePage`. */
  readonly bundle: string;
  /** The swarm to show, as `namespace/name`. Default: the quickstart. */
  readonly swarm?: string;
}

/** Writes the dashboard `name` to `file` as a PNG. Rejects if a query fails or a component throws. */
export async function drawDashboard(
  drawing: Drawing,
  name: string,
  range: TimeRange,
  file: string,
): Promise<readonly DrawnPanel[]> {
  const { browser, bundle } = drawing;
  const dashboard: DashboardJson = JSON.parse(readFileSync(join(dashboardsFolder, `${name}.json`), "utf8"));
  const panels = await Promise.all(
    dashboard.panels.map(async (panel) => {
      const series = await Promise.all((panel.targets ?? []).map((each) => queryTarget(drawing, each, range)));
      return { ...panel, series: series.flat() };
    }),
  );
  await using page = await browser.newPage({ viewport });
  page.setDefaultTimeout(browserTimeoutMs);
  const errors: Error[] = [];
  page.on("pageerror", (error) => errors.push(error));
  // Grafana's packages use localStorage, which a page without an origin lacks.
  await page.route("**", (route) => route.fulfill({ contentType: "text/html", body: "<!doctype html><main></main>" }));
  await page.goto("http://localhost/");
  await page.addStyleTag({ path: join(bundle, "page.css") });
  await page.addScriptTag({ path: join(bundle, "page.js") });
  const call = (method: string, input: object) =>
    page.evaluate(([method, input]) => Reflect.get(globalThis, method)(input), [method, input] as const);
  await call("drawDashboard", { title: dashboard.title, panels, range });
  if (errors[0]) throw errors[0];
  // A graph is drawn once its legend has been measured.
  const graphs = panels.filter((panel) => panel.series.length > 0 && !panel.targets?.[0]?.instant);
  if (graphs.length > 0)
    await page
      .locator("canvas")
      .nth(graphs.length - 1)
      .waitFor();
  const screenshot = await page.screenshot({ path: file, fullPage: true });
  if (errors[0]) throw errors[0];
  return await call("readPanels", { panels: dashboard.panels, screenshot: screenshot.toString("base64") });
}
