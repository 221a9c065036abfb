import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { bounds } from "../../testkit/bound-table.ts";
import { findScenarioFiles, readScenarios, root } from "./scenario-files.ts";

const filesByName = findScenarioFiles();

test("scenarios record exactly the table's bounds", () => {
  expect([...filesByName.keys()].sort()).toEqual(Object.keys(bounds).sort());
});

test("a bound that the test kit records counts for each scenario that uses that part of the kit", () => {
  const files = filesByName.get("faults/load-settles");
  expect(files).toContain("e2e/faults/rollouts/canary.e2e.ts");
  expect(files).not.toContain("e2e/faults/restore.e2e.ts");
});

test("the titles that a bound selects occur in its files", () => {
  const stale = Object.entries(bounds).filter(
    ([name, { titles }]) => titles && !filesByName.get(name)?.some((file) => titles.test(readScenarios(file))),
  );
  expect(stale.map(([name]) => name)).toEqual([]);
});

test("a release waits for a workflow that measures every bound", () => {
  const jobsOf = (name: string) => parse(readFileSync(join(root, `.github/workflows/${name}.yaml`), "utf8")).jobs;
  expect(jobsOf("release")).toMatchObject({
    bounds: { uses: "./.github/workflows/bounds.yaml" },
    release: { needs: expect.arrayContaining(["bounds"]) },
  });
  const groups = new Set(Object.keys(bounds).map((name) => name.split("/")[0]));
  expect(jobsOf("bounds").bounds.strategy.matrix.suite).toEqual([...groups]);
});
