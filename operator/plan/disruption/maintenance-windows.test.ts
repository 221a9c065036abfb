/** New revisions wait for a maintenance window; restarts that a person asks for do not. */
import { describe, expect, test } from "vitest";
import type { Desired } from "../desired-state.ts";
import { findScenario, runningWorld, specOf } from "../model-checker/scenarios.ts";
import { now } from "../model-checker/world.ts";
import { observe } from "../model-checker/world-to-snapshot.ts";
import { plan } from "../plan.ts";
import { conditionIn } from "../testing/model.ts";
import { describeWindowWait } from "./maintenance-windows.ts";

const four = specOf([2, 2, 2, 2], 4);
const hour = 3_600_000;
/** Saturdays from 22:00, for four hours. */
const maintenanceWindows = [{ schedule: "0 22 * * 6", duration: 4 * hour }];
const windowed = { ...four, maintenanceWindows };

test.each([
  ["2026-12-19T21:59:59Z", "opens at 2026-12-19T22:00:00Z"],
  ["2026-12-19T22:00:00Z", undefined],
  ["2026-12-20T01:59:59Z", undefined],
  ["2026-12-20T02:00:00Z", "opens at 2026-12-26T22:00:00Z"],
])("at %s: %s", (at, words) => {
  const found = describeWindowWait(windowed, Date.parse(at));
  expect(found).toEqual(words === undefined ? undefined : expect.stringContaining(words));
});

test("a window that never opens is reported, and without windows nothing waits", () => {
  const never = { ...four, maintenanceWindows: [{ schedule: "0 0 30 2 *", duration: hour }] };
  expect(describeWindowWait(never, now)).toContain("No maintenance window ever opens");
  expect(describeWindowWait(four, now)).toBeUndefined();
});

describe("a new revision", () => {
  const base = findScenario("rollout");
  const world = runningWorld(base);
  /** The model's clock stands on a Friday. */
  const planned = (change: Partial<Desired>) =>
    plan({ ...windowed, podRevision: "b", ...change }, observe(world, base), now);
  const healthOf = (change: Partial<Desired>) => conditionIn(planned(change), "RolloutHealthy");

  test("waits, and the rollout stays healthy", () => {
    expect(planned({}).actions).toEqual([]);
    expect(healthOf({})).toMatchObject({ status: "True", reason: "MaintenanceWindow" });
    expect(planned({}).status.rollout).toMatchObject({
      waitingReason: "MaintenanceWindow",
      waitingFor: expect.stringContaining("window that opens at"),
    });
  });

  test("does not wait when a person asks for a restart", () => {
    expect(planned({ restart: "now" }).actions.map(({ kind }) => kind)).toEqual(["acquire-lock"]);
  });
});
