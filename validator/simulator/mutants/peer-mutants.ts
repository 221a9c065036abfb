/** Mutants that trust what a single peer sends, each caught by a test with a Byzantine member. */
import type { Mutant } from "./types.ts";

export const peerMutants: readonly Mutant[] = [
  {
    name: "unready on one member's height",
    breaks: "the chain's height must be reported by members with more than F power",
    edits: [
      {
        file: "validator/driver/catch-up/peer-heights.ts",
        search: "highestCorroborated(reported, byzantinePower)",
        replace: "highestCorroborated(reported, 0)",
      },
    ],
    test: { file: "validator/driver/byzantine-replies.test.ts", title: "a height that only one member claims" },
  },
];
