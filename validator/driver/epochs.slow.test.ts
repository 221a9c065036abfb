import { bytesToHex } from "@noble/hashes/utils.js";
import { describe, expect, test } from "vitest";
import { ed25519Signer } from "../../lib/keys/ed25519.ts";
import { decodeGossip, encodeGossip } from "../../protocol/codec/gossip.ts";
import { blsSigner } from "../../protocol/crypto/bls.ts";
import type { SimNetworkPort } from "../simulator/ports/sim-network.ts";
import type { Network, PeerAddress } from "./io-interfaces.ts";
import { seatRotation } from "./testing/governance-transactions.ts";
import { createSwarm, startSwarm } from "./testing/swarm.ts";
import {
  allMembers,
  expectSameRoots,
  submitAndAwait,
  submitUntilAccepted,
  submitUntilSettled,
} from "./testing/swarm-helpers.ts";

describe("epochs", () => {
  test("a governance transaction closes the epoch: the next begins on every validator, and one that slept follows", async () => {
    const swarm = await startSwarm({ seed: 10 });
    await submitUntilAccepted(swarm, 0, "a");
    swarm.crash(2);
    const transaction = swarm.governance(0, { kind: "set-parameters", parameters: { idleInterval: 400 } });
    expect(await swarm.driver(0).services.submitGovernance(transaction.bytes)).toMatchObject({ kind: "accepted" });
    await swarm.until(() => [0, 1, 3].every((i) => swarm.status(i).epoch === 1), 20_000);
    await submitUntilAccepted(swarm, 1, "b");
    await swarm.start(2);
    await swarm.until(() => swarm.status(2).epoch === 1, 20_000);
    await submitUntilAccepted(swarm, 2, "c");
    const streams = allMembers.map((i) => swarm.stream(i, 1));
    await swarm.until(
      () => streams.every(({ blocks }) => blocks.flatMap(({ messages }) => messages).length === 3),
      20_000,
    );
    await expectSameRoots(swarm);
  });

  test("short epochs and checkpoints: restarts begin at the checkpoint", async () => {
    const swarm = await startSwarm({
      seed: 11,
      parameters: { epochBlocks: 12, checkpointInterval: 5, idleInterval: 50 },
    });
    for (let i = 0; i < 30; i++) await submitUntilAccepted(swarm, i % 4, `a${i}`);
    for (const i of allMembers) swarm.crash(i);
    await swarm.startAll();
    for (let i = 0; i < 5; i++) await submitUntilSettled(swarm, i % 4, `b${i}`);
    await expectSameRoots(swarm);
    expect(swarm.status(0).epoch).toBeGreaterThan(0);
  });
});

test("a transaction that comes again closes no other epoch", async () => {
  const action = { kind: "set-parameters", parameters: { idleInterval: 60 } } as const;
  const swarm = await startSwarm({ seed: 38, parameters: { idleInterval: 50 } });
  const { bytes } = swarm.governance(0, action);
  expect(await swarm.driver(0).services.submitGovernance(bytes)).toMatchObject({ kind: "accepted" });
  await swarm.until(() => allMembers.every((i) => swarm.status(i).epoch === 1), 20_000);
  expect(await swarm.driver(1).services.submitGovernance(bytes)).toMatchObject({ kind: "refused" });
  swarm.nodes[2]!.port.broadcast(encodeGossip({ kind: "governance", transaction: bytes }));
  await swarm.world.runFor(2_000);
  expect(allMembers.map((i) => swarm.status(i).epoch)).toEqual([1, 1, 1, 1]);
});

test("a transaction that comes between the execution of an epoch's last block and the next epoch closes that one", async () => {
  const actions = [60, 70].map((idleInterval) => ({ kind: "set-parameters", parameters: { idleInterval } }) as const);
  const submit = (node: number, nonce: number) =>
    swarm.driver(node).services.submitGovernance(swarm.governance(nonce, actions[nonce]!).bytes);
  const isGovernance = (bytes: Uint8Array) => {
    const gossip = decodeGossip(bytes);
    return gossip.kind === "ok" && gossip.value.kind === "governance";
  };
  const given = new Set<number>();
  const epochs: number[] = [];
  const swarm = createSwarm({
    seed: 39,
    parameters: { idleInterval: 50 },
    // Each node gets the transaction only from its own client, because a peer's copy would arrive a moment later.
    port: (_, port) => ({ ...port, broadcast: (bytes) => (isGovernance(bytes) ? undefined : port.broadcast(bytes)) }),
    async observe(node, { kind }) {
      if (kind !== "block-executed" || given.has(node)) return;
      // The message is known as executed before the next epoch begins.
      if ((await submit(node, 0)).kind !== "refused") return;
      given.add(node);
      epochs.push(swarm.status(node).epoch);
      expect(await submit(node, 1)).toMatchObject({ kind: "accepted" });
    },
  });
  await swarm.startAll();
  expect(await submit(0, 0)).toMatchObject({ kind: "accepted" });
  await swarm.until(() => allMembers.every((i) => swarm.status(i).epoch === 2), 20_000);
  expect(epochs).toEqual([0, 0, 0, 0]);
});

test("an epoch begins before the previous one's checkpoint is durable, and resumes after a crash at that point", async () => {
  const swarm = await startSwarm({ seed: 37, parameters: { idleInterval: 50 } });
  await submitUntilAccepted(swarm, 0, "a");
  for (const node of swarm.nodes) node.syncDelay = 100;
  const transaction = swarm.governance(0, { kind: "set-parameters", parameters: { idleInterval: 60 } });
  expect(await swarm.driver(0).services.submitGovernance(transaction.bytes)).toMatchObject({ kind: "accepted" });
  const events = () => swarm.nodes.flatMap((node) => node.events);
  const voters = () =>
    new Set(events().flatMap((event) => (event.kind === "vote-received" && event.epoch === 1 ? [event.from] : [])));
  await swarm.until(() => voters().size === 4, 20_000);
  expect(events().filter(({ kind }) => kind === "checkpoint")).toEqual([]);
  for (const i of allMembers) swarm.crash(i);
  for (const node of swarm.nodes) node.syncDelay = 0;
  await swarm.startAll();
  expect(allMembers.map((i) => swarm.status(i).epoch)).toEqual([1, 1, 1, 1]);
  await submitUntilSettled(swarm, 1, "b");
  await expectSameRoots(swarm);
  expect(events().filter(({ kind }) => kind === "equivocation")).toEqual([]);
});

test("a validator that joins after the first epochs were pruned syncs a later checkpoint through its handovers", async () => {
  const swarm = createSwarm({
    seed: 36,
    learners: 2,
    segmentBytes: 1 << 14,
    parameters: { epochBlocks: 12, checkpointInterval: 5, idleInterval: 50 },
  });
  for (const i of allMembers) await swarm.start(i);
  for (let i = 0; i < 24; i++) await submitUntilAccepted(swarm, i % 4, `a${i}`);
  await swarm.until(() => allMembers.every((i) => swarm.nodes[i]!.store!.lowestHeight > 20), 120_000);
  await swarm.until(() => swarm.status(0).epoch > 3, 120_000);
  for (const learner of [4, 5]) {
    await swarm.start(learner);
    const heightOf = (index: number) => swarm.nodes[index]!.driver?.services.status().finalizedHeight ?? 0;
    await swarm.until(() => heightOf(learner) > 20 && heightOf(0) - heightOf(learner) < 8, 60_000);
    expect(swarm.nodes[learner]!.events).toContainEqual(
      expect.objectContaining({ kind: "catch-up", source: "checkpoint" }),
    );
  }
  await submitUntilSettled(swarm, 1, "b");
  await swarm.world.runFor(500);
  // They also serve a proof to a client that trusts an epoch which they never saw.
  expect(swarm.nodes[4]!.store!.handovers.has(1)).toBe(false);
  expect(await swarm.driver(4).services.proof(0, swarm.uetr("b", 0), 1)).toMatchObject({ kind: "proof" });
  await expectSameRoots(swarm, [...allMembers, 4, 5]);
  for (const { failures } of swarm.nodes) expect(failures).toEqual([]);
});

test("a seat that was given new keys is dialled where the seat was", async () => {
  const dialled = new Map<number, readonly PeerAddress[]>();
  const port = (index: number, inner: SimNetworkPort): Network => ({
    ...inner,
    setPeers(peers) {
      dialled.set(index, peers);
      inner.setPeers(peers);
    },
  });
  const swarm = await startSwarm({ seed: 35, port });
  const bls = blsSigner(new Uint8Array(32).fill(7));
  const peer = ed25519Signer(new Uint8Array(32).fill(8));
  const rotation = swarm.governance(0, seatRotation(swarm, 3, { bls, peer }));
  expect(await swarm.driver(0).services.submitGovernance(rotation.bytes)).toMatchObject({ kind: "accepted" });
  await swarm.until(() => swarm.status(0).epoch === 1, 20_000);
  expect(dialled.get(0)).toContainEqual({ peer: bytesToHex(peer.publicKey), addresses: ["/sim/seat-3"] });
  expect(dialled.get(0)?.map(({ peer: name }) => name)).not.toContain(swarm.nodes[3]!.name);
});

test("a learner executes to the same root and never votes; a peer that the chain does not name is refused everywhere", async () => {
  const swarm = await startSwarm({ seed: 34, learners: 2, parameters: { epochBlocks: 20, idleInterval: 50 } });
  await submitUntilAccepted(swarm, 0, "a");
  const learner = swarm.driver(4).services;
  await swarm.until(() => swarm.settled(4) === 10 && swarm.settled(5) === 10, 20_000);
  expect(learner.status()).toMatchObject({ role: "learner", voting: false });
  expect(await submitAndAwait(swarm, 4, "b")).toMatchObject({ kind: "not-ready" });
  await expectSameRoots(swarm, [0, 1, 2, 3, 4]);
  // The next epoch begins, in which one of the two is no longer a learner.
  const only = swarm.governance(0, {
    kind: "set-learners",
    remove: [{ id: "learner-1" }],
  });
  expect(await swarm.driver(1).services.submitGovernance(only.bytes)).toMatchObject({ kind: "accepted" });
  await swarm.until(() => [0, 1, 2, 3, 4].every((i) => swarm.status(i).epoch >= 1), 20_000);
  await submitUntilAccepted(swarm, 2, "c");
  await swarm.until(() => swarm.settled(4) === 20, 20_000);
  await expectSameRoots(swarm, [0, 1, 2, 3, 4]);
  expect(swarm.nodes[4]!.events.filter(({ kind }) => kind === "vote-cast")).toEqual([]);
  expect(swarm.settled(5)).toBe(10);
});

test("a seat proven to equivocate has no power from the next epoch on, and settlement goes on without its region", async () => {
  const parameters = { epochBlocks: 12, idleInterval: 50, suspectAfter: 200, suspectBlocks: 5 };
  const swarm = await startSwarm({
    seed: 33,
    members: 5,
    parameters,
    twins: [3],
    // An honest twin retires when it sees the other's signature in a certificate, possibly before they ever disagree.
    signingGuard: (node, guard) => (node !== 3 && node !== 5 ? guard : { ...guard, lacks: () => false }),
    // With another clock the twins' proposals differ.
    clock: (node) => ({ offset: node === 5 ? 300 : 0 }),
  });
  const powers = (i: number) =>
    swarm
      .driver(i)
      .services.directory()
      .members.map(({ power }) => power);
  const offenders = () =>
    new Set(
      swarm.nodes.flatMap(({ events }) => events.flatMap((e) => (e.kind === "equivocation" ? [e.offender] : []))),
    );
  for (let i = 0; i < 6; i++) {
    swarm.submit(i % 3, swarm.message({ id: `a${i}` }));
    await swarm.world.runFor(100);
  }
  await swarm.until(() => offenders().size > 0, 20_000);
  expect([...offenders()]).toEqual(["seat-3"]);
  await swarm.until(() => [0, 1, 2].every((i) => powers(i).join() === "1,1,1,0,1"), 30_000);
  expect([0, 1, 2].map((i) => swarm.driver(i).services.directory().faultPower)).toEqual([1, 1, 1]);
  swarm.crash(3);
  swarm.crash(5);
  await submitUntilAccepted(swarm, 0, "after");
  await swarm.until(() => [0, 1, 2].every((i) => swarm.settled(i) >= 16), 30_000);
  await expectSameRoots(swarm, [0, 1, 2]);
  // A member that restarts replays to the same state.
  swarm.crash(1);
  await swarm.start(1);
  await swarm.until(() => powers(1).join() === "1,1,1,0,1", 10_000);
  await submitUntilSettled(swarm, 1, "again");
  await expectSameRoots(swarm, [0, 1, 2]);
});

test("seventeen members vote with BLS keys, and with peer keys once one has left", async () => {
  const swarm = createSwarm({ seed: 34, members: 17 });
  /** Epoch and signature length of the notarize votes on the wire. */
  const seen = new Set<string>();
  swarm.network.tap((_from, _to, bytes) => {
    const gossip = decodeGossip(bytes);
    const vote = gossip.kind === "ok" && gossip.value.kind === "vote" ? gossip.value.vote : undefined;
    if (vote?.kind === "notarize") seen.add(`epoch ${vote.epoch}: ${vote.signature.length} bytes`);
    return bytes;
  });
  await swarm.startAll();
  await submitUntilSettled(swarm, 0, "a");
  const remove = swarm.chain.genesis.members.slice(16).map(({ id }) => id);
  await swarm.driver(0).services.submitGovernance(swarm.governance(0, { kind: "set-members", remove }).bytes);
  await swarm.until(() => swarm.status(0).epoch === 1, 20_000);
  await submitUntilSettled(swarm, 0, "b");
  expect([...seen]).toEqual(["epoch 0: 96 bytes", "epoch 1: 64 bytes"]);
});
