/** A member counts as alive only while it really signs. Otherwise the operator would take down another one. */
import { expect, test } from "vitest";
import { view, zeroDigest } from "../../protocol/consensus/types.ts";
import { signVote } from "../simulator/strategies/strategy.ts";
import { startWithAttacker } from "./testing/byzantine.ts";
import type { Swarm } from "./testing/swarm.ts";

const options = { seed: 1, parameters: { idleInterval: 50 } };

async function expectSilent(swarm: Swarm): Promise<void> {
  await swarm.until(() => swarm.status(0).view > 20, 60_000);
  expect(swarm.status(0).liveMembers).toEqual(["seat-0", "seat-1", "seat-2"]);
  expect(swarm.nodes[0]!.events.some((event) => event.kind === "vote-cast" && event.reason === "leader-silent")).toBe(
    true,
  );
}

test("forged votes that no certificate needs are no sign of life", async () => {
  const swarm = await startWithAttacker(
    (member) => ({
      onSend(message) {
        if (message.kind !== "vote" || message.vote.kind !== "notarize") return;
        const vote = { ...message.vote, kind: "nullify", block: zeroDigest, signature: new Uint8Array(64) } as const;
        member.broadcast({ kind: "vote", vote });
      },
    }),
    options,
  );
  await expectSilent(swarm);
  const votes = swarm.nodes[0]!.events.filter((event) => event.kind === "vote-received");
  expect(votes.filter(({ from }) => from === swarm.nodes[3]!.name).length).toBeGreaterThan(8);
  expect(new Set(votes.map(({ seat }) => seat))).toEqual(new Set(["seat-1", "seat-2", undefined]));
});

test("votes for views far ahead keep no member alive until then", async () => {
  const ahead = [18, 1_000_000];
  const swarm = await startWithAttacker(
    (member) => ({
      onSend() {
        for (const at of ahead.splice(0)) {
          const ballot = {
            kind: "notarize",
            epoch: member.config.epoch,
            view: view(at),
            block: member.config.chainId,
          } as const;
          member.broadcast({ kind: "vote", vote: signVote(member, ballot) });
        }
      },
    }),
    options,
  );
  await expectSilent(swarm);
  expect(swarm.nodes[0]!.events.some((event) => event.kind === "vote-received" && event.view === 1_000_000)).toBe(true);
});
