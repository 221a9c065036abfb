import { expect, test } from "vitest";
import type { Desired } from "./desired-state.ts";
import { runningWorld, specOf } from "./model-checker/scenarios.ts";
import { copyWorld, now } from "./model-checker/world.ts";
import { observe } from "./model-checker/world-to-snapshot.ts";
import { plan } from "./plan.ts";
import { scenarioOf } from "./testing/model.ts";

const roles = { primary: "r0", secondary: "r1" };

/** Plans for a running chain that has these roles. */
function planned(spec: Desired, onChain?: Desired["roles"]) {
  const scenario = scenarioOf(spec);
  const world = copyWorld(runningWorld(scenario));
  const set = { ...world.chain!.current, roles: onChain };
  const chain = { ...world.chain!, genesis: set, current: set };
  const { actions, status } = plan(spec, observe({ ...world, chain }, scenario), now);
  const asked = actions.flatMap((action) => (action.kind === "acquire-lock" ? [action.claim.transaction?.body] : []));
  return { asked, status: status.roles };
}

test("the operator asks for the spec's roles where the chain has others", () => {
  const spec = specOf([2, 2, 2, 2], 4);
  expect(planned({ ...spec, roles }).asked).toMatchObject([{ kind: "set-members", roles }]);
  expect(planned({ ...spec, roles }, roles).asked).toEqual([]);
  expect(planned(spec, roles).asked).toMatchObject([{ kind: "set-members", roles: null }]);
  expect(planned(spec)).toEqual({ asked: [], status: undefined });
});

test.each([
  ["Crash", 3, "Survives the loss of any one region, but no validator that lies"],
  ["Byzantine", 3, "Stops if it loses r0 or r1 or r2. To survive any one, the Byzantine model needs four regions"],
  ["Byzantine", 4, "Survives the loss of any one region."],
] as const)("the status says what the %s model survives with %i regions", (faultModel, regions, sentence) => {
  const spec = specOf(Array(regions).fill(1), regions, { faultModel, roles, surviveRegionLoss: false });
  expect(planned(spec, roles).status).toEqual({ ...roles, regionLoss: expect.stringContaining(sentence) });
});
