import { expect, test } from "vitest";
import { decodeGossip, encodeGossip, maxOffered } from "../../../../protocol/codec/gossip.ts";
import { unwrap } from "../../../../protocol/codec/testing/unwrap.ts";
import { hashOf, testConfig } from "../../../../protocol/consensus/testing/cluster.ts";
import { startMember } from "../../../../protocol/consensus/testing/single-member-harness.ts";
import { type Digest, seatIndex } from "../../../../protocol/consensus/types.ts";
import { createSimClock, createSimWorld } from "../../../simulator/ports/sim-clock.ts";
import { createMembership } from "../../chain/seat-mapping.ts";
import { createOfferer, createOfferTaker } from "./offers.ts";

const digestsOf = (count: number) => Array.from({ length: count }, (_, n) => hashOf(n));

/** Returns the times and contents of the offers of a member that holds these batches for so long, ms. */
async function offersOf(held: readonly (readonly [Digest, creator: number])[], forMs: number) {
  const world = createSimWorld(1);
  const one = startMember();
  for (const [digest, creator] of held)
    one.feed({ kind: "batch-held", batch: { digest, payments: 1, bytes: 300, zone: "" }, creator: seatIndex(creator) });
  const offers: { readonly at: number; readonly digests: readonly Digest[] }[] = [];
  function broadcast(bytes: Uint8Array): void {
    const message = unwrap(decodeGossip(bytes));
    if (message.kind === "offer") offers.push({ at: world.now(), digests: message.digests });
  }
  const context: unknown = { clock: createSimClock(world), network: { broadcast }, state: one.state };
  const check = createOfferer(context as Parameters<typeof createOfferer>[0]);
  for (await world.runFor(700); world.now() < forMs; await world.runFor(1_000)) check();
  return offers;
}

test("a batch is offered when it has waited a second, and then ever more rarely", async () => {
  expect((await offersOf([[hashOf(1), 0]], 20_000)).map(({ at }) => at)).toEqual([1_000, 2_000, 4_000, 8_000, 16_000]);
});

test("one creator's batches do not keep another's out of an offer", async () => {
  const junk = digestsOf(600).map((digest) => [digest, 0] as const);
  const offers = await offersOf([...junk, [hashOf("payment"), 1]], 1_500);
  expect(offers[0]?.digests).toContain(hashOf("payment"));
  expect(new Set(offers.flatMap(({ digests }) => digests)).size).toBe(601);
});

test("an offer of too many batches is refused", () => {
  expect(decodeGossip(encodeGossip({ kind: "offer", digests: digestsOf(maxOffered + 1) })).kind).toBe("refused");
});

/** The first of ten members, which lacks every batch and gets no answer. */
function createTaker(hasCapacity = true) {
  const config = testConfig({ powers: Array<number>(10).fill(1) });
  const world = createSimWorld(1);
  const members = createMembership(config, config.members[0]!.peerKey, (key) => key);
  const asked: number[] = [];
  const options: unknown = {
    clock: createSimClock(world),
    membership: () => members,
    state: () => ({ finalBatches: new Map(), payload: new Map() }),
    network: { request: (peer: string) => new Promise(() => asked.push(members.seatOf(peer)!)) },
    batches: { isHeld: () => false },
    batchReceiver: { isProcessing: () => false },
    quotas: { offersHaveCapacity: () => hasCapacity },
    limits: { replyBatches: 16, requestTimeoutMs: 5_000 },
  };
  return { world, asked, take: createOfferTaker(options as Parameters<typeof createOfferTaker>[0]) };
}

test("members that offer a batch are asked within 350 ms, until one of them must be correct", async () => {
  const { world, asked, take } = createTaker();
  for (let seat = 1; seat < 10; seat++) take(seatIndex(seat), digestsOf(1));
  await world.runFor(350);
  expect(asked).toEqual([1, 2, 3, 4]);
});

test("one member's offers cause a bounded number of requests, and none beyond its quota", async () => {
  for (const [hasCapacity, requests] of [
    [true, 4 * 16],
    [false, 0],
  ] as const) {
    const { world, asked, take } = createTaker(hasCapacity);
    for (let n = 0; n < 100; n++) take(seatIndex(1), digestsOf(maxOffered));
    await world.runFor(1_000);
    expect(asked).toHaveLength(requests);
  }
});
