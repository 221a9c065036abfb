import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { runCommand } from "./run-command.ts";
import type { RunOptions } from "./run-files.ts";

function run(script: string, options: Partial<RunOptions> = {}) {
  const file = join(temporaryFolder(), "script");
  writeFileSync(file, script);
  const { signal } = new AbortController();
  return runCommand(`sh ${file}`, { env: {}, limitMinutes: 10, onLine() {}, signal, ...options });
}

test.each([
  ["its last counts", "echo 1 passed, 1 failed; echo 2 passed, 0 failed", ["passed", 2, 0]],
  ["coloured counts", "echo '\u001b[2m12 passed, 0 failed\u001b[22m'", ["passed", 12, 0]],
  ["failures", "echo 1 passed, 2 failed, 3 skipped; exit 1", ["failed", 1, 2]],
  ["a crash as a failure", "echo 2 passed, 0 failed; exit 1", ["failed", 2, 1]],
  ["a run without tests as a failure", "echo 0 passed, 0 failed, 3 skipped", ["failed", 0, 1]],
])("a command reports %s", async (_, script, [outcome, passed, failed]) => {
  expect(await run(script)).toMatchObject({ outcome, passed, failed });
});

test("a command that cannot run fails", async () => {
  const options = { env: {}, limitMinutes: 10, onLine() {}, signal: new AbortController().signal };
  expect(await runCommand("no-such-program", options)).toMatchObject({ outcome: "failed" });
});

test("a command that takes too long fails", async () => {
  const result = await run("sleep 1000", { limitMinutes: 0.001 });
  expect(result).toMatchObject({ outcome: "failed", errors: ["took more than 0.001 minutes"] });
});

test("an interrupted command has no result, and every process that it started ends", async () => {
  const stop = new AbortController();
  let pid = 0;
  const onLine = (line: string) => {
    pid = Number(line);
    stop.abort();
  };
  expect(await run("sleep 1000 & echo $!; wait", { onLine, signal: stop.signal })).toBeUndefined();
  await expect.poll(() => isAlive(pid)).toBe(false);
});

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}
