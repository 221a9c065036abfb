/** Disks that lose durable bytes, or are restored from an old copy. */
import type { Swarm } from "../driver/testing/swarm.ts";
import type { SimDisk } from "./ports/sim-disk.ts";

/** `onFault` is called for each volume that was really changed. */
export function createDiskFaults(swarm: Swarm, log: (line: string) => void, onFault: (node: number) => void) {
  /** Copies of the disks from when each process last started. */
  const copies = new Map<number, SimDisk>();

  function copy(node: number): void {
    const { disk } = swarm.nodes[node] ?? {};
    if (disk) copies.set(node, disk.copy());
  }

  function restoreOldCopy(node: number): void {
    const [member, copy] = [swarm.nodes[node], copies.get(node)?.copy()];
    if (!member || !copy) return;
    copy.crash(swarm.world.random);
    member.disk = copy;
    onFault(node);
    log(`${node} has its volume of an earlier time`);
  }

  function flipBit(node: number): void {
    const disk = swarm.nodes[node]?.disk;
    const files = [...(disk?.files() ?? [])].filter(([, size]) => size > 0);
    const found = files[Math.floor(swarm.world.random() * files.length)];
    if (!disk || !found) return;
    const [path, size] = found;
    const offset = Math.floor(swarm.world.random() * size);
    disk.flip(path, offset, 1 << Math.floor(swarm.world.random() * 8));
    onFault(node);
    log(`${node} has a flipped bit in ${path} at ${offset}`);
  }

  return { copy, restoreOldCopy, flipBit };
}
