import { expect, test } from "vitest";
import { testChain } from "../../protocol/ledger/testing/chain.ts";
import { planFor } from "./model-checker/operator.ts";
import { runningWorld, specOf } from "./model-checker/scenarios.ts";
import { copyWorld } from "./model-checker/world.ts";
import { plannerSetOf } from "./set-conversion.ts";
import { scenarioOf } from "./testing/model.ts";

const demotion = { score: 0, reason: "slow" } as const;

test("a proven set shows who is demoted, and no score that has no effect", () => {
  const { state } = testChain().ledger;
  const standings = [
    { id: state.set.members[1]!.id, ...demotion, demoted: true },
    { id: state.set.members[2]!.id, ...demotion, score: 90, demoted: false },
  ];
  const set = { ...state.set, standings };
  const { members } = plannerSetOf({ ...state, set }, "");
  expect(members.map((member) => member.demotion)).toEqual([undefined, demotion, undefined, undefined]);
});

test("a demotion shows in the seat's status, and causes no action", () => {
  const scenario = scenarioOf(specOf([1, 1, 1, 1], 4));
  const world = copyWorld(runningWorld(scenario));
  world.chain!.current = { ...world.chain!.current, epoch: 1 };
  const before = planFor(world, scenario);
  const { current } = world.chain!;
  world.chain!.current = { ...current, members: current.members.with(0, { ...current.members[0]!, demotion }) };
  const { status, actions } = planFor(world, scenario);
  expect(status.seats.flatMap((seat) => seat.demotion ?? [])).toEqual([demotion]);
  expect(actions).toEqual(before.actions);
});
