/**
 * One member is cut off while a faulty one nullifies every view. Then it returns and the faulty one is gone, so the
 * others need its vote. For that it has to fetch certificates of views that are no longer resent.
 */
import assert from "node:assert";
import { view, zeroDigest } from "../../../../protocol/consensus/types.ts";
import { createHarness } from "../harness.ts";
import { createScriptedMember } from "../scripted-member.ts";
import type { Scenario } from "../violation.ts";

export const longPartition: Scenario = {
  name: "long-partition",
  async run(seed) {
    const harness = createHarness({ seed, faulty: [3], parameters: { maxTimeout: 200 } });
    const { swarm } = harness;
    for (const i of harness.correct) await swarm.start(i);
    const status = (member: number) => swarm.status(member);
    await harness.until(() => status(0).finalizedHeight > 0, 10_000, "liveness", "a first block is final");
    const [a, b, c, d] = swarm.nodes.map(({ name }) => name) as [string, string, string, string];
    swarm.network.partition([[a, b, d], [c]]);
    let isPartitioned = true;
    const skipped = new Set<number>();
    const faulty = createScriptedMember(harness, 3, () => {
      const at = status(0).view;
      if (!isPartitioned || skipped.has(at)) return;
      skipped.add(at);
      faulty.send({ kind: "vote", vote: faulty.vote({ kind: "nullify", view: view(at), block: zeroDigest }) });
    });
    const startView = status(0).view;
    await harness.until(() => status(0).view > startView + 50, 60_000, "liveness", "views pass without a block");
    assert(status(2).view < startView + 5, "the member that is cut off followed the views");
    isPartitioned = false;
    swarm.network.heal();
    const height = status(0).finalizedHeight;
    const hasResumed = () => harness.correct.every((member) => status(member).finalizedHeight > height);
    await harness.until(hasResumed, 5_000, "liveness", "a block is final after the partition");
  },
};
