/** `npm run verify` as a user runs it, with the real vitest, on a small project. */
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { runProcess } from "../../lib/testing/run-process.ts";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { gateFiles } from "./gate.ts";

let cwd: string;

function write(path: string, text: string): void {
  mkdirSync(dirname(join(cwd, path)), { recursive: true });
  writeFileSync(join(cwd, path), text);
}

const writeTest = (path: string, body = "", imports = "") =>
  write(path, `import { expect, test } from "vitest"; ${imports}\ntest("works", async (context) => { ${body} });`);

/** Git ignores `.cache`, so a file there changes a test's fate but not its inputs. */
const ifMarked = (statement: string) => `if (fs.existsSync(".cache/mark")) { ${statement} }`;
const fs = 'import fs from "node:fs";';
const hang = "await new Promise(() => {});";
const interrupt = `process.kill(Number(fs.readFileSync(".cache/pid", "utf8")), "SIGINT"); ${hang}`;
const setMark = () => write(".cache/mark", "");
const clearMark = () => rmSync(join(cwd, ".cache/mark"));

const configOf = (include: string) =>
  `export default { test: ${JSON.stringify({
    include: [include],
    isolate: false,
    maxWorkers: 1,
    testTimeout: 0,
    experimental: { viteModuleRunner: false, nodeLoader: false },
  })} };`;

function writeScripts(scripts: Readonly<Record<string, string>> = {}): void {
  const all = {
    check: "true",
    test: "echo 3 passed, 0 failed",
    simulate: "echo 20 passed, 0 failed; true",
    ...scripts,
  };
  write("package.json", JSON.stringify({ type: "module", scripts: all }));
}

beforeEach(() => {
  cwd = temporaryFolder();
  writeScripts();
  write("vitest.config.ts", configOf("**/*.test.ts"));
  write("vitest.e2e.config.ts", configOf("e2e/**/*.e2e.ts"));
  write(".gitignore", ".cache\nnode_modules");
  write(".cache/pid", "");
  symlinkSync(join(import.meta.dirname, "../../node_modules"), join(cwd, "node_modules"));
  execFileSync("git", ["init", "--quiet"], { cwd });
});

/** `args` is a shell's command line. `files` has the results that this run printed, such as `passed a.test.ts`. */
async function verify(args = "", variables = {}) {
  const env = { PATH: process.env["PATH"], HOST_SPEED: "1", ...variables };
  const script = `echo $$ > .cache/pid; exec "$0" "$1" ${args}`;
  const main = join(import.meta.dirname, "main.ts");
  const { code, stdout, stderr } = await runProcess("sh", ["-c", script, process.execPath, main], { cwd, env });
  const output = stdout + stderr;
  const results = output.matchAll(/min +(passed|FAILED|UNKNOWN|not run) .* s CPU +(.*)/g);
  const files = [...results].map(([, outcome, name]) => `${outcome} ${name}`);
  return { code, output, files, last: output.trimEnd().split("\n").at(-1) };
}

const listDue = async (args = "") => (await verify(`${args} --dry-run`)).output.split("\n").slice(0, -2);

test("a file's result has its measurements only if it ran alone", async () => {
  const writer = `import { writeMeasurement } from "${join(import.meta.dirname, "measurements.ts")}";`;
  for (const file of ["a.test.ts", "b.test.ts", "e2e/faults/crash.e2e.ts"])
    writeTest(file, `writeMeasurement({ name: "${file}", value: 7 });`, writer);
  const measurementsOf = (file: string) =>
    JSON.parse(readFileSync(join(cwd, `.cache/verify/results/${file}.json`), "utf8")).passes.at(-1).measured?.figures;

  await verify();
  expect(measurementsOf("e2e/faults/crash.e2e.ts")).toEqual([{ name: "e2e/faults/crash.e2e.ts", value: 7 }]);
  expect(measurementsOf("a.test.ts")).toBeUndefined();
  await verify("--again --file a.test.ts");
  expect(measurementsOf("a.test.ts")).toEqual([{ name: "a.test.ts", value: 7 }]);
});

test("only files whose inputs have changed run again, and an earlier failure comes first", async () => {
  write("rule.ts", "export const limit = 1;");
  writeTest("rule.test.ts", "expect(limit).toBeGreaterThan(0);", 'import { limit } from "./rule.ts";');
  writeTest("other.test.ts");
  writeTest("e2e/faults/crash.e2e.ts", 'expect(fs.readFileSync("rule.ts", "utf8")).toContain("2");', fs);
  const first = await verify("", { SEED: "7" });
  expect(first).toMatchObject({ code: 1, last: "2 passed, 1 failed" });
  expect(first.output).toMatch(/The costliest files\n +[\d.]+ s wall +[\d.?]+ s CPU/);
  expect(first.output).toContain("repeat: SEED=7 npm run verify -- -f e2e/faults/crash.e2e.ts");

  write("rule.ts", "export const limit = 2;");
  expect(await listDue()).toEqual([
    "e2e/faults/crash.e2e.ts: failed with SEED=7",
    "npm run check: rule.ts has changed",
    "rule.test.ts: rule.ts has changed",
  ]);
  const files = ["passed e2e/faults/crash.e2e.ts", "passed npm run check", "passed rule.test.ts"];
  expect(await verify()).toMatchObject({ code: 0, files, last: "3 passed, 0 failed" });
  expect(await verify()).toMatchObject({ code: 0, files: [], last: "3 passed, 0 failed" });
  expect(await listDue("--again")).toHaveLength(4);
  expect(await listDue("--long")).toHaveLength(4);
});

test("an interrupted run fails, and the next one continues it, even after --again", async () => {
  // Vitest begins with the larger file.
  writeTest("first.slow.test.ts", `/* ${"long ".repeat(100)} */`);
  writeTest("second.slow.test.ts", ifMarked(interrupt), fs);
  write("vitest.config.ts", configOf("**/*.test.ts").replace('{"', '{"cache":false,"'));
  expect(await verify("integration")).toMatchObject({ code: 0 });
  setMark();
  expect(await verify("integration --again")).toMatchObject({ code: 1, last: "1 passed, 1 failed" });
  clearMark();
  expect(await verify("integration")).toMatchObject({ code: 0, files: ["passed second.slow.test.ts"] });
});

test("a file that fails and then passes unchanged counts as failed until its cause is recorded", async () => {
  writeTest("race.slow.test.ts", ifMarked('throw new Error("lost the race");'), fs);
  setMark();
  expect(await verify("integration", { SEED: "7" })).toMatchObject({ code: 1 });
  clearMark();
  const repeated = await verify("integration");
  expect(repeated).toMatchObject({ code: 1, files: ["passed race.slow.test.ts"], last: "1 passed, 1 failed" });
  expect(repeated.output).toMatch(/Flaky.*\n +race.slow.test.ts\n +works: lost the race/);
  expect(await verify('-f race --cause "a file was left behind"')).toMatchObject({ code: 0 });
  expect(await verify("integration")).toMatchObject({ code: 0, files: [] });
});

test("a filtered run records no pass, and fails if it selects nothing", async () => {
  writeTest("e2e/faults/crash.e2e.ts");
  expect(await verify("faults -f crash -t works")).toMatchObject({ code: 0, last: "1 passed, 0 failed" });
  expect(await verify("faults -t nothing")).toMatchObject({ code: 2 });
  expect(await listDue("faults")).toEqual(["e2e/faults/crash.e2e.ts: has no result"]);
});

test("a skipped test is listed with its note, and is not counted as passed", async () => {
  writeTest("e2e/faults/large.e2e.ts", 'context.skip("needs 4 cores");');
  const run = await verify("faults");
  expect(run).toMatchObject({ code: 0, files: ["not run e2e/faults/large.e2e.ts"], last: "0 passed, 0 failed" });
  expect(run.output).toContain("Not run\n  e2e/faults/large.e2e.ts: works: needs 4 cores");
  expect(run.output).toMatch(/^faults +not run /m);
});

test("a pass is not kept if an input was written meanwhile, even with the same content", async () => {
  write("data.txt", "same");
  writeTest("writes.slow.test.ts", 'fs.writeFileSync("data.txt", "same");', fs);
  const run = await verify("integration");
  expect(run).toMatchObject({ code: 1, output: expect.stringContaining("not saved, because data.txt was written") });
});

test("a pass is kept if a script only gets the mode that it has, as from npx", async () => {
  write("script.js", "");
  writeTest("links.slow.test.ts", 'fs.chmodSync("script.js", fs.statSync("script.js").mode);', fs);
  expect(await verify("integration")).toMatchObject({ code: 0, last: "1 passed, 0 failed" });
});

test("without git, a pass is kept although the test writes files that git would ignore", async () => {
  rmSync(join(cwd, ".git"), { recursive: true });
  write(".gitignore", ".cache\nnode_modules\ndist/");
  writeTest("builds.slow.test.ts", 'fs.mkdirSync("dist"); fs.writeFileSync("dist/image", "");', fs);
  expect(await verify("integration")).toMatchObject({ code: 0, last: "1 passed, 0 failed" });
  write("chart/.helmignore", "");
  expect(await listDue("integration")).toEqual(["builds.slow.test.ts: chart/.helmignore has changed"]);
});

test("a file that crashes, leaks an error, is focused, or is unknown to vitest does not pass", async () => {
  writeTest("crashes.test.ts", `process.kill(process.pid, "SIGKILL"); ${hang}`);
  writeTest("leaks.test.ts", 'Promise.reject(new Error("leak")); await new Promise((end) => setTimeout(end, 50));');
  write("focused.test.ts", 'import { test } from "vitest"; test.only("one", () => {});');
  write("broken.test.ts", "import './missing.ts';");
  writeTest("sound.test.ts");
  writeTest("unknown.test.ts");
  write("vitest.config.ts", configOf("**/!(unknown).test.ts"));
  const { files } = await verify("-f .test.ts");
  expect(files.toSorted()).toEqual([
    ...["broken", "crashes", "focused", "leaks"].map((name) => `FAILED ${name}.test.ts`),
    "UNKNOWN unknown.test.ts",
    "passed sound.test.ts",
  ]);
});

test("a failure that no file accounts for withdraws the passes", async () => {
  writeTest("one.test.ts");
  writeTest("two.test.ts");
  write("teardown.ts", "export default () => () => { process.exitCode = 1; };");
  write("vitest.config.ts", configOf("**/*.test.ts").replace('{"', '{"globalSetup":"teardown.ts","'));
  expect(await verify("-f .test.ts")).toMatchObject({ code: 1, last: "0 passed, 2 failed" });
  expect(await listDue("-f .test.ts")).toHaveLength(2);
});

test("a file that takes too long is ended, the others still run, and installing does not count", async () => {
  const announce = (line: string) => `fs.writeSync(2, "${line} tool in /cache\\n");`;
  const install = `${announce("installing")} await new Promise((end) => setTimeout(end, 13_000));`;
  writeTest("hangs.test.ts", `/* ${"long ".repeat(100)} */ ${hang}`);
  writeTest("installs.test.ts", `${install} ${announce("finished installing")}`, fs);
  const run = await verify("-f .test.ts --max-minutes 0.2");
  expect(run.files.toSorted()).toEqual(["FAILED hangs.test.ts", "passed installs.test.ts"]);
  expect(run.output).toContain("took more than 0.2 minutes");
});

test("the gate runs afresh, stops at the first part that fails, and leaves its passes to verify", async () => {
  const files = gateFiles.map((entry) => (entry.endsWith("/") ? `${entry}one.slow.test.ts` : entry));
  for (const file of [...files, "other.slow.test.ts"]) writeTest(file);
  expect(await verify("--gate")).toMatchObject({ code: 0, last: `${3 + 20 + files.length} passed, 0 failed` });
  expect(await listDue()).toEqual(["other.slow.test.ts: has no result"]);
  expect(await listDue("--gate")).toHaveLength(3 + files.length);

  writeScripts({ test: "echo 2 passed, 1 failed; false" });
  const stopped = { code: 1, files: ["passed npm run check", "FAILED npm test"], last: "2 passed, 1 failed" };
  expect(await verify("--gate")).toMatchObject(stopped);
});

test("wrong arguments are refused", async () => {
  expect(await verify("payment")).toMatchObject({ code: 2, last: expect.stringContaining("models, payments") });
  expect(await verify("-f nothing")).toMatchObject({ code: 2, last: expect.stringContaining("No test file matches") });
});
