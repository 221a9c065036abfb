import { expect, test } from "vitest";
import { findScenarioFiles, readScenarios } from "./scenario-files.ts";
import { bounds } from "./table.ts";

const filesByName = findScenarioFiles();

test("scenarios record exactly the table's bounds", () => {
  expect([...filesByName.keys()].sort()).toEqual(Object.keys(bounds).sort());
});

test("the titles that a bound selects occur in its files", () => {
  const stale = Object.entries(bounds).filter(
    ([name, { titles }]) => titles && !filesByName.get(name)?.some((file) => titles.test(readScenarios(file))),
  );
  expect(stale.map(([name]) => name)).toEqual([]);
});
