/** All processes are killed when a client learns that its message is accepted. The message must still settle. */
import { createHarness } from "../harness.ts";
import type { Scenario } from "../violation.ts";

export const allKilled: Scenario = {
  name: "all-killed",
  async run(seed) {
    const harness = createHarness({ seed });
    const { swarm } = harness;
    const { random } = swarm.world;
    const everyone = [...swarm.nodes.keys()];
    for (let round = 0; round < 4; round++) {
      for (const node of swarm.nodes) node.syncDelay = 0;
      await swarm.startAll();
      await harness.runFor(1_000);
      for (const node of swarm.nodes) node.syncDelay = 5 + 40 * random();
      const sent = harness.pay(`m${round}`, round);
      await harness.until(() => sent.result?.kind === "accepted", 20_000, "liveness", "a message is accepted");
      if (random() < 0.5) await harness.runFor(10 * random());
      for (const i of everyone) swarm.crash(i);
    }
    for (const node of swarm.nodes) node.syncDelay = 0;
    await swarm.startAll();
    await harness.settled(["m0", "m1", "m2", "m3"], 60_000, "acknowledged is kept");
  },
};
