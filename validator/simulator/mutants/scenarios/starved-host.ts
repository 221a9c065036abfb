/**
 * Eight members and their eight learners get a part of the CPU time that they need, under a light load. The swarm may
 * slow down about in proportion, but lateness must not make work (internals/driver.md, Overload).
 */
import { createHarness, type Harness } from "../harness.ts";
import { type Scenario, Violation } from "../violation.ts";

const members = 8;
const paymentIntervalMs = 3_000;
/** Part of the needed CPU time that the host gives. */
const share = 1 / 3;
/** How many times its usual CPU time a block may cost then. A slow block has more payments, and more late votes. */
const maxCostFactor = 3;
const maxRecoveryMs = 10_000;

export const starvedHost: Scenario = {
  name: "starved-host",
  async run(seed) {
    const harness = createHarness({ seed, members, learners: members });
    const { swarm } = harness;
    await swarm.startAll();
    payForever(harness, 0);
    await harness.runFor(3_000);
    const usual = await measure(harness, 9_000);

    swarm.host.limit(share * usual.cores);
    // It takes some views to notice.
    await harness.runFor(30_000);
    const starved = await measure(harness, 90_000);
    if (starved.cores < 0.9 * share * usual.cores) throw new Error("the host was not saturated");
    if (starved.cpuMsPerBlock > maxCostFactor * usual.cpuMsPerBlock || starved.payments === 0)
      throw new Violation("overload only slows", `${describe(starved)}; usually ${describe(usual)}`);

    // Little is spare, so that a backlog would last.
    swarm.host.limit(2 * usual.cores);
    const before = swarm.settled(0);
    const hasRecovered = (seat: number) => swarm.settled(seat) > before && swarm.status(seat).notReady === "";
    const haveRecovered = () => harness.correct.slice(0, members).every(hasRecovered);
    await harness.until(haveRecovered, maxRecoveryMs, "overload only slows", "every member settles, and is ready");
  },
};

function payForever(harness: Harness, serial: number): void {
  const { swarm } = harness;
  swarm.submit(serial % members, swarm.message({ id: `m${serial}`, payments: 2 }));
  swarm.world.schedule(paymentIntervalMs, () => payForever(harness, serial + 1));
}

async function measure({ swarm, runFor }: Harness, milliseconds: number) {
  const [usedMs, before] = [swarm.host.usedMs, swarm.status(0)];
  await runFor(milliseconds);
  const [cpuMs, after] = [swarm.host.usedMs - usedMs, swarm.status(0)];
  const blocks = after.finalizedHeight - before.finalizedHeight;
  const payments = after.settledPayments - before.settledPayments;
  return { blocks, payments, cpuMs, cores: cpuMs / milliseconds, cpuMsPerBlock: cpuMs / blocks };
}

const describe = ({ blocks, payments, cpuMs }: Awaited<ReturnType<typeof measure>>) =>
  `${blocks} blocks with ${payments} payments for ${cpuMs.toFixed(0)} ms of CPU time`;
