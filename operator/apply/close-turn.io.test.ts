import { afterAll, expect, test } from "vitest";
import { podDisruptionBudgets, validatorSwarms } from "../kube/kinds.ts";
import { idOf } from "../kube/object-types-and-accessors.ts";
import { createManualTime } from "../kube/testing/manual-clock.ts";
import { budgetObject, readBudget } from "../objects/disruption-budget.ts";
import { closeTurn, createTurnWatchdog } from "./close-turn.ts";
import { createSwarmFixture } from "./testing/swarm-fixture.ts";

const { fixture, swarm, writer, objects, all } = await createSwarmFixture("quickstart", podDisruptionBudgets);
afterAll(() => fixture[Symbol.asyncDispose]());

const site = { ...swarm, status: { replicas: 3, turn: {} } };
const get: typeof objects.get = (kind, id) => (kind === validatorSwarms ? site : objects.get(kind, id));
const run = { id: idOf(swarm), writer, objects: { ...objects, get }, signal: fixture.stop.signal };
const minAvailable = () => readBudget(all()[0]!).minAvailable;

async function open(held: readonly string[] = []): Promise<void> {
  const budget = budgetObject(swarm, { budget: "quickstart", version: "", held, minAvailable: 0 });
  await writer.apply(podDisruptionBudgets, budget, { force: true });
  expect(minAvailable()).toBe(0);
}

test("a site's budget is closed for all seats that it selects, and a single cluster's stays open", async () => {
  await open(["quickstart-eu-west-0"]);
  await closeTurn(run, { ...swarm, status: { replicas: 3 } });
  expect(minAvailable()).toBe(0);
  await closeTurn(run, site);
  expect(minAvailable()).toBe(2);
});

test("the budget closes at the turn's deadline without a reconcile, but only by the leader", async () => {
  const time = createManualTime();
  const clock = time.clock();
  const watch = createTurnWatchdog(clock);
  const turn = { deadline: clock.wall() + 13_000 };
  await open();
  await watch({ ...run, signal: AbortSignal.abort() }, turn);
  expect(minAvailable()).toBe(0);
  const closed = [watch(run, turn), watch(run, turn), watch(run, {})];
  expect(clock.waiting()).toEqual([13_000]);
  time.advance(13_000);
  await Promise.all(closed);
  expect(minAvailable()).toBe(3);
});

test("a budget that needs no ready pod lets an unready one be evicted", async () => {
  await open();
  expect(all()).toMatchObject([{ spec: { unhealthyPodEvictionPolicy: "AlwaysAllow" } }]);
});
