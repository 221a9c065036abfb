/** A faulty leader repeats a transaction that ended an epoch. Each repetition would end another one for nothing. */
import assert from "node:assert";
import { createByzantinePort } from "../../../driver/testing/byzantine.ts";
import { epochEnding } from "../../strategies/epoch-change-replay.ts";
import { createHarness, type Harness, payInTurn } from "../harness.ts";
import { type Scenario, Violation } from "../violation.ts";

export const replayedTransaction: Scenario = {
  name: "replayed-transaction",
  async run(seed) {
    const port = createByzantinePort(() => harness.swarm, 3, epochEnding);
    const harness: Harness = createHarness({ seed, faulty: [3], port });
    const { swarm } = harness;
    await swarm.startAll();
    const epoch = () => Math.max(...harness.correct.map((member) => swarm.status(member).epoch));
    // After the second change the first would have an effect again, so only its remembered digest stands against it.
    for (const [nonce, idleInterval] of [60, 70].entries()) {
      const change = swarm.governance(nonce, { kind: "set-parameters", parameters: { idleInterval } });
      await swarm.driver(0).services.submitGovernance(change.bytes);
      await harness.until(() => epoch() > nonce, 5_000, "liveness", "the change ends the epoch");
    }
    const before = port.attacks();
    const ids = await payInTurn(harness, 8, () => 100);
    assert(await swarm.world.until(() => port.attacks() > before, 20_000), "the transaction was not replayed");
    await harness.runFor(200);
    if (epoch() > 2) throw new Violation("an epoch ends for a change", `two changes, and epoch ${epoch()}`);
    await harness.settled(ids, 20_000, "liveness");
  },
};
