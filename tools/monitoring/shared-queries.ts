/** PromQL expressions that dashboards and alerts share; `series` gives the selectors. */
import { loopSampleMs } from "../../lib/service/metrics.ts";
import type { Selectors } from "./typed-promql-selectors.ts";

const power = ({ of }: Selectors, state: "total" | "quorum" | "available") =>
  `max by (swarm) (${of("operator_swarm_power", { state })})`;

/**
 * Number of its heaviest seats that a swarm, and each of its residency zones, can lose before settlement stops; below 0
 * it has no quorum. The votes are those that a quorum of reports shows.
 */
export const seatsToSpare = (series: Selectors) =>
  `min by (swarm) (floor((${power(series, "available")} - ${power(series, "quorum")}) / max by (swarm) (${series.of("operator_seat_power")})) or ${series.of("operator_swarm_spare_seats")})`;

/** Power of each seat that is not seen voting. */
export const missingSeats = ({ of }: Selectors) =>
  `sum by (swarm, seat, region) (${of("operator_seat_power", { voting: ["no", "unknown"] })})`;

/**
 * Payments per second with this result. Every validator executes every payment, so the fastest one stands for all,
 * except one that does not vote: it may be catching up on old blocks.
 */
export const executedPayments = ({ of }: Selectors, result: "settled" | "rejected", window: string) =>
  `max by (swarm) (rate(${of("ledger_payments_total", { result })}[${window}]) unless ignoring (result) ${of("consensus_voting")} == 0)`;

export const settledPayments = (series: Selectors, window: string) => executedPayments(series, "settled", window);

/** Seconds from acceptance to settlement, as the quantile `q` of messages. */
export const settlementLatency = ({ buckets }: Selectors, q: number, window: string) =>
  `histogram_quantile(${q}, sum by (swarm, le) (rate(${buckets("settlement_latency_seconds")}[${window}])))`;

/** Has a series if gateways find validators busy or unavailable for most messages. */
export function mostSubmissionsRefused({ of }: Selectors, window: string): string {
  const refused = of("gateway_submissions_total", { outcome: ["busy", "unavailable"] });
  return `sum by (swarm) (rate(${refused}[${window}])) > 0.5 * sum by (swarm) (rate(${of("gateway_submissions_total")}[${window}]))`;
}

/** Blocks by which each of the `heights` is behind the newest final block of one swarm. */
export const blocksBehind = ({ of }: Selectors, heights: string) =>
  `scalar(max(${of("consensus_height", { state: "final" })})) - ${heights}`;

/** Seconds by which each process's event loop is late, 99th percentile. */
export const eventLoopDelay = ({ of }: Selectors) =>
  `clamp_min(${of("nodejs_eventloop_lag_p99_seconds")} - ${loopSampleMs / 1000}, 0)`;

/** Seconds until a volume drops records that no archive has, at the present rate. */
export const secondsUntilTrailFull = ({ of }: Selectors) => {
  const left = `${of("audit_trail_limit_bytes")} - ${of("audit_trail_unarchived_bytes")}`;
  return `min by (swarm, seat) ((${left}) / rate(${of("audit_trail_written_bytes_total")}[10m]))`;
};

/** Seconds until the first validator has no room for more unarchived blocks, at the last hour's rate. */
export const secondsUntilBacklogFull = ({ of }: Selectors) =>
  `min by (swarm) (${of("archive_headroom_bytes")} / clamp_min(-deriv(${of("archive_headroom_bytes")}[1h]), 1) and ${of("archive_lag_seconds")} > 900)`;
