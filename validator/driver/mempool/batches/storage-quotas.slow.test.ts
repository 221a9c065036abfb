/** The storage that one member can make the others use is bounded, however its batches arrive. */
import { expect, test } from "vitest";
import { type Batch, buildBatch } from "../../../../protocol/codec/batch.ts";
import { sealBlock } from "../../../../protocol/codec/block.ts";
import { decodeGossip, encodeGossip } from "../../../../protocol/codec/gossip.ts";
import { parseMessage } from "../../../../protocol/codec/payment-message.ts";
import { encodeBatchPush } from "../../../../protocol/codec/peer-requests.ts";
import { unwrap } from "../../../../protocol/codec/testing/unwrap.ts";
import { digest, type Member } from "../../../../protocol/consensus/types.ts";
import { signProposal } from "../../../../protocol/crypto/proposal-verification.ts";
import { createSimClock, createSimWorld, type SimWorld } from "../../../simulator/ports/sim-clock.ts";
import { createBatchInjector, storedBytes } from "../../testing/batch-injector.ts";
import { createSwarm, type Swarm, startSwarm } from "../../testing/swarm.ts";
import { submitAndAwait } from "../../testing/swarm-helpers.ts";
import { type BatchUsage, createQuotas } from "./storage-quotas.ts";
import { referenceOf } from "./store.ts";

const limits = { pendingBytesPerPeer: 20_000, batchBytes: 2_000, batchPrivateBytes: 1_000 };

/** Runs a swarm whose last member has 300 batches to give, more than the others take at a time. */
async function startFixture(of: { readonly signed?: boolean } = {}) {
  const giver = createBatchInjector(3);
  const swarm = createSwarm({ seed: 1, limits, port: giver.port });
  await swarm.startAll();
  const batches = giver.make(swarm, 300, of);
  const announceAll = async () => {
    for (let round = 0; round < 10; round++) {
      for (const batch of batches) giver.announce(swarm, batch);
      await swarm.world.runFor(400);
    }
  };
  return { swarm, batches, announceAll };
}

test("announced batches are charged to their announcer, together with those that it pushes", async () => {
  const { swarm, batches, announceAll } = await startFixture();
  const [first, , , last] = swarm.nodes;
  // Nothing is ordered meanwhile.
  swarm.network.tap((from, _to, bytes) => (from === last!.name ? bytes : undefined));
  for (const { bytes } of batches.slice(0, 20))
    void last!.port.request(first!.name, "batch", encodeBatchPush({ batch: bytes, privates: [] }), 1_000);
  await swarm.world.runFor(100);
  const pushed = storedBytes(swarm, 0);
  expect(pushed).toBeGreaterThan(0);
  await announceAll();
  expect(storedBytes(swarm, 0)).toBeGreaterThan(pushed);
  expect(storedBytes(swarm, 0)).toBeLessThanOrEqual(limits.pendingBytesPerPeer);
});

test("a zone's private payloads count towards their author's quota outside the zone too", async () => {
  const swarm = await startSwarm({ seed: 1, limits, zones: [[], ["EU"], ["EU"], ["EU"]] });
  const [outside, , , maker] = swarm.nodes;
  // Nothing is ordered meanwhile.
  swarm.network.tap(() => undefined);
  for (let i = 0; i < 60; i++) {
    const message = unwrap(parseMessage(swarm.message({ id: `${i}`, zone: 1, private: "Erika Mustermann" })));
    const { bytes } = buildBatch(1, [message], undefined, 1_000);
    void maker!.port.request(outside!.name, "batch", encodeBatchPush({ batch: bytes, privates: [] }), 1_000);
  }
  await swarm.world.runFor(100);
  // Each batch has 328 bytes, so all of them would fit without private payloads.
  expect(storedBytes(swarm, 0)).toBe(15 * 328);
});

/** Runs a swarm until its last member, as a leader, has shown the first alone a block with three batches of its own. */
async function startBorrowing() {
  const giver = createBatchInjector(3);
  let shown: readonly Batch[] = [];
  const swarm: Swarm = createSwarm({
    seed: 1,
    port: giver.port,
    wrapContext(context, node) {
      const { network, state } = context;
      function broadcast(bytes: Uint8Array): void {
        const message = unwrap(decodeGossip(bytes));
        if (message.kind !== "proposal" || shown.length > 0) return network.broadcast(bytes);
        shown = giver.make(swarm, 3, { life: 600_000 });
        const { header, body } = message.proposal.block;
        const block = sealBlock(
          header,
          { ...body, batches: shown.map((each) => referenceOf(each, "")) },
          header.reveal,
        );
        const proposal = signProposal(swarm.signersOf(3).peer, state().config, { ...message.proposal, block });
        network.send([swarm.nodes[0]!.name], encodeGossip({ kind: "proposal", proposal }));
      }
      return node === 3 ? { ...context, network: { ...network, broadcast } } : context;
    },
  });
  await swarm.startAll();
  await swarm.until(() => storedBytes(swarm, 0) > 0, 120_000);
  return { swarm, shown };
}

test.each([
  ["still borrowed", 30_000],
  ["dropped", 90_000],
])("a batch that a faulty leader shows to one member, %s, is ordered only once it is paid for", async (_, waitMs) => {
  const { swarm, shown } = await startBorrowing();
  await swarm.world.runFor(waitMs);
  expect([1, 2].map((node) => storedBytes(swarm, node))).toEqual([0, 0]);

  const push = encodeBatchPush({ batch: shown[0]!.bytes, privates: [] });
  void swarm.nodes[3]!.port.request(swarm.nodes[0]!.name, "batch", push, 1_000);
  await swarm.until(() => swarm.settled(1) === 1, 3_000);
  const resent = swarm.submit(0, shown[1]!.messages[0]!.bytes);
  await swarm.until(() => resent.result?.kind === "accepted" && swarm.settled(1) === 2, 1_000);
});

test("an offer takes over the charge for a batch that came for a block", () => {
  const quotas = createQuotas({ clock: createSimClock(createSimWorld(1)), membership: () => ({ seats: [] }), limits });
  const borrowed = digest("ab".repeat(32));
  quotas.chargeLeader("a", borrowed, limits.pendingBytesPerPeer);
  expect(quotas.chargeOffer("a", borrowed, limits.pendingBytesPerPeer)).toBe(true);
  expect(quotas.offersHaveCapacity("a", 1)).toBe(false);
});

test("final blocks release the quota", async () => {
  const { swarm, announceAll } = await startFixture();
  await announceAll();
  expect(storedBytes(swarm, 0)).toBeGreaterThan(3 * limits.pendingBytesPerPeer);
  expect(await submitAndAwait(swarm, 0, "another")).toMatchObject({ kind: "accepted" });
});

test("final blocks do not release the quota of forged batches", async () => {
  const { swarm, announceAll } = await startFixture({ signed: false });
  await announceAll();
  expect(storedBytes(swarm, 0)).toBeGreaterThan(limits.pendingBytesPerPeer / 2);
  // Each of the three correct members may take other batches up to its quota, and order them as a leader.
  expect(storedBytes(swarm, 0)).toBeLessThan(3 * limits.pendingBytesPerPeer);
});

test("old messages in new batches use their member's quota like forged ones", async () => {
  const giver = createBatchInjector(3);
  const swarm = createSwarm({ seed: 1, limits, port: giver.port });
  await swarm.startAll();
  const paid = Array.from({ length: 8 }, (_, i) => swarm.message({ id: `paid ${i}` }));
  const sent = paid.map((message) => swarm.submit(0, message));
  await swarm.until(() => sent.every(({ result }) => result?.kind === "accepted"), 20_000);
  const again = Array.from({ length: 200 }, (_, n) => giver.pack(paid.filter((_, i) => (n + 1) & (1 << i))));
  for (let round = 0; round < 10; round++) {
    for (const batch of again) giver.announce(swarm, batch);
    await swarm.world.runFor(400);
  }
  expect(storedBytes(swarm, 0)).toBeGreaterThan(limits.pendingBytesPerPeer / 2);
  expect(storedBytes(swarm, 0)).toBeLessThan(6 * limits.pendingBytesPerPeer);
});

test("a distant member that gets each batch after its block is final charges no leader for it, and votes when it has to", async () => {
  const swarm: Swarm = createSwarm({
    seed: 1,
    limits: { pendingBytesPerPeer: 1_000 },
    port: (node, own) => ({
      ...own,
      onRequest: (handler) =>
        own.onRequest((from, protocol, bytes) =>
          node === 0 && protocol === "batch" ? Promise.reject(new Error("lost")) : handler(from, protocol, bytes),
        ),
      async request(...what) {
        const reply = await own.request(...what);
        if (node === 0) await new Promise<void>((resolve) => swarm.world.schedule(50, resolve));
        return reply;
      },
    }),
  });
  await swarm.startAll();
  for (let i = 0; i < 140; i++) {
    // From here on every block needs the distant member's vote.
    if (i === 120) swarm.crash(3);
    expect(await submitAndAwait(swarm, 1 + (i % 2), `${i}`)).toMatchObject({ kind: "accepted" });
  }
  await swarm.until(() => swarm.settled(0) === 140, 10_000);
});

/** `names`: returns the names of seats by those of their members on the network. */
function quotasIn(world: SimWorld, names = (): Record<string, string> => ({ a: "first", b: "second" })) {
  const membership = () => ({
    seats: Object.entries(names()).map(([peer, id]) => ({ peer, member: { id } as Member })),
  });
  return createQuotas({ clock: createSimClock(world), membership, limits });
}
const named = (n: number) => digest(`0${n}`.repeat(32));
const usage = (n: number, of: Partial<BatchUsage>): BatchUsage => ({
  digest: named(n),
  decided: 0,
  forged: 0,
  repeated: 0,
  ...of,
});

test("the less of a batch is forged, the sooner its quota is released, also for its private payloads", async () => {
  const world = createSimWorld(1);
  const { charge, release, chargeWaste, hasCapacity } = quotasIn(world);
  charge("a", named(1), 20_000);
  release([named(1)]);
  chargeWaste([usage(1, { decided: 99, forged: 1 })]);
  await world.runFor(5_000);
  expect([hasCapacity("a", 1), hasCapacity("b", 1)]).toEqual([false, true]);
  await world.runFor(2_000);
  expect(hasCapacity("a", 20_000)).toBe(true);
});

test("each member may repeat as many bytes as blocks decide, plus one full quota", () => {
  const { charge, release, chargeWaste, hasCapacity } = quotasIn(createSimWorld(1));
  for (const [n, member] of ["a", "b", "a", "a", "a"].entries()) charge(member, named(n), 1_000);
  release([0, 1, 2, 3, 4].map(named));
  chargeWaste([usage(4, { repeated: 20_000 })]);
  chargeWaste([usage(0, { decided: 900 }), usage(1, { repeated: 900 }), usage(2, { repeated: 900 })]);
  expect([hasCapacity("a", 20_000), hasCapacity("b", 20_000)]).toEqual([true, true]);
  chargeWaste([usage(3, { repeated: 900 })]);
  expect([hasCapacity("a", 19_000), hasCapacity("a", 19_001), hasCapacity("b", 20_000)]).toEqual([true, false, true]);
});

test("the allowance for repeats refills in ten minutes", async () => {
  const world = createSimWorld(1);
  const { charge, release, chargeWaste, hasCapacity } = quotasIn(world);
  const repeat = (n: number, repeated: number) => {
    charge("a", named(n), 1_000);
    release([named(n)]);
    chargeWaste([usage(n, { repeated })]);
    return hasCapacity("a", 20_000);
  };
  expect(repeat(1, 20_000)).toBe(true);
  await world.runFor(60_000);
  expect([repeat(2, 2_000), repeat(3, 1)]).toEqual([true, false]);
});

test("new keys do not reset a seat's quota", () => {
  let names: Record<string, string> = { old: "first" };
  const { charge, hasCapacity } = quotasIn(createSimWorld(1), () => names);
  charge("old", named(1), 15_000);
  names = { new: "first" };
  expect([hasCapacity("new", 5_000), hasCapacity("new", 5_001)]).toEqual([true, false]);
});

test("unordered batches from a leader's proposals are bounded, and not charged to their authors", async () => {
  const world = createSimWorld(1);
  const quotas = quotasIn(world);
  for (let n = 1; n <= 4; n++) {
    expect(quotas.leaderHasCapacity("first")).toBe(true);
    quotas.chargeLeader("first", named(n), 10_000);
  }
  expect([
    quotas.leaderHasCapacity("first"),
    quotas.leaderHasCapacity("second"),
    quotas.hasCapacity("a", 20_000),
  ]).toEqual([false, true, true]);
  expect(quotas.charge("b", named(1), 10_000)).toBe(true);
  expect([quotas.leaderHasCapacity("first"), quotas.hasCapacity("b", 10_001), quotas.payerOf(named(1))]).toEqual([
    true,
    false,
    "b",
  ]);
  quotas.chargeLeader("first", named(5), 10_000);
  await world.runFor(600_000);
  expect([quotas.leaderHasCapacity("first"), quotas.hasCapacity("b", 10_001)]).toEqual([true, false]);
});

test("a member's offers have a quota as large as that of its own batches, and blame nobody", () => {
  const quotas = quotasIn(createSimWorld(1));
  expect([1, 2, 3].map((n) => quotas.chargeOffer("first", named(n), 10_000))).toEqual([true, true, false]);
  expect([quotas.hasCapacity("a", 20_000), quotas.leaderHasCapacity("first")]).toEqual([true, true]);
  expect([quotas.offersHaveCapacity("second", 20_000), quotas.payerOf(named(1))]).toEqual([true, undefined]);
  quotas.release([named(1)]);
  expect(quotas.chargeOffer("first", named(3), 10_000)).toBe(true);
});

test("private payloads that come after their batch are charged, too", () => {
  const { charge, hasCapacity, release, payerOf } = quotasIn(createSimWorld(1));
  const [first, second] = [digest("01".repeat(32)), digest("02".repeat(32))];
  expect(charge("a", first, 1_000)).toBe(true);
  expect(charge("b", first, 15_000)).toBe(true);
  expect([hasCapacity("a", 5_000), hasCapacity("a", 5_001), hasCapacity("b", 20_000)]).toEqual([true, false, true]);
  expect(charge("a", second, 1_000)).toBe(true);
  expect(charge("a", second, 5_001)).toBe(false);
  expect(hasCapacity("a", 4_000)).toBe(true);
  release([first, second]);
  expect(hasCapacity("a", 20_000)).toBe(true);
  expect(payerOf(first)).toBe("a");
});
