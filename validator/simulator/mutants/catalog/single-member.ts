/** Mutants of the rules that limit one member: on block time, governance in blocks, convictions and signs of life. */
import type { Mutant } from "../types.ts";

export const singleMemberMutants: readonly Mutant[] = [
  {
    name: "backdated payments",
    breaks: "Block time: no lower bound",
    edits: [
      { file: "protocol/consensus/clock-skew.ts", search: "return age > tolerance &&", replace: "return false &&" },
    ],
    test: { file: "validator/driver/block-time.slow.test.ts", title: "backdates its block" },
  },
  {
    name: "postdated blocks",
    breaks: "Block time: the upper bound is five seconds",
    edits: [
      {
        file: "protocol/consensus/clock-skew.ts",
        search: ": maxFollowAheadMs) + maxClockDrift",
        replace: ": maxFollowAheadMs) + 5_000",
      },
    ],
    test: { file: "validator/driver/block-time.slow.test.ts", title: "dates its blocks ahead" },
  },
  {
    name: "any date believed",
    breaks: "Long gaps: no confirmation is needed",
    edits: [{ file: "protocol/consensus/time-gap.ts", search: "to - from >", replace: "false && to - from >" }],
    test: { file: "validator/driver/time-gap.test.ts", title: "all start a year ahead" },
  },
  {
    name: "gap crossed in steps",
    breaks: "Long gaps: only each block's step is bounded",
    edits: [
      {
        file: "protocol/consensus/time-gap.ts",
        search: "if (mayReach(state, parent, time.wall)) return true;",
        replace: "return true;",
      },
    ],
    test: { file: "protocol/consensus/clock-skew.test.ts", title: "at once or in steps" },
  },
  {
    name: "standing confirmation",
    breaks: "Long gaps: one confirmation covers every date",
    edits: [{ file: "protocol/consensus/time-gap.ts", search: "Math.abs(time - confirmed) <= dayMs", replace: "true" }],
    test: { file: "validator/driver/time-gap.test.ts", title: "across no later one" },
  },
  {
    name: "timeouts never capped",
    breaks: "Pacemaker: a leader holds its block for a stretched timeout",
    edits: [{ file: "protocol/consensus/full-timeout.ts", search: "timeout <= floorMs(state) ?", replace: "true ?" }],
    test: { file: "validator/driver/block-time.slow.test.ts", title: "hold a timely block" },
  },
  {
    name: "timeouts always capped",
    breaks: "Pacemaker: a network that becomes slow stops payments",
    edits: [{ file: "protocol/consensus/full-timeout.ts", search: "if (timeout < full) return;", replace: "return;" }],
    test: { file: "protocol/consensus/overdue.test.ts", title: "the full timeout doubles" },
  },
  {
    name: "one late leader believed",
    breaks: "Block time: one leader widens the lower bound",
    edits: [{ file: "protocol/consensus/clock-skew.ts", search: "(ages, state.totals.fault)", replace: "(ages, 0)" }],
    test: { file: "protocol/consensus/clock-skew.test.ts", title: "used to old blocks" },
  },
  {
    name: "lower bound never widens",
    breaks: "Block time: a fast clock stops payments",
    edits: [
      {
        file: "protocol/consensus/clock-skew.ts",
        search: "tolerance + correctDelayMs(state, time)",
        replace: "tolerance",
      },
    ],
    test: { file: "validator/driver/block-time.slow.test.ts", title: "while a member is down" },
  },
  {
    name: "tolerated age never doubles",
    breaks: "Block time: uneven links stop payments",
    edits: [{ file: "protocol/consensus/clock-skew.ts", search: "doublings: doublings + 1", replace: "doublings" }],
    test: { file: "protocol/consensus/clock-skew.test.ts", title: "tolerated age doubles" },
  },
  {
    name: "slow clock never sampled",
    breaks: "Block time: a fast and a slow clock stop payments",
    edits: [{ file: "protocol/consensus/clock-skew.ts", search: " || last < 0", replace: "" }],
    test: { file: "validator/driver/block-time.slow.test.ts", title: "fast and another slow" },
  },
  {
    name: "slow writes ignored",
    breaks: "Block time: slow disks cost leaders their turns",
    edits: [
      { file: "validator/driver/voting/vote-signing-queue.ts", search: "if (isNew) feed", replace: "if (false) feed" },
    ],
    test: { file: "validator/driver/block-time.slow.test.ts", title: "every disk takes" },
  },
  {
    name: "stuck parent awaited",
    breaks: "a leader outwaits the others' timeouts",
    edits: [{ file: "protocol/consensus/propose.ts", search: "pushing && isStuck(state, parent)", replace: "false" }],
    test: { file: "protocol/consensus/leader-behavior.test.ts", title: "cannot become final" },
  },
  {
    name: "lost view awaited",
    breaks: "Block time: with a member down, each refused block costs a doubled timeout",
    edits: [
      { file: "protocol/consensus/view-timers.ts", search: "state.gone.union(nullify)", replace: "nullify.keys()" },
    ],
    test: { file: "validator/driver/block-time.slow.test.ts", title: "30 s fast" },
  },
  {
    name: "unsigned orders carried",
    breaks: "Governance in blocks: a bank's signature is not checked",
    edits: [
      {
        file: "protocol/ledger/governance-admission.ts",
        search: 'parsed.value.authority !== "institution") return false',
        replace: "true) return false",
      },
    ],
    test: { file: "validator/driver/trail-flooding.slow.test.ts", title: "with one unsigned order" },
  },
  {
    name: "orders without a quota",
    breaks: "Governance in blocks: a leader repeats orders at will",
    edits: [
      {
        file: "protocol/consensus/governance-selection.ts",
        search: "used < orderQuotaBytes",
        replace: "true",
      },
    ],
    test: { file: "validator/driver/trail-flooding.slow.test.ts", title: "that repeat a signed order" },
  },
  {
    name: "regions only as a list",
    breaks: "Silent regions: members that disagree on the list degrade none",
    edits: [{ file: "protocol/consensus/regions/coverage.ts", search: "regions.filter(isOverdue)", replace: "[]" }],
    test: { file: "protocol/consensus/regions/many-regions.test.ts", title: "one by one" },
  },
  {
    name: "regions in any number of lists",
    breaks: "Silent regions: a member's votes are unbounded",
    edits: [{ file: "protocol/consensus/region-votes.ts", search: "regions.length > 1", replace: "false" }],
    test: { file: "protocol/consensus/regions/many-regions.test.ts", title: "every subset" },
  },
  {
    name: "convicted member leads",
    breaks: "Convictions: the draw ignores them",
    edits: [{ file: "protocol/consensus/leader-election.ts", search: "? 0 : power", replace: "? power : power" }],
    test: { file: "validator/driver/conviction.slow.test.ts", title: "that equivocates" },
  },
  {
    name: "conviction leaves no tolerance",
    breaks: "Convictions: three seats of four are left",
    edits: [
      {
        file: "protocol/ledger/governance/membership/validator-set-changes.ts",
        search: "if (isNeeded || ",
        replace: "if (",
      },
    ],
    test: { file: "validator/driver/conviction.slow.test.ts", title: "that equivocates" },
  },
  {
    name: "evidence repeated",
    breaks: "Convictions: old evidence ends further epochs",
    edits: [
      {
        file: "protocol/ledger/governance-admission.ts",
        search: "if (isSlashedOrRemoved(evidence.value.blsKey, now))",
        replace: "if (false)",
      },
    ],
    test: { file: "protocol/ledger/governance/membership/equivocation-evidence.test.ts", title: "counts once" },
  },
  {
    name: "forged votes count as life",
    breaks: "Signs of life: no signature is needed",
    edits: [
      { file: "protocol/consensus/member-activity.ts", search: "return seat === self ||", replace: "return true ||" },
    ],
    test: { file: "validator/driver/signs-of-life.test.ts", title: "forged votes" },
  },
  {
    name: "future votes count as life",
    breaks: "Signs of life: one vote lasts until its view",
    edits: [
      { file: "protocol/consensus/member-activity.ts", search: "Math.min(view, state.view + 1)", replace: "view" },
    ],
    test: { file: "validator/driver/signs-of-life.test.ts", title: "views far ahead" },
  },
];
