import { expect, test } from "vitest";
import { deriveFacts } from "../derived-facts.ts";
import { runningWorld, specOf } from "../model-checker/scenarios.ts";
import { now, type Scenario } from "../model-checker/world.ts";
import { observe } from "../model-checker/world-to-snapshot.ts";
import type { DisruptionLock, TransactionOutcome } from "../observed-state-types.ts";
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
