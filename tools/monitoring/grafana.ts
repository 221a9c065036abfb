/** Converts the panels to Grafana dashboards, in the format of files and ConfigMaps since version 10. */

import {
  BigValueColorMode,
  BigValueGraphMode,
  BigValueTextMode,
  GraphThresholdsStyleConfigBuilder,
  GraphThresholdsStyleMode,
  ReduceDataOptionsBuilder,
  VisibilityMode,
} from "@grafana/grafana-foundation-sdk/common";
import {
  DashboardBuilder,
  DashboardCursorSync,
  DashboardLinkBuilder,
  DashboardLinkType,
  DatasourceVariableBuilder,
  FieldColorBuilder,
  FieldColorModeId,
  type Dashboard as GrafanaDashboard,
  type Panel as GrafanaPanel,
  QueryVariableBuilder,
  type Threshold,
  ThresholdsConfigBuilder,
  ThresholdsMode,
  VariableRefresh,
  VariableSort,
} from "@grafana/grafana-foundation-sdk/dashboard";
import { DataqueryBuilder } from "@grafana/grafana-foundation-sdk/prometheus";
import { PanelBuilder as Stat } from "@grafana/grafana-foundation-sdk/stat";
import { PanelBuilder as StateTimeline } from "@grafana/grafana-foundation-sdk/statetimeline";
import { PanelBuilder as TimeSeries } from "@grafana/grafana-foundation-sdk/timeseries";
import type { Dashboard, Panel } from "./panel.ts";
import { runbookOf } from "./runbooks-dashboard.ts";

/** Panel sizes: `span` in 24ths of the width, `height` in rows. */
const small = { span: 6, height: 5 };
const large = { span: 12, height: 8 };
const source = { type: "prometheus", uid: "$datasource" };
const tag = "validator-swarm";
const newest = new ReduceDataOptionsBuilder().calcs(["lastNotNull"]);

export function buildGrafanaDashboard({ name, title, description, panels }: Dashboard): GrafanaDashboard {
  const uses = (variable: string) => panels.some(({ queries }) => queries.some(({ expr }) => expr.includes(variable)));
  const dashboard = new DashboardBuilder(`Validator Swarm / ${title}`)
    .uid(`swarm-${name}`)
    .description(description)
    .tags([tag])
    .readonly()
    .tooltip(DashboardCursorSync.Crosshair)
    .time({ from: "now-1h", to: "now" })
    .refresh("30s")
    .timezone("browser")
    .link(
      new DashboardLinkBuilder("Validator Swarm")
        .type(DashboardLinkType.Dashboards)
        .tags([tag])
        .includeVars(true)
        .keepTime(true),
    )
    .withVariable(new DatasourceVariableBuilder("datasource").label("Prometheus").type("prometheus"));
  if (uses("$swarm"))
    dashboard.withVariable(
      new QueryVariableBuilder("swarm")
        .label("Swarm")
        .datasource(source)
        .query("label_values(validator_info, swarm)")
        .refresh(VariableRefresh.OnTimeRangeChanged)
        .sort(VariableSort.AlphabeticalAsc),
    );
  if (uses("$seat"))
    dashboard.withVariable(
      new QueryVariableBuilder("seat")
        .label("Seats")
        .datasource(source)
        .query('label_values(validator_info{swarm="$swarm"}, seat)')
        .multi(true)
        .includeAll(true)
        .allValue(".*")
        .current({ text: "All", value: "$__all" })
        .refresh(VariableRefresh.OnTimeRangeChanged)
        .sort(VariableSort.AlphabeticalAsc),
    );
  for (const panel of panels) dashboard.withPanel(buildGrafanaPanel(panel));
  return dashboard.build();
}

function buildGrafanaPanel(panel: Panel): { readonly build: () => GrafanaPanel } {
  const { title, description, unit, view, queries, only, runbook } = panel;
  const { span, height } = view === "number" || view === "names" ? small : large;
  const builder = viewOf(panel)
    .title(title)
    .description(description)
    .datasource(source)
    .span(span)
    .height(height)
    .unit(unit)
    .thresholds(new ThresholdsConfigBuilder().mode(ThresholdsMode.Absolute).steps(thresholdSteps(panel)));
  for (const [index, { expr, legend }] of queries.entries()) {
    const query = new DataqueryBuilder()
      .refId(String.fromCharCode(65 + index))
      .expr(expr)
      .legendFormat(legend);
    builder.withTarget(view === "names" ? query.instant() : query.range());
  }
  if (only) builder.noValue(only.empty);
  if (runbook)
    builder.links([
      new DashboardLinkBuilder("Runbook").type(DashboardLinkType.Link).url(runbookOf(runbook)).targetBlank(true),
    ]);
  return builder;
}

function viewOf({ view, bad }: Panel): Stat | TimeSeries | StateTimeline {
  switch (view) {
    case "number":
      return new Stat().colorMode(BigValueColorMode.Value).graphMode(BigValueGraphMode.None).reduceOptions(newest);
    case "names":
      return new Stat().colorMode(BigValueColorMode.Background).textMode(BigValueTextMode.Name).reduceOptions(newest);
    case "states":
      return new StateTimeline()
        .showValue(VisibilityMode.Never)
        .colorScheme(new FieldColorBuilder().mode(FieldColorModeId.Thresholds));
    case "lines": {
      const lines = new TimeSeries().lineWidth(2).showPoints(VisibilityMode.Never).min(0);
      const limit = new GraphThresholdsStyleConfigBuilder().mode(GraphThresholdsStyleMode.Dashed);
      return bad ? lines.thresholdsStyle(limit) : lines;
    }
  }
}

/** Red marks only bad values; every series in a `names` panel is missing or broken. */
function thresholdSteps({ view, bad }: Panel): Threshold[] {
  const from = (base: string, value: number, color: string) => [
    { value: null, color: base },
    { value, color },
  ];
  if (view === "names") return [{ value: null, color: "red" }];
  if (bad) return "from" in bad ? from("green", bad.from, "red") : from("red", bad.below, "green");
  return view === "states" ? from("transparent", 1, "blue") : [{ value: null, color: "text" }];
}
