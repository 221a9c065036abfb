/**
 * Payments continue despite a faulty member, a wrong clock or a partition. Where they cannot, clients and probes see
 * it.
 */
import { expect, test } from "vitest";
import { decodeGossip } from "../../protocol/codec/gossip.ts";
import { indexFilling } from "../simulator/strategies/nonexistent-batches.ts";
import { regionErasing } from "../simulator/strategies/region-erasing.ts";
import { type Attacker, createByzantineSwarm } from "./testing/byzantine.ts";
import { createSwarm, type Swarm, startSwarm } from "./testing/swarm.ts";
import { refuseRequests, submitAndAwait, submitUntilAccepted, submitUntilSettled } from "./testing/swarm-helpers.ts";

test("invented batches delay payments only in their author's own views, and it is reported", async () => {
  // The author may be drawn several times in a row, with doubling timeouts, so only the others' views have a bound.
  let honestViewsMs = 0;
  let current = { leader: 3, since: 0 };
  const swarm: Swarm & Attacker = createByzantineSwarm(3, indexFilling, {
    seed: 1,
    observe(node, event) {
      if (node !== 0 || event.kind !== "consensus" || event.event.kind !== "entered-view") return;
      if (current.leader !== 3) honestViewsMs += swarm.world.now() - current.since;
      current = { leader: event.event.leader, since: swarm.world.now() };
    },
  });
  await swarm.startAll();
  const named = () =>
    swarm.nodes[0]!.events.flatMap((event) =>
      event.kind === "consensus" && event.event.kind === "withheld" ? [event.event.leader] : [],
    );
  // Sixteen of its blocks name as many batches as the index has room for.
  for (let i = 0; i < 100 && named().length < 18; i++) {
    await submitUntilAccepted(swarm, i % 3, `m${i}`, 1);
    if (swarm.attacks() > 10) expect(named()).not.toEqual([]);
    honestViewsMs = 0;
    await swarm.until(() => swarm.settled(0) > i, 20_000);
    expect(honestViewsMs).toBeLessThan(150);
  }
  expect(named().length).toBeGreaterThanOrEqual(18);
  expect(new Set(named())).toEqual(new Set([3]));
});

test("a member whose vote is needed fetches a block's batches that were not pushed to it", async () => {
  const swarm = createSwarm({
    seed: 1,
    port: refuseRequests((node, protocol) => node === 3 && protocol === "batch"),
  });
  // It receives no announcement of the batch either.
  swarm.network.tap((_from, _to, bytes) => {
    const decoded = decodeGossip(bytes);
    return decoded.kind === "ok" && decoded.value.kind === "batch" ? undefined : bytes;
  });
  for (const i of [0, 1, 3]) await swarm.start(i);
  await submitUntilSettled(swarm, 0, "a", 1);
  await swarm.until(() => [0, 1, 3].every((i) => swarm.status(i).queuedPayments === 0), 5_000);
  await swarm.until(() => swarm.status(3).executedHeight > 0, 5_000);
});

test("a region whose votes arrive in time stays required, even if a member omits them", async () => {
  const swarm = createByzantineSwarm(3, regionErasing, {
    seed: 1,
    parameters: { suspectAfter: 200, idleInterval: 50 },
  });
  await swarm.startAll();
  for (let i = 0; i < 10; i++) {
    await submitUntilAccepted(swarm, i % 3, `m${i}`, 1);
    await swarm.world.runFor(60);
  }
  expect(swarm.attacks()).toBeGreaterThanOrEqual(swarm.genesisConfig.parameters.suspectBlocks);
  expect(swarm.nodes[1]?.events.filter(({ kind }) => kind === "region-mode")).toEqual([]);
  expect(swarm.settled(1)).toBeGreaterThanOrEqual(9);
});

test("clocks that were ahead together and are corrected: blocks go on, and the chain's time waits", async () => {
  const swarm = await startSwarm({ seed: 1 });
  const step = (by: number) => {
    for (const node of swarm.nodes) node.clock.stepWall(by);
  };
  await submitUntilAccepted(swarm, 0, "a", 1);
  step(20_000);
  await swarm.until(() => swarm.status(0).blockTime > swarm.nodes[0]!.clock.now().wall - 1_000, 2_000);
  step(-20_000);
  await swarm.world.runFor(500);
  const { blockTime, finalizedHeight } = swarm.status(0);
  await swarm.until(() => swarm.status(0).finalizedHeight > finalizedHeight + 2, 5_000);
  expect(swarm.status(0).blockTime).toBe(blockTime + swarm.status(0).finalizedHeight - finalizedHeight);
});

test("a member whose clock has always been 7 s slow comes to vote for every block", async () => {
  const swarm = await startSwarm({ seed: 1, clock: (node) => (node === 2 ? { offset: -7_000 } : {}) });
  await swarm.until(() => swarm.status(0).finalizedHeight >= 8, 15_000);
  const { events } = swarm.nodes[2]!;
  const before = events.length;
  await swarm.until(() => swarm.status(0).finalizedHeight >= 16, 15_000);
  const votes = events.slice(before).flatMap((event) => (event.kind === "vote-cast" ? [event.vote] : []));
  expect(new Set(votes)).toEqual(new Set(["notarize", "finalize"]));
});

test("while no block comes, a message is not accepted and the status says why", async () => {
  const swarm = await startSwarm({ seed: 1 });
  await submitUntilAccepted(swarm, 0, "a", 1);
  await swarm.until(() => swarm.settled(0) === 1, 1_000);
  // The peers stay connected, but no vote arrives.
  swarm.network.tap(() => undefined);
  await swarm.until(() => swarm.status(0).notReady !== "", 8_000);
  expect(swarm.status(0).notReady).toBe("no block becomes final");
  expect(await submitAndAwait(swarm, 0, "b")).toEqual({ kind: "not-ready", reason: "no block becomes final" });
  swarm.network.tap((_from, _to, bytes) => bytes);
  await swarm.until(() => swarm.status(0).notReady === "", 5_000);
  expect(await submitAndAwait(swarm, 0, "b")).toMatchObject({ kind: "accepted" });
});
