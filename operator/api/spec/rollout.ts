/** How a new image reaches the seats, and what stops it. */
import { z } from "zod";
import { maxMembers } from "../../../protocol/ledger/state/membership/seat-limits.ts";
import { timeoutPolicy } from "./consensus.ts";
import { image } from "./pods.ts";
import { anyText, integer, listMap } from "./schema-field-builders.ts";

/** Metrics that can be compared. */
export const metric = () => z.enum(["FinalityLatency", "ViewTimeouts", "MissedVotes", "ExecutionLag", "Rejections"]);

const analysisSchema = z.strictObject({
  metric: metric().meta({
    description:
      "Metric that is compared between the changed seats and the others, over the same views. FinalityLatency: time from proposal to finality. ViewTimeouts: views that timed out. MissedVotes: blocks without a vote. ExecutionLag: blocks not executed yet. Rejections: messages not accepted.",
  }),
  maxIncreasePercent: integer(0, 1_000).default(10).meta({
    description:
      "How much worse than the others the changed seats may be, percent, with 95 % confidence. A proportion may always be one percentage point higher, and a lag one block.",
  }),
  minSamples: integer(30, 1_000_000).default(300).meta({
    description: "Minimum number of views for a comparison. With fewer the result is inconclusive, never a success.",
  }),
});
const analyses = () => listMap(analysisSchema, ["metric"], 5);
/** Metrics that a canary compares by default. */
const canaryMetrics = ["FinalityLatency", "ViewTimeouts", "MissedVotes"] as const;

/** `spec.rollout`. */
export const rollout = z
  .strictObject({
    strategy: z.enum(["BlueGreen", "Rolling"]).default("Rolling").meta({
      description:
        "How a new image is rolled out. Rolling restarts one pod after the other on its own volume. BlueGreen starts new identities beside the old ones, and moves the seats to them on chain once their state roots have matched for long enough.",
    }),
    shadow: z
      .strictObject({
        minSeconds: integer(0, 2_592_000).optional().meta({
          description:
            "How long the greens must follow live blocks with matching state roots, seconds. Default: 60, or 0 if `minBlocks` or `minPayments` is set.",
        }),
        minBlocks: integer(1, 100_000_000).optional().meta({
          description: "Blocks, live or replayed, that every green must have executed with matching state roots.",
        }),
        minPayments: integer(0, 1_000_000_000).optional().meta({
          description:
            "Payments that those blocks must contain. A chain with fewer is upgraded only by `swarm rollout promote --now`.",
        }),
      })
      .prefault({})
      .meta({
        description: "What the greens must prove beyond the replay of recent history and the reference payments.",
      }),
    promotion: z
      .strictObject({
        auto: z.boolean().default(true).meta({
          description: "Promote the green fleet automatically. If false, promotion waits for `swarm rollout promote`.",
        }),
        stepPower: integer(1, 64_000_000).optional().meta({
          description: "Maximum voting power that moves to the green fleet in one step, at most F. Default: F.",
        }),
        analysis: analyses().default([]).meta({
          description: "Metrics that are checked after every step. If one fails, the rollout is rolled back.",
        }),
      })
      .prefault({})
      .meta({ description: "How seats move to the green fleet." }),
    rollbackWindowSeconds: integer(0, 2_592_000).default(86_400).meta({
      description:
        "How long the blue fleet keeps running after promotion, so that going back is quick, seconds. An open window can be made longer. 0 ends it, and removes the blues at once.",
    }),
    deadlineSeconds: integer(60, 2_592_000).default(21_600).meta({
      description: "How long a green fleet may take to be ready for promotion, seconds. After that it is removed.",
    }),
  })
  .prefault({});

/** What `spec.rollout.shadow` asks for, with its defaults. `minDuration`: ms. */
export function shadowTermsOf({ minSeconds, minBlocks, minPayments }: z.output<typeof rollout>["shadow"]) {
  const isCounted = minBlocks !== undefined || minPayments !== undefined;
  const minDuration = 1_000 * (minSeconds ?? (isCounted ? 0 : 60));
  return { minDuration, minBlocks: minBlocks ?? 0, minPayments: minPayments ?? 0 };
}

/** F of the largest swarm with equal seats. */
export const maxCanarySeats = Math.floor((maxMembers - 1) / 3);

/** `spec.canary`. */
export const canary = z.strictObject({
  seats: integer(1, maxCanarySeats).meta({
    description: "Number of seats that run with the overrides. Together they may hold at most F power.",
  }),
  overrides: z
    .strictObject({
      image: image().optional().meta({ description: "Image override for these seats." }),
      timeoutPolicy: timeoutPolicy().optional().meta({ description: "Timeout policy override for these seats." }),
      minTimeout: integer(10, 60_000)
        .optional()
        .meta({ description: "Minimum view timeout override for these seats, ms." }),
      logLevel: z
        .enum(["trace", "debug", "info", "warn", "error"])
        .default("debug")
        .meta({ description: "Lowest level that these seats log during the trial." }),
      tracingPercent: integer(0, 100)
        .default(100)
        .meta({ description: "Share of payments that these seats trace during the trial, percent." }),
    })
    .prefault({})
    .meta({ description: "Settings that differ on these seats." }),
  durationSeconds: integer(60, 2_592_000)
    .default(3_600)
    .meta({ description: "How long the trial runs before the verdict, seconds." }),
  analysis: analyses()
    .min(1)
    .default(canaryMetrics.map((each) => ({ metric: each, maxIncreasePercent: 10, minSamples: 300 })))
    .meta({ description: "Metrics that decide the trial. An inconclusive trial is aborted." }),
  description: anyText(280).default("").meta({ description: "Human-readable purpose of the trial." }),
});
