/** The sample with three regions loses each in turn under load, and its roles change while it runs. */
import { expect } from "vitest";
import { findUnsettled } from "../../cli/live/load/load-generator.ts";
import { textAt } from "../../operator/kube/object-types-and-accessors.ts";
import { recordBound, timeBound } from "../../testkit/bounds.ts";
import { waitForBlocks } from "../../testkit/faults/blocks.ts";
import { underLoad } from "../../testkit/faults/load.ts";
import { scenario, useSwarm } from "../../testkit/scenario.ts";
import { waitUntilReconciled } from "../../testkit/swarm/changes.ts";
import { commandLine } from "../../testkit/swarm/command-line.ts";
import { shareLedBy } from "../../testkit/swarm/leaders.ts";
import type { Pod } from "../../testkit/swarm/pods.ts";
import { type Swarm, startSwarm } from "../../testkit/swarm/swarm.ts";
import { eventually } from "../../testkit/wait.ts";
import { validatorsOnly } from "./specs.ts";

const load = { intervalMs: 100, paymentsPerMessage: 20 };

const seatIn = (swarm: Swarm, region: string) => swarm.validator(`three-regions--${region}-0`);
const nodeOf = ({ observer }: Swarm, { name }: Pod) => textAt(observer.pod(name)?.["spec"], "nodeName");

scenario("a bank pays through the other gateways while the primary region is lost with its own", async () => {
  await using swarm = await startSwarm("three-regions");
  expect(swarm.pods("archiver").map((pod) => nodeOf(swarm, pod))).toEqual([expect.stringContaining("dublin")]);
  const payments = swarm.bank("QSWADEFFXXX").pay("QSWDSESSXXX", { count: 60, intervalMs: 100 });
  await payments.accepted(10);
  await Promise.all([seatIn(swarm, "frankfurt").hold(), swarm.gateway(0).hold()]);
  await payments.accepted();
  expect(swarm.bank("QSWADEFFXXX").failovers).toBeGreaterThan(0);
  await payments.expectSettledOnce();
});

const shared = useSwarm("three-regions", validatorsOnly);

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
  const { payer, messages, payments, commitGapMs, lastSettledMs, summary } = await underLoad(swarm, load, work);
  recordBound("faults/load-settles", lastSettledMs);
  for (const link of swarm.view.links)
    await timeBound("faults/load-settles", () =>
      eventually(async () => expect(await findUnsettled(link, payer, messages)).toEqual([])),
    );
  expect((await settled()) - before).toBe(payments);
  recordBound("faults/region-commit-gap", commitGapMs);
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
