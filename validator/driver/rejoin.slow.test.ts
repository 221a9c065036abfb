import { expect, test } from "vitest";
import { decodeFetchBlocks, encodeBatchPush, encodeFetchBlocks } from "../../protocol/codec/peer-requests.ts";
import type { Digest } from "../../protocol/consensus/types.ts";
import { createSwarm, type Swarm, startSwarm } from "./testing/swarm.ts";
import { allMembers, submitUntilAccepted } from "./testing/swarm-helpers.ts";

test("a batch of an old block, sent to a member that forgot it in a restart, costs it a few turns and not all", async () => {
  const swarm = await startSwarm({
    seed: 93,
    segmentBytes: 1 << 13,
    parameters: { checkpointInterval: 5, idleInterval: 200 },
  });
  await submitUntilAccepted(swarm, 0, "a");
  await swarm.until(() => swarm.settled(3) === 10, 10_000);
  const [digest] = swarm.nodes[3]!.events.flatMap((event) => (event.kind === "block-final" ? event.batches : []));
  const batch = await swarm.nodes[3]!.store!.batch(digest as Digest);
  const isHeld = (index: number) => swarm.nodes[index]!.store!.hasBatch(digest as Digest);
  await swarm.until(() => !allMembers.some(isHeld), 60_000);
  swarm.crash(2);
  await swarm.start(2);
  await swarm.world.runFor(3_000);
  const timeouts = () =>
    swarm.nodes[0]!.events.filter((event) => event.kind === "consensus" && event.event.kind === "timed-out").length;
  const before = timeouts();
  const push = encodeBatchPush({ batch: batch!, privates: [] });
  void swarm.nodes[3]!.port.request(swarm.nodes[2]!.name, "batch", push, 1_000);
  await swarm.world.runFor(30_000);
  expect(isHeld(2)).toBe(true);
  expect(timeouts() - before).toBeGreaterThan(0);
  expect(timeouts() - before).toBeLessThan(10);
});

const [away, fourth] = [2, 3];
const others = [0, 1, fourth];
/** Blocks come fast, and the log soon drops them. */
const shortRetention = { segmentBytes: 1 << 13, limits: { replyBlocks: 8 } };
const parameters = { checkpointInterval: 6, idleInterval: 100 };

/** Runs until these members have dropped the blocks that the absent one lacks. */
async function leaveBehind(swarm: Swarm, who: readonly number[]): Promise<void> {
  const { finalizedHeight } = swarm.status(0);
  await swarm.until(() => who.every((i) => swarm.nodes[i]!.store!.lowestHeight > finalizedHeight + 20), 60_000);
}

test("a slow member that alone retains old blocks does not delay a validator that can sync a checkpoint", async () => {
  let isByzantine = false;
  let delayed = 0;
  const swarm: Swarm = createSwarm({
    ...shortRetention,
    seed: 5,
    parameters,
    store: (node, store) => (node === fourth ? Object.create(store, { prune: { value: async () => {} } }) : store),
    port: (node, port) => ({
      ...port,
      broadcast: (bytes) => (isByzantine && node === fourth ? undefined : port.broadcast(bytes)),
      onRequest: (handler) =>
        port.onRequest(async (from, protocol, bytes) => {
          const asked = protocol === "fetch-blocks" ? decodeFetchBlocks(bytes) : undefined;
          if (!isByzantine || node !== fourth) return handler(from, protocol, bytes);
          if (protocol === "fetch-checkpoint") throw new Error("later");
          if (asked?.kind !== "ok" || asked.value.tip !== undefined) return handler(from, protocol, bytes);
          delayed += 1;
          await new Promise<void>((resolve) => swarm.world.schedule(4_000, resolve));
          return handler(from, protocol, encodeFetchBlocks({ ...asked.value, limit: 1 }));
        }),
    }),
  });
  await swarm.startAll();
  swarm.crash(away);
  await leaveBehind(swarm, [0, 1]);
  // The Byzantine member is the nearest to the one that rejoins, and is asked first.
  for (const [from, to] of [[away, fourth] as const, [fourth, away] as const])
    swarm.network.link(swarm.nodes[from]!.name, swarm.nodes[to]!.name, { delay: [0.1, 0.2] });
  isByzantine = true;
  await swarm.world.runFor(500);
  const { finalizedHeight } = swarm.status(0);
  await swarm.start(away);
  await swarm.until(() => swarm.status(0).finalizedHeight > finalizedHeight + 3, 20_000);
  expect(delayed).toBeGreaterThan(0);
});

test("a checkpoint is available for rejoining when an epoch ended before its last one was proven", async () => {
  const { checkpointInterval } = parameters;
  let ending = false;
  const newest = [0, 0, 0, 0];
  const { bytes } = createSwarm({ seed: 5, parameters }).governance(0, {
    kind: "set-parameters",
    parameters: { idleInterval: 1_000 },
  });
  const swarm: Swarm = createSwarm({
    ...shortRetention,
    seed: 5,
    parameters,
    observe(node, event) {
      if (event.kind === "block-final") newest[node] = event.height;
      if (!ending || event.kind !== "consensus" || event.event.kind !== "notarized") return;
      // The checkpoint's block is notarized and not final yet, so the next one closes the epoch.
      if (newest[node]! % checkpointInterval === checkpointInterval - 1)
        void swarm.driver(node).services.submitGovernance(bytes);
    },
  });
  await swarm.startAll();
  swarm.crash(away);
  await leaveBehind(swarm, others);
  ending = true;
  await swarm.until(() => [0, 1].every((i) => swarm.status(i).epoch === 1), 20_000);
  swarm.crash(fourth);
  const { finalizedHeight } = swarm.status(0);
  expect(finalizedHeight % checkpointInterval).toBe(1);
  await swarm.start(away);
  await swarm.until(() => swarm.status(0).finalizedHeight > finalizedHeight + 3, 20_000);
});
