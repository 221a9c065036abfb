/** The live view in the terminal: redrawn in place on a terminal, occasional plain lines elsewhere. */

import { bold, colourful, cyan, dim, green, progressText, red, table, yellow } from "../../cli/client/terminal.ts";
import type { ValidatorSwarmStatus } from "../../operator/api/status.ts";
import type { Live, LiveFigures } from "../live.ts";
import type { OpenedView, SwarmView } from "../swarm-view.ts";

const redrawMs = 500;
const plainMs = 5_000;
/** Most characters about a rollout; `swarm status` shows whole sentences. */
const widest = 100;
/** Number of lines of the picture that is on the terminal. */
let drawn = 0;

/** Erases the picture, so that what is printed now stays above the next one. */
function erase(): string {
  const lines = drawn;
  drawn = 0;
  return lines > 0 ? `\u001b[${lines}A\u001b[0J` : "";
}

/** Prints a line that stays, whether or not the fleet is shown. */
export const print = (line: string): void => console.log(`${erase()}${line}`);

/** Shows the fleet until the returned function is called. */
export function showDashboard({ view: fleet, status }: OpenedView, live: Live): () => void {
  const terminal = process.stdout.isTTY === true;
  const draw = () => {
    const rollout = rolloutLine(status()?.rollout);
    if (!terminal) return console.log([plainLine(live.figures()), ...rollout].join("  "));
    const lines = picture(fleet, live.figures(), rollout);
    // A narrow terminal cuts long lines instead of wrapping them: more rows than lines could not be erased.
    process.stdout.write(`${erase()}\u001b[?7l${lines.join("\n")}\n\u001b[?7h`);
    drawn = lines.length;
  };
  draw();
  const timer = setInterval(draw, terminal ? redrawMs : plainMs);
  return () => {
    clearInterval(timer);
    drawn = 0;
  };
}

/** Returns a line during a rollout, or after one that was rolled back. */
export function rolloutLine(rollout: NonNullable<ValidatorSwarmStatus["rollout"]> | undefined): readonly string[] {
  if (!rollout || (rollout.stage === "Idle" && rollout.message === "")) return [];
  const text = progressText(rollout).slice(0, widest);
  return [`${bold("rollout")} ${rollout.message === "" ? text : red(text)}`];
}

/** Returns the figures as one line for a log. */
export function plainLine(figures: LiveFigures): string {
  const { view, height, settledHeight, p50, p99, paymentsPerSecond, votingPower, totalPower, degradedRegions } =
    figures;
  return [
    `view ${view}`,
    `height ${height}`,
    `settled ${settledHeight}`,
    `finality p50 ${milliseconds(p50)} p99 ${milliseconds(p99)}`,
    `${paymentsPerSecond.toFixed(0)} payments/s`,
    `voting ${votingPower}/${totalPower}`,
    ...(degradedRegions.length > 0 ? [`not waiting for ${degradedRegions.join(", ")}`] : []),
  ].join("  ");
}

/** Returns the lines of the whole view. */
export function picture(
  fleet: Pick<SwarmView, "state" | "endpoints">,
  figures: LiveFigures,
  rollout: readonly string[] = [],
): readonly string[] {
  const { view, height, settledHeight, p50, p99, paymentsPerSecond, blocksPerSecond, degradedRegions } = figures;
  const rows = fleet.state.seats().map(({ seat, status, reachable, trouble }) => {
    const state = !reachable ? red("down") : status?.voting ? green("voting") : yellow(status?.role ?? "starting");
    const mode = degradedRegions.includes(seat.region) ? yellow("not waited for") : "required";
    return [
      seat.region,
      mode,
      seat.name,
      String(seat.power),
      state,
      String(status?.view ?? ""),
      String(status?.finalizedHeight ?? ""),
      dim((status?.stateRoot ?? "").slice(0, 12)),
      trouble === "" ? "" : yellow(trouble.slice(0, 60)),
    ];
  });
  return [
    "",
    `${bold("views")} ${view}   ${bold("height")} ${height}, settled ${settledHeight}   ${bold("blocks/s")} ${blocksPerSecond.toFixed(1)}   ` +
      `${bold("finality")} p50 ${milliseconds(p50)}, p99 ${milliseconds(p99)}   ${bold("payments/s")} ${paymentsPerSecond.toFixed(0)}`,
    ...rollout,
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
    `${cyan(fleet.endpoints.console)}  the page      ${dim(colourful ? "npx swarm submit FILE · Ctrl-C ends it all" : "")}`,
  ];
}

function milliseconds(value: number | undefined): string {
  return value === undefined ? "–" : `${value < 10 ? value.toFixed(1) : value.toFixed(0)} ms`;
}
