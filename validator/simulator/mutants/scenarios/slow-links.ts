/** Links are slower than the timeouts, in changing places, so that some members nullify views that others notarize. */
import { createHarness } from "../harness.ts";
import type { Scenario } from "../violation.ts";

export const slowLinks: Scenario = {
  name: "slow-links",
  async run(seed) {
    const harness = createHarness({ seed });
    const { swarm } = harness;
    const { random } = swarm.world;
    await swarm.startAll();
    const ids = Array.from({ length: 30 }, (_, i) => `m${i}`);
    for (const [i, id] of ids.entries()) {
      harness.pay(id, i % 4);
      const slow = Math.floor(random() * 4);
      for (const from of swarm.nodes) {
        const to = swarm.nodes[slow];
        if (to && from !== to) swarm.network.link(from.name, to.name, { delay: [1, random() < 0.5 ? 3 : 900] });
      }
      await harness.runFor(600 * random());
    }
    swarm.network.heal();
    await harness.settled(ids, 60_000, "liveness");
  },
};
