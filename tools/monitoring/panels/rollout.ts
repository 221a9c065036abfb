/** Dashboard for people who change a swarm: the progress, and whether the changed seats do as well as the others. */
import { type Dashboard, quantile, rate, swarmSelectors } from "../panel.ts";

const { of, buckets } = swarmSelectors;

export const rollout: Dashboard = {
  name: "rollout",
  title: "Rollout",
  description: "How far a change has come, and whether the changed seats do as well as the others.",
  panels: [
    {
      title: "Stage",
      description: "Stage of the rollout. `swarm explain` says what it waits for.",
      view: "states",
      unit: "none",
      queries: [{ expr: `max by (stage) (${of("operator_rollout_stage")})`, legend: "{{stage}}" }],
      runbook: "SwarmRolloutHalted",
    },
    {
      title: "Power that runs the new revision",
      description: "Share of the voting power that runs the new revision; without a rollout, the current one.",
      view: "lines",
      unit: "percentunit",
      queries: [
        {
          expr: `max(${of("operator_rollout_updated_power")}) / max(${of("operator_swarm_power", { state: "total" })})`,
          legend: "updated",
        },
      ],
    },
    {
      title: "Current disruption",
      description:
        "How long the disruption lock has been held, and for what. The operator releases it when the seat votes again.",
      view: "lines",
      unit: "s",
      queries: [
        {
          expr: `time() - max by (purpose) (${of("operator_disruption_started_timestamp_seconds")})`,
          legend: "{{purpose}}",
        },
      ],
      only: { during: "a change", empty: "none" },
    },
    {
      title: "Canary",
      description: "Stage of the trial that the spec asks for.",
      view: "states",
      unit: "none",
      queries: [{ expr: `max by (stage) (${of("operator_canary_stage")})`, legend: "{{stage}}" }],
      only: { during: "a change", empty: "none" },
      runbook: "SwarmRolloutHalted",
    },
    {
      title: "Versions",
      description: "Validators by the version that they report.",
      view: "lines",
      unit: "none",
      queries: [{ expr: `count by (version) (${of("validator_info")})`, legend: "{{version}}" }],
    },
    {
      title: "Views without a member's vote",
      description: "Share of views in which other members did not receive the member's vote for a block in time.",
      view: "lines",
      unit: "percentunit",
      queries: [
        {
          // The series of views without a vote does not exist before the first one, so the share is computed from views
          // with a vote.
          expr: `1 - ${rate(of("consensus_member_views_total", { outcome: "voted" }), "peer")} / ${rate(of("consensus_member_views_total"), "peer")}`,
          legend: "{{peer}}",
        },
      ],
    },
    {
      title: "From proposal to finality",
      description: "99th percentile, by seat.",
      view: "lines",
      unit: "s",
      queries: [{ expr: quantile(0.99, buckets("finality_latency_seconds"), "seat"), legend: "{{seat}}" }],
    },
  ],
};
