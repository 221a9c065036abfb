/**
 * A model of the world that the planner acts on: objects, processes, nodes and a chain. It is small, exact about
 * faults, and independent of the planner's own reasoning. Its clock stands still; stored times are either recent or
 * old.
 */
import type { Action } from "../actions.ts";
import { type Desired, seatsOf } from "../desired-state.ts";
import type { PublicKeys, Transaction } from "../governance-transaction-types.ts";
import type {
  CheckpointSummary,
  DisruptionLock,
  PlannerState,
  SetMember,
  ValidatorSet,
} from "../observed-state-types.ts";

/** Time of every snapshot, ms since the Unix epoch. */
export const now = 1_800_000_000_000;
/** One step of time, longer than every timeout of the planner, ms. */
export const tick = 900_000;

/** A StorageClass whose claims are never bound. */
export const missingClass = "missing";

export interface ModelPod {
  name: string;
  seat: string;
  generation: number;
  uid: string;
  revision: string;
  restart?: string;
  node: string;
  state: "unscheduled" | "running" | "ended";
  /** Whether its container ever ran; needs a node and an image that exists. */
  started: boolean;
  /** False when it runs but is neither ready nor votes. */
  healthy: boolean;
  /** Whether its release crashed; it does so again after every restart. */
  crashed: boolean;
  /** Whether it goes on voting, but answers neither its kubelet's probe nor the operator. */
  wedged: boolean;
  /** Whether it has no process, because it was started without the wrapping key. */
  locked?: true;
  deleting: boolean;
}

export interface ModelVolume {
  name: string;
  seat: string;
  generation: number;
  uid: string;
  storageClass?: string;
  /** Whether its keys are recorded on the object. */
  recorded: boolean;
  /** Key created on the volume; "" before a process has run on it. */
  key: string;
  genesis: boolean;
  /** Whether it has caught up with the chain. */
  synced: boolean;
  /**
   * State that its process reports: `quarantined` when it differs from the certified one, `retired` when the record is
   * older than its boot marker.
   */
  verdict: "good" | "quarantined" | "retired";
  deleting: boolean;
  /** Number of pods made for it so far, modulo 4; part of the next uid. */
  pods: number;
}

export interface ModelProcess {
  identity: string;
  seat: string;
  key: string;
  node: string;
  podUid: string;
}

export interface ModelNode {
  name: string;
  /**
   * `cut`: unreachable for control plane and peers; `hidden`: for the control plane alone; `dead`: nothing runs there.
   */
  state: "up" | "cut" | "hidden" | "dead";
  cordoned: boolean;
  /**
   * Whether its pods are being evicted and no new ones admitted. An autoscaler does this without cordoning the node.
   */
  drained: boolean;
  /** When it stopped being up, ms since the Unix epoch; 0 while it is. */
  since: number;
}

/** Everything that belongs to one region, so that symmetric regions can be merged. */
export interface ModelRegion {
  name: string;
  nodes: ModelNode[];
  pods: ModelPod[];
  volumes: ModelVolume[];
  processes: ModelProcess[];
  /** Identities whose reports do not arrive. */
  mute: string[];
  /** Identities that ever had a key. */
  keyed: string[];
}

/** A PodDisruptionBudget; the one named after the swarm covers all seats but these, the other covers these. */
export interface ModelBudget {
  readonly budget: string;
  readonly held: readonly string[];
  /** Identities that it leaves out. */
  readonly learners?: readonly string[];
  /** Minimum ready pods that an eviction must leave. */
  readonly minAvailable: number;
}

/** Actions that the API server refuses until a person steps in: all of a kind, or those for one region's identities. */
export interface Refusal {
  readonly kind: Action["kind"];
  readonly region?: string;
}

export interface World {
  spec: number;
  generation: number;
  faults: number;
  changes: number;
  finalizer: boolean;
  deleting: boolean;
  /** Whether the swarm's object is deleted. */
  gone: boolean;
  /** Whether its namespace is being deleted. */
  terminating?: boolean;
  refusal?: Refusal | undefined;
  /** Whether the Secret with the wrapping key is gone: running processes go on, and no other starts. */
  keyMissing?: true;
  memory: PlannerState | undefined;
  services: string[];
  budgets: readonly ModelBudget[];
  regions: ModelRegion[];
  chain: ModelChain | undefined;
  lock: Omit<DisruptionLock, "version"> | undefined;
  /** Ids of members run elsewhere that do not vote now. */
  silent: string[];
  /** The checkpoint that was requested last. */
  checkpoint: CheckpointSummary | undefined;
}

export interface ModelChain {
  /** The genesis set as written. */
  genesis: ValidatorSet;
  current: ValidatorSet;
  pending: ValidatorSet | undefined;
  mempool: Transaction[];
  /** Ids of transactions refused in this epoch. */
  refused: string[];
  /** Keys that have left the set, sorted. */
  formerKeys: readonly string[];
  /** The former keys to which their seats may return, sorted: the one that each seat's last rotation replaced. */
  predecessors: readonly string[];
}

/**
 * Flaw of a release. `never starts`: its image does not exist. `differs`: it computes another state. `dies`: it crashes
 * as soon as it is a member. `dies late`: all pods crash at once when every seat has the release. `starves`: with
 * a second process of it the chain stands still, and the members say so.
 */
export type Flaw = "never starts" | "differs" | "crashes" | "stalls" | "dies" | "dies late" | "starves";

/** A spec, with the members that other sites bring to its genesis. Each is a site of its own name. */
export interface ModelSpec extends Desired {
  readonly members?: readonly Omit<SetMember, "managed">[];
}

/** A swarm to explore, with the specs that it may change between; the first is the start. */
export interface Scenario {
  readonly name: string;
  readonly specs: readonly ModelSpec[];
  /** Nodes per region. */
  readonly nodes: number;
  /** Whether the swarm or its namespace may be deleted, which counts as a change of the spec. */
  readonly deletes: boolean;
  /** Whether lasting refusals are among the faults. */
  readonly refuses?: boolean;
  /** Whether the loss of the wrapping key is among the faults. */
  readonly losesKey?: boolean;
  /** Whether the operator serves one namespace, and so may not list nodes. */
  readonly namespaced: boolean;
  /** Flaws of releases, by revision. */
  readonly releases?: Readonly<Record<string, Flaw>>;
  /** Measurements of pods that run a revision under trial. Absent: there are none. */
  readonly measured?: "as good" | "worse";
  /** Whether the specs have a destination for checkpoints. */
  readonly checkpoints?: boolean;
}

export function emptyWorld(scenario: Scenario): World {
  const regions = new Set(scenario.specs.flatMap((spec) => spec.regions.map(({ name }) => name)));
  return {
    spec: 0,
    generation: 1,
    faults: 0,
    changes: 0,
    finalizer: false,
    deleting: false,
    gone: false,
    memory: undefined,
    services: [],
    budgets: [],
    regions: [...regions].map((name) => ({
      name,
      nodes: Array.from({ length: scenario.nodes }, (_, i) => ({
        name: `${name}-n${i}`,
        state: "up",
        cordoned: false,
        drained: false,
        since: 0,
      })),
      pods: [],
      volumes: [],
      processes: [],
      mute: [],
      keyed: [],
    })),
    chain: undefined,
    lock: undefined,
    silent: [],
    checkpoint: undefined,
  };
}

/**
 * Copies a world for changes. Regions stay shared until `editRegion` copies one; the planner's own values are
 * immutable.
 */
export function copyWorld(world: World): World {
  const { chain } = world;
  return {
    ...world,
    regions: [...world.regions],
    chain: chain && { ...chain, mempool: [...chain.mempool], refused: [...chain.refused] },
  };
}

/** Copies the region at this index so that it can be changed, and returns it. */
export function editRegion(world: World, index: number): ModelRegion {
  const region = world.regions[index];
  if (!region) throw new Error(`no region ${index}`);
  const each = <T extends object>(list: readonly T[]): T[] => list.map((item) => ({ ...item }));
  const { name, nodes, pods, volumes, processes, mute, keyed } = region;
  const own: ModelRegion = {
    name,
    nodes: each(nodes),
    pods: each(pods),
    volumes: each(volumes),
    processes: each(processes),
    mute: [...mute],
    keyed: [...keyed],
  };
  world.regions[index] = own;
  return own;
}

export const keysFor = (key: string): PublicKeys => ({
  blsKey: key,
  peerKey: `peer ${key}`,
  proofOfPossession: `proof ${key}`,
  peerProof: `peer proof ${key}`,
});

/** Copies the identity's region so that it can be changed, and returns it. */
export function editRegionOf(world: World, identity: string): ModelRegion {
  return editRegion(
    world,
    world.regions.findIndex(({ name }) => identity.includes(`-${name}-`)),
  );
}

export const nodeOf = (region: ModelRegion, name: string) => region.nodes.find((node) => node.name === name);

/** The role of each region in all specs; only regions of equal roles can be exchanged. */
export function rolesOf({ specs }: Scenario): ReadonlyMap<string, string> {
  const names = new Set(specs.flatMap(({ regions }) => regions.map(({ name }) => name)));
  const role = (name: string) =>
    specs.map(({ regions, replicas, requiredRegions }) => {
      const at = regions.findIndex((region) => region.name === name);
      if (at < 0) return [];
      const seats = seatsOf(at, replicas, regions.length);
      return [regions[at]?.weight, regions[at]?.zones, seats, requiredRegions[name]];
    });
  return new Map([...names].map((name) => [name, JSON.stringify(role(name))]));
}

/** Quorum of the current set, computed independently of the planner. */
export function quorumOf(world: World, scenario: Scenario): number {
  const total = world.chain?.current.members.reduce((sum, { power }) => sum + power, 0) ?? 0;
  const model = scenario.specs[0]?.faultModel;
  return total - Math.floor((total - 1) / (model === "Crash" ? 2 : 3));
}

/**
 * Serializes a world so that worlds which differ only by exchanging equal regions give the same string: regions are
 * sorted by their content and the references to them, then renamed by position.
 */
export function canonicalForm(world: World, roles: ReadonlyMap<string, string>): string {
  const { regions, chain, memory, lock, ...rest } = world;
  const { seats = [], lost = [], rollout, failedRollout, epochAt: _, ...remembered } = memory ?? {};
  const { seats: pairs = [], caughtUp = [], unhealthy = [] } = rollout ?? {};
  // Time and message of a failed rollout influence no decision any more.
  const failed = failedRollout && [failedRollout.revision, failedRollout.reason];
  const global = JSON.stringify([
    rest,
    remembered,
    rollout && { ...rollout, seats: [], caughtUp: [], unhealthy: [], failure: rollout.failure?.reason },
    failed,
    lock,
    chain && [
      chain.mempool,
      chain.refused,
      governedFields(chain.current),
      chain.pending && governedFields(chain.pending),
    ],
  ]);
  const mentioned = [...global.matchAll(/r\d+/g)].map(([name]) => name);
  const signed = regions.map((region) => {
    const mark = `-${region.name}-`;
    const its = JSON.stringify([
      seats.filter(({ seat }) => seat.includes(mark)),
      lost.filter(({ identity }) => identity.includes(mark)),
      pairs.filter(({ seat }) => seat.includes(mark)),
      caughtUp.filter((identity) => identity.includes(mark)),
      unhealthy.filter(({ identity }) => identity.includes(mark)),
      chain && [chain.genesis, chain.current, chain.pending].map((set) => set && shareOf(set, region.name)),
      chain && [chain.formerKeys, chain.predecessors].map((keys) => keys.filter((key) => key.includes(mark))),
    ]).replaceAll(region.name, "*");
    const seen = mentioned.map((name) => (name === region.name ? "*" : "r")).join("");
    return { name: region.name, text: `${roles.get(region.name)} ${textOf(region)} ${its} ${seen}` };
  });
  signed.sort((a, b) => (a.text < b.text ? -1 : a.text > b.text ? 1 : 0));
  const names = new Map(signed.map(({ name }, i) => [name, `q${i}`]));
  return global.replaceAll(/r\d+/g, (name) => names.get(name) ?? name) + signed.map(({ text }) => text).join("\n");
}

const governedFields = ({ epoch, parameters, requiredRegions, protocol, sites }: ValidatorSet) => [
  sites?.[0]?.profile,
  epoch,
  parameters,
  requiredRegions,
  protocol,
];
const shareOf = ({ members, learners }: ValidatorSet, region: string) => [
  members
    .filter((member) => member.region === region)
    .map(({ id, power, zones, blsKey }) => [id, power, zones, blsKey]),
  learners.filter(({ id }) => id.includes(`-${region}-`)).map(({ peerKey }) => peerKey),
];

const texts = new WeakMap<ModelRegion, string>();
function textOf(region: ModelRegion): string {
  const known = texts.get(region);
  if (known !== undefined) return known;
  const text = JSON.stringify(region).replaceAll(region.name, "*");
  texts.set(region, text);
  return text;
}
