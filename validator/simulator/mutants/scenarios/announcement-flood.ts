/**
 * While no block comes, a member announces more batches than it may push. The others fetch no more of them than its
 * quota allows, and payments go on afterwards.
 */
import assert from "node:assert";
import { createBatchInjector, storedBytes } from "../../../driver/testing/batch-injector.ts";
import { createHarness } from "../harness.ts";
import { type Scenario, Violation } from "../violation.ts";

const limits = { pendingBytesPerPeer: 20_000, batchBytes: 2_000, batchPrivateBytes: 1_000 };

export const announcementFlood: Scenario = {
  name: "announcement-flood",
  async run(seed) {
    const injector = createBatchInjector(3);
    const harness = createHarness({ seed, limits, port: injector.port });
    const { swarm } = harness;
    await swarm.startAll();
    harness.intercept((_from, _to, { kind }, bytes) => (kind === "batch" ? bytes : undefined));
    const batches = injector.make(swarm, 150);
    for (let round = 0; round < 8; round++) {
      for (const batch of batches) injector.announce(swarm, batch);
      await harness.runFor(400);
    }
    for (const member of [0, 1, 2])
      if (storedBytes(swarm, member) > limits.pendingBytesPerPeer)
        throw new Violation(
          "each member's batches are bounded",
          `member ${member} stored ${storedBytes(swarm, member)}`,
        );
    assert(storedBytes(swarm, 0) > limits.pendingBytesPerPeer / 2, "the announced batches were not fetched");
    harness.intercept((_from, _to, _message, bytes) => bytes);
    harness.pay("a");
    await harness.settled(["a"], 30_000, "liveness");
  },
};
