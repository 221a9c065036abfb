/** Runs the `chaos/` experiments in suites, which leave the judging of their durations to the benchmarks. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { hostSpeed } from "../../lib/testing/cpu-speed.ts";

const boundPattern = /(?<=^ +validatorswarm\.io\/[a-z-]+: )(\d+)s$/gm;
/** Multiplier for a copy's bounds; an experiment that exceeds them is stuck. */
const boundMultiplier = 10;

/** Directory outside version control, rewritten each time. */
const directory = join(import.meta.dirname, "../../.cache/experiments");

/**
 * Copies the experiments with relaxed bounds and returns their paths. Those bounds only abort a stuck experiment;
 * `sharesOfBounds` compares the measurements with the original ones.
 */
export function copyExperiments(names: readonly string[]): readonly string[] {
  mkdirSync(directory, { recursive: true });
  return names.map((name) => {
    const text = readFileSync(join(import.meta.dirname, "../../chaos", `${name}.yaml`), "utf8");
    const file = join(directory, `${name}.yaml`);
    writeFileSync(
      file,
      text.replace(boundPattern, (_, seconds) => `${seconds * boundMultiplier}s`),
    );
    return file;
  });
}

type Measurements = Readonly<Record<"commitGap" | "settlementGap" | "recovery", number>>;

/** Returns each measurement of a copy's result, in scaled time, as a share of the original experiment's bound. */
export function sharesOfBounds(result: Readonly<Record<"bounds" | "measurements", Measurements>>): Measurements {
  const { bounds, measurements } = result;
  const share = (name: keyof Measurements) => (measurements[name] * hostSpeed()) / (bounds[name] / boundMultiplier);
  return { commitGap: share("commitGap"), settlementGap: share("settlementGap"), recovery: share("recovery") };
}
