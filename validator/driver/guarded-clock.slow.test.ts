import { describe, expect, test } from "vitest";
import { dateAt } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { createSimClock, createSimWorld } from "../simulator/ports/sim-clock.ts";
import { createGuardedClock } from "./jump-resistant-clock.ts";
import { type Swarm, startSwarm } from "./testing/swarm.ts";
import { allSettled, submitUntilAccepted } from "./testing/swarm-helpers.ts";

const minute = 60_000;
const day = 1_440 * minute;

function createTestClock() {
  const world = createSimWorld(1);
  const machine = createSimClock(world);
  const steps: number[] = [];
  const clock = createGuardedClock(machine, (event) => event.kind === "clock-step" && steps.push(event.milliseconds));
  const start = machine.now().wall;
  /** Returns how far the clock has come, in ms, read every second for so long. */
  async function after(milliseconds: number): Promise<number> {
    for (let at = 0; at < milliseconds; at += 1_000) {
      await world.runFor(1_000);
      clock.now();
    }
    return clock.now().wall - start;
  }
  return { machine, steps, after };
}

test("a jump far ahead counts once it has lasted ten minutes", async () => {
  const { machine, steps, after } = createTestClock();
  machine.stepWall(day);
  expect(await after(9 * minute)).toBe(9 * minute);
  machine.stepWall(-day);
  expect(await after(minute)).toBe(10 * minute);
  machine.stepWall(day);
  expect(await after(11 * minute)).toBe(21 * minute + day);
  expect(steps).toEqual([day, -day, day]);
});

test("a jump back or a little ahead counts at once, and so does the date of a machine that wakes up", async () => {
  const { machine, after } = createTestClock();
  machine.stepWall(-day);
  expect(await after(minute)).toBe(minute - day);
  machine.stepWall(day + 20_000);
  expect(await after(minute)).toBe(2 * minute + 20_000);
  machine.wakeAfter(day);
  expect(await after(minute)).toBe(3 * minute + 20_000 + day);
});

/** Returns how far the chain's time is behind the first validator's clock, ms. */
const blockTimeLagMs = (swarm: Swarm) => swarm.nodes[0]!.clock.now().wall - swarm.status(0).blockTime;

describe("a swarm", () => {
  test.each([
    { back: 30_000, maxWaitMs: 1_000 },
    { back: 67_000, maxWaitMs: 4_000 },
  ])(
    "blocks wait $maxWaitMs ms at most for a needed member whose clock was set back by $back ms",
    async ({ back, maxWaitMs }) => {
      const swarm = await startSwarm({ seed: 1 });
      await swarm.world.runFor(10_000);
      swarm.crash(3);
      swarm.nodes[2]!.clock.stepWall(-back);
      const height = () => swarm.status(0).finalizedHeight;
      for (const end = swarm.world.now() + 30_000; swarm.world.now() < end;) {
        const before = height();
        swarm.submit(0, swarm.message({ id: `after ${before}` }));
        await swarm.until(() => height() > before, maxWaitMs);
        await swarm.world.runFor(500);
      }
    },
  );

  test("payments settle while a quorum needs a member that refuses every block with the right time", async () => {
    const swarm = await startSwarm({ seed: 1 });
    swarm.crash(3);
    // Settlement stops waiting for the lost member's region meanwhile.
    await swarm.world.runFor(20_000);
    swarm.nodes[2]!.clock.stepWall(-67_000);
    for (let sent = 1; sent <= 10; sent++) {
      await swarm.world.runFor(2_500);
      await submitUntilAccepted(swarm, 0, `payment ${sent}`, 1);
      await swarm.until(allSettled(swarm, sent, [0, 1, 2]), 10_000);
    }
  });

  test("payments settle although all clocks are a day ahead for half a minute", async () => {
    const swarm = await startSwarm({ seed: 13 });
    for (const node of swarm.nodes) node.clock.stepWall(day);
    await swarm.world.runFor(30_000);
    for (const node of swarm.nodes) node.clock.stepWall(-day);
    await submitUntilAccepted(swarm, 1, "a");
    await swarm.until(allSettled(swarm, 10), 10_000);
  });

  test("machines that resume from suspend together use the current date", async () => {
    const swarm = await startSwarm({ seed: 13 });
    for (const node of swarm.nodes) node.clock.wakeAfter(day);
    await swarm.world.runFor(5_000);
    const valueDate = dateAt(swarm.nodes[1]!.clock.now().wall);
    swarm.submit(1, swarm.message({ id: "a", life: day + 3_600_000, valueDate }));
    await swarm.until(allSettled(swarm, 1), 10_000);
  });

  test("a clock that is a day slow, and a Byzantine member that agrees, do not hold the chain's time back", async () => {
    const swarm = await startSwarm({ seed: 1 });
    await swarm.world.runFor(20_000);
    for (const node of [2, 3]) swarm.nodes[node]!.clock.stepWall(-day);
    await swarm.world.runFor(100_000);
    await swarm.until(() => blockTimeLagMs(swarm) < 2_000, 10_000);
  });

  test("the chain's time follows clocks that are corrected one after the other", async () => {
    const swarm = await startSwarm({ seed: 2 });
    for (const node of swarm.nodes) {
      await swarm.world.runFor(6_400);
      node.clock.stepWall(20_000);
    }
    await swarm.until(() => blockTimeLagMs(swarm) < 5_000, 60_000);
  });
});
