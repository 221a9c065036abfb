import { expect, test } from "vitest";
import { signVote } from "../simulator/strategies/strategy.ts";
import { startWithAttacker } from "./testing/byzantine.ts";
import { submitUntilSettled } from "./testing/swarm-helpers.ts";

test.each([
  [4, 1],
  [5, 0],
])("one of %i that equivocates ends the epoch, leads no more and has power %i", async (members, power) => {
  let hasLied = false;
  const swarm = await startWithAttacker(
    (member) => ({
      onSend(message, bytes) {
        member.broadcast(bytes);
        if (hasLied || message.kind !== "vote" || message.vote.kind !== "notarize") return;
        hasLied = true;
        member.broadcast({ kind: "vote", vote: signVote(member, { ...message.vote, block: member.config.chainId }) });
      },
    }),
    { seed: 1, members },
  );
  const { events } = swarm.nodes[0]!;
  await swarm.until(() => events.some(({ kind }) => kind === "equivocation"), 5_000);
  expect(await swarm.world.until(() => swarm.status(0).epoch === 1, 1_000)).toBe(true);
  expect(swarm.driver(0).services.directory().members[3]?.power).toBe(power);
  const from = events.length;
  // A restarted member draws the same leaders, and another seat may still fail.
  swarm.crash(0);
  await swarm.start(0);
  await swarm.until(() => swarm.status(0).view > 16, 30_000);
  swarm.crash(1);
  await submitUntilSettled(swarm, 0, "after");
  const leaders = events
    .slice(from)
    .flatMap((each) => (each.kind === "consensus" && each.event.kind === "entered-view" ? [each.event.leader] : []));
  expect(leaders.length).toBeGreaterThan(16);
  expect(leaders).not.toContain(3);
  expect(swarm.status(0).epoch).toBe(1);
});
