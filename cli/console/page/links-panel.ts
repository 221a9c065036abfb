/** Shows the links of a hub or a shard. */
import type { ConsoleSnapshot } from "../data-source.ts";
import { byId, html } from "./dom.ts";

export function showLinks(links: ConsoleSnapshot["links"] = []): void {
  byId("chain-links", HTMLElement).hidden = links.length === 0;
  byId("chain-link-rows", HTMLElement).replaceChildren(
    ...links.map(({ peer, state, ageSeconds }) => {
      const age = ageSeconds === null ? "unknown" : `${ageSeconds} s ago`;
      return html("tr", {}, html("th", { scope: "row" }, peer), html("td", {}, state), html("td", {}, age));
    }),
  );
}
