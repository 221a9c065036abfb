/** Runs experiments of `chaos/` in a cluster with Chaos Mesh, as docs/operations/chaos.md says. */
import { join } from "node:path";
import { complete } from "../../lib/testing/completed.ts";
import { stopwatch } from "../../lib/testing/machine-speed.ts";
import { must } from "../api/suite.ts";
import { installChaosMesh } from "../cluster/chaos-mesh.ts";
import { copyExperiments, tooLong } from "../experiments.ts";
import { namespace, swarm } from "./bank.ts";
import type { Scene } from "./scene.ts";

const root = join(import.meta.dirname, "../..");
const experiments = ["pod-kill", "container-kill", "pod-failure", "region-partition"];

export async function chaos({ cluster, tools }: Scene): Promise<string> {
  const run = (...files: readonly string[]) =>
    complete(
      process.execPath,
      [
        ...["chaos/main.ts", "--kubeconfig", cluster.plane.kubeconfig, "-n", namespace, "--swarm", swarm],
        ...["--output", "json", ...files],
      ],
      { cwd: root },
    );
  const early = await run("chaos/pod-kill.yaml");
  const why = "PodChaos pod-kill: the cluster has no PodChaos: is Chaos Mesh installed?";
  must(early.code === 2 && early.stderr.includes(why), `without Chaos Mesh: ${early.code} ${early.stderr}`);

  const started = performance.now();
  await installChaosMesh(cluster, tools);
  const installed = `Chaos Mesh is ready after ${Math.round(performance.now() - started)} ms`;
  const watch = stopwatch();
  const { code, stdout, stderr } = await run(...copyExperiments(experiments));
  const { slower } = watch();
  const lines = stdout.split("\n").filter(Boolean);
  const results = lines.map(describe);
  must(code === 0, [...results, stderr].join("\n"));
  const late = lines.flatMap((line) => tooLong(JSON.parse(line), slower));
  must(late.length === 0, [...results, ...late].join("\n"));
  return [installed, ...results].join("\n        ");
}

function describe(line: string): string {
  const { name, outcome, injected = [], reason, against = [], figures, safety } = JSON.parse(line);
  if (outcome !== "done") return `${name} ${outcome}: ${reason}`;
  const { commitGap, settlementGap, recovery } = figures;
  const found = `commit gap ${commitGap} ms, settlement gap ${settlementGap} ms, recovery ${recovery} ms`;
  return [`${injected.join("; ")}: ${found}, ${safety.acknowledged} acknowledged messages settled`, ...against].join(
    "; ",
  );
}
