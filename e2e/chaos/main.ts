/**
 * `npm run e2e:chaos`: runs experiments of `chaos/` on a swarm of their own, as a person would. Every hypothesis has to
 * hold. With `--write-schemas` it only updates the copy of Chaos Mesh's schemas. Ends with `N passed, N failed`.
 */
import { spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { stopwatch } from "../../lib/testing/machine-speed.ts";
import { copyExperiments, tooLong } from "../experiments.ts";
import { createScenarios } from "../scenarios.ts";
import { checkSchemas } from "./schemas.ts";

const root = join(import.meta.dirname, "../..");
/** One experiment of each kind that works on one machine; `e2e:fleet` kills processes, `e2e:rollouts` delays links. */
const experiments = ["region-partition", "io-fault", "clock-skew", "pod-kill"];
const { scenario, end } = createScenarios();

if (process.argv.includes("--write-schemas")) process.exit(checkSchemas(true) ? 0 : 1);
await scenario("experiments are checked by what Chaos Mesh defines", async () => {
  if (!checkSchemas(false))
    throw new Error("chaos/schemas.json is not what Chaos Mesh defines: npm run e2e:chaos -- --write-schemas");
  return "";
});

const files = copyExperiments(experiments);
const runner = spawn(process.execPath, ["chaos/main.ts", "--output", "json", ...files], {
  cwd: root,
  stdio: ["ignore", "pipe", "inherit"],
  // Nothing runs in this directory, so the runner starts a swarm of its own.
  env: { ...process.env, SWARM_DIR: join(root, ".cache/e2e-chaos") },
});
const results = createInterface(runner.stdout)[Symbol.asyncIterator]();
for (const name of experiments)
  await scenario(name, async () => {
    const watch = stopwatch();
    const { value, done } = await results.next();
    if (done) throw new Error("it was not come to: why is told on standard error");
    const result = JSON.parse(value);
    const { outcome, held, reason, figures, safety } = result;
    const against = [...(result.against ?? []), ...(figures ? tooLong(result, watch().slower) : [])];
    if (!held || against.length > 0) throw new Error(`${outcome}: ${reason ?? against.join("\n        ")}`);
    const { commitGap, settlementGap, recovery } = figures;
    return (
      `commit gap ${commitGap} ms, settlement gap ${settlementGap} ms, recovery ${recovery} ms; ` +
      `${safety.acknowledged} acknowledged messages settled, no double vote among ${safety.votes}`
    );
  });
end();
