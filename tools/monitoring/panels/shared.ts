/** Panels that several dashboards show. */
import { type Panel, swarmSelectors as series, window } from "../panel.ts";
import { executedPayments, missingSeats, seatsToSpare, settledPayments, settlementLatency } from "../shared-queries.ts";
import { verdict } from "../verdict.ts";

const { of } = series;

/** Window of rates that stand for the present. `$__rate_interval` would grow with the dashboard's time range. */
export const present = "2m";

const heights = of("consensus_height", { state: "settled" });
export const stillFor = (time: string) => `max(${heights}) <= max(${heights} offset ${time})`;
const advances = `max(${heights}) > max(min_over_time(${heights}[${present}]))`;
const noQuorum = `${seatsToSpare(series)} < 0`;
const paymentsWait = `min_over_time(${of("ingress_queue_payments")}[1m]) > 0`;

export const settlement: Panel = {
  title: "Settlement",
  description:
    "Stalled: no block has settled for two minutes, or for one while payments wait or too few seats vote. No quorum seen: the operator sees too few votes. Slow: one payment in a hundred takes over 5 s. Idle: blocks settle, without payments.",
  ...verdict(
    { when: of("operator_swarm_forked_height"), text: "Forked", tone: "bad" },
    // Even an idle chain settles a block every minute.
    { when: stillFor("2m"), text: "Stalled", tone: "bad" },
    { when: `${stillFor("1m")} and on () (${paymentsWait} or ${noQuorum})`, text: "Stalled", tone: "bad" },
    { when: `${noQuorum} unless on () ${heights}`, text: "Stalled", tone: "bad" },
    { when: noQuorum, text: "No quorum seen", tone: "warning" },
    { when: `${settlementLatency(series, 0.99, present)} > 5 and on () ${advances}`, text: "Slow", tone: "warning" },
    { when: `${settledPayments(series, present)} > 0 and on () ${advances}`, text: "Settling", tone: "good" },
    { when: advances, text: "Idle", tone: "good" },
  ),
  runbook: "SwarmNotSettling",
};

export const seatsMissing: Panel = {
  title: "Missing seats",
  description:
    "Seats whose votes a quorum of validators does not receive. In orange: too few validators report to tell, and Prometheus does not reach these.",
  ...verdict(
    { when: of("operator_seat_power", { voting: "no" }), text: "{{seat}}", tone: "bad" },
    { when: `${missingSeats(series)} unless on (seat) ${of("validator_info")}`, text: "{{seat}}", tone: "warning" },
    { when: missingSeats(series), text: "Too few reports", tone: "warning" },
    { when: of("operator_seat_power", { voting: "yes" }), text: "None", tone: "good" },
  ),
  runbook: "SwarmSeatMissing",
};

export const payments: Panel = {
  title: "Payments",
  description:
    "Payments in final blocks. rejected: the ledger refused them, for lack of funds, over a limit or as duplicates.",
  view: "lines",
  unit: "ops",
  queries: [
    { expr: settledPayments(series, window), legend: "settled" },
    { expr: executedPayments(series, "rejected", window), legend: "rejected" },
  ],
};

export const latency: Panel = {
  title: "Settlement latency",
  description: "Time from a payment's acceptance to its settlement.",
  view: "lines",
  unit: "s",
  queries: [
    { expr: settlementLatency(series, 0.5, window), legend: "p50" },
    { expr: settlementLatency(series, 0.99, window), legend: "p99" },
  ],
  limit: { from: 5, tone: "warning" },
  runbook: "SettlementSlow",
};

/** A rate goes on for a window after its series has ended. This leaves it out unless `current` has a series. */
export const whileReported = (expr: string, current: string) => `${expr} and on () ${current}`;
