/** A single peer's reply is trusted only with its proof. */
import { expect, test } from "vitest";
import { encodeBlock, sealBlock } from "../../protocol/codec/block.ts";
import { decodeGossip } from "../../protocol/codec/gossip.ts";
import { decodeBlocks, encodeBlocks, type FetchBlocksReply } from "../../protocol/codec/peer-requests.ts";
import { electLeader } from "../../protocol/consensus/leader-election.ts";
import { type Block, height, seatIndex, view } from "../../protocol/consensus/types.ts";
import { certify } from "../../protocol/crypto/testing/members.ts";
import type { SimNetworkPort } from "../simulator/ports/sim-network.ts";
import { rewriteBlockReplies } from "../simulator/strategies/false-heights.ts";
import type { Store } from "../storage/types.ts";
import { createSwarm, type Swarm, startSwarm } from "./testing/swarm.ts";
import { allMembers, expectSameRoots, submitUntilAccepted, tamperWithReplies } from "./testing/swarm-helpers.ts";

const byzantine = 3;

/** Changes one member's answers about blocks. `lies` returns how many differed from the truth. */
function tamperWithBlocks(change: (truth: FetchBlocksReply) => Partial<FetchBlocksReply>, who = byzantine) {
  let lies = 0;
  const rewrite = rewriteBlockReplies({ attacked: () => lies++ }, change);
  const port = tamperWithReplies((index, protocol, bytes) =>
    index === who ? rewrite(seatIndex(0), protocol, new Uint8Array(), bytes) : bytes,
  );
  return Object.assign(port, { lies: () => lies });
}
const falseHeight = height(1e12);
const inflateHeight = () => tamperWithBlocks(() => ({ finalizedHeight: falseHeight }));

const byzantinePenalties = (swarm: Swarm) =>
  new Set(
    swarm.nodes.flatMap(({ events }) =>
      events.flatMap((event) =>
        event.kind === "peer-penalized" && event.peer === swarm.nodes[byzantine]!.name ? [event.reason] : [],
      ),
    ),
  );

test("a height that only one member claims makes no validator unready, and is penalized", async () => {
  const swarm = await startSwarm({ seed: 61, port: inflateHeight() });
  swarm.crash(2);
  for (let i = 0; i < 5; i++) await submitUntilAccepted(swarm, i % 2, `a${i}`);
  await swarm.start(2);
  await swarm.until(() => swarm.status(2).executedHeight >= swarm.status(0).executedHeight, 5_000);
  await swarm.world.runFor(1_000);
  expect([0, 1, 2].map((i) => swarm.status(i).notReady)).toEqual(["", "", ""]);
  expect([...byzantinePenalties(swarm)]).toEqual([`it says that block ${falseHeight} is final, and has none`]);
});

test("a missed block is fetched, whatever height another member claims", async () => {
  const inflate = inflateHeight();
  let dropped = 0;
  let last = Number.POSITIVE_INFINITY;
  // The third member never gets the proposal of the last view for which the Byzantine member sends one.
  const dropProposal = (port: SimNetworkPort): SimNetworkPort => ({
    ...port,
    onBroadcast: (handler) =>
      port.onBroadcast((from, bytes) => {
        const gossip = decodeGossip(bytes);
        const message = gossip.kind === "ok" ? gossip.value : undefined;
        if (message?.kind !== "proposal" || message.proposal.block.header.view !== last) handler(from, bytes);
        else dropped += 1;
      }),
  });
  const swarm = createSwarm({
    seed: 62,
    port: (index, port) => inflate(index, index === 2 ? dropProposal(port) : port),
    observe(index, event) {
      if (index === byzantine && event.kind === "vote-cast" && event.vote === "notarize" && event.view === last)
        swarm.world.schedule(1, () => swarm.crash(byzantine));
    },
  });
  await swarm.startAll();
  await submitUntilAccepted(swarm, 0, "a");
  await swarm.world.runFor(1_000);
  last = swarm.status(0).view + 2;
  while (electLeader(swarm.genesisConfig, view(last)) === 2) last += 1;
  await swarm.until(() => swarm.nodes[byzantine]!.driver === undefined, 10_000);
  const { finalizedHeight } = swarm.status(0);
  await swarm.until(() => [0, 1, 2].every((i) => swarm.status(i).finalizedHeight > finalizedHeight + 2), 10_000);
  expect(inflate.lies()).toBeGreaterThan(0);
  expect(dropped).toBeGreaterThan(0);
});

test("a claim to have pruned old blocks triggers no checkpoint sync while other peers have them", async () => {
  // The member at this index is asked first. A claim above its newest checkpoint would make that useless.
  const port = tamperWithBlocks(() => ({ lowestHeight: height(5) }), 0);
  const swarm = await startSwarm({
    seed: 63,
    limits: { replyBlocks: 4 },
    parameters: { checkpointInterval: 5, idleInterval: 50 },
    port,
  });
  swarm.crash(2);
  await submitUntilAccepted(swarm, 0, "a");
  await swarm.until(() => swarm.status(0).finalizedHeight > 12, 10_000);
  const before = port.lies();
  await swarm.start(2);
  await swarm.until(() => swarm.status(2).executedHeight >= swarm.status(0).executedHeight - 1, 5_000);
  expect(port.lies()).toBeGreaterThan(before);
  const sources = swarm.nodes[2]!.events.flatMap((event) => (event.kind === "catch-up" ? [event.source] : []));
  expect(new Set(sources)).toEqual(new Set(["blocks"]));
});

test("invented blocks get their sender penalized and cause no delay", async () => {
  const invented = ({ blocks, finalizedHeight }: FetchBlocksReply): readonly Block[] =>
    blocks.slice(-1).map(({ header: { bodyHash: _, reveal, ...header }, body }) => {
      const ahead = { ...header, view: view(header.view + 1_000), height: height(finalizedHeight + 1_000) };
      return sealBlock(ahead, body, reveal);
    });
  const swarm = await startSwarm({
    seed: 64,
    port: tamperWithBlocks((truth) => ({
      blocks: invented(truth),
      finalizedHeight: height(truth.finalizedHeight + 1_000),
    })),
  });
  swarm.crash(2);
  for (let i = 0; i < 5; i++) await submitUntilAccepted(swarm, i % 2, `a${i}`);
  await swarm.start(2);
  await swarm.until(() => swarm.status(2).executedHeight >= swarm.status(0).executedHeight, 5_000);
  await swarm.until(() => byzantinePenalties(swarm).size > 0, 10_000);
  await expectSameRoots(swarm);
});

const interval = 4;
/** They are part of the chain id, which signatures cover. */
const parameters = { checkpointInterval: interval, idleInterval: 50 };

/**
 * Restarts the third member after all peers have pruned the blocks that it lacks. The fourth is down, so nothing
 * becomes final without the third. `after`: blocks since the newest checkpoint. `tamper`: changes the replies of the
 * member that is asked first.
 */
async function rejoinAfterPruning(after: number, tamper = (truth: FetchBlocksReply): FetchBlocksReply => truth) {
  let lowest = 0;
  let first: number | undefined;
  let ids: Store["ids"] | undefined;
  /** Number of remembered ids that the third has whenever it refuses what a peer sent. */
  const idCounts: (number | undefined)[] = [];
  const swarm = await startSwarm({
    seed: 65,
    ids(node, own) {
      if (node === 2) ids = own;
      return own;
    },
    observe: (node, { kind }) => node === 2 && kind === "peer-penalized" && idCounts.push(ids?.size),
    parameters,
    port: tamperWithReplies((index, protocol, bytes) => {
      const truth = protocol === "fetch-blocks" ? decodeBlocks(bytes) : undefined;
      if (truth?.kind !== "ok" || lowest === 0) return bytes;
      if (truth.value.finalization) first ??= index;
      const { blocks, ...reply } = index === first ? tamper(truth.value) : truth.value;
      if ((blocks[0]?.header.height ?? 0) >= lowest) return encodeBlocks({ ...reply, blocks: blocks.map(encodeBlock) });
      return encodeBlocks({ ...reply, blocks: [], finalization: undefined, lowestHeight: height(lowest) });
    }),
  });
  swarm.crash(2);
  await submitUntilAccepted(swarm, 0, "a");
  const isAtTarget = (index: number) => {
    const { finalizedHeight, executedHeight } = swarm.status(index);
    return executedHeight === finalizedHeight && executedHeight === 2 * interval + after;
  };
  await swarm.until(() => isAtTarget(0) && isAtTarget(1), 10_000);
  swarm.crash(3);
  const { finalizedHeight } = swarm.status(0);
  lowest = finalizedHeight - (after || interval);
  await swarm.world.runFor(500);
  await swarm.start(2);
  await swarm.until(() => swarm.status(2).executedHeight >= finalizedHeight, 300);
  await swarm.until(() => [0, 1, 2].every((i) => swarm.status(i).executedHeight > finalizedHeight + 1), 5_000);
  expect(swarm.nodes[2]!.events).toContainEqual(expect.objectContaining({ kind: "catch-up", source: "checkpoint" }));
  await expectSameRoots(swarm, [0, 1, 2]);
  return { swarm, idCounts };
}

test.each([
  ["proven", 2],
  ["not proven yet, while the one before is", 0],
])("a member that rejoins after pruning is needed at once: the newest checkpoint is %s", async (_, after) => {
  await rejoinAfterPruning(after);
});

test("merely notarized blocks are not accepted on top of a checkpoint", async () => {
  const notarized = (truth: FetchBlocksReply): FetchBlocksReply => {
    if (!truth.finalization) return truth;
    const ballot = { ...truth.finalization, kind: "notarize" } as const;
    return { ...truth, finalization: certify(config, ballot, allMembers, swarmSigners) };
  };
  const { genesisConfig: config, signersOf: swarmSigners } = createSwarm({ seed: 65, parameters });
  const { swarm, idCounts } = await rejoinAfterPruning(2, notarized);
  expect(config.chainId).toBe(swarm.genesisConfig.chainId);
  expect(swarm.network.penalties.map(({ reason }) => reason)).toEqual([
    "no-chain: blocks that are no chain, or that no finalization makes final",
  ]);
  // A rejected checkpoint must leave nothing behind: its ids would void payments that are still to be executed.
  expect(idCounts).toEqual([0]);
});
