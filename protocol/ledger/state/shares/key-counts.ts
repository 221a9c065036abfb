/**
 * Counts each bank's executed keys since genesis, now and at each retention mark. What a bank has in the duplicate
 * window is the difference to the mark up to which keys are forgotten.
 */
import { z } from "zod";
import type { RetentionMarks } from "../executed-keys/duplicate-window.ts";

/** By the institution's index. Institutions beyond the end have 0. */
const countsSchema = z.strictObject({
  keys: z.array(z.int()),
  /** Ids of messages with only decisions, less one for each hold addressed to the bank, whose sender paid for it. */
  decisions: z.array(z.int()),
});
export type Counts = z.output<typeof countsSchema>;

export const keyCountsSchema = z.strictObject({
  now: countsSchema,
  marks: z.array(countsSchema.extend({ height: z.int().positive() })),
});
export type KeyCounts = z.output<typeof keyCountsSchema>;

export const noKeyCounts: KeyCounts = { now: { keys: [], decisions: [] }, marks: [] };

/** Returns the counts at the newest forgotten block. */
export const forgottenCounts = ({ marks: [oldest] }: KeyCounts, forgotten: number): Counts =>
  oldest && oldest.height <= forgotten ? oldest : noKeyCounts.now;

/** Returns the counts after the block at this height has changed the retention marks to `times`. */
export function followRetention({ now, marks }: KeyCounts, times: RetentionMarks, height: number): KeyCounts {
  const kept = marks.filter((mark) => mark.height >= times[0].height);
  return { now, marks: times.at(-1)?.height === height ? [...kept, { ...now, height }] : kept };
}
