import { fail } from "node:assert";
import { expect, test } from "vitest";
import { decodeCheckpointPart, encodeCheckpointPart } from "../../../protocol/codec/peer-requests.ts";
import { height } from "../../../protocol/consensus/types.ts";
import { ruleBook } from "../../../protocol/ledger/rules-by-version.ts";
import { rulesOfTwo } from "../../../protocol/ledger/testing/chain.ts";
import { createSwarm, type Swarm, type SwarmOptions } from "../testing/swarm.ts";
import { allMembers, submitUntilAccepted, submitUntilSettled, tamperWithReplies } from "../testing/swarm-helpers.ts";

const checkpointInterval = 10;
const [learner, successor] = [4, 5];
/** An account can make two of three such payments. A release that takes every message for all or none makes none. */
const large = 400_000_000;
const allOrNone = new Map([[1, rulesOfTwo.get(2)!]]);

async function passBlocks(swarm: Swarm, blocks: number): Promise<void> {
  const until = swarm.status(0).executedHeight + blocks;
  await swarm.until(() => swarm.status(0).executedHeight >= until, 120_000);
}

/** A chain whose 13 payments lie many checkpoints and epochs after genesis, and as many before its newest block. */
async function quietChain(options: Partial<SwarmOptions> = {}): Promise<Swarm> {
  const parameters = { epochBlocks: 25, checkpointInterval, idleInterval: 50 };
  const swarm = createSwarm({ seed: 61, learners: 2, segmentBytes: 1 << 14, parameters, ...options });
  for (const i of allMembers) await swarm.start(i);
  await passBlocks(swarm, 3 * checkpointInterval);
  await submitUntilSettled(swarm, 0, "small");
  await submitUntilAccepted(swarm, 1, "large", 3, large);
  await passBlocks(swarm, 6 * checkpointInterval);
  return swarm;
}

async function replayOf(swarm: Swarm, node = learner) {
  await swarm.start(node);
  const { events } = swarm.nodes[node]!;
  await swarm.until(() => events.some(({ kind }) => kind === "history-replayed"), 180_000);
  expect(events).toContainEqual(expect.objectContaining({ kind: "catch-up", source: "checkpoint" }));
  const { role, releaseChecks } = swarm.status(node);
  expect(role).toBe("learner");
  return releaseChecks.replay;
}

const sound = { isDone: true, payments: 13, mismatch: undefined, failure: "", problem: "" };

test("a newcomer executes the last payments again, also after every member has restarted", async () => {
  const swarm = await quietChain();
  for (const i of allMembers) {
    swarm.crash(i);
    await swarm.start(i);
  }
  const replay = await replayOf(swarm);
  expect(replay).toMatchObject(sound);
  // The empty blocks before and after the payments are left out.
  expect(replay.blocks).toBeLessThan(4 * checkpointInterval);
  // It can serve the next newcomer.
  expect(swarm.nodes[learner]!.store!.replayStarts.kept[0]).toMatchObject({ payments: 0 });
});

test("a release with other rules follows the quiet chain, and fails on its history", async () => {
  const swarm = await quietChain({ rules: (node) => (node === learner ? allOrNone : ruleBook) });
  expect((await replayOf(swarm)).mismatch).toMatchObject({ expected: expect.stringMatching(/^[0-9a-f]{64}$/) });
  expect(await replayOf(swarm, successor)).toMatchObject(sound);
});

test("a newcomer that cannot save the old state says so, and executes the payments all the same", async () => {
  const swarm = await quietChain({
    store(node, store) {
      if (node === learner) store.replayStarts.offer = () => Promise.reject(new Error("no space left"));
      return store;
    },
  });
  expect(await replayOf(swarm)).toMatchObject(sound);
  const failures = swarm.nodes[learner]!.events.filter(({ kind }) => kind === "history-not-kept");
  expect(failures[0]).toMatchObject({ error: "Error: no space left" });
});

test("a release that throws on an old payment says so", async () => {
  const transferEach = () => fail("it cannot");
  const broken = new Map([[1, { ...ruleBook.get(1)!, transferEach }]]);
  const swarm = await quietChain({ rules: (node) => (node === learner ? broken : ruleBook) });
  expect((await replayOf(swarm)).failure).toMatch(/^height \d+: it cannot/);
});

test.each<[string, (content: Uint8Array, at: number) => { content: Uint8Array; at: number }]>([
  ["a false state", (content, at) => ({ content: content.with(-1, content.at(-1)! ^ 1), at })],
  ["a true state under an earlier height", (content, at) => ({ content, at: at - 1 })],
  ["genesis", (content) => ({ content, at: 0 })],
  ["a state after the payments", (content, at) => ({ content, at: at + 5 * checkpointInterval })],
])("a member that offers %s neither hides the payments nor has a sound release blamed", async (_, falsify) => {
  let lies = 0;
  const port = tamperWithReplies((member, protocol, truth) => {
    const reply = protocol === "fetch-checkpoint" && member === 0 ? decodeCheckpointPart(truth) : undefined;
    if (reply?.kind !== "ok" || reply.value.proof || reply.value.parts === 0) return truth;
    lies += 1;
    const { content, at } = falsify(reply.value.content, reply.value.height);
    return encodeCheckpointPart({ ...reply.value, content, height: height(at) });
  });
  const replay = await replayOf(await quietChain({ port }));
  expect(replay).toMatchObject(sound);
  expect(replay.blocks).toBeLessThan(3 * checkpointInterval);
  expect(lies).toBeGreaterThan(0);
});
