import { describe, expect, test } from "vitest";
import { createRandom } from "../../lib/random.ts";
import { lateViews } from "./parameters.ts";
import type { State } from "./state.ts";
import { assertAgreement, type Cluster, createCluster, hashOf } from "./testing/cluster.ts";
import { type Broadcast, height, type SeatIndex } from "./types.ts";

const four = { powers: [1, 1, 1, 1], regions: ["eu-west", "us-east", "ap-south", "eu-north"] };
const everySettled = (cluster: Cluster, height: number) => () =>
  cluster.nodes.every((node) => !node.up || cluster.settled(node.seat) >= height);
const pending = (cluster: Cluster) =>
  cluster.nodes.filter((node) => node.up).some((node) => node.state.payload.size > 0);

function runLoad(cluster: Cluster, load: { batches: number; creators: number; intervalMs: number }): void {
  for (let i = 0; i < load.batches; i++) {
    cluster.batch(i % load.creators);
    cluster.runFor(load.intervalMs);
  }
}

describe("four members, a quiet network", () => {
  test("a batch is final and settled on every member within a few message delays", () => {
    const cluster = createCluster({ ...four, seed: 1 });
    cluster.runFor(3_000);
    const before = cluster.now();
    cluster.batch(0);
    cluster.until(() => !pending(cluster), 200);
    const height = cluster.height(0);
    cluster.until(everySettled(cluster, height), 200);
    expect(cluster.now() - before).toBeLessThan(60);
    assertAgreement(cluster);
  });

  test("an idle swarm makes about one block a second", () => {
    const cluster = createCluster({ ...four, seed: 2 });
    cluster.runFor(20_000);
    expect(cluster.height(0)).toBeGreaterThan(12);
    expect(cluster.height(0)).toBeLessThan(22);
  });
});

describe("a member dies", () => {
  test("commits go on at once, settlement after its region is degraded, and the region is required again later", () => {
    const cluster = createCluster({ ...four, seed: 3 });
    const random = createRandom(7);
    const load = () => cluster.batch(Math.floor(random() * 3));
    for (let i = 0; i < 50; i++) {
      load();
      cluster.runFor(10);
    }
    cluster.crash(3);
    const settledBefore = cluster.settled(0);
    const finalBefore = cluster.height(0);
    for (let i = 0; i < 50; i++) {
      load();
      cluster.runFor(10);
    }
    expect(cluster.height(0)).toBeGreaterThan(finalBefore + 5);
    expect(cluster.settled(0)).toBeLessThan(settledBefore + 5);
    let waited = 0;
    while (cluster.settled(0) < cluster.height(0) - 5 && waited < 5_000) {
      load();
      cluster.runFor(10);
      waited += 10;
    }
    expect(waited).toBeLessThan(4_000);
    expect(cluster.nodes[0]?.coverage.degraded).toEqual(["eu-north"]);

    cluster.restart(3);
    cluster.until(() => cluster.nodes.every((node) => node.coverage.degraded.length === 0), 60_000);
    assertAgreement(cluster);
  });

  test.each([
    ["dead", (cluster: Cluster) => cluster.crash(2)],
    // A member that signs nothing still follows, and its peers receive its certificates.
    ["that signs nothing", (cluster: Cluster) => cluster.input(2, { kind: "disk", healthy: false })],
  ])("a leader %s is waited for once or twice, then skipped", (_, injectFault) => {
    const cluster = createCluster({ ...four, seed: 4 });
    runLoad(cluster, { batches: 100, creators: 4, intervalMs: 10 });
    injectFault(cluster);
    runLoad(cluster, { batches: 100, creators: 2, intervalMs: 10 });
    const late = cluster.trace.length;
    runLoad(cluster, { batches: 300, creators: 2, intervalMs: 10 });
    const timeouts = cluster.trace.slice(late).filter((line) => line.includes("timed-out"));
    expect(timeouts).toEqual([]);
  });

  test("two of four dead: no commit; all four dead at once and restarted: it goes on", () => {
    const cluster = createCluster({ ...four, seed: 5 });
    cluster.batch(0);
    cluster.runFor(500);
    cluster.crash(1);
    cluster.crash(2);
    cluster.runFor(100);
    const stuck = cluster.height(0);
    cluster.batch(0);
    cluster.runFor(10_000);
    expect(cluster.height(0)).toBe(stuck);
    cluster.crash(0);
    cluster.crash(3);
    for (const seat of [0, 1, 2, 3]) cluster.restart(seat);
    cluster.until(() => cluster.height(0) > stuck + 2 && !pending(cluster), 60_000);
    assertAgreement(cluster);
  });
});

/** Returns the collections in the core's state that have more entries than this, with their sizes. */
function largerThan(max: number, { coverage, ...state }: State): readonly string[] {
  const sizes = Object.entries({ ...state, ...coverage }).map(([name, value]) => {
    const size = value instanceof Map || value instanceof Set ? value.size : Array.isArray(value) ? value.length : 0;
    return { name, size };
  });
  return sizes.flatMap(({ name, size }) => (size > max ? [`${name}: ${size}`] : []));
}

test("a core's memory does not grow with an epoch, however old the roots are that a faulty leader names", () => {
  let oldRoots = 0;
  const intercept = (from: SeatIndex, _: SeatIndex, message: Broadcast): Broadcast => {
    if (from !== 3 || message.kind !== "proposal") return message;
    const { block } = message.proposal;
    if (block.header.rootHeight > 2 * lateViews) oldRoots += 1;
    const header = { ...block.header, rootHeight: height(0) };
    return { kind: "proposal", proposal: { ...message.proposal, block: { ...block, header, hash: hashOf(header) } } };
  };
  const cluster = createCluster({ ...four, seed: 6, intercept });
  runLoad(cluster, { batches: 400, creators: 4, intervalMs: 50 });
  expect(cluster.height(0)).toBeGreaterThan(200);
  expect(oldRoots).toBeGreaterThan(0);
  for (const { state } of cluster.nodes) expect(largerThan(2 * lateViews, state)).toEqual([]);
});

describe("seeds", () => {
  const seeds = Array.from({ length: 100 }, (_, i) => i + 1);
  test.each(seeds)("seed %i: safe under loss, cuts and crashes, live after healing", (seed) => {
    const random = createRandom(seed * 7919);
    const powers = random() < 0.5 ? [1, 1, 1, 1] : [3, 2, 2, 2, 1];
    const cluster = createCluster({
      powers,
      seed,
      loss: random() * 0.3,
      parameters: { timeoutPolicy: random() < 0.5 ? "ema" : "learned" },
    });
    const n = powers.length;
    for (let i = 0; i < 60; i++) {
      cluster.batch(Math.floor(random() * n));
      const seat = Math.floor(random() * n);
      const roll = random();
      if (roll < 0.1) cluster.crash(seat);
      else if (roll < 0.25 && cluster.nodes[seat]?.up === false) cluster.restart(seat);
      else if (roll < 0.4) cluster.link(seat, Math.floor(random() * n), false);
      else if (roll < 0.55) cluster.link(seat, Math.floor(random() * n), true);
      cluster.runFor(random() * 150);
    }
    assertAgreement(cluster);
    for (const node of cluster.nodes) {
      if (!node.up) cluster.restart(node.seat);
      for (const peer of cluster.nodes) cluster.link(node.seat, peer.seat, true);
    }
    cluster.batch(0);
    const goal = Math.max(...cluster.nodes.map((node) => cluster.height(node.seat))) + 3;
    cluster.until(() => cluster.nodes.every((node) => cluster.height(node.seat) >= goal), 120_000);
    assertAgreement(cluster);
    expect(cluster.nodes.every((node) => !node.state.quarantined)).toBe(true);
  });
});
