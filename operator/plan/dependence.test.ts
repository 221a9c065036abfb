/** Refused actions and deleted namespaces, at every moment of each kind of work. */
import { describe, expect, test } from "vitest";
import type { Action } from "./actions.ts";
import { findBlocker } from "./dependence.ts";
import { converge } from "./model-checker/convergence-check.ts";
import { performPrefix, planFor } from "./model-checker/operator.ts";
import { possibleRefusals, withNamespaceDeleted } from "./model-checker/refusals.ts";
import { findScenario, runningWorld, specOf } from "./model-checker/scenarios.ts";
import { emptyWorld, type Refusal, type Scenario, type World } from "./model-checker/world.ts";
import { createWorldCache } from "./model-checker/world-cache.ts";
import { afterSpecChange, runRounds, scenarioOf, traceFrom, traceOf, withoutProcess } from "./testing/model.ts";

const base = specOf([2, 2, 2, 2], 4);
const revised = { ...base, podRevision: "b" };
const podsOf = ({ regions }: World) => regions.flatMap(({ pods }) => pods);

/** The last world before the refusal ends. */
const restUnder = (refusal: Refusal, world: World, scenario: Scenario) =>
  traceFrom({ ...world, refusal }, scenario).findLast((each) => each.refusal)!;

function expectConvergence(worlds: readonly World[], scenario: Scenario): void {
  const view = createWorldCache(scenario);
  const known = new Set<string>();
  for (const world of worlds) {
    const outcome = converge(world, view, known);
    if (outcome.kind !== "converged") expect.fail(JSON.stringify({ ...outcome, worlds: [], refusal: world.refusal }));
    for (const each of outcome.worlds) known.add(view.key(each));
  }
}

describe("a lasting refusal", () => {
  test("of a new seat's volume holds up no rollout", () => {
    const scenario = scenarioOf(base, { ...revised, replicas: 5 });
    const world = restUnder({ kind: "create-volume" }, afterSpecChange(scenario), scenario);
    expect(podsOf(world).map(({ revision }) => revision)).toEqual(["b", "b", "b", "b"]);
  });

  test("of pods stops a rollout after its first seat, even where the swarm could spare two", () => {
    const seven = specOf([2, 2, 2, 2, 2, 2, 2], 7);
    const scenario = scenarioOf(seven, { ...seven, podRevision: "b" });
    expect(podsOf(restUnder({ kind: "create-pod" }, afterSpecChange(scenario), scenario))).toHaveLength(6);
  });

  test("of the budget keeps every voter running, and holds up no repair", () => {
    const scenario = scenarioOf(base, revised);
    const resting = restUnder({ kind: "ensure-budget" }, afterSpecChange(scenario), scenario);
    expect(podsOf(resting).map(({ revision }) => revision)).toEqual(["a", "a", "a", "a"]);
    const repaired = runRounds(5, withoutProcess(resting, "s-r0-0-g1", { state: "ended" }), scenario);
    expect(podsOf(repaired).map(({ state }) => state)).toEqual(["running", "running", "running", "running"]);
  });

  test("of a restart does not keep the lock from a more urgent claim", () => {
    const scenario = scenarioOf(base, revised, { ...revised, replicas: 5 });
    const locked = restUnder({ kind: "delete-pod" }, afterSpecChange(scenario), scenario);
    expect(locked.lock?.purpose).toBe("restart");
    expect(restUnder({ kind: "delete-pod" }, { ...locked, spec: 2 }, scenario).chain?.current.members).toHaveLength(5);
  });

  test("of a volume's deletion keeps the genesis, and nothing else", () => {
    const scenario = scenarioOf(base);
    const world = restUnder(
      { kind: "delete-volume", region: "r0" },
      { ...runningWorld(scenario), deleting: true },
      scenario,
    );
    expect(world.regions.map(({ volumes }) => volumes.length)).toEqual([1, 0, 0, 0]);
    expect(world).toMatchObject({ chain: expect.anything(), services: [], budgets: [], gone: false });
  });

  test("of a revision's record holds up its pods and restarts, but not the pods of another", () => {
    const scenario = scenarioOf(base, revised);
    const world = afterSpecChange(scenario);
    const unrecorded = [{ kind: "record-revision", revision: "b" }] as const;
    const [restart] = planFor(world, scenario).actions;
    const podOf = (revision: string) => ({ kind: "create-pod", revision }) as Action;
    const isHeldUp = (action: Action) => findBlocker(action, unrecorded) !== undefined;
    expect([restart!, podOf("b"), podOf("a")].map(isHeldUp)).toEqual([true, true, false]);
  });

  test.each([1, 2, 3])("of any kind holds up no independent work on the way to spec %i", (spec) => {
    const scenario = findScenario("refusals");
    const world = withoutProcess({ ...runningWorld(scenario), spec }, "s-r0-0-g1", { state: "ended" });
    const refusals = possibleRefusals(world).filter(({ region = "r0" }) => region === "r0");
    expectConvergence(
      refusals.map((refusal) => ({ ...world, refusal })),
      scenario,
    );
  });
});

describe("the room that a voter's pod leaves in a quota", () => {
  const scenario = findScenario("refusals beside blue-green");
  const voter = "s-r0-0-g1";
  const createdIn = (world: World) =>
    planFor(world, scenario).actions.flatMap((action) => (action.kind === "create-pod" ? [action.identity] : []));
  const withWaitingGreen = () => restUnder({ kind: "create-pod" }, afterSpecChange(scenario), scenario);

  test("goes to no green, from the eviction until the voter has a pod again", () => {
    const waiting = withWaitingGreen();
    expect(createdIn(waiting)).toEqual(["s-r0-0-g2"]);
    expect(createdIn(withoutProcess(waiting, voter, { deleting: true }))).toEqual([]);
    const ended = withoutProcess(waiting, voter, { deleting: true, state: "ended" });
    expect(createdIn(ended)).toEqual([]);
    const released = withoutProcess(ended, voter, {});
    released.regions[0]!.pods = [];
    expect(createdIn(released)).toEqual([voter]);
  });

  test("is not kept for a voter whose node is lost", () => {
    const world = withoutProcess(withWaitingGreen(), voter, { deleting: true });
    for (const node of world.regions[0]!.nodes) node.state = "cut";
    expect(createdIn(world)).toEqual(["s-r0-0-g2"]);
  });
});

describe("a namespace that is deleted goes", () => {
  const sampled = (worlds: readonly World[], step: number) => worlds.filter((_, i) => i % step === 0);

  test("at any moment of a swarm's start", () => {
    const scenario = scenarioOf(base);
    expectConvergence(traceFrom(emptyWorld(scenario), scenario).map(withNamespaceDeleted), scenario);
  });

  test.each([
    ["a rolling update", scenarioOf(base, revised)],
    ["a blue-green rollout", findScenario("refusals beside blue-green")],
    ["the removal of a seat", scenarioOf({ ...base, replicas: 5 }, base)],
    ["a hibernation", scenarioOf(base, { ...base, hibernate: true })],
    ["a pause", scenarioOf(base, { ...base, paused: true })],
  ])("during %s", (_, scenario) => {
    const worlds = traceOf(scenario);
    expectConvergence(sampled(worlds, Math.ceil(worlds.length / 20)).map(withNamespaceDeleted), scenario);
  });

  test.each([
    ["runs", base, false],
    ["is paused", { ...base, paused: true }, false],
    ["hibernates", { ...base, hibernate: true }, false],
    ["runs under an operator that sees no nodes", base, true],
  ])("although a node is lost while the swarm %s", (_, spec, namespaced) => {
    const scenario = { ...scenarioOf(base, { ...spec, retainPolicy: "Retain" }), namespaced };
    const world = withNamespaceDeleted(afterSpecChange(scenario));
    for (const node of world.regions[0]!.nodes) node.state = "cut";
    const releasedIn = (each: World) =>
      planFor(each, scenario).actions.flatMap((action) => (action.kind === "release-pod" ? [action.identity] : []));
    expect([releasedIn(world), releasedIn({ ...world, terminating: false })]).toEqual([["s-r0-0-g1"], []]);
    expectConvergence([world], scenario);
  });

  test("although the pod that ended first cannot be made again", () => {
    const scenario = scenarioOf(base);
    const world = withNamespaceDeleted(runningWorld(scenario));
    world.regions[0]!.pods = [];
    Object.assign(world.regions[1]!.pods[0]!, { state: "ended" });
    const planned = planFor(world, scenario);
    expect(planned.actions.map(({ kind }) => kind)).toEqual(["create-pod", "release-pod"]);
    expect(podsOf(performPrefix(world, planned, 2, scenario, true).next)).toHaveLength(2);
  });
});
