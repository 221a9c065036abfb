/** Runs in the page, after uPlot. Draws the plots in `#data`, which share their time axis and their zoom. */
const { plots, faults, kinds, breaks, end } = JSON.parse(document.getElementById("data").textContent);
/** Okabe and Ito's palette, which colour-blind readers can distinguish. */
const colors = ["#0072b2", "#d55e00", "#009e73", "#cc79a7", "#e69f00", "#56b4e9", "#000000"];
const axisWidth = 130;
const clock = (seconds) =>
  seconds === null ? "" : `${Math.floor(seconds / 3600)}:${new Date(seconds * 1000).toISOString().slice(14, 19)}`;

function drawBreaks(plot) {
  plot.ctx.fillStyle = "#555";
  for (const at of breaks)
    plot.ctx.fillRect(plot.valToPos(at, "x", true), plot.bbox.top, devicePixelRatio, plot.bbox.height);
}

function drawFaults(plot) {
  const { ctx, bbox } = plot;
  const half = (0.3 * bbox.height) / kinds.length;
  ctx.save();
  ctx.beginPath();
  ctx.rect(bbox.left, bbox.top, bbox.width, bbox.height);
  ctx.clip();
  for (const { kind, began, ended, outcome } of faults) {
    const [from, to] = [began, ended].map((ms) => plot.valToPos(ms / 1000, "x", true));
    ctx.fillStyle = outcome === "happened" ? colors[0] : "#aaa";
    ctx.fillRect(from, plot.valToPos(kinds.indexOf(kind), "y", true) - half, Math.max(2, to - from), 2 * half);
  }
  ctx.restore();
}

function draw(id, data, { y, yAxis, series, hooks = [], ...options }) {
  const element = document.getElementById(id);
  new uPlot(
    {
      width: element.clientWidth,
      height: 240,
      cursor: { sync: { key: "soak", scales: ["x", null] } },
      scales: { x: { time: false }, y },
      axes: [
        { values: (_, ticks) => ticks.map(clock), incrs: [1, 5, 15, 30, 60, 300, 900, 1800, 3600, 21600, 86400] },
        { size: axisWidth, ...yAxis },
      ],
      series: [{ label: "time", value: (_, seconds) => clock(seconds) }, ...series],
      hooks: { draw: [drawBreaks, ...hooks] },
      ...options,
    },
    data,
    element,
  );
}

const names = [...new Set(plots.flatMap(({ id, lines }) => (id === "latency" ? [] : lines.map(({ name }) => name))))];
for (const { id, times, lines } of plots)
  draw(id, [times, ...lines.map(({ values }) => values)], {
    y: id === "latency" ? { distr: 3 } : { range: (_, __, max) => [0, 1.1 * max || 1] },
    series: lines.map(({ name }, at) => {
      const stroke = colors[(id === "latency" ? at : names.indexOf(name)) % colors.length];
      return { label: name, stroke, width: 1.5, spanGaps: true, points: { show: false } };
    }),
  });
draw(
  "faults",
  [
    [0, end],
    [null, null],
  ],
  {
    height: 60 + 20 * kinds.length,
    legend: { show: false },
    y: { dir: -1, range: [-0.5, kinds.length - 0.5] },
    yAxis: { splits: () => [...kinds.keys()], values: () => kinds },
    series: [{}],
    hooks: [drawFaults],
  },
);
