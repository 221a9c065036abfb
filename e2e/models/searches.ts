/** Runs the simulator and the planner's model checker, with fixed budgets. Both must also find their mutants. */
import { join } from "node:path";
import { expect } from "vitest";
import { seed } from "../../lib/testing/property-seed.ts";
import { runProcess } from "../../lib/testing/run-process.ts";
import { sized } from "../../testkit/size.ts";

/** Consecutive dates give ranges of seeds that do not overlap. */
export const firstSeed = (seed * 1_000) % 2 ** 31;

/** Runs an npm script, which must succeed, and returns its last line. */
async function run(script: string, args: string): Promise<string | undefined> {
  const cwd = join(import.meta.dirname, "../..");
  // A mutant's test must catch it with the gate's inputs.
  const env = { ...process.env, SEED: "1", VERIFY_LONG: "0" };
  const { code, stdout, stderr } = await runProcess("npm", ["run", script, "--", ...args.split(" ")], { cwd, env });
  expect(code, stdout.replace(/^ok .*\n/gm, "") + stderr).toBe(0);
  return stdout.trimEnd().split("\n").at(-1);
}

export const simulate = (args: string) => run("simulate", args);

export const explore = (args: string) => run("explore", `--percent ${sized({ usual: 2, long: 100 })} ${args}`);
