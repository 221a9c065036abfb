/** Starts the agent of one netting group: its server, the chain follower and the cycles. */
import { once } from "node:events";
import { bytesToHex } from "@noble/hashes/utils.js";
import { sleep } from "../lib/async/sleep.ts";
import { listenHost } from "../lib/net/listen-host.ts";
import { createTableMetrics } from "../lib/service/metrics.ts";
import { lastCycle } from "../protocol/netting/group.ts";
import { maxGroupMembers } from "../protocol/netting/journal.ts";
import { sumOf } from "./admission.ts";
import type { GroupView } from "./chain.ts";
import { runCycles } from "./cycles.ts";
import { metricTable } from "./metrics-table.ts";
import { createAgentServer } from "./server.ts";
import { createService } from "./service.ts";
import { type AgentParts, type AgentState, createState } from "./state.ts";

/** Below the ledger's least interval between cycles, so that pruning one at each poll keeps up, ms. */
const pollMs = 500;

/** Between the thresholds at which the alert fires and at which appends are refused. */
const scarceBytes = 1 << 30;

/**
 * Keeps the newest cycle, at whose heads the next one starts. Keeps what a member has yet to fetch only while there is
 * room, because one that never fetches would otherwise stop the group.
 */
function prune({ store, storedCycles, config, log }: AgentState, { group }: GroupView): void {
  const stored = group.members.flatMap(({ retired }, member) => (retired ? [] : (storedCycles.get(member) ?? 0)));
  const last = lastCycle(group) - 1;
  const before = Date.now() - 86_400_000 * config.retentionDays;
  if (store.pruneOne(Math.min(last, ...stored), before) || store.headroom() >= scarceBytes) return;
  const cycle = store.pruneOne(last, before);
  if (cycle) log.warn({ cycle }, "unfetched-cycle-pruned");
}

async function poll(state: AgentState, monitor: Monitor): Promise<void> {
  const view = await state.chain.read();
  if (view !== state.view) {
    if (view.chainId !== state.view?.chainId) state.storedCycles.clear();
    for (const settled of state.journals.follow(view)) {
      state.log.info(settled, "cycle-settled");
      monitor.count("swarm_netting_cycles_total", { evidence: settled.proven ? "proof" : "signatures" });
    }
    state.view = view;
  }
  const own = bytesToHex(state.signer.publicKey);
  if (view.group.agent.key !== own) throw new Error(`the group's agent is ${view.group.agent.key}, and this is ${own}`);
  prune(state, view);
}

async function followChain(state: AgentState, monitor: Monitor, intervalMs: number): Promise<void> {
  for (let reported: string | undefined; !state.signal.aborted; await sleep(intervalMs, state.signal)) {
    const error = await poll(state, monitor).then(() => "", String);
    state.isFollowing = error === "";
    state.notify();
    if (error === reported) continue;
    reported = error;
    if (state.isFollowing) state.log.info("following");
    else state.log.warn({ error }, "not-following");
  }
}

/** Resolves once the agent listens. `stopped` resolves after the signal has aborted. */
export async function startAgent(parts: AgentParts, pollIntervalMs = pollMs) {
  const { listen } = parts.config;
  const state = createState(parts);
  const monitor = createMonitor(state);
  const service = createService(state, (reason) => monitor.count("swarm_netting_refused_segments_total", { reason }));
  const server = await createAgentServer(state, service);
  await once(server.listen({ host: listenHost(listen.host), port: listen.port, signal: parts.signal }), "listening");
  return {
    monitor,
    stopped: Promise.all([followChain(state, monitor, pollIntervalMs), runCycles(state)]),
    /** Starts the next cycle without waiting for `cycleSeconds`. */
    cutOff(): void {
      state.isCutOffRequested = true;
      state.notify();
    },
  };
}

type Monitor = ReturnType<typeof createMonitor>;

/** Creates the agent's metrics, most of which are read from its state at each scrape. */
function createMonitor(state: AgentState) {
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
