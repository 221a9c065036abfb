/** The model's operator: observes, plans with the shipped planner, performs, and may stop after any action. */
import type { Action } from "../actions.ts";
import { findBlocker } from "../dependence.ts";
import type { PlannerState } from "../observed-state-types.ts";
import { type Plan, plan } from "../plan.ts";
import { perform } from "./apply-actions-to-model.ts";
import { mayEvict } from "./disruption-budgets.ts";
import { isRefused } from "./refusals.ts";
import { externalVoters, votes, votingPower } from "./voting.ts";
import { copyWorld, now, quorumOf, type Scenario, type World } from "./world.ts";
import { observe } from "./world-to-snapshot.ts";

export interface OperatorStep {
  readonly label: string;
  readonly next: World;
  readonly breach: string | undefined;
  /** Whether anything has changed. */
  readonly changed: boolean;
}

export function planFor(world: World, scenario: Scenario): Plan {
  const desired = scenario.specs[world.spec] ?? scenario.specs[0];
  if (!desired) throw new Error("a scenario has specs");
  return plan(desired, observe(world, scenario), now);
}

export const sameMemory = (a: PlannerState | undefined, b: PlannerState) => JSON.stringify(a) === JSON.stringify(b);

/**
 * Writes the status and performs the first `count` actions of a plan, which may have been made for an earlier world. An
 * action that the API refuses holds up those that depend on it. `lenient`: a fault happened after the plan was made, so
 * that power taken meanwhile is no breach.
 */
export function performPrefix(
  world: World,
  { actions, status }: Plan,
  count: number,
  scenario: Scenario,
  lenient: boolean,
): OperatorStep {
  const next = copyWorld(world);
  next.memory = status.memory;
  let breach: string | undefined;
  const performed: Action[] = [];
  const undone: Action[] = [];
  const spec = scenario.specs[world.spec];
  const isExcused = lenient || world.deleting || world.terminating || spec?.hibernate;
  // Counting power takes a sixth of a search, so it is skipped where no loss is a breach.
  const measure = () => (isExcused ? undefined : { power: votingPower(next, true), covered: coveredRegions(next) });
  let after: ReturnType<typeof measure>;
  for (const action of actions.slice(0, count)) {
    const before = after ?? measure();
    const again = next.lock?.submittedAt !== undefined;
    const result = findBlocker(action, undone) || isRefused(next, action) ? undefined : perform(next, action, spec);
    breach ??= result?.breach;
    if (!result?.changed) {
      undone.push(action);
      continue;
    }
    performed.push(action);
    after = measure();
    if (before && after) {
      const { power, covered } = after;
      const quorum = quorumOf(next, scenario);
      if (power < before.power && power < quorum && !isBlindFix(world, action, scenario))
        breach ??= `${action.kind} left ${power} of the ${quorum} power that a quorum needs`;
      const uncovered = before.covered.find((region) => !covered.includes(region));
      if (uncovered !== undefined && spec?.allowSettlementPause === false && !isBlindFix(world, action, scenario))
        breach ??= `${action.kind} left required region ${uncovered} without the power that settlement asks of it`;
    }
    if (!isExcused && action.kind === "delete-pod") breach ??= checkRestartWithoutKey(world, action);
    breach ??= checkCanaryBounds(next, action, scenario) ?? checkRotation(next, action, scenario);
    if (action.kind === "submit-governance" && !again)
      breach ??= checkNextQuorum(next, action.transaction.id, scenario, lenient);
  }
  const label = `operator: ${["status", ...performed.map(({ kind, ...rest }) => `${kind} ${"identity" in rest ? rest.identity : ""}`.trim())].join(", ")}`;
  return { label, next, breach, changed: performed.length > 0 || !sameMemory(world.memory, status.memory) };
}

/** The pods in which a process votes, and that nobody has deleted. */
const votingPods = (world: World) =>
  world.regions.flatMap((region) =>
    region.pods
      .filter(
        ({ uid, deleting }) =>
          !deleting && region.processes.some((each) => each.podUid === uid && votes(world, region, each)),
      )
      .map((pod) => ({ region, pod })),
  );

/** The deletion of a pod that looks broken names its version, and is exempt. */
function checkRestartWithoutKey(world: World, { uid, version }: Extract<Action, { kind: "delete-pod" }>) {
  const stopped = world.keyMissing && version === undefined && votingPods(world).find(({ pod }) => pod.uid === uid);
  return stopped ? `${stopped.pod.name} was stopped without the wrapping key` : undefined;
}

/** Checks a world in which the operator has just performed its whole plan. */
export function checkEvictionWithoutKey(world: World): string | undefined {
  const open = world.keyMissing && votingPods(world).find(({ region, pod }) => mayEvict(world, region, pod));
  return open ? `${open.pod.name} may be evicted without the wrapping key` : undefined;
}

/**
 * Whether the action restarts an unready, silent pod while too few members report to show whether it votes. The
 * kubelet's liveness probe would end that pod as well.
 */
function isBlindFix(world: World, action: Action, scenario: Scenario): boolean {
  if (action.kind !== "delete-pod" || action.version === undefined) return false;
  const members = world.chain?.current.members ?? [];
  const reporting = observe(world, scenario)
    .reports.filter(({ role }) => role === "validator")
    .flatMap(({ keys }) => members.filter(({ blsKey }) => keys.kind === "verified" && keys.value.blsKey === blsKey));
  const heard = reporting.length > 0 ? externalVoters(world) : [];
  return [...reporting, ...heard].reduce((sum, { power }) => sum + power, 0) < quorumOf(world, scenario);
}

/**
 * Says which rule a seat's rotation breaks. No seat may go to a release that computes another state, nor before the
 * state is saved; at most F power may go to a release that crashes in its seat; and no second seat may move while a
 * required analysis has no verdict on the first.
 */
function checkRotation(world: World, action: Action, { releases, specs, checkpoints, measured }: Scenario) {
  if (action.kind !== "submit-governance" || action.transaction.body.kind !== "rotate-seat" || !world.chain)
    return undefined;
  const { keys, seat, keepAs } = action.transaction.body;
  if (keepAs !== undefined && checkpoints && world.checkpoint?.state !== "saved")
    return `${seat} was given to a green before the state was saved`;
  const revisionOf = (key: string) =>
    world.regions.flatMap(({ volumes, pods }) => {
      const volume = volumes.find((each) => each.key === key);
      return pods.find(({ name }) => name === volume?.name)?.revision ?? [];
    })[0];
  const flawOf = (key: string) => releases?.[revisionOf(key) ?? ""];
  const to = revisionOf(keys.blsKey);
  if (releases?.[to ?? ""] === "differs") return `${seat} was given to a green whose state differs`;
  const { members } = world.chain.current;
  const analysed = keepAs !== undefined && (specs[world.spec]?.rollout.analysis.length ?? 0) > 0;
  if (analysed && measured !== "as good" && members.some(({ blsKey }) => revisionOf(blsKey) === to))
    return `${seat} was given to a green though nothing speaks for the one that has a seat`;
  const total = members.reduce((sum, { power }) => sum + power, 0);
  const fault = Math.floor((total - 1) / (specs[0]?.faultModel === "Crash" ? 2 : 3));
  const next = members.map((member) => (member.id === seat ? { ...member, blsKey: keys.blsKey } : member));
  const dying = next.reduce((sum, { blsKey, power }) => (flawOf(blsKey) === "dies" ? sum + power : sum), 0);
  return dying > fault ? `${dying} power was given to a release that dies of it, above F = ${fault}` : undefined;
}

/** Says when overrides run on more than F power, or everywhere without having been measured as good. */
function checkCanaryBounds(world: World, action: Action, { specs, measured }: Scenario): string | undefined {
  const spec = specs[world.spec];
  if (action.kind !== "create-pod" || !spec?.canary || !world.chain) return undefined;
  const { revision, promotedRevision } = spec.canary;
  if (action.revision === promotedRevision && promotedRevision !== spec.podRevision && measured !== "as good")
    return `${action.identity} got overrides that nothing speaks for`;
  const tried = world.regions.flatMap(({ pods }) => pods.filter((pod) => pod.revision === revision));
  const { members } = world.chain.current;
  const total = members.reduce((sum, { power }) => sum + power, 0);
  const power = members.reduce(
    (sum, { id, power: own }) => (tried.some(({ seat }) => seat === id) ? sum + own : sum),
    0,
  );
  const fault = Math.floor((total - 1) / (spec.faultModel === "Crash" ? 2 : 3));
  return power > fault ? `${power} power runs overrides that are on trial, above F = ${fault}` : undefined;
}

/** Required regions that keep enough voting power even after evictions. */
function coveredRegions(world: World): readonly string[] {
  const required = Object.entries(world.chain?.current.requiredRegions ?? {});
  return required
    .filter(([region, minPower]) => votingPower(world, true, region) >= minPower)
    .map(([region]) => region);
}

/** Says when the members that vote now and stay would not be a quorum of the transaction's set. */
function checkNextQuorum(world: World, id: string, scenario: Scenario, lenient: boolean): string | undefined {
  const { chain } = world;
  const body = chain?.mempool.find((transaction) => transaction.id === id)?.body;
  if (!chain || lenient || (body?.kind !== "set-members" && body?.kind !== "rotate-seat")) return undefined;
  const after = copyWorld(world);
  if (!after.chain) return undefined;
  const powers = new Map(
    body.kind === "set-members"
      ? body.members.map(({ keys, power }) => [keys.blsKey, power] as const)
      : chain.current.members.map(
          (member) => [member.id === body.seat ? body.keys.blsKey : member.blsKey, member.power] as const,
        ),
  );
  const synced = world.regions.flatMap(({ volumes }) =>
    volumes.filter((volume) => volume.synced).map(({ key }) => key),
  );
  for (const key of powers.keys())
    if (
      !synced.includes(key) &&
      chain.current.members.every(({ blsKey }) => blsKey !== key) &&
      volumeExists(world, key)
    )
      return `"${id}" seats ${key}, which has not caught up`;
  const total = [...powers.values()].reduce((sum, power) => sum + power, 0);
  const quorum = total - Math.floor((total - 1) / (scenario.specs[0]?.faultModel === "Crash" ? 2 : 3));
  const stay = chain.current.members.map((member) => ({
    ...member,
    power: Math.min(member.power, powers.get(member.blsKey) ?? 0),
  }));
  after.chain.current = { ...chain.current, members: stay };
  const left = votingPower(after, true);
  return left < quorum ? `"${id}" leaves ${left} of the ${quorum} power that the next set's quorum needs` : undefined;
}

/** Whether the key's volume still exists. */
const volumeExists = (world: World, key: string) =>
  world.regions.some(({ volumes }) => volumes.some((volume) => volume.key === key));
