/** Mutants with which lateness makes work. */
import type { Edit } from "../../../../lib/testing/source-text-patch.ts";
import type { Mutant } from "../types.ts";

const starved = (name: string, breaks: string, edit: Edit): Mutant => ({
  name: `overload: ${name}`,
  breaks,
  edits: [edit],
  scenario: "starved-host",
  seeds: 2,
  violates: ["overload only slows"],
});

export const overloadMutants: readonly Mutant[] = [
  starved("all times are fixed", "Pacemaker: waits grow with the slowdown", {
    file: "lib/async/slowdown.ts",
    search: "maxSlowdown = 16",
    replace: "maxSlowdown = 1",
  }),
  starved("votes are resent every second", "Liveness: messages are repeated less often while answers are late", {
    file: "validator/driver/core-loop.ts",
    search: '["resend", "share"]',
    replace: "[]",
  }),
  {
    name: "overload: a slow view is given up",
    breaks: "Pacemaker: a view gets more time while answers are late",
    edits: [{ file: "protocol/consensus/view-timers.ts", search: " + allowanceMs(state)", replace: "" }],
    test: { file: "validator/driver/block-time.slow.test.ts", title: "longer than the longest timeout" },
  },
];
