import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { type Result, runSuite } from "./run.ts";

const directory = mkdtempSync(join(tmpdir(), "verify-"));
afterAll(() => rmSync(directory, { recursive: true, force: true }));
const log = join(directory, "suite.log");

function run(program: string, onLine: (line: string) => void = () => {}, signal = new AbortController().signal) {
  const suite = { name: "one", npm: ["exec", "--", "node", "-e", program], minutes: 1 };
  return runSuite(suite, log, onLine, signal);
}

test("a suite's exit code decides its result, and its output goes to its log", async () => {
  const program = (code: number) => `console.log("2 passed, ${code} failed"); process.exitCode = ${code}`;
  expect(await run(program(0))).toMatchObject<Partial<Result>>({ passed: true, verdict: "2 passed, 0 failed" });
  expect(await run(program(1))).toMatchObject<Partial<Result>>({ passed: false, verdict: "2 passed, 1 failed" });
  expect(readFileSync(log, "utf8")).toBe("2 passed, 1 failed\n");
});

test.each([
  ["\u001b[2m      Tests \u001b[22m 12 passed (12)", "12 passed, 0 failed"],
  ["      Tests  1 failed | 2 passed | 3 skipped (6)", "2 passed, 1 failed, 3 skipped"],
])("counts are read from vitest's summary %j", async (line, verdict) => {
  expect(await run(`console.log(${JSON.stringify(line)})`)).toMatchObject({ verdict });
});

test("stopping a suite kills every process that it started", async () => {
  const stop = new AbortController();
  const child = `require("node:child_process").spawn(process.execPath, ["-e", "setInterval(() => {}, 1000)"])`;
  const program = `console.log(${child}.pid); setInterval(() => {}, 1000)`;
  let pid = 0;
  const onLine = (line: string) => {
    pid = Number(line);
    stop.abort();
  };
  expect((await run(program, onLine, stop.signal)).passed).toBe(false);
  await expect.poll(() => isAlive(pid)).toBe(false);
});

test("stopping all suites prints the table, even if one still waits for third-party programs", async () => {
  const project = join(directory, "project");
  cpSync(import.meta.dirname, join(project, "tools/verify"), { recursive: true });
  const scripts = { "e2e:schemas": "node -e 'setInterval(() => {}, 1000)'" };
  writeFileSync(join(project, "package.json"), JSON.stringify({ type: "module", scripts }));
  const suites = ["schemas", "programs", "stores"].flatMap((name) => ["--only", name]);
  const child = spawn(process.execPath, [join(project, "tools/verify/main.ts"), ...suites]);
  let out = "";
  child.stdout.setEncoding("utf8").on("data", (text: string) => {
    if (out === "") child.kill("SIGINT");
    out += text;
  });
  expect(await once(child, "close")).toEqual([1, null]);
  expect(out).toContain("0 passed, 3 failed");
});

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}
