import { expect, test } from "vitest";
import { defaultParameters } from "../../protocol/consensus/parameters.ts";
import { type Swarm, type SwarmOptions, startSwarm } from "./testing/swarm.ts";
import { allMembers, allSettled } from "./testing/swarm-helpers.ts";

const { maxPace } = defaultParameters;
/** Blocks cost so much here that leaders take all the time that they may. */
const slowMachines: SwarmOptions = { seed: 1, clock: () => ({ cpu: 20 }) };
/** More than a block takes that waits for nothing, ms. */
const atOnceMs = 60;

/** Submits two payments every 50 ms. Returns the number of blocks that became final meanwhile. */
async function payFor(swarm: Swarm, milliseconds: number): Promise<number> {
  const { finalizedHeight } = swarm.status(0);
  for (let waited = 0; waited < milliseconds; waited += 50) {
    swarm.submit(0, swarm.message({ id: `at ${swarm.world.now()}`, payments: 2 }));
    await swarm.world.runFor(50);
  }
  return swarm.status(0).finalizedHeight - finalizedHeight;
}

/** Returns the virtual ms until the condition holds. */
async function timeUntil(swarm: Swarm, condition: () => boolean): Promise<number> {
  const began = swarm.world.now();
  await swarm.until(condition, 5_000);
  return swarm.world.now() - began;
}

function nextBlock(swarm: Swarm): Promise<number> {
  const { finalizedHeight } = swarm.status(0);
  return timeUntil(swarm, () => swarm.status(0).finalizedHeight > finalizedHeight);
}

test("a light load gets the fewer blocks the more they cost, down to the governed limit", async () => {
  const blocksAt = async (cpu: number) => payFor(await startSwarm({ seed: 1, clock: () => ({ cpu }) }), 2_000);
  expect(await blocksAt(0.05)).toBeGreaterThanOrEqual(39);
  expect(await blocksAt(2)).toBeOneOf([10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20]);
  // The burst comes first.
  expect(await blocksAt(200)).toBeOneOf([7, 8]);
});

test("with a primary region, a light load waits half as long", async () => {
  const roles = { regions: ["a", "b", "c", "d"], roles: { primary: "a" } };
  const without = await payFor(await startSwarm(slowMachines), 8_000);
  expect((await payFor(await startSwarm({ ...slowMachines, ...roles }), 8_000)) / without).toBeCloseTo(1.9, 0.5);
});

test("a leader on a slow machine loses neither turns nor points among fast ones", async () => {
  const swarm = await startSwarm({ seed: 1, clock: (node) => ({ cpu: node === 3 ? 200 : 0.05 }) });
  expect(await payFor(swarm, 5_000)).toBeLessThan(70);
  for (const node of allMembers) expect(swarm.status(node)).toMatchObject({ timeouts: 0, standings: [] });
});

test("payments that come one at a time are never paced, nor the first after a pause", async () => {
  const swarm = await startSwarm(slowMachines);
  await payFor(swarm, 1_000);
  await swarm.world.runFor(2_000);
  for (let paid = 41; paid < 50; paid++) {
    swarm.submit(0, swarm.message({ id: `alone ${paid}` }));
    expect(await timeUntil(swarm, allSettled(swarm, paid))).toBeLessThan(atOnceMs);
  }
});

test("a full block and governance do not wait for the pace", async () => {
  const swarm = await startSwarm(slowMachines);
  await payFor(swarm, 1_000);
  await nextBlock(swarm);
  swarm.submit(1, swarm.message({ id: "small", payments: 2 }));
  expect(await nextBlock(swarm)).toBeGreaterThan(maxPace - atOnceMs);
  const { bytes } = swarm.governance(0, { kind: "suspend-institution", bic: "QSWDDEFFXXX" });
  await swarm.driver(1).services.submitGovernance(bytes);
  expect(await nextBlock(swarm)).toBeLessThan(atOnceMs);
  await payFor(swarm, 1_000);
  await nextBlock(swarm);
  swarm.submit(1, swarm.message({ id: "full", payments: 512 }));
  expect(await nextBlock(swarm)).toBeLessThan(atOnceMs);
});

test("a client that gathers for as long as it is told gets one message into each block, and hardly waits", async () => {
  const swarm = await startSwarm(slowMachines);
  const { services } = swarm.driver(0);
  expect(services.gatherMs()).toBe(0);
  await payFor(swarm, 1_000);
  await nextBlock(swarm);
  for (let round = 0; round < 5; round++) {
    await swarm.world.runFor(services.gatherMs());
    const sent = swarm.submit(0, swarm.message({ id: `gathered ${round}`, payments: 30 }));
    await swarm.until(() => sent.result !== undefined, 1_000);
    expect(services.gatherMs()).toBeGreaterThan(maxPace / 2);
    expect(await nextBlock(swarm)).toBeLessThan(maxPace / 3);
    expect(swarm.status(0).blockPayments).toBe(30);
  }
});

test("a client that comes a little early is not told to send a second message for the same block", async () => {
  const swarm = await startSwarm(slowMachines);
  const { services } = swarm.driver(0);
  await payFor(swarm, 1_000);
  await nextBlock(swarm);
  await swarm.world.runFor(services.gatherMs() - 30);
  expect(services.gatherMs()).toBeGreaterThan(maxPace / 2);
});
