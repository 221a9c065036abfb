/** A faulty member sends something different to each of the others. They must detect it together. */
import assert from "node:assert";
import { createByzantinePort } from "../../../driver/testing/byzantine.ts";
import { splitEquivocator } from "../../strategies/split-equivocator.ts";
import { createHarness, type Harness, payInTurn } from "../harness.ts";
import type { Scenario } from "../violation.ts";

export const splitEquivocation: Scenario = {
  name: "split-equivocation",
  async run(seed) {
    const port = createByzantinePort(() => harness.swarm, 3, splitEquivocator);
    const harness: Harness = createHarness({ seed, faulty: [3], port });
    const { swarm } = harness;
    await swarm.startAll();
    await payInTurn(harness, 4, () => 50);
    assert(await swarm.world.until(() => port.attacks() > 0, 5_000), "the faulty member never equivocated");
    const found = () =>
      harness.correct.some((member) => swarm.nodes[member]?.events.some(({ kind }) => kind === "equivocation"));
    await harness.until(found, 3_000, "equivocation is detected", "no member has proof of the equivocation");
  },
};
