/** Users' rollout commands; each takes effect once. */
import { expect, test } from "vitest";
import type { Desired, DesiredRollout, RolloutCommand } from "../desired-state.ts";
import { planFor } from "../model-checker/operator.ts";
import { runningWorld, specOf } from "../model-checker/scenarios.ts";
import { now, type World } from "../model-checker/world.ts";
import { observe } from "../model-checker/world-to-snapshot.ts";
import type { PlannerState } from "../observed-state-types.ts";
import { plan } from "../plan.ts";
import { runRounds, scenarioOf } from "../testing/model.ts";

const four = specOf([2, 2, 2, 2], 4);
const blueGreen = (podRevision: string, more: Partial<DesiredRollout> = {}) => ({
  ...four,
  podRevision,
  rollout: { ...four.rollout, strategy: "BlueGreen" as const, ...more },
});
const command = (verb: RolloutCommand["word"], at: string) =>
  blueGreen("b", { auto: false, order: { word: verb, revision: "b", at } });
const scenario = scenarioOf(
  blueGreen("a"),
  blueGreen("b", { auto: false }),
  command("pause", "1"),
  command("resume", "2"),
  command("pause", "3"),
  command("promote", "4"),
  command("rollback", "5"),
  command("rollback", "6"),
);
const [former, green, pausedOnce, resumed, pausedAgain, promoted, rolledBack, rolledBackAgain] = scenario.specs.keys();

/** The world after this many rounds of operator and model, with the given spec. */
const after = (rounds: number, before: World, spec = 0) => runRounds(rounds, { ...before, spec }, scenario);
/** Enough rounds for everything that can happen without another command. */
const settled = (before: World, spec?: number) => after(60, before, spec);
const stageOf = ({ memory }: World) => memory?.rollout?.stage ?? memory?.failedRollout?.reason;

/** A rollout that was paused as its last green began to start. */
function pausedInLastStep(): World {
  let world = after(1, runningWorld(scenario), green);
  while (world.memory?.rollout?.seats.some(({ deferred }) => deferred)) world = after(1, world, green);
  return settled(world, pausedOnce);
}

test("a paused rollout starts no further green", () => {
  const held = settled(after(2, runningWorld(scenario), green), pausedOnce);
  expect(planFor(held, scenario).status.rollout).toMatchObject({ startedSeats: 1, waitingReason: "Paused" });
});

test("a rollout is paused, resumed and paused again", () => {
  const held = pausedInLastStep();
  expect(stageOf(held)).toBe("Starting");
  expect(planFor(held, scenario).status.rollout).toMatchObject({ stage: "Starting", paused: true, until: undefined });
  const further = after(1, held, resumed);
  expect(stageOf(further)).toBe("Shadowing");
  const again = settled(further, pausedAgain);
  expect(stageOf(again)).toBe("Shadowing");
  const { status } = planFor(settled(again, promoted), scenario);
  expect(status.rollout).toMatchObject({ stage: "Promoted", paused: false, updatedSeats: 4 });
  expect(status.rollout?.until).toBe((status.rollout?.since ?? 0) + four.rollout.rollbackWindow);
});

test("paused time does not count towards a rollout's deadline", () => {
  const held = pausedInLastStep();
  const seen = observe(held, scenario);
  const { deadline } = four.rollout;
  const later = (desired: Desired, memory: PlannerState | undefined, at: number): PlannerState => {
    const reports = seen.reports.map((each) => ({ ...each, observedAt: at }));
    return plan(desired, { ...seen, reports, memory }, at).status.memory;
  };
  const end = now + 3 * deadline;
  const still = later(command("pause", "1"), held.memory, end);
  expect(still.rollout).toMatchObject({ stage: "Starting", heldSince: now });
  const goesOn = later(command("resume", "2"), still, end);
  expect(goesOn.rollout).toMatchObject({ stage: "Shadowing", startedAt: end });
  expect(later(command("resume", "2"), goesOn, end + deadline).rollout).toMatchObject({
    stage: "RollingBack",
    failure: { reason: "DeadlineExceeded" },
  });
});

test("a command for an earlier rollout of the same revision does not apply to the next", () => {
  const waiting = settled(runningWorld(scenario), green);
  expect(stageOf(waiting)).toBe("AwaitingPromotion");
  const back = settled(waiting, rolledBack);
  expect(stageOf(back)).toBe("RolledBack");
  const again = settled(settled(back, former), rolledBack);
  expect(stageOf(again)).toBe("AwaitingPromotion");
  expect(stageOf(settled(again, rolledBackAgain))).toBe("RolledBack");
});
