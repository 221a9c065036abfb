/**
 * Execution stops on every member, under load. Finality must go on with blocks that carry no payments, far beyond the
 * bound on lagging roots, but not so fast that execution could never catch up. When execution resumes, everything must
 * settle (internals/consensus.md, Execution).
 */
import { createHarness } from "../harness.ts";
import { type Scenario, Violation } from "../violation.ts";

const lag = 4;
/** Maximum rate of empty blocks. One after each third of the minimum timeout makes 20. */
const maxBlocksPerSecond = 40;

export const stalledExecution: Scenario = {
  name: "stalled-execution",
  async run(seed) {
    const harness = createHarness({ seed, parameters: { maxExecutionLag: lag } });
    const { swarm } = harness;
    const { random } = swarm.world;
    await swarm.startAll();
    await harness.runFor(1_000 + 2_000 * random());
    const resumed = Promise.withResolvers<void>();
    let stalled = false;
    // Execution yields between two batches. Here it then waits until it is resumed.
    for (const { clock } of swarm.nodes)
      clock.yield = () => (stalled ? resumed.promise : new Promise((resolve) => swarm.world.schedule(0, resolve)));
    const heights = () => harness.correct.map((i) => swarm.status(i).finalizedHeight);
    const [before, began] = [Math.max(...heights()), swarm.world.now()];
    const ids = Array.from({ length: 20 }, (_, i) => `m${i}`);
    for (const [i, id] of ids.entries()) {
      // Sealing a batch yields too, and must not wait.
      stalled = false;
      harness.pay(id, i % 4);
      await harness.runFor(0);
      stalled = true;
      await harness.runFor(200 * random());
      const [blocks, seconds] = [Math.max(...heights()) - before, (swarm.world.now() - began) / 1_000];
      if (blocks > ids.length + maxBlocksPerSecond * seconds)
        throw new Violation("back-pressure", `${blocks} blocks in ${seconds.toFixed(1)} s while execution stalls`);
    }
    const goal = Math.max(...heights()) + 3 * lag + 10;
    await harness.until(
      () => heights().every((height) => height >= goal),
      20_000,
      "finality without execution",
      `every member finalizes block ${goal} while execution stalls`,
    );
    if (harness.correct.some((i) => swarm.status(i).executedHeight > goal - 2 * lag))
      throw new Error("execution did not stand still");
    stalled = false;
    resumed.resolve();
    await harness.settled(ids, 60_000, "liveness");
  },
};
