/** The Events of whole rollouts of the model, as a person reads them. */
import { expect, test } from "vitest";
import type { Announced, StoredOperatorState } from "../api/operator-state.ts";
import type { ValidatorSwarmStatus } from "../api/status.ts";
import { toStatus } from "./api-conversion.ts";
import { findMilestones } from "./milestones.ts";
import { planFor } from "./model-checker/operator.ts";
import { findScenario, runningWorld, specOf } from "./model-checker/scenarios.ts";
import type { Scenario, World } from "./model-checker/world.ts";
import { observe } from "./model-checker/world-to-snapshot.ts";
import { plan } from "./plan.ts";
import { scenarioOf, traceFrom, traceOf, withoutProcess } from "./testing/model.ts";

function statusesOf(worlds: readonly World[], scenario: Scenario): readonly ValidatorSwarmStatus[] {
  return worlds.map((world) => {
    const { rollout, ...status } = toStatus(planFor(world, scenario).status, observe(world, scenario), "");
    return { ...status, ...(rollout && { rollout: { ...rollout, fromRelease: "1.0", toRelease: "2.0" } }) };
  });
}

function storyOf(statuses: readonly ValidatorSwarmStatus[]) {
  let announced: Announced | undefined;
  return statuses.flatMap((status) => {
    const found = findMilestones(announced, status);
    ({ announced } = found);
    return found.milestones;
  });
}

const reasonsOf = (statuses: readonly ValidatorSwarmStatus[]) => storyOf(statuses).map(({ reason }) => reason);
const moves = Array(4).fill("SeatMoved");
const blueGreen = findScenario("blue-green");
const worlds = [runningWorld(blueGreen), ...traceOf(blueGreen)];
const upgrade = statusesOf(worlds, blueGreen);

test("a blue-green upgrade announces each stage and each seat once", () => {
  const beforeMoves = ["RolloutStarted", "Shadowing", "AwaitingPromotion", "Promoting"];
  expect(reasonsOf(upgrade)).toEqual([...beforeMoves, ...moves, "Promoted", "RollbackWindowEnded"]);
  expect(storyOf(upgrade)[4]?.note).toBe(
    "Seat s-r0-0 has moved from validator s-r0-0-g1 to s-r0-0-g2, which runs release 2.0.",
  );
});

test("a rollback is a warning, and announces the seats that go back", () => {
  const promoting = worlds.findLast(({ memory }) => memory?.rollout?.stage === "Promoting")!;
  const story = storyOf(
    statusesOf([worlds[worlds.indexOf(promoting) - 1]!, ...traceFrom(promoting, blueGreen, 0)], blueGreen),
  );
  const back = story.slice(story.findIndex(({ type }) => type === "Warning"));
  expect(back.map(({ reason }) => reason)).toEqual(["RollingBack", ...moves, "RolledBack"]);
});

test("a new operator, which at first knows only the seats of genesis, announces no move", () => {
  const last = worlds.at(-1)!;
  const blind = { ...observe(last, blueGreen), reports: [] };
  const status = toStatus(plan(blueGreen.specs[last.spec]!, blind, 0).status, blind, "");
  expect(status.seatsOutdated).toBe(true);
  expect(reasonsOf([upgrade.at(-1)!, status, upgrade.at(-1)!])).toEqual([]);
});

test("a rolling update has a beginning and an end, and a lost pod is no update", () => {
  const spec = { ...specOf([2, 2, 2, 2], 4), allowSettlementPause: true };
  const rolling = scenarioOf(spec, { ...spec, podRevision: "b" });
  const running = runningWorld(rolling);
  expect(reasonsOf(statusesOf([running, ...traceOf(rolling)], rolling))).toEqual([
    "RollingUpdateStarted",
    "RollingUpdateEnded",
  ]);
  const evicted = withoutProcess(running, "s-r0-0-g1", { state: "ended", deleting: true });
  expect(reasonsOf(statusesOf([running, ...traceFrom(evicted, rolling)], rolling))).toEqual([]);
});

test("greens that are stopped for a stall are a warning, and no second beginning", () => {
  const inStage = (stage: string) => upgrade.find(({ rollout }) => rollout?.stage === stage)!;
  const { announced } = findMilestones(undefined, inStage("Shadowing"));
  const stateAfter = (times: number) =>
    ({ rollout: { withdrawn: { at: "2027-01-09T13:50:59Z", times } } }) as StoredOperatorState;
  const first = findMilestones(announced, inStage("Starting"), [undefined, stateAfter(1)]);
  const again = (times: number) =>
    findMilestones(first.announced, inStage("Starting"), [stateAfter(1), stateAfter(times)]).milestones;
  expect(first.milestones).toMatchObject([{ type: "Warning", reason: "SettlementSuffers" }]);
  expect(again(1)).toEqual([]);
  expect(again(2)).toEqual(first.milestones);
});
