/** Lasting refusals of the model's API server: a quota or an admission policy, and a namespace that is being deleted. */
import type { Action } from "../actions.ts";
import type { Plan } from "../plan.ts";
import { votingPower } from "./voting.ts";
import { copyWorld, editRegion, quorumOf, type Refusal, type Scenario, type World } from "./world.ts";

const onIdentities = [
  "create-volume",
  "record-keys",
  "create-pod",
  "delete-pod",
  "release-pod",
  "delete-volume",
] as const;
const onSwarm = [
  "add-finalizer",
  "create-service",
  "delete-service",
  "ensure-budget",
  "delete-budget",
  "provide-genesis",
  "request-checkpoint",
  "acquire-lock",
  "release-lock",
  "submit-governance",
] as const;

/** Every refusal that can begin: of a kind of action, or of that kind for the identities of one region. */
export const possibleRefusals = ({ regions }: World): readonly Refusal[] => [
  ...[...onIdentities, ...onSwarm].map((kind) => ({ kind })),
  ...onIdentities.flatMap((kind) => regions.map(({ name }) => ({ kind, region: name }))),
];

export const describeRefusal = ({ kind, region }: Refusal) => `${kind}${region ? ` in ${region}` : ""} is refused`;

/** Whether the API server refuses the action, whatever its preconditions. */
export function isRefused({ refusal, terminating }: World, action: Action): boolean {
  if (terminating && isCreation(action)) return true;
  return refuses(refusal, action.kind, "identity" in action ? action.identity : "");
}

const refuses = (refusal: Refusal | undefined, kind: Action["kind"], identity = "") =>
  refusal?.kind === kind && (refusal.region === undefined || identity.includes(`-${refusal.region}-`));

const isCreation = (action: Action) =>
  ["create-service", "create-volume", "create-pod", "write-genesis", "request-checkpoint"].includes(action.kind) ||
  (action.kind === "ensure-budget" && action.version === "");

/** The world just after `kubectl delete namespace`: every pod is deleted, and nothing can be created. */
export function withNamespaceDeleted(world: World): World {
  const next = { ...copyWorld(world), terminating: true };
  for (const r of next.regions.keys()) for (const pod of editRegion(next, r).pods) pod.deleting = true;
  return next;
}

/** The deletions of the namespace controller after those of the pods, by label. They come in any order. */
export function namespaceDeletions(world: World): readonly (readonly [string, (next: World) => unknown])[] {
  if (!world.terminating) return [];
  const deleteVolumes = (next: World) => {
    for (const r of next.regions.keys()) for (const volume of editRegion(next, r).volumes) volume.deleting = true;
  };
  const hasVolumes = world.regions.some(({ volumes }) => volumes.some(({ deleting }) => !deleting));
  const clear = (change: Partial<World>) => (next: World) => Object.assign(next, change);
  const all = [
    [hasVolumes, "volumes", deleteVolumes],
    [world.services.length > 0, "services", clear({ services: [] })],
    [world.budgets.length > 0, "budgets", clear({ budgets: [] })],
    [!world.deleting, "swarm", clear({ deleting: true, gone: !world.finalizer })],
    // The reconciler plans nothing without the genesis, unless the swarm is being deleted.
    [world.deleting && world.chain !== undefined, "ConfigMaps", clear({ chain: undefined, lock: undefined })],
  ] as const;
  return all.flatMap(([isDue, what, change]) =>
    isDue ? [[`the namespace deletes the ${what}`, change] as const] : [],
  );
}

/**
 * Names work that is left undone in a world at rest although it does not need what is refused. It judges by results,
 * not by the planner's rules of dependence.
 */
export function findHeldUpWork(world: World, scenario: Scenario, { decisions }: Plan): string | undefined {
  const { refusal, chain } = world;
  const spec = scenario.specs[world.spec];
  const pods = world.regions.flatMap((region) => region.pods);
  const ended = pods.find(({ name, state, deleting }) => {
    return state === "ended" && deleting && !refuses(refusal, "release-pod", name);
  });
  if (ended) return `the pod of ${ended.name} is not released`;
  if (!chain || !spec || spec.paused || spec.hibernate || world.deleting || world.terminating) return undefined;
  const podless = world.regions
    .flatMap(({ volumes }) => volumes)
    .filter(({ key, deleting }) => !deleting && chain.current.members.some(({ blsKey }) => blsKey === key))
    .find(({ name }) => pods.every((pod) => pod.name !== name) && !refuses(refusal, "create-pod", name));
  if (podless) return `member ${podless.name} gets no pod`;
  if (world.services.length < 2 && !refuses(refusal, "create-service")) return "a service is missing";
  // Claims of the lock keep their order, so these refusals may hold up any change of the chain.
  const needsLock = (["ensure-budget", "acquire-lock", "release-lock", "submit-governance"] as const).some((kind) =>
    refuses(refusal, kind),
  );
  const isHealthy = votingPower(world, false) >= quorumOf(world, scenario);
  const starved = decisions.find((each) => each.kind === "claim" && each.claim.transaction !== undefined);
  const isLockIdle = world.lock?.purpose === "restart" && pods.every(({ deleting }) => !deleting);
  if (starved?.kind !== "claim" || needsLock || !isHealthy) return undefined;
  // A claim that takes no power waits for nothing but the lock.
  return starved.claim.purpose === "parameters" && (isLockIdle || !world.lock)
    ? `"${starved.claim.id}" is never granted`
    : undefined;
}
