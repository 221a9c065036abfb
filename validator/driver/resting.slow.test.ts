import { expect, test } from "vitest";
import { decodeGossip, encodeGossip } from "../../protocol/codec/gossip.ts";
import { defaultParameters } from "../../protocol/consensus/parameters.ts";
import { height } from "../../protocol/consensus/types.ts";
import { dayMs } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { closingOnceAt } from "../../protocol/ledger/testing/calendars.ts";
import { type Swarm, type SwarmOptions, startSwarm, trueTime } from "./testing/swarm.ts";
import { allMembers, allSettled, awaitResult } from "./testing/swarm-helpers.ts";

const { idleInterval } = defaultParameters;

/** Returns a swarm that has just begun to rest. */
async function restingSwarm(options: Partial<SwarmOptions> = {}): Promise<Swarm> {
  const swarm = await startSwarm({ seed: 1, ...options, parameters: { idleInterval, ...options.parameters } });
  await swarm.world.runFor(10_000);
  await swarm.until(() => swarm.status(0).restedMs > 1_500 && swarm.status(0).restedMs < 2_500, 30_000);
  return swarm;
}

async function blocksIn(swarm: Swarm, milliseconds: number): Promise<number> {
  const { finalizedHeight } = swarm.status(0);
  await swarm.world.runFor(milliseconds);
  return swarm.status(0).finalizedHeight - finalizedHeight;
}

const leaderOf = (swarm: Swarm) => Number(swarm.status(0).leader.replace("seat-", ""));

function expectNoAlarm(swarm: Swarm): void {
  const healthy = { notReady: "", timeouts: 0, standings: [], degradedRegions: [], zones: [{ outage: "" }] };
  for (const node of allMembers) expect(swarm.status(node)).toMatchObject(healthy);
}

const zones = [["EU"], ["EU"], [], []];

test("an idle chain makes seven blocks a minute, raises no alarm, and shows the time", async () => {
  const swarm = await restingSwarm({ zones });
  let blocks = 0;
  for (let waited = 0; waited < 60_000; waited += 250) {
    blocks += await blocksIn(swarm, 250);
    expectNoAlarm(swarm);
    const { blockTime, restedMs, liveMembers } = swarm.status(0);
    expect(trueTime(swarm.world) - blockTime - restedMs).toBeLessThan(1_100);
    expect(liveMembers).toHaveLength(4);
  }
  expect(blocks).toBeOneOf([7, 8]);
});

test("a payment ends the rest at once, and can be proven a tick later", async () => {
  const swarm = await restingSwarm({ zones });
  await swarm.world.runFor(6_000);
  swarm.submit(0, swarm.message({ id: "alone" }));
  await swarm.until(allSettled(swarm, 1), 50);
  expectNoAlarm(swarm);
  expect(await blocksIn(swarm, 1_100)).toBe(1);
  expect(await swarm.driver(0).services.proof(0, swarm.uetr("alone", 0))).toMatchObject({ kind: "proof" });
  expect(await blocksIn(swarm, 8_000)).toBe(0);
});

test("a scheduled payment settles on time, although the chain rests until then", async () => {
  const swarm = await restingSwarm();
  const notBefore = Math.ceil(trueTime(swarm.world) / 1_000) + 14;
  swarm.submit(0, swarm.message({ id: "later", terms: { notBefore } }));
  expect(await blocksIn(swarm, 1_000 * notBefore - trueTime(swarm.world) - 10)).toBe(3);
  await swarm.until(allSettled(swarm, 1), 100);
});

test("a day closes on time", async () => {
  const swarm = await restingSwarm();
  const closesAt = 1_000 * Math.ceil(trueTime(swarm.world) / 1_000) + 14_000;
  const { bytes } = swarm.governance(0, {
    kind: "set-calendar",
    currency: "EUR",
    calendar: closingOnceAt(closesAt),
  });
  expect(await swarm.driver(0).services.submitGovernance(bytes)).toMatchObject({ kind: "accepted" });
  await swarm.until(() => swarm.status(0).blockTime >= closesAt, dayMs);
  expect(swarm.status(0).blockTime - closesAt).toBeLessThan(100);
});

test.each(["leader", "voter"])("a %s that dies is noticed as fast as on a ticking chain", async (role) => {
  const swarm = await restingSwarm();
  const dead = role === "leader" ? leaderOf(swarm) : (leaderOf(swarm) + 1) % 4;
  const witness = () => swarm.status((dead + 1) % 4);
  swarm.crash(dead);
  await swarm.until(() => witness().degradedRegions.length === 1, 5_000);
  await swarm.until(() => witness().liveMembers.length === 3, 3_000);
  await swarm.start(dead);
  await swarm.until(() => witness().degradedRegions.length === 0 && witness().liveMembers.length === 4, 8_000);
  await swarm.until(() => witness().restedMs > 5_000, 30_000);
});

test("a member whose votes are lost keeps the chain ticking from the first block that lacks them", async () => {
  const swarm = await restingSwarm();
  swarm.network.tap((from, _, bytes) => {
    const message = from === swarm.nodes[3]?.name ? decodeGossip(bytes) : undefined;
    return message?.kind === "ok" && message.value.kind === "vote" ? undefined : bytes;
  });
  await swarm.until(() => swarm.status(0).restedMs === 0, 10_000);
  expect(await blocksIn(swarm, 10_000)).toBeGreaterThanOrEqual(8);
});

test("a chain that has lost its quorum refuses payments as soon as a ticking one", async () => {
  const swarm = await restingSwarm();
  for (const node of [2, 3]) swarm.crash(node);
  await swarm.world.runFor(5_000);
  expect(await swarm.driver(0).services.submit(swarm.message({ id: "late" }), undefined, "")).toMatchObject({
    kind: "not-ready",
  });
});

test("a client's request at any member makes the chain tick for five seconds", async () => {
  const swarm = await restingSwarm({ zones });
  swarm.driver((leaderOf(swarm) + 1) % 4).services.requestBlocks();
  expect(await blocksIn(swarm, 50)).toBe(1);
  expect(await blocksIn(swarm, 5_500)).toBe(5);
  expect(await blocksIn(swarm, 5_000)).toBe(0);
  expectNoAlarm(swarm);
});

test("a request that reaches only some members costs the leader nothing", async () => {
  const swarm = await restingSwarm({ zones });
  const others = swarm.nodes.filter((_, node) => node !== leaderOf(swarm));
  const names = others.map(({ name }) => name);
  for (const { port } of others) port.send(names, encodeGossip({ kind: "wake" }));
  await swarm.world.runFor(12_000);
  expectNoAlarm(swarm);
});

test("the chain ticks while a learner shadows it, and while erased data may be in a log", async () => {
  const shadowed = await startSwarm({ seed: 1, learners: 1, parameters: { idleInterval } });
  expect(await blocksIn(shadowed, 25_000)).toBeGreaterThanOrEqual(24);

  const swarm = await restingSwarm({ parameters: { checkpointInterval: 4 } });
  const { settledHeight } = swarm.status(0);
  const report = { zone: "", zones: [], time: 0, expiredBefore: {}, erased: [], problem: "" };
  void swarm.driver(2).services.reportArchive({ ...report, height: settledHeight, dropUpTo: settledHeight });
  expect(await blocksIn(swarm, 21_000)).toBeGreaterThanOrEqual(20);
  await swarm.until(() => swarm.status(0).restedMs > 5_000, 30_000);
});

test("checkpoints come as often as on a ticking chain", async () => {
  const swarm = await restingSwarm({ parameters: { checkpointInterval: 30 } });
  await swarm.world.runFor(75_000);
  expect(swarm.status(0).finalizedHeight).toBeLessThan(30);
  expect(swarm.nodes[0]?.events.filter(({ kind }) => kind === "checkpoint")).toHaveLength(2);
});

test("a member that restarts goes on with the others' checkpoints, since sites are restored from one height", async () => {
  const swarm = await restingSwarm({ parameters: { checkpointInterval: 90 } });
  const heightsOf = (node: number) =>
    swarm.nodes[node]!.events.flatMap((event) => (event.kind === "checkpoint" ? event.height : []));
  await swarm.until(() => heightsOf(3).length === 1, 100_000);
  await swarm.world.runFor(25_000);
  swarm.kill(3);
  await swarm.start(3);
  await swarm.until(() => heightsOf(0).length === 3, 200_000);
  await swarm.world.runFor(25_000);
  expect(heightsOf(3)).toEqual(heightsOf(0));
});

test("an erasure of an old day empties the log as soon as on a ticking chain", async () => {
  const checkpointInterval = 10;
  const swarm = await restingSwarm({ parameters: { checkpointInterval }, segmentBytes: 1 << 26, batchGrace: 4 });
  async function pay(id: string, payments: number): Promise<void> {
    const options = { id, payments, private: "a name and an IBAN" };
    const settled = swarm.settled(0);
    swarm.submit(0, swarm.message(options), swarm.privateOf(options));
    await swarm.until(allSettled(swarm, settled + payments), 5_000);
  }
  for (let paid = 0; paid <= 5 * checkpointInterval; paid++) await pay(`old ${paid}`, 1);
  // These outweigh the rest of the segment, which is therefore not rewritten while they are needed.
  await pay("recent", 2_000);
  const { disk, store } = swarm.nodes[2]!;
  const logFiles = () => [...disk.files().keys()].filter((path) => path.includes("/log/"));
  const [segment] = logFiles();
  const report = { zone: "", zones: [], time: 0, expiredBefore: {}, erased: [], problem: "" };
  void store?.reportArchive({ ...report, height: swarm.status(0).settledHeight, dropUpTo: 12 });
  await swarm.world.runFor(5 * checkpointInterval * 1_000);
  expect(logFiles()).not.toContain(segment);
  await swarm.until(() => swarm.status(0).restedMs > 5_000, 30_000);
});

test("the chain ticks until it has anchored every member's trail", async () => {
  const swarm = await startSwarm({ seed: 1, members: 7, trails: true, parameters: { idleInterval } });
  await swarm.world.runFor(5_000);
  for (const { store } of swarm.nodes) void store?.trail?.publish();
  await swarm.until(() => swarm.status(0).restedMs > 1_500, 90_000);
  const heights = Array.from({ length: swarm.status(0).finalizedHeight }, (_, at) => height(at + 1));
  const finals = await awaitResult(swarm, Promise.all(heights.map((at) => swarm.nodes[0]!.store!.finalBlock(at))));
  const anchoring = finals.flatMap((final) => (final?.block.header.trail ? final.block.header.proposer : []));
  expect(new Set(anchoring).size).toBe(7);
});
