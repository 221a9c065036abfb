/** A faulty leader proposes two blocks in each of its views, and sends them to each half in a different order. */
import assert from "node:assert";
import type { Block } from "../../../../protocol/consensus/types.ts";
import { createHarness, payInTurn } from "../harness.ts";
import { createScriptedMember } from "../scripted-member.ts";
import type { Scenario } from "../violation.ts";

export const equivocatingLeader: Scenario = {
  name: "equivocating-leader",
  async run(seed) {
    const harness = createHarness({ seed, faulty: [3] });
    const { swarm } = harness;
    for (const i of harness.correct) await swarm.start(i);
    const faulty = createScriptedMember(harness, 3, (message) => {
      if (message.kind !== "proposal") return;
      faulty.support(message.proposal.block);
      const parent = message.proposal.block;
      if (faulty.leads(parent.header.view + 1)) equivocate(parent);
    });
    function equivocate(parent: Block): void {
      const view = parent.header.view + 1;
      const first = faulty.propose(view, parent);
      const second = faulty.propose(view, parent, { time: first.block.header.time + 1 });
      const half = harness.correct.filter(() => swarm.world.random() < 0.5);
      const rest = harness.correct.filter((seat) => !half.includes(seat));
      faulty.send({ kind: "proposal", proposal: first }, half);
      faulty.send({ kind: "proposal", proposal: second }, rest);
      swarm.world.schedule(15 * swarm.world.random(), () => {
        faulty.send({ kind: "proposal", proposal: second }, half);
        faulty.send({ kind: "proposal", proposal: first }, rest);
      });
    }
    const ids = await payInTurn(harness, 20, () => 200 * swarm.world.random());
    const isSeen = () => swarm.nodes.some(({ events }) => events.some(({ kind }) => kind === "equivocation"));
    // The chain id decides how soon the faulty member leads.
    for (let i = 0; i < 120 && !isSeen(); i++) await harness.runFor(500);
    await harness.settled(ids, 60_000, "liveness");
    assert(isSeen(), "no member received both blocks of a view");
  },
};
