/** One card per region with its seats. */
import type { ConsoleSeat, ConsoleStats, ConsoleSwarm } from "../data-source.ts";
import { byId, html, setText } from "./dom.ts";
import { formatCount, formatMs, shortHash } from "./format.ts";

const stateNames: Readonly<Record<ConsoleSeat["state"], string>> = {
  voting: "voting",
  "catching-up": "not voting",
  quarantined: "quarantined",
  down: "down",
};

/** A region with more seats shows details only of those that do not vote, and lists these first. */
const maxDetailedSeats = 4;

export interface RegionsView {
  readonly showSeat: (seat: ConsoleSeat) => void;
  readonly showStats: (stats: ConsoleStats) => void;
}

/** Returns one of six hues, by the order of the regions. */
export const hueOf = (swarm: ConsoleSwarm, region: string): number =>
  swarm.regions.findIndex(({ name }) => name === region) % 6;

export function createRegions(swarm: ConsoleSwarm): RegionsView {
  const cards = new Map(
    swarm.regions.map(({ name, power }) => {
      const mode = html("p", { class: "mode" }, "required");
      const seats = html("ul", { class: "seats" });
      const title = `region-${name}`;
      const votes = html("p", { class: "note" }, power === 1 ? "1 vote" : `${formatCount(power)} votes`);
      const header = html("header", {}, html("h3", { id: title }, name), mode, votes);
      const attributes = { class: `region hue-${hueOf(swarm, name)}`, "aria-labelledby": title };
      const card = html("section", attributes, header, seats);
      return [name, { card, mode, seats, rows: new Map<string, SeatRow>() }];
    }),
  );
  byId("regions", HTMLElement).replaceChildren(...[...cards.values()].map(({ card }) => card));

  return {
    showSeat: (seat) => {
      const region = cards.get(seat.region);
      if (region === undefined) return;
      let row = region.rows.get(seat.name);
      if (row === undefined) {
        row = createRow(shortName(swarm, seat.name));
        region.rows.set(seat.name, row);
        region.seats.append(row.element);
        // The compact list scrolls, also by keyboard.
        if (region.seats.classList.toggle("compact", region.rows.size > maxDetailedSeats)) region.seats.tabIndex = 0;
      }
      row.show(seat);
    },
    showStats: ({ degradedRegions }) => {
      for (const [name, { card, mode }] of cards) {
        const degraded = degradedRegions.includes(name);
        card.dataset["mode"] = degraded ? "degraded" : "required";
        setText(mode, degraded ? "degraded" : "required");
      }
    },
  };
}

/** Returns a seat's name without that of its swarm, or in a consortium, without its region. */
export const shortName = (swarm: ConsoleSwarm, seat: string): string =>
  seat.startsWith(`${swarm.name}-`)
    ? seat.slice(swarm.name.length + 1)
    : swarm.regions.reduce((rest, { name }) => rest.replace(`-${name}-`, "-"), seat);

interface SeatRow {
  readonly element: HTMLLIElement;
  readonly show: (seat: ConsoleSeat) => void;
}

function createRow(name: string): SeatRow {
  const state = html("span", { class: "state" }, "");
  const leader = html("span", { class: "leader" }, "");
  const problem = html("p", { class: "problem" }, "");
  const facts = ["Height", "View", "Round trip", "State root"].map((label) => {
    const value = html("dd", label === "State root" ? { class: "root" } : {}, "–");
    return { value, pair: html("div", {}, html("dt", {}, label), value) };
  });
  const heading = html("p", { class: "seat-name" }, html("strong", {}, name), leader, state);
  const element = html("li", { class: "seat" }, heading, html("dl", {}, ...facts.map(({ pair }) => pair)), problem);
  return {
    element,
    show: (seat) => {
      element.dataset["state"] = seat.state;
      setText(state, stateNames[seat.state]);
      setText(leader, seat.leader ? "leads" : "");
      setText(problem, seat.problem);
      const texts = [
        formatCount(seat.height),
        formatCount(seat.view),
        formatMeanRtt(seat),
        seat.stateRoot === "" ? "–" : shortHash(seat.stateRoot),
      ];
      for (const [i, { value }] of facts.entries()) setText(value, texts[i] ?? "");
    },
  };
}

function formatMeanRtt({ links }: ConsoleSeat): string {
  const known = links.filter(({ connected, rttMs }) => connected && rttMs > 0).map(({ rttMs }) => rttMs);
  return known.length === 0 ? "–" : `${formatMs(known.reduce((sum, ms) => sum + ms, 0) / known.length)} ms`;
}
