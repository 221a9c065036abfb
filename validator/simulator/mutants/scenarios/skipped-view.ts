/**
 * A faulty leader builds on the parent of the last block, as if that block's view had been nullified. A vote for this
 * would contradict a block that may be final (rule 4).
 */
import assert from "node:assert";
import { createHarness, payInTurn } from "../harness.ts";
import { createScriptedMember } from "../scripted-member.ts";
import type { Scenario } from "../violation.ts";

export const skippedView: Scenario = {
  name: "skipped-view",
  async run(seed) {
    const harness = createHarness({ seed, faulty: [3] });
    const { swarm } = harness;
    for (const i of harness.correct) await swarm.start(i);
    let skips = 0;
    const faulty = createScriptedMember(harness, 3, (message) => {
      if (message.kind !== "proposal") return;
      faulty.support(message.proposal.block);
      const { header } = message.proposal.block;
      const before = harness.audit.blocks.get(header.parent);
      if (!before || !faulty.leads(header.view + 1)) return;
      faulty.send({ kind: "proposal", proposal: faulty.propose(header.view + 1, before) });
      skips += 1;
    });
    const ids = await payInTurn(harness, 60, () => 200 * swarm.world.random());
    await harness.settled(ids, 60_000, "liveness");
    assert(skips > 0, "the faulty member never led");
  },
};
