/**
 * A member is partitioned while a Byzantine one helps the others to notarize blocks and withholds finality. Then it
 * rejoins and the Byzantine one goes silent, so the others need its vote. It first has to sync a chain that fits no
 * single reply.
 */
import { expect, test } from "vitest";
import type { Gossip } from "../../protocol/codec/gossip.ts";
import { electLeader } from "../../protocol/consensus/leader-election.ts";
import { type VoteKind, view, zeroDigest } from "../../protocol/consensus/types.ts";
import { createHarness } from "../simulator/mutants/harness.ts";
import { createScriptedMember } from "../simulator/mutants/scripted-member.ts";

const [away, byzantine] = [2, 3];
const others = [0, 1];
const views = 60;

test.each([
  ["is not final, and whose views it gave up", false, 100_000],
  ["became final at once", true, 100_000],
  ["became final at once and ended the epoch, so that no member repeats the finalization", true, 24],
])("a member votes again after it missed a long chain that %s", async (_, finalizes, epochBlocks) => {
  const limits = { replyBlocks: 4 };
  const harness = createHarness({ seed: 1, faulty: [byzantine], parameters: { maxTimeout: 200, epochBlocks }, limits });
  const { swarm } = harness;
  for (const i of harness.correct) await swarm.start(i);
  const { status } = swarm;
  await harness.until(() => status(0).finalizedHeight > 0, 10_000, "liveness", "a first block is final");
  const { view: first, finalizedHeight: height } = status(0);
  const nameOf = (member: number) => swarm.nodes[member]!.name;
  for (const other of others) {
    swarm.network.link(nameOf(other), nameOf(away), { up: false });
    swarm.network.link(nameOf(away), nameOf(other), { up: false });
  }

  let isSilent = false;
  let notarized = 0;
  const ends = new Map<number, Gossip>();
  const faulty = createScriptedMember(harness, byzantine, (message) => {
    if (isSilent) return;
    if (message.kind === "certificate" && message.certificate.kind !== "finalize")
      ends.set(message.certificate.view, message);
    // The absent member learns how a view ended only after nullifying it, so it may not finalize the view's block.
    if (!finalizes && message.kind === "vote" && message.vote.signer === away && message.vote.kind === "nullify") {
      const end = ends.get(message.vote.view);
      if (end) faulty.send(end, [away]);
    }
    if (message.kind !== "proposal" || message.proposal.block.header.proposer === away) return;
    const { hash, header } = message.proposal.block;
    if (header.epoch !== swarm.genesisConfig.epoch) return;
    notarized = header.height - height;
    sendVote("notarize", header.view, hash);
    if (finalizes && (header.closing || header.view > first + views)) sendVote("finalize", header.view, hash);
  });
  const sendVote = (kind: VoteKind, at: number, block = zeroDigest) =>
    faulty.send({ kind: "vote", vote: faulty.vote({ kind, view: view(at), block }) }, others);
  const isOver = () => (finalizes ? status(0).finalizedHeight > height : status(away).view > first + views);
  while (!isOver()) {
    expect(swarm.world.now(), "the chain does not grow").toBeLessThan(120_000);
    const at = status(0).view;
    if (!others.includes(electLeader(swarm.genesisConfig, view(at)))) sendVote("nullify", at);
    await harness.runFor(50);
  }

  expect(notarized).toBeGreaterThan(4 * limits.replyBlocks);
  expect(status(away).finalizedHeight).toBeLessThanOrEqual(height);
  isSilent = true;
  swarm.network.heal();
  const { finalizedHeight } = status(0);
  expect(finalizedHeight > height + 4 * limits.replyBlocks).toBe(finalizes);
  await swarm.until(() => harness.correct.every((i) => status(i).finalizedHeight > finalizedHeight), 5_000);
});
