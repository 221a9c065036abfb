/** A running chain keeps the residency zones that it began with, whatever a spec names later. */
import { expect, test } from "vitest";
import { runningWorld, specOf } from "./model-checker/scenarios.ts";
import { now } from "./model-checker/world.ts";
import { observe } from "./model-checker/world-to-snapshot.ts";
import { plan } from "./plan.ts";

/** Four regions, the first two in a residency zone. */
const inZone = (zone: string, weights = [2, 2, 2, 2]) => {
  const spec = specOf(weights, 4);
  return { ...spec, regions: spec.regions.map((region, i) => ({ ...region, zones: i < 2 ? [zone] : [] })) };
};
const scenario = { name: "zones", specs: [inZone("EU")], nodes: 2, deletes: true, namespaced: false };
const snapshot = observe(runningWorld(scenario), scenario);

/** Plans for a chain with these zones; undefined when only its checkpoint has them. */
function planned(spec: ReturnType<typeof inZone>, zones: readonly string[] | undefined) {
  const genesis = snapshot.genesis && { ...snapshot.genesis, zones };
  const { actions, status } = plan(spec, { ...snapshot, genesis }, now);
  const asked = actions.flatMap((action) => (action.kind === "acquire-lock" ? [action.claim.transaction?.body] : []));
  return { asked, placed: status.conditions.find(({ type }) => type === "PlacementSatisfied") };
}

test("a zone that the chain does not have is named in a condition, and no seat leaves its zones for it", () => {
  const { asked, placed } = planned(inZone("EUU"), ["EU"]);
  expect(asked).toEqual([]);
  expect(placed).toMatchObject({ status: "False", reason: "ZoneUnknown" });
  expect(placed?.message).toContain("no residency zone EUU, only those that it began with: EU.");
  expect(planned(inZone("EU"), ["EU"]).placed?.status).toBe("True");
});

test("it blocks no other change", () => {
  const [body] = planned(inZone("EUU", [1, 2, 2, 2]), ["EU"]).asked;
  const members = body?.kind === "set-members" ? body.members : [];
  expect(members.map(({ power, zones }) => [power, zones])).toEqual([
    [1, ["EU"]],
    [2, ["EU"]],
    [2, []],
    [2, []],
  ]);
});

test("a restored chain is asked, because only it knows its zones", () => {
  expect(planned(inZone("CH"), undefined).asked).toMatchObject([{ kind: "set-members" }]);
});

test("ZonesAvailable is False for a zone that lacks a third of its power, and Unknown without reports", () => {
  const conditionWith = (change: Partial<typeof snapshot>) =>
    plan(inZone("EU"), { ...snapshot, ...change }, now).status.conditions.find(({ type }) => type === "ZonesAvailable");
  const stopped = (at: number) => ({ pods: snapshot.pods.toSpliced(at, 1) });
  expect(conditionWith(stopped(3))?.status).toBe("True");
  expect(conditionWith(stopped(0))).toMatchObject({ status: "False", reason: "ZoneCannotSign" });
  expect(conditionWith(stopped(0))?.message).toContain("EU (2 of 4 voting power online)");
  expect(conditionWith({ reports: [] })?.status).toBe("Unknown");
});
