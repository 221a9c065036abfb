/** The rollout: both fleets side by side, shadow execution progress, and the next step. Hidden without a rollout. */
import type { ConsoleRollout, ConsoleShadow, ConsoleSwarm } from "../data-source.ts";
import { byId, html, setText } from "./dom.ts";
import { formatCount, formatDuration, shortHash } from "./format.ts";
import { shortName } from "./region-cards.ts";
import { createAnalysis } from "./rollout-analysis.ts";

type Stage = ConsoleRollout["stage"];

/** Stages of a successful rollout. */
const forwardStages: readonly (readonly [Stage, string])[] = [
  ["Starting", "Green fleet starts"],
  ["Shadowing", "Shadow execution"],
  ["AwaitingPromotion", "Proven"],
  ["Promoting", "Seats move"],
  ["Promoted", "Rollback window"],
];

export interface RolloutView {
  readonly show: (rollout: ConsoleRollout | null) => void;
  /** Updates the remaining time in which the rollout can be reversed. */
  readonly tick: () => void;
}

export function createRollout(swarm: ConsoleSwarm): RolloutView {
  const section = byId("rollout", HTMLElement);
  const releases = byId("rollout-releases", HTMLElement);
  const steps = forwardStages.map(([, label]) => html("li", {}, label));
  const list = byId("rollout-stages", HTMLOListElement);
  list.replaceChildren(...steps);
  const headline = byId("rollout-headline", HTMLElement);
  const left = byId("rollout-left", HTMLElement);
  const message = byId("rollout-message", HTMLElement);
  const waiting = byId("rollout-waiting", HTMLElement);
  const showShadowProgress = createShadowProgress();
  const analysis = createAnalysis();
  let seats: SeatsView | undefined;
  let until: number | null = null;

  const tick = () =>
    setText(left, until === null ? "" : `${formatDuration(until - Date.now())} left to go back at once`);

  return {
    tick,
    show: (rollout) => {
      section.hidden = rollout === null;
      if (rollout === null) return;
      const { stage } = rollout;
      setText(releases, releaseText(rollout));
      const at = forwardStages.findIndex(([each]) => each === stage);
      const isRollback = at < 0;
      section.dataset["back"] = String(isRollback);
      list.hidden = isRollback;
      for (const [i, step] of steps.entries()) {
        step.dataset["state"] = i < at ? "done" : i === at ? "now" : "next";
        if (i === at) step.setAttribute("aria-current", "step");
        else step.removeAttribute("aria-current");
      }
      setText(headline, `${rollout.paused ? "Paused: " : ""}${headlines[stage](rollout)}`);
      ({ until } = rollout);
      tick();
      setText(message, rollout.message);
      // While shadowing, the progress bars say the same.
      setText(waiting, stage === "Shadowing" || rollout.waitingFor === rollout.message ? "" : rollout.waitingFor);
      showShadowProgress(rollout);
      if (!seats?.hasSameSeats(rollout)) seats = createSeats(swarm, rollout);
      seats.show(rollout);
      analysis(rollout.analysis);
    },
  };
}

const countGreenSeats = ({ seats }: ConsoleRollout) => seats.filter(({ holder }) => holder === "green").length;

const headlines: Readonly<Record<Stage, (rollout: ConsoleRollout) => string>> = {
  Starting: () => "A green fleet starts beside the blue one",
  Shadowing: () => "The green fleet executes every block beside the blue one",
  AwaitingPromotion: () => "The green fleet is proven",
  Promoting: (rollout) => `${countGreenSeats(rollout)} of ${rollout.seats.length} seats moved to green`,
  Promoted: () => "Green holds every seat, blue follows",
  RollingBack: (rollout) => `Seats go back to blue, ${countGreenSeats(rollout)} to go`,
  Recovering: () => "The chain has stalled: seats start with the former revision",
  Failed: () => "The last rollout was rolled back: every seat runs the former revision",
};

const releaseText = ({ releases }: ConsoleRollout): string =>
  releases ? `from release ${releases.from} (blue) to ${releases.to} (green)` : "";

/** Shows how much every green validator has executed with the certified roots, compared with what the spec requires. */
function createShadowProgress(): (rollout: ConsoleRollout) => void {
  const container = byId("rollout-proven", HTMLElement);
  const bars = (["blocks", "payments"] as const).map((what) => {
    const bar = html("progress", { "aria-labelledby": `proven-${what}` });
    const text = html("p", { id: `proven-${what}` }, "");
    return { what, bar, text, element: html("div", {}, text, bar) };
  });
  container.replaceChildren(...bars.map(({ element }) => element));
  return ({ stage, seats, wanted, proven }) => {
    container.hidden = stage !== "Shadowing";
    for (const { what, bar, text } of bars) {
      const min = Math.max(proven[what], Math.min(...seats.map(({ green }) => green.shadow?.[what] ?? 0)));
      bar.hidden = wanted[what] === 0;
      bar.max = Math.max(1, wanted[what]);
      bar.value = Math.min(min, wanted[what]);
      const goal = wanted[what] === 0 ? "" : ` of ${formatCount(wanted[what])}`;
      setText(text, `${formatCount(min)}${goal} ${what} as certified, by every green`);
    }
  };
}

interface SeatsView {
  /** True when the rollout has the seats of this view. */
  readonly hasSameSeats: (rollout: ConsoleRollout) => boolean;
  readonly show: (rollout: ConsoleRollout) => void;
}

/** Creates a small table for each seat, with blue on the left, green on the right, and the same rows for both. */
function createSeats(swarm: ConsoleSwarm, { seats }: ConsoleRollout): SeatsView {
  const names = seats.map(({ seat }) => seat).join();
  const pairs = seats.map(({ seat }) => createPair(shortName(swarm, seat)));
  byId("rollout-seats", HTMLElement).replaceChildren(...pairs.map(({ table }) => table));
  return {
    hasSameSeats: (rollout) => rollout.seats.map(({ seat }) => seat).join() === names,
    show: (rollout) => {
      for (const [i, seat] of rollout.seats.entries()) pairs[i]?.show(seat);
    },
  };
}

const fleets = ["blue", "green"] as const;
const rows: readonly (readonly [string, (shadow: ConsoleShadow | null) => string])[] = [
  ["Height", (shadow) => (shadow === null ? "no answer" : formatCount(shadow.height))],
  ["State root", (shadow) => (shadow === null || shadow.root === "" ? "–" : shortHash(shadow.root))],
  ["As certified", formatCertifiedBlocks],
];

function formatCertifiedBlocks(shadow: ConsoleShadow | null): string {
  if (shadow === null) return "–";
  const { blocks, differsAt } = shadow;
  return differsAt === null
    ? `${formatCount(blocks)} ${blocks === 1 ? "block" : "blocks"}`
    : `not at ${formatCount(differsAt)}`;
}

function createPair(seat: string) {
  const heads = fleets.map((fleet) => {
    const generation = html("code", {}, "");
    const role = html("span", { class: "role" }, "");
    const title = html("strong", {}, fleet === "blue" ? "Blue" : "Green");
    return { generation, role, cell: html("th", { scope: "col", "data-fleet": fleet }, title, " ", generation, role) };
  });
  const lines = rows.map(([label, text]) => {
    const cells = fleets.map((fleet) => html("td", { "data-fleet": fleet }, "–"));
    return { text, cells, line: html("tr", {}, html("th", { scope: "row" }, label), ...cells) };
  });
  const table = html(
    "table",
    { class: "pair" },
    html("caption", {}, seat),
    html("thead", {}, html("tr", {}, html("td", {}), ...heads.map(({ cell }) => cell))),
    html("tbody", {}, ...lines.map(({ line }) => line)),
  );
  return {
    table,
    show: (pair: ConsoleRollout["seats"][number]) => {
      table.dataset["holder"] = pair.holder;
      for (const [i, fleet] of fleets.entries()) {
        const { name, shadow } = pair[fleet];
        const head = heads[i];
        if (head) {
          setText(head.generation, name);
          setText(head.role, pair.holder === fleet ? "holds the seat" : "follows");
        }
        for (const { text, cells } of lines) {
          const cell = cells[i];
          if (cell === undefined) continue;
          setText(cell, text(shadow));
          cell.dataset["differs"] = String(typeof shadow?.differsAt === "number");
        }
      }
    },
  };
}
