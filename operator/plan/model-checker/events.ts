/** Events of a world that happen without the operator: progress, faults, and changes of the spec. */

import type { CanaryTrial } from "../observed-state-types.ts";
import type { GreenRollout } from "../rollout-state.ts";
import { execute, isForbidden, keysAfter } from "./apply-actions-to-model.ts";
import { mayEvict } from "./disruption-budgets.ts";
import { describeRefusal, namespaceDeletions, possibleRefusals, withNamespaceDeleted } from "./refusals.ts";
import { externalVoters, isStarved, votingPower } from "./voting.ts";
import {
  copyWorld,
  editRegion,
  keysFor,
  type ModelPod,
  type ModelRegion,
  type ModelVolume,
  missingClass,
  nodeOf,
  now,
  quorumOf,
  type Scenario,
  tick,
  type World,
} from "./world.ts";

export interface Event {
  readonly label: string;
  readonly kind: "progress" | "heal" | "time" | "fault" | "change";
  readonly next: World;
  /** A rule that the event itself broke. */
  readonly breach: string | undefined;
}

export interface Bounds {
  /** Maximum faults on one path. */
  readonly faults: number;
  /** Maximum spec changes on one path. */
  readonly changes: number;
}

/** Lists every event that is possible in a world, in a fixed order. */
export function possibleEvents(world: World, scenario: Scenario, bounds: Bounds): readonly Event[] {
  if (world.gone) return [];
  return [
    ...progressEvents(world, scenario),
    ...healEvents(world),
    ...timeEvents(world),
    ...(world.faults < bounds.faults ? faultEvents(world) : []),
    ...(scenario.refuses ? refusalEvents(world, bounds) : []),
    ...(scenario.losesKey ? keyLossEvents(world, bounds) : []),
    // Before Kubernetes 1.33 a namespace does not wait for its pods.
    ...(hasPods(world) ? namespaceEvents(world) : []),
    ...(world.changes < bounds.changes ? specChangeEvents(world, scenario) : []),
  ];
}

type Change = (world: World) => void;

function event(world: World, kind: Event["kind"], label: string, change: Change): Event {
  const next = copyWorld(world);
  change(next);
  if (kind === "fault") next.faults += 1;
  return { label, kind, next, breach: undefined };
}

/** Progress that cluster, processes and chain make by themselves. */
export function progressEvents(world: World, scenario: Scenario): readonly Event[] {
  const found: Event[] = [];
  const add = (label: string, change: Change) => found.push(event(world, "progress", label, change));
  found.push(...crashEvents(world, scenario));
  if (world.checkpoint?.state === "pending")
    add(`${world.checkpoint.name} is saved`, (next) => {
      if (next.checkpoint) next.checkpoint = { ...next.checkpoint, state: "saved" };
    });
  for (const [r, region] of world.regions.entries()) {
    for (const [i, pod] of region.pods.entries()) {
      const isScheduled = pod.state === "unscheduled" && freeNode(region) && !isUnbound(region, pod.name);
      if (!pod.deleting && (isScheduled || mayUnlock(world, region, pod))) {
        const next = copyWorld(world);
        const breach = startPod(next, editRegion(next, r), i, scenario);
        found.push({ label: `${pod.name} starts`, kind: "progress", next, breach });
      }
      const node = nodeOf(region, pod.node);
      if (pod.state !== "running" || node?.state !== "up") continue;
      if (pod.deleting) add(`${pod.name} ended`, (next) => endPod(editRegion(next, r), i));
      else if (node.drained && mayEvict(world, region, pod))
        add(`${pod.name} is evicted`, (next) => Object.assign(editRegion(next, r).pods[i] ?? {}, { deleting: true }));
    }
    for (const [i, volume] of region.volumes.entries())
      if (mayFollow(world, region, volume))
        add(`${volume.name} catches up`, (next) => {
          Object.assign(editRegion(next, r).volumes[i] ?? {}, { synced: true });
        });
    for (const { name, deleting } of region.volumes)
      if (deleting && region.pods.every((pod) => pod.name !== name))
        add(`volume ${name} is gone`, (next) => dropVolume(editRegion(next, r), name));
  }
  return [...found, ...chainProgress(world, scenario), ...(hasPods(world) ? [] : namespaceEvents(world))];
}

const hasPods = ({ regions }: World) => regions.some(({ pods }) => pods.length > 0);

const namespaceEvents = (world: World): readonly Event[] =>
  namespaceDeletions(world).map(([label, change]) => event(world, "progress", label, change));

/** A refusal begins or ends. It does not count as a fault, so that it meets each of those. */
function refusalEvents(world: World, { faults }: Bounds): readonly Event[] {
  if (world.refusal) return [event(world, "heal", "the refusal ends", (next) => delete next.refusal)];
  if (faults === 0) return [];
  return possibleRefusals(world).map((refusal) => {
    return { label: describeRefusal(refusal), kind: "fault", next: { ...world, refusal }, breach: undefined };
  });
}

/** Like a refusal, the loss of the wrapping key does not count as a fault. */
function keyLossEvents(world: World, { faults }: Bounds): readonly Event[] {
  if (world.keyMissing || faults === 0) return [];
  return [
    { label: "the wrapping key is lost", kind: "fault", next: { ...world, keyMissing: true }, breach: undefined },
  ];
}

/** Whether the kubelet's next start of a locked pod's container succeeds. */
const mayUnlock = ({ keyMissing }: World, region: ModelRegion, { locked, state, node }: ModelPod) =>
  locked && !keyMissing && state === "running" && nodeOf(region, node)?.state === "up";

/** Running pods whose release has a flaw, by region and position. */
function flawedPods({ regions, chain }: World, { releases = {} }: Scenario) {
  return regions.flatMap((region, r) =>
    region.pods.flatMap((pod, i) => {
      const flaw = releases[pod.revision];
      if (!flaw || pod.state !== "running" || pod.crashed) return [];
      const key = region.volumes.find(({ name }) => name === pod.name)?.key;
      const member = key !== undefined && chain?.current.members.some(({ blsKey }) => blsKey === key) === true;
      return [{ r, i, name: pod.name, flaw, member }];
    }),
  );
}

const crash = (world: World, r: number, i: number) =>
  Object.assign(editRegion(world, r).pods[i] ?? {}, { healthy: false, crashed: true });

/** Crashes that the flaws of releases cause. */
function crashEvents(world: World, scenario: Scenario): readonly Event[] {
  const found = flawedPods(world, scenario);
  const late = found.filter(({ flaw, member }) => flaw === "dies late" && member);
  const ends = (list: typeof found) => (next: World) => {
    for (const { r, i } of list) crash(next, r, i);
  };
  const members = world.chain?.current.members.length ?? 0;
  return [
    ...found
      .filter(({ flaw, member }) => flaw === "crashes" || (flaw === "dies" && member))
      .map((each) => event(world, "progress", `${each.name} ends by itself`, ends([each]))),
    ...(late.length > 0 && late.length === members ? [event(world, "progress", "all greens end", ends(late))] : []),
  ];
}

/** Whether the identity can catch up now: it runs, has its genesis, and is admitted, but has not caught up yet. */
function mayFollow({ chain }: World, region: ModelRegion, { name, genesis, synced, key }: ModelVolume): boolean {
  if (!chain || !genesis || synced) return false;
  const { members, learners } = chain.current;
  const known =
    learners.some(({ peerKey }) => peerKey === keysFor(key).peerKey) || members.some(({ blsKey }) => blsKey === key);
  const process = region.processes.find(({ identity }) => identity === name);
  const pod = region.pods.find(({ uid }) => uid === process?.podUid);
  return known && pod?.healthy === true && nodeOf(region, pod.node)?.state !== "cut";
}

const isUnbound = ({ volumes }: ModelRegion, identity: string) =>
  volumes.some(({ name, storageClass }) => name === identity && storageClass === missingClass);

const freeNode = (region: ModelRegion) =>
  region.nodes
    .filter(({ state, cordoned, drained }) => state === "up" && !cordoned && !drained)
    .toSorted((a, b) => load(region, a.name) - load(region, b.name))[0];
const load = (region: ModelRegion, node: string) => region.pods.filter((pod) => pod.node === node).length;

function startPod(world: World, region: ModelRegion, index: number, { releases }: Scenario): string | undefined {
  const pod = region.pods[index];
  const node = pod?.locked ? nodeOf(region, pod.node) : freeNode(region);
  const volume = region.volumes.find(({ name }) => name === pod?.name);
  if (!pod || !node) return undefined;
  if (pod.locked) pod.healthy = true;
  delete pod.locked;
  pod.node = node.name;
  pod.state = "running";
  pod.started = volume !== undefined && releases?.[pod.revision] !== "never starts";
  if (!volume || !pod.started) {
    // The pod is never ready: its volume went before it could start, or its image does not exist.
    pod.healthy = false;
    return undefined;
  }
  if (world.keyMissing) {
    Object.assign(pod, { healthy: false, locked: true });
    return undefined;
  }
  let breach: string | undefined;
  if (volume.key === "") {
    if (region.keyed.includes(pod.name)) breach = `a second key was made under the name ${pod.name}`;
    volume.key = `key ${pod.name}`;
    region.keyed = [...region.keyed, pod.name].sort();
  }
  const other = region.processes.find(({ key }) => key === volume.key);
  if (other && mayMatter(world, volume.key)) breach = `${pod.name} runs twice, on ${other.node} and ${node.name}`;
  region.processes.push({ identity: pod.name, seat: pod.seat, key: volume.key, node: node.name, podUid: pod.uid });
  region.processes.sort((a, b) => (a.identity < b.identity ? -1 : 1));
  return breach;
}

const mayMatter = (world: World, key: string) => key !== "" && (world.chain === undefined || !world.deleting);

function endPod(region: ModelRegion, index: number): void {
  const pod = region.pods[index];
  if (!pod) return;
  pod.state = "ended";
  region.processes = region.processes.filter(({ podUid }) => podUid !== pod.uid);
}

function dropVolume(region: ModelRegion, name: string): void {
  region.volumes = region.volumes.filter((volume) => volume.name !== name);
}

function chainProgress(world: World, scenario: Scenario): readonly Event[] {
  const { chain } = world;
  if (!chain || votingPower(world, false) < quorumOf(world, scenario) || isStarved(world, scenario)) return [];
  if (chain.pending)
    return [
      event(world, "progress", `epoch ${chain.pending.epoch} begins`, (begun) => {
        const { chain: next } = begun;
        if (!next?.pending) return;
        next.current = next.pending;
        next.pending = undefined;
        next.refused = [];
        for (const { r, i, flaw, member } of flawedPods(begun, scenario))
          if (flaw === "dies" && member) crash(begun, r, i);
      }),
    ];
  const set = execute(chain);
  if (chain.mempool.length === 0) return epochEnds(world);
  return [
    event(world, "progress", `the chain takes up ${chain.mempool[0]?.id}`, ({ chain: next }) => {
      const transaction = next?.mempool.shift();
      if (!next || !transaction || !set) return;
      if (isForbidden(chain, set)) next.refused.push(transaction.id);
      else Object.assign(next, keysAfter(chain, set), { pending: set });
    }),
  ];
}

/**
 * An epoch ends after a fixed number of blocks, whatever is asked of the chain. The model lets it end only while a
 * refusal waits for that.
 */
function epochEnds(world: World): readonly Event[] {
  if (world.memory?.refused?.epoch !== world.chain?.current.epoch) return [];
  return [event(world, "progress", "the epoch ends", closeEpoch)];
}

function closeEpoch({ chain }: World): void {
  if (chain) chain.pending = { ...chain.current, epoch: chain.current.epoch + 1 };
}

/** Ends of temporary faults. */
export function healEvents(world: World): readonly Event[] {
  const found: Event[] = [];
  const add = (label: string, change: Change) => found.push(event(world, "heal", label, change));
  for (const [r, region] of world.regions.entries()) {
    for (const [i, { name, state, cordoned, drained }] of region.nodes.entries()) {
      const set = (change: object) => (next: World) => Object.assign(editRegion(next, r).nodes[i] ?? {}, change);
      if (state === "cut") add(`node ${name} is back`, set({ state: "up", since: 0 }));
      if (state === "hidden") add(`${name} is seen again`, set({ state: "up", since: 0 }));
      if (cordoned || drained) add(`node ${name} is uncordoned`, set({ cordoned: false, drained: false }));
    }
    for (const [i, pod] of region.pods.entries()) {
      const isUnready = pod.state === "running" && (!pod.healthy || pod.wedged) && !pod.crashed;
      if (isUnready && region.processes.some(({ podUid }) => podUid === pod.uid))
        add(`${pod.name} is ready again`, (next) =>
          Object.assign(editRegion(next, r).pods[i] ?? {}, { healthy: true, wedged: false }),
        );
    }
    if (region.mute.length > 0)
      add(`${region.name} reports again`, (next) => Object.assign(editRegion(next, r), { mute: [] }));
  }
  if (world.keyMissing) add("the wrapping key is back", (next) => delete next.keyMissing);
  if (world.silent.length > 0) add("all institutions vote again", (next) => Object.assign(next, { silent: [] }));
  return found;
}

/** Lets time pass: every recent moment becomes an old one. */
export function timeEvents(world: World): readonly Event[] {
  let recent = false;
  const age = (at: number) => {
    recent ||= at === now;
    return at === now ? now - tick : at;
  };
  const { memory, lock } = world;
  const next: World = {
    ...world,
    memory: memory && {
      ...memory,
      lost: memory.lost.map((each) => ({ ...each, since: age(each.since) })),
      refused: memory.refused && { ...memory.refused, at: age(memory.refused.at) },
      ...(memory.canary ? { canary: ageTrial(memory.canary, age) } : {}),
      ...(memory.rollout ? { rollout: ageRollout(memory.rollout, age) } : {}),
    },
    lock: lock && {
      ...lock,
      acquiredAt: age(lock.acquiredAt),
      submittedAt: lock.submittedAt === undefined ? undefined : age(lock.submittedAt),
    },
    regions: world.regions.map((region) =>
      region.nodes.some(({ since }) => since === now)
        ? { ...region, nodes: region.nodes.map((node) => ({ ...node, since: age(node.since) })) }
        : region,
    ),
  };
  return recent ? [{ label: "time passes", kind: "time", next, breach: undefined }] : [];
}

function ageRollout(rollout: GreenRollout, age: (at: number) => number): GreenRollout {
  const { since, startedAt, idleSince, heldSince, stalledSince, withdrawn, unhealthy, step } = rollout;
  return {
    ...rollout,
    since: age(since),
    startedAt: age(startedAt),
    ...(idleSince === undefined ? {} : { idleSince: age(idleSince) }),
    ...(heldSince === undefined ? {} : { heldSince: age(heldSince) }),
    ...(stalledSince === undefined ? {} : { stalledSince: age(stalledSince) }),
    ...(withdrawn && { withdrawn: { ...withdrawn, at: age(withdrawn.at) } }),
    step: step && { ...step, since: age(step.since) },
    unhealthy: unhealthy.map((each) => ({ ...each, since: age(each.since) })),
  };
}

function ageTrial(trial: CanaryTrial, age: (at: number) => number): CanaryTrial {
  // A trial that has ended waits for nothing, so its times stay.
  if (trial.outcome) return trial;
  const { chosenAt, since } = trial;
  // New samples come with time. After an interruption they count from a later moment on.
  const countedUntil = trial.countedUntil >= now ? trial.countedUntil - now + age(now) : trial.countedUntil;
  return { ...trial, chosenAt: age(chosenAt), since: since && age(since), countedUntil };
}

const emptied = {
  cordoned: { cordoned: true, drained: false },
  drained: { cordoned: true, drained: true },
  "scaled away": { cordoned: false, drained: true },
} as const;

/** Every fault that can strike this world next. */
export function faultEvents(world: World): readonly Event[] {
  const found: Event[] = [];
  const add = (label: string, change: Change) => found.push(event(world, "fault", label, change));
  for (const [r, region] of world.regions.entries()) {
    const its = (next: World) => editRegion(next, r);
    for (const [i, pod] of region.pods.entries()) {
      if (pod.state !== "running" || nodeOf(region, pod.node)?.state !== "up") continue;
      if (pod.healthy)
        add(`${pod.name} is unready`, (next) =>
          Object.assign(its(next).pods[i] ?? {}, { healthy: false, wedged: false }),
        );
      if (pod.healthy && !pod.wedged)
        add(`${pod.name} is wedged`, (next) => Object.assign(its(next).pods[i] ?? {}, { wedged: true }));
      add(`${pod.name} dies`, (next) => endPod(its(next), i));
      if (!pod.deleting)
        add(`${pod.name} is force-deleted`, (next) => Object.assign(its(next).pods[i] ?? {}, { deleting: true }));
      if (!region.mute.includes(pod.name)) add(`${pod.name} does not report`, (next) => its(next).mute.push(pod.name));
    }
    for (const [i, node] of region.nodes.entries()) {
      if (node.state !== "up" || load(region, node.name) === 0) continue;
      for (const state of ["cut", "hidden", "dead"] as const)
        add(`node ${node.name} is ${state}`, (next) => {
          const own = its(next);
          Object.assign(own.nodes[i] ?? {}, { state, since: now });
          if (state === "dead") own.processes = own.processes.filter((process) => process.node !== node.name);
        });
      if (node.cordoned || node.drained) continue;
      for (const [how, marks] of Object.entries(emptied))
        add(`node ${node.name} is ${how}`, (next) => Object.assign(its(next).nodes[i] ?? {}, marks));
    }
    for (const [i, { name, deleting, verdict, key }] of region.volumes.entries()) {
      if (deleting) continue;
      add(`volume ${name} is lost`, (next) => dropVolume(its(next), name));
      if (verdict !== "good" || region.processes.every((process) => process.key !== key)) continue;
      for (const worse of ["quarantined", "retired"] as const)
        add(`${name} says that it is ${worse}`, (next) =>
          Object.assign(its(next).volumes[i] ?? {}, { verdict: worse }),
        );
    }
  }
  for (const { id } of externalVoters(world))
    add(`${id} is silent`, (next) => Object.assign(next, { silent: [...next.silent, id] }));
  const { chain } = world;
  const [transaction] = chain?.mempool ?? [];
  if (transaction) {
    add(`${transaction.id} is dropped`, (next) => next.chain?.mempool.shift());
    add(`${transaction.id} is refused`, (next) => {
      next.chain?.mempool.shift();
      if (transaction.epoch === chain?.current.epoch) next.chain?.refused.push(transaction.id);
    });
    if (!chain?.pending) add("the epoch ends without it", closeEpoch);
  }
  return found;
}

function specChangeEvents(world: World, scenario: Scenario): readonly Event[] {
  if (world.deleting || world.terminating) return [];
  const found = scenario.specs.flatMap((_, spec) =>
    spec === world.spec
      ? []
      : [
          event(world, "change", `spec ${spec}`, (next) => {
            Object.assign(next, { spec, changes: next.changes + 1, generation: next.generation + 1 });
          }),
        ],
  );
  const deleted = event(world, "change", "the swarm is deleted", (next) => {
    Object.assign(next, { deleting: true, changes: next.changes + 1 });
  });
  if (!scenario.deletes) return found;
  const terminated = event(withNamespaceDeleted(world), "change", "the namespace is deleted", (next) => {
    next.changes += 1;
  });
  return [...found, deleted, terminated];
}

/** Power of members that cannot vote again while nodes stay as they are: volume gone, node down, or no node to start on. */
export function lostPower(world: World): number {
  const { chain } = world;
  if (!chain) return 0;
  const able = world.regions.flatMap((region) =>
    region.volumes
      .filter((volume) => !volume.deleting && volume.verdict === "good" && mayRun(region, volume))
      .map(({ key }) => key),
  );
  return chain.current.members
    .filter(({ blsKey, managed }) => managed && !able.includes(blsKey))
    .reduce((sum, { power }) => sum + power, 0);
}

function mayRun(region: ModelRegion, { name }: ModelVolume): boolean {
  const pod = region.pods.find((each) => each.name === name);
  const node = pod && nodeOf(region, pod.node);
  if (node && pod?.state === "running") return node.state === "up" || node.state === "hidden";
  return freeNode(region) !== undefined;
}
