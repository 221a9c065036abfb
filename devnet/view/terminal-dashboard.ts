/** The live view in the terminal: redrawn in place on a terminal, occasional plain lines elsewhere. */

import type { LinkAge } from "../../cli/live/link-ages.ts";
import type { LiveStats, SwarmStats } from "../../cli/live/live-stats.ts";
import { bold, cyan, dim, green, red, table, useColour, yellow } from "../../cli/output/terminal-formatting.ts";
import { progressText } from "../../cli/swarms/rollout-progress.ts";
import type { ValidatorSwarmStatus } from "../../operator/api/status.ts";
import type { SwarmObserver, SwarmView } from "../live-swarm-state.ts";

const redrawMs = 500;
const plainMs = 5_000;
/** `swarm status` shows the untruncated text. */
const maxRolloutChars = 100;
/** Height of the frame currently on the terminal. */
let drawnLines = 0;

/** Erases the frame, so that what is printed now stays above the next one. */
function eraseFrame(): string {
  const lines = drawnLines;
  drawnLines = 0;
  return lines > 0 ? `\u001b[${lines}A\u001b[0J` : "";
}

/** Prints a permanent line, whether or not the dashboard is shown. */
export const printLine = (line: string): void => console.log(`${eraseFrame()}${line}`);

/** Shows the dashboard until the returned function is called. */
export function showDashboard(
  { view: swarmView, status }: SwarmObserver,
  live: LiveStats,
  hint?: string,
  links = (): readonly LinkAge[] => [],
): () => void {
  const terminal = process.stdout.isTTY === true;
  const draw = () => {
    const notes = [...rolloutLine(status()?.rollout), ...linksLine(links())];
    if (!terminal) return console.log([formatSummaryLine(live.stats()), ...notes].join("  "));
    const lines = renderDashboard(swarmView, live.stats(), notes, hint);
    // A narrow terminal cuts long lines instead of wrapping them: more rows than lines could not be erased.
    process.stdout.write(`${eraseFrame()}\u001b[?7l${lines.join("\n")}\n\u001b[?7h`);
    drawnLines = lines.length;
  };
  draw();
  const timer = setInterval(draw, terminal ? redrawMs : plainMs);
  return () => {
    clearInterval(timer);
    drawnLines = 0;
  };
}

/** Returns a line during a rollout, or after one that was rolled back. */
export function rolloutLine(rollout: NonNullable<ValidatorSwarmStatus["rollout"]> | undefined): readonly string[] {
  if (!rollout || (rollout.stage === "Idle" && rollout.message === "")) return [];
  const text = progressText(rollout).slice(0, maxRolloutChars);
  return [`${bold("rollout")} ${rollout.message === "" ? text : red(text)}`];
}

/** Returns a line if the swarm has links. */
function linksLine(links: readonly LinkAge[]): readonly string[] {
  const cells = links.map(({ peer, state, ageSeconds }) =>
    (state === "Current" ? green : yellow)(`${peer} ${state}${ageSeconds === null ? "" : ` ${ageSeconds} s`}`),
  );
  return cells.length > 0 ? [`${bold("links")} ${cells.join(", ")}`] : [];
}

/** Returns the statistics as one log line. */
export function formatSummaryLine(stats: SwarmStats): string {
  const { view, height, settledHeight, p50, p99, paymentsPerSecond, votingPower, totalPower, degradedRegions } = stats;
  return [
    `view ${view}`,
    `height ${height}`,
    `settled up to ${settledHeight}`,
    `finality p50 ${formatMs(p50)} p99 ${formatMs(p99)}`,
    `${paymentsPerSecond.toFixed(0)} payments/s`,
    `voting ${votingPower}/${totalPower}`,
    ...(degradedRegions.length > 0 ? [`not waiting for ${degradedRegions.join(", ")}`] : []),
  ].join("  ");
}

/** Returns the lines of the whole view. */
export function renderDashboard(
  swarmView: Pick<SwarmView, "state" | "endpoints">,
  stats: SwarmStats,
  notes: readonly string[] = [],
  hint = "npx swarm submit FILE",
): readonly string[] {
  const { view, height, settledHeight, p50, p99, paymentsPerSecond, blocksPerSecond, degradedRegions } = stats;
  const rows = swarmView.state.seats().map(({ seat, status, reachable, problem }) => {
    const state = !reachable ? red("down") : status?.voting ? green("voting") : yellow(status?.role ?? "starting");
    const mode = degradedRegions.includes(seat.region) ? yellow("degraded") : "required";
    return [
      seat.region,
      mode,
      seat.name,
      String(seat.power),
      state,
      String(status?.view ?? ""),
      String(status?.finalizedHeight ?? ""),
      dim((status?.stateRoot ?? "").slice(0, 12)),
      problem === "" ? "" : yellow(problem.slice(0, 60)),
    ];
  });
  return [
    "",
    `${bold("views")} ${view}   ${bold("height")} ${height}, settled up to ${settledHeight}   ${bold("blocks/s")} ${blocksPerSecond.toFixed(1)}   ` +
      `${bold("finality")} p50 ${formatMs(p50)}, p99 ${formatMs(p99)}   ${bold("payments/s")} ${paymentsPerSecond.toFixed(0)}`,
    ...notes,
    "",
    ...table(
      [
        { title: "region" },
        { title: "settlement" },
        { title: "seat" },
        { title: "power", right: true },
        { title: "state" },
        { title: "view", right: true },
        { title: "height", right: true },
        { title: "state root" },
        { title: "" },
      ],
      rows,
    ),
    "",
    `${cyan(swarmView.endpoints.console)}  the console   ${dim(useColour ? `${hint} · Ctrl-C ends it all` : "")}`,
  ];
}

function formatMs(value: number | undefined): string {
  return value === undefined ? "–" : `${value < 10 ? value.toFixed(1) : value.toFixed(0)} ms`;
}
