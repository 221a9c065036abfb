import { expect, test } from "vitest";
import { buildBatch } from "../../../../protocol/codec/batch.ts";
import { encodeBatches } from "../../../../protocol/codec/peer-requests.ts";
import { samplePayments } from "../../../../protocol/codec/testing/samples.ts";
import { testConfig } from "../../../../protocol/consensus/testing/cluster.ts";
import { type Digest, digest, type Input, seatIndex } from "../../../../protocol/consensus/types.ts";
import { createSimClock, createSimWorld } from "../../../simulator/ports/sim-clock.ts";
import { createMembership } from "../../chain/seat-mapping.ts";
import { type BatchFetcherOptions, createBatchFetcher } from "./fetcher.ts";
import type { BatchReceiver } from "./receiver.ts";
import { referenceOf } from "./store.ts";

const batch = buildBatch(samplePayments.header.zone, [samplePayments]);
const nothing = { kind: "ok", bytes: encodeBatches([]) };
const replyEmpty = async () => nothing;
const holdBatch = async () => ({ kind: "held" }) as const;

type Changes = Record<string, unknown> & { readonly state?: () => object };

/** Creates the first member's fetcher in virtual time. `answer`: a peer's reply to a request. */
function createTestFetcher(seats: number, answer: (peer: string) => Promise<unknown>, changes: Changes) {
  const config = testConfig({ powers: Array(seats).fill(1) });
  const world = createSimWorld(1);
  const members = createMembership(config, config.members[0]?.peerKey ?? "", (key) => key);
  const fed: Input[] = [];
  const asked: string[] = [];
  function request(peer: string) {
    asked.push(peer);
    return answer(peer);
  }
  const options: unknown = {
    clock: createSimClock(world),
    network: { request },
    membership: () => members,
    catchUp: () => ({ memberDiscovery: { membership: () => members } }),
    chain: () => ({ zoneName: () => "" }),
    feed: (input: Input) => fed.push(input),
    guard: { persist: async () => {} },
    limits: { replyBatches: 16, requestTimeoutMs: 5_000, batchBytes: 1, batchPrivateBytes: 1 },
    ...changes,
    state: () => ({ rounds: new Map(), ...changes.state?.() }),
  };
  const peers = config.members.map(({ peerKey }) => peerKey);
  return { world, peers, fed, asked, ...createBatchFetcher(options as BatchFetcherOptions) };
}

test("a needed batch that is on the volume is given to the core without a request to any peer", async () => {
  const { fed, asked, fetch } = createTestFetcher(4, replyEmpty, {
    batches: { isHeld: () => true, load: async () => ({ batch, authenticUnder: [] }) },
    chain: () => ({ zoneName: () => "EU" }),
  });
  fetch([batch], []);
  await new Promise(setImmediate);
  expect(fed).toEqual([{ kind: "batch-held", batch: referenceOf(batch, "EU"), creator: undefined, isBorrowed: true }]);
  expect(asked).toEqual([]);
});

/** One of four members. It has one batch without its private payloads. */
function lackingPrivates(answer: (peer: string) => Promise<unknown>) {
  /** `isNew`: the core still remembers that a final block has the batch. Later it only awaits its private payloads. */
  const log = { hasBatch: true, hasAll: false, isNew: true };
  const [ordered, none] = [new Map([[batch.digest, 1]]), new Map<Digest, number>()];
  const member = createTestFetcher(4, answer, {
    batches: {
      isHeld: () => log.hasAll,
      lacks: () => (log.hasBatch ? "" : undefined),
      load: async () => ({ batch, authenticUnder: [] }),
    },
    batchReceiver: { isProcessing: () => false },
    state: () => ({
      finalBatches: log.isNew ? ordered : none,
      fetchingBatches: none,
      awaitedBatches: log.isNew ? none : ordered,
    }),
  });
  member.fetch([batch], []);
  return { ...member, log };
}

/** One of seven members. It lacks every batch. */
function lackingAll(
  answer: (peer: string) => Promise<unknown>,
  receiveFetched: BatchReceiver["receiveFetched"] = holdBatch,
  changes: object = {},
) {
  return createTestFetcher(7, answer, {
    batches: { isHeld: () => false, lacks: () => undefined },
    batchReceiver: { isProcessing: () => false, receiveFetched },
    state: () => ({
      finalBatches: new Map(),
      fetchingBatches: { has: (digest: Digest) => digest !== batch.digest, get: () => undefined },
    }),
    quotas: { hasCapacity: () => true },
    ...changes,
  });
}

const sample = { kind: "ok", bytes: encodeBatches([{ batch: batch.bytes, privates: [] }]) };
const digestOf = (n: number) => digest(`0${n}`.repeat(32));

test("the announcer of a batch is charged for it, even if it arrives after the last fetch attempt", async () => {
  const paying: unknown[] = [];
  const { world, peers, announced } = lackingAll(
    async (peer) => {
      if (peer !== peers[6]) return nothing;
      await new Promise<void>((resolve) => world.schedule(4_900, resolve));
      return sample;
    },
    async (_push, _isWanted, causeOf) => {
      paying.push(causeOf(batch.digest));
      return { kind: "held" };
    },
  );
  announced(seatIndex(6), batch.digest, [seatIndex(6)]);
  await world.runFor(6_000);
  expect(paying).toEqual([{ kind: "sent", payer: peers[6] }]);
});

test("a patient member asks the leader for a whole block at once, while a slow member is being asked", async () => {
  const round = { leader: 3, proposal: undefined as object | undefined, own: {} };
  const batches = Array.from({ length: 256 }, (_, n) => ({ digest: digestOf(n) }));
  const fetchingBatches = new Map(batches.map(({ digest }) => [digest, "a leader"]));
  const chain = { finalized: { height: 0 }, executed: [], finalBatches: new Map(), awaitedBatches: new Map() };
  const { world, peers, asked, fetch } = createTestFetcher(4, () => new Promise(() => {}), {
    state: () => ({ ...chain, fetchingBatches, isPatient: true, view: 1, rounds: new Map([[1, round]]) }),
    batches: { isHeld: () => false, lacks: () => undefined },
    batchReceiver: { isProcessing: () => false },
    quotas: { leaderHasCapacity: () => true },
  });
  fetch(batches, [seatIndex(1)]);
  await world.runFor(100);
  expect(new Set(asked)).toEqual(new Set([peers[1]]));
  round.proposal = {};
  await world.runFor(50);
  expect(asked.filter((peer) => peer === peers[3])).toHaveLength(16);
});

test("however many members are silent, the others are asked within a second", async () => {
  const { world, peers, asked, fetch } = lackingAll(() => new Promise(() => {}));
  for (const [n, silent] of [1, 1, 2, 2].entries()) fetch([{ digest: digestOf(n) }], [seatIndex(silent)]);
  await world.runFor(900);
  expect([...new Set(asked)]).toEqual([peers[1], peers[2]]);
  await world.runFor(200);
  expect(new Set(asked).size).toBeGreaterThan(2);
});

test("after a restart a batch is held only once it was read and lacks no private payload; what it lacks is fetched", async () => {
  let isRead = false;
  const { world, fed, asked, fetch } = lackingAll(replyEmpty, holdBatch, {
    batches: {
      isHeld: () => !isRead,
      lacks: () => (isRead ? "" : undefined),
      async load() {
        isRead = true;
        return { batch, authenticUnder: [] };
      },
    },
    state: () => ({
      rounds: new Map(),
      finalBatches: new Map(),
      awaitedBatches: new Map(),
      fetchingBatches: { has: () => true, get: () => undefined },
    }),
  });
  fetch([batch], [seatIndex(1)]);
  await world.runFor(100);
  expect(fed).toEqual([{ kind: "batch-partial", batch: referenceOf(batch, "") }]);
  expect(asked.length).toBeGreaterThan(0);
});

/** A block of a leader whose account is full. The member lacks its batch. */
function leaderOverQuota() {
  const votes = new Map<number, { readonly block: string }>();
  const [finalBatches, rounds] = [new Map<Digest, number>(), new Map<number, object>()];
  const block = { hash: "block", header: { view: 1, parent: "anchor" }, body: { batches: [{ digest: digestOf(1) }] } };
  const state = () => ({
    finalBatches,
    fetchingBatches: new Map([[digestOf(1), "a leader"]]),
    rounds,
    blocks: new Map([["block", block]]),
    finalized: { view: 0 },
  });
  const quotas = { leaderHasCapacity: (leader: string) => leader !== "a leader" };
  const member = lackingAll(replyEmpty, holdBatch, { state, quotas });
  rounds.set(1, { proposal: { block }, votes: { notarize: votes } });
  member.fetch([{ digest: digestOf(1) }], [seatIndex(1)]);
  return { ...member, votes, finalBatches, rounds };
}

test("a batch of a leader that is over its quota is fetched once an honest member has voted for its block", async () => {
  const { world, asked, votes } = leaderOverQuota();
  for (const seat of [1, 2]) votes.set(seat, { block: "block" });
  votes.set(3, { block: "another" });
  await world.runFor(1_000);
  expect(asked.length).toBe(0);
  votes.set(3, { block: "block" });
  await world.runFor(100);
  expect(asked.length).toBeGreaterThan(0);
});

test("no batch of a certified or final block waits for its leader's quota", async () => {
  for (const become of [
    ({ rounds }: ReturnType<typeof leaderOverQuota>) => rounds.set(1, { notarization: { block: "block" } }),
    ({ finalBatches }: ReturnType<typeof leaderOverQuota>) => finalBatches.set(digestOf(1), 1),
    ({ fetchFinal }: ReturnType<typeof leaderOverQuota>) => fetchFinal({ digest: digestOf(1) }),
  ]) {
    const member = leaderOverQuota();
    become(member);
    await member.world.runFor(100);
    expect(member.asked.length).toBeGreaterThan(0);
  }
});

test("a member is not late because its batches take long to check", async () => {
  const { world, peers, asked, fetch } = lackingAll(
    async () => sample,
    async () => {
      await new Promise<void>((resolve) => world.schedule(2_000, resolve));
      return { kind: "held" };
    },
  );
  fetch([{ digest: digestOf(1) }], [seatIndex(3)]);
  await world.runFor(1_900);
  expect(asked).toEqual([peers[3]]);
});

test("a silent peer delays giving up on a notarized block's private payloads by a second at most", async () => {
  const silent = testConfig({ powers: [1, 1, 1, 1] }).members[3]?.peerKey;
  const { world, fed } = lackingPrivates((peer) =>
    peer === silent ? new Promise(() => {}) : Promise.resolve(nothing),
  );
  await world.runFor(900);
  const partial = { kind: "batch-partial", batch: referenceOf(batch, "") };
  expect(fed).toEqual([partial]);
  await world.runFor(200);
  expect(fed).toEqual([
    partial,
    { kind: "batch-held", batch: referenceOf(batch, ""), creator: undefined, isBorrowed: true },
  ]);
});

test("a slow or unhelpful member does not block a fetch, and is ranked lower", async () => {
  let requests = 0;
  const { world, peers, asked, log, fetch } = lackingPrivates(() => {
    if (++requests === 3) log.hasAll = true;
    return requests === 1 ? new Promise(() => {}) : Promise.resolve(nothing);
  });
  const [, first, second, third] = peers;
  await world.runFor(1_100);
  expect(asked).toEqual([first, second, third]);
  log.hasAll = false;
  fetch([batch], [1, 2].map(seatIndex));
  await world.runFor(50);
  expect(asked[3]).toBe(third);
});

test("private payloads are asked for as long as the core awaits them, however many batches became final since", async () => {
  const { world, asked, log } = lackingPrivates(async () => ({ kind: "failed" }));
  log.isNew = false;
  await world.runFor(10_000);
  asked.length = 0;
  await world.runFor(5_000);
  expect(asked.length).toBeGreaterThan(0);
});

test("a member that awaits lost private payloads again in a new epoch proceeds without them as before", async () => {
  const { world, fed, log, begin } = lackingPrivates(replyEmpty);
  const given = () => fed.filter(({ kind }) => kind === "batch-held").length;
  await world.runFor(5_000);
  expect(given()).toBe(1);
  log.isNew = false;
  begin();
  await world.runFor(5_000);
  expect(given()).toBe(2);
});

test("private payloads that seem lost are asked for now and then, in later epochs too, until the log drops their batch", async () => {
  const { world, asked, log, begin } = lackingPrivates(replyEmpty);
  const askedWithin = async (minutes: number) => {
    asked.length = 0;
    await world.runFor(minutes * 60_000);
    return asked.length;
  };
  expect(await askedWithin(60)).toBeLessThan(80);
  for (const _ of ["an epoch", "the next"]) {
    expect(await askedWithin(11)).toBeGreaterThan(0);
    expect(new Set(asked).size).toBe(3);
    begin();
  }
  log.hasBatch = false;
  expect(await askedWithin(60)).toBe(0);
});
