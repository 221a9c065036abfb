import { expect, test } from "vitest";
import { runningWorld, specOf } from "../model-checker/scenarios.ts";
import { votingPower } from "../model-checker/voting.ts";
import { now } from "../model-checker/world.ts";
import { observe } from "../model-checker/world-to-snapshot.ts";
import { plan } from "../plan.ts";
import { scenarioOf, traceFrom } from "../testing/model.ts";

test("if all seats report damage once, they are replaced one at a time, and the others vote meanwhile", () => {
  const spec = specOf([2, 2, 2, 2], 4);
  const scenario = scenarioOf(spec);
  const running = runningWorld(scenario);
  const snapshot = observe(running, scenario);
  const reports = snapshot.reports.map((report) => ({ ...report, storageCorrupt: true }));
  const { memory } = plan(spec, { ...snapshot, reports }, now).status;
  expect(memory.lost.map(({ reason }) => reason)).toEqual(Array(4).fill("corrupt"));

  const worlds = traceFrom({ ...running, memory }, scenario);
  const volumes = worlds.at(-1)!.regions.flatMap((region) => region.volumes.map(({ name }) => name));
  expect(volumes).toEqual([0, 1, 2, 3].map((region) => `s-r${region}-0-g2`));
  for (const world of worlds) {
    expect(world.chain?.current.learners.length).toBeLessThanOrEqual(1);
    expect(votingPower(world, false)).toBeGreaterThanOrEqual(6);
  }
});

test.each([{ hibernate: true }, { podRevision: "other" }])("no damaged voter is stopped for %j", (change) => {
  const spec = specOf([2, 2, 2, 2], 4);
  const snapshot = observe(runningWorld(scenarioOf(spec)), scenarioOf(spec));
  function stops(storageCorrupt: boolean): boolean {
    const reports = snapshot.reports.map((report) => ({ ...report, storageCorrupt }));
    return plan({ ...spec, ...change }, { ...snapshot, reports }, now).actions.some(
      (each) => each.kind === "delete-pod" || (each.kind === "acquire-lock" && each.claim.purpose === "restart"),
    );
  }
  expect([stops(false), stops(true)]).toEqual([true, false]);
});
