/**
 * A member was away until the others had dropped the blocks that it lacks. It goes over to a checkpoint while its disk
 * still writes its newest vote. For each of its signatures the volume is opened as in `power-cut.ts`.
 */
import assert from "node:assert";
import type { Swarm } from "../../../driver/testing/swarm.ts";
import { createHarness, type Harness, type HarnessOptions } from "../harness.ts";
import type { Scenario, Violation } from "../violation.ts";
import { checkDurableAfterCut, observeVotes } from "./power-cut.ts";

const away = 3;

/**
 * Returns options with which the member goes over to its checkpoint at the moment of its next vote, which its disk
 * writes for a second.
 */
function adoptCheckpointOnVote(swarm: () => Swarm): Pick<HarnessOptions, "signingGuard" | "store"> {
  let resumeAdoption: (() => void) | undefined;
  return {
    signingGuard(member, signingGuard) {
      const vote: typeof signingGuard.vote = (config, self, ballot) => {
        // Votes of views before the checkpoint's are forgotten with it.
        if (member === away && ballot.view >= swarm().status(0).view) resumeAdoption?.();
        return signingGuard.vote(config, self, ballot);
      };
      return { ...signingGuard, vote };
    },
    store(member, store) {
      // This is the last write before the member goes over. Any later one would leave the vote time to become durable.
      const saveCheckpoint: typeof store.saveCheckpoint = async (checkpoint) => {
        await store.saveCheckpoint(checkpoint);
        if (member !== away || checkpoint.height <= swarm().status(away).executedHeight) return;
        swarm().nodes[member]!.syncDelay = 1_000;
        await new Promise<void>((resolve) => {
          resumeAdoption = resolve;
        });
      };
      return Object.create(store, { saveCheckpoint: { value: saveCheckpoint } });
    },
  };
}

export const returnByCheckpoint: Scenario = {
  name: "return-by-checkpoint",
  async run(seed) {
    const checks: Promise<Violation | undefined>[] = [];
    const signed = new Set<string>();
    const harness: Harness = createHarness({
      seed,
      parameters: { checkpointInterval: 5, idleInterval: 50, suspectAfter: 200, maxTimeout: 150 },
      segmentBytes: 1 << 14,
      limits: { replyBlocks: 8 },
      ...adoptCheckpointOnVote(() => harness.swarm),
      signers: observeVotes((vote) => {
        const name = `${vote.kind} ${vote.epoch} ${vote.view} ${vote.block}`;
        if (vote.signer !== away || signed.has(name)) return;
        checks.push(checkDurableAfterCut(harness, away, { kind: "vote", vote }));
        signed.add(name);
      }),
    });
    const { swarm } = harness;
    const { nodes } = swarm;
    await swarm.startAll();
    await harness.runFor(500);
    swarm.crash(away);
    const others = [0, 1, 2];
    for (let i = 0; i < 12; i++) {
      harness.pay(`m${i}`, i % 3);
      await harness.runFor(150);
    }
    const lowest = () => Math.min(...others.map((member) => nodes[member]?.store?.lowestHeight ?? 0));
    await harness.until(() => lowest() > 30, 60_000, "liveness", "old blocks are dropped");
    await swarm.start(away);
    // Without another member the others need its votes, so it gives up on views with them.
    swarm.crash(2);
    const jumped = () =>
      nodes[away]!.events.some((event) => event.kind === "catch-up" && event.source === "checkpoint");
    await harness.until(jumped, 60_000, "liveness", "it takes a checkpoint");
    await harness.runFor(500);
    for (const violation of await Promise.all(checks)) if (violation) throw violation;
    assert(nodes[away]!.syncDelay > 0, "the checkpoint did not wait for a vote");
    assert(checks.length > 0, "no vote was checked");
  },
};
