/** Mutants of leader reputation. */
import type { Mutant } from "../types.ts";

export const reputationMutants: readonly Mutant[] = [
  {
    name: "demoted leader keeps its turns",
    breaks: "Leaders: the draw ignores it",
    edits: [
      { file: "protocol/consensus/leader-election.ts", search: "demotionFactor = 32", replace: "demotionFactor = 1" },
    ],
    test: { file: "protocol/ledger/state/membership/leader-reputation.test.ts", title: "one view in 97" },
  },
  {
    name: "primary blames the others",
    breaks: "Leaders: a primary prevents its demotion by false reports",
    edits: [
      {
        file: "protocol/ledger/state/membership/leader-reputation.ts",
        search: "fault && isPreferred(config, header.proposer)",
        replace: "false",
      },
    ],
    test: { file: "protocol/ledger/state/membership/region-roles.test.ts", title: "blames all others" },
  },
  {
    name: "failed turn goes on",
    breaks: "Leaders: a mute primary costs a timeout in each of its views",
    edits: [
      {
        file: "protocol/consensus/failed-turn.ts",
        search: "?.nullification) return true",
        replace: "?.nullification) return false",
      },
    ],
    test: { file: "validator/driver/region-roles.slow.test.ts", title: "one timeout a turn" },
  },
  {
    name: "votes ahead move the view",
    breaks: "Leaders: a faulty member leads the others past views that never get a certificate",
    edits: [
      {
        file: "protocol/consensus/view-state.ts",
        search: "round.nullification ? second :",
        replace: "round.nullification ? view + 1 :",
      },
    ],
    test: { file: "protocol/consensus/failed-turn.test.ts", title: "blocks go on" },
    failsWith: "not reached in",
  },
  {
    name: "failed turn kept quiet",
    breaks: "Coverage: a primary shows one member that its turn failed, and gets that region degraded",
    edits: [
      { file: "protocol/consensus/failed-turn.ts", search: "return hasLaterViews &&", replace: "return false &&" },
    ],
    test: { file: "protocol/consensus/failed-turn.test.ts", title: "is not degraded" },
  },
  {
    name: "failed turn resent in part",
    breaks: "Leaders: a member that missed a failed turn never reaches the others' view",
    edits: [
      {
        file: "protocol/consensus/view-timers.ts",
        search: "state.config.preferred ? longTurnViews :",
        replace: "false ? longTurnViews :",
      },
    ],
    test: { file: "protocol/consensus/failed-turn.test.ts", title: "joins the others" },
    failsWith: "not reached in",
  },
  {
    name: "long turn judged by its last view",
    breaks: "Leaders: a primary is slow in the views that no other leader reports on",
    edits: [{ file: "protocol/consensus/turn-timing.ts", search: "meanOfLongTurn(turn, recent) :", replace: "turn :" }],
    test: { file: "validator/driver/region-roles.slow.test.ts", title: "prompt only in the view" },
  },
  {
    name: "demotion beyond F",
    breaks: "Leaders: any power is demoted",
    edits: [
      {
        file: "protocol/ledger/state/membership/leader-reputation.ts",
        search: "if (power > room) continue;",
        replace: "",
      },
    ],
    test: { file: "protocol/ledger/state/membership/leader-reputation.test.ts", title: "at most F power" },
  },
  {
    name: "demotion never ends",
    breaks: "Leaders: no seat recovers",
    edits: [
      {
        file: "protocol/ledger/state/membership/leader-reputation.ts",
        search: "(fault ? -step : step)",
        replace: "(fault ? -step : 0)",
      },
    ],
    test: { file: "protocol/ledger/state/membership/leader-reputation.test.ts", title: "and recovers" },
  },
  {
    name: "leader scores itself",
    breaks: "Leaders: own reports count",
    edits: [
      {
        file: "protocol/ledger/state/membership/leader-reputation.ts",
        search: "leader === header.proposer",
        replace: "false",
      },
    ],
    test: { file: "protocol/ledger/state/membership/leader-reputation.test.ts", title: "reports on itself" },
  },
  {
    name: "demotions without a pause",
    breaks: "Leaders: every change ends an epoch",
    edits: [
      {
        file: "protocol/ledger/state/membership/leader-reputation.ts",
        search: ">= minChangeIntervalMs",
        replace: ">= 0",
      },
    ],
    test: { file: "protocol/ledger/state/membership/leader-reputation.test.ts", title: "rate-limited" },
  },
  {
    name: "demotion under overload",
    breaks: "Leaders: a seat is demoted when all are slow",
    edits: [
      {
        file: "protocol/ledger/state/membership/leader-reputation.ts",
        search: " && isMajorityGood(reputation, config)",
        replace: "",
      },
    ],
    test: { file: "protocol/ledger/state/membership/leader-reputation.test.ts", title: "when all are slow" },
  },
  {
    name: "demotion outlasts its switch",
    breaks: "Leaders: governance cannot end it",
    edits: [
      {
        file: "protocol/ledger/state/membership/leader-reputation.ts",
        search: "set.parameters.reputationMargin > 0",
        replace: "true",
      },
    ],
    test: { file: "protocol/ledger/state/membership/leader-reputation.test.ts", title: "turns reputation off" },
  },
  {
    name: "scores outside the root",
    breaks: "Leaders: a checkpoint can forge them",
    edits: [
      {
        file: "protocol/ledger/trees/state-root.ts",
        search: "hashOf(state.reputation)",
        replace: "hashOf(state.beacon)",
      },
    ],
    test: { file: "protocol/ledger/snapshot-codec.slow.test.ts", title: "commits to every kind of state" },
  },
  {
    name: "idle leader is slow",
    breaks: "Leaders: idling counts as delay",
    edits: [
      {
        file: "protocol/consensus/turn-timing.ts",
        search: "(state.busyFrom ?? time.monotonic)",
        replace: "state.enteredAt",
      },
    ],
    test: { file: "protocol/consensus/turn-timing.test.ts", title: "excludes idling" },
  },
  {
    name: "large block is slow",
    breaks: "Leaders: a burst counts as delay",
    edits: [{ file: "protocol/consensus/turn-timing.ts", search: " && bytes >= minBytes", replace: "" }],
    test: { file: "protocol/consensus/turn-timing.test.ts", title: "excludes idling" },
  },
  {
    name: "restart loses points",
    breaks: "Leaders: skipped leaders are reported",
    edits: [{ file: "protocol/consensus/turn-timing.ts", search: 'giveUp === "leader-gone" || ', replace: "" }],
    test: { file: "protocol/consensus/turn-timing.test.ts", title: "unless its leader is down" },
  },
  {
    name: "leader chooses when to demote",
    breaks: "Leaders: the closing flag is not checked against the root",
    edits: [
      {
        file: "protocol/consensus/block-tree.ts",
        search: " || executedAt(state, header.rootHeight) !== undefined",
        replace: "",
      },
    ],
    test: { file: "protocol/consensus/turn-timing.test.ts", title: "closes the epoch exactly" },
  },
];
