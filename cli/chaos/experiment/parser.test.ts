import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { sharedFolder } from "../../../lib/testing/temporary-folder.ts";
import { readExperiments } from "./parser.ts";

const directory = join(import.meta.dirname, "../../../chaos");
const files = readdirSync(directory).filter((name) => name.endsWith(".yaml"));
const scratch = sharedFolder();

/** Validation errors of the region partition's manifest after replacing `search` with `replacement`. */
function problemsWith(search: string, replacement: string): readonly string[] {
  const text = readFileSync(join(directory, "region-partition.yaml"), "utf8");
  expect(text).toContain(search);
  const file = join(scratch, "changed.yaml");
  writeFileSync(file, text.replace(search, replacement));
  const read = readExperiments([file]);
  return read.kind === "invalid" ? read.problems.map((problem) => problem.replace(`${file}: `, "")) : [];
}

describe("the manifests", () => {
  test.each(files)(
    "%s is valid for Chaos Mesh, is named like its file, and has a hypothesis, a symptom and bounds",
    (file) => {
      const read = readExperiments([join(directory, file)]);
      if (read.kind === "invalid") throw new Error(read.problems.join("\n"));
      const [experiment, ...others] = read.experiments;
      expect(others).toEqual([]);
      expect(`${experiment?.name}.yaml`).toBe(file);
      expect(experiment?.bounds.commitGap).toBeGreaterThan(0);
      expect(experiment?.symptom).toBeDefined();
    },
  );
});

test("rejects an unknown field that the API server would silently drop", () => {
  expect(problemsWith("  direction: both", "  directions: both")).toEqual([
    "spec.directions: Unknown field. Remove it or correct its spelling.",
  ]);
});

test("validates values against Chaos Mesh's CRDs", () => {
  expect(problemsWith("action: partition", "action: cut")[0]).toMatch(/^spec\.action: Must be netem or delay or /);
});

test("rejects a symptom that it cannot read, but not a missing one", () => {
  expect(problemsWith("symptom: region-degraded", "symptom: round-trip")[0]).toMatch(/symptom: Must name log events/);
  expect(problemsWith("validatorswarm.io/symptom: region-degraded", "")).toEqual([]);
});

test("rejects an experiment without a hypothesis or a bound", () => {
  expect(problemsWith("validatorswarm.io/commit-gap: 5s", "other: 3s")[0]).toMatch(/commit-gap: /);
  expect(problemsWith("commit-gap: 5s", "commit-gap: soon")[0]).toMatch(/commit-gap: Must be a duration such as 3s/);
});
