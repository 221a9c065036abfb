/** `swarm chaos`: runs experiments on a cluster's swarm. Its status, payments and faults go through the API server. */
import { stopSignal } from "../../client/stop-signal.ts";
import type { ClusterAccess } from "../../cluster/select-api-server.ts";
import { type ExitCode, exitCodes } from "../../output/exit-codes.ts";
import type { Output } from "../../output/output.ts";
import { readExperiments } from "../experiment/parser.ts";
import type { ChaosOptions } from "../options.ts";
import { runAll } from "../run-all.ts";
import { openRunningSwarm } from "../target-swarm.ts";
import { createClusterInjector, rightsToInject } from "./injector.ts";

export async function runInCluster(
  cluster: ClusterAccess,
  names: readonly string[],
  options: ChaosOptions,
  output: Output,
): Promise<ExitCode> {
  const read = readExperiments(names);
  if (read.kind === "invalid") return output.fail(exitCodes.usage, read.problems.join("\n"));
  if (cluster.isDevnet)
    return output.fail(
      exitCodes.usage,
      `${cluster.name} is a devnet, which has no Chaos Mesh. For it, run: npm run chaos -- ${names.join(" ")}\nFor a cluster, add --context NAME.`,
    );
  const { experiments } = read;
  const injector = createClusterInjector(cluster);
  const opened = await openRunningSwarm(cluster, options.swarm, () => injector, rightsToInject(experiments));
  if (opened.kind === "failed") return output.fail(opened.code, opened.reason);
  try {
    return await runAll(experiments, opened.subject, options, output, stopSignal());
  } finally {
    await opened.subject.close(false);
  }
}
