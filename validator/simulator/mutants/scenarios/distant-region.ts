/**
 * One region is far away, so its finalize votes arrive after the others have finalized. They must still count, so that
 * settlement covers the region without degrading it (internals/consensus.md, Certificates and Coverage).
 */
import { createHarness } from "../harness.ts";
import { type Scenario, Violation } from "../violation.ts";

const payments = 40;
/**
 * Milliseconds in which a payment settles once late votes arrive. Without them it waits until the distant member leads.
 */
const usualMs = 500;

export const distantRegion: Scenario = {
  name: "distant-region",
  async run(seed) {
    const harness = createHarness({ seed });
    const { swarm } = harness;
    const { random } = swarm.world;
    const distant = Math.floor(4 * random());
    for (const [i, a] of swarm.nodes.entries())
      for (const [j, b] of swarm.nodes.entries())
        if (i !== j && (i === distant || j === distant)) swarm.network.link(a.name, b.name, { delay: [60, 90] });
    await swarm.startAll();
    let slow = 0;
    for (let i = 0; i < payments; i++) {
      const paid = swarm.world.now();
      harness.pay(`m${i}`, (distant + 1) % 4);
      await harness.runFor(50 + 100 * random());
      await harness.settled([`m${i}`], 1_500, "late votes cover");
      if (swarm.world.now() - paid > usualMs) slow += 1;
    }
    // A lost view delays a few.
    if (slow > payments / 4)
      throw new Violation("late votes cover", `${slow} of ${payments} payments took more than ${usualMs} ms`);
    for (const [member, { events }] of swarm.nodes.entries())
      if (events.some((event) => event.kind === "region-mode" && event.degraded))
        throw new Violation("late votes cover", `member ${member}: a region that signs was degraded`);
  },
};
