/** Follows an identity that is about to be lost, by the votes that the others log. The swarm needs `logVotes`. */
import { expect } from "vitest";
import { persistentVolumeClaims } from "../../operator/kube/kinds.ts";
import { timeBound } from "../../testkit/bounds.ts";
import { waitForBlocks } from "../../testkit/faults/blocks.ts";
import { waitUntilReconciled } from "../../testkit/swarm/changes.ts";
import type { Validator } from "../../testkit/swarm/pods.ts";
import type { Swarm } from "../../testkit/swarm/swarm.ts";
import { eventually } from "../../testkit/wait.ts";
import { lastVotes } from "./last-votes.ts";

export async function followIdentity(swarm: Swarm, validator: Validator) {
  const identity = validator.name;
  const seatNow = () => swarm.view.seats.find(({ name }) => name === validator.seat);
  const power = seatNow()?.power;
  const { metadata } = await swarm.objects.get(persistentVolumeClaims, identity);
  const peerKey = metadata.annotations!["validatorswarm.io/peer-key"]!;
  const votes = () => lastVotes(swarm.logs(), peerKey);
  await eventually(() => expect(votes().length, "peers that logged its votes").toBeGreaterThanOrEqual(2));
  /** In ms since the Unix epoch. */
  const lastVoteAt = () => Math.max(...votes().map(({ time }) => time));

  /** Waits until another identity has the seat and its power on chain. This one must be silent from then on. */
  async function expectReplaced(): Promise<void> {
    await timeBound("faults/identity-replaced", async () => {
      await swarm.waitForStatus(`${identity} is replaced`, () => seatNow()?.identity !== identity);
      await waitUntilReconciled(swarm);
    });
    expect(seatNow()?.power).toBe(power);
    const replacedAt = Date.now();
    await waitForBlocks(swarm, 3);
    expect(lastVoteAt()).toBeLessThanOrEqual(replacedAt);
  }
  return { lastVoteAt, expectReplaced };
}
