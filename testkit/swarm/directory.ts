/** A swarm's temporary directory, which is kept after a failure. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

export function createSwarmDirectory() {
  const path = mkdtempSync(join(tmpdir(), "swarm-"));
  return {
    path,
    finish(hasFailed: boolean): void {
      if (hasFailed) console.error(`logs: ${path}`);
      else rmSync(path, { recursive: true, force: true });
    },
  };
}

/** Calls `finish` after the running vitest test. Returns false if there is none, as in a benchmark or `beforeAll`. */
export async function afterCurrentTest(finish: (hasFailed: boolean) => Promise<void>): Promise<boolean> {
  if (!("__vitest_worker__" in globalThis)) return false;
  const { onTestFinished, TestRunner } = await import("vitest");
  if (!TestRunner.getCurrentTest()) return false;
  onTestFinished(({ task }) => finish(task.result?.state === "fail"));
  return true;
}
