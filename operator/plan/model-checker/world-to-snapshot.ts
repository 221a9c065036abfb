/** The model's observer builds the planner's snapshot of a world. */
import { severeStallMs } from "../blue-green/surge.ts";
import { maxLearnerLag } from "../membership/governed-changes.ts";
import type { Node, Pod, Report, Snapshot, Volume } from "../observed-state-types.ts";
import { budgetVersion } from "./disruption-budgets.ts";
import { generateSamples } from "./simulated-metric-samples.ts";
import { externalVoters, isStarved, votes, votingPower } from "./voting.ts";
import {
  keysFor,
  type ModelPod,
  type ModelProcess,
  type ModelRegion,
  type ModelVolume,
  missingClass,
  nodeOf,
  now,
  quorumOf,
  type Scenario,
  type World,
} from "./world.ts";

/** The model's resourceVersion is the content itself, so that equal content has an equal version. */
export const versionOf = (value: unknown): string => (value === undefined ? "" : JSON.stringify(value));

export const podVersion = ({ uid, state, healthy, wedged, deleting }: ModelPod) =>
  `${uid} ${state} ${healthy && !wedged} ${deleting}`;

export function observe(world: World, scenario: Scenario): Snapshot {
  const region = world.regions.map(observeRegion);
  const reports = reportsOf(world, scenario);
  const remote = remoteView(world, scenario, reports);
  return {
    swarm: { generation: world.generation, deleting: world.deleting, finalizer: world.finalizer },
    memory: world.memory,
    conditions: [],
    pods: region.flatMap(({ pods }) => pods),
    volumes: region.flatMap(({ volumes }) => volumes),
    services: world.services,
    budgets: world.budgets.map((budget) => ({ ...budget, version: budgetVersion(world, budget) })),
    nodes: scenario.namespaced ? undefined : region.flatMap(({ nodes }) => nodes),
    isNamespaceTerminating: world.terminating === true,
    genesis: world.chain && { set: world.chain.genesis },
    lock: world.lock && { ...world.lock, version: versionOf(world.lock) },
    lockVersion: versionOf(world.lock),
    reports,
    remote,
    analysis: generateSamples(world, scenario),
    checkpoints: scenario.checkpoints ? [world.checkpoint].filter((each) => each !== undefined) : undefined,
    wrappingKey: world.keyMissing
      ? { kind: "missing", message: "Secret s-wrapping-key does not exist." }
      : { kind: "present", name: "s-wrapping-key", current: "key", previous: undefined },
  };
}

/** What other sites prove while no validator here follows the chain. */
function remoteView(world: World, scenario: Scenario, reports: readonly Report[]): Snapshot["remote"] {
  const follows = ({ role, blockTime }: Report) => blockTime && (role === "validator" || role === "learner");
  if (!world.chain?.current.sites || reports.some(follows)) return undefined;
  const signers = externalVoters(world).map(({ id }) => id);
  const isLive = votingPower(world, false) >= quorumOf(world, scenario);
  const block = isLive ? { height: tipOf(scenario), time: now, signers } : undefined;
  return { set: world.chain.current, block, problem: "" };
}

type Objects = Pick<Snapshot, "pods" | "volumes"> & { readonly nodes: readonly Node[] };
const observed = new WeakMap<ModelRegion, Objects>();

/** Snapshots are cached by region, because worlds share regions and never change them afterwards. */
function observeRegion(region: ModelRegion): Objects {
  const known = observed.get(region);
  if (known) return known;
  const objects: Objects = {
    pods: region.pods.map((model): Pod => {
      const { healthy, crashed, wedged, locked, node, ...pod } = model;
      const up = nodeOf(region, node)?.state === "up";
      return {
        version: podVersion(model),
        placing: "",
        refused: undefined,
        ...pod,
        node: node === "" ? undefined : node,
        restarts: crashed ? 1 : 0,
        ...(crashed ? { lastEnd: { exitCode: 70, reason: "Error" } } : {}),
        ...(locked && { endsLocked: true }),
        nodeLost: !up && node !== "",
        ready: pod.state === "running" && healthy && !wedged && up,
      };
    }),
    volumes: region.volumes.map(
      ({ recorded, key, genesis: _, synced: __, verdict: ___, pods: ____, ...volume }): Volume => ({
        ...volume,
        keys: recorded ? keysFor(key) : undefined,
        state: "present",
        askedClass: volume.storageClass,
        unboundSize: volume.storageClass === missingClass ? 1 : undefined,
      }),
    ),
    nodes: region.nodes.map(
      ({ name, state, cordoned, since }): Node => ({
        name,
        region: region.name,
        zone: region.name,
        reachable: state === "up",
        unreachableSince: state === "up" ? undefined : since,
        cordoned,
      }),
    ),
  };
  observed.set(region, objects);
  return objects;
}

function reportsOf(world: World, scenario: Scenario): readonly Report[] {
  const voters = world.regions.flatMap((region) =>
    region.processes.filter((process) => votes(world, region, process)).map(({ key }) => key),
  );
  const members = world.chain?.current.members ?? [];
  const others = externalVoters(world);
  // Without a quorum views stand still, and reports go on listing the votes of the last ones.
  const stands = world.chain !== undefined && votingPower(world, false) < quorumOf(world, scenario);
  const liveMembers = members
    .filter((each) => stands || voters.includes(each.blsKey) || others.includes(each))
    .map(({ id }) => id);
  const stall = isStarved(world, scenario) && { stallMs: severeStallMs };
  return world.regions.flatMap((region) =>
    region.processes.flatMap((process) => {
      const pod = region.pods.find(({ uid }) => uid === process.podUid);
      const answers =
        pod?.healthy &&
        !pod.wedged &&
        nodeOf(region, process.node)?.state === "up" &&
        !region.mute.includes(process.identity);
      if (!answers) return [];
      const report = { ...reportOf(world, scenario, region, process, liveMembers), ...stall };
      return [stands || report.sets.kind === "absent" ? report : { ...report, blockTime: now }];
    }),
  );
}

function roleOf(volume: ModelVolume | undefined, member: boolean): Report["role"] {
  if (!volume) return "retired";
  if (volume.verdict !== "good") return volume.verdict;
  if (!volume.genesis) return "waiting";
  return member ? "validator" : "learner";
}

/** The newest height. Even genesis counts as caught up at this height, except where a release has to fall behind. */
const tipOf = ({ releases = {} }: Scenario) => (Object.values(releases).includes("stalls") ? 1_000 : maxLearnerLag);

/** The report of an identity that has caught up; each flaw of a release shows in its own way. */
function caughtUpReport(world: World, scenario: Scenario, region: ModelRegion, process: ModelProcess): Partial<Report> {
  const tip = tipOf(scenario);
  const pod = region.pods.find(({ uid }) => uid === process.podUid);
  const flaw = scenario.releases?.[pod?.revision ?? ""];
  const stalls = flaw === "stalls" && world.memory?.rollout?.caughtUp.includes(process.identity);
  const mismatch = flaw === "differs" ? { height: tip - 10, expected: "aa", computed: "bb" } : undefined;
  return {
    height: { kind: "verified", value: stalls ? 1 : tip },
    shadow: { kind: "verified", value: { height: tip, blocks: stalls ? 1 : 20, payments: 20, mismatch } },
  };
}

function reportOf(
  world: World,
  scenario: Scenario,
  region: ModelRegion,
  process: ModelProcess,
  liveMembers: readonly string[],
): Report {
  const { chain } = world;
  const volume = region.volumes.find(({ name, key }) => name === process.identity && key === process.key);
  const admitted = chain?.current.learners.some(({ peerKey }) => peerKey === keysFor(process.key).peerKey);
  const member = chain?.current.members.some(({ blsKey }) => blsKey === process.key);
  const follows = chain !== undefined && volume?.genesis === true && (admitted || member);
  const voting = votes(world, region, process);
  return {
    identity: process.identity,
    podUid: process.podUid,
    observedAt: now,
    keys: { kind: "verified", value: keysFor(process.key) },
    role: roleOf(volume, member === true),
    voting,
    epoch: follows ? chain.current.epoch : 0,
    view: 1,
    height: volume?.genesis ? { kind: "verified", value: 0 } : { kind: "absent" },
    ...(follows && volume.synced ? caughtUpReport(world, scenario, region, process) : {}),
    root: { kind: "absent" },
    sets:
      follows && (member || volume.synced)
        ? { kind: "verified", value: { current: chain.current, pending: chain.pending } }
        : { kind: "absent" },
    protocolVersions: [1, 2],
    liveMembers,
    outcomes:
      chain && (follows || chain.current.sites) && chain.refused.length > 0
        ? {
            kind: "verified",
            value: chain.refused.map((id) => ({ id, outcome: "refused" as const, reason: "the model says so" })),
          }
        : { kind: "absent" },
  };
}
