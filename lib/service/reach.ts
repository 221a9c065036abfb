/**
 * `/status` of a program that needs stores or keys outside its swarm. Readiness cannot say that one is out of reach: it
 * gives no cause, and an unready pod no longer serves those who do not need that store.
 */
import { z } from "zod";
import type { Probes } from "./probes.ts";

const maxProblems = 16;
const maxProblemLength = 600;

export const reachSchema = z.object({
  /** What the process cannot reach and why, without secrets. */
  problems: z.array(z.string().max(maxProblemLength)).max(maxProblems),
  /** For how long every answer has had a problem. */
  seconds: z.number(),
});
export type Reach = z.output<typeof reachSchema>;

/** Returns `routes` of the program's probes. */
export function reachRoutes(listProblems: () => readonly string[]): NonNullable<Probes["routes"]> {
  let since: number | undefined;
  return {
    "/status": () => {
      const problems = [...new Set(listProblems())]
        .slice(0, maxProblems)
        .map((each) => each.slice(0, maxProblemLength));
      const now = performance.now();
      since = problems.length > 0 ? (since ?? now) : undefined;
      const reach: Reach = { problems, seconds: (now - (since ?? now)) / 1_000 };
      return { status: 200, type: "application/json", body: JSON.stringify(reach) };
    },
  };
}
