/** JSON output of the commands on swarms. That of `swarm status` is in `status-schema.ts`. */
import { z } from "zod";
import { explanationSchema } from "../../operator/api/plan-explanation-config-map.ts";
import { changeClasses } from "../../operator/api/spec-change-effects.ts";
import { amount, count, flag, text } from "../output/schema-fields.ts";

const problem = z.object({
  field: text("Dotted path; empty for the whole document."),
  message: text("What is wrong and how to correct it."),
});
const change = z.object({
  field: text("Field of the spec that changes, e.g. `regions[].weight`."),
  class: z
    .enum(changeClasses)
    .meta({ description: "How the change takes effect, as in the reference of ValidatorSwarm." }),
  reason: text("What happens, in a sentence."),
});
const conflict = z.object({
  field: text("Path in the server's form, e.g. `.spec.replicas`."),
  manager: text("Manager that has set the field."),
});

const applyResult = z.object({
  file: text("Name of the file, as given."),
  kind: text("Kind of the object; empty if the document cannot be read."),
  namespace: text("Namespace of the object."),
  name: text("Name of the object; empty if the document cannot be read."),
  result: z
    .enum(["created", "configured", "unchanged", "invalid", "conflict", "refused", "failed"])
    .meta({ description: "Result for this document." }),
  changes: z.array(change).readonly().meta({ description: "Fields of the swarm's spec that changed." }),
  problems: z.array(problem).readonly().meta({ description: "Why the document is not valid." }),
  conflicts: z.array(conflict).readonly().meta({ description: "Fields that others have set." }),
  message: text("More information, if there is any."),
});
/** Result of `swarm apply` for one document. */
export type ApplyResult = Readonly<z.infer<typeof applyResult>>;

export const applyOutputSchema = z.object({
  dryRun: flag("True if nothing was changed."),
  results: z.array(applyResult).meta({ description: "One for each document, in the order of the files." }),
});

const check = z.object({
  subject: text("What was checked, such as `Secret gateway-server`."),
  result: z.enum(["ok", "missing", "wrong", "unknown"]).meta({
    description: "`wrong`: it exists, but cannot serve. `unknown`: it could not be checked.",
  }),
  message: text("What was found."),
  remedy: text("What to do; may be empty."),
});

export const preflightOutputSchema = z.object({
  result: z.enum(["passed", "failed", "unknown"]).meta({
    description: "`failed`: something is missing or wrong. `unknown`: nothing is, but not all could be checked.",
  }),
  objects: z
    .array(
      z.object({
        kind: text("Kind of the object."),
        namespace: text("Namespace of the object."),
        name: text("Name of the object."),
        checks: z.array(check).readonly().meta({ description: "Every check, also those that passed." }),
      }),
    )
    .meta({ description: "One for each document, in the order of the files." }),
});
/** JSON output of `swarm preflight`. */
export type PreflightOutput = Readonly<z.infer<typeof preflightOutputSchema>>;

export const scaleResultSchema = z.object({
  name: text("Name of the swarm."),
  namespace: text("Namespace of the swarm."),
  from: count("Seats requested before."),
  to: count("Seats requested now."),
  outcome: z.enum(["requested", "ready", "timeout", "gone", "changed"]).meta({
    description:
      "`requested`: without --wait. `ready`: all seats vote. `timeout`: not all do yet. `gone`: the swarm was deleted. `changed`: another client requested a different number.",
  }),
  seconds: amount("How long it took, s; 0 without --wait."),
});
/** JSON output of `swarm scale`. */
export type ScaleResult = Readonly<z.infer<typeof scaleResultSchema>>;

export const orderResultSchema = z.object({
  name: text("Name of the swarm."),
  namespace: text("Namespace of the swarm."),
  order: z.enum(["replace", "restart", "hibernate", "wake", "confirm-date"]).meta({ description: "The order." }),
  subject: text("Identity or swarm that the order is about."),
});
/** JSON output of `swarm replace`, `hibernate`, `wake`, `rollout restart` and `chain confirm-date`. */
export type OrderResult = Readonly<z.infer<typeof orderResultSchema>>;

export const rolloutControlResultSchema = orderResultSchema.extend({
  order: z.enum(["promote", "pause", "resume", "rollback", "retry"]).meta({ description: "The order." }),
  subject: text("Revision that the order is about."),
  outcome: z.enum(["requested", "promoted", "paused", "rolled-back", "superseded", "timeout", "gone"]).meta({
    description:
      "`requested`: without --wait. `promoted`: the new release holds every seat. `paused`: the rollout is paused. `rolled-back`: every seat and gateway runs the former release again. `superseded`: the swarm has gone on to a third release. `timeout`: not done yet. `gone`: the swarm was deleted.",
  }),
  seconds: amount("How long it took, s; 0 without --wait."),
  message: text("Reason for a rollback, or the stage at the timeout; may be empty."),
});
/** JSON output of `swarm rollout promote`, `pause`, `resume`, `rollback` and `retry`. */
export type RolloutControlResult = Readonly<z.infer<typeof rolloutControlResultSchema>>;

export const explainResultSchema = z.object({
  name: text("Name of the swarm."),
  namespace: text("Namespace of the swarm."),
  observed: flag("Whether the explanation is about the newest spec."),
  notReady: text("Why the swarm is not ready; empty if it is."),
  ...explanationSchema.shape,
});
/** JSON output of `swarm explain`. */
export type ExplainResult = Readonly<z.infer<typeof explainResultSchema>>;

export const logLine = z.object({ pod: text("Pod whose log this is."), line: text("Line as the process wrote it.") });
/** A line of `swarm logs`. */
export type LogLine = Readonly<z.infer<typeof logLine>>;

export const reportResultSchema = z.object({
  name: text("Name of the swarm."),
  namespace: text("Namespace of the swarm."),
  file: text("Path of the bundle."),
  files: count("Number of files in it."),
  bytes: count("Its size, bytes."),
  gaps: z
    .array(z.object({ what: text("What is missing or incomplete."), why: text("Why, in words.") }))
    .meta({ description: "What could not be read." }),
});
/** JSON output of `swarm report`. */
export type ReportResult = Readonly<z.infer<typeof reportResultSchema>>;

export const deleteResultSchema = z.object({
  name: text("Name of the swarm."),
  namespace: text("Namespace of the swarm."),
  volumes: z.enum(["retained", "deleted"]).meta({ description: "What happens to the swarm's volumes." }),
  outcome: z.enum(["requested", "gone", "timeout"]).meta({
    description: "`requested`: without --wait. `gone`: the swarm is deleted. `timeout`: it is not deleted yet.",
  }),
});
/** JSON output of `swarm delete`. */
export type DeleteResult = Readonly<z.infer<typeof deleteResultSchema>>;
