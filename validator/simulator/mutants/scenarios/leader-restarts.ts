/** Leaders die before their proposal arrives, and restart in the same view. They may only repeat the same bytes. */
import { createHarness } from "../harness.ts";
import type { Scenario } from "../violation.ts";

export const leaderRestarts: Scenario = {
  name: "leader-restarts",
  async run(seed) {
    const harness = createHarness({ seed });
    const { swarm } = harness;
    const { random } = swarm.world;
    await swarm.startAll();
    await harness.runFor(1_000);
    for (let round = 0; round < 8; round++) {
      let proposer: number | undefined;
      harness.intercept((from, _to, message, bytes) => {
        if (message.kind !== "proposal" || message.proposal.block.header.proposer !== from) return bytes;
        proposer ??= from;
        return from === proposer ? undefined : bytes;
      });
      harness.pay(`m${round}`, round % 4);
      await harness.until(() => proposer !== undefined, 20_000, "liveness", "a leader proposes");
      harness.intercept((_from, _to, _message, bytes) => bytes);
      await harness.runFor(2 * random());
      swarm.crash(proposer ?? 0);
      await harness.runFor(20 * random());
      await swarm.start(proposer ?? 0);
      await harness.runFor(3_000 * random());
    }
    await harness.runFor(1_000);
    harness.pay("last", 0);
    await harness.settled(["last"], 60_000, "liveness");
  },
};
