import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";

test.each(["simulator", "planner"])("every slice of the %s's mutants has a file", (folder) => {
  const files = globSync(join(import.meta.dirname, folder, "mutants-*.e2e.ts"));
  const slices = files.map((file) => /--slice (\d+\/\d+)/.exec(readFileSync(file, "utf8"))?.[1]);
  expect(files).not.toEqual([]);
  expect(new Set(slices)).toEqual(new Set(files.map((_, index) => `${index + 1}/${files.length}`)));
});
