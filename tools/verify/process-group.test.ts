import { expect, test } from "vitest";
import { formatCounts } from "./counts.ts";
import { type RunOptions, runSuite } from "./run.ts";
import type { Command } from "./suites.ts";

const shell = (script: string): Command => ["sh", "-c", script];

async function run(commands: { tests: Command; checks?: Command }, options: Partial<RunOptions> = {}) {
  const suite = { name: "one", about: "", minutes: 1, ...commands };
  const { signal } = new AbortController();
  return formatCounts(await runSuite(suite, [], { cwd: ".", env: {}, onLine() {}, signal, ...options }));
}

test.each([
  ["its last counts", "echo 1 passed, 1 failed; echo 2 passed, 0 failed", "2 passed, 0 failed"],
  ["vitest's counts", "echo '\u001b[2m      Tests \u001b[22m 12 passed (12)'", "12 passed, 0 failed"],
  ["skips", "echo '  Tests  2 failed | 1 passed | 3 skipped (6)'; exit 1", "1 passed, 2 failed, 3 skipped"],
  ["a crash as a failure", "echo 2 passed, 0 failed; exit 1", "2 passed, 1 failed"],
  ["a run without tests as a failure", "echo '  Tests  3 skipped (3)'", "0 passed, 1 failed, 3 skipped"],
])("a suite reports %s", async (_, script, counts) => {
  expect(await run({ tests: shell(script) })).toBe(counts);
});

test("a check that cannot run fails the suite, whose tests still run", async () => {
  expect(await run({ checks: ["no-such-program"], tests: shell("echo 2 passed, 0 failed") })).toBe(
    "2 passed, 1 failed",
  );
});

test("stopping a suite kills every process that it started", async () => {
  const stop = new AbortController();
  let pid = 0;
  const onLine = (line: string) => {
    pid = Number(line);
    stop.abort();
  };
  const tests = shell("sleep 1000 & echo $!; wait");
  expect(await run({ tests }, { onLine, signal: stop.signal })).toBe("0 passed, 1 failed");
  await expect.poll(() => isAlive(pid)).toBe(false);
});

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}
