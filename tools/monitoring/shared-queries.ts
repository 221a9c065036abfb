/** PromQL expressions that dashboards and alerts share; `series` gives the selectors. */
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

/** Payments settled per second. Every validator executes every payment, so the fastest one stands for all. */
export const settledPayments = ({ of }: Selectors, window: string) =>
  `max by (swarm) (rate(${of("ledger_payments_total", { result: "settled" })}[${window}]))`;

/** Seconds from acceptance to settlement, as the quantile `q` of messages. */
export const settlementLatency = ({ buckets }: Selectors, q: number, window: string) =>
  `histogram_quantile(${q}, sum by (swarm, le) (rate(${buckets("settlement_latency_seconds")}[${window}])))`;

/** Seconds until a volume drops records that no archive has, at the present rate. */
export const secondsUntilTrailFull = ({ of }: Selectors) => {
  const left = `${of("audit_trail_limit_bytes")} - ${of("audit_trail_unarchived_bytes")}`;
  return `min by (swarm, seat) ((${left}) / rate(${of("audit_trail_written_bytes_total")}[10m]))`;
};

/** Seconds until the first validator has no room for more unarchived blocks, at the last hour's rate. */
export const secondsUntilBacklogFull = ({ of }: Selectors) =>
  `min by (swarm) (${of("archive_headroom_bytes")} / clamp_min(-deriv(${of("archive_headroom_bytes")}[1h]), 1) and ${of("archive_lag_seconds")} > 900)`;
