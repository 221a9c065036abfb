/** Makes a chain produce blocks, which it does not while nobody pays. */
import assert from "node:assert/strict";
import type { Swarm } from "../swarm/swarm.ts";
import { eventually } from "../wait.ts";

/** Keeps an idle chain from resting for some seconds, if any validator answers. */
export function requestBlocks({ view }: Pick<Swarm, "view">): void {
  for (const { settlement } of view.links) settlement.requestBlocks({}, { timeoutMs: 1_000 }).catch(() => {});
}

/** Resolves when some seat has finalized this many more blocks, which an idle chain is asked for. `ms` is against hangs. */
export async function waitForBlocks(swarm: Swarm, count: number, ms?: number): Promise<void> {
  const { state } = swarm.view;
  using _ = setInterval(requestBlocks, 1_000, swarm);
  const height = () => Math.max(...state.seats().map(({ status }) => status?.finalizedHeight ?? 0));
  const wanted = height() + count;
  await eventually(() => assert(height() >= wanted, `the chain stands at block ${height()}`), ms);
}
