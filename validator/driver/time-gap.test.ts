/** A wrong date on all machines does not become the chain's, and a right one needs a quorum's confirmation. */
import { expect, test } from "vitest";
import { createSwarm, type SwarmOptions } from "./testing/swarm.ts";
import { allMembers, submitAndAwait, submitUntilSettled } from "./testing/swarm-helpers.ts";

const day = 86_400_000;

async function start(options: Partial<SwarmOptions> = {}, firstDay = 0) {
  const offsets = allMembers.map(() => firstDay * day);
  const swarm = createSwarm({ seed: 1, clock: (node) => ({ offset: offsets[node]! }), ...options });
  await swarm.startAll();
  await swarm.world.runFor(2_000);
  const wall = (node: number) => swarm.nodes[node]!.clock.now().wall;
  return {
    swarm,
    chainDay: (node = 0) => Math.round((swarm.status(node).blockTime - swarm.chain.genesis.time) / day),
    async restartOnDay(days: number, nodes: readonly number[] = allMembers) {
      for (const node of nodes) {
        swarm.crash(node);
        offsets[node] = days * day;
      }
      for (const node of nodes) await swarm.start(node);
      await swarm.world.runFor(5_000);
    },
    async confirm(...nodes: number[]) {
      for (const node of nodes) expect(swarm.driver(node).services.confirmDate(wall(node))).toBe("");
      await swarm.world.runFor(6_000);
    },
  };
}

test("validators that all start a year ahead wait, and pay again once their clocks are corrected", async () => {
  const { swarm, chainDay, restartOnDay } = await start();
  await restartOnDay(365);
  const { view, notReady } = swarm.status(0);
  expect(notReady).toMatch(/2027-01-01.*2026-01-01.*swarm chain confirm-date/);
  expect(await submitAndAwait(swarm, 0, "during")).toMatchObject({ kind: "not-ready" });
  expect(swarm.driver(0).services.confirmDate(swarm.chain.genesis.time)).toContain("clock shows 2027-01-01");
  await swarm.world.runFor(20_000);
  expect([chainDay(), swarm.status(0).view]).toEqual([0, view]);
  await restartOnDay(0);
  await submitUntilSettled(swarm, 0, "after");
});

test("a quorum's confirmations carry every member across one gap, and across no later one", async () => {
  const { swarm, chainDay, restartOnDay, confirm } = await start();
  await restartOnDay(31);
  await confirm(0, 1);
  expect([chainDay(), swarm.status(0).dateProblem]).toEqual([0, "confirmed"]);
  await confirm(2);
  await swarm.until(() => swarm.status(3).notReady === "", 20_000);
  expect(chainDay(3)).toBe(31);
  swarm.world.suspend(31 * day);
  await swarm.world.runFor(5_000);
  expect([chainDay(), swarm.status(0).dateProblem]).toEqual([31, "unconfirmed"]);
});

test("the governed bound applies to the first block too", async () => {
  const { swarm, chainDay, confirm } = await start({ parameters: { maxTimeGap: 2 } }, 3);
  expect(swarm.status(0).finalizedHeight).toBe(0);
  await confirm(0, 1, 2);
  expect(chainDay()).toBe(3);
});

test("shorter outages need nothing, also of a member that missed several", async () => {
  const { swarm, chainDay, restartOnDay } = await start();
  swarm.crash(3);
  for (const days of [29, 58]) await restartOnDay(days, [0, 1, 2]);
  await restartOnDay(58, [3]);
  expect([chainDay(3), swarm.status(3).notReady]).toEqual([58, ""]);
});

test("a chain that is ahead of its clocks is not ready", async () => {
  const { swarm, restartOnDay } = await start();
  for (const days of [1, 0]) await restartOnDay(days);
  expect(swarm.status(0)).toMatchObject({ dateProblem: "ahead", notReady: expect.stringContaining("2026-01-02") });
});

test("a needed member whose clock alone is a year ahead votes for the others' time", async () => {
  // The genesis document fixes the order of leaders. Others take minutes (docs/reference/known-limits.md).
  const { swarm, chainDay, restartOnDay } = await start({ regions: ["r4", "r4", "r4", "r4"] });
  await restartOnDay(365, [2]);
  swarm.crash(3);
  await submitUntilSettled(swarm, 0, "after");
  expect(chainDay()).toBe(0);
});
