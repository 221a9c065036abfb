/**
 * Every message takes far longer than the first timeout. Timeouts must grow until a view is long enough (internals/consensus.md,
 * Liveness).
 */
import { createHarness } from "../harness.ts";
import type { Scenario } from "../violation.ts";

export const highLatency: Scenario = {
  name: "high-latency",
  async run(seed) {
    // Round trips would lengthen the timeouts too, but do not show every cause of slow views.
    const harness = createHarness({ seed, port: (_, port) => ({ ...port, onRoundTrip() {} }) });
    const { swarm } = harness;
    for (const a of swarm.nodes)
      for (const b of swarm.nodes) if (a !== b) swarm.network.link(a.name, b.name, { delay: [2_500, 3_000] });
    await swarm.startAll();
    const hasProgressed = () => harness.correct.every((i) => swarm.status(i).finalizedHeight >= 3);
    await harness.until(hasProgressed, 300_000, "liveness", "three blocks are final although a message takes 3 s");
  },
};
