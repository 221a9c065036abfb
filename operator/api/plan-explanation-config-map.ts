/**
 * The operator's explanation of its next actions, published in the ConfigMap `<swarm>-explain`. The operator writes it
 * after a plan when it has changed; tools display it.
 */
import { z } from "zod";

const count = z.int().min(0);
const sentence = z.string().max(32_768);

/** Unknown fields are ignored, because a newer operator may write more. */
const schema = z.object({
  /** Generation of the spec that the plan was made for. */
  generation: count,
  epoch: count,
  power: z.object({ total: count, available: count, fault: count, budgetLeft: count }),
  /** The disruption that holds the disruption lock; "" when the lock is free. */
  underWay: z.string().max(1_024),
  /** The next actions, in order. */
  next: z.array(z.object({ what: sentence, reason: z.string().max(1_024), message: sentence })).max(10_000),
  /** Decisions that wait, and what blocks them. */
  waits: z.array(z.object({ topic: z.string().max(63), reason: z.string().max(1_024), message: sentence })).max(10_000),
});

/** Explanation of a plan, without its time, so that equal plans have equal explanations. */
export type Explanation = z.infer<typeof schema>;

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
    return schema.safeParse(JSON.parse(parsed.data?.[key] ?? "")).data;
  } catch {
    return undefined;
  }
}

/**
 * Formats the explanation for a terminal, without a final line break. `idle` says why nothing is done, if that is
 * known.
 */
export function formatExplanation({ power, epoch, underWay, next, waits }: Explanation, idle = ""): string {
  const { total, available, fault, budgetLeft } = power;
  const blocked = waits.map(({ topic, reason, message }) => `  ${topic}, ${reason}\n    ${message}`);
  return [
    `Power: ${available} of ${total} votes available, F = ${fault}, spare votes: ${budgetLeft}. Epoch ${epoch}.`,
    ...(underWay === "" ? [] : [`Under way: ${underWay}.`]),
    next.length > 0 ? "Next:" : `Next: nothing. ${idle}`.trimEnd(),
    ...next.map(({ what, reason, message }) => `  ${what}\n    ${reason}: ${message}`),
    ...(blocked.length > 0 ? ["Waits:", ...new Set(blocked)] : []),
  ].join("\n");
}
