/**
 * A Byzantine leader that controls the network tries to get its view both nullified and final. A member that is behind
 * nullifies the view, installs a checkpoint of the same epoch, and then receives the view's notarization. If it forgot
 * its own votes, it would finalize the view for one side while the other side continues a different chain.
 */
import { assert, expect, test } from "vitest";
import { decodeGossip, encodeGossip, type Gossip } from "../../protocol/codec/gossip.ts";
import type { Ballot, Proposal, Vote } from "../../protocol/consensus/types.ts";
import { seatIndex, zeroDigest } from "../../protocol/consensus/types.ts";
import { memberKeys } from "../../protocol/crypto/bls.ts";
import { assembleCertificate } from "../../protocol/crypto/quorum-certificate-verification.ts";
import { createSwarm, type Swarm } from "./testing/swarm.ts";
import { expectSameRoots, tamperWithReplies, withoutBlocksBelow } from "./testing/swarm-helpers.ts";

const [a, b, behind, byzantine] = [0, 1, 2, 3] as const;
const correct = [a, b, behind];
const checkpointInterval = 6;

/** Returns whether the block follows the previous view, and a checkpoint that is proven by now. */
const isSuitable = ({ block: { header } }: Proposal) =>
  header.height > checkpointInterval + 3 &&
  header.height % checkpointInterval > 2 &&
  header.parentView === header.view - 1;

/**
 * Keeps all gossip from the member that is behind. From the Byzantine member's first suitable proposal on, only what
 * the test sends is delivered to anyone.
 */
function controlGossip(swarm: Swarm) {
  const { nodes, genesisConfig: config } = swarm;
  const votes: Vote[] = [];
  let proposal: Proposal | undefined;
  let isScripted = false;
  swarm.network.tap((from, to, bytes) => {
    const read = decodeGossip(bytes);
    if (isScripted || read.kind !== "ok") return bytes;
    const message = read.value;
    if (message.kind === "vote") votes.push(message.vote);
    if (message.kind === "proposal" && from === nodes[byzantine]!.name && isSuitable(message.proposal))
      proposal ??= message.proposal;
    return proposal || to === nodes[behind]!.name ? undefined : bytes;
  });
  const voteOf = (seat: number, { kind, view }: Pick<Ballot, "kind" | "view">) =>
    votes.find((vote) => vote.signer === seat && vote.kind === kind && vote.view === view);

  return {
    proposal: () => proposal,
    voteOf,
    send(to: readonly number[], message: Gossip): void {
      isScripted = true;
      for (const seat of to) nodes[byzantine]!.port.send([nodes[seat]!.name], encodeGossip(message));
      isScripted = false;
    },
    /** Waits for these members' votes, and returns their certificate with the Byzantine member's vote. */
    async certify(ballot: Ballot, seats: readonly number[]): Promise<Gossip> {
      await swarm.until(() => seats.every((seat) => voteOf(seat, ballot)), 5_000);
      const signature = swarm.signersOf(byzantine).signBallot(config, ballot);
      const all = [
        ...seats.map((seat) => voteOf(seat, ballot)!),
        { ...ballot, signer: seatIndex(byzantine), signature },
      ];
      const made = assembleCertificate(memberKeys(config), ballot, all);
      assert(made.kind === "assembled");
      return { kind: "certificate", certificate: made.certificate };
    },
  };
}

test("a member that installs a checkpoint does not finalize a view that it nullified: there is one block at each height", async () => {
  let servesBlocks = false;
  const swarm = createSwarm({
    seed: 1,
    parameters: { checkpointInterval, idleInterval: 50, maxTimeout: 1_000 },
    port: tamperWithReplies((_, protocol, bytes) => {
      if (protocol !== "fetch-blocks") return bytes;
      if (!servesBlocks) throw new Error("lost");
      return withoutBlocksBelow(checkpointInterval, bytes);
    }),
  });
  const { proposal, voteOf, send, certify } = controlGossip(swarm);
  const { events } = swarm.nodes[behind]!;
  await swarm.startAll();
  await swarm.until(() => proposal() !== undefined, 60_000);
  const { hash: block, header } = proposal()!.block;
  const { epoch, view } = header;

  // Two members notarize the block. Only one of them learns of the quorum, and finalizes.
  const parent = await certify({ kind: "notarize", epoch, view: header.parentView, block: header.parent }, [a, b]);
  send(correct, parent);
  send([a, b], { kind: "proposal", proposal: proposal()! });
  const notarization = await certify({ kind: "notarize", epoch, view, block }, [a, b]);
  send([a], notarization);
  await swarm.until(() => voteOf(a, { kind: "finalize", view }) !== undefined, 1_000);

  // The other two time out, and skip the view.
  send([b, behind], await certify({ kind: "nullify", epoch, view, block: zeroDigest }, [b, behind]));
  await swarm.until(() => [b, behind].every((seat) => swarm.status(seat).view > view), 1_000);

  // A checkpoint replaces the core of the member that is behind.
  expect(swarm.status(behind).finalizedHeight).toBe(0);
  servesBlocks = true;
  await swarm.until(() => events.some((event) => event.kind === "catch-up" && event.source === "checkpoint"), 20_000);

  // Its finalize vote would now complete a quorum.
  const before = events.length;
  send([behind], { kind: "proposal", proposal: proposal()! });
  send([behind], notarization);
  await swarm.world.runFor(500);
  expect(events.slice(before)).toContainEqual({ kind: "consensus", event: { kind: "notarized", view, block } });
  expect(voteOf(behind, { kind: "finalize", view }), "finalize after nullify").toBeUndefined();
  expect(
    events.filter(({ kind }) => kind === "signing-refused"),
    "refused by the signing guard",
  ).toEqual([]);

  swarm.crash(byzantine);
  swarm.network.tap((_from, _to, bytes) => bytes);
  await swarm.until(() => correct.every((seat) => swarm.status(seat).finalizedHeight > header.height + 2), 30_000);
  const finals = correct.flatMap((seat) => swarm.nodes[seat]!.events.filter((event) => event.kind === "block-final"));
  for (const [at, same] of Map.groupBy(finals, (final) => final.height))
    expect(new Set(same.map((final) => final.block)).size, `height ${at}`).toBe(1);
  await expectSameRoots(swarm, correct);
});
