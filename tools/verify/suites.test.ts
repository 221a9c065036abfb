import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parse } from "yaml";
import packageJson from "../../package.json" with { type: "json" };
import { suites } from "./suites.ts";

const root = join(import.meta.dirname, "../..");

test("every end-to-end file belongs to a suite", () => {
  const folders = globSync("e2e/**/*.e2e.ts", { cwd: root }).map((file) => file.split("/")[1]);
  const endToEnd = suites.filter(({ tests }) => tests.includes("--config=vitest.e2e.config.ts"));
  expect(new Set(folders)).toEqual(new Set(endToEnd.map(({ name }) => name)));
});

test("the hosted workflow runs every suite", () => {
  const { jobs } = parse(readFileSync(join(root, ".github/workflows/suites.yaml"), "utf8"));
  expect(jobs.suite.strategy.matrix.suite).toEqual(suites.map(({ name }) => name));
});

test("each of the twelve scripts installs the packages first, so that it works in a bare clone", () => {
  const scripts: Readonly<Record<string, string>> = packageJson.scripts;
  const names = Object.keys(scripts).filter((name) => !name.startsWith("pre"));
  expect(names).toHaveLength(12);
  expect(names.filter((name) => scripts[`pre${name}`] !== "node tools/install.js")).toEqual([]);
});
