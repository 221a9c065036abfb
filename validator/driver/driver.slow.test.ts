import { describe, expect, test } from "vitest";
import { buildBatch } from "../../protocol/codec/batch.ts";
import { checkMessage, messageIdHash } from "../../protocol/codec/payment-message.ts";
import {
  decodeBlocks,
  decodeCheckpointPart,
  encodeBatchPush,
  encodeBlocks,
  encodeCheckpointPart,
} from "../../protocol/codec/peer-requests.ts";
import { unwrap } from "../../protocol/codec/testing/unwrap.ts";
import { height } from "../../protocol/consensus/types.ts";
import { exportedIdBytes } from "../../protocol/ledger/proofs/remembered-ids-verification.ts";
import { verifyProof } from "../../protocol/ledger/proofs/settlement-proof.ts";
import { decodeHandover } from "../../protocol/ledger/proofs/settlement-proof-codec.ts";
import { parseHandoverSet } from "../../protocol/ledger/proofs/validator-set-handover.ts";
import { receiptCode } from "../../protocol/ledger/state/receipt-codes.ts";
import type { Reply } from "./io-interfaces.ts";
import { startSwarm } from "./testing/swarm.ts";
import {
  allMembers,
  allSettled,
  awaitResult,
  expectSameRoots,
  submitAndAwait,
  submitUntilAccepted,
  submitUntilSettled,
  tamperWithReplies,
} from "./testing/swarm-helpers.ts";
import { anchorOf, clockOf } from "./testing/trust-anchor.ts";

describe("four validators", () => {
  test("a message is accepted, final, executed and settled on every one, and their roots agree", async () => {
    const swarm = await startSwarm({ seed: 1 });
    await swarm.world.runFor(3_000);
    const before = swarm.world.now();
    await submitUntilAccepted(swarm, 0, "m1");
    await swarm.until(allSettled(swarm, 10), 2_000);
    expect(swarm.world.now() - before).toBeLessThan(60);
    await expectSameRoots(swarm);
  });

  test("an institution's accounts are those of the newest executed block, with what they paid today", async () => {
    const swarm = await startSwarm({ seed: 1 });
    const states = (institution: number) => swarm.driver(0).services.accounts(institution);
    const [debtor, creditor] = [states(0).accounts[0], states(1).accounts[0]];
    swarm.submit(0, swarm.message({ id: "m1", payments: 3, amount: 7 }));
    await swarm.until(allSettled(swarm, 3), 2_000);
    const day = { businessDate: 20_260_101, closesAt: BigInt(Date.UTC(2026, 0, 2)), nextBusinessDate: 20_260_102 };
    expect(states(0).height).toBe(swarm.status(0).executedHeight);
    expect(states(0).accounts).toEqual([{ ...debtor, ...day, balance: (debtor?.balance ?? 0n) - 21n, paidToday: 21n }]);
    expect(states(1).accounts).toEqual([{ ...creditor, ...day, balance: (creditor?.balance ?? 0n) + 21n }]);
  });

  test("resubmitting a message is idempotent; another message with its id is refused", async () => {
    const swarm = await startSwarm({ seed: 2 });
    const message = swarm.message({ id: "m1" });
    const twice = [
      swarm.submit(0, message),
      swarm.submit(0, message),
      swarm.submit(0, swarm.message({ id: "m1", amount: 7 })),
    ];
    await swarm.until(() => twice.every(({ result }) => result !== undefined), 1_000);
    expect(twice.map(({ result }) => result?.kind)).toEqual(["accepted", "accepted", "refused"]);
    await swarm.until(allSettled(swarm, 1), 2_000);
    const later = swarm.submit(2, message);
    await swarm.until(() => later.result !== undefined, 1_000);
    expect(later.result?.kind).toBe("accepted");
    await swarm.world.runFor(1_000);
    expect(swarm.settled(0)).toBe(1);
  });

  test("many messages at many validators fill batches while others are in flight", async () => {
    const swarm = await startSwarm({ seed: 3 });
    for (let i = 0; i < 200; i++) {
      swarm.submit(i % 4, swarm.message({ id: `m${i}`, payments: 5, institution: i % 4 }));
      if (i % 8 === 7) await swarm.world.runFor(1);
    }
    await swarm.until(allSettled(swarm, 1_000), 5_000);
    await expectSameRoots(swarm);
    const sealed = swarm.nodes.flatMap((node) => node.events.filter((event) => event.kind === "batch-sealed"));
    expect(sealed.length).toBeLessThan(100);
    expect(swarm.status(0).queuedPayments).toBe(0);
  });

  test("settled blocks stream in order, once, from any height", async () => {
    const swarm = await startSwarm({ seed: 4 });
    const early = swarm.stream(1, 1);
    for (let i = 0; i < 5; i++) await submitUntilAccepted(swarm, i % 4, `m${i}`);
    await swarm.until(allSettled(swarm, 50), 2_000);
    const late = swarm.stream(1, 1);
    const messages = () => [early, late].map(({ blocks }) => blocks.flatMap((block) => block.messages).length);
    await swarm.until(() => messages().every((count) => count === 5), 1_000);
    expect(late.blocks).toEqual(early.blocks);
    const heights = early.blocks.map(({ height }) => height);
    expect(heights).toEqual([...new Set(heights)].sort((a, b) => a - b));
    // Blocks without settled payments still carry the time.
    const { time } = early.blocks.at(-1)!;
    await swarm.until(() => early.blocks.at(-1)!.time > time + 2_000, 5_000);
    expect(early.blocks.at(-1)?.messages).toEqual([]);
    early.stop();
    late.stop();
  });
});

test("a settled payment's proof is verified offline from genesis; one that was rejected has none", async () => {
  const swarm = await startSwarm({ seed: 20 });
  await submitUntilAccepted(swarm, 0, "a", 7);
  await submitUntilAccepted(swarm, 1, "poor", 1, 2_000_000_000);
  await swarm.world.runFor(3_000);
  const query = (uetr: Uint8Array) => awaitResult(swarm, swarm.driver(2).services.proof(0, uetr), 1_000);
  const result = await query(swarm.uetr("a", 4));
  expect(result.kind).toBe("proof");
  if (result.kind !== "proof") return;
  expect(verifyProof(result.bytes, anchorOf(swarm), clockOf(swarm))).toMatchObject({
    kind: "settled",
    institution: 0,
    payment: { amount: 1 },
  });
  const poor = await query(swarm.uetr("poor", 0));
  expect(poor.kind).toBe("none");
  const state = await awaitResult(swarm, swarm.driver(2).services.payment(0, { uetr: swarm.uetr("poor", 0) }), 1_000);
  expect(state).toMatchObject({ kind: "settled", code: receiptCode("insufficient-funds") });
});

test("a payment is proven across epochs, from genesis and from a later epoch's set, after a restart too", async () => {
  const swarm = await startSwarm({ seed: 36, parameters: { epochBlocks: 6, idleInterval: 50 } });
  await submitUntilAccepted(swarm, 0, "a", 7);
  const epochOf = () => swarm.status(2).epoch;
  await swarm.until(() => epochOf() >= 3, 20_000);
  swarm.crash(2);
  await swarm.start(2);
  const start = epochOf();
  await swarm.until(() => epochOf() > start, 20_000);
  await swarm.world.runFor(200);
  const kept = [...swarm.nodes[2]!.store!.handovers.entries()];
  expect(kept.map(([epoch]) => epoch)).toEqual(kept.map((_, i) => i + 1));
  expect(kept.length).toBeGreaterThanOrEqual(3);
  const query = (from: number) =>
    awaitResult(swarm, swarm.driver(2).services.proof(0, swarm.uetr("a", 4), from), 1_000);
  const second = decodeHandover(kept[1]![1])!;
  const { members } = parseHandoverSet(second)!;
  const configs = [swarm.genesisConfig, { ...swarm.genesisConfig, epoch: second.header.epoch, members }];
  for (const config of configs) {
    const result = await query(config.epoch);
    expect(result).toMatchObject({ kind: "proof" });
    if (result.kind !== "proof") return;
    const anchor = { ...anchorOf(swarm), config };
    expect(verifyProof(result.bytes, anchor, clockOf(swarm))).toMatchObject({
      kind: "settled",
      payment: { amount: 1 },
    });
  }
  expect(await query(1_000)).toEqual({ kind: "none", reason: "epoch 1000 has not begun" });
});

describe("crashes", () => {
  test("one dies under load: the others go on; it comes back, catches up and has the same root", async () => {
    const swarm = await startSwarm({ seed: 5 });
    for (let i = 0; i < 10; i++) await submitUntilAccepted(swarm, i % 4, `a${i}`);
    swarm.crash(3);
    for (let i = 0; i < 20; i++) await submitUntilAccepted(swarm, i % 3, `b${i}`);
    await swarm.until(allSettled(swarm, 300, [0, 1, 2]), 20_000);
    await swarm.start(3);
    await swarm.until(() => swarm.status(3).executedHeight >= swarm.status(0).finalizedHeight - 1, 20_000);
    await submitUntilSettled(swarm, 3, "back");
    await expectSameRoots(swarm);
  });

  test("two of four dead: nothing is final; restarted, it goes on and nothing accepted is lost", async () => {
    const swarm = await startSwarm({ seed: 6 });
    await submitUntilAccepted(swarm, 0, "a");
    swarm.crash(1);
    swarm.crash(2);
    const sent = swarm.submit(0, swarm.message({ id: "b", payments: 10 }));
    await swarm.until(() => sent.result !== undefined, 20_000);
    const height = swarm.status(0).finalizedHeight;
    await swarm.world.runFor(1_000);
    expect(swarm.status(0).finalizedHeight).toBeLessThanOrEqual(height + 2);
    expect(sent.result?.kind).toBe("accepted");
    await swarm.start(1);
    await swarm.start(2);
    const stream = swarm.stream(0, 1);
    await swarm.until(() => stream.blocks.flatMap(({ messages }) => messages).length === 2, 60_000);
    await expectSameRoots(swarm);
  });

  test("a Byzantine batch with an impossible institution does not prevent a restart", async () => {
    const swarm = await startSwarm({ seed: 8 });
    const bytes = swarm.message({ id: "m" });
    new DataView(bytes.buffer).setUint32(8, 0x0100_0000, true);
    const message = unwrap(checkMessage(bytes));
    const push = encodeBatchPush({ batch: buildBatch(0, [message]).bytes, privates: [] });
    const [to, byzantine] = swarm.nodes;
    const reply = await awaitResult(swarm, byzantine!.port.request(to!.name, "batch", push, 1_000), 2_000);
    expect(reply).toMatchObject({ kind: "ok" });
    swarm.crash(0);
    await swarm.start(0);
    await submitUntilSettled(swarm, 0, "next");
  });

  test("all four die at once, right after an acceptance: restarted, the message settles", async () => {
    const swarm = await startSwarm({ seed: 7 });
    for (let i = 0; i < 5; i++) await submitUntilAccepted(swarm, i % 4, `a${i}`);
    await submitUntilAccepted(swarm, 0, "last");
    for (const i of allMembers) swarm.crash(i);
    await swarm.world.runFor(500);
    await swarm.startAll();
    const streams = allMembers.map((i) => swarm.stream(i, 1));
    await swarm.until(
      () => streams.every(({ blocks }) => blocks.flatMap(({ messages }) => messages).length === 6),
      60_000,
    );
    await expectSameRoots(swarm);
    await submitUntilSettled(swarm, 1, "next");
  });
});

test("a validator that is more than one reply behind catches up while the others continue", async () => {
  const swarm = await startSwarm({ seed: 14, limits: { replyBlocks: 4 } });
  swarm.crash(3);
  for (let i = 0; i < 60; i++) await submitUntilAccepted(swarm, i % 3, `a${i}`);
  const load = [0, 1, 2].map(async (index) => {
    for (let i = 0; i < 60; i++) await submitUntilAccepted(swarm, index, `b${index} ${i}`);
  });
  await swarm.start(3);
  await Promise.all(load);
  const [first, last] = [0, 3].map((i) => swarm.status(i).finalizedHeight);
  expect((first ?? 0) - (last ?? 0)).toBeLessThan(8);
  await swarm.until(allSettled(swarm, 2_400), 20_000);
  await expectSameRoots(swarm);
});

describe("checkpoints", () => {
  test("a validator that was offline longer than blocks are retained resumes from a certified checkpoint", async () => {
    const parameters = { checkpointInterval: 5, idleInterval: 50, suspectAfter: 200 };
    const swarm = await startSwarm({ seed: 21, parameters, segmentBytes: 1 << 14 });
    for (let i = 0; i < 4; i++) await submitUntilAccepted(swarm, i, `a${i}`);
    swarm.crash(3);
    for (let i = 0; i < 30; i++) await submitUntilAccepted(swarm, i % 3, `b${i}`);
    await swarm.until(() => [0, 1, 2].every((i) => swarm.status(i).queuedPayments === 0), 20_000);
    await swarm.world.runFor(1_000);
    await swarm.start(3);
    const jumped = () =>
      swarm.nodes[3]!.events.some((event) => event.kind === "catch-up" && event.source === "checkpoint");
    await swarm.until(jumped, 20_000);
    await expectSameRoots(swarm);
    await submitUntilAccepted(swarm, 3, "c");
    // No block is held that has this message, but its id is still known.
    const { services } = swarm.driver(3);
    const queries = Promise.all([
      services.message(0, messageIdHash("b0")),
      services.payment(0, { uetr: swarm.uetr("b0", 0) }),
    ]);
    const [message, payment] = await awaitResult(swarm, queries, 1_000);
    expect(message).toMatchObject({ kind: "settled", outcome: undefined, rejected: 0 });
    const many = await awaitResult(swarm, services.messages(0, [messageIdHash("b0")]), 1_000);
    expect(many).toMatchObject([{ kind: "settled", outcome: undefined }]);
    expect(payment).toMatchObject({ kind: "settled", code: 0, record: new Uint8Array(0) });
    expect(await submitAndAwait(swarm, 3, "b0")).toMatchObject({ kind: "refused", code: "DU03" });
    // Its receiver finds it too, by either id, and no other bank does.
    for (const id of [{ uetr: swarm.uetr("b0", 0) }, { reference: swarm.reference("b0", 0) }]) {
      const askAs = (bank: number) => awaitResult(swarm, services.received(bank, id, new AbortController().signal));
      expect([await askAs(1), await askAs(2)]).toEqual([{ sender: 0, state: payment }, undefined]);
    }
    await swarm.until(() => swarm.status(3).queuedPayments === 0, 2_000);
    swarm.crash(3);
    await swarm.start(3);
    await expectSameRoots(swarm);
    await submitUntilSettled(swarm, 3, "d");
  });
});

test("a peer that leaves remembered ids out of its checkpoint is refused with the reason, and another is asked", async () => {
  // The peer that is asked first lies, the others do not.
  let byzantine: number | undefined;
  const swarm = await startSwarm({
    seed: 21,
    parameters: { checkpointInterval: 5, idleInterval: 50, suspectAfter: 200 },
    port: tamperWithReplies((index, protocol, truth) => {
      const reply = protocol === "fetch-blocks" ? decodeBlocks(truth) : undefined;
      // No peer keeps the oldest blocks.
      if (reply?.kind === "ok" && (reply.value.blocks[0]?.header.height ?? 0) <= 15)
        return encodeBlocks({ ...reply.value, blocks: [], finalization: undefined, lowestHeight: height(16) });
      const part = protocol === "fetch-checkpoint" ? decodeCheckpointPart(truth) : undefined;
      // Replies with remembered ids have no numbered parts.
      if (part?.kind !== "ok" || part.value.parts > 0 || part.value.content.length === 0) return truth;
      byzantine ??= index;
      if (index !== byzantine) return truth;
      const content = part.value.content.subarray(exportedIdBytes);
      return encodeCheckpointPart({ ...part.value, content });
    }),
  });
  for (let i = 0; i < 4; i++) await submitUntilAccepted(swarm, i, `a${i}`);
  swarm.crash(3);
  for (let i = 0; i < 12; i++) await submitUntilAccepted(swarm, i % 3, `b${i}`);
  await swarm.until(() => [0, 1, 2].every((i) => swarm.status(i).queuedPayments === 0), 20_000);
  await swarm.world.runFor(1_000);
  await swarm.start(3);
  const events = swarm.nodes[3]!.events;
  const refused = () =>
    events.some((event) => event.kind === "peer-penalized" && event.reason.startsWith("wrong-ids: "));
  await swarm.until(() => events.some((event) => event.kind === "catch-up" && event.source === "checkpoint"), 30_000);
  expect(refused()).toBe(true);
  expect(byzantine).toBeDefined();
  await expectSameRoots(swarm);
  await submitUntilSettled(swarm, 3, "c");
});

describe("networks", () => {
  test("loss, duplication and reordering delay, and change nothing else", async () => {
    const swarm = await startSwarm({ seed: 14 });
    for (const from of swarm.nodes)
      for (const to of swarm.nodes)
        if (from !== to) swarm.network.link(from.name, to.name, { loss: 0.1, duplicate: 0.2, delay: [1, 40] });
    for (let i = 0; i < 10; i++) await submitUntilAccepted(swarm, i % 4, `m${i}`);
    await swarm.until(allSettled(swarm, 100), 60_000);
    await expectSameRoots(swarm);
  });

  test("a partitioned minority catches up once the partition heals", async () => {
    const swarm = await startSwarm({ seed: 15 });
    await submitUntilAccepted(swarm, 0, "a");
    const names = swarm.nodes.map(({ name }) => name);
    swarm.network.partition([names.slice(0, 3), names.slice(3)]);
    for (let i = 0; i < 10; i++) await submitUntilAccepted(swarm, i % 3, `b${i}`);
    await swarm.until(() => swarm.status(3).notReady !== "", 5_000);
    swarm.network.heal();
    await swarm.until(allSettled(swarm, 110), 60_000);
    await expectSameRoots(swarm);
  });

  test("malformed messages are refused, and their sender is penalized", async () => {
    const swarm = await startSwarm({ seed: 16 });
    swarm.nodes[3]!.port.broadcast(new Uint8Array([1, 2, 3, 4]));
    const replies: Reply[] = [];
    const bytes = new Uint8Array(40).fill(255);
    void swarm.nodes[3]!.port.request(swarm.nodes[0]!.name, "batch", bytes, 1_000).then((reply) => replies.push(reply));
    await submitUntilAccepted(swarm, 0, "a");
    await swarm.until(() => replies.length > 0, 1_000);
    expect(replies[0]).toMatchObject({ kind: "failed", failure: { kind: "refused" } });
    expect(swarm.network.penalties.filter(({ peer }) => peer === swarm.nodes[3]!.name).length).toBe(4);
  });
});

test("a seed determines the run: the same events in the same order", async () => {
  const run = async () => {
    const swarm = await startSwarm({ seed: 17 });
    for (let i = 0; i < 5; i++) await submitUntilAccepted(swarm, i % 4, `m${i}`);
    await swarm.world.runFor(2_000);
    return { events: swarm.world.events(), now: swarm.world.now(), observed: swarm.nodes.map(({ events }) => events) };
  };
  expect(await run()).toEqual(await run());
});

describe("disks", () => {
  test("one slow disk does not delay the other validators", async () => {
    const swarm = await startSwarm({ seed: 8 });
    (swarm.nodes[2] ?? swarm.nodes[0])!.syncDelay = 300;
    await swarm.world.runFor(3_000);
    await submitUntilAccepted(swarm, 0, "a");
    await swarm.until(() => [0, 1, 3].every((i) => swarm.status(i).queuedPayments === 0), 5_000);
    await swarm.until(allSettled(swarm, 10), 10_000);
    await expectSameRoots(swarm);
  });

  test("a full disk stops the votes of its validator, is named, and recovers without a restart", async () => {
    const swarm = await startSwarm({ seed: 9 });
    await submitUntilAccepted(swarm, 0, "a");
    const node = swarm.nodes[1]!;
    node.disk.failing = "no-space";
    await swarm.until(() => swarm.status(1).notReady !== "", 10_000);
    expect(swarm.status(1)).toMatchObject({ voting: false });
    expect(swarm.status(1).notReady).toContain("no-space");
    const refused = swarm.submit(1, swarm.message({ id: "refused" }));
    await swarm.until(() => refused.result !== undefined, 100);
    expect(refused.result?.kind).toBe("not-ready");
    for (let i = 0; i < 5; i++) await submitUntilAccepted(swarm, 0, `b${i}`);
    node.disk.failing = undefined;
    await swarm.until(() => swarm.status(1).notReady === "", 20_000);
    await submitUntilAccepted(swarm, 1, "c");
    await swarm.until(allSettled(swarm, 70), 20_000);
    await expectSameRoots(swarm);
  });
});
