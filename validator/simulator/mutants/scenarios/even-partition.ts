/** The swarm splits into two halves, both under load. Neither may commit, and once reunited they must continue. */
import { createHarness } from "../harness.ts";
import type { Scenario } from "../violation.ts";

export const evenPartition: Scenario = {
  name: "even-partition",
  async run(seed) {
    const harness = createHarness({ seed });
    const { swarm } = harness;
    await swarm.startAll();
    await harness.runFor(1_000);
    const names = swarm.nodes.map(({ name }) => name);
    swarm.network.partition([names.slice(0, 2), names.slice(2)]);
    const ids = Array.from({ length: 10 }, (_, i) => `m${i}`);
    for (const [i, id] of ids.entries()) {
      harness.pay(id, i % 4);
      await harness.runFor(2_000 * swarm.world.random());
    }
    swarm.network.heal();
    await harness.settled(ids, 60_000, "liveness");
  },
};
