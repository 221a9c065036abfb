/** Runs experiments of `chaos/` on a swarm of their own, as a person would. Every hypothesis has to hold. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { beforeEach, describe, test } from "vitest";
import { validateForDevnet } from "../../chaos/devnet/injector.ts";
import { readExperiments } from "../../cli/chaos/experiment/parser.ts";
import { isRole, regionsOf } from "../../cli/chaos/experiment/retarget.ts";
import { readShippedExperiments } from "../../cli/chaos/experiment/shipped-experiments.ts";
import { recordBound } from "../../testkit/bounds.ts";
import { copyExperiments, sharesOfBounds } from "../../testkit/faults/chaos-experiments.ts";
import { scenario, useCleanup } from "../../testkit/scenario.ts";
import { sized } from "../../testkit/size.ts";

const root = join(import.meta.dirname, "../..");

const read = readExperiments(
  sized({
    // One of each kind that works on one machine. Other scenarios kill processes and delay links.
    usual: ["region-partition", "io-fault", "clock-skew", "pod-kill"],
    long: [...readShippedExperiments().keys()],
  }),
);
assert(read.kind === "read", JSON.stringify(read));

const possible = read.experiments.filter((experiment) => validateForDevnet(experiment).length === 0);
// Roles change who leads, so only the experiments that need them get a swarm that has them.
const groups = Map.groupBy(possible, (each) => (regionsOf(each).some(isRole) ? "with roles" : "the quickstart"));
for (const [title, experiments] of groups) describe(title, () => defineScenarios(experiments.map(({ name }) => name)));

for (const experiment of read.experiments.filter((each) => !possible.includes(each)))
  test(experiment.name, ({ skip }) => skip(`not on this host: ${validateForDevnet(experiment).join(" ")}`));

function defineScenarios(experiments: readonly string[]): void {
  const defer = useCleanup();
  let results: AsyncIterator<string>;
  // The selected experiments share one runner, which starts with the first of them.
  beforeEach(({ task }) => {
    const selected = (task.suite?.tasks ?? []).filter(({ mode }) => mode !== "skip");
    if (task.name !== selected[0]?.name) return;
    const files = copyExperiments(selected.map(({ name }) => name));
    const runner = spawn(process.execPath, ["chaos/main.ts", "--output", "json", ...files], {
      cwd: root,
      stdio: ["ignore", "pipe", "inherit"],
      // Nothing runs in this directory, so the runner starts a swarm of its own.
      env: { ...process.env, KUBECONFIG: "", SWARM_DIR: join(root, ".cache/e2e-chaos") },
    });
    const exited = once(runner, "exit");
    defer(() => exited);
    results = createInterface(runner.stdout)[Symbol.asyncIterator]();
  });
  for (const name of experiments) scenario(name, () => expectNextToHold(results));
}

async function expectNextToHold(results: AsyncIterator<string>): Promise<string> {
  const { value, done } = await results.next();
  if (done) throw new Error("the experiment did not run; see standard error");
  const result = JSON.parse(value);
  const { outcome, reason, verdict, failures, doubts, symptom, measurements, safety } = result;
  if (outcome !== "done") throw new Error(`${outcome}: ${reason}`);
  const objections = [...failures, ...doubts];
  if (verdict !== "held" || objections.length > 0) throw new Error(`${verdict}: ${objections.join("\n        ")}`);
  const shares = sharesOfBounds(result);
  recordBound("faults/chaos-commit-gap", shares.commitGap);
  recordBound("faults/chaos-settlement-gap", shares.settlementGap);
  recordBound("faults/chaos-recovery", shares.recovery);
  const { commitGap, settlementGap, recovery } = measurements;
  return (
    `${symptom.detail}; commit gap ${commitGap} ms, settlement gap ${settlementGap} ms, recovery ${recovery} ms; ` +
    `${safety.acknowledged} acknowledged messages settled, no double vote among ${safety.votes}`
  );
}
