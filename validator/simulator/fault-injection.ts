/** Faults around honest processes during the hostile phase, drawn one after the other and described in a line. */
import type { HostileWorld } from "./world.ts";

interface FaultKind {
  readonly name: string;
  readonly weight: number;
  /** Applies the fault and returns its description; undefined if it is not possible now. */
  apply(world: HostileWorld): string | undefined;
}

const pick = <T>(world: HostileWorld, from: readonly T[]): T | undefined =>
  from[Math.floor(world.swarm.world.random() * from.length)];
const nodes = (world: HostileWorld) => [...world.swarm.nodes.keys()];
const up = (world: HostileWorld) => nodes(world).filter((node) => world.isUp(node));

function onNode(world: HostileWorld, act: (node: number) => string): string | undefined {
  const node = pick(world, up(world));
  return node === undefined ? undefined : act(node);
}

/** Draws a clock step in ms: up to `maxMs` ahead or back, and one time in four a day. */
function drawClockStep({ swarm: { world } }: HostileWorld, maxMs: number): number {
  const by = 2 * (world.random() - 0.5);
  return world.random() < 0.25 ? Math.sign(by) * 86_400_000 : Math.round(maxMs * by);
}

const faults: readonly FaultKind[] = [
  {
    name: "crash",
    weight: 5,
    apply(world) {
      // A corruptible disk's losses only show after a crash, so its node is preferred.
      const corruptible = world.corruptible.filter((node) => world.isUp(node) && world.swarm.world.random() < 0.5);
      const node = pick(world, corruptible.length > 0 ? corruptible : up(world));
      if (node === undefined) return undefined;
      world.crash(node);
      return `crash of ${node}`;
    },
  },
  {
    name: "kill",
    weight: 4,
    apply(world) {
      // A process whose disk fails is often restarted, so it is preferred.
      const failing = up(world).filter((node) => world.swarm.nodes[node]?.disk.failing);
      const node = pick(world, failing.length > 0 ? failing : up(world));
      if (node === undefined) return undefined;
      world.kill(node);
      return `the process of ${node} dies`;
    },
  },
  {
    name: "crash-after-send",
    weight: 5,
    apply: (world) =>
      onNode(world, (node) => {
        world.crashAfterSend(node);
        return `${node} will lose power after its next send`;
      }),
  },
  {
    name: "blackout",
    weight: 1,
    apply(world) {
      for (const node of up(world)) world.crash(node);
      return "blackout: everyone loses power";
    },
  },
  {
    name: "partition",
    weight: 3,
    apply(world) {
      const names = [...new Set(world.swarm.nodes.map(({ name }) => name))];
      const side = names.filter(() => world.swarm.world.random() < 0.5);
      world.swarm.network.partition([side, names.filter((name) => !side.includes(name))]);
      return `partition: ${side.length} of ${names.length} apart`;
    },
  },
  {
    name: "link",
    weight: 8,
    apply(world) {
      const { random } = world.swarm.world;
      const [from, to] = [pick(world, nodes(world)), pick(world, nodes(world))];
      const [a, b] = [world.swarm.nodes[from ?? 0]?.name, world.swarm.nodes[to ?? 0]?.name];
      if (!a || !b || a === b) return undefined;
      const quality = {
        up: random() < 0.7,
        loss: random() < 0.5 ? 0.4 * random() : 0,
        duplicate: 0.4 * random(),
        delay: [1, random() < 0.3 ? 400 * random() + 1 : 40 * random() + 1],
      } as const;
      // Only this direction changes.
      world.swarm.network.link(a, b, quality);
      return `link ${from} to ${to}: ${quality.up ? `up to ${quality.delay[1].toFixed(0)} ms, ${(100 * quality.loss).toFixed(0)} % lost` : "cut"}`;
    },
  },
  {
    name: "network-heals",
    weight: 4,
    apply(world) {
      world.swarm.network.heal();
      return "every link is good again";
    },
  },
  {
    name: "disk-fails",
    weight: 3,
    apply: (world) =>
      onNode(world, (node) => {
        const disk = world.swarm.nodes[node]?.disk;
        if (disk) disk.failing = world.swarm.world.random() < 0.5 ? "no-space" : "input-output";
        return `disk of ${node}: ${disk?.failing}`;
      }),
  },
  {
    name: "sync-fails",
    weight: 3,
    apply: (world) =>
      onNode(world, (node) => {
        const dies = world.swarm.world.random() < 0.5;
        // Nearly every sync is the log's, so other files are drawn on purpose.
        const folder = `/volume/${pick(world, ["", "log", "ids", "checkpoints", "history"])}`;
        const disk = world.swarm.nodes[node]?.disk;
        const fails = (path: string) => {
          if (path.startsWith(folder) && dies) world.kill(node);
          return path.startsWith(folder);
        };
        if (disk) disk.failsSync = fails;
        return `the next sync of ${node} in ${folder} fails and its pages are lost${dies ? ", and its process dies" : ""}`;
      }),
  },
  {
    name: "disks-work",
    weight: 3,
    apply(world) {
      for (const { disk } of world.swarm.nodes) disk.failing = undefined;
      return "every disk works again";
    },
  },
  {
    name: "clock-step",
    weight: 2,
    apply: (world) =>
      onNode(world, (node) => {
        const by = drawClockStep(world, 10_000);
        world.recorder.record({ kind: "clock-step", milliseconds: by });
        world.swarm.nodes[node]?.clock.stepWall(by);
        return `clock of ${node} steps by ${by} ms`;
      }),
  },
  {
    name: "time-service",
    weight: 1,
    apply(world) {
      const by = drawClockStep(world, 20_000);
      world.recorder.record({ kind: "clock-step", milliseconds: by });
      for (const { clock } of world.swarm.nodes) clock.stepWall(by);
      return `every clock steps by ${by} ms`;
    },
  },
];
const totalWeight = faults.reduce((sum, { weight }) => sum + weight, 0);

export function injectFault(world: HostileWorld): void {
  let rest = world.swarm.world.random() * totalWeight;
  for (const fault of faults) {
    rest -= fault.weight;
    if (rest >= 0) continue;
    const line = fault.apply(world);
    if (line !== undefined) world.log(line);
    return;
  }
}

/**
 * Makes a disk fail for up to 50 ms at one write in twenty. Faults between rounds seldom begin in the middle of work
 * with several writes, such as taking a checkpoint.
 */
export function makeDiskFlaky(world: HostileWorld): void {
  const { random, schedule } = world.swarm.world;
  const node = world.newcomer ?? pick(world, nodes(world)) ?? 0;
  const disk = world.swarm.nodes[node]?.disk;
  if (!disk) return;
  disk.beforeWrite = () => {
    if (disk.failing || random() >= 0.05) return;
    disk.failing = random() < 0.5 ? "no-space" : "input-output";
    schedule(50 * random(), () => {
      disk.failing = undefined;
    });
  };
  world.log(`disk of ${node} fails now and then`);
}

/** Ends all faults of this file and an overload, and corrects the clocks. */
export async function healAll(world: HostileWorld): Promise<void> {
  world.swarm.network.heal();
  world.swarm.host.limit(undefined);
  world.cancelPendingCrashes();
  for (const node of world.swarm.nodes) {
    node.disk.failing = undefined;
    node.disk.failsSync = undefined;
    node.disk.beforeWrite = undefined;
    node.syncDelay = 0;
    node.clock.resetWall();
  }
  for (const node of nodes(world)) await world.start(node);
}
