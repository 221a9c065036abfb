/** Validators are killed with SIGKILL under load: one, two of four, all four. Seats are added and removed. */
import { expect, onTestFinished } from "vitest";
import { watchGaps } from "../../cli/live/load/commit-gaps.ts";
import { findUnsettled } from "../../cli/live/load/load-generator.ts";
import { scaledNow } from "../../lib/testing/cpu-speed-clock.ts";
import { recordBound, timeBound } from "../../testkit/bounds.ts";
import { waitForBlocks } from "../../testkit/faults/blocks.ts";
import { underLoad } from "../../testkit/faults/load.ts";
import { scenario, useSwarm } from "../../testkit/scenario.ts";
import { sized } from "../../testkit/size.ts";
import { waitUntilReconciled } from "../../testkit/swarm/changes.ts";
import { commandLine } from "../../testkit/swarm/command-line.ts";
import type { Validator } from "../../testkit/swarm/pods.ts";
import type { Swarm } from "../../testkit/swarm/swarm.ts";
import { eventually } from "../../testkit/wait.ts";

/** Few large messages: two cores cannot execute many blocks on seven validators. */
const load = { intervalMs: 250, paymentsPerMessage: 100 };
/** Scaled time without a commit that proves quorum loss: with a quorum, commits are at most a tenth of it apart. */
const stallMs = 3_000;

const shared = useSwarm("quickstart");

/** Runs `work` under load. Every validator, a killed one too, must then find each acknowledged message. */
async function withoutLoss(swarm: Swarm, work: () => Promise<unknown>) {
  const figures = await underLoad(swarm, load, work);
  const { payer, messages, lastSettledMs } = figures;
  recordBound("faults/load-settles", lastSettledMs);
  for (const link of swarm.view.links)
    await timeBound("faults/load-settles", () =>
      eventually(async () => expect(await findUnsettled(link, payer, messages)).toEqual([])),
    );
  return figures;
}

/** Keeps the victims dead while `meanwhile` runs. They must return with their identities, and be required again. */
async function crash(swarm: Swarm, victims: readonly Validator[], meanwhile = async () => {}): Promise<void> {
  const identities = victims.map(({ name }) => name);
  await Promise.all(victims.map((victim) => victim.hold()));
  await meanwhile().finally(() => Promise.all(victims.map((victim) => victim.release())));
  await waitForBlocks(swarm, 2);
  await eventually(() => {
    for (const seat of swarm.view.state.seats())
      expect(seat).toMatchObject({ reachable: true, status: { notReady: "", degradedRegions: [] } });
  });
  await waitUntilReconciled(swarm);
  expect(victims.map(({ name }) => name)).toEqual(identities);
}

async function scaleUpAndDown(seats: number): Promise<string> {
  const swarm = await shared();
  const { run } = commandLine(swarm.cluster);
  const { commitGapMs, summary } = await withoutLoss(swarm, async () => {
    for (const replicas of [seats, 4]) {
      const { epoch } = swarm.status()!;
      await run(`swarm scale quickstart --replicas ${replicas}`);
      await waitUntilReconciled(swarm);
      expect(swarm.validators()).toHaveLength(replicas);
      const [shown] = JSON.parse(await run("swarm status --output json")).swarms;
      expect(shown.power).toMatchObject({ total: 48, available: 48 });
      expect(shown.epoch).toBeGreaterThan(epoch);
    }
  });
  recordBound("faults/scaling-commit-gap", commitGapMs);
  return summary;
}

scenario("four seats become seven and four again, under load", () => scaleUpAndDown(7));

for (const index of sized({ usual: [0, 1], long: [0, 1, 2, 3] }))
  scenario(`kill -9 of seat ${index + 1} under load`, async () => {
    const swarm = await shared();
    const { region } = swarm.view.seats[index]!;
    const { summary } = await withoutLoss(swarm, async () => {
      const gaps = watchGaps(swarm, { clock: scaledNow });
      onTestFinished(gaps.stop);
      await crash(swarm, [swarm.validator(index)], async () => {
        await timeBound("faults/crash-noticed", () =>
          eventually(() => {
            const others = swarm.view.state.seats().toSpliced(index, 1);
            for (const { status } of others) expect(status?.degradedRegions).toContain(region);
          }),
        );
        await waitForBlocks(swarm, 5);
        recordBound("faults/crash-commit-gap", gaps.commit());
        recordBound("faults/crash-settlement-gap", gaps.settlement());
      });
    });
    return summary;
  });

scenario("kill -9 of two of four: commits stop, then resume", async () => {
  const swarm = await shared();
  async function expectStall(): Promise<void> {
    const gaps = watchGaps(swarm, { clock: scaledNow });
    // A block that both had signed before may still become final.
    await eventually(() => expect(gaps.commit()).toBeGreaterThan(stallMs)).finally(gaps.stop);
  }
  return (await withoutLoss(swarm, () => crash(swarm, swarm.validators().slice(1, 3), expectStall))).summary;
});

scenario("kill -9 of all four at once", async () => {
  const swarm = await shared();
  return (await withoutLoss(swarm, () => crash(swarm, swarm.validators()))).summary;
});

// After the other scenarios, the chain's first blocks are pruned everywhere, and its validator set has changed.
scenario("a fifth seat joins the chain as it is now and leaves, under load", () => scaleUpAndDown(5));
