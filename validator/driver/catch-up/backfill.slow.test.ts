import { expect, test } from "vitest";
import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { encodeBlock } from "../../../protocol/codec/block.ts";
import { messageHash, messageIdHash } from "../../../protocol/codec/payment-message.ts";
import { decodeBatches, decodeBlocks, encodeBatches, encodeBlocks } from "../../../protocol/codec/peer-requests.ts";
import { unwrap } from "../../../protocol/codec/testing/unwrap.ts";
import { lateViews } from "../../../protocol/consensus/parameters.ts";
import { height as toHeight } from "../../../protocol/consensus/types.ts";
import { decodeOutcome, encodeOutcome } from "../../../protocol/ledger/block-outcome.ts";
import { verifyProof } from "../../../protocol/ledger/proofs/settlement-proof.ts";
import type { PaymentState, ProofResult } from "../service-interfaces.ts";
import { createSwarm, type Swarm, type SwarmOptions } from "../testing/swarm.ts";
import {
  allMembers,
  awaitResult,
  expectSameRoots,
  submitUntilSettled,
  tamperWithReplies,
} from "../testing/swarm-helpers.ts";
import { anchorOf, clockOf } from "../testing/trust-anchor.ts";

const awaitQuery = <T>(swarm: Swarm, query: Promise<T>) => awaitResult(swarm, query, 1_000);
const optionsOf = (id: string) => ({ id, payments: 10, private: "a name" });

async function submitMessage(swarm: Swarm, ...submission: Parameters<Swarm["submit"]>): Promise<void> {
  const sent = swarm.submit(...submission);
  await swarm.until(() => sent.result?.kind === "accepted", 10_000);
}

/** Expects node `index` to answer for a payment and to prove it to a reader that has only genesis. */
async function expectProven(swarm: Swarm, index: number, id: string, message: Uint8Array): Promise<void> {
  const { services } = swarm.driver(index);
  const state: PaymentState = await awaitQuery(swarm, services.payment(0, { uetr: swarm.uetr(id, 4) }));
  expect(state, id).toMatchObject({ kind: "settled", code: 0 });
  let proof: ProofResult = await awaitQuery(swarm, services.proof(0, swarm.uetr(id, 4)));
  // An epoch's first blocks do not name a root of that epoch yet.
  for (let i = 0; i < 8 && proof.kind === "none" && proof.reason.endsWith("ask again after the next block"); i++) {
    const { finalizedHeight } = services.status();
    await swarm.until(() => services.status().finalizedHeight > finalizedHeight, 5_000);
    proof = await awaitQuery(swarm, services.proof(0, swarm.uetr(id, 4)));
  }
  expect(proof, id).toMatchObject({ kind: "proof" });
  if (proof.kind !== "proof") return;
  expect(verifyProof(proof.bytes, anchorOf(swarm), clockOf(swarm))).toMatchObject({
    kind: "settled",
    institution: 0,
    payment: { amount: 1 },
  });
  const height = toHeight(state.kind === "settled" ? state.height : 0);
  const found = await awaitQuery(swarm, services.privatePayload(messageHash(message), height));
  expect(found.kind === "found" && toHex(found.content), id).toBe(toHex(swarm.privateOf(optionsOf(id)) as Uint8Array));
}

/** This peer claims that every old payment was rejected. */
const falseOutcomes = tamperWithReplies((index, protocol, truth) => {
  const reply = protocol === "fetch-blocks" && index === 0 ? decodeBlocks(truth) : undefined;
  if (reply?.kind !== "ok") return truth;
  const outcomes = reply.value.outcomes.map((bytes) => {
    const outcome = unwrap(decodeOutcome(bytes));
    const messages = outcome.messages.map((message) => ({ ...message, codes: message.codes.map(() => 3) }));
    return encodeOutcome({ ...outcome, messages });
  });
  return encodeBlocks({ ...reply.value, blocks: reply.value.blocks.map(encodeBlock), outcomes });
});

test("payments stay provable after log pruning, and on a validator that started from a later checkpoint", async () => {
  const swarm = createSwarm({
    seed: 51,
    learners: 1,
    segmentBytes: 1 << 14,
    parameters: { epochBlocks: 12, checkpointInterval: 5, idleInterval: 50 },
    port: falseOutcomes,
  });
  for (const i of allMembers) await swarm.start(i);
  const messages = new Map<string, Uint8Array>();
  const settle = async (index: number, id: string) => {
    const message = swarm.message(optionsOf(id));
    messages.set(id, message);
    await submitMessage(swarm, index, message, swarm.privateOf(optionsOf(id)));
  };
  const bundle = swarm.bundle([
    { id: "s", private: "a name" },
    { id: "t", institution: 1, private: "a name" },
  ]);
  expect(await awaitQuery(swarm, swarm.driver(0).services.submit(bundle.message, bundle.private, ""))).toMatchObject({
    kind: "accepted",
  });
  for (let i = 0; i < 16; i++) await settle(i % 4, `a${i}`);
  const proven = async (index: number, ids: readonly string[]) => {
    for (const id of ids) await expectProven(swarm, index, id, messages.get(id) as Uint8Array);
  };
  const lowestOf = (index: number) => swarm.nodes[index]?.store?.lowestHeight ?? 0;
  await swarm.until(() => allMembers.every((i) => lowestOf(i) > 20), 120_000);
  await proven(1, ["a0", "a15"]);

  await swarm.start(4);
  const isWhole = (index: number) => {
    const store = swarm.nodes[index]?.store;
    return store !== undefined && lowestOf(index) > 20 && store.history.missingBelow(lowestOf(index)) === 0;
  };
  await swarm.until(() => isWhole(4), 120_000);
  expect(swarm.nodes[4]!.events).toContainEqual(expect.objectContaining({ kind: "catch-up", source: "checkpoint" }));
  expect(swarm.nodes[4]!.events).toContainEqual({
    kind: "peer-penalized",
    peer: swarm.nodes[0]!.name,
    reason: "an outcome that is not the certified one",
  });
  await proven(4, ["a0", "a7", "a15"]);
  const entry = await awaitQuery(swarm, swarm.driver(4).services.message(1, messageIdHash("t")));
  expect(entry).toMatchObject({ kind: "settled", outcome: { institution: 1, settled: 1, creditors: [2] } });

  swarm.crash(4);
  await swarm.start(4);
  await proven(4, ["a0"]);
  await settle(1, "later");
  await swarm.until(() => [...allMembers, 4].every((i) => swarm.settled(i) === 172), 20_000);
  await expectSameRoots(swarm, [...allMembers, 4]);
  for (const { failures } of swarm.nodes) expect(failures).toEqual([]);
});

const missing = ({ nodes }: Swarm, index: number) => {
  const { history, lowestHeight } = nodes[index]!.store!;
  return history.missingBelow(lowestHeight);
};

/** Starts four members, and waits until their logs have pruned the first blocks. */
async function startPrunedSwarm(options: Partial<SwarmOptions>, first = async (_: Swarm) => {}): Promise<Swarm> {
  const parameters = { checkpointInterval: 5, idleInterval: 1_000, suspectAfter: 600_000 };
  const swarm = createSwarm({ seed: 52, learners: 1, segmentBytes: 1 << 13, parameters, ...options });
  for (const i of allMembers) await swarm.start(i);
  await first(swarm);
  await swarm.until(() => allMembers.every((i) => swarm.nodes[i]!.store!.lowestHeight > 5), 200_000);
  return swarm;
}

test("a peer whose settlement waits for a region serves fewer old blocks, and is not penalized", async () => {
  const swarm = await startPrunedSwarm({});
  // A short chain could be fetched by its tip before a checkpoint is requested.
  await swarm.until(() => swarm.status(0).settledHeight > 2 * lateViews, 200_000);
  // No region is suspected here, so nothing settles without all of them.
  swarm.crash(3);
  const { settledHeight } = swarm.status(0);
  await submitMessage(swarm, 0, swarm.message({ id: "b" }));
  await swarm.until(() => swarm.status(0).executedHeight > settledHeight + 10, 60_000);
  await swarm.start(4);
  await swarm.world.runFor(10_000);
  const { events } = swarm.nodes[4]!;
  expect(events).toContainEqual(expect.objectContaining({ kind: "catch-up", source: "checkpoint" }));
  expect(events.filter(({ kind }) => kind === "peer-penalized")).toEqual([]);
  expect(missing(swarm, 4)).toBeGreaterThan(settledHeight);
  // Nor does the checkpoint make blocks settled that no region's signature covers.
  const { services } = swarm.driver(4);
  expect(services.status().settledHeight).toBeLessThanOrEqual(settledHeight);
  const states = async () => [
    (await awaitQuery(swarm, services.payment(0, { uetr: swarm.uetr("b", 0) }))).kind,
    (await awaitQuery(swarm, services.message(0, messageIdHash("b")))).kind,
  ];
  expect(await states()).toEqual(["ordered", "ordered"]);
  await swarm.start(3);
  await swarm.until(() => missing(swarm, 4) === 0, 120_000);
  expect(services.status().settledHeight).toBeGreaterThan(settledHeight + 10);
  expect(await states()).toEqual(["settled", "settled"]);
});

test("waits for a private payload that only one peer fails to serve", async () => {
  let isAlone = true;
  let withheld = 0;
  let message: Uint8Array = new Uint8Array(0);
  const swarm = await startPrunedSwarm(
    {
      port: tamperWithReplies((index, protocol, bytes) => {
        const batches = protocol === "fetch-batches" && index === 0 ? decodeBatches(bytes) : undefined;
        if (batches?.kind === "ok") {
          withheld += batches.value.flatMap(({ privates }) => privates).length;
          return encodeBatches(batches.value.map(({ batch }) => ({ batch, privates: [] })));
        }
        const blocks = protocol === "fetch-blocks" && index !== 0 && isAlone ? decodeBlocks(bytes) : undefined;
        if (blocks?.kind !== "ok" || blocks.value.outcomes.length === 0) return bytes;
        return encodeBlocks({ ...blocks.value, blocks: [], outcomes: [] });
      }),
    },
    async (begun) => {
      message = begun.message(optionsOf("a"));
      await submitMessage(begun, 0, message, begun.privateOf(optionsOf("a")));
    },
  );
  await swarm.start(4);
  await swarm.world.runFor(10_000);
  expect(missing(swarm, 4)).toBeGreaterThan(0);
  expect(withheld).toBeGreaterThan(0);
  isAlone = false;
  await swarm.until(() => missing(swarm, 4) === 0, 120_000);
  await expectProven(swarm, 4, "a", message);
});

test("small old blocks come with far fewer requests than blocks", async () => {
  const blocks = 64;
  let requests = 0;
  const port = tamperWithReplies((_, protocol, truth) => {
    if (protocol === "fetch-batches") requests += 1;
    return truth;
  });
  const swarm = await startPrunedSwarm({ port }, async (begun) => {
    for (let i = 0; i < blocks; i++) await submitUntilSettled(begun, i % 4, `a${i}`, 1);
  });
  const { settledHeight } = swarm.status(0);
  await swarm.until(() => allMembers.every((i) => swarm.nodes[i]!.store!.lowestHeight > settledHeight), 200_000);
  requests = 0;
  await swarm.start(4);
  await swarm.until(() => missing(swarm, 4) === 0 && swarm.nodes[4]!.store!.lowestHeight > settledHeight, 60_000);
  expect(requests).toBeGreaterThan(0);
  expect(requests).toBeLessThanOrEqual(blocks / 8);
});

test("a peer that takes seconds for each batch holds up the old blocks for seconds, not for minutes", async () => {
  let slow: number | undefined;
  const swarm = await startPrunedSwarm(
    {
      port: (index, port) => ({
        ...port,
        onRequest: (handler) =>
          port.onRequest(async (from, protocol, bytes) => {
            const reply = await handler(from, protocol, bytes);
            if (protocol !== "fetch-batches" || !swarm?.nodes[4]?.store) return reply;
            slow ??= index;
            if (index === slow) await new Promise<void>((resolve) => swarm.world.schedule(4_500, resolve));
            return reply;
          }),
      }),
    },
    async (begun) => {
      for (let i = 0; i < 30; i++) await submitMessage(begun, i % 4, begun.message({ id: `a${i}` }));
    },
  );
  await swarm.until(() => allMembers.every((i) => swarm.nodes[i]!.store!.lowestHeight > 30), 200_000);
  await swarm.start(4);
  await swarm.until(() => missing(swarm, 4) === 0 && swarm.nodes[4]!.store!.lowestHeight > 20, 60_000);
  expect(slow).toBeDefined();
});
