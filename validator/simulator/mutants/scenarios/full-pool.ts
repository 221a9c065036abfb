/** A bank asks for new keys without end while there is proof against a member. The proof still gets into a block. */
import assert from "node:assert";
import { buildKeyRotation, evidenceAgainst } from "../../../driver/testing/governance-transactions.ts";
import { createHarness } from "../harness.ts";
import { type Scenario, Violation } from "../violation.ts";

export const fullPool: Scenario = {
  name: "full-pool",
  async run(seed) {
    const harness = createHarness({ seed, parameters: { idleInterval: 50 } });
    const { swarm } = harness;
    await swarm.startAll();
    const { services } = swarm.driver(0);
    const evidence = evidenceAgainst(swarm, 3).bytes;
    for (let i = 0; i < 70; i++) await services.submitGovernance(buildKeyRotation(swarm, 0, i).bytes);
    const oneMore = await services.submitGovernance(buildKeyRotation(swarm, 0, 70).bytes);
    assert(oneMore.kind === "overloaded", "the bank has filled the pool");
    await services.submitGovernance(evidence);
    const from = services.status().executedHeight;
    await harness.until(() => services.status().executedHeight >= from + 4, 5_000, "liveness", "blocks are executed");
    // The chain takes no proof twice.
    if ((await services.submitGovernance(evidence)).kind !== "refused")
      throw new Violation("equivocation is detected", "four blocks have passed without the proof");
  },
};
