/** Runs experiments of `chaos/` in a cluster with Chaos Mesh, as docs/operations/chaos.md says. */
import assert from "node:assert/strict";
import { runProcess } from "../../lib/testing/run-process.ts";
import { recordBound } from "../../testkit/bounds.ts";
import { copyExperiments, sharesOfBounds } from "../../testkit/faults/chaos-experiments.ts";
import { sized } from "../../testkit/size.ts";
import { installChaosMeshChart, installCompiledChaosMesh } from "./cluster/chaos-mesh.ts";
import { terminalOf } from "./on-call-shell-fixture.ts";
import { namespace } from "./production-manifest-fixture.ts";
import type { ScenarioContext } from "./scenario-context.ts";

const experiments = sized({
  usual: ["container-kill", "region-partition"],
  long: ["pod-kill", "container-kill", "pod-failure", "region-partition"],
});

export async function testChaosExperiments({ suite, cluster, isLocal }: ScenarioContext): Promise<string> {
  const { directory, env } = terminalOf(suite);
  const run = (...names: readonly string[]) =>
    runProcess("kubectl", ["swarm", "chaos", "-n", namespace, "--output", "json", ...names], { cwd: directory, env });
  const early = await run("pod-kill");
  const why = "PodChaos pod-kill: the cluster has no PodChaos: is Chaos Mesh installed?";
  assert(early.code === 2 && early.stderr.includes(why), `without Chaos Mesh: ${early.code} ${early.stderr}`);

  const started = performance.now();
  await (isLocal ? installCompiledChaosMesh(suite, cluster) : installChaosMeshChart(suite));
  const installed = `Chaos Mesh is ready after ${Math.round(performance.now() - started)} ms`;
  const { code, stdout, stderr } = await run(...copyExperiments(experiments));
  const lines = stdout.split("\n").filter(Boolean);
  const results = lines.map(describeResult);
  assert(code === 0, [...results, stderr].join("\n"));
  for (const line of lines) {
    const shares = sharesOfBounds(JSON.parse(line));
    recordBound("kubernetes/chaos-commit-gap", shares.commitGap);
    recordBound("kubernetes/chaos-settlement-gap", shares.settlementGap);
    recordBound("kubernetes/chaos-recovery", shares.recovery);
  }
  return [installed, ...results].join("\n        ");
}

function describeResult(line: string): string {
  const { name, outcome, injected = [], reason, failures = [], doubts = [], measurements, safety } = JSON.parse(line);
  if (outcome !== "done") return `${name} ${outcome}: ${reason}`;
  const { commitGap, settlementGap, recovery } = measurements;
  const found = `commit gap ${commitGap} ms, settlement gap ${settlementGap} ms, recovery ${recovery} ms`;
  return [
    `${injected.join("; ")}: ${found}, ${safety.acknowledged} acknowledged messages settled`,
    ...failures,
    ...doubts,
  ].join("; ");
}
