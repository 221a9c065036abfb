/** A time service that all members use ran ahead and is corrected, so the chain's time is ahead of every clock. */
import { createHarness } from "../harness.ts";
import type { Scenario } from "../violation.ts";

export const clockCorrection: Scenario = {
  name: "clock-correction",
  async run(seed) {
    const harness = createHarness({ seed });
    const { swarm } = harness;
    await swarm.startAll();
    for (const by of [20_000, -20_000]) {
      for (const node of swarm.nodes) node.clock.stepWall(by);
      const heights = () => harness.correct.map((member) => swarm.status(member).finalizedHeight);
      const before = Math.max(...heights());
      const goesOn = () => heights().every((height) => height > before + 1);
      await harness.until(goesOn, 8_000, "liveness", `blocks come after all clocks moved by ${by} ms`);
    }
  },
};
