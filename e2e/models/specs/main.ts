/**
 * `npm run specs`: checks the protocol's models with TLC and its theorems with Coq, and replays in the model what the
 * shipped validators sign in simulated worlds. Installs missing packages of Debian or Ubuntu, as root. Ends with `N
 * passed, N failed`.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { runProcess } from "../../../lib/testing/run-process.ts";
import { runOnAllCores } from "../../../operator/plan/model-checker/child-process.ts";
import { installPackages } from "../../../testkit/programs/apt-packages.ts";
import type { History } from "../../../validator/simulator/run-history-types.ts";
import { runSeed } from "../../../validator/simulator/run-seed.ts";
import { type Check, checks } from "./tla-model-check-cases.ts";
import { type ModelInstance, renderMemberConstants, renderWorldModule } from "./tla-model-instances.ts";
import { runTlc } from "./tlc.ts";
import { buildTrace, renderTraceModule, type Step } from "./votes-to-tla-trace.ts";

const help = `npm run specs -- [--seeds N] [--from K]

  --seeds N   how many simulation runs are checked against the model (default 200)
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

async function runCheck(name: string, run: () => Promise<string>): Promise<void> {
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
  Simplex: "SYMMETRY Symmetry\nINIT Init\nNEXT Next\nINVARIANT Safety\n",
  BlockTime: "INIT Init\nNEXT Next\nINVARIANTS TimeIsBounded SomeCorrectLeaderIsAccepted\n",
  Progress: "SPECIFICATION Spec\nPROPERTY PaymentBecomesFinal\n",
  Zones: "INIT Init\nNEXT Next\nINVARIANTS HeldByItsZone OthersNeverWait\n",
  Convictions:
    "INIT Init\nNEXT Next\nINVARIANTS ConvictedLeadNoView SetBearsTheChange PowerIsKeptOnlyIfNeeded OneEpochPerOffender\n",
  Coverage:
    "INIT Init\nNEXT Next\nINVARIANTS NoDegradationByByzantineVotes NothingWaitsForLong RecoveredRegionIsRequired\n",
};

async function checkModel({ model, mutant = "none", world }: Check): Promise<string> {
  const constants = world ? renderMemberConstants(world) : `CONSTANT Mutant = "${mutant}"\n`;
  const modules = world ? { World: renderWorldModule(world, mutant) } : {};
  const { verdict, states, depth, output } = await runTlc(model, constants + configurations[model], modules);
  const wanted = mutant === "none" ? "holds" : model === "Progress" ? "property" : "invariant";
  if (verdict !== wanted) throw new Error(`${verdict} instead of ${wanted}\n${output}`);
  return mutant === "none" ? `${states} states, ${depth} steps deep` : `found out after ${states} states`;
}

/** Returns the first step that the model does not allow; undefined if there is none. */
async function findRefusedStep(world: ModelInstance, steps: readonly Step[]): Promise<Step | undefined> {
  const modules = { World: renderWorldModule(world), Trace: renderTraceModule(steps) };
  const config = `${renderMemberConstants(world)}INIT ReplayInit\nNEXT ReplayNext\n`;
  const { verdict, states } = await runTlc("Replay", config, modules, { deadlocks: true });
  return verdict === "holds" ? undefined : steps[states - 1];
}

async function traceSeed(seed: number): Promise<{ readonly world: ModelInstance; readonly steps: readonly Step[] }> {
  const histories: History[] = [];
  await runSeed(seed, { onHistory: (history) => histories.push(history) });
  const [history] = histories;
  if (!history) throw new Error(`seed ${seed} has no history`);
  return buildTrace(history);
}

async function replayAll(first: number, count: number): Promise<string> {
  const refused: string[] = [];
  let total = 0;
  await runOnAllCores([...Array(count).keys()], async (index) => {
    const seed = first + index;
    const { world, steps } = await traceSeed(seed);
    total += steps.length;
    const step = await findRefusedStep(world, steps);
    if (step) refused.push(`seed ${seed}: the model does not allow ${JSON.stringify(step)}`);
    if ((index + 1) % 50 === 0) console.log(`        ${index + 1} of ${count} worlds`);
  });
  if (refused.length > 0) throw new Error(refused.join("\n"));
  return `${total} votes of ${count} worlds, all of them steps of the model`;
}

/** Appends a nullify vote by a member that has finalized in the same view, and expects the model to refuse it. */
async function refusesWrongVotes(seed: number): Promise<string> {
  const { world, steps } = await traceSeed(seed);
  const last = steps.findLast(({ rule }) => rule === "finalize");
  const header = world.headers[Number(last?.of) - 1];
  if (!last || !header) throw new Error(`nothing is final in seed ${seed}`);
  const wrong: Step = { rule: "nullify", member: last.member, of: [header.epoch, header.view] };
  if ((await findRefusedStep(world, [...steps, wrong])) !== wrong) throw new Error("the model allows it");
  return "refused";
}

async function checkTheorems(): Promise<string> {
  installPackages(["coq"], console.log);
  const folder = mkdtempSync(join(tmpdir(), "specs-"));
  try {
    const theorems = join(import.meta.dirname, "Quorums.v");
    const { code, stdout, stderr } = await runProcess("coqc", ["-o", join(folder, "Quorums.vo"), theorems], {
      cwd: folder,
    });
    const closed = stdout.match(/^Closed under the global context$/gm)?.length ?? 0;
    if (code !== 0 || closed !== 2) throw new Error(`${stdout}\n${stderr}`);
    return "proven, with the assumptions that they name and no other";
  } finally {
    rmSync(folder, { recursive: true });
  }
}

await runCheck("theorems on quorums and certificates", checkTheorems);
await runOnAllCores(checks, (each) =>
  runCheck(`${each.model}: ${each.mutant ? "without a rule, " : ""}${each.what}`, () => checkModel(each)),
);
await runCheck("a wrong vote in a trace", () => refusesWrongVotes(1));
await runCheck("traces", () => replayAll(Number(values.from), Number(values.seeds)));
console.log(`${passed} passed, ${failed} failed`);
process.exit(failed === 0 ? 0 : 1);
