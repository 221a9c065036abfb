/** Starts and ends the processes of a world's nodes. */
import { isDiskFailure } from "../driver/testing/swarm.ts";
import { createDiskFaults } from "./disk-faults.ts";
import type { Wiring } from "./node-wiring.ts";

export interface Processes {
  isUp(node: number): boolean;
  /** Starts a process that is down. It stays down if its volume cannot be opened now. */
  start(node: number): Promise<void>;
  /** Cuts the node's power. Does nothing if it is down. */
  crash(node: number): void;
  /** Kills the node's process. Its disk keeps what was written, synced or not. Does nothing if it is down. */
  kill(node: number): void;
  /** Cuts the node's power right after it next sends a message. */
  crashAfterSend(node: number): void;
  /** Ends a member's processes for good. */
  lose(node: number): void;
}

export interface ProcessesOptions extends Omit<Wiring, "monitor" | "crash"> {
  readonly correct: readonly number[];
  /** Nodes that never start again. */
  readonly lost: Set<number>;
}

export function createProcesses(options: ProcessesOptions): Processes {
  const { swarm, recorder, correct, attackers, pendingCrashes, lost, seatOf, log, reportViolation } = options;
  const { faulty } = options.scenario;
  const isUp = (node: number): boolean => swarm.nodes[node]?.driver !== undefined;
  const diskFaults = createDiskFaults(swarm, log, (node) => attackers.add(node));

  async function start(node: number): Promise<void> {
    if (isUp(node) || lost.has(node)) return;
    if (correct.includes(node)) recorder.record({ kind: "started", node });
    try {
      await swarm.start(node);
      if (faulty.get(seatOf(node))?.restores) diskFaults.copy(node);
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      log(`${node} cannot start: ${reason}`);
      if (correct.includes(node) && !isDiskFailure(error)) reportViolation("volume", `${node} cannot start: ${reason}`);
    }
  }

  function kill(node: number): void {
    if (!isUp(node)) return;
    pendingCrashes.delete(node);
    swarm.kill(node);
  }

  function crash(node: number): void {
    if (!isUp(node)) return;
    kill(node);
    swarm.nodes[node]?.disk.crash(swarm.world.random);
    log(`${node} loses power`);
    const { rots, restores } = faulty.get(seatOf(node)) ?? {};
    if (rots && swarm.world.random() < 0.6) diskFaults.flipBit(node);
    if (restores && swarm.world.random() < 0.6) diskFaults.restoreOldCopy(node);
  }

  function lose(member: number): void {
    for (const node of swarm.nodes.keys().filter((each) => seatOf(each) === member)) {
      lost.add(node);
      swarm.kill(node);
    }
  }

  return { isUp, start, kill, crash, lose, crashAfterSend: (node) => pendingCrashes.add(node) };
}
