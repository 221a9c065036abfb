/**
 * `npm run simulate -- --mutants`: patches each mutant into a copy of the source, where its scenario or test has to
 * catch it. The same scenarios and tests must pass on an unmutated copy.
 */
import { spawn } from "node:child_process";
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { type Slice, takeSlice } from "../../../lib/testing/slice.ts";
import { patch } from "../../../lib/testing/source-text-patch.ts";
import { mutants } from "./mutants.ts";
import type { ScenarioVerdict } from "./run-one-scenario.ts";
import { evaluateTestControl, evaluateTestMutant, runTests, withCompileCache } from "./run-tests.ts";
import type { Mutant, Row, ScenarioMutant } from "./types.ts";

const root = join(import.meta.dirname, "../../..");
/** Ends a child whose virtual time no longer advances, ms of real time. Other bounds are in virtual time. */
const wallLimitMs = 180_000;

interface Job {
  readonly name: string;
  /** Empty for a control run. */
  readonly edits: Mutant["edits"];
  /** Runs in the patched copy at `folder`. */
  run(folder: string): Promise<Row>;
}

/**
 * Returns a slice of the mutants whose name, scenario or test file contains one of `filters`, or of all if there is no
 * filter. Those with one scenario or test file are in the same slice, so that their control runs once.
 */
export function selectMutants(filters: readonly string[], slice: Slice = { number: 1, count: 1 }): readonly Mutant[] {
  const catcherOf = (mutant: Mutant) => ("test" in mutant ? mutant.test.file : mutant.scenario);
  const matches = (mutant: Mutant, filter: string) =>
    mutant.name.includes(filter) || catcherOf(mutant).includes(filter);
  const selected = mutants.filter(
    (mutant) => filters.length === 0 || filters.some((filter) => matches(mutant, filter)),
  );
  return takeSlice(selected, slice, catcherOf);
}

/** Runs the mutants and their controls, and prints the table. Returns true if all were caught and all controls passed. */
export async function runMutants(selected: readonly Mutant[], workers: number): Promise<boolean> {
  const jobs = [...scenarioControls(selected), ...testControls(selected), ...selected.map(jobOf)];
  const total = jobs.length;
  const width = Math.max(...jobs.map(({ name }) => name.length));
  let passed = 0;
  const work = async () => {
    const folder = mkdtempSync(join(tmpdir(), "swarm-mutants-"));
    try {
      copySource(folder);
      for (let job = jobs.shift(); job; job = jobs.shift()) {
        const started = performance.now();
        const row = await runJob(job, folder);
        const seconds = ((performance.now() - started) / 1000).toFixed(1);
        console.log(`${row.passed ? "ok  " : "FAIL"}  ${job.name.padEnd(width)}  ${row.text}, ${seconds} s`);
        if (row.passed) passed += 1;
      }
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  };
  await Promise.all(Array.from({ length: Math.min(workers, total) }, work));
  console.log(`${passed} passed, ${total - passed} failed`);
  return passed === total;
}

const jobOf = (mutant: Mutant): Job => ({
  ...mutant,
  run: async (folder) =>
    "test" in mutant
      ? evaluateTestMutant(
          mutant,
          await runTests(folder, [mutant.test], { limitMs: wallLimitMs, bail: mutant.failsWith === undefined }),
        )
      : evaluateMutant(mutant, await runScenario(folder, mutant.scenario, mutant.seeds)),
});

/** Returns every scenario in use, with as many seeds as its mutants get at most. */
function scenarioControls(selected: readonly Mutant[]): readonly Job[] {
  const most = new Map<string, number>();
  for (const { scenario, seeds } of selected.filter((mutant) => "scenario" in mutant))
    most.set(scenario, Math.max(seeds, most.get(scenario) ?? 0));
  return [...most].map(([scenario, seeds]) => ({
    name: `control ${scenario}`,
    edits: [],
    run: async (folder) => evaluateControl(await runScenario(folder, scenario, seeds)),
  }));
}

/** Returns one job for each directory with tests in use, whose files share most of their imports. */
function testControls(selected: readonly Mutant[]): readonly Job[] {
  const all = selected.flatMap((mutant) => ("test" in mutant ? [mutant.test] : []));
  return [...Map.groupBy(all, ({ file }) => dirname(file))].map(([directory, tests]) => ({
    name: `control ${directory}/`,
    edits: [],
    run: async (folder) =>
      evaluateTestControl(
        tests.map(({ title }) => title),
        await runTests(folder, tests, { limitMs: wallLimitMs }),
      ),
  }));
}

function copySource(to: string): void {
  for (const part of readdirSync(root).filter((name) => !/^(\..*|node_modules|dist)$/.test(name)))
    cpSync(join(root, part), join(to, part), { recursive: true });
  symlinkSync(join(root, "node_modules"), join(to, "node_modules"));
}

/** Patches the copy at `folder`, runs the job, and restores the copy for the next one. */
async function runJob(job: Job, folder: string): Promise<Row> {
  const read = (file: string) => readFileSync(join(folder, file), "utf8");
  const originals = new Map(job.edits.map(({ file }) => [file, read(file)]));
  const patched = patch(job.edits, read);
  if (patched.kind === "stale") return { passed: false, text: `the mutant no longer applies: ${patched.reason}` };
  for (const [file, text] of patched.files) writeFileSync(join(folder, file), text);
  const row = await job.run(folder);
  for (const [file, text] of originals) writeFileSync(join(folder, file), text);
  return row;
}

function evaluateControl(verdict: ScenarioVerdict): Row {
  if (verdict.kind === "held") return { passed: true, text: `held for ${verdict.seeds} seeds` };
  return { passed: false, text: describe(verdict) };
}

function evaluateMutant({ scenario, violates }: ScenarioMutant, verdict: ScenarioVerdict): Row {
  if (verdict.kind === "held") return { passed: false, text: `SURVIVED ${verdict.seeds} seeds of ${scenario}` };
  if (verdict.kind === "crashed") return { passed: false, text: describe(verdict) };
  const expected = violates.includes(verdict.property);
  return {
    passed: expected,
    text: `caught by ${scenario}, ${describe(verdict)}${expected ? "" : `, expected ${violates.join(" or ")}`}`,
  };
}

function describe(verdict: Exclude<ScenarioVerdict, { kind: "held" }>): string {
  const what = verdict.kind === "violated" ? `"${verdict.property}" violated` : "CRASHED";
  return `seed ${verdict.seed}: ${what} (${verdict.detail})`;
}

function runScenario(folder: string, scenario: string, seeds: number): Promise<ScenarioVerdict> {
  return new Promise((resolve) => {
    const script = join(folder, "validator/simulator/mutants/run-one-scenario.ts");
    const child = spawn(process.execPath, [...process.execArgv, script, scenario, String(seeds)], {
      cwd: folder,
      env: withCompileCache(folder),
      stdio: ["ignore", "pipe", "pipe"],
    });
    let output = "";
    let errors = "";
    child.stdout.on("data", (chunk: Buffer) => {
      output += chunk.toString();
    });
    child.stderr.on("data", (chunk: Buffer) => {
      errors = (errors + chunk.toString()).slice(-2_000);
    });
    const timer = setTimeout(() => child.kill("SIGKILL"), wallLimitMs);
    child.on("close", (code, signal) => {
      clearTimeout(timer);
      const last = output.trimEnd().split("\n").at(-1) ?? "";
      resolve(
        last.startsWith("{")
          ? (JSON.parse(last) as ScenarioVerdict)
          : { kind: "crashed", seed: 0, detail: signal ? `ended by ${signal}` : `exit ${code}: ${errors}` },
      );
    });
  });
}
