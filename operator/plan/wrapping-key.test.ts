/** While a validator could not start again, the first plan that sees it lets none be stopped. */
import { describe, expect, test } from "vitest";
import type { Desired } from "./desired-state.ts";
import { planFor } from "./model-checker/operator.ts";
import { banksOf, runningWorld, specOf } from "./model-checker/scenarios.ts";
import { now } from "./model-checker/world.ts";
import { observe } from "./model-checker/world-to-snapshot.ts";
import type { Snapshot } from "./observed-state-types.ts";
import { type Plan, plan } from "./plan.ts";
import { afterSpecChange, conditionIn, runRounds, scenarioOf, traceOf, withoutProcess } from "./testing/model.ts";

const seven = specOf([7], 7, { surviveRegionLoss: false });
const steady = scenarioOf(seven);
const running = runningWorld(steady);
const seen = observe(running, steady);

const budgetsIn = ({ actions }: Plan) =>
  actions.flatMap((each) => (each.kind === "ensure-budget" ? [each.minAvailable] : []));
const kindsIn = ({ actions }: Plan) => actions.map(({ kind }) => kind);

const missing = (snapshot: Snapshot): Snapshot => ({ ...snapshot, wrappingKey: { kind: "missing", message: "" } });
const unread = (snapshot: Snapshot): Snapshot => ({ ...snapshot, wrappingKey: { kind: "unknown", message: "" } });
const overwritten = (snapshot: Snapshot): Snapshot => ({
  ...snapshot,
  reports: snapshot.reports.map((report) => ({ ...report, wrappingKeyId: "former" })),
});

describe.each([
  ["WrappingKeyMissing", missing],
  ["WrappingKeyWrong", overwritten],
  ["SecretNotRead", unread],
])("%s", (reason, withoutKey) => {
  test("closes evictions, and both conditions say why", () => {
    expect(seen.budgets).toMatchObject([{ minAvailable: 5 }]);
    const planned = plan(seven, withoutKey(seen), now);
    expect(budgetsIn(planned)).toEqual([7]);
    expect(conditionIn(planned, "EvictionAllowed")).toMatchObject({ status: "False", reason });
    expect(conditionIn(planned, "WrappingKeyAvailable")).toMatchObject({ reason });
  });

  test.each<[string, Desired]>([
    ["a rolling update", { ...seven, podRevision: "b" }],
    ["a requested restart", { ...seven, restart: "once" }],
  ])("holds %s, also when it has the lock already", (_, changed) => {
    const scenario = scenarioOf(seven, changed);
    const before = observe(afterSpecChange(scenario), scenario);
    expect(kindsIn(plan(changed, before, now))).toContain("acquire-lock");
    expect(kindsIn(plan(changed, withoutKey(before), now))).toEqual(["ensure-budget"]);
    const locked = observe(runRounds(1, afterSpecChange(scenario), scenario), scenario);
    expect(kindsIn(plan(changed, locked, now))).toContain("delete-pod");
    expect(kindsIn(plan(changed, withoutKey(locked), now))).toEqual(["ensure-budget", "release-lock"]);
  });

  test("keeps a blue-green rollout from beginning", () => {
    const changed: Desired = { ...seven, podRevision: "b", rollout: { ...seven.rollout, strategy: "BlueGreen" } };
    expect(plan(changed, seen, now).status.memory.rollout).toBeDefined();
    expect(plan(changed, withoutKey(seen), now).status.memory.rollout).toBeUndefined();
  });
});

test("the key is looked for every ten seconds, and evictions open when it is back", () => {
  const { keyMissing: _, ...restored } = runRounds(2, { ...running, keyMissing: true }, steady);
  expect(planFor({ ...restored, keyMissing: true }, steady)).toMatchObject({ actions: [], requeueAfterMs: 10_000 });
  expect(budgetsIn(planFor(restored, steady))).toEqual([5]);
});

test("a locked volume closes evictions for all but its own pod, although the Secret looks right", () => {
  const planned = planFor(withoutProcess(running, "s-r0-0-g1", { healthy: false, locked: true }), steady);
  expect(budgetsIn(planned)).toEqual([6]);
  expect(conditionIn(planned, "EvictionAllowed")).toMatchObject({ status: "False", reason: "VolumeLocked" });
});

test("a locked pod whose identity is given up closes nothing", () => {
  const locked = observe(withoutProcess(running, "s-r0-0-g1", { healthy: false, locked: true }), steady);
  expect(budgetsIn(plan({ ...seven, replaced: ["s-r0-0-g1"] }, locked, now))).toEqual([]);
});

test("evictions close without reports too, for the seats that came after the genesis as well", () => {
  const grown = scenarioOf(specOf([2, 2, 2, 2], 4), specOf([2, 2, 2, 2], 8));
  const blind = { ...observe(traceOf(grown).at(-1)!, grown), reports: [] };
  expect(budgetsIn(plan(grown.specs[1]!, blind, now))).toEqual([]);
  expect(budgetsIn(plan(grown.specs[1]!, missing(blind), now))).toEqual([8]);
});

test("a site's turn does not open them", () => {
  const site = specOf([2], 1, { members: banksOf(3) });
  const scenario = scenarioOf(site);
  const open = observe(runningWorld(scenario), scenario);
  expect(open.budgets).toMatchObject([{ minAvailable: 0 }]);
  expect(budgetsIn(plan(site, missing(open), now))).toEqual([1]);
});

test("a learner that works is not restarted either", () => {
  const eight = specOf([8], 8, { surviveRegionLoss: false });
  const grown = scenarioOf({ ...eight, replicas: 7 }, eight);
  const learns = ({ reports, lock }: Snapshot) => !lock && reports.some(({ role }) => role === "learner");
  const before = traceOf(grown)
    .map((world) => observe(world, grown))
    .find(learns)!;
  const restarted = { ...eight, restart: "once" };
  expect(kindsIn(plan(restarted, before, now))).toContain("delete-pod");
  expect(kindsIn(plan(restarted, missing(before), now))).not.toContain("delete-pod");
});
