/**
 * A faulty leader proposes blocks that name a bogus state root. A correct member refuses the block, and quarantines
 * itself only when a quorum has notarized such a root (internals/consensus.md, Execution).
 */
import assert from "node:assert";
import { digest, height } from "../../../../protocol/consensus/types.ts";
import { createHarness, hasNullifiedFor } from "../harness.ts";
import { createScriptedMember } from "../scripted-member.ts";
import { type Scenario, Violation } from "../violation.ts";

export const wrongRoot: Scenario = {
  name: "wrong-root",
  async run(seed) {
    const harness = createHarness({ seed, faulty: [3] });
    const { swarm } = harness;
    for (const i of harness.correct) await swarm.start(i);
    const faulty = createScriptedMember(harness, 3, (message) => {
      if (message.kind !== "proposal") return;
      faulty.support(message.proposal.block);
      const parent = message.proposal.block;
      const { view, rootHeight } = parent.header;
      if (!faulty.leads(view + 1)) return;
      // By then the members have executed what the parent finalized.
      swarm.world.schedule(10 * swarm.world.random(), () => {
        const lie = { rootHeight: height(rootHeight + 1), root: digest("bad0".repeat(16)) };
        faulty.send({ kind: "proposal", proposal: faulty.propose(view + 1, parent, lie) });
      });
    });
    const ids: string[] = [];
    // The chain id decides how soon the faulty member leads.
    for (let i = 0; i < (hasNullifiedFor(harness, "invalid-proposal") ? 40 : 200); i++) {
      ids.push(`m${i}`);
      harness.pay(`m${i}`, i % 3);
      await harness.runFor(400 * swarm.world.random());
      for (const member of harness.correct)
        if (swarm.nodes[member]?.events.some(({ kind }) => kind === "quarantined"))
          throw new Violation("only a certificate causes quarantine", `member ${member} quarantined itself`);
    }
    await harness.settled(ids, 60_000, "liveness");
    assert(hasNullifiedFor(harness, "invalid-proposal"), "no member refused a block with the wrong root");
  },
};
