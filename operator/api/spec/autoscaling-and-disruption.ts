/** Limits on what the operator may do by itself, and when. */
import { z } from "zod";
import { maxMembers } from "../../../protocol/ledger/state/membership/seat-limits.ts";
import { integer, listMap } from "./schema-field-builders.ts";
import { cronSchedule } from "./storage.ts";

/** `spec.autoscaling`. */
export const autoscaling = z.strictObject({
  minSeats: integer(1, maxMembers).meta({ description: "Minimum that `replicas` may be set to." }),
  maxSeats: integer(1, maxMembers).meta({ description: "Maximum that `replicas` may be set to." }),
});

const maintenanceWindow = z.strictObject({
  schedule: cronSchedule().meta({ description: "When the window opens, as five cron fields in UTC." }),
  durationSeconds: integer(600, 604_800).meta({ description: "How long the window is open, seconds." }),
});

/** `spec.disruption`. */
export const disruption = z
  .strictObject({
    allowSettlementPause: z.boolean().default(false).meta({
      description:
        "Whether the operator may leave a required region without a vote for a time. Settlement then waits until the region is back, or degraded on chain.",
    }),
    identityTimeoutSeconds: integer(30, 86_400).default(300).meta({
      description: "How long an identity may be unreachable before the operator replaces it permanently, seconds.",
    }),
    maintenanceWindows: listMap(maintenanceWindow, ["schedule"], 7).default([]).meta({
      description:
        "When the operator may restart voting validators for a new revision, and move seats to a green fleet. Repairs, drains, scaling and commands issued with `swarm` do not wait for a window. If empty, at any time.",
    }),
  })
  .prefault({});
