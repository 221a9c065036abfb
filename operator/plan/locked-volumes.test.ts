/** A missing wrapping key costs no identity its volume or its seat, however long it lasts. */
import { describe, expect, test } from "vitest";
import { exitCodes } from "../../validator/config.ts";
import type { Desired } from "./desired-state.ts";
import { lockedExitCode } from "./locked-volumes.ts";
import { runningWorld, specOf } from "./model-checker/scenarios.ts";
import { now, type Scenario, type World } from "./model-checker/world.ts";
import { observe } from "./model-checker/world-to-snapshot.ts";
import type { Snapshot } from "./observed-state-types.ts";
import { type Plan, plan } from "./plan.ts";
import { afterSpecChange, scenarioOf, traceOf } from "./testing/model.ts";

const four = specOf([2, 2, 2, 2], 4);
const blueGreen = (podRevision: string): Desired => ({
  ...four,
  podRevision,
  rollout: { ...four.rollout, strategy: "BlueGreen" },
});
const rollout = scenarioOf(blueGreen("a"), blueGreen("b"));
const trace = traceOf(rollout);
const inStage = (stage: string) =>
  trace.findLast((world) => world.memory?.rollout?.stage === stage && !observe(world, rollout).lock)!;

const dayMs = 86_400_000;

/** The snapshot in which these identities' processes end again and again with this code, and no peer hears them. */
function withCrashLoops(seen: Snapshot, names: readonly string[], exitCode: number): Snapshot {
  const end = { ready: false, restarts: 99, lastEnd: { exitCode, reason: "Error" } };
  const endsLocked = exitCode === lockedExitCode;
  const down = seen.reports.filter(({ identity }) => names.includes(identity));
  const silent = seen.pods.filter(({ name }) => down.some((each) => each.identity === name && each.voting));
  return {
    ...seen,
    pods: seen.pods.map((pod) => (names.includes(pod.name) ? { ...pod, ...end, endsLocked } : pod)),
    reports: seen.reports
      .filter((report) => !down.includes(report))
      .map((report) => ({
        ...report,
        liveMembers: report.liveMembers.filter((id) => silent.every(({ seat }) => seat !== id)),
      })),
  };
}

/** Plans with the planner's own memory, a second, a minute, a day and a year after `now`. */
function plansOverAYear(desired: Desired, first: Snapshot): readonly Plan[] {
  let { memory } = first;
  return [0, 1_000, 60_000, dayMs, 365 * dayMs, 365 * dayMs + 1_000].map((later) => {
    const reports = first.reports.map((report) => ({ ...report, observedAt: now + later }));
    const planned = plan(desired, { ...first, memory, reports }, now + later);
    memory = planned.status.memory;
    return planned;
  });
}

const replacements = ["create-volume", "delete-volume", "submit-governance"];
const replaces = ({ actions }: Plan) =>
  actions.some((each) => replacements.includes(each.kind) || (each.kind === "acquire-lock" && each.claim.transaction));

test("the planner knows the validator's exit code", () => {
  expect(lockedExitCode).toBe(exitCodes.locked.code);
});

const steady = scenarioOf(four);
const rolling = scenarioOf(four, { ...four, podRevision: "other" });
const situations: readonly (readonly [string, Scenario, World])[] = [
  ["at rest", steady, runningWorld(steady)],
  ["in a rolling update", rolling, afterSpecChange(rolling)],
  ["before a blue-green rollout", rollout, afterSpecChange(rollout)],
  ...["Starting", "Shadowing", "Promoting", "Promoted"].map((stage) => [stage, rollout, inStage(stage)] as const),
];

describe.each(situations)("%s", (_, scenario, world) => {
  const seen = observe(world, scenario);
  const all = seen.pods.map(({ name }) => name);

  test("nothing is replaced, whichever identity is locked, or if all are", () => {
    for (const names of [all, ...all.map((name) => [name])])
      for (const planned of plansOverAYear(scenario.specs.at(-1)!, withCrashLoops(seen, names, lockedExitCode))) {
        const { memory } = planned.status;
        expect(replaces(planned), names.join()).toBe(false);
        expect(memory.lost).toEqual([]);
        expect(memory.rollout?.stage).toBe(seen.memory?.rollout?.stage);
        expect(JSON.stringify(planned.status.conditions)).not.toContain("restoreFrom");
      }
  });
});

test("a locked blue does not keep a rollout from going back when a green crashes", () => {
  const locked = withCrashLoops(observe(inStage("Shadowing"), rollout), ["s-r1-0-g1"], lockedExitCode);
  const [planned] = plansOverAYear(blueGreen("b"), withCrashLoops(locked, ["s-r0-0-g2"], exitCodes.crashed.code));
  expect(planned?.status.memory.rollout?.stage).toBe("RollingBack");
});

describe("a locked green", () => {
  const seen = observe(inStage("Shadowing"), rollout);
  const green = ["s-r0-0-g2"];
  const locked = withCrashLoops(seen, green, lockedExitCode);
  const lastStatus = (desired: Desired, snapshot: Snapshot) => plansOverAYear(desired, snapshot).at(-1)!.status;

  test("holds the rollout, which any other crash loop takes back", () => {
    expect(lastStatus(blueGreen("b"), locked).rollout).toMatchObject({ waitingReason: "VolumeLocked" });
    const [crashed] = plansOverAYear(blueGreen("b"), withCrashLoops(seen, green, exitCodes.crashed.code));
    expect(crashed?.status.memory.rollout?.stage).toBe("RollingBack");
  });

  test("lets it go on once the key is back, although the deadline has passed", () => {
    const { memory } = lastStatus(blueGreen("b"), locked);
    const later = now + 366 * dayMs;
    const reports = seen.reports.map((report) => ({ ...report, observedAt: later }));
    const { status } = plan(blueGreen("b"), { ...locked, memory, reports }, later);
    expect(status.memory.rollout).toMatchObject({ failure: undefined, idleSince: undefined });
  });

  test("does not keep a person from going back", () => {
    const [reverted] = plansOverAYear(blueGreen("a"), locked);
    expect(reverted?.status.memory.rollout?.stage).toBe("RollingBack");
  });
});
