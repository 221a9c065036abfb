/** The operator replaces an identity that is lost or stolen, and keeps those that are only stopped. */
import { expect } from "vitest";
import { hostSpeed } from "../../lib/testing/cpu-speed.ts";
import { scaleInterval, sleepScaled } from "../../lib/testing/cpu-speed-clock.ts";
import { pods, validatorSwarms } from "../../operator/kube/kinds.ts";
import { recordBound, timeBound } from "../../testkit/bounds.ts";
import { equivocate } from "../../testkit/faults/stolen-key.ts";
import { scenario, useSwarm } from "../../testkit/scenario.ts";
import { waitUntilReconciled } from "../../testkit/swarm/changes.ts";
import { deriveManifest } from "../../testkit/swarm/manifests.ts";
import { findCondition } from "../../testkit/swarm/status.ts";
import type { Swarm } from "../../testkit/swarm/swarm.ts";
import { eventually } from "../../testkit/wait.ts";
import { followIdentity } from "./lost-identity.ts";
import { logVotes } from "./specs.ts";

/** Scaled time without a vote that shows an identity to be silent: a voter repeats its vote every second. */
const silenceMs = 5_000;
/** In scaled time: twice as long as a seat takes to change hands. */
const observationMs = 20_000;

const shared = useSwarm("quickstart", logVotes);
const identitiesOf = (swarm: Swarm) => swarm.validators().map(({ name }) => name);

scenario("a volume vanishes under its process", async () => {
  const swarm = await shared();
  const lost = await followIdentity(swarm, swarm.validator(0));
  const lostAt = Date.now();
  swarm.validator(0).loseVolume();
  await lost.expectReplaced();
  recordBound("faults/last-vote", (lost.lastVoteAt() - lostAt) * hostSpeed());
});

scenario("an administrator replaces a voting identity", async () => {
  const swarm = await shared();
  const { epoch } = swarm.status()!;
  const former = await followIdentity(swarm, swarm.validator(3));
  expect(await swarm.cli("replace", swarm.validator(3).seat)).toMatchObject({ code: 0 });
  await former.expectReplaced();
  expect(swarm.status()?.epoch).toBeGreaterThan(epoch);
});

scenario("a seat whose key equivocated is reported until an administrator replaces it", async () => {
  const swarm = await shared();
  const victim = swarm.validator(2);
  const stolen = await followIdentity(swarm, victim);
  await equivocate(swarm, victim);
  await timeBound("faults/conviction-reported", () =>
    swarm.waitForStatus("the status requests manual intervention", (status) =>
      ["Ready", "ValidatorsRunning", "Reconciling"].every(
        (type) => findCondition(status, type)?.reason === "SeatConvicted",
      ),
    ),
  );
  // Three seats would tolerate no failure, so it keeps its power.
  expect(swarm.view.seats[2]).toMatchObject({ name: victim.seat, power: 12 });
  expect(await swarm.cli("replace", victim.seat)).toMatchObject({ code: 0 });
  await stolen.expectReplaced();
});

scenario("a swarm hibernates and resumes from its volumes", async () => {
  const swarm = await shared();
  const before = identitiesOf(swarm);
  expect(await swarm.cli("hibernate", swarm.name)).toMatchObject({ code: 0 });
  await eventually(async () => expect(await swarm.objects.list(pods, "validator")).toHaveLength(0));
  expect(await swarm.cli("wake", swarm.name)).toMatchObject({ code: 0 });
  await timeBound("faults/swarm-back", () => waitUntilReconciled(swarm));
  expect(identitiesOf(swarm)).toEqual(before);
});

scenario("a swarm is deleted and recreated from its retained volumes", async () => {
  const swarm = await shared();
  const before = identitiesOf(swarm);
  const { chainId, epoch } = swarm.status()!;
  await swarm.objects.delete(validatorSwarms, swarm.name);
  for (const kind of [validatorSwarms, pods])
    await eventually(async () => expect(await swarm.objects.list(kind)).toHaveLength(0));
  await swarm.objects.create(validatorSwarms, swarm.name, deriveManifest("quickstart", logVotes));
  await timeBound("faults/swarm-back", () =>
    swarm.waitForStatus("it has pods again", () => swarm.pods("validator").length === 4),
  );
  await swarm.ready();
  expect(identitiesOf(swarm)).toEqual(before);
  expect(swarm.status()?.chainId).toBe(chainId);
  expect(swarm.status()?.epoch).toBeGreaterThanOrEqual(epoch);
});

// This comes last, because the chain does not survive it.
scenario("more power than F is lost at once", async () => {
  const swarm = await shared();
  const { epoch } = swarm.status()!;
  const victims = swarm.validators().slice(0, 2);
  const lost = await Promise.all(victims.map((victim) => followIdentity(swarm, victim)));
  const advice = () => findCondition(swarm.status()!, "QuorumAvailable")?.message;
  for (const victim of victims) victim.loseVolume();
  await eventually(() => expect(advice()).toContain("spec.restoreFrom"));
  const advisedAt = Date.now();
  await sleepScaled(observationMs);
  expect(swarm.status()?.epoch).toBe(epoch);
  expect(advice()).toContain("spec.restoreFrom");
  for (const { lastVoteAt } of lost) {
    await eventually(() => expect(Date.now() - lastVoteAt()).toBeGreaterThan(scaleInterval(silenceMs)));
    recordBound("faults/last-vote", (lastVoteAt() - advisedAt) * hostSpeed());
  }
});
