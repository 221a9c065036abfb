import { describe, expect, test } from "vitest";
import { describeSources } from "./sources.ts";
import { digestOf } from "./tree.ts";

const guide = "# Pay\n\nSome words.\n\n```sh\nnpm run tool\n```\n\n```\npaid\n```\n";
const opens = 'import { readFileSync } from "node:fs";';
const project: Readonly<Record<string, string>> = {
  "package.json": JSON.stringify({ scripts: { tool: "node tools/tool.ts" } }),
  "package-lock.json": "",
  "vitest.config.ts": 'include: ["**/*.test.ts"], setupFiles: ["./lib/setup.ts"]',
  "vitest.e2e.config.ts": "",
  "lib/setup.ts": opens,
  "ledger/rule.ts": "// docs/guide.md explains it.\nconst advice = 'see docs/guide.md, and run npm run tool';",
  "ledger/index.ts": 'export * from "./rule.ts";',
  "ledger/pure.test.ts": 'import {\n  rule,\n} from "./index.ts"; process.env["RUNS"]; process.env["SEED"];',
  "ledger/reads.test.ts": opens,
  "ledger/walks.slow.test.ts": `${opens} globSync("**", { cwd: import.meta.dirname });`,
  "manifests/swarm.yaml": "",
  "tools/tool.ts": `${opens} readFileSync(join(root, "docs/source.md"));`,
  "testkit/swarm/swarm.ts": 'import { spawn } from "node:child_process"; import "../ledger/index.ts";',
  "docs/guide.md": guide,
  "docs/source.md": "",
  "docs/figures.md": "",
  "docs/limits/one.md": "",
  "e2e/a/guide.e2e.ts": 'import "../../testkit/swarm/swarm.ts"; runDocCommands("guide.md#pay");',
  "e2e/a/forks.e2e.ts": 'import "../../testkit/swarm/swarm.ts"; fork(join(import.meta.dirname, "child.ts"));',
  "e2e/a/child.ts": 'import "./helper.ts";',
  "e2e/a/helper.ts": 'run("tool --write docs/figures.md --fast");',
  "e2e/a/script.py": "",
  "e2e/b/limits.e2e.ts": `${opens} readFileSync(\`../../docs/limits/\${name}.md\`);`,
};
const tests = Object.keys(project).filter((path) => /\.(test|e2e)\.ts$/.test(path));

function fingerprints(files: Readonly<Record<string, string | undefined>>, env = {}) {
  const entries = Object.entries({ ...project, ...files }).flatMap(([path, text]) =>
    text === undefined ? [] : [[path, { text, digest: digestOf(text), stamp: "", ctimeMs: 0 }] as const],
  );
  return tests.map(describeSources(new Map(entries), { env, limitMinutes: 10 }).fingerprintOf);
}

/** The first words of the names of the tests that would run again. */
function findReruns(...change: Parameters<typeof fingerprints>): string {
  const before = fingerprints({});
  const after = fingerprints(...change);
  const reruns = tests.filter((_, index) => before[index] !== after[index]);
  return reruns.map((path) => /(\w+)\.[^/]*$/.exec(path)![1]).join(" ");
}

test.each([
  ["package-lock.json", "pure reads walks guide forks limits"],
  ["ledger/rule.ts", "pure reads walks guide forks limits"],
  ["lib/setup.ts", "pure reads walks guide forks limits"],
  ["manifests/swarm.yaml", "reads walks guide forks limits"],
  ["manifests/new.yaml", "reads walks guide forks limits"],
  ["ledger/pure.test.ts", "pure reads walks"],
  ["e2e/a/guide.e2e.ts", "reads walks guide"],
  ["e2e/a/helper.ts", "reads walks forks"],
  ["e2e/a/script.py", "reads walks guide forks"],
  ["e2e/a/unused.ts", "reads walks guide forks"],
  ["e2e/a/java/Client.java", "reads walks guide forks"],
  ["findings/surprise.sh", "reads walks"],
  ["docs/source.md", "reads walks guide"],
  ["docs/figures.md", "reads walks forks"],
  ["docs/limits/one.md", "reads walks limits"],
  ["docs/limits/new.md", "reads walks limits"],
])("a change to %s runs: %s", (path, reruns) => {
  expect(findReruns({ [path]: `${project[path]}\nchanged` })).toBe(reruns);
});

test.each([
  ["imports code beside it", 'import "./alerts/rules.ts";', true],
  ["has its name", 'join(folder, "cases.yaml");', true],
  ["only shares its suite", "", false],
])("a fixture changes, and a scenario %s", (_, helper, runsAgain) => {
  const files = {
    "e2e/a/helper.ts": helper,
    "e2e/a/alerts/alerts.e2e.ts": 'import "./rules.ts";',
    "e2e/a/alerts/rules.ts": "",
  };
  const fingerprintWith = (cases: string) =>
    fingerprints({ ...files, "e2e/a/alerts/data/cases.yaml": cases })[tests.indexOf("e2e/a/forks.e2e.ts")];
  expect(fingerprintWith("one") !== fingerprintWith("another")).toBe(runsAgain);
});

test("removing a file is a change", () => {
  expect(findReruns({ "manifests/swarm.yaml": undefined })).toBe("reads walks guide forks limits");
});

test("a variable counts for the tests that read it, but the seed does not", () => {
  expect(findReruns({}, { RUNS: "1" })).toBe("pure");
  expect(findReruns({}, { SEED: "1", OTHER: "1" })).toBe("");
});

test.each(['const { STORE = "" } = process.env;', 'const read = (env = process.env) => env["STORE"];'])(
  "a variable counts if a test says %s",
  (text) => {
    const reading = { "ledger/rule.ts": text };
    expect(fingerprints(reading, { STORE: "real" })[0]).not.toBe(fingerprints(reading)[0]);
  },
);

describe("a page whose commands are run", () => {
  test.each([
    ["prose", "Some words.", "Other words,\n\nand more.", "reads walks"],
    ["heading", "# Pay", "# Paying", "reads walks guide"],
    ["command", "run tool", "run tool --fast", "reads walks guide"],
    ["expected output", "paid", "rejected", "reads walks guide"],
    ["prose between a command and its output", "```\n\n```", "```\nLook:\n```", "reads walks guide"],
  ])("changes its %s", (_, before, after, reruns) => {
    expect(findReruns({ "docs/guide.md": guide.replace(before, after) })).toBe(reruns);
  });
});

test.each([
  'import { readFile } from "node:fs/promises";',
  'import { Worker } from "node:worker_threads";',
  'new URL("data.json", import.meta.url);',
  "await import(name);",
  "expect(1).toMatchSnapshot();",
  'expect(1).toMatchFileSnapshot("one.txt");',
])("a test whose import says %s depends on files that it does not import", (text) => {
  const opening = { "ledger/rule.ts": text };
  expect(fingerprints({ ...opening, "manifests/swarm.yaml": "changed" })[0]).not.toBe(fingerprints(opening)[0]);
});
