import { expect, test } from "vitest";
import { deriveFacts } from "../derived-facts.ts";
import { faultEvents } from "../model-checker/events.ts";
import { performPrefix, planFor } from "../model-checker/operator.ts";
import { runningWorld, specOf } from "../model-checker/scenarios.ts";
import { now, type Scenario } from "../model-checker/world.ts";
import { observe } from "../model-checker/world-to-snapshot.ts";
import type { DisruptionLock, TransactionOutcome } from "../observed-state-types.ts";
import { runRounds, scenarioOf, traceOf } from "../testing/model.ts";
import { planLock } from "./lock.ts";

test("a transaction that outlives its epoch keeps the lock, and is resubmitted", () => {
  const spec = specOf([2, 2, 2, 2], 4);
  const scenario: Scenario = { name: "lock", specs: [spec], nodes: 2, deletes: true, namespaced: false };
  const snapshot = observe(runningWorld(scenario), scenario);
  const id = "0 set-parameters";
  const lock: DisruptionLock = {
    ...{ id, purpose: "parameters", seats: [], identities: [], power: 0, podUid: "", version: "1" },
    transaction: { id, epoch: 0, body: { kind: "set-parameters", parameters: {} } },
    acquiredAt: now - 5_000,
    submittedAt: now - 5_000,
  };
  const actionsInNextEpoch = (value: readonly TransactionOutcome[]) => {
    const reports = snapshot.reports.map((report) => ({ ...report, outcomes: { kind: "verified", value } as const }));
    const facts = deriveFacts(spec, { ...snapshot, lock, reports }, now);
    return planLock({ ...facts, chain: { ...facts.chain!, epoch: 1 } }, []).actions.map(({ kind }) => kind);
  };
  expect(actionsInNextEpoch([{ id, outcome: "pending", reason: "" }])).toEqual(["submit-governance"]);
  expect(actionsInNextEpoch([])).toEqual(["release-lock"]);
});

const five = specOf([2, 2, 2, 2], 5);

test.each([
  ["scale-down", { ...five, replicas: 4 }],
  ["restart", { ...five, podRevision: "next" }],
])("the lock of a %s does not hold up the repair of an identity that is lost for good", (_, next) => {
  const scenario = scenarioOf(five, next);
  const locked = traceOf(scenario).filter(({ lock }) => lock?.identities.includes("s-r0-0-g1"));
  const isLoss = /s-r0-0-g1 (is lost|says that it is retired)/;
  const losses = locked.flatMap(faultEvents).filter(({ label }) => isLoss.test(label));
  expect(losses.length).toBeGreaterThan(0);
  for (const loss of losses) {
    // No time passes in these rounds, so the lock cannot time out.
    const keys = runRounds(40, loss.next, scenario).chain?.current.members.map(({ blsKey }) => blsKey);
    expect(keys, loss.label).toContain("key s-r0-0-g2");
  }
});

test("a faulty release that is first tried on a retired identity reaches no seat that votes", () => {
  const seven = specOf([1, 1, 1, 1, 1, 1, 1], 7);
  const scenario: Scenario = { ...scenarioOf(seven, { ...seven, podRevision: "b" }), releases: { b: "crashes" } };
  const retirement = faultEvents(runningWorld(scenario)).find(({ label }) => label.endsWith("retired"))!;
  let world = { ...retirement.next, spec: 1 };
  // The cluster makes no progress, so the old pod is still terminating.
  for (let pass = 0; pass < 10; pass++) {
    const planned = planFor(world, scenario);
    world = performPrefix(world, planned, planned.actions.length, scenario, true).next;
  }
  const pods = runRounds(40, world, scenario).regions.flatMap((region) => region.pods);
  const updated = pods.filter(({ revision }) => revision === "b");
  expect(updated.map(({ name }) => name).toSorted()).toEqual(["s-r0-0-g1", "s-r0-0-g2"]);
});
