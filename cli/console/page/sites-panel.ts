/** Shows the chain's sites, whose turn it is for maintenance, and the open proposals. */
import type { ConsoleSites } from "../data-source.ts";
import { byId, html } from "./dom.ts";

const row = (name: string, ...cells: readonly string[]) =>
  html("tr", {}, html("th", { scope: "row" }, name), ...cells.map((text) => html("td", {}, text)));

export function showSites({ sites, proposals }: ConsoleSites = { sites: [], proposals: [] }): void {
  const isShared = sites.length > 1;
  byId("sites", HTMLElement).hidden = !isShared;
  byId("site-rows", HTMLElement).replaceChildren(
    ...sites.map(({ name, power, weight, voting, seats, protocolVersion, hasTurn }) =>
      row(
        name,
        `${power} of ${weight}`,
        String(seats),
        voting,
        String(protocolVersion),
        hasTurn ? "its turn" : "waits",
      ),
    ),
  );
  byId("proposals", HTMLElement).hidden = !isShared && proposals.length === 0;
  byId("no-proposals", HTMLElement).hidden = proposals.length > 0;
  byId("proposal-rows", HTMLElement).replaceChildren(
    ...proposals.map(({ id, summary, approvals, expiresAt }) =>
      row(id.slice(0, 8), summary, approvals, expiresAt.slice(0, 16).replace("T", " ")),
    ),
  );
}
