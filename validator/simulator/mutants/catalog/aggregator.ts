/** Mutants of the rules for voting through aggregators. */
import type { Mutant } from "../types.ts";

export const aggregatorMutants: readonly Mutant[] = [
  {
    name: "aggregators: censored region covers itself",
    breaks: "Aggregators: a member notices that finalizations leave out its region",
    edits: [
      {
        file: "protocol/consensus/aggregation/finalize-votes.ts",
        search: "seat === state.self && awaitsAggregators",
        replace: "false",
      },
    ],
    test: {
      file: "protocol/consensus/aggregation/aggregators.test.ts",
      title: "a region that every aggregator leaves out",
    },
  },
  {
    name: "aggregators: fallback not answered",
    breaks: "Aggregators: members that hold a certificate answer a vote that falls back",
    edits: [{ file: "protocol/consensus/voting-rules.ts", search: "answerFallback(draft, vote);", replace: "" }],
    test: { file: "protocol/consensus/aggregation/aggregators.test.ts", title: "answer each vote that falls back" },
  },
  {
    name: "aggregators: no fallback",
    breaks: "Aggregators: an unanswered vote goes to all members",
    edits: [
      {
        file: "protocol/consensus/aggregation/vote-routing.ts",
        search: "!vote || !isUnanswered(state, vote)",
        replace: "true",
      },
    ],
    test: { file: "protocol/consensus/aggregation/aggregators.test.ts", title: "if every aggregator is silent" },
  },
  {
    name: "aggregators: needless fallback",
    breaks: "Aggregators: an answered vote goes to no other member",
    edits: [
      {
        file: "protocol/consensus/aggregation/vote-routing.ts",
        search: "!vote || !isUnanswered(state, vote)",
        replace: "!vote",
      },
    ],
    test: { file: "protocol/consensus/aggregation/aggregators.test.ts", title: "healthy members vote only" },
  },
  {
    name: "aggregators: unseen member stays quiet",
    breaks: "Aggregators: a member that certificates leave out votes to all",
    edits: [
      {
        file: "protocol/consensus/aggregation/vote-routing.ts",
        search: "view - state.seenIn >= maxUnseenViews",
        replace: "false",
      },
    ],
    test: {
      file: "protocol/consensus/aggregation/aggregators.test.ts",
      title: "a member that every aggregator leaves out",
    },
  },
  {
    name: "aggregators: censored region stays quiet",
    breaks: "Aggregators: a region that finalizations leave out votes to all",
    edits: [
      {
        file: "protocol/consensus/aggregation/vote-routing.ts",
        search: 'kind === "finalize" && isOwnRegionMissed(state)',
        replace: "false",
      },
    ],
    test: {
      file: "protocol/consensus/aggregation/aggregators.test.ts",
      title: "a region that every aggregator leaves out",
    },
  },
  {
    name: "aggregators: signers are not live",
    breaks: "Aggregators: a finalization is a sign of life of its signers",
    edits: [
      { file: "protocol/consensus/member-activity.ts", search: "activity.set(seat, seen)", replace: "void seen" },
    ],
    test: { file: "protocol/consensus/aggregation/aggregators.test.ts", title: "healthy members vote only" },
  },
  {
    name: "aggregators: one region",
    breaks: "Aggregators: they are drawn from different regions",
    edits: [
      { file: "protocol/consensus/aggregation/aggregators.ts", search: "elsewhere.length > 0", replace: "false" },
    ],
    test: { file: "protocol/consensus/aggregation/aggregators.test.ts", title: "members of other regions" },
  },
  {
    name: "aggregators: barred seats drawn",
    breaks: "Aggregators: convicted and demoted seats collect no votes",
    edits: [
      {
        file: "protocol/consensus/aggregation/aggregators.ts",
        search: "?.power && !barred.has(seat)",
        replace: "?.power",
      },
    ],
    test: { file: "protocol/consensus/aggregation/aggregators.test.ts", title: "member is no aggregator" },
  },
  {
    name: "aggregators: received certificates withheld",
    breaks: "Aggregators: an aggregator publishes every certificate that it keeps",
    edits: [
      {
        file: "protocol/consensus/certificate-handling.ts",
        search: "if (isAggregator(state, view) && ",
        replace: "if (assembledHere && isAggregator(state, view) && ",
      },
    ],
    test: { file: "protocol/consensus/aggregation/aggregators.test.ts", title: "that it only received" },
  },
  {
    name: "aggregators: late votes one by one",
    breaks: "Aggregators: late votes are verified as one sum",
    edits: [
      {
        file: "protocol/consensus/aggregation/finalize-votes.ts",
        search: "!isDue && !completesRegions",
        replace: "!held && !isDue && !completesRegions",
      },
    ],
    test: { file: "protocol/consensus/aggregation/aggregators.test.ts", title: "verifies later votes as one sum" },
  },
  {
    name: "aggregators: forgers forgotten",
    breaks: "Aggregators: a forger's vote is verified before it enters a sum",
    edits: [{ file: "protocol/consensus/voting-rules.ts", search: "state.forgers.has(from)", replace: "false" }],
    test: { file: "protocol/consensus/aggregation/aggregators.test.ts", title: "enters a sum only after" },
  },
  {
    name: "aggregators: forgers never count",
    breaks: "Aggregators: a forger's genuine vote counts",
    edits: [
      { file: "protocol/consensus/voting-rules.ts", search: "recordVote(draft, vote, false)", replace: "void vote" },
    ],
    test: { file: "protocol/consensus/aggregation/aggregators.test.ts", title: "enters a sum only after" },
  },
  {
    name: "aggregators: nullify votes not passed on",
    breaks: "Aggregators: an aggregator relays to all the nullify votes that were relayed to it",
    edits: [
      {
        file: "validator/driver/messages/equivocation-detector.ts",
        search: "isRelayed && !nullifyRelaysOf(state(), statement).isOwn",
        replace: "isRelayed",
      },
    ],
    test: { file: "validator/driver/aggregators.slow.test.ts", title: "and its contradiction to two different" },
  },
  {
    name: "aggregators: votes not in the trail",
    breaks: "Aggregators: a vote for aggregators is logged",
    edits: [
      {
        file: "validator/driver/voting/vote-signing-queue.ts",
        search: "auditLogger.logSent(bytes);",
        replace: 'if (typeof to !== "object") auditLogger.logSent(bytes);',
      },
    ],
    test: { file: "validator/driver/aggregators.slow.test.ts", title: "the audit trail has every" },
  },
];
