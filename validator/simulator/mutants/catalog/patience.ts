/** Mutants of the rules that bound a payment's wait. */
import type { Mutant } from "../types.ts";

const attack = (title: string) => ({ file: "validator/simulator/adversary/known-attacks.slow.test.ts", title });
const rule = (title: string) => ({ file: "protocol/consensus/overdue.test.ts", title });

export const patienceMutants: readonly Mutant[] = [
  {
    name: "any final block counts as progress",
    breaks: "How long a payment can wait: a faulty primary makes correct leaders fail",
    edits: [
      { file: "protocol/consensus/view-timers.ts", search: "isOverdue(state, time.monotonic)", replace: "false" },
    ],
    test: rule("once a batch has waited"),
  },
  {
    name: "overdue batches are not offered",
    breaks: "How long a payment can wait: a batch waits until its only holder leads",
    edits: [{ file: "validator/driver/mempool/batches/offers.ts", search: "() => schedule(0)", replace: "() => {}" }],
    test: attack("gives to one member"),
  },
  {
    name: "patient member skips a silent leader",
    breaks: "How long a payment can wait: a faulty primary keeps the next leader from signing",
    edits: [
      { file: "protocol/consensus/member-activity.ts", search: "if (state.isPatient)\n", replace: "if (false)\n" },
    ],
    test: rule("silent"),
  },
  {
    name: "borrowed batches are passed on",
    breaks:
      "How long a payment can wait: a faulty leader uses up every correct leader's quota, and no block gets votes",
    edits: [{ file: "protocol/consensus/batch-index.ts", search: "!entry.isBorrowed && ", replace: "" }],
    test: { file: "validator/driver/mempool/batches/storage-quotas.slow.test.ts", title: "shows to one member" },
  },
  {
    name: "one leader raises the full timeout",
    breaks: "The full timeout: faulty leaders hold their blocks ever longer",
    edits: [{ file: "protocol/consensus/full-timeout.ts", search: "(reports, totals.fault)", replace: "(reports, 0)" }],
    test: rule("more than F power"),
  },
];
