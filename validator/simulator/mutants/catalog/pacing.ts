/** Mutants of pacing, and of a chain that rests. */
import type { Mutant } from "../types.ts";

const paced = (title: string) => ({ file: "validator/driver/pacing.slow.test.ts", title });
const resting = (title: string) => ({ file: "validator/driver/resting.slow.test.ts", title });

export const pacingMutants: readonly Mutant[] = [
  {
    name: "pacing leader is not waited for",
    breaks: "Pacing: every member allows the governed maximum",
    edits: [
      {
        file: "protocol/consensus/pacing.ts",
        search: "state.enteredAt + state.config.parameters.maxPace",
        replace: "state.enteredAt + paceMs(state)",
      },
    ],
    test: paced("loses neither turns nor points"),
  },
  {
    name: "full block is paced",
    breaks: "Pacing: a full block does not wait",
    edits: [{ file: "protocol/consensus/pacing.ts", search: "if (isFull || ", replace: "if (" }],
    test: paced("do not wait"),
  },
  {
    name: "chain rests through a deadline",
    breaks: "Idling: a block is made when a pending payment is due",
    edits: [{ file: "protocol/ledger/next-block.ts", search: "table.firstDeadline, ", replace: "" }],
    test: resting("a scheduled payment"),
  },
  {
    name: "anyone shortens a leader's rest",
    breaks: "Idling: a leader is held only to its own request",
    edits: [
      { file: "protocol/consensus/idling.ts", search: "if (from === roundOf(state, state.view).leader) ", replace: "" },
    ],
    test: resting("only some members"),
  },
];
