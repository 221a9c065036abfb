import { test } from "vitest";
import { type Swarm, startSwarm } from "./testing/swarm.ts";
import { expectSameRoots } from "./testing/swarm-helpers.ts";

const victim = 3;
/** Failures for each kind of file: more than the writes that it takes to replace one. */
const maxFailures = 8;

/**
 * Makes the victim's disk fail for a moment at the first write to each kind of file, then at the second write after
 * that, and so on: whatever is tried again fails one step later. Returns the number of failures by kind.
 */
function failStepByStep({ nodes, world }: Swarm, failure: "no-space" | "input-output"): ReadonlyMap<string, number> {
  const node = nodes[victim]!;
  const failures = new Map<string, number>();
  const passed = new Map<string, number>();
  node.disk.beforeWrite = (path) => {
    const kind = path.replaceAll(/\d+|\.tmp$/g, "");
    const [failed, good] = [failures.get(kind) ?? 0, passed.get(kind) ?? 0];
    if (!node.driver || node.disk.failing || failed === maxFailures) return;
    passed.set(kind, good < failed ? good + 1 : 0);
    if (good < failed) return;
    failures.set(kind, failed + 1);
    node.disk.failing = failure;
    world.schedule(50, () => {
      node.disk.failing = undefined;
    });
  };
  return failures;
}

test.each([
  { failure: "no-space", epochBlocks: 12, kind: "/volume/handovers/.handover" },
  { failure: "input-output", epochBlocks: 100_000, kind: "/volume/history/.down..blocks" },
] as const)(
  "a member returns by a checkpoint though its writes fail with $failure at every step, in epochs of $epochBlocks blocks",
  async ({ failure, epochBlocks, kind }) => {
    const parameters = { epochBlocks, checkpointInterval: 5, idleInterval: 500, maxTimeout: 2_000 };
    const swarm = await startSwarm({ seed: 61, parameters, segmentBytes: 1 << 13, trails: true });
    swarm.crash(victim);
    swarm.submit(0, swarm.message({ id: "missed" }));
    await swarm.until(() => [0, 1, 2].every((i) => swarm.nodes[i]!.store!.lowestHeight > 25), 120_000);
    await swarm.start(victim);

    const failures = failStepByStep(swarm, failure);
    const node = swarm.nodes[victim]!;
    const isBack = () => node.driver?.services.status().notReady === "" && failures.has(kind);
    await swarm.until(isBack, 600_000);
    node.disk.beforeWrite = undefined;
    await swarm.until(() => !node.disk.failing && swarm.settled(victim) === swarm.settled(0), 20_000);
    await expectSameRoots(swarm);
    swarm.crash(victim);
    await swarm.start(victim);
    await expectSameRoots(swarm);
  },
);
