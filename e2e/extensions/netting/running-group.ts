/** The parts of a test file's netting swarm. They are set before its first scenario. */
import { beforeAll } from "vitest";
import { useNettingSwarm } from "./netting-swarm.ts";

export const [A, B, C] = [0, 1, 2] as const;

type Running = Awaited<ReturnType<ReturnType<typeof useNettingSwarm>>>;
export let swarm: Running["swarm"];
export let group: Running["group"];
export let agent: Running["agent"];
export let clients: Running["clients"];
export let replica: Running["replica"];

/** Call it once, at the top of a test file. */
export function useRunningGroup(...options: Parameters<typeof useNettingSwarm>): void {
  const shared = useNettingSwarm(...options);
  beforeAll(async () => {
    ({ swarm, group, agent, clients, replica } = await shared());
  });
}
