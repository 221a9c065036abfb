/** The checks of the models, each with its expected result. A model that lacks a rule must fail. */
import { shardsChecks } from "./shards-check-cases.ts";
import { enumerateBlocks, type ModelInstance } from "./tla-model-instances.ts";

export interface Check {
  readonly model:
    | "Simplex"
    | "Progress"
    | "Patience"
    | "Coverage"
    | "BlockTime"
    | "TimeGap"
    | "Zones"
    | "Convictions"
    | "Proposals"
    | "FinalAnswers"
    | "Shards";
  readonly what: string;
  /** The rule that correct members break in this check. */
  readonly mutant?: string;
  readonly world?: ModelInstance;
  /** Further constants, as in a configuration of TLC. */
  readonly constants?: string;
  /** Those to check, for a model whose checks choose their own. */
  readonly invariants?: readonly string[];
}

const fourMembers = { correct: ["m1", "m2", "m3"], faulty: ["m4"] };
const equal = { m1: 1, m2: 1, m3: 1, m4: 1 };

/** Both leaders propose two blocks each wherever they can. */
const twoViews: ModelInstance = {
  ...fourMembers,
  powers: [equal],
  quorums: [3],
  views: [2],
  headers: enumerateBlocks([
    [
      ["block", "rival"],
      ["block", "rival"],
    ],
  ]),
};

/** The first epoch closes in its first view or, if that view fails, in its second. */
const twoEpochs: ModelInstance = {
  ...fourMembers,
  powers: [equal, equal],
  quorums: [3, 3],
  views: [2, 1],
  headers: enumerateBlocks([[["closing"], ["block", "closing"]], [["block"]]]),
};

/** W = 8, F = 2, Q = 6. The faulty member has power 2. */
const powers: ModelInstance = {
  correct: ["m1", "m2", "m3", "m4"],
  faulty: ["m5"],
  powers: [{ m1: 2, m2: 2, m3: 1, m4: 1, m5: 2 }],
  quorums: [6],
  views: [2],
  headers: enumerateBlocks([[["block", "rival"], ["block"]]]),
};

/** The faulty one of five has no power in the second epoch. */
const conviction: ModelInstance = {
  correct: ["m1", "m2", "m3", "m4"],
  faulty: ["m5"],
  powers: [
    { ...equal, m5: 1 },
    { ...equal, m5: 0 },
  ],
  quorums: [4, 3],
  views: [1, 1],
  headers: enumerateBlocks([[["block", "closing"]], [["block", "rival"]]]),
};

const mutantsOf = (
  model: Check["model"],
  world: ModelInstance | undefined,
  names: readonly string[],
): readonly Check[] => names.map((mutant) => ({ model, what: mutant, mutant, ...(world ? { world } : {}) }));

export const checks: readonly Check[] = [
  { model: "Simplex", what: "two views with equivocating leaders", world: twoViews },
  { model: "Simplex", what: "members of different power", world: powers },
  { model: "Simplex", what: "two epochs, and what follows a closing block", world: twoEpochs },
  { model: "Simplex", what: "a conviction closes the epoch and takes the member's power", world: conviction },
  ...mutantsOf("Simplex", twoViews, [
    "two-notarizes",
    "parent-without-notarization",
    "views-skipped-without-nullification",
    "nullify-after-finalize",
    "finalize-after-nullify",
    "finalize-without-notarization",
  ]),
  ...mutantsOf("Simplex", { ...twoViews, quorums: [2] }, ["quorum-one-lower"]),
  ...mutantsOf("Simplex", twoEpochs, ["votes-name-no-epoch", "payments-behind-the-closing-block"]),
  { model: "BlockTime", what: "a faulty leader dates its blocks as it likes" },
  ...mutantsOf("BlockTime", undefined, [
    "no-upper-bound",
    "no-lower-bound",
    "one-leader-widens-the-bounds",
    "bounds-never-widen",
  ]),
  { model: "TimeGap", what: "only a quorum's confirmations take block time across a long gap" },
  ...mutantsOf("TimeGap", undefined, ["any-date-confirms", "only-the-step-is-bounded"]),
  { model: "Convictions", what: "evidence ends a member's turns, and its power where the set can bear it" },
  ...mutantsOf("Convictions", undefined, [
    "evidence-closes-no-epoch",
    "convicted-members-lead",
    "power-is-never-taken",
    "power-is-always-taken",
    "any-power-moves",
    "evidence-counts-again",
  ]),
  { model: "FinalAnswers", what: "no copy of a file settles after its rejection" },
  ...mutantsOf("FinalAnswers", undefined, [
    "rejected-messages-use-no-id",
    "gateways-reject",
    "ids-are-kept-for-one-window",
    "ids-are-kept-for-their-own-part",
    "far-dates-are-rejected",
    "retries-are-reported",
    "retries-use-the-id",
    "parts-are-independent",
    "the-writer-rejects",
    "refusals-claim-no-id",
  ]),
  { model: "Proposals", what: "no replay revives a withdrawn approval or an ended proposal" },
  ...mutantsOf("Proposals", undefined, [
    "approvals-can-be-replayed",
    "decisions-carry-withdrawn-signatures",
    "withdrawals-leave-with-their-key",
    "only-open-proposals-are-cancelled",
    "lapsed-proposals-are-only-dropped",
    "refused-proposals-go-on",
    "references-expire-with-proposals",
    "expiry-is-ignored",
  ]),
  { model: "Progress", what: "a payment becomes final" },
  ...mutantsOf("Progress", undefined, [
    "unfinished-blocks-give-no-reason",
    "payments-are-not-shared",
    "certificates-are-not-shared",
    "timeouts-do-not-grow",
  ]),
  { model: "Patience", what: "a payment is final in time after one faulty view", constants: "FaultyViews = 1" },
  { model: "Patience", what: "and after two long turns and the view between", constants: "FaultyViews = 15" },
  { model: "Patience", what: "and after a faulty primary's turn", constants: "FaultyViews = 7" },
  ...mutantsOf("Patience", undefined, [
    "any-final-block-counts-as-progress",
    "overdue-batches-are-not-offered",
    "certificates-are-relayed-late",
    "a-slow-peer-is-waited-for",
    "the-leader-is-not-asked",
    "timeouts-are-not-capped",
  ]).map((check) => ({ ...check, constants: "FaultyViews = 2" })),
  { model: "Coverage", what: "a region is lost, and comes back" },
  ...mutantsOf("Coverage", undefined, [
    "one-vote-degrades-a-region",
    "silent-regions-are-waited-for",
    "silence-counts-in-a-row",
    "regions-stay-degraded",
  ]),
  { model: "Zones", what: "a zone holds its payments, and delays no others" },
  ...mutantsOf("Zones", undefined, [
    "ordered-without-certificate",
    "attested-without-payloads",
    "former-members-certify",
    "settlement-waits-for-the-zone",
  ]),
  ...shardsChecks,
];
