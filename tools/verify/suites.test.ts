import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parse } from "yaml";
import packageJson from "../../package.json" with { type: "json" };
import { gateFiles } from "./gate.ts";
import { suiteOf, suites } from "./suites.ts";

const root = join(import.meta.dirname, "../..");

test("every end-to-end file belongs to a suite", () => {
  const found = globSync("e2e/**/*.e2e.ts", { cwd: root }).map(suiteOf);
  expect(new Set(["unit", "integration", ...found])).toEqual(new Set(Object.keys(suites)));
});

test("the gate lists only slow tests that exist", () => {
  const findTests = (entry: string) => globSync(entry.endsWith("/") ? `${entry}**/*.test.ts` : entry, { cwd: root });
  for (const entry of gateFiles)
    expect(new Set(findTests(entry).map(suiteOf)), entry).toEqual(new Set(["integration"]));
});

test("the hosted workflow runs every suite", () => {
  const { jobs } = parse(readFileSync(join(root, ".github/workflows/suites.yaml"), "utf8"));
  expect(jobs.suite.strategy.matrix.suite).toEqual(Object.keys(suites));
});

test("each of the thirteen scripts installs the packages first, so that it works in a bare clone", () => {
  const scripts: Readonly<Record<string, string>> = packageJson.scripts;
  const names = Object.keys(scripts).filter((name) => !name.startsWith("pre"));
  expect(names).toHaveLength(13);
  expect(names.filter((name) => scripts[`pre${name}`] !== "node tools/install.js")).toEqual([]);
});
