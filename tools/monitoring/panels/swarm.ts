/** Dashboard for people on call: do payments settle, which seats are missing, and what may still fail? */

import { type Dashboard, swarmSelectors as series } from "../panel.ts";
import { missingSeats, seatsToSpare, settledPayments, settlementLatency } from "../shared-queries.ts";

const { of } = series;
const window = "$__rate_interval";
const height = (state: "final" | "settled") => `max(${of("consensus_height", { state })})`;

export const swarm: Dashboard = {
  name: "swarm",
  title: "Swarm",
  description: "Whether payments settle, which seats are missing, and how many may still fail.",
  panels: [
    {
      title: "Payments settled",
      description: "Payments per second. 0 can mean that none were sent: compare with the pending payments.",
      view: "number",
      unit: "ops",
      queries: [{ expr: settledPayments(series, window), legend: "settled" }],
      runbook: "SwarmNotSettling",
    },
    {
      title: "Pending payments",
      description:
        "Payments that a validator holds and that are in no final block yet. Some hundreds are normal; a number that keeps growing is not.",
      view: "number",
      unit: "short",
      queries: [{ expr: `max(${of("ingress_queue_payments")})`, legend: "waiting" }],
      bad: { from: 10_000 },
      runbook: "SwarmNotSettling",
    },
    {
      title: "Seats that may still fail",
      description:
        "Number of seats, the heaviest first, that may still fail. At 0 the next failure stops settlement; below 0 it has stopped.",
      view: "number",
      unit: "none",
      queries: [{ expr: seatsToSpare(series), legend: "seats" }],
      bad: { below: 1 },
      runbook: "SwarmOneFailureFromStopping",
    },
    {
      title: "Missing seats",
      description: "Seats whose votes a quorum of validators does not receive.",
      view: "names",
      unit: "short",
      queries: [{ expr: missingSeats(series), legend: "{{seat}}" }],
      only: { during: "a fault", empty: "none" },
      runbook: "SwarmSeatMissing",
    },
    {
      title: "Payments",
      description:
        "Payments in final blocks. rejected: the ledger refused them, for lack of funds, over a limit or as duplicates.",
      view: "lines",
      unit: "ops",
      queries: [
        { expr: settledPayments(series, window), legend: "settled" },
        {
          expr: `max(rate(${of("ledger_payments_total", { result: "rejected" })}[${window}]))`,
          legend: "rejected",
        },
      ],
    },
    {
      title: "Held, queued and scheduled payments",
      description: "held: for the creditor's bank. queued: for funds. scheduled: for their date.",
      view: "lines",
      unit: "short",
      queries: [{ expr: `max by (reason) (${of("ledger_pending_payments")})`, legend: "{{reason}}" }],
    },
    {
      title: "Settlement latency",
      description: "Time from a payment's acceptance to its settlement.",
      view: "lines",
      unit: "s",
      queries: [
        { expr: settlementLatency(series, 0.5, window), legend: "p50" },
        { expr: settlementLatency(series, 0.99, window), legend: "p99" },
      ],
      bad: { from: 5 },
      runbook: "SettlementSlow",
    },
    {
      title: "Voting power",
      description: "Below the quorum no block becomes final.",
      view: "lines",
      unit: "none",
      queries: (["total", "available", "quorum"] as const).map((state) => ({
        expr: `max(${of("operator_swarm_power", { state })})`,
        legend: state,
      })),
      runbook: "SwarmNotSettling",
    },
    {
      title: "Final, but not settled",
      description:
        "Blocks that wait for a required region's signature. If the region has failed, it is degraded after some seconds.",
      view: "lines",
      unit: "short",
      queries: [{ expr: `${height("final")} - ${height("settled")}`, legend: "blocks" }],
      runbook: "SwarmNotSettling",
    },
    {
      title: "Degraded regions",
      description:
        "Regions that settlement does not wait for, because a quorum has proven on chain that they are silent. They are required again once they are back.",
      view: "states",
      unit: "none",
      queries: [{ expr: `max by (region) (${of("coverage_degraded")})`, legend: "{{region}}" }],
      bad: { from: 1 },
      only: { during: "a fault", empty: "none" },
      runbook: "SwarmSeatMissing",
    },
    {
      title: "Leader scores",
      description: "Reputation of each seat as leader. A seat is demoted at 0, and reinstated at 50.",
      view: "lines",
      unit: "none",
      queries: [{ expr: `min by (seat) (${of("consensus_leader_score")})`, legend: "{{seat}}" }],
      runbook: "SettlementSlow",
    },
    {
      title: "Demoted leaders",
      description:
        "Seats that lead few views, and still vote. slow: their blocks came late. missed: their views failed.",
      view: "states",
      unit: "none",
      queries: [{ expr: `max by (peer, reason) (${of("consensus_leader_demoted")})`, legend: "{{peer}}: {{reason}}" }],
      bad: { from: 1 },
      runbook: "SettlementSlow",
    },
    {
      title: "Residency zones that cannot sign",
      description: "Zones whose own payments wait, because a third or more of their power does not sign.",
      view: "states",
      unit: "none",
      queries: [{ expr: `max by (zone) (${of("residency_zone_unavailable")})`, legend: "{{zone}}" }],
      bad: { from: 1 },
      only: { during: "a fault", empty: "none" },
      runbook: "ResidencyZoneUnavailable",
    },
    {
      title: "Power by site",
      description: "Voting power of each site, and whether its seats vote, as seen from this swarm.",
      view: "lines",
      unit: "none",
      queries: [
        { expr: `max by (site, voting) (${of("operator_site_power")})`, legend: "{{site}}, voting: {{voting}}" },
      ],
      runbook: "SiteAbsent",
    },
    {
      title: "Protocol version by site",
      description: "Newest protocol version that each site knows. An approved version waits for all of them.",
      view: "lines",
      unit: "none",
      queries: [{ expr: `max by (site) (${of("operator_site_protocol_version")})`, legend: "{{site}}" }],
    },
    {
      title: "Open proposals",
      description: "Governance proposals that wait for approvals. `swarm proposals` shows them.",
      view: "number",
      unit: "none",
      queries: [{ expr: `max(${of("operator_open_proposals")})`, legend: "open" }],
      runbook: "ProposalExpiring",
    },
    {
      title: "Age of the newest verified checkpoint",
      description:
        "Payments since then would be lost if every volume were lost. Verified: the checkpoint was restored, and replayed to a certified state root.",
      view: "number",
      unit: "s",
      queries: [{ expr: `time() - max(${of("operator_checkpoint_timestamp_seconds")})`, legend: "age" }],
      only: { during: "a change", empty: "there is none" },
      runbook: "SwarmCheckpointStale",
    },
    {
      title: "Time since the last signed day",
      description:
        "Time since the end of the last signed day that has no unsigned one before it. More than two days: a day's totals are not signed.",
      view: "number",
      unit: "s",
      queries: [{ expr: `time() - (max(${of("audit_signed_until_timestamp_seconds")}) > 0)`, legend: "since its end" }],
      only: { during: "an audit", empty: "none was signed" },
      runbook: "AuditDayUnsigned",
    },
    {
      title: "Export lag",
      description: "Time by which each sink is behind the chain. A gap means that the lag was unknown.",
      view: "lines",
      unit: "s",
      queries: [{ expr: `max by (export) (${of("swarm_exporter_lag_seconds")})`, legend: "{{export}}" }],
      bad: { from: 900 },
      only: { during: "an export", empty: "no exporter reports" },
      runbook: "ExportNotCurrent",
    },
    {
      title: "Netting delay",
      description: "Time that each group's oldest accepted payment has waited beyond its cycle.",
      view: "lines",
      unit: "s",
      queries: [{ expr: `max by (group) (${of("swarm_netting_overdue_seconds")})`, legend: "{{group}}" }],
      bad: { from: 300 },
      only: { during: "netting", empty: "no agent reports" },
      runbook: "NettingCycleOverdue",
    },
  ],
};
