/**
 * Plans PodDisruptionBudgets: drains, autoscalers and node upgrades respect them without asking the operator. One
 * budget lets as many seats be away at once as the protocol can lose; another protects the seats that the swarm cannot
 * do without. The API server counts ready pods, so that both hold while the operator is down.
 */

import { tolerableLoss } from "../../api/wording.ts";
import type { Chain } from "../chain-state.ts";
import type { Facts } from "../derived-facts.ts";
import type { Budget, SetMember } from "../observed-state-types.ts";
import { byZone, powerOf, regionPower } from "../placement.ts";
import { act, type Decision } from "../sub-planner-decision-types.ts";
import { keyObstacle } from "../wrapping-key.ts";
import { describeDisruption } from "./describe.ts";
import { turnOf } from "./turns.ts";

/**
 * Names of the two budgets. No swarm has a name with a dot, so that the second name never collides with another swarm's
 * budget.
 */
const openBudget = (swarm: string) => swarm;
const heldBudget = (swarm: string) => `${swarm}.held`;

export interface Evictions {
  /** Number of seats that may be unavailable at once, including those that already are. */
  readonly maxUnavailable: number;
  /** Number of further seats that may leave now. */
  readonly now: number;
  /** Seats that may never leave, each with the reason as a sentence. */
  readonly held: ReadonlyMap<string, string>;
  /** Why no seat may leave now, as a sentence; "" when one may. */
  readonly obstacle: string;
  /** The obstacle in one word. */
  readonly reason: string;
}

/** Computes how many seats the protocol can lose at this moment. */
export function evictionsOf(facts: Facts, chain: Chain): Evictions {
  const { lock } = facts.snapshot;
  const { current, voting, fault, trusted } = chain;
  const held = new Map(
    managed(chain).flatMap((member): [string, string][] => {
      const why = whyHeld(facts, chain, member);
      return why === "" ? [] : [[member.id, why]];
    }),
  );
  const free = managed(chain).filter(({ id }) => !held.has(id));
  const away = free.filter(({ id }) => isUnready(facts, id));
  // The API server counts pods that are not ready against the budget itself; every other silent member takes power
  // here.
  const silent = current.members.filter((member) => voting.get(member.id) !== "yes" && !away.includes(member));
  const taken = lock?.power ?? 0;
  const left = fault - taken - powerOf(silent);
  const regions = maxByCoverage(facts, chain, free, silent) - (taken > 0 ? 1 : 0);
  const tolerated = trusted ? Math.max(0, Math.min(maxSeatsWithin(free, left), regions)) : 0;
  const turn = turnOf(facts);
  const key = keyObstacle(facts);
  // A seat that is down needs neither a turn nor the key, so that its node can be drained.
  const down = away.filter(({ id }) => !chain.liveMembers.has(id)).length;
  const allowed = key ? Math.min(down, tolerated) : tolerated;
  const maxUnavailable = turn ? Math.max(down, turn.obstacle ? 0 : allowed) : allowed;
  const noReturn = key && { reason: key.reason, message: `An evicted validator might not start again. ${key.message}` };
  const { reason, message: obstacle } =
    noReturn ??
    (tolerated > away.length
      ? (turn?.obstacle ?? { reason: "", message: "" })
      : { reason: "InsufficientSeats", message: describeObstacle(facts, chain, held, [...silent, ...away]) });
  return { maxUnavailable, now: Math.max(0, maxUnavailable - away.length), held, obstacle, reason };
}

const managed = ({ current }: Chain) => current.members.filter((member) => member.managed);

/** Whether the API server counts the pod as unavailable: it is absent, being deleted or not ready. */
function isUnready({ seats }: Facts, id: string): boolean {
  const pod = seats.find((seat) => seat.id === id)?.holder?.pod;
  return !pod?.ready || pod.deleting;
}

/** Number of seats, whichever they are, whose power together is at most `power`: the heaviest are counted. */
function maxSeatsWithin(members: readonly SetMember[], power: number): number {
  const heaviest = members.toSorted((a, b) => b.power - a.power);
  const sums = heaviest.map((_, i) => powerOf(heaviest.slice(0, i + 1)));
  return sums.filter((sum) => sum <= power).length;
}

/**
 * Power that a region can lose while settlement goes on; undefined when settlement does not wait for the region, or may
 * pause.
 */
function sparePowerOf({ desired }: Facts, { current }: Chain, region: string): number | undefined {
  const required = current.requiredRegions[region];
  if (desired.allowSettlementPause || required === undefined || current.degradedRegions.includes(region))
    return undefined;
  return regionPower(current.members, region) - required;
}

function maxByCoverage(facts: Facts, chain: Chain, free: readonly SetMember[], silent: readonly SetMember[]): number {
  const bounds = [...Map.groupBy(free, ({ region }) => region)].flatMap(([region, members]) => {
    const spare = sparePowerOf(facts, chain, region);
    return spare === undefined ? [] : [maxSeatsWithin(members, spare - regionPower(silent, region))];
  });
  return Math.min(free.length, ...bounds, ...maxByZone(facts, chain, free, silent));
}

/**
 * Number of seats that each residency zone can spare: settlement requires more than two thirds of its power. A zone
 * that can never spare one is left out, because its nodes could not be drained.
 */
function maxByZone(
  { desired }: Facts,
  { current }: Chain,
  free: readonly SetMember[],
  silent: readonly SetMember[],
): readonly number[] {
  if (desired.allowSettlementPause) return [];
  return [...byZone(current.members).values()].flatMap((members) => {
    const inside = free.filter((member) => members.includes(member));
    const spare = Math.ceil(powerOf(members) / 3) - 1;
    if (maxSeatsWithin(inside, spare) === 0) return [];
    return [maxSeatsWithin(inside, spare - powerOf(silent.filter((member) => members.includes(member))))];
  });
}

function whyHeld(facts: Facts, chain: Chain, { id, power, region }: SetMember): string {
  if (power > chain.fault)
    return `${id} holds ${power} voting power, more than ${tolerableLoss(chain.fault)}. Give its region more seats.`;
  const spare = sparePowerOf(facts, chain, region);
  return spare !== undefined && power > spare
    ? `Settlement waits for region ${region}, which would have too little voting power without ${id}. Give it another seat, or set disruption.allowSettlementPause.`
    : "";
}

function describeObstacle(
  { snapshot }: Facts,
  chain: Chain,
  held: Evictions["held"],
  missing: readonly SetMember[],
): string {
  if (!chain.trusted) return "Too few validators report, so it is not known which seats vote.";
  if (missing.length > 0)
    return `${missing.map(({ id }) => id).join(", ")} does not vote. The next seat may be evicted when it votes again.`;
  if (snapshot.lock)
    return `The next seat may be evicted after ${describeDisruption(snapshot.lock)}, which is under way.`;
  return [...held.values()][0] ?? "The operator runs no seat.";
}

/** Updates both budgets before the disruption lock is used; its power already counts as unavailable. */
export function planBudgets(facts: Facts): readonly Decision[] {
  const { chain, desired, snapshot } = facts;
  if (!chain) return [];
  // Its pods never get ready again, so any budget would block their nodes' drains for good.
  if (facts.standing === "expelled") return deleteBudgets(snapshot.budgets, "The site has no seat any more.");
  const { maxUnavailable, held, obstacle: why } = evictionsOf(facts, chain);
  const seats = managed(chain).map(({ id }) => id);
  const fixed = seats.filter((id) => held.has(id)).sort();
  const open = openBudget(desired.name);
  const closed = heldBudget(desired.name);
  const known = (name: string) => snapshot.budgets.find(({ budget }) => budget === name);
  // Without a quorum of reports the existing budget stays: the API server still counts readiness, but only in this site.
  const kept = !chain.trusted && !turnOf(facts) ? known(open) : undefined;
  // An outdated set would take today's holders for learners, and leave them unprotected.
  const learners = chain.trusted ? learnersOf(facts) : (known(open)?.learners ?? []);
  const limits: readonly Omit<Budget, "version">[] = kept
    ? [closeWithoutKey(facts, kept)]
    : [
        // A protected seat whose pod is not ready has nothing to lose.
        ...(fixed.length > 0
          ? [{ budget: closed, held: fixed, minAvailable: fixed.filter((id) => !isUnready(facts, id)).length }]
          : []),
        { budget: open, held: fixed, minAvailable: seats.length - fixed.length - maxUnavailable },
      ];
  const wanted = limits.map((budget) => ({ ...budget, ...(learners.length > 0 && { learners }) }));
  const message =
    why === ""
      ? `Evictions are limited, so that ${maxUnavailable} of ${seats.length} seats may be down at once.`
      : `Evictions are held back for now. ${why}`;
  const changed = wanted.filter((budget) => !isSame(known(budget.budget), budget));
  const gone = snapshot.budgets.filter(
    ({ budget }) => budget !== open && (budget !== closed || (!kept && fixed.length === 0)),
  );
  return [
    ...changed.map((budget) =>
      act("Eviction", {
        kind: "ensure-budget",
        ...budget,
        version: known(budget.budget)?.version ?? "",
        reason: "BudgetChanged",
        message,
      }),
    ),
    ...deleteBudgets(gone, `The PodDisruptionBudget ${open} limits evictions.`),
  ];
}

/**
 * The identities that hold no seat. From a handover until the next write, the budget counts the former holder and leaves
 * out the new one. That is safe, because the seat's power is then set aside for the disruption lock.
 */
const learnersOf = ({ seats }: Facts): readonly string[] =>
  seats
    .flatMap(({ identities, holder }) => identities.filter((each) => each !== holder).map(({ name }) => name))
    .sort();

/** Closes a kept budget while the key is unavailable. It counts the seats here, because the known set may be old. */
function closeWithoutKey(facts: Facts, { budget, held, minAvailable }: Budget): Omit<Budget, "version"> {
  if (!keyObstacle(facts)) return { budget, held, minAvailable };
  const covered = facts.seats.filter(({ id, identities }) => identities.length > 0 && !held.includes(id));
  return { budget, held, minAvailable: Math.max(minAvailable, covered.length) };
}

const deleteBudgets = (budgets: readonly Budget[], message: string) =>
  budgets.map(({ budget, version }) =>
    act("Eviction", { kind: "delete-budget", budget, version, reason: "BudgetUnneeded", message }),
  );

const isSame = (known: Budget | undefined, { held, learners = [], minAvailable }: Omit<Budget, "version">) =>
  known?.minAvailable === minAvailable &&
  known.held.join() === held.join() &&
  (known.learners ?? []).join() === learners.join();
