/**
 * The model's PodDisruptionBudgets, counted as the API server does: which pods may be evicted, and how much power that
 * could take.
 */
import { keysFor, type ModelBudget, type ModelPod, type ModelRegion, nodeOf, type World } from "./world.ts";

const coversPod = ({ budget, held, learners = [] }: ModelBudget, { seat, name }: ModelPod) =>
  held.includes(seat) === (budget !== "s") && !learners.includes(name);

/** Whether the pod is ready. A learner's is once it is admitted and has caught up. */
function isReady({ chain }: World, region: ModelRegion, pod: ModelPod): boolean {
  const { key = "", synced = false } = region.volumes.find(({ name }) => name === pod.name) ?? {};
  const member = chain?.current.members.some(({ blsKey }) => blsKey === key) === true;
  const learner = synced && chain?.current.learners.some(({ peerKey }) => peerKey === keysFor(key).peerKey) === true;
  const up = pod.state === "running" && nodeOf(region, pod.node)?.state === "up";
  return (member || learner) && up && pod.healthy && !pod.wedged && !pod.deleting;
}

const readyUnder = (world: World, budget: ModelBudget) =>
  world.regions.flatMap((region) => region.pods.filter((pod) => coversPod(budget, pod) && isReady(world, region, pod)));

/** Changes whenever a pod's readiness does, because the API server writes the count into the budget's status. */
export const budgetVersion = (world: World, budget: ModelBudget | undefined): string =>
  budget ? JSON.stringify([budget, readyUnder(world, budget).map(({ uid }) => uid)]) : "";

export function mayEvict(world: World, region: ModelRegion, pod: ModelPod): boolean {
  const [budget, ...others] = world.budgets.filter((each) => coversPod(each, pod));
  if (!budget) return true;
  const spare = readyUnder(world, budget).length - budget.minAvailable;
  return others.length === 0 && (isReady(world, region, pod) ? spare > 0 : spare >= 0);
}

interface Voter {
  readonly region: ModelRegion;
  readonly pod: ModelPod;
  readonly power: number;
}

/** The most power of these voters that evictions could take now. */
export function powerToEvict(world: World, voters: readonly Voter[]): number {
  const sum = (powers: readonly number[]) => powers.reduce((total, power) => total + power, 0);
  const isLeftOut = ({ pod }: Voter) => world.budgets.some(({ learners }) => learners?.includes(pod.name));
  const unprotected = voters.filter(
    (voter) => isLeftOut(voter) && !world.budgets.some((each) => coversPod(each, voter.pod)),
  );
  return (
    sum(unprotected.map(({ power }) => power)) +
    sum(
      world.budgets.map((budget) => {
        const spare = readyUnder(world, budget).length - budget.minAvailable;
        const able = voters.filter(({ region, pod }) => coversPod(budget, pod) && mayEvict(world, region, pod));
        const [ready, others] = [true, false].map((wanted) =>
          able.filter(({ region, pod }) => isReady(world, region, pod) === wanted).map(({ power }) => power),
        );
        return sum(others ?? []) + sum((ready ?? []).toSorted((a, b) => b - a).slice(0, Math.max(0, spare)));
      }),
    )
  );
}
