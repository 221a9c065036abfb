/** Mutants of the rules that the gateway applies for payment schemes. */
import type { Mutant } from "../types.ts";

export const schemeMutants: readonly Mutant[] = [
  {
    name: "scheme: creditor's agent paid first",
    breaks: "money moves to the instructed agent",
    edits: [
      {
        file: "gateway/iso20022/agent-routing.ts",
        search: "institutionOf(instructedAgent) ?? institutionOf(next)",
        replace: "institutionOf(next) ?? institutionOf(instructedAgent)",
      },
    ],
    test: { file: "gateway/agent-routing.slow.test.ts", title: "that use correspondents" },
  },
  {
    name: "scheme: header from any participant",
    breaks: "the header must be from the sender",
    edits: [
      {
        file: "gateway/iso20022/agent-routing.ts",
        search: "(system + name) === sender",
        replace: "(system + name) !== undefined",
      },
    ],
    test: { file: "gateway/agent-routing.slow.test.ts", title: "another's routing number" },
  },
  {
    name: "scheme: unverified agent delivered",
    breaks: "a delivery names only agents of the debited and the credited institution",
    edits: [
      {
        file: "gateway/delivery/feed-entry-builder.ts",
        search: " && directory.agent(named) === institution",
        replace: "",
      },
    ],
    test: { file: "gateway/agent-routing.slow.test.ts", title: "instructs a clearing house" },
  },
  {
    name: "scheme: future time stamp accepted",
    breaks: "a time stamp cannot extend an instant payment's time limit",
    edits: [{ file: "gateway/iso20022/settlement-times.ts", search: "timer.start > context.latest", replace: "false" }],
    test: { file: "gateway/iso20022/market-profiles.test.ts", title: "the deadline of" },
  },
];
