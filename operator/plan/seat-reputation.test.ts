import { expect, test } from "vitest";
import { testChain } from "../../protocol/ledger/testing/chain.ts";
import { planFor } from "./model-checker/operator.ts";
import { runningWorld, specOf } from "./model-checker/scenarios.ts";
import { copyWorld } from "./model-checker/world.ts";
import { plannerSetOf } from "./set-conversion.ts";
import { scenarioOf } from "./testing/model.ts";

const reputation = { score: 0, reason: "slow", demoted: true } as const;

test("a proven set gives each member its reputation", () => {
  const { state } = testChain().ledger;
  const set = { ...state.set, standings: [{ id: state.set.members[1]!.id, ...reputation }] };
  const { members } = plannerSetOf({ ...state, set }, "");
  expect(members.map((member) => member.reputation)).toEqual([undefined, reputation, undefined, undefined]);
});

test("a demotion shows in the seat's status, and causes no action", () => {
  const scenario = scenarioOf(specOf([1, 1, 1, 1], 4));
  const world = copyWorld(runningWorld(scenario));
  world.chain!.current = { ...world.chain!.current, epoch: 1 };
  const before = planFor(world, scenario);
  const { current } = world.chain!;
  world.chain!.current = { ...current, members: current.members.with(0, { ...current.members[0]!, reputation }) };
  const { status, actions } = planFor(world, scenario);
  expect(status.seats.flatMap((seat) => seat.reputation ?? [])).toEqual([reputation]);
  expect(actions).toEqual(before.actions);
});
