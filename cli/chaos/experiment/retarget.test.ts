import { expect, test } from "vitest";
import { type RegionRole, regionsByRole } from "../../../operator/api/spec/regions.ts";
import { type Experiment, readExperiments } from "./parser.ts";
import { describeMismatch, regionsOf, retarget } from "./retarget.ts";
import { readShippedExperiments } from "./shipped-experiments.ts";

function shipped(name: string): Experiment {
  const read = readExperiments([name]);
  if (read.kind === "invalid") throw new Error(read.problems.join("\n"));
  return read.experiments[0]!;
}

const toTrial = { swarm: "trial", isNamed: false, regions: new Map<string, string>() };
const mismatchOf = (experiment: Experiment, ...regions: string[]) =>
  describeMismatch(experiment, "trial", regions, () => ["pod-kill"]);

test.each([...readShippedExperiments().keys()])("%s follows the only swarm and the given regions", (name) => {
  const regions = new Map(regionsOf(shipped(name)).map((region, i) => [region, `site-${i}`]));
  const moved = retarget(shipped(name), { ...toTrial, regions });
  expect(JSON.stringify(moved.spec)).not.toMatch(/"(quickstart|us-east|ap-south|eu-west|eu-north)"/);
  expect(mismatchOf(moved, "site-0", "site-1", "site-2")).toBe("");
});

test("an experiment that is written for another swarm moves only when the user names the swarm", () => {
  const theirs = retarget(shipped("pod-kill"), { ...toTrial, swarm: "production" });
  expect(mismatchOf(retarget(theirs, toTrial), "here")).toBe(
    "pod-kill is written for swarm production. To run it on trial, add --swarm trial.",
  );
  expect(mismatchOf(retarget(theirs, { ...toTrial, isNamed: true }), "here")).toBe("");
});

test("a region that the swarm lacks is answered with flags, or with experiments that need none", () => {
  expect(mismatchOf(retarget(shipped("far-and-dead"), toTrial), "eu-west", "paris", "milan")).toBe(
    "far-and-dead names region ap-south, but swarm trial has eu-west, paris, milan. Choose among them, for example with --region ap-south=paris",
  );
  expect(mismatchOf(retarget(shipped("region-partition"), toTrial), "here")).toMatch(
    /has only the region here.* need no regions: pod-kill\.$/,
  );
});

test("a role stands for the one region that has it", () => {
  const targetsIn = (...roles: (RegionRole | undefined)[]) => {
    const regions = regionsByRole(roles.map((role, i) => ({ name: `site-${i}`, role })));
    return regionsOf(retarget(shipped("primary-loss"), { ...toTrial, regions }));
  };
  expect(targetsIn("Audit", undefined, "Primary")).toEqual(["site-2"]);
  expect(targetsIn("Primary", "Primary")).toEqual(["Primary"]);
});

test("an unknown name is answered with the shipped ones", () => {
  expect(readExperiments(["kill"])).toEqual({ kind: "invalid", problems: [expect.stringContaining(" pod-kill, ")] });
});
