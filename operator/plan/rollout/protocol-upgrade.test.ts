/** The next protocol version: conditions that must hold before the chain is asked for it. */
import { expect, test } from "vitest";
import type { Facts } from "../derived-facts.ts";
import { deriveFacts } from "../derived-facts.ts";
import type { Desired } from "../desired-state.ts";
import { runningWorld, specOf } from "../model-checker/scenarios.ts";
import { now, type Scenario } from "../model-checker/world.ts";
import { observe } from "../model-checker/world-to-snapshot.ts";
import type { RehearsedFork, Report, Snapshot } from "../observed-state-types.ts";
import { planProtocol } from "./protocol-upgrade.ts";

const base = specOf([2, 2, 2, 2], 4);
const scenario: Scenario = { name: "upgrade", specs: [base], nodes: 2, deletes: true, namespaced: false };
const snapshot = observe(runningWorld(scenario), scenario);
const wanted: Desired = { ...base, protocolVersion: 3 };

const reporting = (change: (report: Report, index: number) => Partial<Report>): Snapshot => ({
  ...snapshot,
  reports: snapshot.reports.map((report, i) => ({ ...report, ...change(report, i) })),
});
/** In the first epoch the planner takes the set from the genesis record. */
const inForce = (protocol: NonNullable<Snapshot["genesis"]>["set"]["protocol"], seen = snapshot): Snapshot => ({
  ...seen,
  genesis: seen.genesis && { set: { ...seen.genesis.set, protocol } },
});
const forks = (...each: readonly (readonly Partial<RehearsedFork>[])[]): Snapshot =>
  reporting((_, i) => ({
    shadow: {
      kind: "verified",
      value: {
        height: 1_000,
        blocks: 9,
        payments: 9,
        mismatch: undefined,
        rehearsed: (each[i] ?? []).map((fork) => ({ version: 2, height: 512, root: "aa", failure: "", ...fork })),
      },
    },
  }));

/** The reason and message of the only decision; "" when there is none. */
function decisionOf(seen: Snapshot, desired = wanted, change: (facts: Facts) => Partial<Facts> = () => ({})): string {
  const facts = deriveFacts(desired, seen, now);
  const [decision, ...others] = planProtocol({ ...facts, ...change(facts) });
  expect(others).toEqual([]);
  if (decision?.kind === "claim") return `claims ${decision.claim.id}: ${decision.message}`;
  return decision?.kind === "wait" ? `${decision.reason}: ${decision.message}` : "";
}

test("nothing is asked for that the chain has, and one version comes after the other", () => {
  expect(decisionOf(snapshot, base)).toBe("");
  expect(decisionOf(inForce({ version: 3 }))).toBe("");
  expect(decisionOf(snapshot)).toMatch(
    /^claims 0 activate-protocol 2: All validators that answer know protocol version 2; none of them has tried it/,
  );
  expect(decisionOf(inForce({ version: 1, next: { version: 2, height: 1_400 } }))).toBe(
    "ProtocolScheduled: Protocol version 2 is in force from height 1400 on; the chain is at 64.",
  );
  // The granted version is in force at this height.
  const third = reporting(({ protocolVersions = [] }) => ({ protocolVersions: [...protocolVersions, 3] }));
  expect(decisionOf(inForce({ version: 1, next: { version: 2, height: 64 } }, third))).toMatch(
    /^claims 0 activate-protocol 3/,
  );
});

test("it waits until a quorum has declared the version on the chain", () => {
  const seen = reporting(({ sets }) => {
    if (sets.kind !== "verified") return {};
    const current = { ...sets.value.current, protocol: { version: 1, awaitsDeclarations: true } };
    return { sets: { ...sets, value: { ...sets.value, current } } };
  });
  expect(decisionOf(seen)).toMatch(/^ProtocolUnknown: .* too few validators have announced/);
});

test("the chain picks the height", () => {
  const [claim] = planProtocol(deriveFacts(wanted, snapshot, now));
  const transaction = claim?.kind === "claim" ? claim.claim.transaction : undefined;
  expect(transaction?.body).toEqual({ kind: "activate-protocol", version: 2 });
});

test("it waits for the last gateway of another release, which would refuse its new configuration", () => {
  const gateways = { wanted: 2, ready: 2, revision: base.podRevision, replaced: true, message: "" };
  const waits = "RolloutInProgress: Protocol version 2 waits: not all gateways run this release yet.";
  expect(decisionOf({ ...snapshot, gateways: { ...gateways, replaced: false } })).toBe(waits);
  expect(decisionOf({ ...snapshot, gateways: { ...gateways, revision: "former" } })).toBe(waits);
  expect(decisionOf({ ...snapshot, gateways })).toMatch(/^claims/);
  expect(decisionOf({ ...snapshot, gateways: { ...gateways, wanted: 0, revision: "" } })).toMatch(/^claims/);
});

test("it waits for rollouts, and for the rollback window to close", () => {
  expect(decisionOf(snapshot, { ...wanted, podRevision: "b" })).toBe(
    "RolloutInProgress: Protocol version 2 waits: a rollout is under way.",
  );
  const rollout = (stage: "Shadowing" | "Promoted") => (facts: Facts) =>
    ({ memory: { ...facts.memory, rollout: { stage, since: now } } }) as unknown as Partial<Facts>;
  expect(decisionOf(snapshot, wanted, rollout("Shadowing"))).toMatch(/^RolloutInProgress/);
  expect(decisionOf(snapshot, wanted, rollout("Promoted"))).toMatch(
    /^RollbackWindowOpen: .* a rollback to the blue \(old\) validators is possible until 2027-/,
  );
});

test("every responding member must support the version; absent ones are not waited for", () => {
  const old = reporting((_, i) => (i < 2 ? { protocolVersions: [1] } : {}));
  expect(decisionOf(old)).toBe(
    "ProtocolUnknown: Protocol version 2 waits: s-r0-0, s-r1-0 with 4 voting power do not know it. Roll out a release that does.",
  );
  expect(decisionOf({ ...old, reports: old.reports.slice(2) })).toMatch(/^claims/);
});

test("learners' rehearsal results can block it", () => {
  expect(decisionOf(forks([{}], [{}, { height: 768, root: "cc" }], [{ height: 768, root: "cc" }]))).toMatch(
    /; 3 of them have tried it on real blocks, with equal results\.$/,
  );
  expect(decisionOf(forks([{}], [{ root: "bb" }]))).toMatch(
    /^RehearsalsDiffer: .* s-r0-0-g1 and s-r1-0-g1 computed different results at height 512/,
  );
  expect(decisionOf(forks([{}], [{ root: "", failure: "money was made" }]))).toMatch(
    /^RehearsalsDiffer: .* s-r1-0-g1 failed at block 512 under its rules: money was made\./,
  );
  // Forks of another version do not matter here.
  expect(decisionOf(forks([{}], [{ version: 3, root: "bb" }]))).toMatch(/^claims/);
});
