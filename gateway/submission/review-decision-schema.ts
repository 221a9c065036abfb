import { z } from "zod";

/** An officer's decision on a hold, as a decision's private payload stores it and as the desk's responses show it. */
export const reviewDecision = z.object({
  action: z.enum(["release", "reject"]),
  officer: z.string().describe("Subject of the officer's certificate"),
  time: z.string().meta({ format: "date-time" }),
});
export type ReviewDecision = z.infer<typeof reviewDecision>;
