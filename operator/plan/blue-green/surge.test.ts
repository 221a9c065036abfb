/** Greens start in steps, wait while settlement stalls, and are withdrawn if that lasts. */
import { describe, expect, test } from "vitest";
import { planFor } from "../model-checker/operator.ts";
import { findScenario, specOf } from "../model-checker/scenarios.ts";
import { now, type World } from "../model-checker/world.ts";
import { observe } from "../model-checker/world-to-snapshot.ts";
import type { Snapshot } from "../observed-state-types.ts";
import { plan } from "../plan.ts";
import type { GreenRollout } from "../rollout-state.ts";
import { conditionIn, scenarioOf, traceFrom, traceOf } from "../testing/model.ts";

const scenario = findScenario("blue-green");
const worlds = traceOf(scenario);
const greensOf = ({ regions }: World) => regions.flatMap(({ pods }) => pods).filter(({ revision }) => revision === "b");
const distinct = <T>(all: readonly T[]) => all.filter((each, i) => each !== all[i - 1]);
const firstOf = (stage: string) => worlds.findIndex(({ memory }) => memory?.rollout?.stage === stage);
/** The last world before the third green is started. */
const betweenSteps = worlds.findLast(({ memory }) => memory?.rollout?.seats[2]?.deferred)!;

/** Plans with a changed snapshot, and a rollout that has these fields. */
function planWith(world: World, change: (snapshot: Snapshot) => Partial<Snapshot>, state: Partial<GreenRollout> = {}) {
  const snapshot = observe(world, scenario);
  const memory = { ...world.memory!, rollout: { ...world.memory!.rollout!, ...state } };
  const { status, actions } = plan(scenario.specs[1]!, { ...snapshot, memory, ...change(snapshot) }, now);
  return { ...status.rollout!, state: status.memory.rollout!, actions };
}

const isBlueOf = (seats: number) => (name: string) => name.endsWith("-g1") && name < `s-r${seats}`;
/** The blues of the first seats report a stall. */
const stalling =
  (seats: number, stallMs = 6_000) =>
  ({ reports }: Snapshot) => ({
    reports: reports.map((report) => (isBlueOf(seats)(report.identity) ? { ...report, stallMs } : report)),
  });

describe("greens start", () => {
  test.each([
    [4, [0, 1, 2, 3, 4]],
    [7, [0, 2, 4, 6, 7]],
  ])("in four steps for %i seats, each when those before have caught up", (seats, steps) => {
    const trace = traceOf(findScenario("blue-green", seats)).filter(({ memory }) => memory?.rollout);
    expect(distinct(trace.map((world) => greensOf(world).length))).toEqual(steps);
    for (const world of trace)
      expect(greensOf(world).length - world.memory!.rollout!.caughtUp.length).toBeLessThanOrEqual(steps[1]!);
  });

  test("in as many regions as a step has seats", () => {
    const blue = specOf([2, 2, 2, 2], 8, { rollout: scenario.specs[0]!.rollout });
    const steps = traceOf(scenarioOf(blue, { ...blue, podRevision: "b" })).flatMap(({ memory }) => {
      const started = memory?.rollout?.seats.filter(({ deferred }) => !deferred) ?? [];
      return started.length === 4 ? [started.map(({ seat }) => seat)] : [];
    });
    expect(steps[0]).toEqual(["s-r0-0", "s-r1-0", "s-r2-0", "s-r3-0"]);
  });

  test("without a pod that waits for its step counting as missing", () => {
    const condition = conditionIn(planFor(betweenSteps, scenario), "ValidatorsRunning");
    expect(condition?.status).toBe("True");
  });

  test("although members with F power claim a stall", () => {
    expect(planWith(betweenSteps, stalling(1, 60_000))).toMatchObject({ startedSeats: 3 });
  });

  test("not while more than that do", () => {
    expect(planWith(betweenSteps, stalling(2))).toMatchObject({
      startedSeats: 2,
      waitingReason: "SettlementSuffers",
      waitingFor:
        "Blocks are late at 2 seats, among them s-r0-0. The rollout waits until they are in time. If that lasts, check the nodes' CPU.",
    });
  });
});

test("a green that stands still is not blamed while its own blue is slow too", () => {
  const stalls = findScenario("blue-green that stalls");
  const world = traceOf(stalls).find(({ memory }) =>
    memory?.rollout?.unhealthy.some(({ reason }) => reason === "behind"),
  )!;
  const [green] = world.memory!.rollout!.unhealthy;
  const blue = green!.identity.replace(/g2$/, "g1");
  const snapshot = observe(world, stalls);
  const isBlamed = (stallMs: number) => {
    const reports = snapshot.reports.map((report) => (report.identity === blue ? { ...report, stallMs } : report));
    const { unhealthy = [] } = plan(stalls.specs[1]!, { ...snapshot, reports }, now).status.memory.rollout ?? {};
    return unhealthy.some(({ identity }) => identity === green!.identity);
  };
  expect([isBlamed(0), isBlamed(6_000)]).toEqual([true, false]);
});

describe("greens are withdrawn", () => {
  const shadowing = worlds[firstOf("Shadowing")]!;
  const withdrawn = { stage: "Starting", startedSeats: 0, state: { withdrawn: { at: now, times: 1 }, caughtUp: [] } };

  test("at once by a severe stall while they start, later only by stalls that go on", () => {
    expect(planWith(betweenSteps, stalling(2, 8_000))).toMatchObject(withdrawn);
    expect(planWith(shadowing, stalling(2, 8_000))).toMatchObject({ stage: "Shadowing", state: { stalledSince: now } });
    expect(planWith(shadowing, stalling(2), { stalledSince: now - 30_000 })).toMatchObject(withdrawn);
    expect(planWith(shadowing, () => ({}), { stalledSince: now - 30_000 }).state).not.toHaveProperty("stalledSince");
  });

  test("when blues are too starved to report, but not because an operator has just started", () => {
    const starved = ({ pods }: Snapshot) => ({ reports: [], pods: pods.map((pod) => ({ ...pod, ready: false })) });
    const lasting = { stalledSince: now - 30_000 };
    expect(planWith(shadowing, starved, lasting)).toMatchObject(withdrawn);
    expect(planWith(shadowing, () => ({ reports: [] }), lasting)).toMatchObject({ stage: "Shadowing" });
  });

  test("also after a sleep, and when the holders of genesis are long gone", () => {
    const again = traceFrom(worlds.at(-1)!, scenario, 2).find(({ memory }) => memory?.rollout?.stage === "Shadowing")!;
    const snapshot = observe(again, scenario);
    const rollout = { ...again.memory!.rollout!, stalledSince: now - 30_000, idleSince: now - 60_000 };
    const pods = snapshot.pods.map((pod) => ({ ...pod, ready: false }));
    const starved = { ...snapshot, pods, reports: [], memory: { ...again.memory!, rollout } };
    const { status, actions } = plan(scenario.specs[2]!, starved, now);
    expect(status.rollout).toMatchObject({ stage: "Starting", startedSeats: 0 });
    // Seats only seem to have lost their holders.
    expect(status.memory.seats).toEqual(again.memory!.seats);
    expect(actions.filter(({ kind }) => kind === "create-volume")).toEqual([]);
  });

  test("never once seats move: then the next seat waits, and after five minutes all go back", () => {
    const promoting = worlds[firstOf("Promoting")]!;
    const claims = ({ actions }: ReturnType<typeof planWith>) => actions.filter(({ kind }) => kind === "acquire-lock");
    const stalled = planWith(promoting, stalling(4, 60_000), { stalledSince: now - 299_000 });
    expect(stalled).toMatchObject({ stage: "Promoting", startedSeats: 4, waitingReason: "SettlementSuffers" });
    expect([claims(stalled).length, claims(planWith(promoting, () => ({}))).length]).toEqual([0, 1]);
    expect(planWith(promoting, stalling(4), { stalledSince: now - 300_000 }).state.failure?.reason).toBe(
      "SettlementStalled",
    );
  });

  test("for twice as long each time, up to 16 minutes", () => {
    const { state } = planWith(betweenSteps, stalling(2, 8_000));
    const startedAfter = (times: number, ms: number) =>
      planWith(betweenSteps, () => ({}), { ...state, withdrawn: { at: now - ms, times } }).startedSeats;
    expect([startedAfter(1, 29_000), startedAfter(1, 30_000)]).toEqual([0, 1]);
    expect([startedAfter(2, 59_000), startedAfter(2, 60_000)]).toEqual([0, 1]);
    expect([startedAfter(99, 959_000), startedAfter(99, 960_000)]).toEqual([0, 1]);
  });

  test("with their volumes kept, and take every seat once the machines carry them", () => {
    const starved = traceOf(findScenario("blue-green that starves the blues"));
    const resting = starved.findLast(({ memory }) => memory?.rollout?.withdrawn?.at === now)!;
    expect(greensOf(resting)).toEqual([]);
    expect(starved.at(-1)?.memory?.failedRollout?.message).toContain(
      "They were stopped once, because payments stalled",
    );
    const end = traceFrom(resting, scenario).at(-1);
    expect(end?.chain?.current.members.map(({ blsKey }) => blsKey.slice(-2))).toEqual(["g2", "g2", "g2", "g2"]);
  });
});
