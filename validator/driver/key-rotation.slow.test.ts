/**
 * Seats get new keys one after the other, as in every blue-green rollout, and their former holders are removed. A
 * validator that was offline meanwhile lists peers that no longer exist.
 */
import { expect, test } from "vitest";
import { decodeCheckpointPart, encodeCheckpointPart } from "../../protocol/codec/peer-requests.ts";
import { memberKeys } from "../../protocol/crypto/bls.ts";
import { encodeHandovers, extractHandovers, followHandovers } from "./catch-up/handover-transfer.ts";
import type { Network } from "./io-interfaces.ts";
import { seatRotation } from "./testing/governance-transactions.ts";
import { createSwarm, type Swarm, startSwarm } from "./testing/swarm.ts";
import { awaitResult, submitUntilAccepted } from "./testing/swarm-helpers.ts";

const away = 3;

/**
 * Gives the first seats to the learners of the same numbers, and removes the former holders. Each of these accepts
 * payments in its last epoch, so those of every epoch come from members that are gone afterwards.
 */
async function replaceKeys(swarm: Swarm, seats: readonly number[]): Promise<void> {
  const successors = seats.map((seat) => 4 + seat);
  for (const seat of seats) {
    await submitUntilAccepted(swarm, seat, `last of ${seat}`);
    const next = swarm.signersOf(4 + seat);
    // One member is away, so the next quorum needs the new keys.
    const rotation = { ...seatRotation(swarm, seat, next), withoutLiveQuorum: true };
    const { bytes } = swarm.governance(seat, rotation);
    expect(await swarm.driver(4).services.submitGovernance(bytes)).toMatchObject({ kind: "accepted" });
    await swarm.until(() => successors.every((i) => swarm.status(i).epoch === seat + 1), 20_000);
  }
  for (const seat of seats) swarm.crash(seat);
}

test.each([
  ["a member that was away", away],
  ["a learner that starts from genesis", 7],
])("%s follows the chain although every other seat has new keys", async (_, late) => {
  const swarm = createSwarm({ seed: 7, learners: 4, parameters: { idleInterval: 200 } });
  for (const i of [0, 1, 2, 4, 5, 6]) await swarm.start(i);
  await replaceKeys(swarm, [0, 1, 2]);
  await swarm.start(late);
  await swarm.until(() => swarm.status(late).executedHeight > swarm.status(4).finalizedHeight - 3, 20_000);
});

test("a learner that has executed the change of keys from old blocks can lead a later one from genesis", async () => {
  const late = 7;
  const swarm = createSwarm({ seed: 7, learners: 4, parameters: { idleInterval: 200 } });
  for (const i of [0, 1, 2, 4, 5, 6]) await swarm.start(i);
  await replaceKeys(swarm, [0, 1, 2]);
  await swarm.start(late);
  await swarm.until(() => swarm.nodes[late]!.store!.handovers.size === 3, 60_000);
  const { handovers } = await awaitResult(swarm, swarm.driver(late).services.chainReport(0, []));
  const path = await followHandovers(3, memberKeys(swarm.genesisConfig), async () => encodeHandovers(handovers));
  expect(path.kind).toBe("path");
});

test("one member that sends minimal replies as late as it may does not keep a validator from rejoining", async () => {
  const swarm = createSwarm({
    seed: 7,
    learners: 4,
    parameters: { idleInterval: 1_000 },
    port: (node, port) => (node === away ? { ...port, self: port.self, requestAt } : port),
  });
  let delayed = 0;
  /** The first seat's answers come after 4.9 s, with one handover at a time. */
  const requestAt: Network["requestAt"] = async (address, ...question) => {
    const reply = await swarm.nodes[away]!.port.requestAt(address, ...question);
    if (!address.endsWith("seat-0") || reply.kind !== "ok") return reply;
    delayed += 1;
    await new Promise<void>((resolve) => swarm.world.schedule(4_900, resolve));
    const part = decodeCheckpointPart(reply.bytes);
    const list = part.kind === "ok" ? extractHandovers(part.value) : undefined;
    if (part.kind !== "ok" || !list || list.length === 0) return reply;
    const content = part.value.content.subarray(0, 5 + Buffer.from(list).readUInt32LE(0));
    return { kind: "ok", bytes: encodeCheckpointPart({ ...part.value, content }) };
  };
  for (const i of [0, 1, 2, 4, 5, 6]) await swarm.start(i);
  await replaceKeys(swarm, [0, 1, 2]);
  await swarm.start(away);
  await swarm.until(() => swarm.status(away).executedHeight > swarm.status(5).finalizedHeight - 3, 20_000);
  expect(delayed).toBeGreaterThan(0);
});

test("a member that knows one of the others takes their checkpoint when old blocks are gone", async () => {
  const parameters = { checkpointInterval: 6, idleInterval: 100, suspectAfter: 200 };
  const swarm = await startSwarm({ seed: 7, learners: 2, segmentBytes: 1 << 13, parameters });
  swarm.crash(away);
  await replaceKeys(swarm, [0, 1]);
  await swarm.until(() => [2, 4, 5].every((i) => swarm.nodes[i]!.store!.lowestHeight > 20), 60_000);
  // The member knows no address, and the others dial it.
  swarm.network.setResolver(() => undefined);
  await swarm.start(away);
  await swarm.until(() => swarm.status(away).executedHeight > swarm.status(2).finalizedHeight - 3, 20_000);
});
