/** Schemas of the operator's own state. They are no part of the API. */
import { z } from "zod";
import { maxIdentities } from "../../protocol/ledger/state/membership/seat-limits.ts";
import { maxCanarySeats, metric } from "./spec/rollout.ts";
import { anyText } from "./spec/schema-field-builders.ts";
import { count, entries, name, number, stages, time } from "./status-fields.ts";

const side = z.strictObject({
  samples: count().meta({ description: "Samples." }),
  value: number().meta({ description: "Sum of the events, or of the per-window values." }),
});

const tallies = () =>
  entries(
    z.strictObject({
      metric: metric().meta({ description: "Metric that is compared." }),
      moments: z
        .strictObject({
          count: count().meta({ description: "Number of windows." }),
          mean: number().meta({ description: "Mean excess." }),
          squares: number().meta({ description: "Sum of squared deviations." }),
        })
        .meta({ description: "Distribution of the windows' excesses." }),
      changed: side.meta({ description: "The changed seats." }),
      others: side.meta({ description: "The other seats." }),
    }),
    ["metric"],
    5,
  ).meta({ description: "Measurements so far, by metric." });

const trial = z.strictObject({
  trial: anyText(64).meta({ description: "Identifies the trial." }),
  terms: anyText(64).meta({ description: "Identifies the criteria by which the trial is evaluated." }),
  seats: z.array(name()).max(maxCanarySeats).meta({ description: "Seats that were chosen." }),
  chosenAt: time().meta({ description: "When the seats were chosen, or could start again." }),
  since: time().optional().meta({ description: "When all of these seats voted with the overrides." }),
  idleSince: time().optional().meta({ description: "When the trial was interrupted." }),
  countedUntil: count().meta({ description: "End of the newest window that is counted, ms since the Unix epoch." }),
  tallies: tallies(),
  outcome: z
    .strictObject({
      kind: z.enum(["Promote", "Abort", "Inconclusive"]).meta({ description: "The verdict." }),
      message: anyText(1_024).meta({ description: "Reason for the verdict." }),
      at: time().meta({ description: "When the trial ended." }),
    })
    .optional()
    .meta({ description: "How the trial ended." }),
});

const failure = {
  reason: anyText(80).meta({ description: "Reason, one word." }),
  message: anyText(1_024).meta({ description: "Human-readable reason." }),
  retryable: z
    .boolean()
    .meta({ description: "Whether the same release may be tried again, because it is not at fault." }),
  at: time().meta({ description: "When the rollout failed." }),
  moved: count().meta({ description: "Seats that green identities held at that time." }),
};

const shadowSample = z.strictObject({
  blocks: count().meta({ description: "Blocks." }),
  payments: count().meta({ description: "Payments in them." }),
  at: time().meta({ description: "When they were counted." }),
});

const greenRollout = z.strictObject({
  from: anyText(80).meta({ description: "Release of the blue fleet." }),
  to: anyText(80).meta({ description: "Release of the green fleet." }),
  settings: anyText(80)
    .optional()
    .meta({ description: "The newest settings that every seat has voted with. Gateways and idle blues run these." }),
  resources: anyText(80)
    .optional()
    .meta({ description: "Digest of the resources, while they are those of the promotion." }),
  window: count().optional().meta({ description: "Length of the rollback window at the promotion, ms." }),
  stage: z.enum(stages).meta({ description: "Stage of the rollout." }),
  since: time().meta({ description: "When the stage began." }),
  startedAt: time().meta({ description: "When the rollout began." }),
  idleSince: time().optional().meta({ description: "When the swarm was hibernated or paused." }),
  heldSince: time().optional().meta({ description: "When a user paused the rollout." }),
  gatewaysSince: time().optional().meta({ description: "When the promotion started waiting for gateways." }),
  stalledSince: time().optional().meta({ description: "Since when settlement stalls beside the greens." }),
  withdrawn: z
    .strictObject({
      at: time().meta({ description: "When that last happened." }),
      times: count().meta({ description: "How often it has happened." }),
    })
    .optional()
    .meta({ description: "Set once the greens were stopped, because settlement stalled." }),
  seats: entries(
    z.strictObject({
      seat: name().meta({ description: "Seat." }),
      blue: count().meta({ description: "Generation of the blue identity, to which the seat can return." }),
      green: count().meta({ description: "Generation of the green identity." }),
      deferred: z.boolean().optional().meta({ description: "Whether the green identity waits for its step." }),
      blueIneligible: z.boolean().optional().meta({
        description: "Whether the seat cannot return to its blue identity, because its green was replaced since.",
      }),
    }),
    ["seat"],
    maxIdentities,
  ).meta({ description: "Both identities of every seat." }),
  caughtUp: z
    .array(anyText(80))
    .max(maxIdentities)
    .meta({ description: "Green identities that have caught up with the chain once." }),
  unhealthy: entries(
    z.strictObject({
      identity: anyText(80).meta({ description: "The green identity." }),
      reason: z.enum(["behind", "silent", "unreported"]).meta({ description: "What is wrong with the identity." }),
      since: time().meta({ description: "When the identity became unhealthy." }),
      height: count().optional().meta({ description: "Height at which the identity has stood since then, blocks." }),
    }),
    ["identity"],
    maxIdentities,
  ).meta({ description: "Green identities that are not healthy." }),
  approved: z.boolean().meta({ description: "Whether the promotion may begin." }),
  before: anyText(80).meta({ description: "Last rollout command issued with `swarm` before the rollout began." }),
  evidence: shadowSample.optional().meta({ description: "What every green had proven when that was last noted." }),
  firstEvidence: shadowSample.optional().meta({ description: "The same when they had replayed the history." }),
  waived: z.boolean().optional().meta({ description: "Whether a user has waived the rest of `rollout.shadow`." }),
  step: z
    .strictObject({
      moved: z.array(name()).max(maxIdentities).meta({ description: "Seats that green identities hold." }),
      since: time().meta({ description: "When all of these seats voted." }),
      countedUntil: count().meta({ description: "End of the newest window that is counted, ms since the Unix epoch." }),
      tallies: tallies(),
    })
    .optional()
    .meta({ description: "Measurements since the last step." }),
  failure: z.strictObject(failure).optional().meta({ description: "Reason for the rollback." }),
});

const failedRollout = z.strictObject({
  revision: anyText(80).meta({ description: "Revision that is not tried again." }),
  before: anyText(80).meta({ description: "Last rollout command at that time. A later `retry` counts." }),
  endedAt: time().meta({ description: "When blue identities held every seat again." }),
  ...failure,
});

const lossReason = () =>
  z.enum([
    "volume-gone",
    "node-unreachable",
    "unscheduled",
    "keys-differ",
    "retired",
    "quarantined",
    "replaced",
    "corrupt",
    "rolled-back",
  ]);

/** What the planner remembers between reconciles. It is kept outside the status (`../objects/state-record.ts`). */
export const operatorState = z.strictObject({
  seats: entries(
    z.strictObject({
      seat: name().meta({ description: "Seat." }),
      generation: count().meta({ description: "Highest generation that the seat has had." }),
      volumeSeen: z.boolean().meta({
        description: "Whether the identity's volume was seen. If so, no volume of this name is created again.",
      }),
      seatedGeneration: count().optional().meta({
        description: "Highest generation that was in the validator set. A removed seat returns with a higher one.",
      }),
    }),
    ["seat"],
    maxIdentities,
  ).meta({ description: "Newest identity of every seat." }),
  lost: entries(
    z.strictObject({
      identity: anyText(80).meta({ description: "Name of the identity." }),
      since: time().meta({ description: "When the identity went missing." }),
      reason: lossReason().meta({ description: "What is wrong with the identity." }),
    }),
    ["identity"],
    maxIdentities,
  ).meta({ description: "Identities that are missing." }),
  epoch: count().meta({ description: "Newest epoch that was proven by a certificate." }),
  epochAt: time().optional().meta({ description: "When that epoch was first seen." }),
  refused: z
    .strictObject({
      id: anyText(253).meta({ description: "Identifies the transaction." }),
      epoch: count().meta({ description: "Epoch in which the transaction was valid." }),
      identities: z
        .array(anyText(80))
        .max(maxIdentities)
        .meta({ description: "Identities that the transaction named." }),
      reason: anyText(1_024).meta({ description: "Reason that the chain gave." }),
      at: time().meta({ description: "When the chain refused the transaction." }),
      generation: count().meta({ description: "Generation of the spec at that time." }),
    })
    .optional()
    .meta({ description: "Last transaction that the chain refused." }),
  canary: trial.optional().meta({ description: "The current or last canary." }),
  revision: anyText(80).optional().meta({ description: "The release in force." }),
  rollout: greenRollout.optional().meta({ description: "The current blue-green rollout." }),
  returning: z
    .boolean()
    .optional()
    .meta({ description: "True after a rollback, until every seat and gateway runs the former release." }),
  failedRollout: failedRollout.optional().meta({ description: "The last rollout that was rolled back." }),
});

export type StoredOperatorState = z.infer<typeof operatorState>;

/** What the Events have said so far. */
export const announcedSchema = z.strictObject({
  stage: z.string(),
  revision: z.string(),
  /** Names of the rollout's releases. */
  from: z.string(),
  to: z.string(),
  /** The identity that holds each seat. */
  holders: z.record(z.string(), z.string()),
  canary: z.string().optional(),
});
export type Announced = z.infer<typeof announcedSchema>;
