import { expect, test } from "vitest";
import { approvalOf, type KeyApproval, siteSchema } from "../../../protocol/ledger/state/membership/site.ts";
import { toStatus } from "../api-conversion.ts";
import { planFor } from "../model-checker/operator.ts";
import { findScenario, runningWorld, specOf } from "../model-checker/scenarios.ts";
import { copyWorld, editRegion, now, type Scenario, type World } from "../model-checker/world.ts";
import { observe } from "../model-checker/world-to-snapshot.ts";
import type { Report } from "../observed-state-types.ts";
import { type Plan, plan } from "../plan.ts";
import { conditionIn, scenarioOf, traceFrom, traceOf } from "../testing/model.ts";

/** Plans as if the chain had this record for the site. */
function planWith(world: World, scenario: Scenario, keyApproval: KeyApproval): Plan {
  const spec = scenario.specs[world.spec]!;
  const sites = [{ ...siteSchema.parse({ name: spec.name, regions: [{ name: "r0", weight: 1 }] }), keyApproval }];
  const snapshot = observe(world, scenario);
  const reports = snapshot.reports.map((report): Report => {
    if (report.sets.kind !== "verified") return report;
    const { value } = report.sets;
    return { ...report, sets: { kind: "verified", value: { ...value, current: { ...value.current, sites } } } };
  });
  return plan(spec, { ...snapshot, reports }, now);
}

test("a rollout moves no seat until the keys in the status are approved", () => {
  const scenario = findScenario("blue-green");
  const world = traceOf(scenario).findLast(({ memory }) => memory?.rollout?.stage === "AwaitingPromotion")!;
  const { members } = world.chain!.current;
  const waiting = planWith(world, scenario, approvalOf(members));
  expect(waiting.status.memory.rollout?.stage).toBe("AwaitingPromotion");
  expect(conditionIn(waiting, "Reconciling")?.message).toContain("`swarm governance approve-keys s --sign OWNER_KEY`");
  const { unapproved } = toStatus(waiting.status, observe(world, scenario), "").keyApproval!;
  expect(unapproved.map(({ identity }) => identity)).toEqual(members.map(({ id }) => `${id}-g2`));
  expect(planWith(world, scenario, approvalOf([...members, ...unapproved])).status.memory.rollout?.stage).toBe(
    "Promoting",
  );
});

test("the day's first repair needs nobody, and the second waits for the owner", () => {
  const scenario = scenarioOf(specOf([2, 2, 2, 2], 4));
  const lost = copyWorld(runningWorld(scenario));
  Object.assign(editRegion(lost, 0), { volumes: [], pods: [], processes: [] });
  const rotates = ({ actions }: Plan) =>
    actions.some(({ kind, reason }) => kind === "acquire-lock" && reason === "SuccessorCaughtUp");
  const world = traceFrom(lost, scenario).findLast((each) => rotates(planFor(each, scenario)))!;
  const afterRepair = (hours: number) =>
    planWith(world, scenario, {
      approved: {},
      gainedAt: { [world.chain!.current.members[1]!.peerKey]: now - hours * 3_600_000 },
    });
  expect([rotates(afterRepair(25)), rotates(afterRepair(23))]).toEqual([true, false]);
  expect(conditionIn(afterRepair(23), "Reconciling")).toMatchObject({
    reason: "AwaitingKeyApproval",
    message: expect.stringContaining("would get too much voting power in one day"),
  });
});
