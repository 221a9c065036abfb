/**
 * Every bound on a real duration or rate. Scenarios record the measurements (bounds.ts). A missed bound is a
 * fault of the product, so never raise a limit to meet it.
 */

export interface Bound {
  readonly what: string;
  /** Every measurement must stand in this relation to `limit`. */
  readonly is: "<" | "≤" | "≥" | ">";
  readonly limit: number;
  /** "Scaled" time is that of the reference machine, so a slower host has longer. Other time is the wall clock's. */
  readonly unit: string;
  /** The full titles of the scenarios that measure it, if its files have others, which this host may skip. */
  readonly titles?: RegExp;
  /** Whether only the nightly sizes have its scenario. */
  readonly isLong?: true;
}

const limitThat =
  (is: Bound["is"]) =>
  (limit: number, unit: string, what: string, where: Pick<Bound, "titles" | "isLong"> = {}): Bound => ({
    what,
    is,
    limit,
    unit,
    ...where,
  });
const below = limitThat("<");
const atMost = limitThat("≤");
const atLeast = limitThat("≥");
const above = limitThat(">");

const rate = (when: string) => atLeast(1_000, "a scaled s", `payments ${when}`);
/** Twice the goal of 2 s, because starting green validators share two cores with the voters. */
const rolloutGap = (when: string) => atMost(4_000, "scaled ms", `between two commits ${when}`);
const recovery = (what: string) => atMost(90_000, "scaled ms", what);
/** Each file of `chaos/` states its own bounds. */
const chaos = (what: string, where = {}) => atMost(1, "× its scaled bound", `${what} in a chaos experiment`, where);
const chaosMesh = { titles: /chaos: experiments/ };

/** By name. A name begins with its suite, or with `components` if its test stands beside the code. */
export const bounds: Readonly<Record<string, Bound>> = {
  "components/gateway-turn": below(50, "CPU ms", "a turn of the gateway's event loop, for the largest files"),
  "components/request-beside-hung-sender": below(1_400, "ms", "a request reaches its bank while another sender hangs"),
  "components/shortened-poll": below(59_000, "ms", "a poll of 60 s ends at the gateway's shorter limit"),
  "components/full-bundle-wait": below(400, "ms", "a full bundle waits on a validator's advice"),
  "components/advised-bundle-wait": below(3_000, "ms", "any bundle waits on a validator's advice"),
  "components/colliding-uetrs": below(20, "× that of others", "the time to remember UETRs that were chosen to collide"),
  "components/bundle-search": below(1, "ms", "a search among 50 full bundles"),
  "components/unread-report": atMost(
    4_000,
    "ms",
    "a report of 10,000 payments is sent to a client that does not read yet",
  ),
  "components/killed-process": below(4_000, "ms", "the devnet sees that a killed process has ended"),

  "integration/region-loss-payment": below(3_000, "scaled ms", "a payment settles while a region is down", {
    titles: /real processes: while an EU region is down/,
  }),
  "integration/demo-payments": above(30, "payments", "settle during the demo's outage"),
  // The operator waits 30 s for a proof, and an outcome must not depend on that.
  "integration/governance-outcome": atMost(20_000, "ms", "a governance command reports its outcome"),

  // A tenth of the time away. A slow host has no less to catch up on, so this is not scaled.
  "payments/late-reader": atMost(2_000, "ms", "a reader that was away for 20 s catches up", { titles: /late reader/ }),
  "payments/late-reader-backlog": above(1_000, "payments", "of 2,000 settle while it is away", {
    titles: /late reader/,
  }),
  "payments/beside-stalled-sender": atMost(3_000, "scaled ms", "20 payments are delivered while a sender stalls", {
    titles: /delays no other sender's entries/,
  }),
  "payments/long-queue-delay": atMost(
    250,
    "scaled ms",
    "another bank's delay while 10,000 queued payments are reordered",
  ),
  // A desk's page has two seconds, and reads more than this.
  "payments/long-queue-page": atMost(1_000, "scaled ms", "the first page of a queue of 10,000"),
  "payments/resend-delay": atMost(2_000, "ms", "a new payment's delay by 10,000 resends"),
  "payments/gateway-failover": atMost(120_000, "scaled ms", "a scenario in which a gateway fails"),
  "payments/instant-progress": below(60_000, "ms", "40 instant payments are delivered after a kill"),
  "payments/fuzzed-response": below(1_000, "scaled ms", "the response to a fuzzed document"),
  "payments/fuzzed-turn": below(50, "CPU ms", "a turn of the gateway's event loop, in all seconds of fuzzing but one"),

  // These three follow from the protocol's parameters, with a margin.
  "faults/crash-commit-gap": atMost(2_000, "scaled ms", "between two commits while a validator is dead"),
  "faults/crash-settlement-gap": atMost(10_000, "scaled ms", "between two settlements while a validator is dead"),
  "faults/crash-noticed": atMost(10_000, "scaled ms", "the others report a dead validator's region as degraded"),
  "faults/scaling-commit-gap": atMost(2_000, "scaled ms", "between two commits while seats are added and removed"),
  "faults/region-commit-gap": atMost(5_000, "scaled ms", "between two commits while one of three regions is lost"),
  "faults/load-settles": atMost(
    30_000,
    "scaled ms",
    "a load's last messages settle after a fault, and reach each seat",
  ),
  // A validator checks its volume each second, and earlier votes may still arrive.
  "faults/last-vote": atMost(5_000, "scaled ms", "an identity votes after it has lost its volume"),
  "faults/identity-replaced": recovery("a lost or stolen identity is replaced"),
  "faults/conviction-reported": recovery("the status reports an equivocation"),
  "faults/swarm-back": recovery("a hibernated or deleted swarm comes back"),
  "faults/corruption-found": atMost(30_000, "scaled ms", "a validator finds damage to its volume"),
  "faults/corrupt-replaced": recovery("each identity with a damaged volume is replaced"),
  "faults/corrupt-reconciled": recovery("the swarm is reconciled after that"),
  "faults/starved-blocks": atLeast(3, "blocks", "are made while sixteen validators starve for 60 s"),
  "faults/starved-recovery": recovery("starved validators settle again"),
  "faults/checkpoint-rate": rate("while a checkpoint is taken"),
  "faults/blue-green-commit-gap": rolloutGap("of a blue-green rollout"),
  "faults/blue-green-rate": rate("during a blue-green rollout"),
  "faults/canary-rate": rate("during a canary"),
  "faults/wrong-root-commit-gap": rolloutGap("while a release computes wrong roots"),
  "faults/wrong-root-rate": rate("while a release computes wrong roots"),
  "faults/rollout-load-settles": atMost(120_000, "scaled ms", "a load's last messages settle after a rollout"),
  "faults/rollback": atMost(60_000, "scaled ms", "a faulty release is rolled back"),
  "faults/quiet-upgrade": atMost(300_000, "scaled ms", "a blue-green upgrade of four seats without payments"),
  "faults/killed-operator-commit-gap": rolloutGap("of a rollout whose operator keeps dying"),
  "faults/chaos-commit-gap": chaos("the commit gap"),
  "faults/chaos-settlement-gap": chaos("the settlement gap"),
  "faults/chaos-recovery": chaos("the recovery"),
  "faults/attack-latency": atMost(
    2,
    "× the quiet one",
    "p99 of payments under attack, or p50 beside the largest files",
  ),
  "faults/attack-probes": below(3, "in a row", "health probes under attack fail, or take over a scaled second"),
  "faults/flood-suspension": atMost(5_000, "ms", "a suspension executes during a flood"),
  "faults/flood-rate": above(0.75, "of those due", "payments that other banks get to send during a flood"),
  "faults/flood-last-payments": atMost(10_000, "scaled ms", "their last payments settle while the flood goes on"),

  "sites/maintenance-gap": atMost(3_000, "ms", "between two blocks while four sites begin maintenance at once", {
    titles: /\bround \S+/,
  }),
  // Sites take turns, and this is two cycles of five.
  "sites/maintenance-turn": atMost(300_000, "scaled ms", "a change that waits for its site's turn is done"),

  "retention/old-payment": atMost(2_000, "scaled ms", "an aged chain serves its first payment's status, proof or file"),
  "retention/cold-archive": below(2_000, "scaled ms", "a new archiver serves a 400 days old payment from a slow store"),
  "retention/audit-verify": atMost(60_000, "scaled ms", "an audit trail is verified"),
  // Five attempts of 30 s each.
  "retention/silent-store": below(200_000, "ms", "the checkpoint program gives up on a store that does not answer", {
    titles: /a store that stops responding/,
    isLong: true,
  }),

  // Fabric's batch time-out and the exporter's own timers make up these times, so they are not scaled.
  "extensions/fabric-slow-peer": atMost(10, "s", "Fabric's books are behind while a peer is 2 s late"),
  "extensions/fabric-lost-transaction": atMost(12, "s", "a transaction that Fabric has lost is committed"),
  "extensions/fabric-stall-reported": atMost(35, "s", "an export that a stuck peer holds up reports its stop"),
  "extensions/suspension-reaches-shards": atMost(5_000, "scaled ms", "a suspension gets from the hub to every shard", {
    titles: /a suspension reaches every/,
  }),

  "kubernetes/commit-gap": atMost(15_000, "scaled ms", "between two commits during a disruption", {
    titles: /^(?!.*(rollouts|on nodes of this machine))/,
  }),
  "kubernetes/local-commit-gap": atMost(15_000, "scaled ms", "the same, in scenarios that need the nodes at hand", {
    titles: /on nodes of this machine/,
  }),
  // These two are not scaled, because a rollout on a slow host has to slow down instead of pausing the chain.
  "kubernetes/rollout-gap": atMost(15_000, "ms", "between two commits while eight seats are upgraded", {
    titles: /rollouts/,
  }),
  "kubernetes/four-seat-rollout-gap": atMost(15_000, "ms", "between two commits while four seats are upgraded"),
  "kubernetes/chaos-commit-gap": chaos("the commit gap", chaosMesh),
  "kubernetes/chaos-settlement-gap": chaos("the settlement gap", chaosMesh),
  "kubernetes/chaos-recovery": chaos("the recovery", chaosMesh),
  "kubernetes/lease-handover": below(1, "× the lease, scaled", "the next operator leads after a SIGTERM", {
    titles: /SIGTERM to the leader/,
  }),

  "docs/desk-opens": atMost(
    2_000,
    "scaled ms",
    "a desk's page shows its balances and queue, with 10,000 waiting payments",
  ),
};
