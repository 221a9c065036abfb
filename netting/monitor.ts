/** The agent's metrics. */
import { createTableMetrics } from "../lib/service/metrics.ts";
import { maxGroupMembers } from "../protocol/netting/journal.ts";
import { sumOf } from "./admission.ts";
import { metricTable } from "./metrics-table.ts";
import type { AgentState } from "./state.ts";

export type Monitor = ReturnType<typeof createMonitor>;

export function createMonitor(state: AgentState) {
  const metrics = createTableMetrics(metricTable, { group: state.config.group });
  metrics.beforeScrape(() => {
    const { view, config } = state;
    const held = Array.from({ length: maxGroupMembers }, (_, member) => state.journals.of(member));
    const oldest = Math.min(...held.flatMap(([first]) => first?.acceptedAt ?? []));
    const lacksProver = view?.group.verifyingKey !== undefined && !state.proverFor(view);
    metrics.set("swarm_netting_following", {}, Number(state.isFollowing));
    metrics.set("swarm_netting_prover_missing", {}, Number(lacksProver));
    metrics.set("swarm_netting_unsettled_payments", {}, sumOf(held.flat(), "entries"));
    metrics.set("swarm_netting_overdue_seconds", {}, Math.max(0, (Date.now() - oldest) / 1_000 - config.cycleSeconds));
    metrics.set("swarm_netting_free_bytes", {}, state.store.headroom());
    const leftOut = [...state.exclusions.list("absent"), ...state.exclusions.list("barred")];
    for (const [member, { bic, retired }] of view?.group.members.entries() ?? []) {
      metrics.set("swarm_netting_member_silent", { bic }, Number(!retired && state.isSilent(member)));
      metrics.set("swarm_netting_member_left_out", { bic }, Number(!retired && leftOut.includes(member)));
    }
  });
  return metrics;
}
