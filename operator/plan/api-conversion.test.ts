/** The planner's types match those of the API. */
import { describe, expect, test } from "vitest";
import { evaluateAnalysis } from "../analysis/promote-or-abort-verdict.ts";
import { operatorState } from "../api/operator-state.ts";
import type { ValidatorSwarmSpec } from "../api/spec/spec.ts";
import { status as statusSchema } from "../api/status.ts";
import { readQuickstart } from "../api/testing/quickstart.ts";
import { desiredOf, memoryOf, storedMemory, toStatus } from "./api-conversion.ts";
import { planFor } from "./model-checker/operator.ts";
import { runningWorld, specOf } from "./model-checker/scenarios.ts";
import { emptyWorld, now, type Scenario } from "./model-checker/world.ts";
import { observe } from "./model-checker/world-to-snapshot.ts";
import { solveLayout } from "./placement.ts";
import type { CanaryStatus } from "./rollout/canary.ts";
import { scenarioOf } from "./testing/model.ts";

const { spec } = readQuickstart();
const desired = desiredOf("quickstart", spec);
const scenario: Scenario = { name: "quickstart", specs: [desired], nodes: 1, deletes: false, namespaced: false };

const revision = (change: Partial<ValidatorSwarmSpec>) => desiredOf("quickstart", { ...spec, ...change }).podRevision;

describe("the quickstart", () => {
  test("is a layout of four seats that survives the loss of any region", () => {
    const layout = solveLayout(desired, undefined);
    if (layout.kind === "refused") throw new Error(layout.message);
    expect(layout.seats.map(({ id }) => id)).toEqual([
      "quickstart-eu-west-0",
      "quickstart-us-east-0",
      "quickstart-ap-south-0",
      "quickstart-eu-north-0",
    ]);
    expect(layout.message).toBe(
      "4 seats in 4 regions; any one region may be lost, at the cost of a short pause. Payments private to EU wait while one of its seats does not sign; with four equal seats they would not.",
    );
  });
});

describe("a pod is replaced", () => {
  test.each([
    ["another image", { image: "bundle-2" }],
    ["a local parameter", { consensus: { ...spec.consensus, minTimeout: spec.consensus.minTimeout + 1 } }],
  ] as const)("for %s", (_, change) => {
    expect(revision(change)).not.toBe(desired.podRevision);
  });

  test.each([
    [
      "a governed parameter",
      {
        consensus: {
          ...spec.consensus,
          advanced: { ...spec.consensus.advanced, epochBlocks: spec.consensus.advanced.epochBlocks + 1 },
        },
      },
    ],
    ["replicas", { replicas: 7 }],
    ["gateways", { gateway: { ...spec.gateway, replicas: 0 } }],
    ["resources", { podTemplate: { ...spec.podTemplate, resources: { requests: { cpu: "2" }, limits: {} } } }],
    ["a pause", { paused: true }],
    ["a pod selector", { regions: spec.regions.map((region) => ({ ...region, nodeSelector: { disk: "ssd" } })) }],
  ] as const)("not for %s", (_, change) => {
    expect(revision(change as Partial<ValidatorSwarmSpec>)).toBe(desired.podRevision);
  });
});

test("the status fits the API's schema, and the memory is read back as it was written", () => {
  const world = emptyWorld({ ...scenario, nodes: 0 });
  const { status } = planFor(world, { ...scenario, nodes: 0 });
  const memory = {
    ...status.memory,
    lost: [{ identity: "quickstart-eu-west-0-g1", since: now, reason: "node-unreachable" as const }],
    refused: { id: "0 set-members x", epoch: 0, identities: [], reason: "no", at: now, generation: 1 },
    canary: {
      trial: "one",
      terms: "ten minutes",
      seats: ["quickstart-eu-west-0"],
      chosenAt: now,
      since: now,
      countedUntil: now + 1,
      tallies: [
        {
          metric: "FinalityLatency" as const,
          moments: { count: 3, mean: -0.1 / 3, squares: 1e-17 },
          changed: { samples: 9, value: 0.1 + 0.2 },
          others: { samples: 27, value: 1 / 3 },
        },
      ],
      outcome: { kind: "Abort" as const, message: "It was worse.", at: now },
    },
  };
  const verdict = evaluateAnalysis(
    [{ metric: "FinalityLatency", maxIncreasePercent: 10, minSamples: 30 }],
    memory.canary.tallies,
  );
  const canary: CanaryStatus = {
    stage: "Aborted",
    seats: memory.canary.seats,
    revision: "r",
    since: now,
    until: now,
    verdict,
    message: "x".repeat(5_000),
    waitingFor: "",
  };
  const written = toStatus({ ...status, memory, canary }, observe(world, scenario), "swarm=quickstart");
  const read = statusSchema.parse(JSON.parse(JSON.stringify(written)));
  expect(memoryOf(operatorState.parse(JSON.parse(JSON.stringify(storedMemory(memory)))))).toEqual(memory);
  expect(read.canary).toMatchObject({ stage: "Aborted", analysis: [{ metric: "FinalityLatency", windows: 3 }] });
  expect(read.conditions).toEqual(status.conditions);
});

test("parameters the chain governs are those of the table, and every region is required unless the spec says less", () => {
  expect(Object.keys(desired.parameters)).toContain("epochBlocks");
  expect(Object.keys(desired.parameters)).not.toContain("timeoutPolicy");
  expect(desired.requiredRegions).toEqual(
    spec.consensus.coverage.requiredRegions ?? Object.fromEntries(spec.regions.map(({ name }) => [name, 1])),
  );
});

test.each([
  { regions: 1, powers: [1], isShown: false },
  { regions: 1, powers: [2], isShown: true },
  { regions: 1, powers: [], isShown: true },
  { regions: 4, powers: [1], isShown: true },
])("with seats in $regions regions, required powers of $powers are shown: $isShown", ({ regions, powers, isShown }) => {
  const running = scenarioOf(specOf([2, 2, 2, 2], 4));
  const world = runningWorld(running);
  const { status } = planFor(world, running);
  const seats = status.seats.map((seat, i) => ({ ...seat, region: `r${i % regions}` }));
  const requiredRegions = powers.map((power) => ({ name: "r0", power }));
  const written = toStatus({ ...status, seats, requiredRegions }, observe(world, running), "");
  expect(written.requiredRegions).toEqual(isShown ? requiredRegions : undefined);
});
