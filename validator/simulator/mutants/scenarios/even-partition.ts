/** The swarm splits into two halves, both under load. Neither may commit, and once reunited they must continue. */
import assert from "node:assert";
import { createHarness, payInTurn } from "../harness.ts";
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
    const ids = await payInTurn(harness, 10, () => 2_000 * swarm.world.random());
    assert(
      harness.correct.every((member) => swarm.settled(member) === 0),
      "the partition stopped no payment",
    );
    swarm.network.heal();
    await harness.settled(ids, 60_000, "liveness");
  },
};
