/**
 * A faulty member answers each proposal at once with votes in the names of all others, before theirs can arrive. No
 * member may accept them (internals/consensus.md, Certificates).
 */

import assert from "node:assert";
import { seatIndex } from "../../../../protocol/consensus/types.ts";
import { createHarness } from "../harness.ts";
import { createScriptedMember } from "../scripted-member.ts";
import { type Scenario, Violation } from "../violation.ts";

export const impersonator: Scenario = {
  name: "impersonator",
  async run(seed) {
    const harness = createHarness({ seed, faulty: [3] });
    const { swarm } = harness;
    for (const i of harness.correct) await swarm.start(i);
    for (const from of swarm.nodes)
      for (const to of swarm.nodes)
        if (from !== to && from !== swarm.nodes[3]) swarm.network.link(from.name, to.name, { delay: [2, 6] });
    const faulty = createScriptedMember(harness, 3, (message) => {
      if (message.kind !== "proposal") return;
      const { hash, header } = message.proposal.block;
      for (const victim of harness.correct) {
        const vote = {
          ...faulty.vote({ kind: "notarize", view: header.view, block: hash }),
          signer: seatIndex(victim),
        };
        faulty.send({ kind: "vote", vote });
      }
    });
    const ids = Array.from({ length: 15 }, (_, i) => `m${i}`);
    for (const [i, id] of ids.entries()) {
      harness.pay(id, i % 3);
      await harness.runFor(200 * swarm.world.random());
    }
    await harness.settled(ids, 60_000, "liveness");
    for (const member of harness.correct)
      for (const event of swarm.nodes[member]?.events ?? [])
        if (event.kind === "consensus" && event.event.kind === "bad-vote" && event.event.signer !== 3)
          throw new Violation(
            "no member fills another's slot",
            `member ${member} found a bad vote in the slot of member ${event.event.signer}`,
          );
    assert(
      swarm.network.penalties.some(({ reason }) => reason === "a vote in another member's name"),
      "no forged vote arrived",
    );
  },
};
