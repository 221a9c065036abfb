/** Blue-green rollouts from beginning to end: a good release, and how each kind of bad one is found. */
import { describe, expect, test } from "vitest";
import { operatorState } from "../../api/operator-state.ts";
import { memoryOf, storedMemory } from "../api-conversion.ts";
import type { Desired } from "../desired-state.ts";
import { planFor } from "../model-checker/operator.ts";
import { findScenario } from "../model-checker/scenarios.ts";
import { copyWorld, editRegion, now, tick, type World } from "../model-checker/world.ts";
import { observe } from "../model-checker/world-to-snapshot.ts";
import type { Gateways } from "../observed-state-types.ts";
import { type Plan, plan } from "../plan.ts";
import type { GreenRollout } from "../rollout-state.ts";
import { conditionIn, traceFrom, traceOf, withoutProcess } from "../testing/model.ts";
import { excludedPerMillion } from "./evidence.ts";

const stageOf = ({ memory }: World) => memory?.rollout?.stage ?? memory?.failedRollout?.reason ?? "-";
const stages = (worlds: readonly World[]) => worlds.map(stageOf).filter((stage, i, all) => stage !== all[i - 1]);
const holders = ({ chain }: World) => chain?.current.members.map(({ blsKey }) => blsKey.slice(-2)) ?? [];
const revisions = ({ regions }: World) => regions.flatMap(({ pods }) => pods.map(({ revision }) => revision));
const healthOf = (planned: Plan) => conditionIn(planned, "RolloutHealthy");
const waitOf = ({ decisions }: Plan) => decisions.find(({ kind, topic }) => kind === "wait" && topic === "BlueGreen");
const last = (worlds: readonly World[]): World => {
  const world = worlds.at(-1);
  if (!world) throw new Error("the trace is empty");
  return world;
};

const scenario = findScenario("blue-green");
const worlds = traceOf(scenario);
const at = (stage: string, found = worlds) => {
  const world = found.findLast((each) => stageOf(each) === stage);
  if (!world) throw new Error(`it is never ${stage}`);
  return world;
};

describe("a good release", () => {
  test("is proven before it moves, and takes every seat", () => {
    expect(stages(worlds)).toEqual(["-", "Starting", "Shadowing", "AwaitingPromotion", "Promoting", "Promoted", "-"]);
    expect(holders(last(worlds))).toEqual(["g2", "g2", "g2", "g2"]);
    expect(revisions(last(worlds))).toEqual(["b", "b", "b", "b"]);
  });

  test("moves one seat at a time, and the previous holder stays as a learner", () => {
    const sets = worlds.filter((each) => stageOf(each) === "Promoting");
    const moved = sets.map((each) => holders(each).filter((key) => key === "g2").length);
    expect([...new Set(moved)]).toEqual([0, 1, 2, 3, 4]);
    const promoted = at("Promoted");
    expect(promoted.chain?.current.learners.map(({ id }) => id.slice(-2))).toEqual(["g1", "g1", "g1", "g1"]);
    expect(revisions(promoted)).toEqual(["a", "b", "a", "b", "a", "b", "a", "b"]);
  });

  test("moves nothing before the state is saved", () => {
    const waiting = at("AwaitingPromotion");
    const { checkpoint } = waiting;
    expect(checkpoint).toMatchObject({ name: "s-before-b-g2", state: "saved" });
    const failed: World = {
      ...waiting,
      checkpoint: checkpoint && { ...checkpoint, state: "failed", message: "Full." },
    };
    const planned = planFor(failed, scenario);
    expect(planned.actions).toEqual([]);
    expect(waitOf(planned)).toMatchObject({ reason: "CheckpointFailed" });
    expect(healthOf(planned)?.message).toContain("s-before-b-g2 failed: Full. Remove the cause");
  });

  test("says which rate of defects its payments exclude", () => {
    expect([0, 1, 30_000, 3_000_000].map(excludedPerMillion)).toEqual([1_000_000, 950_000, 100, 1]);
    expect(
      waitOf(planFor(at("AwaitingPromotion", worlds.slice(0, worlds.indexOf(at("AwaitingPromotion")))), scenario)),
    ).toMatchObject({ reason: "CheckpointPending" });
  });

  test("waits for a step that is too small for any seat, and says for what", () => {
    const first = worlds.find((each) => stageOf(each) === "Promoting");
    const spec = scenario.specs[1];
    if (!first || !spec) throw new Error("it is promoted");
    const small = { ...spec, rollout: { ...spec.rollout, stepPower: 1 } };
    expect(waitOf(plan(small, observe(first, scenario), now))).toMatchObject({
      reason: "StepTooSmall",
      message: expect.stringContaining("s-r0-0 holds 2 voting power, but one step may only move 1."),
    });
  });

  test("is retried after a drained node caused a rollback, and first waits for a green without a seat", () => {
    const identity = "s-r0-0-g2";
    const next = (stage: string, reason: "silent" | "unreported", ms: number, change: object) => {
      const world = withoutProcess(at(stage), identity, change);
      const { memory } = world;
      if (!memory?.rollout) throw new Error("there is a rollout");
      world.memory = { ...memory, rollout: { ...memory.rollout, unhealthy: [{ identity, reason, since: now - ms }] } };
      const { rollout } = planFor(world, scenario).status.memory;
      return [rollout?.stage, rollout?.failure?.reason, rollout?.failure?.retryable];
    };
    const away = { state: "unscheduled", node: "" };
    expect(next("Shadowing", "unreported", 60_000, away)).toEqual(["Shadowing", undefined, undefined]);
    expect(next("Shadowing", "unreported", 600_000, away)).toEqual(["RollingBack", "GreenUnreachable", true]);
    expect(next("Promoting", "silent", 3_000, { deleting: true })).toEqual(["RollingBack", "GreenSilent", true]);
    expect(next("Promoting", "silent", 3_000, {})).toEqual(["RollingBack", "GreenSilent", false]);
  });
});

describe("a good release within its rollback window", () => {
  test("rolls back without a retired blue: a new identity takes its seat", () => {
    const world = { ...copyWorld(at("Promoted")), spec: 0 };
    for (const volume of editRegion(world, 0).volumes) if (volume.name.endsWith("-g1")) volume.verdict = "retired";
    const end = last(traceFrom(world, scenario));
    expect(holders(end)).toEqual(["g3", "g1", "g1", "g1"]);
    expect(revisions(end)).toEqual(["a", "a", "a", "a"]);
  });

  test.each([
    ["a person has one replaced whose node is up", "up", 2],
    ["a person has one replaced whose node is cut off", "cut", 2],
    ["a node is lost without notice", "cut", 1],
  ] as const)("keeps all seats when %s", (_, state, wanted) => {
    const [former, spec] = scenario.specs;
    const promoted = worlds.find((each) => stageOf(each) === "Promoted");
    if (!former || !spec || !promoted) throw new Error("it is never promoted");
    const replacing = { ...scenario, specs: [former, spec, { ...spec, replaced: ["s-r0-0-g2"] }] };
    const world = copyWorld(promoted);
    const region = editRegion(world, 0);
    const pod = region.pods.find((each) => each.name === "s-r0-0-g2");
    for (const node of region.nodes) if (node.name === pod?.node) node.state = state;
    // The successor runs the same release. The chain does not let its seat return to the blue.
    const replaced = traceFrom(world, replacing, wanted);
    expect(stages(replaced)).toEqual(["Promoted", "-"]);
    expect(holders(last(replaced))).toEqual(["g3", "g2", "g2", "g2"]);
    expect(revisions(last(replaced))).toEqual(["b", "b", "b", "b"]);
    expect(holders(last(traceFrom(at("Promoted", replaced), replacing, 0)))).toEqual(["g4", "g1", "g1", "g1"]);
  });

  test("rolls back if a seat stays silent on a healthy node, but not if it has no node", () => {
    const found = worlds.find((each) => stageOf(each) === "Promoted");
    const spec = scenario.specs[1];
    const memory = found?.memory;
    const rollout = memory?.rollout;
    if (!found || !memory || !rollout || !spec) throw new Error("it is never promoted");
    const identity = "s-r0-0-g2";
    const stageAfter = (silentMs: number, change: object) => {
      const world = withoutProcess(found, identity, change);
      const unhealthy = [{ identity, reason: "silent" as const, since: now - silentMs }];
      const snapshot = { ...observe(world, scenario), memory: { ...memory, rollout: { ...rollout, unhealthy } } };
      return plan(spec, snapshot, now).status.memory.rollout?.stage;
    };
    expect([stageAfter(60_000, {}), stageAfter(600_000, {})]).toEqual(["Promoted", "RollingBack"]);
    for (const away of [{ state: "unscheduled", node: "" }, { started: false }, { deleting: true }])
      expect(stageAfter(600_000, away)).toBe("Promoted");
  });
});

describe("the rollback of a good release", () => {
  test("is the same under an operator that has no reports yet, which records nothing", () => {
    const world = traceFrom(at("Promoted"), scenario, 0).find((each) => stageOf(each) === "RollingBack");
    const spec = scenario.specs[0];
    if (!world || !spec) throw new Error("it never goes back");
    const { memory } = plan(spec, { ...observe(world, scenario), reports: [] }, now).status;
    expect(memory).toEqual(world.memory);
  });

  test("begins with the other seats while one former identity is away", () => {
    const back = traceFrom(at("Promoted"), scenario, 0).find((each) => stageOf(each) === "RollingBack");
    if (!back) throw new Error("it never goes back");
    const world = copyWorld(back);
    for (const pod of editRegion(world, 0).pods) if (pod.name === "s-r0-0-g1") pod.healthy = false;
    const seats = [back, world].map((each) =>
      planFor(each, scenario).actions.flatMap((action) => (action.kind === "acquire-lock" ? action.claim.seats : [])),
    );
    expect(seats).toEqual([["s-r0-0"], ["s-r1-0"]]);
  });
});

describe("a swarm that hibernates during a rollout", () => {
  const [former, spec] = scenario.specs;
  if (!former || !spec) throw new Error("the scenario has a rollout");
  // In the model's sleep more time passes than this deadline allows.
  const awake = { ...spec, rollout: { ...spec.rollout, deadline: tick } };
  const asleep = { ...awake, hibernate: true };
  const specs: readonly Desired[] = [former, awake, asleep];
  const movedIn = (world: World) => holders(world).filter((key) => key === "g2").length;
  const found = (stage: string, moved: number) => {
    const world = worlds.find((each) => stageOf(each) === stage && movedIn(each) === moved);
    const { memory } = world ?? {};
    if (!world || !memory?.rollout) throw new Error(`it is never ${stage} with ${moved} seats moved`);
    return { world, memory, rollout: memory.rollout };
  };
  const worldsWith = (from: World, wanted: Desired) => traceFrom(from, { ...scenario, specs }, specs.indexOf(wanted));

  test.each([
    ["Starting", 0, ["Starting", "Shadowing", "AwaitingPromotion", "Promoting", "Promoted", "-"]],
    ["Shadowing", 0, ["Shadowing", "AwaitingPromotion", "Promoting", "Promoted", "-"]],
    ["Promoting", 1, ["Promoting", "Promoted", "-"]],
  ])("resumes where it was: %s, with %i seats moved", (stage, moved, rest) => {
    const sleeping = last(worldsWith(found(stage, moved).world, asleep));
    expect(revisions(sleeping)).toEqual([]);
    expect(stages(worldsWith(sleeping, awake))).toEqual(rest);
  });

  test("gives greens and gateways time to come back", () => {
    const { world: before, memory, rollout } = found("Promoting", 1);
    const identity = "s-r0-0-g2";
    const world = withoutProcess(before, identity, { state: "unscheduled", node: "" });
    const gateways = { wanted: 2, ready: 0, revision: "b", replaced: true, message: "" };
    const next = (known: GreenRollout) => {
      const snapshot = { ...observe(world, scenario), memory: { ...memory, rollout: known }, gateways };
      return plan(spec, snapshot, now).status.memory.rollout;
    };
    const woken = next({ ...rollout, gatewaysSince: now - 2 * tick, idleSince: now - tick });
    if (!woken) throw new Error("it is over");
    expect(woken).toMatchObject({
      stage: "Promoting",
      gatewaysSince: now,
      unhealthy: [{ identity, reason: "silent", since: now }],
    });
    const stageAfter = (silentMs: number) =>
      next({ ...woken, unhealthy: woken.unhealthy.map((each) => ({ ...each, since: now - silentMs })) })?.stage;
    expect([stageAfter(60_000), stageAfter(600_000)]).toEqual(["Promoting", "RollingBack"]);
  });

  test("keeps the rest of the rollback window, which the status remembers", () => {
    const { world, memory, rollout } = found("Promoted", 4);
    const times = { since: now - 60_000, gatewaysSince: now - 30_000 };
    const snapshot = { ...observe(world, scenario), memory: { ...memory, rollout: { ...rollout, ...times } } };
    const written = storedMemory(plan(asleep, snapshot, now).status.memory);
    const remembered = memoryOf(operatorState.parse(JSON.parse(JSON.stringify(written))));
    expect(remembered?.rollout).toMatchObject({ stage: "Promoted", ...times, idleSince: now });
    const later = now + 2 * tick;
    const reports = snapshot.reports.map((each) => ({ ...each, observedAt: later }));
    const { rollout: woken } = plan(awake, { ...snapshot, reports, memory: remembered }, later).status.memory;
    expect(woken).toMatchObject({ stage: "Promoted", since: later - 60_000 });
  });
});

describe("a bad release", () => {
  test.each([
    ["computes another state", "Starting", 0, "StateRootMismatch", "height 54, expected aa, computed bb"],
    ["crashes", "Starting", 0, "GreenCrashed", "ended by itself with exit code 70"],
    ["stalls", "Shadowing", 0, "GreenStalled", "has stood still for 30 s, more than 8 blocks behind height 1000"],
    ["dies of a seat", "Promoting", 1, "GreenCrashed", "ended by itself with exit code 70"],
  ])("that %s is found while %s, with %i seats moved", (flaw, stage, moved, reason, words) => {
    const scenario = findScenario(`blue-green that ${flaw}`);
    const worlds = traceOf(scenario);
    expect(stages(worlds).slice(-3)).toEqual([stage, "RollingBack", reason]);
    const end = last(worlds);
    expect(holders(end)).toEqual(["g1", "g1", "g1", "g1"]);
    expect(revisions(end)).toEqual(["a", "a", "a", "a"]);
    expect(end.memory?.failedRollout?.moved).toBe(moved);
    expect(healthOf(planFor(end, scenario))).toMatchObject({
      status: "False",
      reason,
      message: expect.stringContaining(words),
    });
  });

  test("that lags is waited for only while it makes progress", () => {
    const scenario = findScenario("blue-green that stalls");
    const world = traceOf(scenario).find(({ memory }) =>
      memory?.rollout?.unhealthy.some(({ reason }) => reason === "behind"),
    );
    const rollout = world?.memory?.rollout;
    const spec = scenario.specs[1];
    if (!world?.memory || !rollout || !spec) throw new Error("no green is behind");
    const stageWith = (height: number) => {
      const unhealthy = rollout.unhealthy.map((each) => ({ ...each, height, since: now - 60_000 }));
      const memory = { ...world.memory, rollout: { ...rollout, unhealthy } } as World["memory"];
      return plan(spec, { ...observe(world, scenario), memory }, now).status.memory.rollout?.stage;
    };
    const stands = rollout.unhealthy[0]?.height ?? 0;
    expect([stageWith(stands - 1), stageWith(stands)]).toEqual([rollout.stage, "RollingBack"]);
  });

  test("that dies once it has every seat is replaced on the volumes that it has", () => {
    const scenario = findScenario("blue-green that dies at last");
    const worlds = traceOf(scenario);
    expect(stages(worlds).slice(-3)).toEqual(["Promoted", "Recovering", "GreenFleetCrashed"]);
    expect(holders(last(worlds))).toEqual(["g2", "g2", "g2", "g2"]);
    expect(revisions(last(worlds))).toEqual(["a", "a", "a", "a"]);
    const halted = worlds.find((each) => stageOf(each) === "Recovering");
    expect(halted && healthOf(planFor(halted, scenario))?.message).toContain("That stops payments, without losing any");
  });
});

describe("gateways", () => {
  const spec = scenario.specs[1];
  const serving = { wanted: 2, ready: 2, revision: "a", replaced: true, message: "" };
  /** The plan for the last world of a long stage, which has waited for gateways for `late` ms. */
  const planAt = (stage: string, gateways: Gateways, late = 0): Plan => {
    const world = worlds.findLast((each) => stageOf(each) === stage);
    const { memory } = world ?? {};
    if (!world || !memory?.rollout || !spec) throw new Error(`it is never ${stage}`);
    const times = { since: now - tick, gatewaysSince: now - late };
    const known = { ...memory, rollout: { ...memory.rollout, ...times } };
    return plan(spec, { ...observe(world, scenario), memory: known, gateways }, now);
  };
  const next = ({ status }: Plan) => status.memory.rollout?.stage;

  test("go on with the former release until the promotion is decided, one of the new release beside them", () => {
    const made = worlds.map((world) => {
      const snapshot = { ...observe(world, scenario), gateways: serving };
      return [stageOf(world), plan(scenario.specs[1] as Desired, snapshot, now).gateways] as const;
    });
    expect(Object.fromEntries(made)).toEqual({
      "-": { serving: "b", green: undefined },
      Starting: { serving: "a", green: undefined },
      Shadowing: { serving: "a", green: "b" },
      AwaitingPromotion: { serving: "a", green: "b" },
      Promoting: { serving: "b", green: undefined },
      Promoted: { serving: "b", green: undefined },
    });
    const back = traceOf(findScenario("blue-green that dies of a seat")).findLast(
      (each) => stageOf(each) === "RollingBack",
    );
    expect(back && planFor(back, scenario).gateways).toEqual({ serving: "a", green: undefined });
  });

  test("follow pods that are replaced one by one once every seat votes with the new release", () => {
    const rolling = findScenario("rollout");
    const made = traceOf(rolling).map((world) => {
      const { gateways } = plan(rolling.specs[1] as Desired, { ...observe(world, rolling), gateways: serving }, now);
      return `${new Set(revisions(world)).size === 1 ? revisions(world)[0] : "some"}: ${gateways.serving}`;
    });
    expect([...new Set(made)]).toEqual(["a: a", "some: a", "b: a", "b: b"]);
  });

  test("hold the promotion up until the one of the new release is ready", () => {
    const green = { revision: "b", ready: false, message: "s-gateway-green-x: ImagePullBackOff no such image" };
    const waiting = planAt("Shadowing", { ...serving, green });
    expect(next(waiting)).toBe("Shadowing");
    expect(waitOf(waiting)?.kind === "wait" && waitOf(waiting)).toMatchObject({
      message: expect.stringContaining("is not ready yet. s-gateway-green-x: ImagePullBackOff no such image"),
    });
    expect(next(planAt("Shadowing", { ...serving, green: { ...green, ready: true } }))).toBe("AwaitingPromotion");
  });

  test("roll back a release whose gateway crashes", () => {
    const green = { revision: "b", ready: true, message: "", lastEnd: { exitCode: 70, reason: "Error" } };
    const { memory } = planAt("Shadowing", { ...serving, green }).status;
    expect(memory.rollout).toMatchObject({ stage: "RollingBack", failure: { reason: "GatewayCrashed" } });
  });

  test("are replaced before the rollout counts as promoted; otherwise it is rolled back", () => {
    expect(next(planAt("Promoting", { ...serving, revision: "b" }))).toBe("Promoted");
    const halfway = { ...serving, revision: "b", replaced: false };
    expect(next(planAt("Promoting", halfway))).toBe("Promoting");
    const { memory } = planAt("Promoting", halfway, 600_000).status;
    expect(memory.rollout).toMatchObject({ stage: "RollingBack", failure: { reason: "GatewaysNotReady" } });
    expect(next(planAt("Promoting", { ...halfway, nodeLost: true }, 600_000))).toBe("Promoting");
    // A single one may end on the records that it finds.
    const single = { ...halfway, wanted: 1, ready: 0, replaced: true };
    expect(next(planAt("Promoting", single))).toBe("Promoting");
    expect(next(planAt("Promoting", single, 600_000))).toBe("RollingBack");
    expect(next(planAt("Promoting", { ...single, stopped: true }))).toBe("Promoted");
    // The next moment without one counts anew.
    const served = planAt("Promoting", { ...serving, revision: "b" }, 600_000);
    expect(served.status.memory.rollout?.gatewaysSince).toBeUndefined();
    // A dozen, one after the other, take longer.
    expect(next(planAt("Promoting", { ...halfway, wanted: 12 }, 600_000))).toBe("Promoting");
  });
});

describe("steps that are analysed", () => {
  test("each waits for its evidence, and says so", () => {
    const scenario = findScenario("blue-green in steps that are analysed");
    const worlds = traceOf(scenario);
    expect(holders(last(worlds))).toEqual(["g2", "g2", "g2", "g2"]);
    const steps = worlds.flatMap(({ memory }) => memory?.rollout?.step ?? []);
    expect([...new Set(steps.map(({ moved }) => moved.length))]).toEqual([1, 2, 3]);
    const waiting = worlds.find(({ memory }) => memory?.rollout?.step);
    expect(waiting && waitOf(planFor(waiting, scenario))).toMatchObject({
      reason: "StepAnalysed",
      message: "ViewTimeouts: there are no samples of both sides yet.",
    });
  });

  test("an inconclusive one is no fault while a person has paused the rollout", () => {
    const { measured: _, ...scenario } = findScenario("blue-green that is measured to be worse");
    const world = traceOf(scenario).find(({ memory }) => memory?.rollout?.step);
    const spec = scenario.specs[1];
    const memory = world?.memory;
    const rollout = memory?.rollout;
    if (!world || !memory || !rollout?.step || !spec) throw new Error("no step is analysed");
    const old = { ...memory, rollout: { ...rollout, step: { ...rollout.step, since: now - 600_000 } } };
    const stageWith = (order: Desired["rollout"]["order"]) => {
      const desired = { ...spec, rollout: { ...spec.rollout, order } };
      return plan(desired, { ...observe(world, scenario), memory: old }, now).status.memory.rollout?.stage;
    };
    expect(stageWith({ word: "pause", revision: "b", at: "1" })).toBe("Promoting");
    expect(stageWith({ word: "resume", revision: "b", at: "2" })).toBe("RollingBack");
  });

  test.each([
    ["AnalysisFailed", "worse", "50.00 % against 0.50 %"],
    ["AnalysisInconclusive", undefined, "there are no samples of both sides yet"],
  ] as const)("%s: the first seat goes back, and no other has moved", (reason, measured, message) => {
    const { measured: _, ...scenario } = findScenario("blue-green that is measured to be worse");
    const worlds = traceOf(measured ? { ...scenario, measured } : scenario);
    const moved = worlds.map((each) => holders(each).filter((key) => key === "g2").length);
    expect(Math.max(...moved)).toBe(1);
    expect(holders(last(worlds))).toEqual(["g1", "g1", "g1", "g1"]);
    const { failedRollout } = last(worlds).memory ?? {};
    expect(failedRollout).toMatchObject({ reason, moved: 1, message: expect.stringContaining(message) });
  });
});
