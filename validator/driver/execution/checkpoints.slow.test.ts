import { expect, test } from "vitest";
import { createSwarm, startSwarm } from "../testing/swarm.ts";
import { allMembers, allSettled, expectSameRoots } from "../testing/swarm-helpers.ts";

test("more payments than the volumes hold settle between two regular checkpoints", async () => {
  const swarm = createSwarm({ seed: 61, segmentBytes: 1 << 16 });
  for (const { disk } of swarm.nodes) disk.capacity = 2_500_000;
  await swarm.startAll();
  const remittance = "invoice ".repeat(6_000);
  for (let i = 1; i <= 70; i++) {
    const message = { id: `${i}`, private: remittance };
    swarm.submit(i % 4, swarm.message(message), swarm.privateOf(message));
    await swarm.until(() => allMembers.every((index) => swarm.settled(index) === i), 20_000);
  }
  for (const { events, store } of swarm.nodes) {
    expect(events.filter(({ kind }) => kind === "disk")).toEqual([]);
    expect(store!.lowestHeight).toBeGreaterThan(16);
    // Payments that the log has pruned can still be queried.
    expect(store!.history.missingBelow(store!.lowestHeight)).toBeLessThan(store!.lowestHeight - 1);
  }
  swarm.crash(0);
  await swarm.start(0);
  await expectSameRoots(swarm);
});

test("a payment that reached no leader while many blocks passed is still there after a restart", async () => {
  const parameters = { checkpointInterval: 5, idleInterval: 100 };
  const swarm = await startSwarm({ seed: 62, segmentBytes: 1 << 13, batchGrace: 8, parameters });
  const [mute, ...others] = swarm.nodes.map(({ name }) => name);
  // This member receives the others' messages, but its own are dropped.
  for (const other of others) swarm.network.link(mute!, other, { up: false });
  swarm.submit(0, swarm.message({ id: "a" }));
  await swarm.until(() => swarm.nodes[0]!.store!.lowestHeight > 60, 60_000);
  swarm.crash(0);
  swarm.network.heal();
  await swarm.start(0);
  await swarm.until(allSettled(swarm, 1), 20_000);
});
