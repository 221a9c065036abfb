/**
 * `npm run specs`: checks the protocol's models with TLC and its theorems with Coq, and replays in the model what the
 * shipped validators sign in simulated worlds. Installs missing packages of Debian or Ubuntu, as root. Ends with `N
 * passed, N failed`.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { complete } from "../../lib/testing/completed.ts";
import { onEveryCore } from "../../operator/plan/exploration/child.ts";
import type { History } from "../../validator/simulator/history.ts";
import { runSeed } from "../../validator/simulator/hostile-world.ts";
import { installPackages } from "../cluster/packages.ts";
import { type Check, checks } from "./checks.ts";
import { check } from "./tlc.ts";
import { type Step, traceModule, traceOf } from "./traces.ts";
import { membersOf, type World, worldModule } from "./worlds.ts";

const help = `npm run specs -- [--seeds N] [--from K]

  --seeds N   how many simulated worlds are held against the model (default 200)
  --from K    the first one (default 1)
`;

const { values } = parseArgs({
  options: {
    seeds: { type: "string", default: "200" },
    from: { type: "string", default: "1" },
    help: { type: "boolean", default: false },
  },
});
if (values.help) {
  console.log(help);
  process.exit(0);
}

let [passed, failed] = [0, 0];

async function judge(name: string, run: () => Promise<string>): Promise<void> {
  const started = performance.now();
  let line: string;
  try {
    line = `passed  ${name}: ${await run()}`;
    passed++;
  } catch (error) {
    line = `FAILED  ${name}: ${error instanceof Error ? error.message : String(error)}`;
    failed++;
  }
  console.log(`${line} (${((performance.now() - started) / 1000).toFixed(0)} s)`);
}

const configurations = {
  Simplex: "SYMMETRY Alike\nINIT Init\nNEXT Next\nINVARIANT Safety\n",
  Progress: "SPECIFICATION Spec\nPROPERTY PaymentBecomesFinal\n",
  Coverage: "INIT Init\nNEXT Next\nINVARIANTS NobodyIsTakenOffByLiars NothingWaitsForLong WhoeverIsBackIsRequired\n",
};

async function checkModel({ model, mutant = "none", world }: Check): Promise<string> {
  const constants = world ? membersOf(world) : `CONSTANT Mutant = "${mutant}"\n`;
  const modules = world ? { World: worldModule(world, mutant) } : {};
  const { verdict, states, depth, output } = await check(model, constants + configurations[model], modules);
  const wanted = mutant === "none" ? "holds" : model === "Progress" ? "property" : "invariant";
  if (verdict !== wanted) throw new Error(`${verdict} instead of ${wanted}\n${output}`);
  return mutant === "none" ? `${states} states, ${depth} steps deep` : `found out after ${states} states`;
}

/** Returns the first step that the model does not allow; undefined if there is none. */
async function refusedStep(world: World, steps: readonly Step[]): Promise<Step | undefined> {
  const modules = { World: worldModule(world), Trace: traceModule(steps) };
  const config = `${membersOf(world)}INIT ReplayInit\nNEXT ReplayNext\n`;
  const { verdict, states } = await check("Replay", config, modules, { deadlocks: true });
  return verdict === "holds" ? undefined : steps[states - 1];
}

async function replay(seed: number): Promise<{ readonly world: World; readonly steps: readonly Step[] }> {
  const histories: History[] = [];
  await runSeed(seed, { hear: (history) => histories.push(history) });
  const [history] = histories;
  if (!history) throw new Error(`seed ${seed} has no history`);
  return traceOf(history);
}

async function replayAll(first: number, count: number): Promise<string> {
  const refused: string[] = [];
  let total = 0;
  await onEveryCore([...Array(count).keys()], async (index) => {
    const seed = first + index;
    const { world, steps } = await replay(seed);
    total += steps.length;
    const step = await refusedStep(world, steps);
    if (step) refused.push(`seed ${seed}: the model does not allow ${JSON.stringify(step)}`);
    if ((index + 1) % 50 === 0) console.log(`        ${index + 1} of ${count} worlds`);
  });
  if (refused.length > 0) throw new Error(refused.join("\n"));
  return `${total} votes of ${count} worlds, all of them steps of the model`;
}

/** Appends a nullify vote by a member that has finalized in the same view, and expects the model to refuse it. */
async function refusesWrongVotes(seed: number): Promise<string> {
  const { world, steps } = await replay(seed);
  const last = steps.findLast(({ rule }) => rule === "finalize");
  const header = world.headers[Number(last?.of) - 1];
  if (!last || !header) throw new Error(`nothing is final in seed ${seed}`);
  const wrong: Step = { rule: "nullify", member: last.member, of: [header.epoch, header.view] };
  if ((await refusedStep(world, [...steps, wrong])) !== wrong) throw new Error("the model allows it");
  return "refused";
}

async function prove(): Promise<string> {
  installPackages(["coq"], console.log);
  const folder = mkdtempSync(join(tmpdir(), "specs-"));
  try {
    const theorems = join(import.meta.dirname, "Quorums.v");
    const { code, stdout, stderr } = await complete("coqc", ["-o", join(folder, "Quorums.vo"), theorems], {
      cwd: folder,
    });
    const closed = stdout.match(/^Closed under the global context$/gm)?.length ?? 0;
    if (code !== 0 || closed !== 2) throw new Error(`${stdout}\n${stderr}`);
    return "proven, with the assumptions that they name and no other";
  } finally {
    rmSync(folder, { recursive: true });
  }
}

await judge("theorems on quorums and certificates", prove);
await onEveryCore(checks, (each) =>
  judge(`${each.model}: ${each.mutant ? "without a rule, " : ""}${each.what}`, () => checkModel(each)),
);
await judge("a wrong vote in a trace", () => refusesWrongVotes(1));
await judge("traces", () => replayAll(Number(values.from), Number(values.seeds)));
console.log(`${passed} passed, ${failed} failed`);
process.exit(failed === 0 ? 0 : 1);
