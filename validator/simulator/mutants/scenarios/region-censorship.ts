/** A faulty member sends finalizations without one region's signature first. The region must stay required. */
import assert from "node:assert";
import { createByzantinePort } from "../../../driver/testing/byzantine.ts";
import { regionErasing } from "../../strategies/region-erasing.ts";
import { createHarness, type Harness, payInTurn } from "../harness.ts";
import { type Scenario, Violation } from "../violation.ts";

export const regionCensorship: Scenario = {
  name: "region-censorship",
  async run(seed) {
    const parameters = { suspectAfter: 200, idleInterval: 50 };
    const port = createByzantinePort(() => harness.swarm, 3, regionErasing);
    const harness: Harness = createHarness({ seed, faulty: [3], parameters, port });
    await harness.swarm.startAll();
    await payInTurn(harness, 10, () => 100);
    for (const member of harness.correct)
      if (harness.swarm.nodes[member]?.events.some((event) => event.kind === "region-mode" && event.degraded))
        throw new Violation("late votes cover", `member ${member}: a region that signs was degraded`);
    assert(
      port.attacks() >= harness.swarm.genesisConfig.parameters.suspectBlocks,
      "too few finalizations were censored",
    );
  },
};
