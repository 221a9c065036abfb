/** What people have done about a payment under review, as private payloads store it and as responses show it. */
import { z } from "zod";

const time = z.string().meta({ format: "date-time" });

export const reviewStep = z.object({
  action: z.enum(["approve", "release", "reject"]),
  officer: z.string().describe("The person's name in the bank's access"),
  since: z.int().optional().describe("Their `since` in that access. The step counts only while it is the same"),
  time,
});
export type ReviewStep = z.infer<typeof reviewStep>;

const reviewEntry = z.object({
  by: z.string().describe("The person who entered the payment"),
  time: time.describe("Time of its block"),
});

/** The step that ends a review. It repeats the others, so that one record names everybody. */
export const reviewDecision = reviewStep.extend({
  entry: reviewEntry.optional().describe("Absent if a system sent the payment"),
  earlier: z.array(reviewStep).optional().describe("The approval and releases of other people that it rests on"),
});
export type ReviewDecision = z.infer<typeof reviewDecision>;
