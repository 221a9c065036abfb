/** One leader cannot move a deadline, and the rule that prevents it stops no payment of a slow or ill-timed swarm. */
import { expect, test } from "vitest";
import { electLeader } from "../../protocol/consensus/leader-election.ts";
import { type BatchReference, seatIndex, view, zeroDigest } from "../../protocol/consensus/types.ts";
import { alterProposal, substituteProposals } from "../simulator/strategies/strategy.ts";
import type { DriverContext } from "./options.ts";
import { startWithAttacker } from "./testing/byzantine.ts";
import { type Swarm, startSwarm } from "./testing/swarm.ts";
import { allSettled, submitUntilSettled } from "./testing/swarm-helpers.ts";

const sealedBatches = (swarm: Swarm): readonly BatchReference[] =>
  swarm.nodes[0]!.events.filter((event) => event.kind === "batch-sealed").map(({ digest, payments, bytes }) => ({
    digest,
    payments,
    bytes,
    zone: "",
  }));

test.each([1_000, 30_000])(
  "a leader that backdates its block after an outage pays nothing %i ms late",
  async (late) => {
    let [old, attacks] = [0, 0];
    const swarm: Swarm = await startWithAttacker(
      (member) => ({
        onSend: substituteProposals(member, (proposal) => {
          if (old === 0 || swarm.status(3).blockTime !== old) return undefined;
          attacks += 1;
          return alterProposal(member, proposal, { time: old + 1 }, { batches: sealedBatches(swarm) });
        }),
      }),
      { seed: 1 },
    );
    const leads = (ahead: number) => electLeader(swarm.genesisConfig, view(swarm.status(0).view + ahead)) === 3;
    await swarm.until(() => !leads(0) && leads(1) && swarm.status(0).finalizedHeight > 2, 60_000);
    await swarm.world.runFor(100);
    old = swarm.status(0).blockTime;
    swarm.network.tap(() => undefined);
    const sent = swarm.submit(0, swarm.message({ id: "instant", life: 1_000 }));
    await swarm.world.runFor(1_000 + late);
    expect([sent.result?.kind, attacks]).toEqual(["accepted", 0]);
    swarm.network.tap((_from, _to, bytes) => bytes);
    await swarm.until(() => swarm.status(0).queuedPayments === 0, 10_000);
    await submitUntilSettled(swarm, 0, "after");
    expect(attacks).toBeGreaterThan(0);
    expect(swarm.settled(0)).toBe(10);
  },
);

test("a leader that dates its blocks ahead expires no payment with a second to live", async () => {
  let attacks = 0;
  const swarm = await startWithAttacker(
    (member) => ({
      onSend: substituteProposals(member, (proposal) => {
        attacks += 1;
        return alterProposal(member, proposal, { time: proposal.block.header.time + 1_001 });
      }),
    }),
    { seed: 1 },
  );
  for (let sent = 1; attacks < 3 && sent < 60; sent++) {
    swarm.submit(0, swarm.message({ id: `m${sent}`, life: 1_000 }));
    await swarm.world.until(allSettled(swarm, sent, [0]), 2_000);
    expect(swarm.settled(0)).toBe(sent);
  }
  expect(attacks).toBeGreaterThan(1);
});

function delay({ network, nodes }: Swarm, links: readonly string[], ms: number): void {
  for (const [from, to] of links)
    network.link(nodes[Number(from)]!.name, nodes[Number(to)]!.name, { delay: [ms, 1.2 * ms] });
}

const allLinks = ["01", "02", "10", "12", "20", "21"];

function delayDisks({ nodes }: Swarm, ms: number): void {
  for (const node of nodes) node.syncDelay = ms;
}

test.each<[string, number, (swarm: Swarm) => void, number?]>([
  ["every link takes two seconds", 60_000, (swarm) => delay(swarm, allLinks, 2_000)],
  ["a round trip takes longer than the longest timeout", 120_000, (swarm) => delay(swarm, allLinks, 6_000)],
  ["each leader has one slow link", 120_000, (swarm) => delay(swarm, ["01", "12", "20"], 800)],
  ["every disk takes a second", 25_000, (swarm) => delayDisks(swarm, 1_000)],
  // Timeouts are capped only once members have seen how long a turn takes, and no ping shows a slow disk.
  ["every disk takes two seconds after a calm time", 60_000, (swarm) => delayDisks(swarm, 2_000), 30_000],
  ["a clock is 30 s fast", 2_000, ({ nodes }) => nodes[2]!.clock.stepWall(30_000)],
  ["a clock is an hour slow", 5_000, ({ nodes }) => nodes[2]!.clock.stepWall(-3_600_000)],
  [
    "one clock is fast and another slow",
    5_000,
    ({ nodes }) => {
      nodes[1]!.clock.stepWall(20_000);
      nodes[2]!.clock.stepWall(-3_600_000);
    },
  ],
])("payments settle while a member is down and %s", async (_, limitMs, impair, calmMs = 0) => {
  const swarm = await startSwarm({ seed: 1, regions: ["one", "one", "one", "one"] });
  await submitUntilSettled(swarm, 0, "before", 1);
  await swarm.world.runFor(calmMs);
  swarm.crash(3);
  impair(swarm);
  for (const sent of [2, 3]) {
    swarm.submit(0, swarm.message({ id: `m${sent}` }));
    expect(await swarm.world.until(allSettled(swarm, sent, [0, 1, 2]), limitMs)).toBe(true);
  }
});

const jitterMs = 1_500;

function addJitter({ network, nodes }: Swarm): void {
  for (const from of nodes) for (const to of nodes) network.link(from.name, to.name, { delay: [1, jitterMs] });
}

test("timeouts that a slow period has stretched do not let a leader hold a timely block", async () => {
  let isArmed = false;
  let heldView: number | undefined;
  const withheld = { digest: zeroDigest, payments: 1, bytes: 500, zone: "" };
  const swarm = await startWithAttacker(
    (member) => ({
      onSend: substituteProposals(member, (proposal) => {
        if (!isArmed) return undefined;
        heldView ??= proposal.block.header.view;
        return alterProposal(member, proposal, {}, { batches: [withheld] });
      }),
    }),
    { seed: 1 },
  );
  addJitter(swarm);
  for (const node of [0, 1, 2]) swarm.submit(node, swarm.message({ id: `slow ${node}` }));
  await swarm.until(allSettled(swarm, 3, [0]), 60_000);
  swarm.network.heal();
  await swarm.world.runFor(12_000);
  isArmed = true;
  await swarm.until(() => heldView !== undefined, 60_000);
  const since = swarm.world.now();
  await swarm.until(() => swarm.status(0).view > heldView!, 20_000);
  expect(swarm.world.now() - since).toBeGreaterThan(1_000);
  expect(swarm.world.now() - since).toBeLessThan(1_500);
});

test.each([1, 2, 4])(
  "with a member down, the first payment under sudden jitter settles in 12 s (seed %i)",
  async (seed) => {
    const contexts: DriverContext[] = [];
    const wrapContext = (context: DriverContext) => {
      contexts.push(context);
      return context;
    };
    // The genesis document fixes the order of leaders. One run in eight takes longer (docs/reference/known-limits.md).
    const swarm = await startSwarm({ seed, regions: ["a", "a", "a", "a"], wrapContext });
    const { world } = swarm;
    await submitUntilSettled(swarm, 0, "before", 1);
    swarm.crash(3);
    await world.runFor(500);
    addJitter(swarm);
    // The simulated network lacks the real one's pings.
    function ping(): void {
      world.schedule(1_000, ping);
      for (const { feed, state } of contexts.slice(0, 3))
        for (const seat of [0, 1, 2].map(seatIndex).filter((each) => each !== state().self)) {
          const milliseconds = jitterMs * (world.random() + world.random());
          world.schedule(milliseconds, () => feed({ kind: "round-trip", seat, milliseconds }));
        }
    }
    ping();
    swarm.submit(0, swarm.message({ id: "first" }));
    expect(await world.until(allSettled(swarm, 2, [0]), 12_000)).toBe(true);
  },
);
