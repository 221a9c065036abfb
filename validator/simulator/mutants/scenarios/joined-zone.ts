/**
 * A member joins a residency zone while the zone's last payment is not settled yet. It stored the payment before, without
 * the private payload, and may sign finalize only once it has that, too.
 */
import { toHex } from "../../../../protocol/codec/binary-reader-writer.ts";
import { messageHash } from "../../../../protocol/codec/payment-message.ts";
import { createHarness } from "../harness.ts";
import { type Scenario, Violation } from "../violation.ts";

export const joinedZone: Scenario = {
  name: "joined-zone",
  async run(seed) {
    const harness = createHarness({ seed, zones: [["EU"], ["EU"], ["EU"], []] });
    const { swarm } = harness;
    await swarm.startAll();
    // Too little of the zone signs without this member.
    swarm.crash(1);
    const payment = { id: "a", zone: 1, private: "Erika Mustermann" };
    const bytes = swarm.message(payment);
    swarm.submit(0, bytes, swarm.privateOf(payment));
    const { services } = swarm.driver(3);
    await harness.until(() => services.status().executedHeight > 0, 10_000, "liveness", "the payment is executed");
    await harness.runFor(200 * swarm.world.random());
    const early: number[] = [];
    harness.intercept((from, _to, message, encoded) => {
      const isNew = message.kind === "vote" && message.vote.kind === "finalize" && message.vote.epoch > 0;
      const hasPrivate = swarm.nodes[3]?.store?.hasPrivate(toHex(messageHash(bytes)));
      if (from === 3 && isNew && !hasPrivate) early.push(message.vote.view);
      return encoded;
    });
    const members = swarm.chain.genesis.members.map((member, seat) => ({ ...member, zones: seat === 1 ? [] : ["EU"] }));
    await swarm.driver(0).services.submitGovernance(swarm.governance(0, { kind: "set-members", members }).bytes);
    await harness.until(() => swarm.settled(0) === 1, 20_000, "liveness", "the present zone settles the payment");
    if (early.length > 0)
      throw new Violation(
        "durable before sent",
        `finalize without the private payload in the views ${early.join(", ")}`,
      );
  },
};
