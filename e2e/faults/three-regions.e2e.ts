/** The sample with three regions loses each in turn under load, and its roles change while it runs. */
import { expect } from "vitest";
import { findUnsettled } from "../../cli/live/load/load-generator.ts";
import { underLoad, waitForBlocks } from "../../testkit/faults/load.ts";
import { scenario, useSwarm } from "../../testkit/scenario.ts";
import { waitUntilReconciled } from "../../testkit/swarm/changes.ts";
import { commandLine } from "../../testkit/swarm/command-line.ts";
import { shareLedBy } from "../../testkit/swarm/leaders.ts";
import type { Swarm } from "../../testkit/swarm.ts";
import { eventually } from "../../testkit/wait.ts";
import { validatorsOnly } from "./bounds.ts";

const load = { intervalMs: 100, paymentsPerMessage: 20, settleMs: 30_000 };
const maxCommitGapMs = 5_000;

const shared = useSwarm("three-regions", validatorsOnly);
const seatIn = (swarm: Swarm, region: string) => swarm.validator(`three-regions--${region}-0`);

/** Waits until the status names the region, and checks that it then leads most blocks. */
async function expectLedBy(swarm: Swarm, region: string): Promise<void> {
  await swarm.waitForStatus(`${region} leads`, ({ roles }) => roles?.leading === region);
  const share = await shareLedBy(swarm, region, seatIn(swarm, region), () => waitForBlocks(swarm, 40));
  expect(share).toBeGreaterThanOrEqual(0.8);
}

/** Checks that every seat has each acknowledged message, and that no payment was booked twice. */
async function withoutLoss(swarm: Swarm, work: () => Promise<void>): Promise<string> {
  const settled = async () => Number((await swarm.validator(0).admin.getStatus({})).settledPayments);
  const before = await settled();
  const { payer, messages, payments, commitGapMs, summary } = await underLoad(swarm, load, work);
  for (const link of swarm.view.links)
    await eventually(async () => expect(await findUnsettled(link, payer, messages)).toEqual([]), load.settleMs);
  expect((await settled()) - before).toBe(payments);
  expect(commitGapMs).toBeLessThanOrEqual(maxCommitGapMs);
  return summary;
}

for (const [lost, leading] of [
  ["frankfurt", "paris"],
  ["paris", "frankfurt"],
  ["dublin", "frankfurt"],
] as const)
  scenario(`three regions lose ${lost} under load, and ${leading} leads meanwhile`, async () => {
    const swarm = await shared();
    const pods = [seatIn(swarm, lost), ...(lost === "dublin" ? swarm.pods("archiver") : [])];
    const degraded = async () => (await seatIn(swarm, leading).admin.getStatus({})).degradedRegions;
    return withoutLoss(swarm, async () => {
      await expectLedBy(swarm, "frankfurt");
      await Promise.all(pods.map((pod) => pod.hold()));
      try {
        await eventually(async () => expect(await degraded()).toEqual([lost]));
        await expectLedBy(swarm, leading);
      } finally {
        await Promise.all(pods.map((pod) => pod.release()));
      }
      await eventually(async () => expect(await degraded()).toEqual([]));
      await expectLedBy(swarm, "frankfurt");
    });
  });

scenario("three regions swap primary and secondary under load", async () => {
  const swarm = await shared();
  const { run } = commandLine(swarm.cluster);
  expect(swarm.observer.pod(swarm.pods("archiver")[0]!.name)).toMatchObject({
    spec: { nodeName: expect.stringContaining("dublin") },
  });
  const giveRoles = (frankfurt: string, paris: string) =>
    swarm.patchSpec({
      regions: [
        { name: "frankfurt", role: frankfurt },
        { name: "paris", role: paris },
        { name: "dublin", role: "Audit" },
      ],
    });
  return withoutLoss(swarm, async () => {
    await giveRoles("Secondary", "Primary");
    await expectLedBy(swarm, "paris");
    await waitUntilReconciled(swarm);
    const shown = await run("swarm status three-regions");
    expect(shown).toContain("primary paris, secondary frankfurt, audit dublin; paris leads");
    expect(shown).toContain("Survives the loss of any one region, but no validator that lies");
  });
});
