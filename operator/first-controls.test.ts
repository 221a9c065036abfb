import { expect, test } from "vitest";
import { readSample } from "./api/testing/samples.ts";
import { parseValidatorSwarm } from "./api/validator-swarm.ts";
import { firstControls, mergeFirstControls } from "./first-controls.ts";

function controlsOf(manifest: string) {
  const parsed = parseValidatorSwarm(manifest);
  if (parsed.kind !== "ok") throw new Error("the sample is not valid");
  return firstControls(parsed.swarm.spec, "QSWADEFFXXX");
}

const production = readSample("production");
const tenYears = "objectLock: { mode: Compliance, days: 3653 }";

test("a chain begins by demanding the locks that all of its stores have", () => {
  expect(controlsOf(production)).toMatchObject({
    lock: { mode: "Compliance", days: 3_653 },
    backupLock: { mode: "Compliance", days: 35 },
  });
  const weaker = controlsOf(production.replace(tenYears, "objectLock: { mode: Governance, days: 30 }"));
  expect(weaker?.lock).toEqual({ mode: "Governance", days: 30 });
  expect(controlsOf(production.replace(tenYears, ""))?.lock).toBeUndefined();
  expect(mergeFirstControls(weaker, controlsOf(production))).toEqual(controlsOf(production));
});

test("an archive on a volume needs no lock, and may trim its trails", () => {
  const { lock, backupLock, trailGigabytes } = controlsOf(readSample("quickstart")) ?? {};
  expect([lock, backupLock, trailGigabytes]).toEqual([undefined, undefined, 3]);
});
