/**
 * Counts each bank's remembered ids since genesis, now and at each retention mark. What a bank has in the duplicate
 * window is the difference to the mark up to which ids are forgotten.
 */
import { z } from "zod";
import type { RetentionMarks } from "../remembered-ids/duplicate-window.ts";

/** By the institution's index. Institutions beyond the end have 0. */
const countsSchema = z.strictObject({
  ids: z.array(z.int()),
  /** Ids of messages with only decisions, less one for each hold addressed to the bank, whose sender paid for it. */
  decisions: z.array(z.int()),
});
export type Counts = z.output<typeof countsSchema>;

export const idCountsSchema = z.strictObject({
  now: countsSchema,
  marks: z.array(countsSchema.extend({ height: z.int().positive() })),
});
export type IdCounts = z.output<typeof idCountsSchema>;

export const noIdCounts: IdCounts = { now: { ids: [], decisions: [] }, marks: [] };

/** Returns the counts at the newest forgotten block. */
export const forgottenCounts = ({ marks: [oldest] }: IdCounts, forgotten: number): Counts =>
  oldest && oldest.height <= forgotten ? oldest : noIdCounts.now;

/** Returns the counts after the block at this height has changed the retention marks to `times`. */
export function followRetention({ now, marks }: IdCounts, times: RetentionMarks, height: number): IdCounts {
  const kept = marks.filter((mark) => mark.height >= times[0].height);
  return { now, marks: times.at(-1)?.height === height ? [...kept, { ...now, height }] : kept };
}
