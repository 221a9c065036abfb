/** Decides which processes vote in a model world, and with how much power. */
import type { SetMember } from "../observed-state-types.ts";
import { powerToEvict } from "./disruption-budgets.ts";
import { type ModelProcess, type ModelRegion, nodeOf, type Scenario, type World } from "./world.ts";

/** Whether a process signs votes: its key is in the set, its volume is there, it is healthy, and peers hear it. */
export function votes(world: World, region: ModelRegion, process: ModelProcess): boolean {
  const { chain } = world;
  if (!chain?.current.members.some(({ blsKey }) => blsKey === process.key)) return false;
  const node = nodeOf(region, process.node);
  if (node?.state === "cut" || node?.state === "dead") return false;
  const volume = region.volumes.find(({ name, key }) => name === process.identity && key === process.key);
  if (!volume?.synced || volume.verdict !== "good") return false;
  const pod = region.pods.find(({ uid }) => uid === process.podUid);
  return pod === undefined || pod.healthy;
}

/** Members run elsewhere that vote. */
export const externalVoters = ({ chain, silent }: World): readonly SetMember[] =>
  chain?.current.members.filter(({ managed, id }) => !managed && !silent.includes(id)) ?? [];

/**
 * Power that votes, in one region if `only` names it. `staying` leaves out pods that the operator has deleted and those
 * that may be evicted.
 */
export function votingPower(world: World, staying: boolean, only?: string): number {
  const { chain } = world;
  if (!chain) return 0;
  const others = externalVoters(world).reduce(
    (total, { power, region }) => (only === undefined || region === only ? total + power : total),
    0,
  );
  const voters = world.regions
    .filter(({ name }) => only === undefined || name === only)
    .flatMap((region) =>
      region.processes
        .filter((process) => votes(world, region, process))
        .map((process) => ({
          region,
          pod: region.pods.find(({ uid }) => uid === process.podUid),
          power: chain.current.members.find(({ blsKey }) => blsKey === process.key)?.power ?? 0,
        })),
    )
    .filter(({ pod }) => !staying || !pod?.deleting);
  const sum = voters.reduce((total, { power }) => total + power, others);
  const withPod = voters.flatMap(({ pod, ...voter }) => (pod ? [{ ...voter, pod }] : []));
  return staying ? sum - powerToEvict(world, withPod) : sum;
}

/** Whether processes of a release take so much of the machines that no block becomes final. */
export function isStarved({ regions }: World, { releases = {} }: Scenario): boolean {
  const pods = regions.flatMap((region) => region.pods);
  return pods.filter(({ state, revision }) => state === "running" && releases[revision] === "starves").length > 1;
}
