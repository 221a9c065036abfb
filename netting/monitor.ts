/** Serves the agent's metrics and its probe. */
import { createServer } from "node:http";
import { Registry } from "prom-client";
import { registerMetrics } from "../lib/metrics.ts";
import { limitProbeConnections } from "../lib/net/connection-limits.ts";
import { maxGroupMembers } from "../protocol/netting/journal.ts";
import { sumOf } from "./admission.ts";
import { metricTable } from "./metrics-table.ts";
import type { AgentState } from "./state.ts";

type MetricName = keyof typeof metricTable;
export type Monitor = ReturnType<typeof createMonitor>;

export function createMonitor(state: AgentState) {
  const registry = new Registry();
  registry.setDefaultLabels({ group: state.config.group });
  const { counters, gauges } = registerMetrics(registry, metricTable);
  const set = (name: MetricName, value: number | boolean, labels = {}) => gauges.get(name)!.set(labels, Number(value));

  async function metrics(): Promise<string> {
    const { view, config } = state;
    const held = Array.from({ length: maxGroupMembers }, (_, member) => state.journals.of(member));
    const oldest = Math.min(...held.flatMap(([first]) => first?.acceptedAt ?? []));
    set("swarm_netting_following", state.isFollowing);
    set("swarm_netting_prover_missing", view?.group.verifyingKey !== undefined && !state.proverFor(view));
    set("swarm_netting_unsettled_payments", sumOf(held.flat(), "entries"));
    set("swarm_netting_overdue_seconds", Math.max(0, (Date.now() - oldest) / 1_000 - config.cycleSeconds));
    set("swarm_netting_free_bytes", state.store.headroom());
    for (const [member, { bic, retired }] of view?.group.members.entries() ?? [])
      set("swarm_netting_member_silent", !retired && state.isSilent(member), { bic });
    return registry.metrics();
  }

  // The probe ignores the chain: a restart would not help, and members can still fetch settled cycles.
  const server = createServer(({ url }, response) => {
    if (url !== "/metrics") return void response.writeHead(url === "/healthz" ? 200 : 404).end();
    metrics().then(
      (text) => response.writeHead(200, { "content-type": registry.contentType }).end(text),
      () => response.writeHead(500).end(),
    );
  });
  limitProbeConnections(server);
  return {
    server,
    registry,
    metrics,
    count: (name: MetricName, labels: Record<string, string>) => counters.get(name)!.inc(labels),
  };
}
