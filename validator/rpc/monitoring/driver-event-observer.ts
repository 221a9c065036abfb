/** Passes every event of the driver to the metrics, the log and the settlement statistics. */

import type { VoteKind } from "../../../protocol/consensus/types.ts";
import { receiptOf } from "../../../protocol/ledger/state/receipt-codes.ts";
import type { DriverEvent, Observer } from "../../driver/service-interfaces.ts";
import { describeStatement } from "../../signing/signing-record.ts";
import type { Recovered, Store } from "../../storage/types.ts";
import { createPhaseClock } from "./consensus-phase-timing.ts";
import type { Log } from "./logging.ts";
import type { Metrics } from "./metrics.ts";
import { createReachability } from "./partition-detector.ts";
import { createParticipationTracker } from "./vote-participation.ts";

export interface Observation {
  readonly observe: Observer;
  /** Looks for members that fell silent. Returns the time after which to call it again, ms. */
  readonly tick: () => number;
  /** Returns percentiles in ms over the last 256 messages settled here; 0 while there are none. */
  readonly settlementLatency: () => { readonly p50: number; readonly p99: number };
}

export interface ObservationOptions {
  readonly metrics: Metrics;
  readonly log: Log;
  readonly unreachableAfterMs: number;
  /** Seats of the other members that are known at the start. */
  readonly peers: readonly string[];
  /** Returns monotonic time, ms. */
  readonly now: () => number;
}

const voteResults: Readonly<Record<VoteKind, "prepare" | "commit" | "nullify">> = {
  notarize: "prepare",
  finalize: "commit",
  nullify: "nullify",
};

/** Number of settled messages in the latency percentiles of the status. */
const latencyWindow = 256;

/** Connects the metrics, log and statistics to one driver's events. */
export function createObservation(options: ObservationOptions): Observation {
  const { metrics, log, now, peers, unreachableAfterMs } = options;
  const phases = createPhaseClock();
  const memberViews = createParticipationTracker(peers);
  const reachability = createReachability({ unreachableAfterMs, expected: peers, now: now() });
  const connected = new Set<string>();
  const roundTrips = new Map<string, number>();
  const latencies: number[] = [];
  let latencyAt = 0;

  metrics.set("consensus_voting", {}, 0);
  metrics.set("storage_healthy", {}, 1);

  const markReachable = (seat: string): void => {
    const change = reachability.recordContact(seat, now());
    if (change) log("peer-reachable", { peer: seat, silentMs: Math.round(change.silentMs) });
  };
  const countVote = (vote: VoteKind): void => metrics.count("consensus_votes_total", { result: voteResults[vote] });

  const observe: Observer = (event) => {
    // Most events are of this kind, and say nothing about members or phases.
    if (event.kind === "stage")
      return metrics.count("stage_seconds_total", { stage: event.stage }, event.microseconds / 1e6);
    for (const { member, outcome } of memberViews(event))
      metrics.count("consensus_member_views_total", { peer: member, outcome });
    for (const timing of phases(event, now())) {
      if (timing.phase === "finality") metrics.record("finality_latency_seconds", {}, timing.milliseconds / 1000);
      else metrics.record("consensus_round_duration_seconds", { phase: timing.phase }, timing.milliseconds / 1000);
    }
    switch (event.kind) {
      case "consensus":
        return observeConsensus(event.event, metrics, log);
      case "vote-received": {
        const { from, vote, epoch, view, block } = event;
        log("vote-received", { peerId: from, vote, epoch, view, block });
        return countVote(vote);
      }
      case "vote-cast":
        // Voting that was allowed from the start is not reported as a change.
        metrics.set("consensus_voting", {}, 1);
        return countVote(event.vote);
      case "message-settled":
        latencies[latencyAt] = event.milliseconds;
        latencyAt = (latencyAt + 1) % latencyWindow;
        return metrics.record("settlement_latency_seconds", {}, event.milliseconds / 1000);
      case "peer": {
        if (event.connected) connected.add(event.seat);
        else connected.delete(event.seat);
        metrics.set("network_peers_connected", {}, connected.size);
        log(event.connected ? "peer-connected" : "peer-disconnected", { peer: event.seat });
        return event.connected ? markReachable(event.seat) : reachability.recordDisconnect(event.seat, now());
      }
      case "round-trip": {
        // RFC 6298 §2: alpha = 1/8.
        const before = roundTrips.get(event.seat) ?? event.milliseconds;
        const smoothed = before + (event.milliseconds - before) / 8;
        roundTrips.set(event.seat, smoothed);
        metrics.set("peer_rtt_seconds", { peer: event.seat }, smoothed / 1000);
        return markReachable(event.seat);
      }
      default:
        return observeStateless(event, metrics, log);
    }
  };

  return {
    observe,
    tick: () => {
      for (const { seat, silentMs } of reachability.check(now())) {
        metrics.count("network_partition_events_total", { peer: seat });
        log("peer-unreachable", { peer: seat, silentMs: Math.round(silentMs) });
      }
      return reachability.untilNext(now());
    },
    settlementLatency: () => percentilesOf(latencies),
  };
}

function percentilesOf(latencies: readonly number[]): ReturnType<Observation["settlementLatency"]> {
  // A typed array sorts several times as fast, and every status request runs this.
  const sorted = Float64Array.from(latencies).sort();
  const at = (share: number): number => sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))] ?? 0;
  return { p50: at(0.5), p99: at(0.99) };
}

function observeConsensus(
  event: Extract<DriverEvent, { kind: "consensus" }>["event"],
  metrics: Metrics,
  log: Log,
): void {
  switch (event.kind) {
    case "vote-fallback":
      return metrics.count("consensus_vote_fallbacks_total", {});
    case "entered-view":
      if (event.aggregates) metrics.count("consensus_aggregated_views_total", {});
      metrics.set("consensus_blocks_in_memory", {}, event.blocks);
      metrics.set("consensus_clock_offset_seconds", {}, (event.clockOffset ?? Number.NaN) / 1000);
      return metrics.set("consensus_view", {}, event.view);
    case "nullified":
      return metrics.count("consensus_nullifications_total", {});
    case "timed-out":
      metrics.count("consensus_timeouts_total", {});
      return log("view-timed-out", { view: event.view, leader: event.leader });
    case "bad-vote":
      metrics.count("consensus_votes_total", { result: "invalid" });
      return log("bad-vote", { signer: event.signer, vote: event.voteKind });
    case "withheld":
      return log("batches-withheld", { view: event.view, leader: event.leader, batches: event.batches });
    case "batch-dropped":
      return log("batch-dropped", { peer: event.maker });
    case "proposed":
    case "notarized":
    case "finalized":
    case "ignored":
      return;
  }
}

/** Events whose metrics and log lines do not depend on earlier events. */
type StatelessEvent = Exclude<
  DriverEvent,
  { kind: "stage" | "consensus" | "vote-received" | "vote-cast" | "message-settled" | "peer" | "round-trip" }
>;

function observeStateless(event: StatelessEvent, metrics: Metrics, log: Log): void {
  switch (event.kind) {
    case "peer-penalized":
      metrics.count("network_penalties_total", {});
      return log("peer-penalized", { peer: event.peer, reason: event.reason });
    case "signing-refused":
      metrics.count("signing_refused_total", {});
      return log("signing-refused", {
        requested: describeStatement(event.asked),
        conflict: describeStatement(event.against),
      });
    case "equivocation":
      metrics.count("consensus_equivocations_total", { evidence: event.evidence });
      return log("equivocation", { peer: event.offender, evidence: event.evidence });
    case "quarantined":
      metrics.set("consensus_quarantined", {}, 1);
      return log("quarantined", { height: event.height, own: event.own, certified: event.certified });
    case "disk":
      metrics.set("storage_healthy", {}, event.healthy ? 1 : 0);
      if (event.healthy) return log("disk-recovered", {});
      metrics.count("storage_faults_total", {});
      return log("disk-fault", { fault: event.fault });
    case "clock-step":
      return log("clock-step", { milliseconds: event.milliseconds });
    case "voting":
      metrics.set("consensus_voting", {}, event.allowed ? 1 : 0);
      return log(event.allowed ? "voting-resumed" : "voting-stopped", { reason: event.reason });
    case "unsupported-protocol":
      metrics.set("ledger_unsupported_protocol_height", {}, event.height);
      if (event.version === 0) return;
      return log("unsupported-protocol", { version: event.version, height: event.height });
    case "region-mode": {
      const { region, degraded, height } = event;
      metrics.set("coverage_degraded", { region }, degraded ? 1 : 0);
      return log(degraded ? "region-degraded" : "region-restored", { region, height });
    }
    case "epoch":
      metrics.set("consensus_epoch", {}, event.epoch);
      return log("epoch", { epoch: event.epoch, members: event.powers.length });
    case "catch-up":
      return log("catch-up", { from: event.from, to: event.to, source: event.source });
    case "history-replayed": {
      const { blocks, payments, problem, mismatch, failure } = event;
      if (failure !== "") return log("history-failed", { error: failure });
      return mismatch ? log("history-differs", mismatch) : log("history-replayed", { blocks, payments, problem });
    }
    case "history-not-kept":
      return log("history-not-kept", { height: event.height, error: event.error });
    case "trust-expired":
      return log("trust-expired", { epoch: event.epoch });
    case "checkpoint-refused":
      return log("checkpoint-refused", { peer: event.peer, reason: event.reason });
    case "checkpoint-ids":
      return log("checkpoint-ids", { from: event.from, to: event.to });
    case "checkpoint":
      metrics.set("storage_checkpoint_height", {}, event.height);
      return log("checkpoint", { height: event.height });
    default:
      return observeProgress(event, metrics);
  }
}

type ProgressEvent = Extract<
  DriverEvent,
  { kind: `batch-${string}` | `block-${string}` | "queue" | "history" | "pending-payments" | "retained-payloads" }
>;

/** Counts batches and blocks, which are too frequent for the log. */
function observeProgress(event: ProgressEvent, metrics: Metrics): void {
  switch (event.kind) {
    case "batch-sealed":
      return;
    case "batch-available":
      return metrics.record("batch_available_seconds", {}, event.milliseconds / 1000);
    case "batch-stored":
      metrics.count("batches_total", { source: event.source });
      return metrics.count("batch_bytes_total", { source: event.source }, event.bytes);
    case "queue":
      metrics.set("ingress_queue_payments", {}, event.payments);
      return metrics.set("ingress_queue_bytes", {}, event.bytes);
    case "block-final":
      metrics.count("consensus_blocks_total", {});
      return metrics.set("consensus_height", { state: "final" }, event.height);
    case "block-executed":
      metrics.set("consensus_height", { state: "executed" }, event.height);
      metrics.count("ledger_payments_total", { result: "settled" }, event.settled);
      return metrics.count("ledger_payments_total", { result: "rejected" }, event.rejected);
    case "block-cost":
      metrics.record("consensus_block_cpu_seconds", {}, event.milliseconds / 1000);
      return metrics.set("consensus_pace_seconds", {}, event.pace / 1000);
    case "block-settled":
      return metrics.set("consensus_height", { state: "settled" }, event.height);
    case "pending-payments":
      return observePending(event, metrics);
    case "retained-payloads":
      metrics.set("storage_retained_payload_bytes", {}, event.bytes);
      return metrics.set("storage_missing_payloads", {}, event.missing);
    case "history":
      metrics.set("storage_history_height", {}, event.from);
      return metrics.set("storage_history_bytes", {}, event.bytes);
    default:
      event satisfies never;
  }
}

function observePending(
  { counts, resolutions }: Extract<DriverEvent, { kind: "pending-payments" }>,
  metrics: Metrics,
): void {
  for (const [reason, count] of Object.entries(counts)) metrics.set("ledger_pending_payments", { reason }, count);
  for (const { code } of resolutions)
    metrics.count("ledger_resolutions_total", { result: receiptOf(code)?.name ?? "" });
}

/**
 * Shows the volume's heights, because a chain that stands still reports none after a restart, and its space at each
 * scrape.
 */
export function observeStore(
  metrics: Metrics,
  store: Pick<Store, "space"> & {
    readonly recovered: Pick<Recovered, "finalized" | "settled">;
    readonly history: Pick<Store["history"], "reclaimSpace">;
  },
): void {
  const { finalized, settled } = store.recovered;
  // Final blocks are executed before the validator does anything else.
  for (const state of ["final", "executed"] as const)
    metrics.set("consensus_height", { state }, finalized?.block.header.height ?? 0);
  metrics.set("consensus_height", { state: "settled" }, settled?.height ?? 0);
  metrics.beforeScrape(() => {
    // Removes nothing, but refreshes the free space for the next scrape: the volume may have been enlarged.
    store.history.reclaimSpace(0).catch(() => {});
    metrics.set("storage_log_bytes", {}, store.space.log);
    metrics.set("storage_available_bytes", {}, store.space.left);
    metrics.set("storage_reserve_bytes", {}, store.space.reserve);
  });
}

/** Exports the declared capacity, and how much of it the remembered ids use. */
export function observeCapacity(metrics: Metrics, ids: Store["ids"], paymentsPerDay: number): void {
  metrics.set("capacity_daily_payments", {}, paymentsPerDay);
  metrics.beforeScrape(() => {
    metrics.set("storage_remembered_ids", {}, ids.size);
    metrics.set("capacity_remembered_ids", {}, ids.capacity);
    metrics.set("storage_id_table_bytes", {}, ids.tableBytes);
  });
}

type BroadcastTotals = Readonly<Record<"messagesIn" | "messagesOut" | "directIn" | "directOut", number>>;

/** Exports the network's message counts by path. `readTotals` returns a copy of the totals since the start. */
export function observeBroadcasts(metrics: Metrics, readTotals: () => BroadcastTotals): void {
  let previous: BroadcastTotals | undefined;
  metrics.beforeScrape(() => {
    const totals = readTotals();
    for (const [total, path, direction] of [
      ["messagesIn", "gossip", "received"],
      ["messagesOut", "gossip", "sent"],
      ["directIn", "direct", "received"],
      ["directOut", "direct", "sent"],
    ] as const)
      metrics.count("network_messages_total", { path, direction }, totals[total] - (previous?.[total] ?? 0));
    previous = totals;
  });
}
