import { describe, expect, test } from "vitest";
import { current, failed, inProgress, progressIn } from "../api/progress.ts";
import type { Desired } from "./desired-state.ts";
import { runningWorld, specOf } from "./model-checker/scenarios.ts";
import { now } from "./model-checker/world.ts";
import { observe } from "./model-checker/world-to-snapshot.ts";
import type { Snapshot } from "./observed-state-types.ts";
import { plan } from "./plan.ts";
import { scenarioOf, traceOf } from "./testing/model.ts";

const four = specOf([1, 1, 1, 1], 4);
const scenario = scenarioOf(four);
const healthy = observe(runningWorld(scenario), scenario);

const conditionsOf = (change: Partial<Snapshot>, spec: Partial<Desired> = {}, at = now) =>
  plan({ ...four, ...spec }, { ...healthy, ...change }, at).status.conditions;
const progressOf = (...given: Parameters<typeof conditionsOf>) => progressIn(conditionsOf(...given));
const noImage = failed("ImagePullBackOff", "No such image.");

test("a healthy swarm is current", () => {
  expect(progressOf({})).toEqual(current("Reconciled", "The swarm matches the spec."));
});

describe("a component that cannot run", () => {
  const gateways = { wanted: 2, ready: 1, revision: four.podRevision, replaced: true, message: "", progress: noImage };
  const pods = healthy.pods.map((pod, i) => (i === 0 ? { ...pod, progress: noImage } : pod));

  test.each([
    ["ValidatorsRunning", { pods }],
    ["GatewaysAvailable", { gateways }],
    ["ArchiversRunning", { archivers: noImage }],
  ])("stalls the swarm, and %s quotes why", (type, change) => {
    expect(progressOf(change)).toEqual(noImage);
    expect(conditionsOf(change).find((each) => each.type === type)?.message).toContain(noImage.message);
  });

  test("stalls nothing once the spec asks for another release", () => {
    expect(progressOf({ pods, gateways }, { podRevision: "corrected" })?.state).toBe("InProgress");
  });
});

test("a release is not current before the gateways run it too", () => {
  const progress = current("Running", "");
  const gateways = { wanted: 1, ready: 1, revision: "former", replaced: true, message: "", progress };
  expect(progressOf({ gateways })).toMatchObject({ state: "InProgress", reason: "GatewaysUpdating" });
});

test("a promoted release is current while the blues follow the chain without being ready", () => {
  const blue = { ...four, rollout: { ...four.rollout, strategy: "BlueGreen" } } as const;
  const green = { ...blue, podRevision: "b" };
  const upgrade = scenarioOf(blue, green);
  const promoted = traceOf(upgrade)
    .map((world) => observe(world, upgrade))
    .filter(({ memory }) => memory?.rollout?.stage === "Promoted");
  const states = promoted.map((snapshot) => {
    const progress = inProgress("PodNotReady", "It does not vote.");
    const pods = snapshot.pods.map((pod) => (pod.generation === 1 ? { ...pod, progress } : pod));
    return progressOf({ ...snapshot, pods }, green)?.state;
  });
  expect(states).toContain("Current");
});

test("a release that was rolled back has failed for as long as the spec asks for it", () => {
  const rollout = { ...four.rollout, strategy: "BlueGreen" } as const;
  const failure = {
    reason: "RootMismatch",
    message: "It differs.",
    retryable: false,
    at: now,
    moved: 0,
    endedAt: now,
    before: "",
  };
  const memory = { ...healthy.memory!, revision: four.podRevision, failedRollout: { ...failure, revision: "bad" } };
  expect(progressOf({ memory }, { rollout, podRevision: "bad" })).toMatchObject({
    state: "Failed",
    reason: "RootMismatch",
  });
  expect(progressOf({ memory }, { rollout })?.state).toBe("Current");
});

test("a hibernating swarm is current, and has no Ready for kstatus to wait for", () => {
  const asleep = { ...four, hibernate: true };
  const sleep = scenarioOf(four, asleep);
  const conditions = conditionsOf(observe(traceOf(sleep).at(-1)!, sleep), asleep);
  expect(progressIn(conditions)).toMatchObject({ state: "Current", reason: "Hibernating" });
  expect(conditions.map(({ type }) => type)).not.toContain("Ready");
});

test("a paused swarm is current only if its seats are those of the spec", () => {
  expect(progressOf({}, { paused: true })?.state).toBe("Current");
  expect(progressOf({}, { paused: true, podRevision: "next" })?.state).toBe("Failed");
});

describe("without a quorum", () => {
  const progress = inProgress("PodNotReady", "It is slow.");
  const silent = { reports: [], pods: healthy.pods.map((pod) => ({ ...pod, ready: false, progress })) };
  const anHourAfter = (conditions: Snapshot["conditions"]) =>
    conditionsOf({ ...silent, conditions: conditionsOf({ ...silent, conditions }) }, {}, now + 3_600_000);
  const advisesRestore = (conditions: Snapshot["conditions"]) => JSON.stringify(conditions).includes("restoreFrom");

  test("a chain that had one fails after a while, and a chain that is starting does not", () => {
    expect(progressOf({ ...silent, conditions: conditionsOf({}) })?.state).toBe("InProgress");
    expect(progressIn(anHourAfter(conditionsOf({})))).toMatchObject({ state: "Failed", reason: "TooFewReports" });
    expect(progressIn(anHourAfter(conditionsOf({}, { hibernate: true })))?.state).toBe("InProgress");
  });

  test("slow or unreachable validators are no reason for a restore, however long that lasts", () => {
    expect(advisesRestore(anHourAfter(conditionsOf({})))).toBe(false);
    const lost = healthy.pods.map(({ name }) => ({ identity: name, since: 0, reason: "node-unreachable" as const }));
    const pods = silent.pods.map((pod) => ({ ...pod, nodeLost: true }));
    const away = { ...silent, pods, nodes: undefined, memory: { ...healthy.memory!, lost } };
    expect(advisesRestore(conditionsOf(away))).toBe(false);
  });

  test.each([0, 7])("in epoch %i, a restore is advised when more than F volumes are gone", (epoch) => {
    const memory = { ...healthy.memory!, epoch };
    const without = (gone: number) => ({ ...silent, memory, volumes: healthy.volumes.slice(gone) });
    expect(advisesRestore(conditionsOf(without(1)))).toBe(false);
    expect(advisesRestore(conditionsOf(without(2)))).toBe(true);
    expect(progressOf(without(2))?.state).toBe("Failed");
  });
});
