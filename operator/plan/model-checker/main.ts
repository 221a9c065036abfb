/** `npm run explore` runs the shipped planner through the reachable states of small swarms. */
import { join } from "node:path";
import { exitWithUsage, parseScriptArguments } from "../../../lib/script-arguments.ts";
import { parseSlice } from "../../../lib/testing/slice.ts";
import { runChild, runOnAllCores } from "./child-process.ts";
import { intersectUncovered, startCoverage, toSourceLocations } from "./coverage.ts";
import type { Part, PartResult } from "./explore-one-scenario.ts";

const help = `npm run explore -- [--percent N] [--seed N]
npm run explore -- --scenario NAME [--seats N] [--faults N] [--changes N] [--start STAGE] [--walks N] [--safety]
npm run explore -- --mutants [--slice K/N] | --mutant NAME

Without arguments: every part of operator/plan/model-checker/default-suite.ts, about 40 minutes on two cores.

  --percent N      this share of each part's states and walks; with --mutants, of the unmutated controls'
  --scenario NAME  this scenario alone
  --seats N        seats of the swarm, 4 to 7 (default 4)
  --faults N       faults on one path (default 1)
  --changes N      changes of the spec on one path (default 1)
  --start STAGE    "running" (default) or "empty": from nothing, bootstrap included
  --max-states N   stop after this many states (default 2000000)
  --walks N        random walks beyond the bounds (default 200)
  --length N       steps of a walk (default 120)
  --seed N         the first walk's seed (default 1)
  --safety         leave convergence out: only what must never happen
  --mutants        break the planner on purpose in copies of the source: each mutant has to be caught
  --slice K/N      with --mutants: the Kth of N slices, which together hold all of them
  --mutant NAME    only this one

Prints the states explored, and the places of the planner that nothing reached. Exit code: 0 every rule held in every
state, 1 one was broken (with the path that leads there), 2 wrong arguments.
`;

const { values } = parseScriptArguments(help, {
  options: {
    percent: { type: "string", default: "100" },
    scenario: { type: "string" },
    seats: { type: "string", default: "4" },
    faults: { type: "string", default: "1" },
    changes: { type: "string", default: "1" },
    start: { type: "string", default: "running" },
    "max-states": { type: "string", default: "2000000" },
    walks: { type: "string", default: "200" },
    length: { type: "string", default: "120" },
    seed: { type: "string", default: "1" },
    safety: { type: "boolean", default: false },
    mutants: { type: "boolean", default: false },
    slice: { type: "string", default: "1/1" },
    mutant: { type: "string" },
    /** A part as JSON, for a child process that prints its outcome as JSON. */
    part: { type: "string" },
  },
});

function integerOption(
  name: "percent" | "seats" | "faults" | "changes" | "max-states" | "walks" | "length" | "seed",
  min: number,
  max: number,
) {
  const value = Number(values[name]);
  if (!Number.isSafeInteger(value) || value < min || value > max)
    exitWithUsage(`--${name} is a whole number from ${min} to ${max}`);
  return value;
}

const planner = join(import.meta.dirname, "../");
const started = performance.now();
const seconds = () => `${((performance.now() - started) / 1_000).toFixed(0)} s`;

if (values.part !== undefined) console.log(JSON.stringify(await runInProcess(JSON.parse(values.part) as Part, false)));
else if (values.mutants || values.mutant !== undefined) {
  const { runMutants } = await import("./mutants/run.ts");
  const areCaught = await runMutants(values.mutant, parseSlice(values.slice), integerOption("percent", 1, 100));
  process.exitCode = areCaught ? 0 : 1;
} else if (values.scenario === undefined) await runProgram();
else await runScenario(values.scenario);

/** Coverage has to be counted before the planner is loaded. */
async function runInProcess(part: Part, verbose: boolean): Promise<PartResult> {
  const cold = await startCoverage(planner);
  const { runPart } = await import("./explore-one-scenario.ts");
  const { scenariosOf } = await import("./scenarios.ts");
  const names = scenariosOf(part.seats).map(({ name }) => name);
  if (!names.includes(part.scenario)) exitWithUsage(`there is no scenario ${part.scenario}, but: ${names.join(", ")}`);
  const outcome = runPart(part, (states, open) => {
    if (verbose && states % 10_000 === 0) console.log(`  ${states} states, ${open} open, ${seconds()}`);
  });
  return { ...outcome, cold: await cold() };
}

async function runScenario(scenario: string): Promise<void> {
  const { start } = values;
  if (start !== "running" && start !== "empty") exitWithUsage("--start is running or empty");
  const part: Part = {
    scenario,
    start,
    seats: integerOption("seats", 4, 7),
    faults: integerOption("faults", 0, 4),
    changes: integerOption("changes", 0, 4),
    maxStates: integerOption("max-states", 1, 100_000_000),
    walks: integerOption("walks", 0, 10_000_000),
    length: integerOption("length", 1, 100_000),
    seed: integerOption("seed", 0, 4_294_967_295),
    safety: values.safety,
  };
  report([part], [await runInProcess(part, true)]);
}

async function runProgram(): Promise<void> {
  const { defaultSuite, shrink } = await import("./default-suite.ts");
  const percent = integerOption("percent", 1, 100);
  const offset = integerOption("seed", 0, 4_294_967_295) - 1;
  const parts = defaultSuite.map((part) => ({ ...shrink(part, percent), seed: part.seed + offset }));
  const outcomes: PartResult[] = [];
  const root = join(import.meta.dirname, "../../..");
  await runOnAllCores(parts, async (part) => {
    const result = await runChild(root, part);
    if (result.kind === "crashed") {
      console.log(`CRASHED  ${titleOf(part)}: ${result.reason}`);
      process.exitCode = 1;
    } else {
      console.log(lineOf(part, result));
      outcomes.push(result);
    }
  });
  report([], outcomes);
}

function titleOf({ scenario, seats, start, faults, changes }: Part): string {
  return `${scenario}, ${seats} seats${start === "empty" ? " from nothing" : ""}, at most ${faults} faults and ${changes} changes of the spec`;
}

function lineOf(part: Part, { states, transitions, lost, complete }: PartResult): string {
  const size = `${complete ? "all" : "the first"} ${states} states, ${transitions} transitions, ${lost} that wait for a person`;
  return `${titleOf(part)}: ${size}; ${part.walks} walks of ${part.length} steps; ${seconds()}`;
}

function report(parts: readonly Part[], outcomes: readonly PartResult[]): void {
  if (outcomes.length === 0) return;
  for (const [i, part] of parts.entries()) {
    const outcome = outcomes[i];
    if (outcome) console.log(lineOf(part, outcome));
  }
  const broken = outcomes.flatMap(({ finding }) => (finding ? [finding] : []));
  for (const { where, rule, detail, path } of broken) {
    console.log(`\nBROKEN in ${where}: ${rule}\n${detail}\n\nThe way there:`);
    for (const [i, step] of path.entries()) console.log(`${String(i + 1).padStart(4)}  ${step}`);
  }
  const cold = toSourceLocations(outcomes.map((outcome) => outcome.cold).reduce(intersectUncovered), planner);
  console.log(`\n${cold.length} places of the planner were not reached:`);
  for (const { file, line, text } of cold) console.log(`  ${file}:${line}  ${text}`);
  const sum = (of: (outcome: PartResult) => number) => outcomes.reduce((total, outcome) => total + of(outcome), 0);
  const total = `${sum(({ states }) => states)} states and ${sum(({ transitions }) => transitions)} transitions explored in ${seconds()}`;
  console.log(`\n${total}: ${broken.length === 0 ? "every rule held" : `${broken.length} rules were broken`}`);
  if (broken.length > 0) process.exitCode = 1;
}
