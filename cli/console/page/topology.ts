/** The drawing of seats and the links between them. */
import type { ConsoleSeat, ConsoleSwarm } from "../data-source.ts";
import { byId, setText, svg } from "./dom.ts";
import { formatMs } from "./format.ts";
import { hueOf, shortName } from "./region-cards.ts";

const centre = { x: 180, y: 150 };
const radius = { x: 128, y: 104 };
/** Labels are hidden above this many seats, where they would cover the diagram. */
const maxLabelledSeats = 8;
/** Above this many seats the dots shrink, and only broken links between running seats are drawn: 256 have 32,640 links. */
const maxLinkedSeats = 16;

export interface TopologyView {
  readonly showSeat: (seat: ConsoleSeat) => void;
  /** Shows that a block became final. */
  readonly pulse: () => void;
}

export function createTopology(swarm: ConsoleSwarm, seats: readonly ConsoleSeat[]): TopologyView {
  const drawing = byId("topology", SVGSVGElement);
  const labelled = seats.length <= maxLabelledSeats;
  const points = new Map(
    seats.map(({ name }, i) => {
      const angle = (2 * Math.PI * i) / seats.length - Math.PI / 2;
      return [name, { x: centre.x + radius.x * Math.cos(angle), y: centre.y + radius.y * Math.sin(angle) }];
    }),
  );
  const links = (seats.length <= maxLinkedSeats ? drawAllLinks : drawBrokenLinks)(points);
  const scale = Math.min(1, (1.5 * maxLinkedSeats) / seats.length);
  const wave = svg("circle", { class: "wave", cx: centre.x, cy: centre.y, r: 20 });
  const nodes = new Map(
    seats.map((seat) => {
      const at = points.get(seat.name) ?? centre;
      const group = svg(
        "g",
        { class: `node hue-${hueOf(swarm, seat.region)}` },
        svg("circle", { class: "halo", cx: at.x, cy: at.y, r: 3 + 16 * scale }),
        svg("circle", { class: "dot", cx: at.x, cy: at.y, r: 1.5 + 9.5 * scale }),
        svg("title", {}, seat.name),
      );
      if (labelled) {
        const y = at.y + (at.y > centre.y - 1 ? 35 : -26);
        group.append(svg("text", { class: "name", x: at.x, y }, shortName(swarm, seat.name)));
      }
      return [seat.name, group];
    }),
  );
  drawing.replaceChildren(links.group, wave, ...(labelled ? links.labels : []), ...nodes.values());

  return {
    showSeat: (seat) => {
      const node = nodes.get(seat.name);
      if (node === undefined) return;
      node.dataset["state"] = seat.state;
      node.dataset["leader"] = String(seat.leader);
      links.showSeat(seat);
    },
    pulse: () => {
      wave.classList.remove("go");
      // Reading the box makes the browser notice the removed class, so that adding it restarts the animation.
      wave.getBBox();
      wave.classList.add("go");
    },
  };
}

type Points = ReadonlyMap<string, typeof centre>;

interface LinksView extends Pick<TopologyView, "showSeat"> {
  readonly group: SVGGElement;
  readonly labels: readonly SVGTextElement[];
}

const lineBetween = (from = centre, to = centre) => svg("line", { x1: from.x, y1: from.y, x2: to.x, y2: to.y });

function drawAllLinks(points: Points): LinksView {
  const lines = new Map<string, { readonly line: SVGLineElement; readonly label: SVGTextElement }>();
  for (const [i, [a, from]] of [...points].entries())
    for (const [b, to] of [...points].slice(i + 1)) {
      // Labels are not in the middle, where the long diagonals cross.
      const along = i % 2 === 0 ? 0.36 : 0.64;
      const x = from.x + (to.x - from.x) * along;
      const y = from.y + (to.y - from.y) * along + 3;
      lines.set(linkKey(a, b), { line: lineBetween(from, to), label: svg("text", { class: "rtt", x, y }) });
    }
  return {
    group: svg("g", { class: "links" }, ...[...lines.values()].map(({ line }) => line)),
    labels: [...lines.values()].map(({ label }) => label),
    showSeat(seat) {
      for (const { seat: other, connected, rttMs } of seat.links) {
        const link = lines.get(linkKey(seat.name, other));
        if (link === undefined) continue;
        link.line.dataset["connected"] = String(connected && seat.state !== "down");
        setText(link.label, connected && rttMs > 0 ? formatMs(rttMs) : "");
      }
    },
  };
}

function drawBrokenLinks(points: Points): LinksView {
  const bySeat = new Map([...points.keys()].map((name) => [name, svg("g", {})]));
  const running = new Set<string>();
  return {
    group: svg("g", { class: "links" }, ...bySeat.values()),
    labels: [],
    showSeat({ name, state, links }) {
      if (state === "down") running.delete(name);
      else running.add(name);
      const broken = links.filter(({ seat, connected }) => !connected && running.has(name) && running.has(seat));
      const lines = broken.slice(0, maxLinkedSeats).map(({ seat }) => lineBetween(points.get(name), points.get(seat)));
      bySeat.get(name)?.replaceChildren(...lines);
    },
  };
}

const linkKey = (a: string, b: string): string => [a, b].sort().join(" ");
