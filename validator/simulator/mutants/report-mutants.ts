/** Mutants whose operator or auditor believes a single validator. */
import type { Mutant } from "./types.ts";

export const reportMutants: readonly Mutant[] = [
  {
    name: "status of any size",
    breaks: "a validator's status is bounded",
    edits: [
      { file: "operator/observe/reports/connection.ts", search: "client(maxStatusBytes)", replace: "client(1 << 30)" },
    ],
    test: { file: "operator/observe/reports/byzantine-validators.test.ts", title: "whatever nine others do" },
  },
  {
    name: "copied keys believed",
    breaks: "a validator proves its keys by signing a challenge",
    edits: [
      {
        file: "operator/observe/reports/parse-unverified-status.ts",
        search: " && verifyChallenge(identity, challenge, signature)",
        replace: "",
      },
    ],
    test: { file: "operator/observe/reports/byzantine-validators.test.ts", title: "without a signed challenge" },
  },
  {
    name: "flooding validator polled at once",
    breaks: "a false report delays the next poll",
    edits: [{ file: "operator/observe/reports/poll-schedule.ts", search: "Math.max(refused, doubted)", replace: "0" }],
    test: { file: "operator/observe/reports/byzantine-validators.test.ts", title: "a status flood" },
  },
  {
    name: "poll backoff does not grow",
    breaks: "each false report doubles the delay",
    edits: [
      { file: "operator/observe/reports/poll-schedule.ts", search: "2 ** Math.min(refusals - 1, 16)", replace: "1" },
    ],
    test: { file: "operator/observe/reports/poll-schedule.test.ts", title: "a Byzantine one few per hour" },
    failsWith: "Property failed",
  },
  {
    name: "any number is a count",
    breaks: "a validator's metrics must be counts",
    edits: [{ file: "operator/observe/samples/metrics-reading.ts", search: "!isCount(value)", replace: "false" }],
    test: { file: "operator/observe/samples/byzantine-metrics.test.ts", title: "tallies stay numbers" },
    failsWith: "Property failed",
  },
  {
    name: "claimed set believed",
    breaks: "the planner uses only proven sets",
    edits: [
      { file: "operator/plan/chain-state.ts", search: 'sets.kind === "verified"', replace: 'sets.kind !== "absent"' },
    ],
    test: { file: "operator/plan/byzantine-reports.test.ts", title: "of a later set" },
  },
  {
    name: "claimed height believed",
    breaks: "the planner uses only proven heights",
    edits: [
      {
        file: "operator/plan/chain-state.ts",
        search: 'height.kind === "verified"',
        replace: 'height.kind !== "absent"',
      },
    ],
    test: { file: "operator/plan/byzantine-reports.test.ts", title: "of a height" },
  },
  {
    name: "one report silences a member",
    breaks: "a member is silent only if a quorum says so",
    edits: [{ file: "operator/plan/chain-state.ts", search: "notBy >= quorum", replace: "notBy > 0" }],
    test: { file: "operator/plan/byzantine-reports.test.ts", title: "cannot make another silent" },
  },
  {
    name: "clone keeps its seat",
    breaks: "a volume with another's keys is replaced",
    edits: [{ file: "operator/plan/derived-facts.ts", search: 'return "keys-differ";', replace: "{}" }],
    test: { file: "operator/plan/byzantine-reports.test.ts", title: "counts as a clone" },
  },
  {
    name: "fork goes unnoticed",
    breaks: "two certified sets of one epoch stop the planner",
    edits: [{ file: "operator/plan/chain-state.ts", search: "isForked(views) ?", replace: "false ?" }],
    test: { file: "operator/plan/byzantine-reports.test.ts", title: "two certified sets" },
  },
  {
    name: "unanchored trail believed",
    breaks: "a trail is intact only if a block anchors it",
    edits: [{ file: "cli/audit/verify-and-show.ts", search: 'size > 0 ? "intact"', replace: 'true ? "intact"' }],
    test: { file: "cli/audit/verify-trail-anchors.slow.test.ts", title: "an attacker rewrote" },
  },
];
