/** Converts the panels to Grafana dashboards, in the format of files and ConfigMaps since version 10. */

import { PanelBuilder as BarGauge } from "@grafana/grafana-foundation-sdk/bargauge";
import {
  BarGaugeDisplayMode,
  BarGaugeNamePlacement,
  BarGaugeValueMode,
  BigValueColorMode,
  BigValueGraphMode,
  BigValueTextMode,
  GraphThresholdsStyleConfigBuilder,
  GraphThresholdsStyleMode,
  LegendDisplayMode,
  LegendPlacement,
  LineInterpolation,
  ReduceDataOptionsBuilder,
  SortOrder,
  StackingConfigBuilder,
  StackingMode,
  TooltipDisplayMode,
  VisibilityMode,
  VizLegendOptionsBuilder,
  VizOrientation,
  VizTooltipOptionsBuilder,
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
  MappingType,
  QueryVariableBuilder,
  SpecialValueMatch,
  type Threshold,
  ThresholdsConfigBuilder,
  ThresholdsMode,
  VariableRefresh,
  VariableSort,
} from "@grafana/grafana-foundation-sdk/dashboard";
import { DataqueryBuilder } from "@grafana/grafana-foundation-sdk/prometheus";
import { PanelBuilder as Stat } from "@grafana/grafana-foundation-sdk/stat";
import { PanelBuilder as TimeSeries } from "@grafana/grafana-foundation-sdk/timeseries";
import { allSeats, type Dashboard, none, type Panel } from "./panel.ts";
import { panelId } from "./panel-id.ts";
import { runbookOf } from "./runbooks-dashboard.ts";
import { noData, toneColors } from "./verdict.ts";

const columns = 24;
/** Heights in Grafana's grid units. */
const rowHeights = { numbers: 4, graphs: 7 };
const source = { type: "prometheus", uid: "$datasource" };
const tag = "validator-swarm";
const newest = new ReduceDataOptionsBuilder().calcs(["last"]);

const isGraph = ({ view }: Panel) => view === "lines" || view === "bands";

export function buildGrafanaDashboard({ name, title, description, rows }: Dashboard): GrafanaDashboard {
  const panels = rows.flat();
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
        // A swarm whose validators do not start is known only to the operator.
        .query('label_values({__name__=~"validator_info|operator_swarm_condition"}, swarm)')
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
        .allValue(allSeats)
        .current({ text: "All", value: "$__all" })
        .refresh(VariableRefresh.OnTimeRangeChanged)
        .sort(VariableSort.AlphabeticalAsc),
    );
  let y = 0;
  for (const row of rows) {
    const h = row.some(isGraph) ? rowHeights.graphs : rowHeights.numbers;
    const edge = (index: number) => Math.round((columns * index) / row.length);
    for (const [index, panel] of row.entries())
      dashboard.withPanel(buildGrafanaPanel(panel).gridPos({ x: edge(index), y, w: edge(index + 1) - edge(index), h }));
    y += h;
  }
  return dashboard.build();
}

function buildGrafanaPanel(panel: Panel): Stat | BarGauge | TimeSeries {
  const { title, description, unit, queries, only, runbook } = panel;
  const builder = viewOf(panel)
    .id(panelId(title))
    .title(title)
    .description(description)
    .datasource(source)
    .unit(unit === "count" ? "none" : unit)
    .noValue(only?.empty ?? noData)
    .thresholds(new ThresholdsConfigBuilder().mode(ThresholdsMode.Absolute).steps(thresholdSteps(panel)));
  if (unit === "count") builder.decimals(0);
  for (const [index, { expr, legend }] of queries.entries()) {
    const query = new DataqueryBuilder()
      .refId(String.fromCharCode(65 + index))
      .expr(expr)
      .legendFormat(legend);
    // Of a range, Grafana would show the last value of a series that has ended.
    builder.withTarget(isGraph(panel) ? query.range() : query.instant());
  }
  if (!isGraph(panel)) {
    // Without this, a missing value has the colour of the lowest threshold.
    const result = { text: only?.empty ?? noData, color: toneColors.unknown };
    builder.mappings([{ type: MappingType.SpecialValue, options: { match: SpecialValueMatch.NullAndNan, result } }]);
  }
  if (runbook)
    builder.links([
      new DashboardLinkBuilder("Runbook").type(DashboardLinkType.Link).url(runbookOf(runbook)).targetBlank(true),
    ]);
  return builder;
}

function viewOf(panel: Panel): Stat | BarGauge | TimeSeries {
  const stat = () => new Stat().graphMode(BigValueGraphMode.None).reduceOptions(newest);
  switch (panel.view) {
    case "verdict":
      return stat()
        .colorMode(BigValueColorMode.BackgroundSolid)
        .textMode(BigValueTextMode.Name)
        .orientation(VizOrientation.Horizontal);
    case "number":
      return stat().colorMode(BigValueColorMode.Value);
    case "bars": {
      const bars = new BarGauge()
        .displayMode(BarGaugeDisplayMode.Basic)
        .orientation(VizOrientation.Horizontal)
        .namePlacement(BarGaugeNamePlacement.Auto)
        .valueMode(BarGaugeValueMode.Text)
        .reduceOptions(newest)
        .min(0);
      return panel.unit === "percentunit" ? bars.max(1) : bars;
    }
    case "lines": {
      const lines = graph(panel).lineWidth(2);
      const dashed = new GraphThresholdsStyleConfigBuilder().mode(GraphThresholdsStyleMode.Dashed);
      return panel.limit ? lines.thresholdsStyle(dashed) : lines;
    }
    case "bands":
      return graph(panel)
        .lineWidth(1)
        .fillOpacity(60)
        .lineInterpolation(LineInterpolation.StepAfter)
        .stacking(new StackingConfigBuilder().mode(StackingMode.Normal).group("A"));
  }
}

function graph({ unit, colors = {} }: Panel): TimeSeries {
  const builder = new TimeSeries()
    .showPoints(VisibilityMode.Never)
    .axisSoftMin(0)
    .legend(
      new VizLegendOptionsBuilder()
        .showLegend(true)
        .displayMode(LegendDisplayMode.List)
        .placement(LegendPlacement.Bottom),
    )
    .tooltip(new VizTooltipOptionsBuilder().mode(TooltipDisplayMode.Multi).sort(SortOrder.Descending));
  // Grafana gives a graph of zeros an axis up to 100.
  builder.axisSoftMax({ count: 1, short: 1, ops: 1, bytes: 1_024, s: 0.01, percentunit: 0.01 }[unit]);
  const scheme = new FieldColorBuilder();
  if (colors === "faults") builder.colorScheme(scheme.mode(FieldColorModeId.Shades).fixedColor(toneColors.bad));
  else builder.colorScheme(scheme.mode(FieldColorModeId.PaletteClassic));
  const fixed = { [none]: toneColors.unknown, ...(colors === "faults" ? {} : colors) };
  for (const [name, fixedColor] of Object.entries(fixed))
    builder.overrideByName(name, [{ id: "color", value: { mode: FieldColorModeId.Fixed, fixedColor } }]);
  return builder;
}

function thresholdSteps(panel: Panel): Threshold[] {
  const { view, limit } = panel;
  const steps = (base: string, value: number, color: string) => [
    { value: null, color: base },
    { value, color },
  ];
  if (view === "verdict") return Object.values(toneColors).map((color, value) => ({ value: value || null, color }));
  if (!limit) return [{ value: null, color: view === "bars" ? toneColors.changing : "text" }];
  // A graph shows its limit also while all is well, so the line is never red.
  const beyond = toneColors[isGraph(panel) ? "warning" : limit.tone];
  return "from" in limit ? steps(toneColors.good, limit.from, beyond) : steps(beyond, limit.below, toneColors.good);
}
