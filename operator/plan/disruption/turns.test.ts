import { expect, test } from "vitest";
import { banksOf, runningWorld, specOf } from "../model-checker/scenarios.ts";
import { type ModelSpec, now, type World } from "../model-checker/world.ts";
import { observe } from "../model-checker/world-to-snapshot.ts";
import { plan } from "../plan.ts";
import { conditionIn, scenarioOf, withoutProcess } from "../testing/model.ts";
import { scheduleOf } from "./turns.ts";

const spec = specOf([2], 1, { members: banksOf(3), takesTurns: true });
const scenario = scenarioOf(spec);
const running = runningWorld(scenario);
/** The site is the last of four. */
const turnAt = now + 90_000;

interface Change {
  readonly world?: World;
  readonly spec?: Partial<ModelSpec>;
  readonly clockErrorMs?: number;
}

function planAt(time: number, { world = running, clockErrorMs = 0, ...change }: Change = {}) {
  const seen = observe(world, scenario);
  const reports = seen.reports.map((each) => ({ ...each, observedAt: time, blockTime: time - clockErrorMs }));
  const planned = plan({ ...spec, ...change.spec }, { ...seen, reports, budgets: [] }, time);
  const { minAvailable } = planned.actions.find((action) => action.kind === "ensure-budget") ?? {};
  const locks = planned.actions.some(({ kind }) => kind === "acquire-lock");
  return { ...planned, minAvailable, locks, reason: conditionIn(planned, "EvictionAllowed")?.reason };
}

test("the budget is open only at the beginning of the site's turn, and the operator wakes for both edges", () => {
  expect(planAt(turnAt - 300)).toMatchObject({ minAvailable: 1, reason: "AwaitingTurn", requeueAfterMs: 300 });
  expect(planAt(turnAt + 10_600)).toMatchObject({ minAvailable: 0, requeueAfterMs: 400 });
  expect(planAt(turnAt + 11_000)).toMatchObject({ minAvailable: 1, status: { turn: { nextAt: turnAt + 120_000 } } });
  expect(planAt(turnAt + 11_000, { spec: { paused: true } }).minAvailable).toBe(1);
  expect(conditionIn(planAt(turnAt), "Reconciling")?.status).toBe("False");
});

test("only the plans of an open turn have a deadline", () => {
  expect([turnAt - 1, turnAt].map((time) => planAt(time).status.turn?.deadline)).toEqual([undefined, turnAt + 14_000]);
});

test("a restart waits for the turn", () => {
  const locksAt = (time: number) => planAt(time, { spec: { podRevision: "b" } }).locks;
  expect([turnAt - 1, turnAt].map(locksAt)).toEqual([false, true]);
  const waiting = planAt(turnAt - 1, { spec: { podRevision: "b" } });
  expect(waiting.status.rollout?.waitingReason).toBe("AwaitingTurn");
  expect(conditionIn(waiting, "RolloutHealthy")?.status).toBe("True");
});

test.each([-5_000, 5_000])("a clock that is off by %i ms keeps the turn closed", (clockErrorMs) => {
  expect(planAt(turnAt, { clockErrorMs })).toMatchObject({ minAvailable: 1, reason: "ClockUnconfirmed" });
});

test("a turn that a change of sites brought forward is not used", () => {
  const world = { ...running, memory: { ...running.memory!, turnAt: turnAt + 30_000 } };
  expect(planAt(turnAt + 1_000, { world }).minAvailable).toBe(1);
});

test("a turn is skipped if it would rely on a seat that returned less than ten seconds before", () => {
  const budgetAfterReturn = (at: number) => {
    const absent = planAt(at, { world: { ...running, silent: ["bank-2"] } });
    const back = planAt(at + 1, { world: { ...running, memory: absent.status.memory } });
    return planAt(turnAt, { world: { ...running, memory: back.status.memory } }).minAvailable;
  };
  expect([turnAt - 11_000, turnAt - 5_000].map(budgetAfterReturn)).toEqual([0, 1]);
});

test("an absent site is named as the obstacle, in the turn and outside it", () => {
  for (const time of [now, turnAt]) {
    const planned = planAt(time, { world: { ...running, silent: ["bank-2"] } });
    expect(planned.minAvailable).toBe(1);
    expect(conditionIn(planned, "EvictionAllowed")?.message).toContain("bank-2 does not vote");
  }
});

test("a site's only pod may be evicted or restarted outside the turn if it is broken", () => {
  const world = withoutProcess(running, "s-r0-0-g1", { healthy: false });
  expect(planAt(now, { world, spec: { podRevision: "b" } })).toMatchObject({ minAvailable: 0, locks: true });
});

test("up to 150 equal sites each have a turn in any six, fit into F together, and each comes first", () => {
  for (let count = 4; count <= 150; count++) {
    const fault = Math.floor((count - 1) / 3);
    const sitesOf = scheduleOf(new Map(Array.from({ length: count }, (_, i) => [`s${i}`, 1])), fault);
    const turns = Array.from({ length: 2 * count }, (_, i) => sitesOf(60_000_000 + i));
    expect(new Set(turns.slice(0, 6).flat()).size, `${count} sites`).toBe(count);
    expect(new Set(turns.map(([first]) => first)).size).toBe(count);
    expect(turns[0]?.length).toBeLessThanOrEqual(fault);
  }
});
