/** What typical changes to this very repository run again. The changes are made in memory. */
import { join } from "node:path";
import { expect, test } from "vitest";
import { patch } from "../../lib/testing/source-text-patch.ts";
import { brokenReleases } from "../../testkit/releases/builds.ts";
import { mutants } from "../../validator/simulator/mutants/mutants.ts";
import { createReferenceFinder } from "./references.ts";
import { describeSources } from "./sources.ts";
import { isEndToEnd, suiteOf } from "./suites.ts";
import { digestOf, readTree } from "./tree.ts";

const tree = readTree(join(import.meta.dirname, "../.."));
const conditions = { env: {}, limitMinutes: 10 };
const sources = describeSources(tree, conditions);
const read = (path: string) => tree.get(path)!.text;
const scenarios = [...tree.keys()].filter((path) => path.startsWith("e2e/") && /\.(e2e|slow\.test)\.ts$/.test(path));

function findReruns(files: ReadonlyMap<string, string>, tests: readonly string[]): readonly string[] {
  const changed = [...files].map(
    ([path, text]) => [path, { text, digest: digestOf(text), stamp: "", ctimeMs: 0 }] as const,
  );
  const after = describeSources(new Map([...tree, ...changed]), conditions);
  return tests.filter((path) => after.fingerprintOf(path) !== sources.fingerprintOf(path));
}

test("a mutant of a ledger rule runs every scenario that can start a process, and so every one with a validator", () => {
  const mutant = patch(brokenReleases.wrongRoot.edits, read);
  if (mutant.kind === "stale") throw new Error(mutant.reason);
  expect([...mutant.files.keys()]).toEqual([expect.stringMatching(/^protocol\/ledger\//)]);

  const referencesOf = createReferenceFinder(tree);
  const startsProcess = (path: string, seen = new Set<string>()): boolean =>
    !seen.has(path) &&
    (read(path).includes('"node:child_process"') ||
      referencesOf(path).imports.some((other) => startsProcess(other, seen.add(path))));
  const slowTests = [...tree.keys()].filter((path) => suiteOf(path) === "integration" || isEndToEnd(path));
  const starting = slowTests.filter((path) => startsProcess(path));
  const withSwarm = scenarios.filter((path) => /\b(useSwarm|startSwarm|startDevnetProcess)\b/.test(read(path)));
  expect(withSwarm.length).toBeGreaterThan(30);
  expect(starting).toEqual(expect.arrayContaining([...withSwarm, "validator/main.slow.test.ts"]));
  expect(findReruns(mutant.files, starting)).toEqual(starting);
});

test("rewording the README and every guide runs only the few scenarios that read their prose", () => {
  const guide = /^README\.md$|^docs\/(tutorial|concepts|integration|operations)\/.*\.md$/;
  const guides = [...tree.keys()].filter((path) => guide.test(path));
  const reworded = new Map(guides.map((path) => [path, read(path).replace("\n", "\n\nOne more sentence.\n")]));
  // These generate files from pages, show the runbooks in Grafana, and apply the resource that the README prints.
  const readers = /^e2e\/(docs\/commands\/|kubernetes\/(monitoring\/|install-guides|first-swarms))/;
  expect(findReruns(reworded, scenarios).filter((path) => !readers.test(path))).toEqual([]);
});

test("a changed command in a guide runs the scenarios that execute that guide", () => {
  const page = "docs/operations/on-call.md";
  const reruns = findReruns(new Map([[page, read(page).replace("```sh\n", "```sh\nfalse\n")]]), scenarios);
  expect(reruns).toContain("e2e/kubernetes/install/crd-upgrade.e2e.ts");
  expect(reruns).not.toContain("e2e/payments/webhooks.e2e.ts");
});

test("the mutants run again when a test that must catch one of them changes", () => {
  const inputs = new Set(sources.inputsOf("e2e/models/simulator/mutants-1.e2e.ts").files);
  const catchers = mutants.flatMap((mutant) => ("test" in mutant ? mutant.test.file : []));
  expect(
    catchers.filter((file) => !inputs.has(file)),
    "spell out their paths",
  ).toEqual([]);
});

test("no scenario depends on another's file, so mending one runs no other", () => {
  const dependencies = scenarios.flatMap((path) =>
    sources.inputsOf(path).files.flatMap((input) => (input !== path && isEndToEnd(input) ? `${path}: ${input}` : [])),
  );
  expect(dependencies).toEqual([]);
});
