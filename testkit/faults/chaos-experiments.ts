/** Judges the `chaos/` experiments in suites: bounds scale with the host's speed. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const boundPattern = /(?<=^ +validatorswarm\.io\/[a-z-]+: )(\d+)s$/gm;
/** Multiplier for a copy's bounds; an experiment that exceeds them is stuck. */
const boundMultiplier = 10;

/** Directory outside version control, rewritten each time. */
const directory = join(import.meta.dirname, "../../.cache/experiments");

/**
 * Copies the experiments with relaxed bounds and returns their paths. Those bounds only abort a stuck experiment;
 * `findExceededBounds` checks the measurements.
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

/** Returns a message for each measurement that exceeds the original bound multiplied by the host's `slowdown`. */
export function findExceededBounds(
  { bounds, measurements }: { readonly bounds: Measurements; readonly measurements: Measurements },
  slowdown: number,
): readonly string[] {
  return (["commitGap", "settlementGap", "recovery"] as const)
    .filter((name) => measurements[name] > (bounds[name] / boundMultiplier) * slowdown)
    .map((name) => `${name} ${measurements[name]} ms on a machine ${slowdown.toFixed(1)} times slower`);
}
