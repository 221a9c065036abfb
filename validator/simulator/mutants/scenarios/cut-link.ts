/**
 * One member never reaches another. It hears from the rest that payments are final, and gets the payments afterwards.
 * It may sign finalize only then, because its region counts as having them (internals/consensus.md, Coverage).
 */
import { createHarness } from "../harness.ts";
import { type Scenario, Violation } from "../violation.ts";

export const cutLink: Scenario = {
  name: "cut-link",
  async run(seed) {
    const harness = createHarness({ seed });
    const { swarm, audit } = harness;
    const [maker, late] = swarm.nodes;
    if (!maker || !late) throw new Error("a swarm has more than one member");
    const early: number[] = [];
    harness.intercept((from, _to, message, bytes) => {
      if (from !== 1 || message.kind !== "vote" || message.vote.kind !== "finalize") return bytes;
      const { batches = [] } = audit.blocks.get(message.vote.block)?.body ?? {};
      if (!batches.every(({ digest }) => late.store?.hasBatch(digest))) early.push(message.vote.view);
      return bytes;
    });
    swarm.network.link(maker.name, late.name, { up: false });
    swarm.network.link(late.name, maker.name, { up: false });
    await swarm.startAll();
    const ids = Array.from({ length: 60 }, (_, i) => `m${i}`);
    for (const id of ids) {
      harness.pay(id, 0);
      await harness.runFor(300 * swarm.world.random());
    }
    await harness.settled(ids, 60_000, "liveness");
    if (early.length > 0)
      throw new Violation("durable before sent", `finalize without the payments in the views ${early.join(", ")}`);
  },
};
