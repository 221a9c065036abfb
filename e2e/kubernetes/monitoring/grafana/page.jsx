/**
 * Draws a dashboard's JSON with Grafana's own components. What Grafana's server and panel plugins do between the two is
 * imitated here, only as far as the shipped dashboards need it; anything else throws.
 */
import {
  createDataFrame,
  createTheme,
  dateTime,
  EventBusSrv,
  FieldType,
  getDisplayProcessor,
  getDisplayValueAlignmentFactors,
  getFieldDisplayValues,
  getMinMaxAndDelta,
  renderTextPanelMarkdown,
  ThemeContext,
} from "@grafana/data";
import {
  BarGauge,
  BigValue,
  GlobalStyles,
  PanelChrome,
  PanelContextProvider,
  TimeSeries,
  VizRepeater,
} from "@grafana/ui";
import { flushSync } from "react-dom";
import { createRoot } from "react-dom/client";
import "uplot/dist/uPlot.min.css";

const theme = createTheme({ colors: { mode: "dark" } });
/** Grafana's grid, px. */
const rowHeight = 38;
const gap = 8;

/** The panel's defaults, with the overrides for the series of this name. */
function configOf({ fieldConfig }, name) {
  const config = { color: { mode: "thresholds" }, ...structuredClone(fieldConfig.defaults), displayNameFromDS: name };
  config.thresholds.steps[0].value = Number.NEGATIVE_INFINITY;
  config.custom = { drawStyle: "line", lineInterpolation: "linear", fillOpacity: 0, ...config.custom };
  for (const { matcher, properties } of fieldConfig.overrides) {
    if (matcher.id !== "byName") throw new Error(`cannot apply an override ${matcher.id}`);
    if (matcher.options === name) for (const { id, value } of properties) config[id] = value;
  }
  return config;
}

/** One frame for each series, as Grafana's Prometheus source makes them. */
function framesOf(panel, stepMs) {
  const frames = panel.series.map(({ name, samples }) =>
    createDataFrame({
      fields: [
        { name: "Time", type: FieldType.time, config: { interval: stepMs }, values: samples.map(({ at }) => at) },
        { name: "Value", type: FieldType.number, config: configOf(panel, name), values: samples.map(plotted) },
      ],
    }),
  );
  const values = frames.flatMap(({ fields }) => fields[1].values);
  for (const [seriesIndex, { fields }] of frames.entries()) {
    const config = { min: Math.min(...values), max: Math.max(...values), ...fields[1].config };
    fields[1].state = { seriesIndex, range: getMinMaxAndDelta({ ...fields[1], config }) };
    for (const field of fields) field.display = getDisplayProcessor({ field, theme });
  }
  return frames;
}

const plotted = ({ value }) => (Number.isFinite(value) ? value : null);

/** One component for each of the panel's values. */
function Values({ panel, frames, ...props }) {
  const values = getFieldDisplayValues({
    fieldConfig: { defaults: configOf(panel), overrides: [] },
    reduceOptions: panel.options.reduceOptions,
    replaceVariables: (text) => text,
    data: frames,
    theme,
  });
  return (
    <VizRepeater
      getValues={() => values}
      getAlignmentFactors={getDisplayValueAlignmentFactors}
      source={frames}
      renderCounter={0}
      orientation={panel.options.orientation}
      {...props}
    />
  );
}

function Stat(props) {
  const renderValue = ({ value, ...size }) => (
    <BigValue {...props.panel.options} {...size} value={value.display} theme={theme} />
  );
  return <Values {...props} autoGrid renderValue={renderValue} />;
}

function Bars(props) {
  const { options } = props.panel;
  const renderValue = ({ value: { display, field, view, colIndex }, count, ...size }) => (
    <BarGauge
      {...options}
      {...size}
      // As in Grafana, a single bar has no name.
      value={count === 1 ? { ...display, title: undefined } : display}
      field={field}
      display={view?.getFieldDisplayProcessor(colIndex)}
      valueDisplayMode={options.valueMode}
      theme={theme}
    />
  );
  return <Values {...props} itemSpacing={10} minVizHeight={options.minVizHeight} renderValue={renderValue} />;
}

function Graph({ panel, frames, range, width, height }) {
  const { options, fieldConfig } = panel;
  if (frames.length === 0) {
    const style = { display: "grid", placeItems: "center", height, fontSize: 18, color: theme.colors.text.secondary };
    return <div style={style}>{fieldConfig.defaults.noValue}</div>;
  }
  const ends = { from: dateTime(range.from), to: dateTime(range.to) };
  const timeRange = { ...ends, raw: ends };
  return <TimeSeries {...{ frames, timeRange, width, height, options }} legend={options.legend} timeZone="utc" />;
}

function Text({ panel, height }) {
  const html = { __html: renderTextPanelMarkdown(panel.options.content) };
  // biome-ignore lint/security/noDangerouslySetInnerHtml: Grafana has sanitized it
  return <div className="markdown-html" style={{ height, overflow: "auto" }} dangerouslySetInnerHTML={html} />;
}

const bodies = { stat: Stat, bargauge: Bars, timeseries: Graph, text: Text };

function Panel({ panel, range, columnWidth }) {
  const { type, id, title, gridPos, transformations } = panel;
  const Body = bodies[type];
  if (!Body || transformations) throw new Error(`cannot draw ${title}`);
  const frames = framesOf(panel, range.stepMs);
  return (
    <div id={`panel-${id}`} style={{ position: "absolute", left: gridPos.x * columnWidth, top: gridPos.y * rowHeight }}>
      <PanelChrome
        title={title}
        width={gridPos.w * columnWidth - gap}
        height={gridPos.h * rowHeight - gap}
        padding={type === "stat" ? "none" : "md"}
      >
        {(width, height) => <Body {...{ panel, frames, range, width, height }} />}
      </PanelChrome>
    </div>
  );
}

/** `panels` are those of the JSON, each with its `series`. Times are in ms. */
window.drawDashboard = ({ title, panels, range }) => {
  const columnWidth = (window.innerWidth - gap) / 24;
  const height = Math.max(...panels.map(({ gridPos }) => gridPos.y + gridPos.h)) * rowHeight;
  const page = (
    <ThemeContext.Provider value={theme}>
      <GlobalStyles />
      <PanelContextProvider value={{ eventsScope: "page", eventBus: new EventBusSrv() }}>
        <h5 style={{ margin: 0, padding: gap * 1.5 }}>{title}</h5>
        <div style={{ position: "relative", marginLeft: gap, height }}>
          {panels.map((panel) => (
            <Panel key={panel.id} {...{ panel, range, columnWidth }} />
          ))}
        </div>
      </PanelContextProvider>
    </ThemeContext.Provider>
  );
  flushSync(() => createRoot(document.querySelector("main")).render(page));
};

/** Counts the red and green pixels of each panel in a screenshot of the page, a PNG in base64. */
window.readPanels = async ({ panels, screenshot }) => {
  const image = await createImageBitmap(await (await fetch(`data:image/png;base64,${screenshot}`)).blob());
  const canvas = new OffscreenCanvas(image.width, image.height).getContext("2d");
  canvas.drawImage(image, 0, 0);
  return panels.map(({ id, title, gridPos }) => {
    const element = document.querySelector(`#panel-${id}`);
    const { x, y, width, height } = element.getBoundingClientRect();
    const { data } = canvas.getImageData(x, y, width, height);
    const pixels = { red: 0, green: 0 };
    for (let index = 0; index < data.length; index += 4) {
      const r = data[index];
      const g = data[index + 1];
      const b = data[index + 2];
      // Orange has much more green than blue, and purple more blue than red.
      if (r > 120 && r > 2 * g && r > 1.5 * b && g < b + 20) pixels.red++;
      if (g > 120 && g > 1.3 * r && g > 1.3 * b) pixels.green++;
    }
    // biome-ignore lint/performance/useDomNodeTextContent: only the layout separates the words
    const text = element.innerText.replace(title, "").replaceAll(/\s+/g, " ").trim();
    return { title, inFirstRow: gridPos.y === 0, text, ...pixels };
  });
};
