/** The checks of `Shards.tla`. Each world is small, and has the mutants of the rules that it needs. */

/** The model's constants, which it explains. */
const quietWorld = {
  HomeOfA: "p",
  HomeOfB: "q",
  Messages: [] as string[],
  Movers: [] as string[],
  Targets: [] as string[],
  MaxMoves: 1,
  Restorable: [] as string[],
  MaxRestores: 1,
  Capped: [] as string[],
  Features: [] as string[],
};

const invariants = [
  "OneHome",
  "PaidOnce",
  "RejectionIsFinal",
  "WithinCap",
  "Backed",
  "Arrives",
  "ResendCreditsOnce",
  "NoFalseDebit",
  "NoCircles",
  "LiarIsContained",
] as const;

const renderValue = (value: unknown) =>
  Array.isArray(value) ? `{${value.map((each) => JSON.stringify(each)).join(", ")}}` : JSON.stringify(value);

/** `mutants`: each with the invariant that it must break. */
function checksOf(
  what: string,
  world: Partial<typeof quietWorld>,
  mutants: Readonly<Record<string, (typeof invariants)[number]>>,
) {
  const constants = Object.entries({ ...quietWorld, ...world })
    .map(([name, value]) => `${name} = ${renderValue(value)}`)
    .join(" ");
  const shared = { model: "Shards", constants } as const;
  return [
    // `Arrives` implies the one that is left out.
    { ...shared, what, invariants: invariants.filter((name) => name !== "ResendCreditsOnce") },
    ...Object.entries(mutants).map(([mutant, broken]) => ({ ...shared, what: mutant, mutant, invariants: [broken] })),
  ];
}

const anyChain = ["h", "p", "q"];

export const shardsChecks = [
  ...checksOf(
    "a receiver moves into its payer's shard, and any chain is restored",
    { Messages: ["a1"], Movers: ["B"], Targets: ["p"], Restorable: anyChain },
    {
      "debts-stay-on-their-link": "ResendCreditsOnce",
      "amounts-instead-of-totals": "ResendCreditsOnce",
      "restore-takes-nothing-back": "Arrives",
      "shard-takes-no-debt": "Arrives",
      "follows-a-restored-hub-back": "OneHome",
      "waits-for-no-departure": "OneHome",
      "restored-shard-awaits-no-hub": "OneHome",
      "debits-from-an-unsure-hub": "NoFalseDebit",
    },
  ),
  ...checksOf(
    "an overdrawn payer moves, and any chain is restored",
    { Messages: ["a1", "a2"], Movers: ["A"], Targets: ["q"], Restorable: anyChain, Capped: ["A"] },
    {
      "books-a-shard-that-recovers": "Backed",
      "credits-before-the-hub-has-the-move": "Backed",
      "arrives-without-its-debt": "Backed",
    },
  ),
  ...checksOf(
    "an overdrawn bank moves, is funded, and loses and regains its cap",
    { Messages: ["a1", "a2", "funding"], Movers: ["A"], Targets: ["q"], Capped: ["A"], Features: ["relimits"] },
    { "overdrafts-stay-behind": "Backed", "forgets-former-caps": "Arrives" },
  ),
  ...checksOf(
    "an overdrawn bank moves away and back, and its first home is restored",
    {
      HomeOfB: "p",
      Messages: ["a1", "a2", "b1"],
      Movers: ["A"],
      Targets: ["h", "p"],
      MaxMoves: 2,
      Restorable: ["p"],
      Capped: ["A"],
    },
    { "a-return-ends-all-charges": "Arrives" },
  ),
  ...checksOf(
    "the hub loses up to two moves of an overdrawn bank",
    {
      HomeOfB: "p",
      Messages: ["a1", "a2"],
      Movers: ["A"],
      Targets: anyChain,
      MaxMoves: 2,
      Restorable: ["h"],
      Capped: ["A"],
    },
    {
      "restored-hub-ends-moves": "Backed",
      "only-the-last-home-may-dispute": "Backed",
      "a-dispute-ends-with-its-window": "Backed",
      "a-charge-hides-later-money": "Arrives",
    },
  ),
  ...checksOf(
    "a receiver spends a payment that a shard loses, and moves to the hub",
    { Messages: ["a1", "b1", "b2"], Movers: ["B"], Targets: ["h"], Restorable: ["p"] },
    { "forgets-sent-debts": "Arrives" },
  ),
  ...checksOf(
    "a receiver spends a payment that the hub loses, and moves",
    { HomeOfA: "h", Messages: ["a1", "b1", "b2"], Movers: ["B"], Targets: ["p"], Restorable: ["h"] },
    { "money-leaves-before-the-debt-is-known": "Arrives", "finishes-despite-a-dispute": "ResendCreditsOnce" },
  ),
  ...checksOf(
    "the hub loses up to two moves, which begin there",
    { HomeOfA: "h", Movers: ["A"], Targets: anyChain, MaxMoves: 2, Restorable: ["h"] },
    {
      "restored-hub-awaits-no-shard": "OneHome",
      "restored-hub-begins-moves": "OneHome",
      "lost-moves-are-not-awaited": "OneHome",
      "lost-moves-are-repeated-in-order": "Arrives",
      "sweeps-over-a-recovering-link": "NoCircles",
    },
  ),
  ...checksOf(
    "a bank moves, and the hub and its old home are both restored",
    { Messages: ["a1"], Movers: ["A"], Targets: ["q"], Restorable: ["h", "p"], MaxRestores: 2 },
    { "restored-shard-pays-unheard": "OneHome", "credits-from-an-unsure-hub": "Backed" },
  ),
  ...checksOf(
    "an overdrawn bank moves, and the hub and its new home are both restored",
    {
      HomeOfB: "p",
      Messages: ["a1", "a2"],
      Movers: ["A"],
      Targets: ["q"],
      Restorable: ["h", "q"],
      MaxRestores: 2,
      Capped: ["A"],
    },
    { "credits-a-bank-before-it-starts": "Backed" },
  ),
  ...checksOf(
    "an overdrawn bank moves to a shard whose link gets new keys",
    { Messages: ["a1", "a2"], Movers: ["A"], Targets: ["q"], Capped: ["A"], Features: ["rekeys"] },
    { "arrives-in-a-recovering-shard": "Backed" },
  ),
  ...checksOf(
    "a bank that moves pays nothing twice, and nothing that was rejected",
    {
      Messages: ["a1", "sameUetr", "sameReference"],
      Movers: ["A"],
      Targets: ["q"],
      Capped: ["A"],
      Features: ["holds"],
    },
    {
      "looks-up-no-id": "PaidOnce",
      "looks-up-the-uetr-only": "PaidOnce",
      "looks-up-no-rejection": "RejectionIsFinal",
      "not-home-is-a-rejection": "RejectionIsFinal",
      "departs-with-pending-payments": "PaidOnce",
      "placed-by-a-hash-of-the-uetr": "PaidOnce",
      "placed-by-a-hash-of-the-reference": "PaidOnce",
    },
  ),
  ...checksOf(
    "a bank moves while its payment waits, and the hub or its old home is restored",
    { Messages: ["a1"], Movers: ["A"], Targets: ["q"], Restorable: ["h", "p"], Features: ["holds"] },
    {},
  ),
  ...checksOf(
    "packets are late and repeated while an overdraft moves",
    { Messages: ["a1", "a2"], Movers: ["A"], Targets: ["q"], Capped: ["A"], Features: ["delays"] },
    { "takes-an-older-packet": "Backed" },
  ),
  ...checksOf(
    "packets are late and repeated while a shard is restored",
    { Messages: ["a1"], Restorable: ["p"], Features: ["delays"] },
    { "packet-names-no-receiver": "Backed", "trusts-a-lost-chain": "Arrives" },
  ),
  ...checksOf(
    "a shard invents money and debts",
    { Movers: ["B"], Targets: ["p"], Capped: ["B"], Features: ["lies"] },
    {
      "believes-every-rise": "LiarIsContained",
      "believes-every-fall": "LiarIsContained",
      "charges-at-any-time": "LiarIsContained",
      "charges-repeat": "LiarIsContained",
      "a-debt-leaves-during-the-move": "LiarIsContained",
    },
  ),
  ...checksOf(
    "a shard lies, and its link gets new keys",
    { Features: ["lies", "rekeys"] },
    { "new-keys-count-as-a-restore": "LiarIsContained" },
  ),
  ...checksOf(
    "a shard lies to a restored hub",
    { Restorable: ["h"], Capped: ["A"], Features: ["lies"] },
    { "charges-any-bank": "LiarIsContained" },
  ),
];
