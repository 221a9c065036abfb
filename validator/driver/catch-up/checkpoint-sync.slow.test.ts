import { expect, test } from "vitest";
import {
  decodeCheckpointPart,
  decodeFetchCheckpoint,
  encodeCheckpointPart,
} from "../../../protocol/codec/peer-requests.ts";
import { exportedIdBytes, idsPerPart } from "../../../protocol/ledger/proofs/remembered-ids-verification.ts";
import type { SimNetworkPort } from "../../simulator/ports/sim-network.ts";
import type { StagedIds, StagedRange } from "../../storage/remembered-ids/staging.ts";
import type { Network } from "../io-interfaces.ts";
import { createSwarm, type Swarm } from "../testing/swarm.ts";
import {
  allMembers,
  expectSameRoots,
  submitUntilAccepted,
  tamperWithReplies,
  withoutBlocksBelow,
} from "../testing/swarm-helpers.ts";
import { statePart } from "./checkpoint-transfer.ts";

/** No peer serves blocks below this height any more. */
const lowest = 20;
const swarmOptions = { learners: 1, parameters: { checkpointInterval: 5, idleInterval: 10_000, tickInterval: 10_000 } };

const refused = ({ nodes }: Swarm) => nodes[4]!.events.filter(({ kind }) => kind === "checkpoint-refused");

test("an endless checkpoint delays a syncing validator for seconds only", async () => {
  const asked: number[] = [];
  let truth: ReturnType<typeof decodeCheckpointPart> | undefined;
  /** Everyone's first checkpoint comes from this member, which sends a little state every two seconds. */
  const endless = (index: number, port: SimNetworkPort): Network => ({
    ...port,
    onRequest: (handler) =>
      port.onRequest(async (from, protocol, bytes) => {
        if (protocol === "fetch-blocks" && swarm.nodes[4]!.store)
          return withoutBlocksBelow(lowest, await handler(from, protocol, bytes));
        const request = protocol === "fetch-checkpoint" ? decodeFetchCheckpoint(bytes) : undefined;
        if (request?.kind !== "ok" || request.value.ids) return handler(from, protocol, bytes);
        asked.push(index);
        if (index !== asked[0]) return handler(from, protocol, bytes);
        truth ??= decodeCheckpointPart(await handler(from, protocol, bytes));
        if (truth.kind === "refused") throw new Error(truth.error.reason);
        await new Promise<void>((resolve) => swarm.world.schedule(1_900, resolve));
        const content = new Uint8Array(1 << 16);
        content[0] = statePart;
        return encodeCheckpointPart({ ...truth.value, parts: 60_000, content });
      }),
  });
  const swarm = createSwarm({ ...swarmOptions, seed: 53, port: endless });
  for (const i of allMembers) await swarm.start(i);
  await swarm.until(() => allMembers.every((i) => swarm.status(i).executedHeight > lowest + 14), 2_000_000);
  await swarm.start(4);
  await swarm.until(() => swarm.status(4).executedHeight > 0, 25_000);
  expect(new Set(asked).size).toBe(2);
  const reason = "it stopped answering, or is too slow";
  expect(refused(swarm)).toContainEqual({ kind: "checkpoint-refused", peer: swarm.nodes[asked[0]!]!.name, reason });
  await expectSameRoots(swarm, [...allMembers, 4]);
});

/** A learner needs a checkpoint, and the first member that it asks for state, or for ids, sends such parts without an end. */
async function syncFromByzantinePeer(of: "state" | "ids", nextPart: () => Uint8Array, parts?: number) {
  let byzantine: number | undefined;
  const swarm = createSwarm({
    ...swarmOptions,
    seed: 54,
    port: tamperWithReplies((index, protocol, truth) => {
      if (protocol === "fetch-blocks" && swarm.nodes[4]!.store) return withoutBlocksBelow(lowest, truth);
      const part = protocol === "fetch-checkpoint" ? decodeCheckpointPart(truth) : undefined;
      if (part?.kind !== "ok" || (part.value.parts > 0 ? "state" : "ids") !== of) return truth;
      byzantine ??= index;
      if (index !== byzantine) return truth;
      return encodeCheckpointPart({
        ...part.value,
        parts: parts ?? part.value.parts,
        content: nextPart(),
      });
    }),
  });
  for (const i of allMembers) await swarm.start(i);
  await swarm.until(() => allMembers.every((i) => swarm.status(i).executedHeight > lowest + 14), 2_000_000);
  const { disk, events } = swarm.nodes[4]!;
  disk.capacity = 8 << 20;
  await swarm.start(4);
  await swarm.until(() => swarm.status(4).executedHeight > 0, 700_000);
  expect(events.filter(({ kind }) => kind === "disk")).toEqual([]);
  await expectSameRoots(swarm, [...allMembers, 4]);
  return events.filter(
    (event) =>
      (event.kind === "checkpoint-refused" || event.kind === "peer-penalized") &&
      event.peer === swarm.nodes[byzantine!]!.name,
  );
}

test("endless remembered ids do not fill a syncing validator's volume, and it takes other peers' ids", async () => {
  let sent = 0;
  /** Returns a full part with made-up ids of the next block. */
  const moreIds = () => {
    const content = new Uint8Array(idsPerPart * exportedIdBytes);
    const view = new DataView(content.buffer);
    for (let at = 0; at < content.length; at += exportedIdBytes) {
      view.setUint32(at, ++sent, true);
      // The first two are the halves of a receipts root, without which they would be refused at once.
      const position = (sent - 1) % idsPerPart;
      content[at + 19] = position < 2 ? 0x20 : 1;
      view.setUint32(at + 20, Math.ceil(sent / idsPerPart), true);
      view.setUint32(at + 24, position, true);
    }
    return content;
  };
  const events = await syncFromByzantinePeer("ids", moreIds);
  expect(sent).toBeGreaterThan(0);
  expect(events).toMatchObject([{ kind: "peer-penalized", reason: expect.stringContaining("wrong-ids") }]);
});

test("an endless state does not fill a syncing validator's memory, and it uses another peer's checkpoint", async () => {
  const content = new Uint8Array(7 << 20);
  content[0] = statePart;
  let sent = 0;
  const refusals = await syncFromByzantinePeer(
    "state",
    () => {
      sent += content.length;
      // Without the validator's bound, this keeps the test from running out of memory.
      if (sent > 100 << 20) throw new Error("enough");
      return content;
    },
    60_000,
  );
  expect(sent).toBeLessThan(80 << 20);
  expect(refusals).toMatchObject([{ reason: "its state is larger than is taken at first" }]);
});

test("a learner follows although peers drop the checkpoint and its blocks while it checks the ids", async () => {
  const interval = 5;
  const heightOf = (node: number) => swarm.nodes[node]!.driver?.services.status().executedHeight ?? 0;
  const ranges: StagedRange[] = [];
  const reasons: string[] = [];
  /** Checking takes as long as the chain needed for half of the blocks. */
  const slow = (staged: StagedIds): StagedIds => ({
    ...staged,
    async begin(range) {
      ranges.push(range);
      const until = heightOf(0) + (range.height - range.above) / 2;
      while (heightOf(0) < until) await new Promise<void>((resolve) => swarm.nodes[4]!.clock.after(500, resolve));
      if (ranges.length === 1) expect(swarm.nodes[0]!.store!.lowestHeight).toBeGreaterThan(range.height + 1);
      return staged.begin(range);
    },
    add(ids, certified) {
      reasons.push(swarm.status(4).notReady);
      return staged.add(ids, certified);
    },
  });
  const swarm: Swarm = createSwarm({
    seed: 1,
    learners: 1,
    segmentBytes: 1 << 13,
    limits: { replyBlocks: 8 },
    parameters: { checkpointInterval: interval, idleInterval: 5_000, tickInterval: 5_000 },
    store: (_, store) => Object.create(store, { stageIds: { value: () => slow(store.stageIds()) } }),
  });
  for (const i of allMembers) await swarm.start(i);
  await submitUntilAccepted(swarm, 0, "before");
  await swarm.until(() => heightOf(0) > 10 * interval, 600_000);
  await swarm.start(4);
  await swarm.until(() => ranges.length > 0, 60_000);
  await submitUntilAccepted(swarm, 0, "during");
  await swarm.until(() => heightOf(4) === heightOf(0), 600_000);
  expect(reasons[0]).toMatch(/^catching up: .* 0 % of the blocks, the time left is not known yet$/);
  expect(swarm.status(4)).toMatchObject({ role: "learner", notReady: "" });
  expect(ranges[1]?.above).toBeGreaterThanOrEqual(ranges[0]!.height);
  expect(swarm.nodes[4]!.store!.ids.size).toBe(swarm.nodes[0]!.store!.ids.size);
  await expectSameRoots(swarm, [...allMembers, 4]);
});
