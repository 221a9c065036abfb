/** The page's entry point: dispatches the swarm's events to the views. */

import type { ConsoleEvent, ConsoleSeat, ConsoleSnapshot, ConsoleStats, ConsoleSwarm } from "../data-source.ts";
import { createAudit } from "./audit-trail-status.ts";
import { createCharts } from "./charts.ts";
import { byId, html, setText } from "./dom.ts";
import { formatCount, shortHash } from "./format.ts";
import { followDesks } from "./held-payments.ts";
import { showLinks } from "./links-panel.ts";
import { showLiquidity } from "./liquidity-table.ts";
import { createProof } from "./payment-proof-viewer.ts";
import { createBlocks } from "./recent-blocks-strip.ts";
import { createPayments } from "./recent-payments-list.ts";
import { createRegions } from "./region-cards.ts";
import { createRollout } from "./rollout-progress-panel.ts";
import { showSites } from "./sites-panel.ts";
import { createStatTiles } from "./stat-tiles.ts";
import { withToken } from "./token.ts";
import { createTopology } from "./topology.ts";

const health = byId("health", HTMLElement);
const proof = createProof();
const charts = createCharts();
let handleEvent: ((event: ConsoleEvent) => void) | undefined;

/** Builds the page from a snapshot; the returned function shows later events. */
function renderSnapshot(snapshot: ConsoleSnapshot, first: boolean): (event: ConsoleEvent) => void {
  const { swarm } = snapshot;
  const seats = new Map(snapshot.seats.map((seat) => [seat.name, seat]));
  showFacts(swarm);

  const statTiles = createStatTiles(swarm);
  const regions = createRegions(swarm);
  const topology = createTopology(swarm, snapshot.seats);
  const blocks = createBlocks();
  const payments = createPayments(proof.request);
  const audit = createAudit(swarm);
  const rollout = createRollout(swarm);
  const agreement = byId("agreement", HTMLElement);

  const showSeat = (seat: ConsoleSeat) => {
    seats.set(seat.name, seat);
    regions.showSeat(seat);
    topology.showSeat(seat);
  };
  const showStats = (current: ConsoleStats) => {
    statTiles.show(current);
    regions.showStats(current);
    blocks.showStats(current);
    rollout.tick();
    audit.tick(current.time);
    setText(agreement, agreementText(current));
    const { level, text } = evaluateHealth(current, [...seats.values()], swarm.quorum);
    health.dataset["level"] = level;
    setText(health, text);
  };

  rollout.show(snapshot.rollout);
  audit.show(snapshot.audit);
  showSites(snapshot.sites);
  showLinks(snapshot.links);
  showLiquidity(snapshot.liquidity);
  for (const seat of snapshot.seats) showSeat(seat);
  for (const block of snapshot.blocks) blocks.show(block);
  for (const payment of snapshot.payments) payments.show(payment);
  const last = snapshot.stats.at(-1);
  if (last) showStats(last);
  // After a reconnect the charts still hold the history, so only the newest sample is added.
  charts.show(first ? snapshot.stats : snapshot.stats.slice(-1));

  return (event) => {
    switch (event.kind) {
      case "snapshot":
        return;
      case "seat":
        return showSeat(event.seat);
      case "block":
        topology.pulse();
        return blocks.show(event.block);
      case "rollout":
        return rollout.show(event.rollout);
      case "sites":
        return showSites(event.sites);
      case "links":
        return showLinks(event.links);
      case "liquidity":
        return showLiquidity(event.liquidity);
      case "audit":
        return audit.show(event.audit);
      case "payment":
        return payments.show(event.payment);
      case "stats":
        showStats(event.stats);
        return charts.show([event.stats]);
    }
  };
}

function showFacts(swarm: ConsoleSwarm): void {
  document.title = `${swarm.name} · Validator Swarm`;
  setText(byId("swarm-name", HTMLElement), swarm.name);
  const chain = byId("chain-id", HTMLElement);
  setText(chain, shortHash(swarm.chainId));
  chain.title = swarm.chainId;
  setText(byId("fault-model", HTMLElement), swarm.faultModel);
  setText(byId("quorum", HTMLElement), `${formatCount(swarm.quorum)} of ${formatCount(swarm.totalPower)} votes`);
  if (swarm.cluster) showCluster(swarm.cluster);
  else showGateway(swarm.gateway);
}

function showCluster({ context, namespace }: NonNullable<ConsoleSwarm["cluster"]>): void {
  byId("cluster-fact", HTMLElement).hidden = false;
  setText(byId("cluster", HTMLElement), `${context} / ${namespace}`);
  byId("gateway-line", HTMLElement).replaceChildren(
    "This page is read-only. Send a pacs.008 file with ",
    html("code", {}, `kubectl swarm submit --namespace ${namespace} FILE`),
  );
}

function showGateway(url: string): void {
  const how = url.startsWith("https:")
    ? ["with its bank's client certificate, "]
    : [html("code", {}, "npx swarm submit FILE"), ", or "];
  byId("gateway-line", HTMLElement).replaceChildren(
    "Send a pacs.008 file: ",
    ...how,
    "POST it to ",
    html("code", {}, `${url}/iso20022`),
  );
}

function agreementText({ agreedHeight, divergedAt }: ConsoleStats): string {
  if (divergedAt !== null) return `state roots differ at block ${formatCount(divergedAt)}`;
  return agreedHeight > 0 ? `every seat has the same state root at block ${formatCount(agreedHeight)}` : "";
}

function evaluateHealth(
  stats: ConsoleStats,
  seats: readonly ConsoleSeat[],
  quorum: number,
): { readonly level: "good" | "warn" | "bad"; readonly text: string } {
  if (stats.divergedAt !== null) return { level: "bad", text: "State roots differ" };
  // The way to them may be what has failed.
  if (seats.every(({ state }) => state === "down")) return { level: "bad", text: "Unknown: no validator answers" };
  if (stats.votingPower < quorum) return { level: "bad", text: "No quorum: nothing settles" };
  const notVoting = seats.filter(({ state }) => state !== "voting").length;
  if (notVoting > 0) return { level: "warn", text: `Settling, ${notVoting} of ${seats.length} seats not voting` };
  return { level: "good", text: "Settling, every seat votes" };
}

const events = new EventSource(withToken("/events"));
void followDesks(() => events.readyState === EventSource.OPEN);
events.addEventListener("message", ({ data }: MessageEvent<string>) => {
  const event: ConsoleEvent = JSON.parse(data);
  if (event.kind === "snapshot") handleEvent = renderSnapshot(event.snapshot, handleEvent === undefined);
  else handleEvent?.(event);
});
events.addEventListener("error", () => {
  health.dataset["level"] = "bad";
  // A browser gives up when it is refused, as it is by a console that has started again with another token.
  const isRefused = events.readyState === EventSource.CLOSED;
  setText(health, isRefused ? "Disconnected: open the address in your terminal" : "Disconnected, trying again");
});
