/** Runs experiments of `chaos/` on a swarm of their own, as a person would. Every hypothesis has to hold. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { beforeEach } from "vitest";
import { startStopwatch } from "../../lib/testing/cpu-speed-clock.ts";
import { assertSymptoms, copyExperiments, findExceededBounds } from "../../testkit/faults/chaos-experiments.ts";
import { scenario, useCleanup } from "../../testkit/scenario.ts";

const root = join(import.meta.dirname, "../..");
/** One experiment of each kind that works on one machine. Other scenarios kill processes and delay links. */
const experiments = ["region-partition", "io-fault", "clock-skew", "pod-kill"];

const defer = useCleanup();
let results: AsyncIterator<string>;
// The selected experiments share one runner, which starts with the first of them.
beforeEach(({ task }) => {
  const selected = task.file.tasks.filter(({ name, mode }) => experiments.includes(name) && mode !== "skip");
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

for (const name of experiments)
  scenario(name, async () => {
    const watch = startStopwatch();
    const { value, done } = await results.next();
    if (done) throw new Error("the experiment did not run; see standard error");
    const result = JSON.parse(value);
    const { outcome, held, reason, measurements, safety } = result;
    const violations = [
      ...(result.failures ?? []),
      ...(measurements ? findExceededBounds(result, watch().slowdown) : []),
    ];
    if (!held || violations.length > 0) throw new Error(`${outcome}: ${reason ?? violations.join("\n        ")}`);
    assertSymptoms(result);
    const { commitGap, settlementGap, recovery } = measurements;
    return (
      `commit gap ${commitGap} ms, settlement gap ${settlementGap} ms, recovery ${recovery} ms; ` +
      `${safety.acknowledged} acknowledged messages settled, no double vote among ${safety.votes}`
    );
  });
