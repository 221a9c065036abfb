/** Canaries of timeout policies under load, with one region at a distance from the others. */
import assert from "node:assert/strict";
import { expect } from "vitest";
import type { ValidatorSwarmStatus } from "../../../operator/api/status.ts";
import { configMaps, pods } from "../../../operator/kube/kinds.ts";
import { recordBound } from "../../../testkit/bounds.ts";
import { setLinks } from "../../../testkit/faults/links.ts";
import { underLoad } from "../../../testkit/faults/load.ts";
import { scenario, useSwarm } from "../../../testkit/scenario.ts";
import { findCondition, isSteady } from "../../../testkit/swarm/status.ts";
import type { Swarm } from "../../../testkit/swarm/swarm.ts";
import { validatorsOnly } from "../specs.ts";

/** Long enough to show, with a few hundred views, that a rate is not a percentage point higher. Worse shows sooner. */
const durationSeconds = 120;
/** Time for restarts of every seat, a warm-up and the whole trial on a busy machine. */
const verdictTimeoutMs = 300_000;
const load = { intervalMs: 50, paymentsPerMessage: 100 };
const analysis = [
  { metric: "ViewTimeouts", minSamples: 60 },
  { metric: "FinalityLatency", maxIncreasePercent: 50, minSamples: 60 },
];

// Reputation would demote the distant leader, whose views tell the policies apart. The wait that pacing allows
// would hide their timeouts.
const consensus = { advanced: { reputationMargin: 0, maxPace: 0 } };
const shared = useSwarm("quickstart", { ...validatorsOnly, consensus }, { linked: true });

/** Runs a trial until its verdict is carried out, and returns `status.canary`. */
async function runTrial(swarm: Swarm, distanceMs: number, settings: object, verdict: "Aborted" | "Promoted") {
  const delay = `delay=${distanceMs}ms`;
  await using _ = await setLinks(swarm, { "any.us-east": delay, "us-east.any": delay, "any.any": "delay=10ms" });
  // A quiet log level, so that the policies are compared and not the cost of logging.
  const overrides = { logLevel: "info", tracingPercent: 1, ...settings };
  const canary = () => swarm.status()?.canary;
  const hasVerdict = () => ["Promoted", "Aborted", "Inconclusive"].includes(canary()?.stage ?? "");
  const { paymentsPerSecond, lastSettledMs } = await underLoad(swarm, load, async () => {
    await swarm.patchSpec({ canary: { seats: 1, durationSeconds, overrides, analysis } });
    await swarm.waitForStatus("it is watched", () => canary()?.stage === "Watching", verdictTimeoutMs);
    await swarm.waitForStatus("it has a verdict", hasVerdict, verdictTimeoutMs);
    expect(canary()?.stage, canary()?.message).toBe(verdict);
    await waitForOutcome(swarm, `Canary${verdict}`);
  });
  recordBound("faults/rollout-load-settles", lastSettledMs);
  recordBound("faults/canary-rate", paymentsPerSecond);
  return canary()!;
}

function waitForOutcome(swarm: Swarm, reason: string): Promise<number> {
  const holds = (status: ValidatorSwarmStatus) =>
    isSteady(status) &&
    !status.disruptionLock &&
    (findCondition(status, "RolloutHealthy")?.reason ?? "UpToDate") === reason;
  return swarm.waitForStatus(
    `reconciled with ${reason}`,
    holds,
    reason === "CanaryPromoted" ? verdictTimeoutMs : 120_000,
  );
}

async function podsOf(swarm: Swarm) {
  return (await swarm.objects.list(pods, "validator")).map(({ metadata }) => ({
    seat: metadata.labels!["validatorswarm.io/seat"],
    uid: metadata.uid,
    revision: metadata.annotations!["validatorswarm.io/revision"],
  }));
}

scenario("canary: a policy that gives up before a distant leader's proposal arrives is aborted", async () => {
  const swarm = await shared();
  const before = await podsOf(swarm);
  // So far that views with its leader take more than twice the mean of all views, also on a busy machine.
  const trial = await runTrial(swarm, 600, { timeoutPolicy: "ema", minTimeout: 10 }, "Aborted");
  const worse = trial.analysis.find(({ verdict }) => verdict === "Worse");
  assert(worse, trial.message);
  expect(worse.p).toBeLessThanOrEqual(0.05);
  expect(worse.changedValue).toBeGreaterThan(worse.othersValue);
  const after = await podsOf(swarm);
  const replaced = after.filter(({ uid }) => before.every((pod) => pod.uid !== uid));
  expect(replaced.map(({ seat }) => seat)).toEqual(trial.seats);
  expect(after.map(({ revision }) => revision)).toEqual(before.map(({ revision }) => revision));
  return trial.message;
});

scenario("canary: the learned policy is promoted to every seat, and adopted without a restart", async () => {
  const swarm = await shared();
  // The policy learns nothing from a view that was given up, so its minimum has to be long.
  const settings = { timeoutPolicy: "learned", minTimeout: 2_000 };
  const trial = await runTrial(swarm, 20, settings, "Promoted");
  const promoted = await podsOf(swarm);
  expect(new Set(promoted.map(({ revision }) => revision)).size).toBe(1);
  for (const { name } of swarm.validators())
    expect(JSON.parse(await swarm.objects.read(configMaps, name, "config.json")).parameters).toMatchObject(settings);

  await swarm.patchSpec({ consensus: settings, canary: null });
  await waitForOutcome(swarm, "UpToDate");
  expect(await podsOf(swarm)).toEqual(promoted);
  return trial.message;
});
