/** Replays in the model what the shipped validators sign in simulated worlds. */
import { join } from "node:path";
import { seed as firstSeed } from "../../../lib/testing/property-seed.ts";
import { runProcess } from "../../../lib/testing/run-process.ts";
import { runOnAllCores } from "../../../operator/plan/model-checker/child-process.ts";
import { scenario } from "../../../testkit/scenario.ts";
import { sized } from "../../../testkit/size.ts";
import { type ModelInstance, renderMemberConstants, renderWorldModule } from "./tla-model-instances.ts";
import { runTlc } from "./tlc.ts";
import { renderTraceModule, type Step } from "./votes-to-tla-trace.ts";

/** Returns the first step that the model does not allow; undefined if there is none. */
async function findRefusedStep(world: ModelInstance, steps: readonly Step[]): Promise<Step | undefined> {
  const modules = { World: renderWorldModule(world), Trace: renderTraceModule(steps) };
  const config = `${renderMemberConstants(world)}INIT ReplayInit\nNEXT ReplayNext\n`;
  const { verdict, states } = await runTlc("Replay", config, modules, { deadlocks: true });
  return verdict === "holds" ? undefined : steps[states - 1];
}

async function traceSeed(seed: number): Promise<{ readonly world: ModelInstance; readonly steps: readonly Step[] }> {
  const signatures = join(import.meta.dirname, "../../../validator/simulator/signatures/install.ts");
  const args = ["--import", signatures, join(import.meta.dirname, "print-trace.ts"), String(seed)];
  const { code, stdout, stderr } = await runProcess(process.execPath, args);
  if (code !== 0 || stdout === "") throw new Error(`seed ${seed} has no history: ${stderr}`);
  return JSON.parse(stdout);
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

scenario("the model refuses a wrong vote in a trace", () => refusesWrongVotes(1));
scenario("the model allows the simulator's traces", () => replayAll(firstSeed, sized({ usual: 10, long: 200 })));
