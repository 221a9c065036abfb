/**
 * `npm run explore -- --mutants` patches each mutant into a copy of the planner, where the search must find it;
 * unmutated copies must pass.
 */
import { cpSync, mkdtempDisposableSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Slice, takeSlice } from "../../../../lib/testing/slice.ts";
import { patch } from "../../../../lib/testing/source-text-patch.ts";
import { type ChildResult, runChild, runOnAllCores } from "../child-process.ts";
import { shrink } from "../default-suite.ts";
import type { Part } from "../explore-one-scenario.ts";
import { mutants, type PlannerMutant } from "./mutants.ts";

const root = join(import.meta.dirname, "../../../..");
/** States searched per mutant and per control; enough to find every mutant. */
const maxStates = 20_000;
const walks = 400;

type Case = Pick<PlannerMutant, "scenario" | "faults" | "changes" | "safety">;
interface Job extends Case {
  readonly title: string;
  /** Folder with this job's copy of the source. */
  readonly folder: string;
  /** Undefined for an unmutated control, which must pass. */
  readonly mutant: PlannerMutant | undefined;
}

/**
 * Runs a slice of the mutants, or the named one, and prints a table. True when every mutant was caught and every control
 * passed. `controlPercent` shortens the search of the controls only.
 */
export async function runMutants(only: string | undefined, slice: Slice, controlPercent: number): Promise<boolean> {
  const selected =
    only === undefined ? takeSlice(mutants, slice, titleOf) : mutants.filter(({ name }) => name === only);
  using temporary = mkdtempDisposableSync(join(tmpdir(), "swarm-planner-mutants-"));
  const failures: string[] = [];
  let count = 0;
  const row = (passed: boolean, name: string, text: string) => {
    count += 1;
    console.log(`${passed ? "ok  " : "FAIL"}  ${name.padEnd(40)}  ${text}`);
    if (!passed) failures.push(name);
  };
  const control = copySource(temporary.path, "control");
  const jobs: Job[] = (only === undefined ? controls(selected) : []).map((each) => ({
    ...each,
    title: `control ${titleOf(each)}`,
    folder: control,
    mutant: undefined,
  }));
  for (const mutant of selected) {
    const patched = patch(mutant.edits, (file) => readFileSync(join(control, file), "utf8"));
    if (patched.kind === "stale") {
      row(false, mutant.name, `no longer applies: ${patched.reason}`);
      continue;
    }
    const copy = copySource(temporary.path, mutant.name.replaceAll(" ", "-"));
    for (const [file, content] of patched.files) writeFileSync(join(copy, file), content);
    jobs.push({ ...mutant, title: mutant.name, folder: copy, mutant });
  }
  await runOnAllCores(jobs, async (job) => {
    const { title, mutant } = job;
    const result = await runChild(job.folder, mutant ? partOf(job) : shrink(partOf(job), controlPercent));
    const expected = mutant
      ? result.kind === "violated" && mutant.violates.includes(result.finding?.rule ?? "")
      : result.kind === "held";
    row(expected, title, describeResult(result));
  });
  console.log(`${count - failures.length} passed, ${failures.length} failed`);
  return count > 0 && failures.length === 0;
}

function describeResult(result: ChildResult): string {
  if (result.kind === "crashed") return `crashed: ${result.reason}`;
  const { finding, states } = result;
  return finding ? `"${finding.rule}" broken: ${finding.detail.slice(0, 120)}` : `held in ${states} states`;
}

const titleOf = ({ scenario, faults, changes }: Case) => `${scenario} ${faults} ${changes}`;

/** Every distinct case of these mutants. */
function controls(selected: readonly PlannerMutant[]): readonly Case[] {
  return [...new Map(selected.map((each) => [titleOf(each), each])).values()].map((each) => ({
    ...each,
    safety: false,
  }));
}

function copySource(folder: string, name: string): string {
  const copy = join(folder, name);
  for (const part of ["operator/analysis", "operator/plan", "operator/api", "protocol", "lib", "package.json"])
    cpSync(join(root, part), join(copy, part), { recursive: true });
  symlinkSync(join(root, "node_modules"), join(copy, "node_modules"));
  return copy;
}

const partOf = ({ scenario, faults, changes, safety = false }: Case): Part => ({
  scenario,
  seats: 4,
  start: "running",
  faults,
  changes,
  maxStates,
  walks,
  length: 120,
  seed: 1,
  safety,
});
