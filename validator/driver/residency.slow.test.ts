/** Private payloads while the members of their zone change: two members may disagree about who is in it. */
import { expect, test } from "vitest";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { decodeGossip } from "../../protocol/codec/gossip.ts";
import { messageHash, messageIdHash } from "../../protocol/codec/payment-message.ts";
import { decodeBatches, decodeBatchPush, encodeBatches, encodeBatchPush } from "../../protocol/codec/peer-requests.ts";
import { zeroDigest } from "../../protocol/consensus/types.ts";
import type { SimNetworkPort } from "../simulator/ports/sim-network.ts";
import type { Network, StreamProtocol } from "./io-interfaces.ts";
import { createSwarm, type Swarm, startSwarm } from "./testing/swarm.ts";
import {
  allMembers,
  allSettled,
  expectSameRoots,
  refuseRequests,
  submitUntilAccepted,
} from "./testing/swarm-helpers.ts";

const before = [["EU"], ["EU"], ["EU"], []] as const;
const message = { id: "a", zone: 1, private: "Erika Mustermann" };

/** Changes the members' zones with epoch 1. By default the third member leaves the zone and the fourth joins it. */
async function moveZone(swarm: Swarm, zones: readonly (readonly string[])[] = [["EU"], ["EU"], [], ["EU"]]) {
  const members = swarm.chain.genesis.members.map((member, seat) => ({ ...member, zones: [...(zones[seat] ?? [])] }));
  const { bytes } = swarm.governance(0, { kind: "set-members", members });
  expect(await swarm.driver(1).services.submitGovernance(bytes)).toMatchObject({ kind: "accepted" });
}
const epochOf = (swarm: Swarm, index: number) => swarm.status(index).epoch;

/** Changes a node's requests to other nodes. */
const rewriteRequests =
  (rewrite: (index: number, to: string, protocol: StreamProtocol, bytes: Uint8Array) => Uint8Array) =>
  (index: number, port: SimNetworkPort): Network => ({
    ...port,
    request: (peer, protocol, bytes, timeoutMs) =>
      port.request(peer, protocol, rewrite(index, peer, protocol, bytes), timeoutMs),
  });

test("a member that was offline while its zone changed pushes to the former zone, and is not penalized", async () => {
  const swarm = await startSwarm({ seed: 40, zones: before });
  const names = swarm.nodes.map(({ name }) => name);
  swarm.network.partition([names.slice(0, 1), names.slice(1)]);
  swarm.submit(0, swarm.message(message), swarm.privateOf(message));
  await moveZone(swarm);
  await swarm.until(() => [1, 2, 3].every((i) => epochOf(swarm, i) === 1), 20_000);
  expect(epochOf(swarm, 0)).toBe(0);
  swarm.network.heal();
  await swarm.until(allSettled(swarm, 1), 20_000);
  expect(swarm.network.penalties).toEqual([]);
});

test.each([
  ["left a zone", 2, [["EU"], ["EU"], ["EU"], ["EU"]], [["EU"], ["EU"], [], ["EU"]]],
  ["joined a zone", 3, [["EU"], ["EU"], ["EU"], []], [["EU"], ["EU"], ["EU"], ["EU"]]],
  ["went from one zone to another", 2, [["EU"], ["EU"], ["EU"], ["EU", "US"]], [["EU"], ["EU"], ["US"], ["EU", "US"]]],
] as const)(
  "a member that was offline while it %s executes and votes again, though a peer serves no batches",
  async (_, away, zones, next) => {
    const port = refuseRequests((index, protocol) => index === 0 && protocol === "fetch-batches");
    const swarm = await startSwarm({ seed: 43, zones, port });
    const others = allMembers.filter((i) => i !== away);
    const isExecuted = (payments: number) => () =>
      swarm.nodes[0]!.events.reduce((sum, event) => sum + (event.kind === "block-executed" ? event.settled : 0), 0) ===
      payments;
    swarm.crash(away);
    swarm.submit(0, swarm.message(message), swarm.privateOf(message));
    await swarm.until(isExecuted(1), 5_000);
    await moveZone(swarm, next);
    await swarm.until(() => others.every((i) => epochOf(swarm, i) === 1), 5_000);
    await swarm.start(away);
    await swarm.until(allSettled(swarm, 1), 5_000);
    // From here on nothing becomes final without the returned member.
    swarm.crash(1);
    await submitUntilAccepted(swarm, away, "b", 1);
    await swarm.until(isExecuted(2), 5_000);
    await expectSameRoots(swarm, [0, 2, 3]);
    expect(swarm.network.penalties).toEqual([]);
  },
);

test("the sender of a private payload that does not match its commitment is penalized", async () => {
  const other = { ...message, private: "somebody else" };
  const swarm = createSwarm({
    seed: 41,
    zones: before,
    port: rewriteRequests((index, _to, protocol, bytes) => {
      const push = decodeBatchPush(bytes);
      if (index !== 0 || protocol !== "batch" || push.kind === "refused") return bytes;
      const content = swarm.privateOf(other) ?? new Uint8Array(0);
      const privates = push.value.privates.map((part) => ({ ...part, content }));
      return encodeBatchPush({ ...push.value, privates });
    }),
  });
  await swarm.startAll();
  swarm.submit(0, swarm.message(message), swarm.privateOf(message));
  await swarm.until(() => new Set(swarm.network.penalties.map(({ by }) => by)).size === 2, 2_000);
  for (const { peer, reason } of swarm.network.penalties)
    expect([peer, reason]).toEqual([swarm.nodes[0]!.name, "private payloads that are not those committed to"]);
});

test("a retried push carries no private data to a member that has left the zone meanwhile", async () => {
  const carried: { readonly epoch: number; readonly to: string; readonly isPrivate: boolean }[] = [];
  const swarm = createSwarm({
    seed: 42,
    zones: before,
    port(index, port) {
      const intercepted = rewriteRequests((_index, to, protocol, bytes) => {
        const push = decodeBatchPush(bytes);
        if (protocol === "batch" && push.kind === "ok")
          carried.push({ epoch: epochOf(swarm, 0), to, isPrivate: push.value.privates.length > 0 });
        return bytes;
      })(index, port);
      // No peer accepts or serves the batch, so it stays in flight.
      return refuseRequests((_, protocol) => protocol === "batch" || protocol === "fetch-batches")(index, intercepted);
    },
  });
  await swarm.startAll();
  swarm.submit(0, swarm.message(message), swarm.privateOf(message));
  await moveZone(swarm);
  await swarm.until(() => allMembers.every((i) => epochOf(swarm, i) === 1), 20_000);
  await swarm.world.runFor(3_000);
  const seats = (epoch: number) => {
    const got = carried.filter((push) => push.epoch === epoch && push.isPrivate).map(({ to }) => to);
    return allMembers.filter((i) => got.includes(swarm.nodes[i]!.name));
  };
  expect(seats(0)).toEqual([1, 2]);
  expect(seats(1)).toEqual([1, 3]);
});

/** Returns whether the node's disk has the private payload of this message. */
const hasPrivate = (swarm: Swarm, index: number, bytes: Uint8Array) =>
  swarm.nodes[index]?.store?.hasPrivate(toHex(messageHash(bytes))) === true;

test("a member that does not know yet that it joined a zone does not count as a holder there", async () => {
  let isBehind = true;
  const swarm = await startSwarm({
    seed: 46,
    zones: before,
    port(index, port) {
      const isDeaf = () => index === 3 && isBehind;
      return {
        ...port,
        onBroadcast: (handler) => port.onBroadcast((from, bytes) => void (isDeaf() || handler(from, bytes))),
        request: (peer, ...rest) => port.request(isDeaf() ? "unreachable" : peer, ...rest),
      };
    },
  });
  await moveZone(swarm);
  await swarm.until(() => [0, 1, 2].every((i) => epochOf(swarm, i) === 1), 20_000);
  // The member that is behind is a third of the zone, so acceptance depends on it.
  const bytes = swarm.message(message);
  let whenAccepted: { readonly hasPrivate: boolean } | undefined;
  void swarm
    .driver(0)
    .services.submit(bytes, swarm.privateOf(message), "")
    .then(({ kind }) => {
      if (kind === "accepted") whenAccepted = { hasPrivate: hasPrivate(swarm, 3, bytes) };
    });
  await swarm.world.runFor(100);
  expect([epochOf(swarm, 3), whenAccepted]).toEqual([0, undefined]);
  isBehind = false;
  await swarm.until(() => whenAccepted !== undefined, 20_000);
  expect(whenAccepted).toEqual({ hasPrivate: true });
  expect(swarm.network.penalties).toEqual([]);
});

test("private payloads are fetched from any holder, however many members outside the zone lack them", async () => {
  const swarm = await startSwarm({ seed: 45, members: 7, zones: [["EU"], ["EU"], ["EU"], ["EU"], [], [], []] });
  const names = swarm.nodes.map(({ name }) => name);
  for (const other of [0, 1, 3].map((i) => names[i]!)) {
    swarm.network.link(other, names[2]!, { up: false });
    swarm.network.link(names[2]!, other, { up: false });
  }
  const bytes = swarm.message(message);
  swarm.submit(0, bytes, swarm.privateOf(message));
  await swarm.world.runFor(3_000);
  const executed = swarm.nodes[2]!.events.filter((event) => event.kind === "block-executed" && event.settled > 0);
  expect([executed.length, hasPrivate(swarm, 2, bytes)]).toEqual([1, false]);
  swarm.network.heal();
  await swarm.until(() => hasPrivate(swarm, 2, bytes), 5_000);
});

test("a member that restarts before executing a block fetches the block's missing private payloads", async () => {
  const late = 2;
  let isBare = true;
  const swarm = await startSwarm({
    seed: 48,
    port: (index, port) => ({
      ...port,
      /** At first the member gets only the batch with a private payload, and that without it. */
      async request(peer, protocol, bytes, timeoutMs) {
        const reply = await port.request(peer, protocol, bytes, timeoutMs);
        const given = protocol === "fetch-batches" && reply.kind === "ok" ? decodeBatches(reply.bytes) : undefined;
        if (index !== late || !isBare || given?.kind !== "ok") return reply;
        const bare = given.value.filter(({ privates }) => privates.length > 0);
        return { kind: "ok", bytes: encodeBatches(bare.map(({ batch }) => ({ batch, privates: [] }))) };
      },
    }),
  });
  swarm.crash(late);
  await submitUntilAccepted(swarm, 0, "first");
  const order = { id: "second", private: "Erika Mustermann" };
  const bytes = swarm.message(order);
  swarm.submit(0, bytes, swarm.privateOf(order));
  await swarm.until(() => swarm.settled(0) === 11, 20_000);
  const batches = swarm.nodes[0]?.events.flatMap((event) => (event.kind === "block-final" ? event.batches : []));
  const last = batches?.at(-1) ?? zeroDigest;
  await swarm.start(late);
  await swarm.until(() => swarm.nodes[late]?.store?.hasBatch(last) === true, 20_000);
  swarm.crash(late);
  isBare = false;
  await swarm.start(late);
  await swarm.until(() => hasPrivate(swarm, late, bytes), 20_000);
});

test("a member that withholds private payloads and finalize votes gets no batch ordered, and does not delay its zone", async () => {
  let stripped = 0;
  const swarm = createSwarm({
    seed: 46,
    powers: [1, 3, 3, 3],
    regions: ["eu-west", "eu-west", "us-east", "ap-south"],
    zones: [["EU"], ["EU"], [], []],
    port(index, port) {
      if (index !== 0) return port;
      return {
        ...refuseRequests((_, protocol) => protocol === "fetch-batches")(index, port),
        request(peer, protocol, bytes, timeoutMs) {
          const push = decodeBatchPush(bytes);
          const bare = protocol === "batch" && push.kind === "ok" && encodeBatchPush({ ...push.value, privates: [] });
          if (bare && bare.length < bytes.length) stripped += 1;
          return port.request(peer, protocol, bare || bytes, timeoutMs);
        },
      };
    },
  });
  swarm.network.tap((from, _to, bytes) => {
    const decoded = decodeGossip(bytes);
    const isNotarize = decoded.kind === "ok" && decoded.value.kind === "vote" && decoded.value.vote.kind === "notarize";
    return from !== swarm.nodes[0]?.name || isNotarize ? bytes : undefined;
  });
  await swarm.startAll();
  await submitUntilAccepted(swarm, 2, "first", 1);
  await swarm.until(() => swarm.settled(1) === 1, 20_000);
  const withheld = swarm.submit(0, swarm.message(message), swarm.privateOf(message));
  await swarm.until(() => withheld.result !== undefined, 20_000);
  expect(stripped).toBeGreaterThan(0);
  expect([withheld.result?.kind, swarm.settled(1)]).toEqual(["not-ready", 1]);
  swarm.submit(1, swarm.message(message), swarm.privateOf(message));
  await swarm.until(() => swarm.settled(1) === 2, 500);
});

test("a member that rejoins by checkpoint reports a payment as settled only after every required region has signed", async () => {
  const parameters = { checkpointInterval: 5, idleInterval: 50, suspectAfter: 60_000 };
  const zones = [["EU"], [], [], [], [], [], []];
  const swarm = await startSwarm({ seed: 47, members: 7, zones, parameters, segmentBytes: 1 << 14 });
  const [present, away, late] = [0, 3, 6];
  const { status } = swarm;
  const stateAt = async (index: number) =>
    (await swarm.driver(index).services.message(0, messageIdHash(message.id))).kind;
  swarm.crash(late);
  await swarm.until(() => status(present).settledHeight >= 80, 20_000);
  swarm.crash(away);
  swarm.submit(present, swarm.message(message), swarm.privateOf(message));
  await swarm.world.runFor(1_000);
  expect(await stateAt(present)).toBe("ordered");
  await swarm.start(late);
  const jumped = () =>
    swarm.nodes[late]!.events.some((event) => event.kind === "catch-up" && event.source === "checkpoint");
  await swarm.until(jumped, 20_000);
  await swarm.world.runFor(500);
  expect(await stateAt(late)).toBe("ordered");
  swarm.crash(late);
  await swarm.start(late);
  await swarm.world.runFor(500);
  expect(await stateAt(late)).toBe("ordered");
  await swarm.start(away);
  const { finalizedHeight } = status(present);
  await swarm.until(() => status(late).settledHeight >= finalizedHeight, 20_000);
  expect(await stateAt(late)).toBe("settled");
});
