/**
 * Checks that the operator and time, without new faults, bring any world to what the spec asks, and then do nothing
 * more. A refusal lasts until the world is at rest, and must not have held up independent work by then.
 */

import type { Plan } from "../plan.ts";
import { releaseIdOf, withRelease } from "../revision-name.ts";
import { healEvents, lostPower, progressEvents, timeEvents } from "./events.ts";
import { performPrefix, sameMemory } from "./operator.ts";
import { findHeldUpWork } from "./refusals.ts";
import { votingPower } from "./voting.ts";
import { nodeOf, quorumOf, type Scenario, type World } from "./world.ts";
import type { WorldCache } from "./world-cache.ts";

export type Convergence =
  | { readonly kind: "converged"; readonly worlds: readonly World[] }
  /**
   * The status asks for a person's help: more than F power is gone for good, a region has no free node, or a pod's end
   * cannot be confirmed.
   */
  | { readonly kind: "lost"; readonly worlds: readonly World[] }
  /** `breached`: a step on the way breaks a safety rule. Searches alone rarely get to a rollout's later steps. */
  | { readonly kind: "stuck" | "restless" | "breached"; readonly reason: string; readonly path: readonly string[] };

/** More rounds than any convergence needs. */
const maxRounds = 400;

/** Follows a world until it is at rest. `known` holds the keys of worlds that converged before. */
export function converge(from: World, view: WorldCache, known: ReadonlySet<string>): Convergence {
  const worlds: World[] = [];
  const path: string[] = [];
  const seen = new Set<string>();
  let world = from;
  for (let round = 0; round < maxRounds; round += 1) {
    const name = view.key(world);
    if (known.has(name)) return { kind: "converged", worlds };
    if (seen.has(name)) return { kind: "restless", reason: "the same worlds follow each other for ever", path };
    seen.add(name);
    worlds.push(world);
    const step = nextFaultFreeStep(world, view);
    if (!step && !world.refusal) return classifyFinalState(world, view, worlds, path);
    const heldUp = step || world.gone ? undefined : findHeldUpWork(world, view.scenario, view.plan(world));
    if (heldUp !== undefined) return { kind: "stuck", reason: `a refusal holds up other work: ${heldUp}`, path };
    const { refusal: _, ...accepting } = world;
    path.push(step?.label ?? "the refusal ends");
    if (step?.breach) return { kind: "breached", reason: step.breach, path };
    world = step?.next ?? accepting;
  }
  return { kind: "restless", reason: `not at rest after ${maxRounds} rounds`, path };
}

/** The next step, in this order: the operator's, progress by itself, the end of a passing fault, time. */
function nextFaultFreeStep(
  world: World,
  { scenario, plan: planned }: WorldCache,
): { readonly label: string; readonly next: World; readonly breach?: string | undefined } | undefined {
  if (world.gone) return undefined;
  const plan = planned(world);
  if (plan.actions.length > 0 || !sameMemory(world.memory, plan.status.memory)) {
    const act = performPrefix(world, plan, plan.actions.length, scenario, true);
    if (act.changed) return act;
  }
  // Nodes that are cut off stay so, and their identities are replaced.
  const passing = healEvents(world).filter(({ label }) => !label.startsWith("node"));
  return progressEvents(world, scenario)[0] ?? passing[0] ?? timeEvents(world)[0];
}

function classifyFinalState(
  world: World,
  { scenario, plan: planned }: WorldCache,
  worlds: readonly World[],
  path: readonly string[],
): Convergence {
  const plan = planned(world);
  const stuck = (reason: string): Convergence => ({ kind: "stuck", reason, path });
  if (world.gone) {
    const left = world.regions.flatMap(({ pods, volumes }) => [...pods, ...volumes]);
    // The namespace deletes what the operator has retained.
    const retained = scenario.specs[world.spec]?.retainPolicy === "Retain";
    const kept = world.regions.flatMap(({ pods }) => pods).length;
    return left.length === 0 || (retained && kept === 0)
      ? { kind: "converged", worlds }
      : stuck("objects outlive the swarm");
  }
  if (world.terminating) return stuck("the namespace stays");
  if (plan.actions.length > 0)
    return stuck(`these actions change nothing: ${plan.actions.map(({ kind }) => kind).join(", ")}`);
  const mismatch = diffFromSpec(world, scenario) ?? findUnexplainedDrain(world, plan);
  if (mismatch === undefined) return { kind: "converged", worlds };
  const quorum = quorumOf(world, scenario);
  const condition = plan.status.conditions.find(({ type }) => type === "QuorumAvailable");
  const total = world.chain?.current.members.reduce((sum, { power }) => sum + power, 0) ?? 0;
  if (world.chain && total - lostPower(world) < quorum)
    return condition?.status === "True" ? stuck("no quorum, and the status does not say so") : { kind: "lost", worlds };
  // A release that crashes everywhere needs a person to correct the spec.
  const dying = world.regions.some(({ pods }) => pods.some(({ crashed }) => crashed));
  if (world.chain && dying && votingPower(world, false) < quorum && !world.memory?.rollout)
    return condition?.status === "True" ? stuck("no quorum, and the status does not say so") : { kind: "lost", worlds };
  const waits = plan.decisions.flatMap((each) => (each.kind === "wait" ? [each.reason] : []));
  // A region without a free node cannot run all its pods, and the plan says so.
  const crowded = world.regions.some(({ pods }) => pods.some(({ state }) => state === "unscheduled"));
  if (crowded && waits.includes("NotScheduled")) return { kind: "lost", worlds };
  // A release that never starts also needs a person to correct the spec.
  const neverStarts = scenario.releases?.[scenario.specs[world.spec]?.podRevision ?? ""] === "never starts";
  if (waits.includes("UpdatedPodNotVoting") || (neverStarts && waits.includes("PodNotStarted")))
    return { kind: "lost", worlds };
  // For hibernation and deletion every pod's end must be confirmed; on a node that does not answer, a person has to do
  // that.
  const asleep = scenario.specs[world.spec]?.hibernate === true || world.deleting;
  if (asleep && hasUnseenPod(world) && waits.includes("TerminationNotConfirmed")) return { kind: "lost", worlds };
  return stuck(
    `${mismatch}; waits: ${plan.decisions.map((each) => ("message" in each ? each.message : each.kind)).join(" | ")}`,
  );
}

const hasUnseenPod = ({ regions }: World) =>
  regions.some((region) =>
    region.pods.some(
      ({ state, deleting, node }) => state !== "ended" && deleting && nodeOf(region, node)?.state !== "up",
    ),
  );

/** The fault when a drain waits for a pod that may not leave, and the status does not say why. */
function findUnexplainedDrain({ regions }: World, { status }: Plan): string | undefined {
  const { status: allowed, message = "" } = status.conditions.find(({ type }) => type === "EvictionAllowed") ?? {};
  const left = regions.flatMap((region) =>
    region.pods.filter((pod) => pod.state === "running" && nodeOf(region, pod.node)?.drained),
  );
  const silent = left.find(({ seat }) => allowed === "True" && !message.includes(seat));
  return silent && `${silent.name} stays on a node that is drained, and the status does not say why`;
}

/** Says how a world differs from its spec; undefined when it does not. */
export function diffFromSpec(world: World, scenario: Scenario): string | undefined {
  const spec = scenario.specs[world.spec];
  if (!spec || world.deleting) return "the swarm is being deleted";
  const pods = world.regions.flatMap((region) => region.pods);
  if (spec.hibernate) return pods.length === 0 ? undefined : "pods run in hibernation";
  if (spec.paused) return undefined;
  if (!world.chain) return "there is no chain";
  if (world.lock) return "the lock is held";
  const { learners, parameters, protocol } = world.chain.current;
  const members = world.chain.current.members.filter(({ managed }) => managed);
  if (world.chain.pending || world.chain.mempool.length > 0) return "the chain has work";
  if (members.length !== spec.replicas) return `${members.length} members, not ${spec.replicas}`;
  if (learners.length > 0 && !world.memory?.rollout) return "learners are left over";
  for (const { name, weight, zones } of spec.regions) {
    const own = members.filter(({ region }) => region === name);
    const held = own.reduce((sum, { power }) => sum + power, 0);
    if (held !== weight) return `region ${name} holds ${held}, not ${weight}`;
    if (own.some((member) => `${member.zones}` !== `${zones}`)) return `region ${name} has other residency zones`;
  }
  if (Object.entries(spec.parameters).some(([name, value]) => parameters[name] !== value)) return "parameters differ";
  if ((protocol?.version ?? 1) < spec.protocolVersion) return "the protocol version differs";
  const total = world.chain.current.members.reduce((sum, { power }) => sum + power, 0);
  if (votingPower(world, false) !== total || pods.some(({ deleting }) => deleting)) return "not every member votes";
  const { rollout, failedRollout } = world.memory ?? {};
  if (rollout) return waitsForCommand(world, scenario) ? undefined : `a rollout is ${rollout.stage}`;
  if (failedRollout && failedRollout.revision !== releaseIdOf(spec.podRevision))
    return "a rollout of another spec is remembered";
  if (pods.length !== members.length) return `${pods.length} pods for ${members.length} members`;
  const untried = findUnfinishedCanary(world, scenario);
  if (untried !== undefined) return untried;
  if (pods.some(({ revision }) => revision !== revisionWanted(world, scenario))) return "a pod is outdated";
  const volumes = world.regions.flatMap((region) => region.volumes);
  const wanted = spec.storage?.storageClass;
  if (wanted !== undefined && volumes.some(({ storageClass }) => storageClass !== wanted))
    return "a seat has not moved";
  return volumes.every(({ name }) => pods.some((pod) => pod.name === name)) ? undefined : "a volume is left over";
}

/** Whether the rollout waits for a person's approval, or a person has paused it. */
function waitsForCommand({ memory, spec: at }: World, { specs }: Scenario): boolean {
  const spec = specs[at]?.rollout;
  return (memory?.rollout?.stage === "AwaitingPromotion" && spec?.auto === false) || spec?.order?.word === "pause";
}

/** Says that a canary of the spec has not ended yet; undefined when it has, or changes nothing. */
function findUnfinishedCanary({ memory, spec: at }: World, { specs }: Scenario): string | undefined {
  const canary = specs[at]?.canary;
  if (!canary || canary.promotedRevision === specs[at]?.podRevision) return undefined;
  return memory?.canary?.trial === canary.trial && memory.canary.outcome ? undefined : "the canary has no verdict";
}

function revisionWanted({ memory, spec: at }: World, { specs }: Scenario): string | undefined {
  const spec = specs[at];
  if (spec && memory?.failedRollout?.revision === releaseIdOf(spec.podRevision))
    return withRelease(spec.podRevision, memory.revision ?? "");
  return spec?.canary && memory?.canary?.outcome?.kind === "Promote" ? spec.canary.promotedRevision : spec?.podRevision;
}
