/**
 * The operator's explanation of its next actions, published in the ConfigMap `<swarm>-explain`. The operator writes it
 * after a plan when it has changed; tools display it.
 */

import { z } from "zod";
import { describePower } from "./wording.ts";

const count = z.int().min(0);
const sentence = z.string().max(32_768);
const reason = z.string().max(1_024).describe("Reason, one word.");

const power = z.object({
  total: count.describe("Total voting power (W) of the current validator set; 0 before genesis."),
  available: count.describe("Voting power that is seen voting."),
  fault: count.describe("F: maximum voting power that may fail."),
  budgetLeft: count.describe("Voting power that may still fail, or be taken down, without stopping the swarm."),
});
const action = z.object({
  what: sentence.describe("What the operator will do."),
  reason,
  message: sentence.describe("Reason, in a sentence."),
});
const wait = z.object({
  topic: z.string().max(63).describe("What the decision is about."),
  reason,
  message: sentence.describe("What blocks the decision, in a sentence."),
});

/** Unknown fields are ignored, because a newer operator may write more. */
export const explanationSchema = z.object({
  generation: count.describe("Generation of the spec that the plan was made for."),
  epoch: count.describe("Epoch of the current validator set."),
  power: power.describe("Voting power."),
  underWay: z.string().max(1_024).describe("Disruption for which the lock is held; empty while it is free."),
  next: z.array(action).max(10_000).describe("Next actions, in order; may be empty."),
  waits: z.array(wait).max(10_000).describe("Decisions that wait."),
  checks: z
    .array(
      z.object({ condition: reason.describe("Name of the condition."), message: sentence.describe("What holds.") }),
    )
    .max(64)
    .optional()
    .describe("Conditions that hold as usual, which the swarm's status leaves out."),
});

/** Explanation of a plan, without its time, so that equal plans have equal explanations. */
export type Explanation = z.infer<typeof explanationSchema>;

const key = "plan.json";

/** Name of the ConfigMap. */
export const explanationName = (swarm: string): string => `${swarm}-explain`;

/** Builds the `data` of the ConfigMap. */
export const explanationData = (explanation: Explanation): Readonly<Record<string, string>> => ({
  [key]: JSON.stringify(explanation),
});

/** Reads the `data` of a ConfigMap; undefined when it contains no valid explanation. */
export function readExplanation(data: unknown): Explanation | undefined {
  const parsed = z.object({ [key]: z.string() }).safeParse(data);
  try {
    return explanationSchema.safeParse(JSON.parse(parsed.data?.[key] ?? "")).data;
  } catch {
    return undefined;
  }
}

/**
 * Formats the explanation for a terminal, without a final line break. `idle` says why nothing is done, if that is
 * known.
 */
export function formatExplanation({ power, epoch, underWay, next, waits }: Explanation, idle = ""): string {
  const blocked = waits.map(({ topic, reason, message }) => `  ${topic}, ${reason}\n    ${message}`);
  const nothing = blocked.length > 0 ? "the operator has nothing to do until a wait below ends" : "nothing";
  return [
    power.total === 0 ? "The chain has not started." : `Epoch ${epoch}: ${describePower(power)}.`,
    ...(underWay === "" ? [] : [`Under way: ${underWay}. Other disruptions wait for it.`]),
    next.length > 0 ? "Next:" : `Next: ${nothing}. ${idle}`.trimEnd(),
    ...next.map(({ what, reason, message }) => `  ${what}\n    ${reason}: ${message}`),
    ...(blocked.length > 0 ? ["Waits:", ...new Set(blocked)] : []),
  ].join("\n");
}
