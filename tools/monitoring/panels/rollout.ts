/** Dashboard for people who change a swarm: the progress, and whether the changed seats do as well as the others. */
import type { ValidatorSwarmStatus } from "../../../operator/api/status.ts";
import { type Dashboard, type Panel, quantile, rate, swarmSelectors } from "../panel.ts";
import { blocksBehind, eventLoopDelay } from "../shared-queries.ts";
import { type Case, toneColors, verdict } from "../verdict.ts";
import { latency, payments, settlement } from "./shared.ts";

const { of, buckets } = swarmSelectors;
const stages = of("operator_rollout_stage");

type Stage = NonNullable<ValidatorSwarmStatus["rollout"]>["stage"];

/** The colour of each stage, in every panel. None is blue, which stands for the old fleet. */
const stageTones: Readonly<Record<Stage, Case["tone"]>> = {
  Idle: "resting",
  Restarting: "changing",
  Starting: "starting",
  Shadowing: "proving",
  AwaitingPromotion: "warning",
  Promoting: "changing",
  Promoted: "good",
  RollingBack: "bad",
  Recovering: "alarming",
};
/** For each stage, a case in its colour that shows `text` with the labels of `series`. */
const inEachStage = (text: string, series?: string): readonly Case[] =>
  Object.entries(stageTones).map(([stage, tone]) => {
    const isStage = of("operator_rollout_stage", { stage });
    return { when: series ? `${series} and on () ${isStage}` : isStage, text, tone };
  });

const releases = of("operator_rollout_releases");
const halted = of("operator_swarm_condition", { condition: "RolloutHealthy", status: "False" });
const seats = (state: "total" | "started" | "updated") => `max(${of("operator_rollout_seats", { state })})`;

/** The share that is done of `whole`, which becomes a label for the legend. */
const progress = (done: string, whole: string) =>
  `clamp_max(${done} / (${whole} > 0) or 1 + (${whole} == 0), 1) * on () group_right () count_values("whole", ${whole})`;
/** Where the spec asks for no number, the bar is full, and names what has been compared. */
function shadowProgress(name: "operator_rollout_shadow_blocks" | "operator_rollout_shadow_payments") {
  const [matched, required] = [of(name, { state: "matched" }), of(name, { state: "required" })];
  return progress(`max(${matched})`, `(max(${required}) or max(${matched}) > 0)`);
}
const waiting = of("operator_rollout_waiting");
const restarting = of("operator_rollout_waiting", { reason: ["LockHeld", "UpdatedPodNotVoting"] });
const shadowing = of("operator_rollout_waiting", { reason: "Shadowing" });
const sealing = of("operator_rollout_waiting", { reason: "AwaitingSignatures" });

/** 1 for each pod of a blue-green rollout, with the label `fleet`. A pod has the name of its identity. */
const fleets = `group by (pod, fleet) (label_replace(${of("operator_rollout_identity_power")}, "pod", "$1", "identity", "(.*)"))`;
const byFleet = {
  colors: { blue: "blue", green: "green" },
  only: { during: "a rollout", empty: "No fleets reported" },
} as const;

/** A graph of each fleet's worst validator; `byPod` has one series for each pod. */
const worstOfFleet = (byPod: string): Pick<Panel, "view" | "queries" | "colors" | "only"> => ({
  view: "lines",
  queries: [{ expr: `max by (fleet) ((${byPod}) * on (pod) group_left (fleet) ${fleets})`, legend: "{{fleet}}" }],
  ...byFleet,
});

export const rollout: Dashboard = {
  name: "rollout",
  title: "Rollout",
  description: "How far a change has come, and whether the changed seats do as well as the others.",
  rows: [
    [
      {
        title: "Stage",
        description: "Idle: no rollout is under way. In red: why it was halted or rolled back.",
        ...verdict(
          {
            when: `${halted} unless on () ${of("operator_rollout_stage", { stage: ["RollingBack", "Recovering"] })}`,
            text: "{{reason}}",
            tone: "bad",
          },
          ...inEachStage("{{stage}}"),
        ),
        runbook: "SwarmRolloutHalted",
      },
      {
        title: "Release",
        description: "The release that runs. During a rollout: the old (blue) one, and the new (green) one.",
        ...verdict(
          {
            when: `${releases} and on () ${of("operator_rollout_stage", { stage: "Idle" })}`,
            text: "{{to}}",
            tone: stageTones.Idle,
          },
          ...inEachStage("{{from}} → {{to}}", releases),
        ),
      },
      {
        title: "Waits for",
        description:
          "Why the rollout does not go on yet; `swarm status` says it in a sentence. Signatures: validators sign each change of a seat before the next. In orange: it waits for a person, or for the swarm to recover.",
        ...verdict(
          {
            when: of("operator_rollout_waiting", {
              reason: ["SettlementSuffers", "AwaitingPromotion", "Paused", "CheckpointFailed", "StepTooSmall"],
            }),
            text: "{{reason}}",
            tone: "warning",
          },
          { when: `${waiting} and on () ${halted}`, text: "{{reason}}", tone: "warning" },
          { when: restarting, text: "A restart", tone: stageTones.Restarting },
          { when: shadowing, text: "The shadow", tone: stageTones.Shadowing },
          { when: sealing, text: "Signatures", tone: "changing" },
          ...inEachStage("{{reason}}", waiting),
          { when: stages, text: "Nothing", tone: "good" },
        ),
      },
      {
        title: "Shadow",
        description:
          "What every green has executed with the certified state roots, live or from recent history. A bar that is not full waits for `minBlocks` or `minPayments`.",
        view: "bars",
        unit: "percentunit",
        queries: [
          { expr: shadowProgress("operator_rollout_shadow_blocks"), legend: "of {{whole}} blocks" },
          { expr: shadowProgress("operator_rollout_shadow_payments"), legend: "of {{whole}} payments" },
        ],
        only: { during: "a rollout", empty: "None reported" },
      },
      {
        title: "Seats",
        description:
          "Seats whose green has been started, and seats that run the new revision. A rolling update has only the latter.",
        view: "bars",
        unit: "percentunit",
        queries: [
          { expr: progress(seats("started"), seats("total")), legend: "of {{whole}} greens started" },
          { expr: progress(seats("updated"), seats("total")), legend: "of {{whole}} seats moved" },
        ],
        only: { during: "a rollout", empty: "None reported" },
      },
      settlement,
    ],
    [
      {
        title: "Stages",
        description: "When the rollout was in which stage.",
        view: "bands",
        unit: "count",
        queries: [{ expr: `max by (stage) (${stages})`, legend: "{{stage}}" }],
        colors: Object.fromEntries(Object.entries(stageTones).map(([stage, tone]) => [stage, toneColors[tone]])),
      },
      {
        title: "Blue against green: voting power",
        description: "Power of the seats that each fleet holds.",
        view: "bands",
        unit: "count",
        queries: [
          {
            expr: `sum by (fleet) (max by (fleet, identity) (${of("operator_rollout_identity_power")}))`,
            legend: "{{fleet}}",
          },
        ],
        ...byFleet,
      },
      payments,
    ],
    [
      {
        title: "Blue against green: blocks behind",
        description: "Final blocks that each fleet's slowest validator has not executed yet.",
        unit: "count",
        ...worstOfFleet(
          blocksBehind(swarmSelectors, `max by (pod) (${of("consensus_height", { state: "executed" })})`),
        ),
      },
      {
        title: "Blue against green: event loop delay",
        description: "99th percentile of each fleet's busiest validator. Above 0.1 s votes come late.",
        unit: "s",
        ...worstOfFleet(`max by (pod) (${eventLoopDelay(swarmSelectors)})`),
        limit: { from: 0.1, tone: "warning" },
      },
      latency,
    ],
    [
      {
        title: "Blue against green: cores",
        description: "Of each fleet's busiest validator. One that holds no seat does less work.",
        unit: "short",
        ...worstOfFleet(rate(of("process_cpu_seconds_total"), "pod")),
      },
      {
        title: "Blue against green: memory",
        description: "Resident memory of each fleet's largest validator.",
        unit: "bytes",
        ...worstOfFleet(`max by (pod) (${of("process_resident_memory_bytes")})`),
      },
      {
        title: "From proposal to finality",
        description: "99th percentile, by seat.",
        view: "lines",
        unit: "s",
        queries: [{ expr: quantile(0.99, buckets("finality_latency_seconds"), "seat"), legend: "{{seat}}" }],
      },
    ],
    [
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
        title: "Versions",
        description: "Validators by the version that they report.",
        view: "bands",
        unit: "count",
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
    ],
    [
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
        only: { during: "a change", empty: "No disruption reported" },
      },
      {
        title: "Canary",
        description: "Stage of the trial that the spec asks for.",
        view: "bands",
        unit: "count",
        queries: [{ expr: `max by (stage) (${of("operator_canary_stage")})`, legend: "{{stage}}" }],
        only: { during: "a change", empty: "No canary reported" },
        runbook: "SwarmRolloutHalted",
      },
    ],
  ],
};
