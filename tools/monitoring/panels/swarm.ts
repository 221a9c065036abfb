/** Dashboard for people on call: do payments settle, which seats are missing, and what may still fail? */

import { type Dashboard, named, orNone, swarmSelectors as series } from "../panel.ts";
import { seatsToSpare, settledPayments } from "../shared-queries.ts";
import { latency, payments, present, seatsMissing, settlement, stillFor, whileReported } from "./shared.ts";

const { of } = series;
const validators = of("validator_info");
const height = (state: "final" | "settled") => `max(${of("consensus_height", { state })})`;

export const swarm: Dashboard = {
  name: "swarm",
  title: "Swarm",
  description: "Whether payments settle, which seats are missing, and how many may still fail.",
  rows: [
    [
      settlement,
      {
        title: "Payments settled",
        description:
          "Payments per second, over two minutes; 0 after a minute without a block. 0 can mean that none were sent: compare with the pending payments.",
        view: "number",
        unit: "ops",
        queries: [
          {
            expr: `0 * (${stillFor("1m")}) or on () ${whileReported(settledPayments(series, present), validators)}`,
            legend: "settled",
          },
        ],
        runbook: "SwarmNotSettling",
      },
      {
        title: "Pending payments",
        description:
          "Payments that a validator holds and that are in no final block yet. Some hundreds are normal; a number that keeps growing is not.",
        view: "number",
        unit: "short",
        queries: [{ expr: `max(${of("ingress_queue_payments")})`, legend: "waiting" }],
        limit: { from: 10_000, tone: "bad" },
        runbook: "SwarmNotSettling",
      },
      {
        title: "Seats that may still fail",
        description:
          "Number of seats, the heaviest first, that may still fail. At 0 the next failure stops settlement; at -1 no quorum is seen.",
        view: "number",
        unit: "count",
        // Without a quorum's reports no seat is known to vote, so a lower number would overstate the loss.
        queries: [{ expr: `clamp_min(${seatsToSpare(series)}, -1)`, legend: "seats" }],
        limit: { below: 1, tone: "bad" },
        runbook: "SwarmOneFailureFromStopping",
      },
      seatsMissing,
    ],
    [
      payments,
      latency,
      {
        title: "Voting power",
        description: "Below the quorum no block becomes final.",
        view: "lines",
        unit: "count",
        queries: (["total", "available", "quorum"] as const).map((state) => ({
          expr: `max(${of("operator_swarm_power", { state })})`,
          legend: state,
        })),
        colors: { total: "blue", available: "green", quorum: "orange" },
        runbook: "SwarmNotSettling",
      },
    ],
    [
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
        view: "bands",
        unit: "count",
        queries: [orNone(`max by (region) (${of("coverage_degraded")})`, "region", validators)],
        colors: "faults",
        runbook: "SwarmSeatMissing",
      },
      {
        title: "Residency zones that cannot sign",
        description: "Zones whose own payments wait, because a third or more of their power does not sign.",
        view: "bands",
        unit: "count",
        queries: [orNone(`max by (zone) (${of("residency_zone_unavailable")})`, "zone", validators)],
        colors: "faults",
        runbook: "ResidencyZoneUnavailable",
      },
    ],
    [
      {
        title: "Held, queued and scheduled payments",
        description:
          "What they wait for. held: the creditor's bank. queued: funds. scheduled: their date. under-review: a review. awaits-funder: a funder.",
        view: "lines",
        unit: "short",
        queries: [{ expr: `max by (reason) (${of("ledger_pending_payments")})`, legend: "{{reason}}" }],
        // The fifth colour of Grafana's palette is red, which means a fault here.
        colors: {
          held: "yellow",
          queued: "blue",
          scheduled: "orange",
          "under-review": "purple",
          "awaits-funder": "green",
        },
      },
      {
        title: "Leader scores",
        description: "Reputation of each seat as leader. A seat is demoted at 0, and reinstated at 50.",
        view: "lines",
        unit: "count",
        queries: [{ expr: `min by (seat) (${of("consensus_leader_score")})`, legend: "{{seat}}" }],
        runbook: "SettlementSlow",
      },
      {
        title: "Demoted leaders",
        description:
          "Seats that lead few views, and still vote. slow: their blocks came late. missed: their views failed.",
        view: "bands",
        unit: "count",
        queries: [
          orNone(
            named(`max by (peer, reason) (${of("consensus_leader_demoted")})`, "peer", "reason"),
            "name",
            validators,
          ),
        ],
        runbook: "SettlementSlow",
      },
    ],
    [
      {
        title: "Recovery point",
        description:
          "Time of which a restore would lose the payments if every volume were lost now. Infinite: there is no checkpoint to begin with, or the point is unknown.",
        view: "number",
        unit: "s",
        queries: [{ expr: `max(${of("operator_recovery_point_seconds")})`, legend: "lost" }],
        runbook: "RecoveryPointTooOld",
      },
      {
        title: "Age of the newest verified checkpoint",
        description:
          "A restore begins with it. Verified: the checkpoint was restored, and replayed to a certified state root.",
        view: "number",
        unit: "s",
        queries: [{ expr: `time() - max(${of("operator_checkpoint_timestamp_seconds")})`, legend: "age" }],
        only: { during: "a change", empty: "None reported" },
        runbook: "SwarmCheckpointStale",
      },
      {
        title: "Time since the last signed day",
        description:
          "Time since the end of the last signed day that has no unsigned one before it. More than two days: a day's totals are not signed.",
        view: "number",
        unit: "s",
        queries: [
          { expr: `time() - (max(${of("audit_signed_until_timestamp_seconds")}) > 0)`, legend: "since its end" },
        ],
        only: { during: "an audit", empty: "None reported" },
        runbook: "AuditDayUnsigned",
      },
      {
        title: "Open proposals",
        description: "Governance proposals that wait for approvals. `swarm governance proposals` shows them.",
        view: "number",
        unit: "count",
        queries: [{ expr: `max(${of("operator_open_proposals")})`, legend: "open" }],
        runbook: "ProposalExpiring",
      },
    ],
    [
      {
        title: "Power by site",
        description: "Voting power of each site, and whether its seats vote, as seen from this swarm.",
        view: "lines",
        unit: "count",
        queries: [
          { expr: `max by (site, voting) (${of("operator_site_power")})`, legend: "{{site}}, voting: {{voting}}" },
        ],
        only: { during: "sites", empty: "No other sites reported" },
        runbook: "SiteAbsent",
      },
      {
        title: "Protocol version by site",
        description: "Newest protocol version that each site knows. An approved version waits for all of them.",
        view: "lines",
        unit: "count",
        queries: [{ expr: `max by (site) (${of("operator_site_protocol_version")})`, legend: "{{site}}" }],
        only: { during: "sites", empty: "No other sites reported" },
      },
    ],
    [
      {
        title: "Export lag",
        description: "Time by which each sink is behind the chain. A gap means that the lag was unknown.",
        view: "lines",
        unit: "s",
        queries: [{ expr: `max by (export) (${of("swarm_exporter_lag_seconds")})`, legend: "{{export}}" }],
        limit: { from: 900, tone: "warning" },
        only: { during: "an export", empty: "No exporter reports" },
        runbook: "ExportNotCurrent",
      },
      {
        title: "Link age",
        description: "Age of the newest packet in each direction of a shard's link. A gap means that it was unknown.",
        view: "lines",
        unit: "s",
        queries: [{ expr: `max by (direction) (${of("swarm_link_age_seconds")})`, legend: "{{direction}}" }],
        limit: { from: 60, tone: "warning" },
        only: { during: "a link", empty: "No relayer reports" },
        runbook: "LinkStale",
      },
      {
        title: "Netting delay",
        description: "Time that each group's oldest accepted payment has waited beyond its cycle.",
        view: "lines",
        unit: "s",
        queries: [{ expr: `max by (group) (${of("swarm_netting_overdue_seconds")})`, legend: "{{group}}" }],
        limit: { from: 300, tone: "warning" },
        only: { during: "netting", empty: "No agent reports" },
        runbook: "NettingCycleOverdue",
      },
    ],
  ],
};
