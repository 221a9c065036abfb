import { expect, test } from "vitest";
import { encodeBlock } from "../../../protocol/codec/block.ts";
import { encodeBlocks } from "../../../protocol/codec/peer-requests.ts";
import { testConfig } from "../../../protocol/consensus/testing/cluster.ts";
import { type EpochConfig, height, type Input, seatIndex } from "../../../protocol/consensus/types.ts";
import { createSimClock, createSimWorld } from "../../simulator/ports/sim-clock.ts";
import { testBlock } from "../../storage/testing.ts";
import { createMembership } from "../chain/seat-mapping.ts";
import { type BlockSyncOptions, createBlockSync } from "./block-sync.ts";

test("a block that the core requests is fetched from a holder within two round trips, however many peers are slow", async () => {
  const config = testConfig({ powers: Array<number>(40).fill(1) });
  const membersOf = (each: EpochConfig) => createMembership(each, config.members[0]?.peerKey ?? "", (key) => key);
  // A later epoch is known, in which others have the seats.
  const [own, later] = [membersOf(config), membersOf({ ...config, members: config.members.toReversed() })];
  const signer = own.peerOf(seatIndex(3));
  const world = createSimWorld(1);
  const block = testBlock(1);
  const heights = { finalizedHeight: height(0), lowestHeight: height(1) };
  const bytes = encodeBlocks({ blocks: [encodeBlock(block)], finalization: undefined, outcomes: [], ...heights });
  const fed: Input[] = [];
  const asked: string[] = [];
  const options: unknown = {
    clock: createSimClock(world),
    membership: () => later,
    peerAt: own.peerOf,
    state: () => ({ finalized: { height: height(0) }, pacemaker: { roundTrip: 80 } }),
    executed: () => height(0),
    network: {
      request(peer: string) {
        asked.push(peer);
        return asked.length < 30 ? new Promise(() => {}) : Promise.resolve({ kind: "ok", bytes });
      },
    },
    feed: (input: Input) => fed.push(input),
    limits: { replyBlocks: 256, requestTimeoutMs: 5_000 },
  };
  const blocks = createBlockSync(options as BlockSyncOptions);
  blocks.fetch({ kind: "fetch-blocks", tip: block.hash, above: height(0), from: [seatIndex(3)] });
  await world.runFor(200);
  expect(fed).toMatchObject([{ kind: "blocks", blocks: [{ hash: block.hash }] }]);
  expect(asked[0]).toBe(signer);
  blocks.stop();
});

test.each([
  ["executes slowly, and lacks at most private payloads of executed blocks, takes no checkpoint", 60, false],
  ["lacks payments of the next block takes one", 61, true],
])("while peers keep few blocks, a member that %s", async (_, awaited, takes) => {
  const config = testConfig({ powers: [1, 1, 1, 1] });
  const members = createMembership(config, config.members[0]?.peerKey ?? "", (key) => key);
  const heights = { finalizedHeight: height(101), lowestHeight: height(90) };
  const bytes = encodeBlocks({ blocks: [], finalization: undefined, outcomes: [], ...heights });
  const world = createSimWorld(1);
  let isTaken = false;
  const options: unknown = {
    clock: createSimClock(world),
    keys: () => ({ config }),
    membership: () => members,
    peerAt: members.peerOf,
    state: () => ({ finalized: { height: height(100) }, awaitedBatches: new Map([["a batch", awaited]]) }),
    executed: () => height(60),
    backlog: () => 40,
    async checkpoint() {
      isTaken = true;
      return false;
    },
    network: { request: async () => ({ kind: "ok", bytes }) },
    penalizePeer: () => {},
    limits: { replyBlocks: 256, requestTimeoutMs: 5_000, executionBacklog: 128 },
  };
  const blocks = createBlockSync(options as BlockSyncOptions);
  for (const seat of [1, 2, 3]) blocks.probePeer(seatIndex(seat));
  await world.runFor(1_000);
  expect(isTaken).toBe(takes);
  blocks.stop();
});

test("a request that all peers have failed is repeated, although a later one for another block is no longer needed", async () => {
  const config = testConfig({ powers: [1, 1, 1, 1] });
  const members = createMembership(config, config.members[0]?.peerKey ?? "", (key) => key);
  const [lacking, arrived] = [testBlock(1), testBlock(2)];
  const core = { fetchingBlocks: new Set([lacking.hash, arrived.hash]), blocks: new Map() };
  const world = createSimWorld(1);
  let tips: string[] = [];
  const options: unknown = {
    clock: createSimClock(world),
    membership: () => members,
    peerAt: members.peerOf,
    state: () => ({ ...core, finalized: { height: height(0) }, pacemaker: { roundTrip: 1 } }),
    executed: () => height(0),
    backlog: () => 0,
    network: {
      async request(_peer: string, _protocol: string, bytes: Uint8Array) {
        tips.push(...[lacking.hash, arrived.hash].filter((tip) => Buffer.from(bytes).includes(tip, "hex")));
        return { kind: "failed", reason: "unreachable" };
      },
    },
    limits: { replyBlocks: 256, requestTimeoutMs: 5_000 },
  };
  const blocks = createBlockSync(options as BlockSyncOptions);
  for (const tip of core.fetchingBlocks) blocks.fetch({ kind: "fetch-blocks", tip, above: height(0), from: [] });
  await world.runFor(1_000);
  expect(new Set(tips)).toEqual(core.fetchingBlocks);
  core.blocks.set(arrived.hash, arrived);
  tips = [];
  await world.runFor(15_000);
  expect(new Set(tips)).toEqual(new Set([lacking.hash]));
  blocks.stop();
});
