/** Dashboard for diagnosis: all seats side by side. */
import { type Dashboard, orNone, quantile, rate, ratesOrNone, seatSelectors, swarmSelectors } from "../panel.ts";
import { blocksBehind, eventLoopDelay } from "../shared-queries.ts";
import { verdict } from "../verdict.ts";
import { seatsMissing, settlement } from "./shared.ts";

const { of, buckets } = seatSelectors;
const bySeat = (expr: string) => [{ expr, legend: "{{seat}}" }];
const behind = blocksBehind(swarmSelectors, `max by (seat) (${of("consensus_height", { state: "executed" })})`);
const delay = `max by (seat) (${eventLoopDelay(seatSelectors)})`;
// A validator that starts reports 0 too, before any fault.
const writable = `min by (seat) (${of("storage_healthy")} == 1 or ${of("storage_healthy")} and ${of("storage_faults_total")} > 0)`;

export const validator: Dashboard = {
  name: "validator",
  title: "Validators",
  description: "All seats side by side: look at the one that differs. In a large swarm, select seats above.",
  rows: [
    [
      settlement,
      seatsMissing,
      {
        title: "Disks",
        description: "Seats whose last write failed.",
        ...verdict(
          { when: `${writable} == 0`, text: "{{seat}}", tone: "bad" },
          { when: writable, text: "Writable", tone: "good" },
        ),
        runbook: "SwarmSeatMissing",
      },
      {
        title: "Most blocks behind",
        description:
          "Final blocks that the slowest seat has not executed yet. Seats are scraped at different times, so some are normal.",
        view: "number",
        unit: "count",
        queries: [{ expr: `max(${behind})`, legend: "blocks" }],
      },
      {
        title: "Longest event loop delay",
        description: "99th percentile of the busiest validator. Above 0.1 s votes come late.",
        view: "number",
        unit: "s",
        queries: [{ expr: `max(${delay})`, legend: "delay" }],
        limit: { from: 0.1, tone: "warning" },
        runbook: "SettlementSlow",
      },
    ],
    [
      {
        title: "Seats that may not sign",
        description: "The validator runs, but catches up, has a disk failure or is quarantined. Its log says which.",
        view: "bands",
        unit: "count",
        queries: [orNone(`1 - max by (seat) (${of("consensus_voting")})`, "seat")],
        colors: "faults",
        runbook: "SwarmSeatMissing",
      },
      {
        title: "Blocks behind the newest",
        description: "Blocks that are final, but not executed on this validator yet.",
        view: "lines",
        unit: "short",
        queries: bySeat(behind),
      },
      {
        title: "Views that timed out",
        description:
          "Timeouts per second. On one seat only: check its machine. On all seats: check the leader that is missing.",
        view: "lines",
        unit: "ops",
        queries: bySeat(rate(of("consensus_timeouts_total"), "seat")),
      },
    ],
    [
      {
        title: "Cores in use",
        description: "CPU cores that the process uses; rarely much more than one.",
        view: "lines",
        unit: "short",
        queries: bySeat(rate(of("process_cpu_seconds_total"), "seat")),
      },
      {
        title: "Event loop delay",
        description: "99th percentile. Above 0.1 s votes come late.",
        view: "lines",
        unit: "s",
        queries: bySeat(delay),
        limit: { from: 0.1, tone: "warning" },
      },
      {
        title: "Memory",
        description: "Resident memory. It grows with the number of remembered ids.",
        view: "lines",
        unit: "bytes",
        queries: bySeat(`max by (seat) (${of("process_resident_memory_bytes")})`),
      },
    ],
    [
      {
        title: "Phases of a view",
        description: "Median. propose includes the wait for payments; commit is a vote's round trip.",
        view: "lines",
        unit: "s",
        queries: [{ expr: quantile(0.5, buckets("consensus_round_duration_seconds"), "phase"), legend: "{{phase}}" }],
      },
      {
        title: "Pending payments",
        description: "Payments in no final block yet, by the validator that holds them.",
        view: "lines",
        unit: "short",
        queries: bySeat(`max by (seat) (${of("ingress_queue_payments")})`),
      },
      {
        title: "Submissions",
        description: "Submissions by answer. overloaded: the queue is full, and clients try again later.",
        view: "lines",
        unit: "ops",
        queries: [ratesOrNone(of("ingress_messages_total"), "outcome")],
        colors: { accepted: "green", refused: "yellow", forbidden: "purple", "not-ready": "orange", overloaded: "red" },
      },
    ],
    [
      {
        title: "Round trip to a member",
        description: "Median of what the other members measure.",
        view: "lines",
        unit: "s",
        queries: [
          {
            expr: `quantile by (peer) (0.5, ${swarmSelectors.of("peer_rtt_seconds", { peer: ["$seat"] })})`,
            legend: "{{peer}}",
          },
        ],
      },
      {
        title: "Clock offset",
        description: "Each validator's clock minus the times in other leaders' blocks when they arrive.",
        view: "lines",
        unit: "s",
        runbook: "ValidatorClockSkewed",
        queries: [{ expr: `max by (seat) (${of("consensus_clock_offset_seconds")})`, legend: "{{seat}}" }],
      },
      {
        title: "Consensus messages by path",
        description:
          "Received per second. Proposals use gossipsub; votes use direct streams unless spec.consensus.advanced.gossip is all.",
        view: "lines",
        unit: "ops",
        queries: [{ expr: rate(of("network_messages_total", { direction: "received" }), "path"), legend: "{{path}}" }],
      },
    ],
    [
      {
        title: "Waiting for the disk",
        description: "Share of the time. Every vote waits for the disk, so a disk near 100 % slows the swarm down.",
        view: "lines",
        unit: "percentunit",
        queries: bySeat(rate(of("stage_seconds_total", { stage: "persist" }), "seat")),
      },
      {
        title: "Failed disks",
        description: "A write failed, and the validator does not vote until one succeeds.",
        view: "bands",
        unit: "count",
        queries: [orNone(`1 - ${writable}`, "seat")],
        colors: "faults",
        runbook: "SwarmSeatMissing",
      },
      {
        title: "Votes that aggregators did not answer",
        description:
          "Above 16 members. On one seat only: check its links. On all seats: aggregators are overloaded or faulty.",
        view: "lines",
        unit: "ops",
        queries: bySeat(rate(of("consensus_vote_fallbacks_total"), "seat")),
      },
    ],
    [
      {
        title: "Age of the newest seal",
        description: "Later payments have no post-quantum proof yet. Up to a minute is normal.",
        view: "lines",
        unit: "s",
        queries: bySeat(`max by (seat) (${of("seal_age_seconds")})`),
        limit: { from: 300, tone: "warning" },
        runbook: "SealOverdue",
      },
      {
        title: "Archive lag",
        description: "Block time by which the slowest zone's archive is behind. Validators keep all later blocks.",
        view: "lines",
        unit: "s",
        queries: bySeat(`max by (seat) (${of("archive_lag_seconds")})`),
        limit: { from: 900, tone: "warning" },
        runbook: "ArchiveBehind",
      },
      {
        title: "Space for unarchived blocks",
        description: "At 0 the validator refuses new payments, to keep the blocks that are not archived.",
        view: "lines",
        unit: "bytes",
        queries: bySeat(`min by (seat) (${of("archive_headroom_bytes")})`),
        runbook: "ArchiveLossImminent",
      },
    ],
    [
      {
        title: "Audit trail",
        description:
          "Records that the newest signed checkpoint of the trail covers. Blocks contain its hash, and so prove it.",
        view: "lines",
        unit: "short",
        queries: bySeat(`max by (seat) (${of("audit_trail_records")})`),
      },
      {
        title: "Audit trail without an archived copy",
        description: "Share of the space that the trail may take. At 100 % the oldest records are deleted.",
        view: "lines",
        unit: "percentunit",
        queries: bySeat(`max by (seat) (${of("audit_trail_unarchived_bytes")} / ${of("audit_trail_limit_bytes")})`),
        runbook: "AuditTrailNotArchived",
      },
    ],
  ],
};
