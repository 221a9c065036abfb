/** `Ready` through whole rollouts of the model, in which every new holder's votes are reported late. */
import { expect, test } from "vitest";
import { recoveryTimeoutMs } from "./disruption/lock.ts";
import { findScenario, specOf } from "./model-checker/scenarios.ts";
import { now, type Scenario, type World } from "./model-checker/world.ts";
import { observe } from "./model-checker/world-to-snapshot.ts";
import type { Condition, Pod, Snapshot } from "./observed-state-types.ts";
import { plan } from "./plan.ts";
import { handoverMs } from "./planned-absence.ts";
import { conditionIn, scenarioOf, traceFrom, traceOf } from "./testing/model.ts";

const blueGreen = findScenario("blue-green");
const upgrade = traceOf(blueGreen);
const rollback = traceFrom(upgrade.findLast(({ memory }) => memory?.rollout?.stage === "Promoting")!, blueGreen, 0);
const spec = { ...specOf([2, 2, 2, 2], 4), allowSettlementPause: true };
const rolling = scenarioOf(spec, { ...spec, podRevision: "b" });

const stamp = { reason: "", message: "", observedGeneration: 1, lastTransitionTime: "2030-01-01T00:00:00Z" };
const was = (status: Condition["status"]): readonly Condition[] => [{ type: "Ready", status, ...stamp }];

/** Every snapshot of a trace. After a handover, no validator has heard the seat's new holder yet. */
function snapshotsOf(worlds: readonly World[], scenario: Scenario) {
  return worlds.map((world, i) => {
    const former = worlds[i - 1]?.chain?.current.members ?? [];
    const moved = world.chain?.current.members.find(({ id, blsKey }) =>
      former.some((each) => each.id === id && each.blsKey !== blsKey),
    );
    const seen = observe(world, scenario);
    const reports = seen.reports.map((each) => ({
      ...each,
      liveMembers: each.liveMembers.filter((id) => id !== moved?.id),
    }));
    const planWith = (change: Partial<Snapshot> = {}, at = now) => {
      const fresh = reports.map((each) => ({ ...each, observedAt: at }));
      return plan(scenario.specs[world.spec]!, { ...seen, reports: fresh, conditions: was("True"), ...change }, at);
    };
    const readyWith = (...given: Parameters<typeof planWith>) => conditionIn(planWith(...given), "Ready");
    return { seen, planWith, readyWith };
  });
}

const changing = (all: ReturnType<typeof snapshotsOf>) =>
  all.filter(({ readyWith }) => readyWith()?.reason === "SeatsChanging");
const withPods = ({ pods }: Snapshot, change: Partial<Pod>, holds: (pod: Pod) => boolean) => ({
  pods: pods.map((pod) => (holds(pod) ? { ...pod, ...change } : pod)),
});

test.each([
  ["a blue-green upgrade", snapshotsOf(upgrade, blueGreen)],
  ["a rollback", snapshotsOf(rollback, blueGreen)],
  ["a rolling update", snapshotsOf(traceOf(rolling), rolling)],
])("Ready stays true through %s, which is in progress meanwhile", (_, all) => {
  expect(all.map(({ readyWith }) => readyWith()).filter((ready) => ready?.status !== "True")).toEqual([]);
  expect(new Set(changing(all).map(({ readyWith }) => readyWith()?.message)).size).toBe(4);
  for (const { planWith, readyWith } of changing(all)) {
    expect(conditionIn(planWith(), "Reconciling")?.status).toBe("True");
    expect(readyWith({ conditions: was("False") })).toMatchObject({ status: "False", reason: "SeatsMissing" });
  }
});

test("a new holder whose report or readiness is late is not missing", () => {
  const all = changing([...snapshotsOf(upgrade, blueGreen), ...snapshotsOf(rollback, blueGreen)]);
  const handovers = all.filter(({ seen }) => seen.lock);
  expect(handovers.length).toBeGreaterThanOrEqual(4);
  for (const { seen, readyWith } of handovers) {
    const holder = seen.lock?.identities[0];
    const reports = seen.reports.filter(({ identity }) => identity !== holder);
    expect(reports).toHaveLength(seen.reports.length - 1);
    const unready = withPods(seen, { ready: false }, ({ name }) => name === holder);
    for (const change of [{ reports }, unready, { reports, ...unready }])
      expect(readyWith(change)?.status).toBe("True");
  }
});

test("a new holder that stays unheard, or whose process ends, is missing", () => {
  const { seen, planWith, readyWith } = changing(snapshotsOf(upgrade, blueGreen))[0]!;
  const { memory } = planWith().status;
  expect(readyWith({ memory }, now + handoverMs - 1_000)?.status).toBe("True");
  expect(readyWith({ memory }, now + handoverMs)?.reason).toBe("SeatsMissing");
  const isNew = ({ name }: Pod) => name === seen.lock?.identities[0];
  expect(readyWith(withPods(seen, { state: "ended", ready: false }, isNew))?.reason).toBe("SeatsMissing");
});

test("a restarted validator that crashes, cannot start, or takes too long is missing", () => {
  const { seen, readyWith } = changing(snapshotsOf(traceOf(rolling), rolling)).find(({ seen: { pods, lock } }) =>
    pods.some(({ name, uid }) => lock?.identities.includes(name) && uid !== lock.podUid),
  )!;
  const isNew = ({ name }: Pod) => name === seen.lock?.identities[0];
  const crashed = { lastEnd: { exitCode: 70, reason: "Error" } };
  const unpulled = { progress: { state: "Failed", reason: "ImagePullBackOff", message: "" } } as const;
  for (const change of [crashed, unpulled]) expect(readyWith(withPods(seen, change, isNew))?.status).toBe("False");
  expect(readyWith({}, now + recoveryTimeoutMs)?.status).toBe("False");
});

test("a restart is not over while so few hear the seat that the next restart would put its votes in doubt", () => {
  const releases = ({ actions }: ReturnType<typeof plan>) => actions.some(({ kind }) => kind === "release-lock");
  const { seen, planWith } = snapshotsOf(traceOf(rolling), rolling).find(({ planWith }) => releases(planWith()))!;
  const { seats, identities } = seen.lock!;
  const late = seen.reports.findLast(({ identity }) => !identities.includes(identity))!;
  const deaf = { ...late, liveMembers: late.liveMembers.filter((id) => !seats.includes(id)) };
  const planAt = (at: number) =>
    planWith({ reports: seen.reports.map((each) => ({ ...(each === late ? deaf : each), observedAt: at })) }, at);
  expect(releases(planAt(now))).toBe(false);
  expect(JSON.stringify(planAt(now).decisions)).toContain(`${late.identity.replace(/-g1$/, "")} does not hear it yet`);
  expect(conditionIn(planAt(now), "Ready")?.reason).toBe("AllSeatsVoting");
  expect(releases(planAt(now + recoveryTimeoutMs)), "one deaf validator cannot hold it for ever").toBe(true);
});
