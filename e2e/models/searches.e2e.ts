/** The simulator and the planner's model checker, with fixed budgets. Both must also find the faults of their mutants. */
import { join } from "node:path";
import { describe, expect } from "vitest";
import { seed } from "../../lib/testing/property-seed.ts";
import { runProcess } from "../../lib/testing/run-process.ts";
import { scenario } from "../../testkit/scenario.ts";
import { sized } from "../../testkit/size.ts";

/** Consecutive dates give ranges of seeds that do not overlap. */
const first = (seed * 1_000) % 2 ** 31;

/** Runs an npm script, which must succeed, and returns its last line. */
async function run(script: string, args: string): Promise<string | undefined> {
  const cwd = join(import.meta.dirname, "../..");
  // A mutant's test must catch it with the gate's inputs.
  const env = { ...process.env, SEED: "1", VERIFY_LONG: "0" };
  const { code, stdout, stderr } = await runProcess("npm", ["run", script, "--", ...args.split(" ")], { cwd, env });
  expect(code, stdout.replace(/^ok .*\n/gm, "") + stderr).toBe(0);
  return stdout.trimEnd().split("\n").at(-1);
}

describe("simulator", () => {
  // The long features meet aggregators among 17 members in the first search.
  const large = "--large --without upgrade,days,volumes,restore";
  scenario("small swarms", () => run("simulate", `--from ${first} --seeds ${sized({ usual: 50, long: 200 })}`));
  scenario("large swarms", () =>
    run("simulate", `${large} --from ${first} --seeds ${sized({ usual: 20, long: 300 })}`),
  );
  scenario("mutants", () => run("simulate", "--mutants"));
});

describe("planner", () => {
  const percent = sized({ usual: 2, long: 100 });
  scenario("reachable states", () => run("explore", `--percent ${percent} --seed ${first}`));
  scenario("mutants", () => run("explore", `--mutants --percent ${percent}`));
});
