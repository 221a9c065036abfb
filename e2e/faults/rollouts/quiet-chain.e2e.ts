/** Releases are put to the test, and promoted, on a chain on which nobody pays during the rollout. */
import { userInfo } from "node:os";
import { expect } from "vitest";
import { timeBound } from "../../../testkit/bounds.ts";
import { brokenReleases, buildReleaseImage, nextRelease, type Release } from "../../../testkit/releases/builds.ts";
import { scenario } from "../../../testkit/scenario.ts";
import { frankfurt, stockholm } from "../../../testkit/swarm/manifests.ts";
import { inStage } from "../../../testkit/swarm/status.ts";
import { type Swarm, startSwarm } from "../../../testkit/swarm/swarm.ts";
import { eventually } from "../../../testkit/wait.ts";

const imageOf = async (swarm: Swarm, release: Release) =>
  (await buildReleaseImage(release, swarm.directory, ["validator", "gateway"])).image;

/** Rolls the release out, and returns why it was rolled back. No seat may have gone to it. */
async function rejectionOf(swarm: Swarm, release: Release): Promise<string> {
  await swarm.patchSpec({ image: await imageOf(swarm, release) });
  await swarm.waitForStatus("it is rolled back", ({ rollout }) => rollout?.rejected !== undefined, 240_000);
  const { rollout, seats } = swarm.status()!;
  expect(seats.filter(({ identity }) => !identity.endsWith("-g1"))).toEqual([]);
  return rollout!.message;
}

scenario("a chain that never had a payment is upgraded with the default settings", async () => {
  await using swarm = await startSwarm("quickstart", { rollout: { strategy: "BlueGreen" } });
  expect(await rejectionOf(swarm, brokenReleases.wrongBalance())).toContain("from the reference payments");

  const image = await imageOf(swarm, nextRelease);
  await timeBound("faults/quiet-upgrade", async () => {
    await swarm.patchSpec({ image });
    await swarm.waitForStatus("an end is in sight", ({ rollout }) => rollout?.expectedAt !== undefined, 300_000);
    await swarm.waitForStatus("every seat is green's", inStage("Promoted"), 300_000);
  });
  expect(swarm.status()?.rollout).toMatchObject({ shadowedPayments: 0, updatedSeats: 4 });
});

scenario("greens replay the last payments, and a person can promote at once, on record", async () => {
  // The greens join from a checkpoint, because the payment is more than two intervals ago.
  const checkpointInterval = 5;
  const rollout = { strategy: "BlueGreen", shadow: { minPayments: 1_000 } };
  const consensus = { checkpointInterval, advanced: { idleInterval: 500 } };
  await using swarm = await startSwarm("quickstart", { rollout, consensus });
  await swarm.bank(frankfurt).pay(stockholm, { cents: 123_456 }).expectSettledOnce();
  const heightNow = async () => Number((await swarm.validator(0).admin.getStatus({})).finalizedHeight);
  const quietFrom = (await heightNow()) + 4 * checkpointInterval;
  await eventually(async () => expect(await heightNow()).toBeGreaterThan(quietFrom), 60_000);

  // No reference payment has this amount.
  const rejection = await rejectionOf(swarm, brokenReleases.wrongBalance("amount === 123_456"));
  expect(rejection).toMatch(/another ledger than the other validators agreed on.*height \d+/);

  await swarm.patchSpec({ image: await imageOf(swarm, nextRelease) });
  const isHopeless = (message = "") => /with 1 of 1000 payments.*not be done before the deadline/.test(message);
  await swarm.waitForStatus("the chain is too quiet", ({ rollout }) => isHopeless(rollout?.waitingFor), 240_000);
  const replays = [...swarm.logs().values()].flat().filter((line) => line.includes('"history-replayed"'));
  expect(replays.filter((line) => line.includes('"payments":1,')).length).toBeGreaterThanOrEqual(4);

  expect(await swarm.cli("rollout", "promote", swarm.name, "--wait")).toMatchObject({ code: 0 });
  expect(swarm.status()?.rollout).toMatchObject({ stage: "Promoted", shadowedPayments: 1 });
  const { stdout } = await swarm.cli("audit", "show", "--party", userInfo().username);
  expect(stdout).toContain(`rollout promote-now ${swarm.status()?.rollout?.revision}`);
});
